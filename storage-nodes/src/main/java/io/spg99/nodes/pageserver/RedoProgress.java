package io.spg99.nodes.pageserver;

import java.time.Duration;

/**
 * Says whether one snapshot advances, and how long it has taken without the times in which it stood still. A snapshot
 * advances while its thread or its PostgreSQL server uses CPU time. Times are values of {@link System#nanoTime}.
 *
 * @param thread the CPU time of the worker's thread at the last sample
 * @param server the same for its server
 * @param seenAt when progress was last seen
 * @param worked until then
 */
record RedoProgress(Duration thread, Duration server, long seenAt, Duration worked) {

    /** A worker may wait this long, for the bucket or for a CPU, and still counts as advancing. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(3);

    /** A thread that only waits uses less than this between two samples. */
    private static final Duration LEAST_THREAD_CPU = Duration.ofMillis(5);

    static RedoProgress begin(long now, Duration thread) {
        return new RedoProgress(thread, Duration.ZERO, now, Duration.ZERO);
    }

    /** Returns the state after a sample of the two CPU times. */
    RedoProgress after(long now, Duration threadNow, Duration serverNow) {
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
