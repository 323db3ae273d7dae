package io.spg99.lifecycle.database.message;

import io.spg99.lifecycle.metrics.RoutineCommits;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.Retained;
import io.spg99.storage.quorum.QuorumEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.Done;

/** The messages that a Database actor's history parts send to it. A result for another timeline is stale. */
public sealed interface HistoryEvent {

    /** The state has changed or a timer has ended, so a part may have a step to take. */
    enum Proceed implements HistoryEvent {
        INSTANCE
    }

    /** @param callers the number of the last caller that waited when the quorum was asked; 0 for a regular upload */
    record Confirmed(long callers, Instant at, Outcome<Optional<QuorumEvent.Advanced>> outcome)
            implements HistoryEvent {}

    record CommitsChecked(Outcome<RoutineCommits.Answer> outcome) implements HistoryEvent {}

    record Archived(WalToArchive upload, Outcome<HistoryAnswer.Archived> outcome) implements HistoryEvent {}

    record SealEnded(TimelineId timeline, Outcome<SealResult> outcome) implements HistoryEvent {}

    record CheckSealEnded(TimelineId timeline, Outcome<SealResult> outcome) implements HistoryEvent {}

    record PointSealEnded(TimelineId timeline, Outcome<SealResult> outcome) implements HistoryEvent {}

    /** The outcome is true if the newest scheduled restore point has all commits that the next one would have. */
    record ScheduleCompared(Outcome<Boolean> outcome) implements HistoryEvent {}

    record ScheduledSealEnded(TimelineId timeline, Outcome<SealResult> outcome) implements HistoryEvent {}

    record Collected(
            TimelineId timeline, Instant keptFrom, Duration retention, Lsn snapshotEnd, Outcome<Retained> outcome)
            implements HistoryEvent {}

    record FormerDeleted(TimelineId timeline, Outcome<Done> outcome) implements HistoryEvent {}

    /** What other nodes have said about the move that makes this timeline. */
    record MoveProbed(TimelineId timeline, Outcome<List<PreflightFact>> outcome) implements HistoryEvent {}
}
