package io.spg99.nodes.pageserver;

import java.util.concurrent.ThreadFactory;

/** Makes threads that let those of clients run first. The JVM applies priorities only on Linux, and only as root. */
final class RedoThreads {

    private RedoThreads() {}

    @SuppressWarnings("ThreadPriorityCheck") // nothing relies on it
    static ThreadFactory named(String name) {
        return Thread.ofPlatform()
                .daemon()
                .priority(Thread.MIN_PRIORITY)
                .name(name)
                .factory();
    }
}
