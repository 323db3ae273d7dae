package io.spg99.snapshot.readthrough;

import java.time.Duration;

/**
 * What one data directory's cache has done since it was opened. Blocks are 8 kB.
 *
 * @param hits blocks that reads of PostgreSQL found local, since the directory was made; the count lags by a few
 *     hundred per process
 * @param misses blocks that a read had to wait for
 * @param waited the total time that those reads have waited
 * @param fetchedBlocks fetched for any reason, reading ahead included
 * @param aheadBlocks fetched because a process was expected to read them soon
 * @param failedReads reads that ended with an I/O error
 * @param evictedBlocks blocks whose disk space was freed
 * @param residentBlocks the blocks of the snapshot's files that are local now
 * @param dirtyBlocks those of them that are newer than the snapshot
 * @param totalBlocks all blocks of the snapshot's files
 */
public record ReadThroughFigures(
        long hits,
        long misses,
        Duration waited,
        long fetchedBlocks,
        long aheadBlocks,
        long failedReads,
        long evictedBlocks,
        long residentBlocks,
        long dirtyBlocks,
        long totalBlocks) {

    public static final ReadThroughFigures NONE = new ReadThroughFigures(0, 0, Duration.ZERO, 0, 0, 0, 0, 0, 0, 0);

    /** Returns the sum for two data directories. */
    public ReadThroughFigures plus(ReadThroughFigures other) {
        return new ReadThroughFigures(
                hits + other.hits,
                misses + other.misses,
                waited.plus(other.waited),
                fetchedBlocks + other.fetchedBlocks,
                aheadBlocks + other.aheadBlocks,
                failedReads + other.failedReads,
                evictedBlocks + other.evictedBlocks,
                residentBlocks + other.residentBlocks,
                dirtyBlocks + other.dirtyBlocks,
                totalBlocks + other.totalBlocks);
    }

    /** Returns the figures of a cache that is gone, which keeps its counters but has no blocks. */
    public ReadThroughFigures ended() {
        return new ReadThroughFigures(
                hits, misses, waited, fetchedBlocks, aheadBlocks, failedReads, evictedBlocks, 0, 0, 0);
    }
}
