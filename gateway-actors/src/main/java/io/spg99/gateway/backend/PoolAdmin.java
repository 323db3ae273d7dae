package io.spg99.gateway.backend;

import io.spg99.gateway.console.PoolLook;
import io.spg99.gateway.metrics.Traffic;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Runs the admin console's commands in one pool. Any thread may call them, and they run on the pool's event loop.
 *
 * @param sessions a read-only view of the pool's sessions
 */
record PoolAdmin(
        PoolContext context,
        Set<PooledSession> sessions,
        PoolConnections connections,
        PoolLease lease,
        PoolFreeze freeze,
        PoolTraffic traffic,
        ConnectionDispatcher dispatcher) {

    CompletionStage<PoolLook> look() {
        return CompletableFuture.supplyAsync(this::snapshot, context.loop());
    }

    private PoolLook snapshot() {
        Traffic total = traffic.total();
        return new PoolLook(
                context.databaseId(),
                context.login().getOrDefault("database", ""),
                context.login().getOrDefault("user", ""),
                Optional.ofNullable(lease.current()),
                freeze.isPaused(),
                freeze.isFrozen(),
                sessions.stream().map(session -> session.status().look()).toList(),
                connections.stream().map(ServerConnection::look).toList(),
                total.transactions(),
                total.received(),
                total.sent(),
                total.waited().toNanos() / 1000);
    }

    /**
     * Lets no transaction begin until {@link #unpause}.
     *
     * @return true when nothing runs or is pinned; false at the limit, which also ends the pause
     */
    CompletionStage<Boolean> pause(Duration limit) {
        CompletableFuture<Boolean> drained = new CompletableFuture<>();
        context.loop().execute(() -> freeze.pause(limit, drained));
        return drained;
    }

    CompletionStage<Boolean> unpause() {
        return onLoop(freeze::unpause);
    }

    /** Ends all sessions, and closes the free server connections. */
    CompletionStage<Boolean> kill() {
        return onLoop(() -> {
            List.copyOf(sessions).forEach(PooledSession::shutdown);
            connections.dropIdle();
        });
    }

    /** Closes each existing server connection as soon as it is free. */
    CompletionStage<Boolean> reconnect() {
        return onLoop(() -> {
            connections.retireAll();
            dispatcher.serve();
        });
    }

    /** @return true once the task has run */
    private CompletionStage<Boolean> onLoop(Runnable task) {
        return CompletableFuture.runAsync(task, context.loop()).thenApply(nothing -> true);
    }
}
