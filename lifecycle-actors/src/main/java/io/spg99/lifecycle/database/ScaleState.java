package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.CandidateStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.CooldownEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.DeletionStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DrainStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.FreezeStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffAbandoned;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffCompleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffPostponed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.ProfileChosen;
import io.spg99.lifecycle.database.event.DatabaseEvent.SizeChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.StoppingStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TakeoverStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterStopping;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterSwitched;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The states of a change of profile, and {@link #TABLE the table} of their transitions. They apply only while the
 * {@link Lifecycle} is ready. The names are stored in snapshots and shown by the API: do not rename them.
 */
public enum ScaleState {
    /** The writer has the chosen profile, or the next attempt is not due yet. */
    STEADY,
    /** A candidate replays the WAL of the writer, which serves as usual. */
    PREPARING,
    /** The Gateways are told to hold new transactions back. */
    FREEZING,
    /** Running transactions may finish. */
    DRAINING,
    /** The old writer has no clients any more, and shuts down. */
    STOPPING_OLD,
    /** The candidate gets the Safekeepers' promises, and is promoted. */
    STARTING_NEW,
    /** The candidate is the writer, and the Gateways are told to use it. */
    SWITCHING,
    /** No further handoff starts for a while. */
    COOLDOWN,
    /** Several attempts have failed for a lasting reason. The old writer keeps serving. */
    FAILED,
    /** The writer is lost, and its standby is promoted as in {@link #STARTING_NEW}. Users see {@link #STEADY}. */
    TAKING_OVER;

    /** One row: in state {@code from}, {@code event} leads to {@code to}. */
    record Row(ScaleState from, Class<? extends DatabaseEvent> event, ScaleState to) {}

    /** The transitions that the events of a handoff cause. No others are allowed. */
    static final List<Row> TABLE = List.of(
            new Row(STEADY, HandoffStarted.class, PREPARING),
            new Row(PREPARING, FreezeStarted.class, FREEZING),
            new Row(PREPARING, HandoffPostponed.class, PREPARING),
            new Row(PREPARING, HandoffAbandoned.class, STEADY),
            new Row(PREPARING, HandoffFailed.class, FAILED),
            new Row(FREEZING, DrainStarted.class, DRAINING),
            new Row(FREEZING, HandoffPostponed.class, PREPARING),
            new Row(FREEZING, HandoffAbandoned.class, STEADY),
            new Row(FREEZING, HandoffFailed.class, FAILED),
            new Row(DRAINING, WriterStopping.class, STOPPING_OLD),
            new Row(DRAINING, HandoffPostponed.class, PREPARING),
            new Row(DRAINING, HandoffAbandoned.class, STEADY),
            new Row(DRAINING, HandoffFailed.class, FAILED),
            new Row(STOPPING_OLD, CandidateStarting.class, STARTING_NEW),
            new Row(STARTING_NEW, WriterSwitched.class, SWITCHING),
            new Row(SWITCHING, HandoffCompleted.class, COOLDOWN),
            new Row(COOLDOWN, CooldownEnded.class, STEADY),
            new Row(STEADY, TakeoverStarted.class, TAKING_OVER),
            new Row(COOLDOWN, TakeoverStarted.class, TAKING_OVER),
            new Row(FAILED, TakeoverStarted.class, TAKING_OVER),
            new Row(TAKING_OVER, TakeoverStarted.class, TAKING_OVER),
            new Row(TAKING_OVER, WriterSwitched.class, STEADY));

    /** Events that end the writer or start one without a handoff. They end any handoff in progress. */
    private static final Set<Class<? extends DatabaseEvent>> ENDS =
            Set.of(GenerationStarting.class, GenerationEnded.class, StoppingStarted.class, DeletionStarted.class);

    /** Events that record a new choice of size. */
    private static final Set<Class<? extends DatabaseEvent>> CHOICES = Set.of(ProfileChosen.class, SizeChanged.class);

    /** Returns the next state, or empty if {@code event} cannot happen in this state. */
    Optional<ScaleState> after(Class<? extends DatabaseEvent> event) {
        if (ENDS.contains(event) || (this == FAILED && CHOICES.contains(event))) {
            return Optional.of(STEADY);
        }
        if (TABLE.stream().noneMatch(row -> row.event.equals(event))) {
            return Optional.of(this);
        }
        return TABLE.stream()
                .filter(row -> row.from == this && row.event.equals(event))
                .findFirst()
                .map(Row::to);
    }

    /** Returns true if the old writer may have stopped, so that the handoff cannot return to it. */
    public boolean pastTheWriter() {
        return this == STOPPING_OLD || this == STARTING_NEW || this == SWITCHING || this == TAKING_OVER;
    }

    /** Returns true while a candidate gets its promises and is promoted. */
    public boolean promotes() {
        return this == STARTING_NEW || this == TAKING_OVER;
    }

    /** Returns the state that users see. A takeover changes no profile, and is no long operation. */
    public ScaleState shown() {
        return this == TAKING_OVER ? STEADY : this;
    }

    /** Returns true if a candidate exists beside the writer. */
    public boolean hasCandidate() {
        return this == PREPARING || this == FREEZING || this == DRAINING || pastTheWriter();
    }

    /** Returns true if the Gateways hold new transactions back. */
    public boolean frozen() {
        return this == FREEZING || this == DRAINING || pastTheWriter();
    }
}
