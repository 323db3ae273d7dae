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
import io.spg99.lifecycle.database.event.DatabaseEvent.SizeChanged;
import io.spg99.lifecycle.database.event.DatabaseEvent.StoppingStarted;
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

/**
 * The states of a database, and {@link #TABLE the table} of their transitions. The names are stored in snapshots and
 * shown by the API: do not rename them.
 */
public enum Lifecycle {
    /** Never created. */
    ABSENT,
    /** Its timeline, the first or that of a restore, does not exist on two Safekeepers yet. */
    CREATING,
    /** Complete and asleep: no writer. */
    STOPPED,
    /** A generation is being started, or the next attempt is waited for. */
    BOOTING,
    /** There is a writer, and two Safekeepers follow it. */
    READY,
    /** The writer may take no new work and is shutting down. */
    STOPPING,
    /** Several starts in a row failed. The next request tries again. */
    ERROR,
    /** What belongs to it is being removed. There is no way back. */
    DELETING,
    /** Gone; kept in the journal only, so that the id is never used again. */
    DELETED;

    /** One row: in state {@code from}, {@code event} leads to {@code to}. */
    record Row(Lifecycle from, Class<? extends DatabaseEvent> event, Lifecycle to) {}

    /** All transitions. No others are allowed. */
    static final List<Row> TABLE = List.of(
            new Row(ABSENT, DatabaseCreated.class, CREATING),
            new Row(ABSENT, DatabaseDeleted.class, DELETED),
            new Row(CREATING, BaseMade.class, CREATING),
            new Row(CREATING, TimelineCreated.class, STOPPED),
            new Row(CREATING, TunablesChanged.class, CREATING),
            new Row(CREATING, DatabaseRenamed.class, CREATING),
            new Row(CREATING, ProfileChosen.class, CREATING),
            new Row(CREATING, SizeChanged.class, CREATING),
            new Row(CREATING, TimelineBegun.class, CREATING),
            new Row(CREATING, RestoreStarted.class, CREATING),
            new Row(CREATING, RestoreFailed.class, CREATING),
            new Row(CREATING, TimelineReplaced.class, CREATING),
            new Row(CREATING, DatabaseHidden.class, CREATING),
            new Row(CREATING, DatabaseUndeleted.class, CREATING),
            new Row(CREATING, DeletionStarted.class, DELETING),
            new Row(STOPPED, GenerationStarting.class, BOOTING),
            new Row(STOPPED, TunablesChanged.class, STOPPED),
            new Row(STOPPED, DatabaseRenamed.class, STOPPED),
            new Row(STOPPED, ProfileChosen.class, STOPPED),
            new Row(STOPPED, SizeChanged.class, STOPPED),
            new Row(STOPPED, TimelineMeasured.class, STOPPED),
            new Row(STOPPED, RestoreStarted.class, STOPPED),
            new Row(STOPPED, RestoreFailed.class, STOPPED),
            new Row(STOPPED, FormerTimelineDeleted.class, STOPPED),
            new Row(STOPPED, RestorePointSet.class, STOPPED),
            new Row(STOPPED, RestorePointRemoved.class, STOPPED),
            new Row(STOPPED, TimelineReplaced.class, CREATING),
            new Row(STOPPED, DatabaseHidden.class, STOPPED),
            new Row(STOPPED, DatabaseUndeleted.class, STOPPED),
            new Row(STOPPED, DeletionStarted.class, DELETING),
            new Row(BOOTING, GenerationStarting.class, BOOTING),
            new Row(BOOTING, GenerationFailed.class, BOOTING),
            new Row(BOOTING, GenerationReady.class, READY),
            new Row(BOOTING, StoppingStarted.class, STOPPING),
            new Row(BOOTING, GenerationEnded.class, STOPPED),
            new Row(BOOTING, WakeFailed.class, ERROR),
            new Row(BOOTING, TunablesChanged.class, BOOTING),
            new Row(BOOTING, ProfileChosen.class, BOOTING),
            new Row(BOOTING, SizeChanged.class, BOOTING),
            new Row(BOOTING, RestoreStarted.class, BOOTING),
            new Row(BOOTING, RestoreFailed.class, BOOTING),
            new Row(BOOTING, FormerTimelineDeleted.class, BOOTING),
            new Row(BOOTING, RestorePointSet.class, BOOTING),
            new Row(BOOTING, RestorePointRemoved.class, BOOTING),
            new Row(BOOTING, DeletionStarted.class, DELETING),
            new Row(READY, StoppingStarted.class, STOPPING),
            new Row(READY, GenerationEnded.class, STOPPED),
            new Row(READY, TunablesChanged.class, READY),
            new Row(READY, ProfileChosen.class, READY),
            new Row(READY, SizeChanged.class, READY),
            new Row(READY, HandoffStarted.class, READY),
            new Row(READY, FreezeStarted.class, READY),
            new Row(READY, DrainStarted.class, READY),
            new Row(READY, HandoffPostponed.class, READY),
            new Row(READY, HandoffAbandoned.class, READY),
            new Row(READY, HandoffFailed.class, READY),
            new Row(READY, WriterStopping.class, READY),
            new Row(READY, CandidateStarting.class, READY),
            new Row(READY, WriterSwitched.class, READY),
            new Row(READY, HandoffCompleted.class, READY),
            new Row(READY, CooldownEnded.class, READY),
            new Row(READY, TimelineMeasured.class, READY),
            new Row(READY, RestoreStarted.class, READY),
            new Row(READY, RestoreFailed.class, READY),
            new Row(READY, FormerTimelineDeleted.class, READY),
            new Row(READY, RestorePointSet.class, READY),
            new Row(READY, RestorePointRemoved.class, READY),
            new Row(READY, DeletionStarted.class, DELETING),
            new Row(STOPPING, GenerationEnded.class, STOPPED),
            new Row(STOPPING, TunablesChanged.class, STOPPING),
            new Row(STOPPING, DatabaseRenamed.class, STOPPING),
            new Row(STOPPING, ProfileChosen.class, STOPPING),
            new Row(STOPPING, SizeChanged.class, STOPPING),
            new Row(STOPPING, RestoreStarted.class, STOPPING),
            new Row(STOPPING, RestoreFailed.class, STOPPING),
            new Row(STOPPING, FormerTimelineDeleted.class, STOPPING),
            new Row(STOPPING, RestorePointSet.class, STOPPING),
            new Row(STOPPING, RestorePointRemoved.class, STOPPING),
            new Row(STOPPING, DatabaseHidden.class, STOPPING),
            new Row(STOPPING, DatabaseUndeleted.class, STOPPING),
            new Row(STOPPING, DeletionStarted.class, DELETING),
            new Row(ERROR, GenerationStarting.class, BOOTING),
            new Row(ERROR, TunablesChanged.class, ERROR),
            new Row(ERROR, DatabaseRenamed.class, ERROR),
            new Row(ERROR, ProfileChosen.class, ERROR),
            new Row(ERROR, SizeChanged.class, ERROR),
            new Row(ERROR, TimelineMeasured.class, ERROR),
            new Row(ERROR, RestoreStarted.class, ERROR),
            new Row(ERROR, RestoreFailed.class, ERROR),
            new Row(ERROR, FormerTimelineDeleted.class, ERROR),
            new Row(ERROR, RestorePointSet.class, ERROR),
            new Row(ERROR, RestorePointRemoved.class, ERROR),
            new Row(ERROR, TimelineReplaced.class, CREATING),
            new Row(ERROR, DatabaseHidden.class, ERROR),
            new Row(ERROR, DatabaseUndeleted.class, ERROR),
            new Row(ERROR, DeletionStarted.class, DELETING),
            new Row(DELETING, DatabaseDeleted.class, DELETED));

    /** Empty if {@code event} cannot happen in this state. */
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
