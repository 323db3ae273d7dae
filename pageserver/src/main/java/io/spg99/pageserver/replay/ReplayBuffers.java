package io.spg99.pageserver.replay;

/**
 * Chooses the {@code shared_buffers} of replays, so that all of them fit into the memory that their node reserves. No
 * replay waits for another: it gets smaller buffers instead. A long replay changes the same blocks again and again, such
 * as those of an index with random keys, and spends half its time on reading and writing them if they do not fit. A short
 * one would only start later with large buffers. Thread-safe.
 */
public final class ReplayBuffers {

    /** Redo workers, seals and repairs share this instance. */
    static final ReplayBuffers OF_NODE = new ReplayBuffers();

    static final int LEAST_MB = 8;
    static final int LARGE_MB = 256;

    /**
     * The memory that all replays share beyond their minimum. It is enough for a long one and three of the usual size.
     */
    static final int SHARED_MB = 416;

    /** Less WAL rarely changes a block twice after it has left the usual buffers. */
    static final long LONG_REPLAY_BYTES = 32 << 20;

    /** A server's processes and the rest of its shared memory take less than this. */
    private static final int SERVER_MB = 24;

    /** Guarded by this. */
    private int freeMb = SHARED_MB;

    /** @param release call it once, when the server has ended */
    record Grant(int megabytes, Runnable release) {}

    /** Returns the bytes that so many replays can take together. */
    public static long mostBytes(int replays) {
        return ((long) replays * (LEAST_MB + SERVER_MB) + SHARED_MB) << 20;
    }

    synchronized Grant take(long walBytes, int usualMb) {
        boolean large = walBytes >= LONG_REPLAY_BYTES && freeMb >= LARGE_MB - LEAST_MB;
        int wanted = large ? Math.max(LARGE_MB, usualMb) : usualMb;
        int extra = Math.clamp(wanted - LEAST_MB, 0, freeMb);
        freeMb -= extra;
        return new Grant(Math.min(wanted, LEAST_MB + extra), () -> giveBack(extra));
    }

    private synchronized void giveBack(int megabytes) {
        freeMb += megabytes;
    }
}
