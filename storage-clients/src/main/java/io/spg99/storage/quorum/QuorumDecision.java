package io.spg99.storage.quorum;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply.Promised;
import io.spg99.storage.safekeeper.WalSource;
import java.util.Comparator;
import java.util.List;

/**
 * The value that a ballot adopts at the end of phase 1: where the timeline ends, chosen from a quorum of promises.
 *
 * <p>The log with the highest accepted ballot wins, and the longest one among equals. A log's accepted ballot is the
 * generation for which it was last established. An acknowledged commit is on a quorum, so every quorum of promises
 * includes it. A generation begins only after a quorum is established for it, so a log of an older ballot cannot have
 * a commit that a log of a newer ballot lacks. Logs of the same ballot share one history, because a ballot chooses once.
 *
 * <p>The generation of a log's last byte would be the wrong order. A generation can show its recovery LSN to readers
 * and die before it writes a byte. A log that it had discarded could then win the next choice.
 *
 * @param history the generations up to {@code end}, without those that wrote nothing
 * @param donors  the acceptors that have all WAL of that history up to {@code end}
 */
public record QuorumDecision(WalHistory history, Lsn end, List<WalSource> donors) {

    /** @throws IllegalArgumentException with fewer than two promises, which decide nothing */
    public static QuorumDecision choose(List<Promised> promises) {
        if (promises.size() < SafekeeperId.QUORUM) {
            throw new IllegalArgumentException("two promises are needed to decide: promises=" + promises.size());
        }
        Promised best = promises.stream()
                .max(Comparator.comparingInt(Promised::established).thenComparing(Promised::flushed))
                .orElseThrow();
        WalHistory history = best.history().upTo(best.flushed());
        Lsn end = best.flushed();
        List<WalSource> donors = promises.stream()
                .filter(promise -> has(promise, history, end))
                .sorted(Comparator.comparing(Promised::flushed).thenComparing(Promised::safekeeper))
                .map(Promised::source)
                .toList();
        return new QuorumDecision(history, end, donors);
    }

    /** True if that log holds every byte of {@code history} up to {@code end}. */
    static boolean has(Promised promise, WalHistory history, Lsn end) {
        return history.commonEnd(end, promise.history().upTo(promise.flushed()), promise.flushed())
                .equals(end);
    }
}
