package io.spg99.pageserver.replay;

import java.util.concurrent.ThreadFactory;

/** Makes threads that let those of clients run first. The JVM applies priorities only on Linux, and only as root. */
public final class RedoThreads {

    private RedoThreads() {}

    @SuppressWarnings("ThreadPriorityCheck") // Correctness does not depend on it.
    public static ThreadFactory named(String name) {
        return Thread.ofPlatform()
                .daemon()
                .priority(Thread.MIN_PRIORITY)
                .name(name)
                .factory();
    }
}
