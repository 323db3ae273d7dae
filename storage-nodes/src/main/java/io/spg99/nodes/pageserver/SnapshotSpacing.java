package io.spg99.nodes.pageserver;

/**
 * Decides how much WAL lies between two snapshots of a running writer. A snapshot stores each changed block whole, so
 * scattered updates make it much larger than its WAL. A longer gap lets more updates share each block, but a crash and
 * a branch then replay more WAL. Only costly snapshots therefore get one.
 *
 * @param least the gap in bytes for ordinary work
 * @param most  the longest gap in bytes. If it is not above {@code least}, the cost does not count.
 */
record SnapshotSpacing(long least, long most) {

    /** The bytes that snapshots should upload for each byte of WAL. The WAL archive adds less than one more. */
    private static final int UPLOAD_PER_WAL = 4;

    /** A snapshot that uploads less for each byte of WAL is large only because it covers much WAL, as in a bulk load. */
    private static final int CHEAP_PER_WAL = 2;

    /**
     * Over a larger extent, updates rarely share a block, so a longer gap would save little. The limit also keeps the
     * changed blocks within half of the smallest profile's disk cache, which is what recovery fetches ahead.
     */
    private static final long LARGEST_EXTENT = 1L << 30;

    /** Returns the WAL that pays for a snapshot of this cost. */
    long gap(SnapshotCost cost) {
        if (cost.uploaded() <= CHEAP_PER_WAL * cost.wal() || cost.extent() > LARGEST_EXTENT) {
            return least;
        }
        return Math.max(least, Math.min(most, cost.uploaded() / UPLOAD_PER_WAL));
    }

    /** Returns how much more WAL a snapshot should wait for, or 0. A short wait is not worth a second attempt. */
    long shortfall(SnapshotCost estimate) {
        long missing = gap(estimate) - Math.max(least, estimate.wal());
        return missing > least / 2 ? missing : 0;
    }
}
