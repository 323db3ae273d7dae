package io.spg99.pageserver;

/**
 * The workers of a Pageserver. Short replays have workers of their own, so that the snapshot of a small or sleeping
 * database never waits behind those of busy ones.
 *
 * @param forLong also deletes replaced snapshots, for which nobody waits
 */
record RedoPools(RedoPool forShort, RedoPool forLong) {

    /** A short replay is estimated to take at most this long, without its fixed cost. */
    private static final double SHORT_SECONDS = 2;

    static RedoPools of(int workersEach) {
        return new RedoPools(new RedoPool(workersEach), new RedoPool(workersEach));
    }

    /** @param busy whether the writer goes on writing much, so that its WAL may be slower to replay than estimated */
    RedoPool forReplay(double seconds, boolean busy) {
        return busy || seconds > SHORT_SECONDS ? forLong : forShort;
    }

    void shutDown() {
        forShort.shutDown();
        forLong.shutDown();
    }
}
