package io.spg99.snapshot.commit;

import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;

/**
 * What is known about all commits up to the end of a manifest.
 *
 * @param latestSeen the latest time of the commits that were read since the last setback
 * @param unseenUpTo no commit that was not read is later; those are the commits of manifests without a summary
 * @param pending the transactions that have announced notable changes and have not ended, the oldest first
 * @param setbacks the oldest first; between two of them, the commit times are in order
 */
public record CommitSummary(
        Optional<Instant> latestSeen, Instant unseenUpTo, List<Pending> pending, List<Setback> setbacks) {

    /** The summary of a timeline without commits. */
    public static final CommitSummary NONE = unseen(Instant.EPOCH);

    /** @param message the text of the transaction's logical message */
    public record Pending(int xid, boolean prepared, String message) {}

    /**
     * A place where the commit times go back, because the writer's clock was ahead before it or is behind after it.
     *
     * @param lsn the end of the record before the commit
     * @param from the latest time before it
     * @param to the commit's time
     */
    public record Setback(Lsn lsn, Instant from, Instant to) {}

    public CommitSummary {
        pending = List.copyOf(pending);
        setbacks = List.copyOf(setbacks);
    }

    /** Creates the summary of commits whose times are in order. */
    public CommitSummary(Optional<Instant> latestSeen, Instant unseenUpTo, List<Pending> pending) {
        this(latestSeen, unseenUpTo, pending, List.of());
    }

    /** Stands in for the summary of a manifest that has none, and that was made at the given time. */
    public static CommitSummary unseen(Instant madeAt) {
        return new CommitSummary(Optional.empty(), madeAt, List.of());
    }

    /** The time of the latest commit; empty if there is no commit, or if one that was not read may be later. */
    public Optional<Instant> latestCommit() {
        return latestSeen.filter(seen -> !seen.isBefore(unseenUpTo));
    }

    /** No commit is later than this. */
    public Instant upperBound() {
        return boundWith(setbacks.stream());
    }

    /** Like {@link #upperBound()}, without the times before a setback that have still not come, and so were wrong. */
    public Instant upperBound(Instant now) {
        return boundWith(setbacks.stream().filter(setback -> !ClusterClock.isAhead(setback.from(), now)));
    }

    private Instant boundWith(Stream<Setback> counted) {
        return counted.map(Setback::from).reduce(boundSinceSetback(), BinaryOperator.maxBy(Comparator.naturalOrder()));
    }

    /** No commit after the last setback is later than this. */
    public Instant boundSinceSetback() {
        return latestCommit().orElse(unseenUpTo);
    }
}
