package io.spg99.pageserver.cache;

/** Decides how much of a disk a Pageserver's caches may use. */
public final class DiskRoom {

    /** A cache leaves a fifth of its disk free, because a kubelet evicts pods when less than 15 % is. */
    private static final int RESERVE_PARTS = 5;

    /** On a disk that others have filled beyond that, a cache still gets this part, so that wakes stay fast. */
    private static final int LEAST_PARTS = 100;

    /** Even then it leaves this much of its disk free, or a tenth if that is less: a Safekeeper may use the same disk. */
    private static final long RESERVE = 4L << 30;

    private DiskRoom() {}

    /**
     * Returns how many bytes a cache may hold, which is negative if others have used the reserve.
     *
     * @param available the free space and what the cache holds
     */
    public static long forCache(long available, long total) {
        long least = Math.min(total / LEAST_PARTS, available - Math.min(RESERVE, total / 10));
        return Math.max(least, available - total / RESERVE_PARTS);
    }
}
