package io.spg99.server.resource;

import io.spg99.base.thread.Blocking;
import io.spg99.server.settings.NodeRole;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's threads for work that blocks. Nothing interrupts a call to a disk that hangs, so work that can hang for
 * different reasons shares no threads. An idle pool has no thread.
 */
final class NodeThreads implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(NodeThreads.class);

    private static final Duration LAST_STEPS_LIMIT = Duration.ofSeconds(5);

    private static final int POOL_THREADS = 32;

    private static final int POOL_QUEUE = 10_000;

    /** A server has only a few steps at a time. This bounds the threads that failed starts leave on a frozen disk. */
    private static final int MOST_SERVER_THREADS = 4096;

    private static final Duration IDLE_LIMIT = Duration.ofSeconds(30);

    private final ExecutorService common = pool("blocking-");
    private final ExecutorService servers = forServers();
    private final Map<NodeRole, ExecutorService> ofRoles = new EnumMap<>(NodeRole.class);

    NodeThreads() {
        for (NodeRole role : NodeRole.values()) {
            ofRoles.put(role, pool("blocking-" + role.name().toLowerCase(Locale.ROOT) + "-"));
        }
    }

    /** These threads do the node's own work, of which only a few tasks run at a time. */
    ExecutorService common() {
        return common;
    }

    /** These threads serve the requests to one role, which can arrive in any number. */
    ExecutorService of(NodeRole role) {
        return Objects.requireNonNull(ofRoles.get(role));
    }

    /** These threads run the steps of PostgreSQL servers. */
    ExecutorService servers() {
        return servers;
    }

    /** Tasks that were accepted still run. */
    @Override
    public void close() {
        common.shutdown();
        servers.shutdown();
        ofRoles.values().forEach(ExecutorService::shutdown);
    }

    /** Waits, after {@link #close}, until the servers' last steps have ended. */
    void awaitServers() {
        Blocking.shutDown(
                servers,
                LAST_STEPS_LIMIT,
                () -> LOG.warn("the cleanup of generations timed out, so processes or files may remain"));
    }

    /** Each step gets a thread at once, because in a queue it would wait for the steps of servers that hang. */
    private static ExecutorService forServers() {
        return new ThreadPoolExecutor(
                0,
                MOST_SERVER_THREADS,
                IDLE_LIMIT.toSeconds(),
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                named("server-step-"));
    }

    private static ExecutorService pool(String name) {
        return Blocking.pool(POOL_THREADS, IDLE_LIMIT, POOL_QUEUE, named(name));
    }

    private static ThreadFactory named(String prefix) {
        return Thread.ofPlatform().daemon().name(prefix, 1).factory();
    }
}
