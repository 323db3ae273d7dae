package io.spg99.nodes.pageserver;

import java.util.concurrent.Semaphore;

/**
 * Chooses the {@code shared_buffers} of replays. A long replay changes the same blocks again and again, such as those of
 * an index with random keys, and spends half its time on reading and writing them if they do not fit. A short one would
 * only start later with large buffers. Thread-safe.
 */
final class ReplayBuffers {

    /** Redo workers and seals share it, because a node reserves 512 MiB for all their servers together. */
    static final ReplayBuffers OF_NODE = new ReplayBuffers();

    static final int LARGE_MB = 256;

    /** Less WAL rarely changes a block twice after it has left the usual buffers. */
    static final long LONG_REPLAY_BYTES = 32 << 20;

    /** One replay at a time has the large buffers. Others do not wait for them. */
    private final Semaphore large = new Semaphore(1);

    /** @param release call it once, when the server has ended */
    record Grant(int megabytes, Runnable release) {}

    Grant take(long walBytes, int usualMb) {
        return walBytes >= LONG_REPLAY_BYTES && usualMb < LARGE_MB && large.tryAcquire()
                ? new Grant(LARGE_MB, large::release)
                : new Grant(usualMb, () -> {});
    }
}
