package io.spg99.storage.snapshot;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What is known about all commits up to the end of a manifest.
 *
 * @param latestSeen the latest time of the commits that were read; a running maximum, because clocks can step back
 * @param unseenUpTo no commit that was not read is later; those are the commits of manifests without a summary
 * @param pending the transactions that have announced notable changes and have not ended, the oldest first
 */
public record CommitSummary(Optional<Instant> latestSeen, Instant unseenUpTo, List<Pending> pending) {

    /** Of a timeline without commits. */
    public static final CommitSummary NONE = unseen(Instant.EPOCH);

    /** @param message the text of the transaction's logical message */
    public record Pending(int xid, boolean prepared, String message) {}

    public CommitSummary {
        pending = List.copyOf(pending);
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
        return latestCommit().orElse(unseenUpTo);
    }
}
