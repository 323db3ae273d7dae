package io.spg99.snapshot.readthrough;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Limits the requests with which all caches of a node fetch whole files. Nobody waits here, because a cache that is
 * refused asks again at its next miss. Any thread may call it, and nothing blocks.
 */
public final class WholeFileBudget {

    /** A request to a near source keeps a CPU busy, while one to a bucket mostly waits. */
    static final int NEAR_COST = 8;

    static final int FAR_COST = 1;

    /** One cache has three requests in flight to a near source, or 24 to a bucket. */
    static final int MOST_OF_CACHE = 24;

    private static final long NOBODY = 0;

    /** The other load on the node. */
    public enum Use {
        /** At most one database is in use. */
        ALONE,
        /** Several databases are in use, so whole files get a quarter of the CPUs, and at least one. */
        SHARED,
        /** A server is starting or waits for its start, so whole files get nothing. */
        STARTING
    }

    private final int cpus;
    private final Supplier<Use> use;
    private final AtomicLong lastId = new AtomicLong(NOBODY);
    private final AtomicLong requestedBlocks = new AtomicLong();
    private int taken;
    private long passedOver = NOBODY;

    /** @param use must not block */
    public WholeFileBudget(int cpus, Supplier<Use> use) {
        this.cpus = cpus;
        this.use = use;
    }

    /** Returns how many blocks all caches have asked for as parts of whole files. */
    public long requestedBlocks() {
        return requestedBlocks.get();
    }

    void countRequested(int blocks) {
        requestedBlocks.addAndGet(blocks);
    }

    long newCacheId() {
        return lastId.incrementAndGet();
    }

    /**
     * Returns whether a request may begin. The caller must {@link #release} its cost afterwards.
     *
     * @param held the cost of this cache's requests that are in flight
     */
    boolean take(long cache, int held, int cost) {
        int limit = switch (use.get()) {
            case ALONE -> Math.max(MOST_OF_CACHE, NEAR_COST * cpus);
            case SHARED -> NEAR_COST * Math.max(1, cpus / 4);
            case STARTING -> 0;
        };
        return limit > 0 && held + cost <= MOST_OF_CACHE && take(cache, held, cost, limit);
    }

    /** A cache asks again the moment that its request ends, so it must skip a turn for a cache that has had none. */
    private synchronized boolean take(long cache, int held, int cost, int limit) {
        if (taken + cost > limit) {
            passedOver = held == 0 ? cache : passedOver;
            return false;
        }
        boolean isItsTurn = passedOver == NOBODY || passedOver == cache;
        passedOver = NOBODY;
        taken += isItsTurn ? cost : 0;
        return isItsTurn;
    }

    synchronized void release(int cost) {
        taken -= cost;
    }
}
