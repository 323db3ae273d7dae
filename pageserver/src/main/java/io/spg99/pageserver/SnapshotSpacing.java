package io.spg99.pageserver;

import io.spg99.pageserver.redo.SnapshotCost;
import io.spg99.storage.pageserver.ReplayCost;
import java.time.Duration;

/**
 * Decides how much WAL lies between two snapshots of a running writer. WAL that changes the same blocks again is cheap to
 * replay, but each snapshot stores those blocks. A longer gap lets more changes share a block, and a crash or a branch
 * then replays more WAL.
 *
 * @param least the gap in bytes for ordinary work
 * @param most  the longest gap in bytes. If it is not above {@code least}, the cost does not count.
 */
record SnapshotSpacing(long least, long most) {

    /** A snapshot waits no longer for its gap. Only a snapshot shows that a writer's WAL has become slower to replay. */
    static final Duration LONGEST_WAIT = Duration.ofSeconds(30);

    /** So many bytes of WAL pay for each byte that a snapshot stores again. */
    private static final int WAL_PER_UPLOAD = 2;

    /** With the next gap's WAL on top, a recovery is still well within the default bound. */
    private static final double LONGEST_REPLAY_SECONDS = 8;

    /**
     * Over a larger extent, updates rarely share a block, so a longer gap would save little. The limit also keeps the
     * changed blocks within half of the smallest profile's disk cache, which is what recovery fetches ahead.
     */
    private static final long LARGEST_EXTENT = 1L << 30;

    /** Returns the WAL that pays for another snapshot like the last one. */
    long gap(SnapshotCost last, ReplayCost replay) {
        long longest = Math.min(most, (long) (LONGEST_REPLAY_SECONDS / replay.secondsPerByte()));
        return last.extent() > LARGEST_EXTENT
                ? least
                : Math.max(least, Math.min(longest, WAL_PER_UPLOAD * last.uploaded()));
    }
}
