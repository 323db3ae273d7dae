package io.spg99.pageserver;

import java.time.Duration;

/**
 * Says whether one snapshot advances, and how long it has taken without the times in which it stood still. A snapshot
 * advances while its thread or its PostgreSQL server uses CPU time, or while blocks arrive for that server. Times are
 * values of {@link System#nanoTime}.
 *
 * @param thread the CPU time of the worker's thread at the last sample
 * @param server what its server had done by then
 * @param seenAt when progress was last seen
 * @param worked until then
 */
record RedoProgress(Duration thread, Server server, long seenAt, Duration worked) {

    /** A server can wait for seconds while other threads fetch its blocks ahead, so its CPU time alone says too little. */
    record Server(Duration cpu, long fetchedBlocks) {
        static final Server NONE = new Server(Duration.ZERO, 0);
    }

    /** A worker may wait this long, for the bucket or for a CPU, and still counts as advancing. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(3);

    /** A thread that only waits uses less than this between two samples. */
    private static final Duration LEAST_THREAD_CPU = Duration.ofMillis(5);

    static RedoProgress begin(long now, Duration thread) {
        return new RedoProgress(thread, Server.NONE, now, Duration.ZERO);
    }

    /** Returns the state after a sample. */
    RedoProgress after(long now, Duration threadNow, Server serverNow) {
        boolean advanced = !serverNow.equals(server) || threadNow.minus(thread).compareTo(LEAST_THREAD_CPU) >= 0;
        return advanced
                ? new RedoProgress(threadNow, serverNow, now, workedUntil(now))
                : new RedoProgress(threadNow, serverNow, seenAt, worked);
    }

    boolean isAdvancing(long now) {
        return now - seenAt <= LONGEST_PAUSE.toNanos();
    }

    Duration workedUntil(long now) {
        return worked.plusNanos(Math.clamp(now - seenAt, 0, LONGEST_PAUSE.toNanos()));
    }
}
