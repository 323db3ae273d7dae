package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.WalSource;
import java.util.List;
import java.util.Map;

/** What the WAL quorum answers; see {@link QuorumCommand}. */
public sealed interface QuorumReply {

    record Created() implements QuorumReply {}

    /**
     * @param history lineage up to {@code end}; its last term is the parent generation
     * @param end     the recovery LSN, where the timeline ends and the new generation begins
     * @param sources Safekeepers that have all of this WAL, best first
     */
    record Prepared(int generation, WalHistory history, Lsn end, List<WalSource> sources) implements QuorumReply {}

    /** Another proposer already has a promise for {@code promised}, so the next generation must be higher. */
    record Superseded(int generation, int promised) implements QuorumReply {}

    record Following(int generation) implements QuorumReply {}

    /**
     * @param quorum  position that two Safekeepers have; zero if unknown
     * @param flushed last position heard of each Safekeeper
     */
    record Positions(int generation, Lsn quorum, Map<SafekeeperId, Lsn> flushed) implements QuorumReply {}

    record Deleted() implements QuorumReply {}

    /** All three Safekeepers have the timeline and can vote. */
    record Whole(int generation) implements QuorumReply {}

    /**
     * Fewer than two Safekeepers have answered in time.
     *
     * @param permanent a repetition would fail in the same way
     */
    record Unavailable(String reason, boolean permanent) implements QuorumReply {
        public Unavailable(String reason) {
            this(reason, false);
        }
    }
}
