package io.spg99.gateway.backend;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import io.spg99.gateway.client.RecentRequests;
import io.spg99.gateway.metrics.Traffic;
import io.spg99.gateway.session.SessionMemory;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/** The pools of one Gateway, by database. Any thread may call the methods. */
public final class ServerPools {

    private final BackendContext gateway;
    private final Supplier<EventLoop> loops;
    private final int threads;
    private final SessionMemory.Budgets budgets =
            SessionMemory.Budgets.ofHeap(Runtime.getRuntime().maxMemory());

    /** By {@link PoolContext#server}. */
    private final Map<String, DatabasePools> pools = new ConcurrentHashMap<>();

    private final Map<String, ReadRouter> routers = new ConcurrentHashMap<>();

    private final RecentRequests recentRequests = new RecentRequests();
    /** The traffic since the last {@link #takeTraffic}. The pools add to it at each tick. */
    private final Map<String, Traffic> traffic = new ConcurrentHashMap<>();

    /**
     * @param loops   the loop of the next pool
     * @param threads how many loops there are
     */
    public ServerPools(BackendContext gateway, Supplier<EventLoop> loops, int threads) {
        this.gateway = gateway;
        this.loops = loops;
        this.threads = threads;
    }

    public BackendContext gateway() {
        return gateway;
    }

    /** Shows the free server connections and the memory of the sessions as metrics. */
    public void registerGauges(MeterRegistry registry) {
        registry.gauge("spg99.pool.idle.conns", this, ServerPools::idle);
        registry.gauge("spg99.session.memory.bytes", this, ServerPools::sessionBytes);
    }

    /** The Gateway has joined a cluster, so each pool repeats what it has told the previous one. */
    public void clusterJoined() {
        all().forEach(ServerPool::clusterJoined);
    }

    /** Makes each pool add its latest counts to those that {@link #takeTraffic} returns. */
    public void publishTraffic() {
        all().forEach(pool -> pool.loop().execute(pool.traffic()::publish));
    }

    /** Returns the pool for a new client, which counts until {@link ServerPool#clientGone}. */
    public ServerPool of(String databaseId, Map<String, String> login) {
        return ofWriter(databaseId, all -> all.choose(this, databaseId, login));
    }

    /** Adds a pool for read sessions that use the writer. It shares the limit of the writer's other pools. */
    ServerPool addReadOnly(PoolContext context) {
        return ofWriter(context.databaseId(), all -> all.add(new ServerPool(context, all)));
    }

    private ServerPool ofWriter(String databaseId, Function<DatabasePools, ServerPool> choice) {
        AtomicReference<ServerPool> chosen = new AtomicReference<>();
        pools.compute(databaseId, (id, known) -> {
            DatabasePools all = known == null ? newGroup() : known;
            chosen.set(choice.apply(all));
            return all;
        });
        return chosen.get();
    }

    /** Returns an empty group for the pools of one server. */
    DatabasePools newGroup() {
        return new DatabasePools(loops, threads, gateway.settings().pool().size(), newBudgets());
    }

    private SessionMemory.Budgets newBudgets() {
        return budgets.share(gateway.settings().pool().statementBytes());
    }

    /** Returns the router for a new read session, which counts until {@link ReadRouter#clientGone}. */
    public ReadRouter routerOf(String databaseId, Map<String, String> login) {
        return routers.compute(databaseId, (id, known) -> {
            ReadRouter router = known;
            if (router == null || !router.waitingPool().hasNameOf(login)) {
                SharedSessionData shared = new SharedSessionData(newBudgets());
                router = ReadRouter.start(new PoolContext(this, loops.get(), id, login, shared, Optional.empty()));
            }
            router.clientComes();
            return router;
        });
    }

    /** Forgets the database's router and returns true, unless that router has a client. */
    boolean removeUnusedRouter(String databaseId) {
        return routers.computeIfPresent(databaseId, (id, router) -> router.hasClients() ? router : null) == null;
    }

    public RecentRequests recentRequests() {
        return recentRequests;
    }

    /** The bytes that count against the budgets for sessions. */
    private long sessionBytes() {
        return budgets.optional().used() + budgets.essential().used();
    }

    /** Returns the number of free server connections. It may be out of date. */
    public int idle() {
        return all().stream().mapToInt(ServerPool::idle).sum();
    }

    public List<ServerPool> all() {
        return pools.values().stream().flatMap(some -> some.all().stream()).toList();
    }

    /** See {@link DatabasePools#listenAgain}. */
    public CompletionStage<Boolean> listenAgain(String databaseId) {
        DatabasePools known = pools.get(databaseId);
        return known == null ? CompletableFuture.completedStage(true) : known.listenAgain();
    }

    /** Returns one group for each writer and each replica. */
    public Collection<DatabasePools> databases() {
        return List.copyOf(pools.values());
    }

    void count(Traffic more) {
        traffic.merge(more.databaseId(), more, Traffic::plus);
    }

    /** Returns the traffic since the last call. */
    public List<Traffic> takeTraffic() {
        return List.copyOf(traffic.keySet()).stream()
                .map(traffic::remove)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Lists a pool again that has reopened. If the database has other pools by now, all of them serve. */
    void restore(String server, DatabasePools own, ServerPool pool) {
        pools.compute(server, (id, known) -> {
            own.restore(pool);
            return known == null ? own : known;
        });
    }

    void remove(String server, DatabasePools own, ServerPool pool) {
        pools.compute(server, (id, known) -> own.remove(pool) && known == own ? null : known);
    }
}
