package io.spg99.snapshot.readthrough;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The size that the cache of one data directory may have. It begins as the cache's share of the disk. {@link SharedDisk}
 * raises it while the disk has room, and lowers it again. Any thread may call it, and no method blocks.
 */
final class CacheLimit {

    /** Eviction goes 1/16 of the share below the limit, so that it does not have to run for every block. */
    private static final int EVICTION_SHARE = 16;

    private final CacheStatistics statistics;
    private final long shareBlocks;
    private final long stepBlocks;

    /** The clean blocks that the running reads need. */
    private final long readBlocks;

    /** It is below the share only while the disk is nearly full. */
    private volatile long limitBlocks;

    /** The size up to which the cache can grow without displacing what another cache has borrowed. */
    private volatile long unclaimedBlocks;

    /** True from a limit that the cache exceeds until the eviction for it begins. */
    private final AtomicBoolean mustGiveBack = new AtomicBoolean();

    private final AtomicLong evictedNearShare = new AtomicLong();

    /** Whether the last count found the cache at its limit. */
    private volatile boolean full;

    /** True once the file system has refused to punch a hole. Nothing is evicted from then on. */
    private volatile boolean lifted;

    CacheLimit(long shareBlocks, RecentReadAhead readAhead, CacheStatistics statistics) {
        this.statistics = statistics;
        this.shareBlocks = shareBlocks;
        this.stepBlocks = shareBlocks / EVICTION_SHARE;
        this.readBlocks = readAhead.limit() + 2 * stepBlocks;
        this.limitBlocks = shareBlocks;
        this.unclaimedBlocks = shareBlocks;
    }

    long shareBlocks() {
        return shareBlocks;
    }

    long limitBlocks() {
        return limitBlocks;
    }

    /** Returns how far an eviction goes below the limit. */
    long stepBlocks() {
        return stepBlocks;
    }

    /** Returns the size that an eviction leaves. */
    long targetBlocks() {
        return limitBlocks - stepBlocks;
    }

    /** See {@link ReadThrough#evictedNearShare}. */
    long evictedNearShare() {
        return evictedNearShare.get();
    }

    /**
     * Lets the cache exceed its share by so many blocks, and notes whether it must give back some.
     *
     * @param most the blocks for which the disk has room; the cache keeps enough for its running reads in any case
     */
    void lend(long blocks, long most) {
        limitBlocks = Math.min(shareBlocks + blocks, Math.max(most, readBlocks));
        if (!lifted && surplus(statistics.estimatedFigures()) > 0) {
            mustGiveBack.set(true);
        }
    }

    /**
     * Returns the blocks that a lower limit does not free at once: the dirty ones, and enough clean ones for the reads
     * that are under way.
     */
    long keptBlocks(ReadThroughFigures figures) {
        return figures.dirtyBlocks() + readBlocks;
    }

    /** Returns the blocks beyond the limit that can be freed at once. */
    long surplus(ReadThroughFigures figures) {
        return figures.residentBlocks() - Math.max(limitBlocks, keptBlocks(figures));
    }

    boolean mustGiveBack() {
        return mustGiveBack.get();
    }

    /** Returns {@link #mustGiveBack} and resets it, because the caller is about to give blocks back. */
    boolean beginGivingBack() {
        return mustGiveBack.getAndSet(false);
    }

    void setUnclaimedBlocks(long blocks) {
        unclaimedBlocks = blocks;
    }

    /** Returns how many blocks can be added without an eviction in this cache or another. */
    long blocksToFill() {
        return Math.min(limitBlocks, unclaimedBlocks)
                - stepBlocks
                - statistics.estimatedFigures().residentBlocks();
    }

    /** Whether each block that is fetched now displaces another. */
    boolean isFull() {
        return full;
    }

    void setFull(boolean isFull) {
        full = isFull;
    }

    /** Whether the cache is below the size that an eviction leaves. */
    boolean hasRoom() {
        return lifted || statistics.estimatedFigures().residentBlocks() < targetBlocks();
    }

    void countEvicted(int blocks) {
        statistics.countEvicted(blocks);
        if (limitBlocks >= shareBlocks && limitBlocks - shareBlocks < shareBlocks) {
            evictedNearShare.addAndGet(blocks);
        }
    }

    /** Gives up the limit for good, because the file system cannot take blocks back. */
    void lift() {
        lifted = true;
    }

    boolean isLifted() {
        return lifted;
    }
}
