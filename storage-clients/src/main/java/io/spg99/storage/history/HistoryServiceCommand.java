package io.spg99.storage.history;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.StorageMessage;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A request to the history service of a Pageserver. Repeating one is harmless. A request that takes long is answered
 * with {@link HistoryAnswer.Working} and must be repeated, so its sender soon notices a lost Pageserver.
 */
public sealed interface HistoryServiceCommand extends StorageMessage {

    ActorRef<HistoryAnswer> replyTo();

    /**
     * Answered with {@link HistoryAnswer.Archived}.
     *
     * @param end two Safekeepers have the WAL up to here
     * @param examineFrom the end of a record, after which the answer is to describe the WAL
     */
    record Archive(
            TimelineBase base,
            WalHistory history,
            Lsn end,
            List<WalSource> sources,
            Optional<Lsn> examineFrom,
            ActorRef<HistoryAnswer> replyTo)
            implements HistoryServiceCommand {
        public Archive {
            sources = List.copyOf(sources);
        }
    }

    /** Answered with {@link HistoryAnswer.SealMade} or {@link HistoryAnswer.SealRefused}. */
    record Seal(SealRequest request, ActorRef<HistoryAnswer> replyTo) implements HistoryServiceCommand {}

    /** Answered with {@link HistoryAnswer.Inspected}. */
    record Inspect(Inspection inspection, ActorRef<HistoryAnswer> replyTo) implements HistoryServiceCommand {}

    /** Deletes the history before {@code keepFrom}. Answered with {@link HistoryAnswer.Collected}. */
    record Collect(TimelineBase base, Instant keepFrom, ActorRef<HistoryAnswer> replyTo)
            implements HistoryServiceCommand {}

    /**
     * Answered with {@link HistoryAnswer.Listed}.
     *
     * @param before only commits whose records begin before this position are listed
     * @param cutsAt a time whose possible positions are wanted
     */
    record ListCommits(
            TimelineBase base,
            Instant since,
            Optional<Lsn> before,
            int limit,
            Optional<Instant> cutsAt,
            ActorRef<HistoryAnswer> replyTo)
            implements HistoryServiceCommand {}
}
