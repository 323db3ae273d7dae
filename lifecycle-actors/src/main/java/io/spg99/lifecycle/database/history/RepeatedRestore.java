package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.postgres.wal.TimelineId;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds out from the persisted state what has become of the restore or move that was to make this timeline. */
record RepeatedRestore(Existing database, TimelineId asked) {

    /** Returns empty if the request has not begun before. */
    Optional<DatabaseReply> answer(DatabaseStatus status) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return Optional.empty();
        }
        return runningOrMade()
                .map(timeline -> status.acceptedWithOperation(database, timeline))
                .or(() -> failure().map(DatabaseReply.Conflict::new));
    }

    private Optional<String> runningOrMade() {
        Timelines timelines = database.timelines();
        return Stream.of(
                        timelines.restoring().map(RestoreStarted::timelineId).stream(),
                        Stream.of(database.spec().timelineId()),
                        timelines.former().stream().map(former -> former.base().timelineId()))
                .flatMap(ids -> ids)
                .filter(this::isAsked)
                .findAny();
    }

    /** The state has the reason only until the next restore begins. */
    private Optional<String> failure() {
        Timelines timelines = database.timelines();
        return timelines
                .failed()
                .filter(failed -> isAsked(failed.timelineId()))
                .map(Timelines.Failure::reason)
                .or(() -> timelines.abandoned().stream()
                        .filter(this::isAsked)
                        .findAny()
                        .map(id -> "the operation has failed or was cancelled: its record has the reason"));
    }

    private boolean isAsked(String timelineId) {
        TimelineId known = new TimelineId(timelineId);
        return asked.in(known.group()).equals(known);
    }
}
