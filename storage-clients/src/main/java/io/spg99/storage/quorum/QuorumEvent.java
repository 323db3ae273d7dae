package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.WalSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The events that the WAL quorum sends to its owner, which has asked it to prepare a generation or to follow a writer.
 */
public sealed interface QuorumEvent {

    /**
     * Two Safekeepers can never follow the writer of {@code generation} again. Either the writer has removed WAL that
     * they lack, or they have promised a higher generation to another owner. The writer must end, and the Safekeepers
     * have every commit that it has acknowledged. This is sent once per {@link QuorumCommand.Follow}.
     */
    record Unfollowable(int generation, String reason) implements QuorumEvent {}

    /**
     * The commits of the followed {@code generation} have begun or ceased to wait because Safekeepers have reached
     * their WAL limit. This is sent at each change.
     *
     * @param reason empty if commits no longer wait
     */
    record Waiting(int generation, Optional<String> reason) implements QuorumEvent {}

    /**
     * The Safekeepers that are behind the quorum position, and have got no WAL for a long time. This is sent at each
     * change.
     */
    record Missing(int generation, List<SafekeeperId> safekeepers) implements QuorumEvent {}

    /**
     * Answers {@link QuorumCommand.Survey}.
     *
     * @param received how far WAL has arrived at each Safekeeper that has answered; it need not be durable yet
     * @param unable   the Safekeepers that would not store the writer's WAL now, each with a predicate such as "is full"
     */
    record Surveyed(int generation, Map<SafekeeperId, Lsn> received, Map<SafekeeperId, String> unable)
            implements QuorumEvent {}

    /**
     * Announces where {@code generation} will begin if its choice is established. The server may already recover up to
     * there, but no client may see it before {@link QuorumReply.Prepared}. Without that reply, the generation is over.
     * Not every Prepared is announced.
     *
     * @param sources the Safekeepers that have all of this WAL; they serve it up to {@code end} once the choice is
     *     established
     */
    record Chosen(int generation, WalHistory history, Lsn end, List<WalSource> sources) implements QuorumEvent {}

    /**
     * Two Safekeepers have the WAL up to {@code end}, which is further than at the last such event. It is sent when the
     * writer of {@code generation} is first followed, periodically after that, and after its release. While commits
     * wait for the next snapshot ({@link Waiting}), it is repeated even if {@code end} has not moved.
     *
     * @param history the lineage up to {@code end}
     * @param sources the Safekeepers that serve this WAL
     * @param over the generation has ended or begun at {@code end}, so the writer of the WAL before it has ended
     * @param diskLow a Safekeeper's disk has little room
     */
    record Advanced(int generation, WalHistory history, Lsn end, List<WalSource> sources, boolean over, boolean diskLow)
            implements QuorumEvent {}
}
