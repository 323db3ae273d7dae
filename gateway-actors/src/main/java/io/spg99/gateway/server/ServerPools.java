package io.spg99.gateway.server;

import io.netty.channel.EventLoop;
import io.spg99.gateway.session.SessionMemory;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** The pools of one Gateway, by database. */
final class ServerPools {

    private final Supplier<EventLoop> loops;
    private final int threads;
    private final SessionMemory.Budgets budgets =
            SessionMemory.Budgets.ofHeap(Runtime.getRuntime().maxMemory());
    private final Map<String, DatabasePools> pools = new ConcurrentHashMap<>();
    /** Since somebody last took it; pools add to it every now and then. */
    private final Map<String, Traffic> traffic = new ConcurrentHashMap<>();

    /**
     * @param loops   the loop of the next pool
     * @param threads how many loops there are
     */
    ServerPools(Supplier<EventLoop> loops, int threads) {
        this.loops = loops;
        this.threads = threads;
    }

    /** For a client that comes now; it counts until {@link ServerPool#clientGone}. From any thread. */
    ServerPool of(GatewayContext gateway, String databaseId, Map<String, String> login) {
        AtomicReference<ServerPool> chosen = new AtomicReference<>();
        pools.compute(databaseId, (id, known) -> {
            GatewaySettings.Pool limits = gateway.settings().pool();
            DatabasePools all = known == null
                    ? new DatabasePools(loops, threads, limits.size(), budgets.share(limits.statementBytes()))
                    : known;
            chosen.set(all.choose(gateway, id, login));
            return all;
        });
        return chosen.get();
    }

    /** The bytes that count against the budgets for sessions. */
    long sessionBytes() {
        return budgets.optional().used() + budgets.essential().used();
    }

    /** Server connections that nobody uses; as of a moment ago. */
    int idle() {
        return all().stream().mapToInt(ServerPool::idle).sum();
    }

    List<ServerPool> all() {
        return pools.values().stream().flatMap(some -> some.all().stream()).toList();
    }

    /** By database. */
    Collection<DatabasePools> databases() {
        return List.copyOf(pools.values());
    }

    /** From any thread. */
    void count(Traffic more) {
        traffic.merge(more.databaseId(), more, Traffic::plus);
    }

    /** What was counted since the last call: nothing is told twice. */
    List<Traffic> takeTraffic() {
        return List.copyOf(traffic.keySet()).stream()
                .map(traffic::remove)
                .filter(Objects::nonNull)
                .toList();
    }

    /** It serves again. Should the database have others by now, all serve. */
    void restore(String databaseId, DatabasePools own, ServerPool pool) {
        pools.compute(databaseId, (id, known) -> {
            own.restore(pool);
            return known == null ? own : known;
        });
    }

    void remove(String databaseId, DatabasePools own, ServerPool pool) {
        pools.compute(databaseId, (id, known) -> own.remove(pool) && known == own ? null : known);
    }
}
