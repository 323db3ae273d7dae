package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.CandidateStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.CooldownEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseDeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseHidden;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseRenamed;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseUndeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DeletionStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.DrainStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.FormerTimelineDeleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.FreezeStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationEnded;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationReady;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffAbandoned;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffCompleted;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffPostponed;
import io.spg99.lifecycle.database.event.DatabaseEvent.HandoffStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.ProfileChosen;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointRemoved;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestorePointSet;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.ScheduleAdvanced;
import io.spg99.lifecycle.database.event.DatabaseEvent.SizeChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.StandbyStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.StoppingStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TakeoverStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineBegun;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineMeasured;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.DatabaseEvent.TunablesChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.WakeFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterStopping;
import io.spg99.lifecycle.database.event.DatabaseEvent.WriterSwitched;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The states of a database, and {@link #TABLE the table} of their transitions. The names are stored in snapshots and
 * shown by the API: do not rename them.
 */
public enum Lifecycle {
    /** The database was never created. */
    ABSENT,
    /** Its timeline, the first or that of a restore, does not exist on two Safekeepers yet. */
    CREATING,
    /** The database exists, and sleeps without a writer. */
    STOPPED,
    /** A generation is starting, or the actor waits for the next attempt. */
    BOOTING,
    /** There is a writer, and two Safekeepers follow it. */
    READY,
    /** The writer may take no new work and is shutting down. */
    STOPPING,
    /** Several starts in a row failed. The next request tries again. */
    ERROR,
    /** The database's data is being removed. This cannot be undone. */
    DELETING,
    /** The database is gone. Only the journal keeps it, so that its ID is never used again. */
    DELETED;

    /** One row: in state {@code from}, {@code event} leads to {@code to}. */
    record Row(Lifecycle from, Class<? extends DatabaseEvent> event, Lifecycle to) {}

    /** All transitions. No others are allowed. */
    static final List<Row> TABLE = Stream.of(
                    changes(DatabaseCreated.class, List.of(ABSENT), CREATING),
                    changes(DatabaseDeleted.class, List.of(ABSENT, DELETING), DELETED),
                    changes(TimelineCreated.class, List.of(CREATING), STOPPED),
                    changes(
                            DeletionStarted.class,
                            List.of(CREATING, STOPPED, BOOTING, READY, STOPPING, ERROR),
                            DELETING),
                    changes(GenerationStarting.class, List.of(STOPPED, ERROR), BOOTING),
                    changes(TimelineReplaced.class, List.of(STOPPED, ERROR), CREATING),
                    changes(GenerationReady.class, List.of(BOOTING), READY),
                    changes(StoppingStarted.class, List.of(BOOTING, READY), STOPPING),
                    changes(GenerationEnded.class, List.of(BOOTING, READY, STOPPING), STOPPED),
                    changes(WakeFailed.class, List.of(BOOTING), ERROR),
                    keeps(BaseMade.class, CREATING),
                    keeps(TunablesChanged.class, CREATING, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(DatabaseRenamed.class, CREATING, STOPPED, STOPPING, ERROR),
                    keeps(ProfileChosen.class, CREATING, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(SizeChanged.class, CREATING, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(TimelineBegun.class, CREATING),
                    keeps(RestoreStarted.class, CREATING, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(RestoreFailed.class, CREATING, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(TimelineReplaced.class, CREATING),
                    keeps(DatabaseHidden.class, CREATING, STOPPED, STOPPING, ERROR),
                    keeps(DatabaseUndeleted.class, CREATING, STOPPED, STOPPING, ERROR),
                    keeps(TimelineMeasured.class, STOPPED, READY, ERROR),
                    keeps(FormerTimelineDeleted.class, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(RestorePointSet.class, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(RestorePointRemoved.class, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(ScheduleAdvanced.class, STOPPED, BOOTING, READY, STOPPING, ERROR),
                    keeps(GenerationStarting.class, BOOTING),
                    keeps(GenerationFailed.class, BOOTING),
                    keeps(HandoffStarted.class, READY),
                    keeps(FreezeStarted.class, READY),
                    keeps(DrainStarted.class, READY),
                    keeps(HandoffPostponed.class, READY),
                    keeps(HandoffAbandoned.class, READY),
                    keeps(HandoffFailed.class, READY),
                    keeps(WriterStopping.class, READY),
                    keeps(CandidateStarting.class, READY),
                    keeps(WriterSwitched.class, READY),
                    keeps(HandoffCompleted.class, READY),
                    keeps(CooldownEnded.class, READY),
                    keeps(StandbyStarted.class, READY),
                    keeps(TakeoverStarted.class, READY))
            .flatMap(rows -> rows)
            .toList();

    private static Stream<Row> changes(Class<? extends DatabaseEvent> event, List<Lifecycle> from, Lifecycle to) {
        return from.stream().map(state -> new Row(state, event, to));
    }

    /** The event can happen in these states, and does not change them. */
    private static Stream<Row> keeps(Class<? extends DatabaseEvent> event, Lifecycle... states) {
        return Stream.of(states).map(state -> new Row(state, event, state));
    }

    /** Returns the next state, or empty if {@code event} cannot happen in this state. */
    Optional<Lifecycle> after(Class<? extends DatabaseEvent> event) {
        return TABLE.stream()
                .filter(row -> row.from == this && row.event.equals(event))
                .findFirst()
                .map(Row::to);
    }

    /** Returns the name that the API shows. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
