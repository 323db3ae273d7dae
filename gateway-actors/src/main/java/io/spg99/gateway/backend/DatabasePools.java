package io.spg99.gateway.backend;

import io.netty.channel.EventLoop;
import io.spg99.gateway.console.PoolLook;
import io.spg99.gateway.login.LoginRequest;
import io.spg99.gateway.session.SessionMemory;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The pools of one database on this Gateway. There is one pool, or one for each of several threads if the database has
 * many clients. They share the database's limit of server connections. All methods may be called from any thread.
 */
public final class DatabasePools {

    /** One thread serves this many clients before another thread is added. */
    static final int CLIENTS_PER_THREAD = 50;

    /** With fewer server connections for each thread, clients of one would often wait while another has free ones. */
    private static final int CONNECTIONS_PER_THREAD = 5;

    private final Supplier<EventLoop> loops;
    private final int maxPools;
    private final SessionMemory.Budgets budgets;
    private final List<ServerPool> pools = new CopyOnWriteArrayList<>();
    private final ConnectionCounts counts = new ConnectionCounts();
    /** Whether the admin console has paused the database. */
    private volatile boolean paused;

    /** @param threads how many of the Gateway's event loops one database may use */
    DatabasePools(Supplier<EventLoop> loops, int threads, int size, SessionMemory.Budgets budgets) {
        this.budgets = budgets;
        this.loops = loops;
        maxPools = Math.clamp(size / CONNECTIONS_PER_THREAD, 1, threads);
    }

    /**
     * Returns the pool for a new client, which counts until {@link ServerPool#clientGone}. Sessions that must not write have a
     * pool of their own, so no server connection ever serves both kinds.
     */
    synchronized ServerPool choose(ServerPools all, String databaseId, Map<String, String> login) {
        boolean readOnly = login.containsKey(LoginRequest.READ_ONLY);
        ServerPool chosen = pools.stream()
                .filter(pool -> pool.readOnly() == readOnly && pool.hasNameOf(login))
                .min(Comparator.comparingInt(ServerPool::clients))
                .filter(least -> readOnly || least.clients() < CLIENTS_PER_THREAD || ordinaryPools() >= maxPools)
                .orElseGet(() -> {
                    SharedSessionData shared = new SharedSessionData(budgets);
                    PoolContext context = new PoolContext(all, freeLoop(), databaseId, login, shared, Optional.empty());
                    return add(new ServerPool(context, this));
                });
        chosen.clientComes();
        return chosen;
    }

    /** Counts all but the read-only pool, which takes nothing from the size of the others. */
    private int ordinaryPools() {
        int count = 0;
        for (ServerPool pool : pools) {
            count += pool.readOnly() ? 0 : 1;
        }
        return count;
    }

    ServerPool add(ServerPool pool) {
        pools.add(pool);
        return pool;
    }

    /** Returns an event loop that none of these pools uses, if one of the next few is such a loop. */
    private EventLoop freeLoop() {
        EventLoop loop = loops.get();
        for (int i = 1; i < maxPools && isTaken(loop); i++) {
            loop = loops.get();
        }
        return loop;
    }

    private boolean isTaken(EventLoop loop) {
        return pools.stream().anyMatch(pool -> pool.loop().equals(loop));
    }

    List<ServerPool> all() {
        return pools;
    }

    /** @return whether none is left */
    synchronized boolean remove(ServerPool pool) {
        pools.remove(pool);
        return pools.isEmpty();
    }

    synchronized void restore(ServerPool pool) {
        if (!pools.contains(pool)) {
            pools.add(pool);
        }
    }

    // ---- server connections

    ConnectionCounts counts() {
        return counts;
    }

    /** Returns each pool's share of this many connections. */
    int share(int connections) {
        int sharers = Math.max(1, ordinaryPools());
        return (connections + sharers - 1) / sharers;
    }

    /**
     * Sessions wait in this pool, and the database has reached its limit of server connections.
     *
     * @return whether another pool has more connections, and will close one
     */
    boolean makeRoom(ServerPool requester) {
        Optional<ServerPool> largest = pools.stream()
                .filter(pool -> pool.connections() > requester.connections() + 1)
                .max(Comparator.comparingInt(ServerPool::connections));
        largest.ifPresent(pool -> pool.loop().execute(() -> pool.dispatcher().makeRoomFor(requester)));
        return largest.isPresent();
    }

    // ---- what concerns all of them

    /** Calls the others, each on its own thread. */
    void others(ServerPool asking, Consumer<ServerPool> call) {
        for (ServerPool pool : pools) {
            if (pool != asking) {
                pool.loop().execute(() -> call.accept(pool));
            }
        }
    }

    /** Whether a listener of another pool does not listen again yet. */
    boolean othersHaveListenPending(ServerPool asking) {
        // This runs for each transaction, so it uses no stream.
        for (ServerPool pool : pools) {
            if (pool != asking && pool.dispatcher().listenRestore().listenPending()) {
                return true;
            }
        }
        return false;
    }

    /** Lets the listeners without a server connection ask for one. Returns true if all listen already. */
    CompletionStage<Boolean> listenAgain() {
        return each(pool -> CompletableFuture.supplyAsync(
                        () -> {
                            ListenRestore listeners = pool.dispatcher().listenRestore();
                            listeners.listenAgain();
                            return listeners.listenPending();
                        },
                        pool.loop()))
                .thenApply(pending -> !pending.contains(true));
    }

    // ---- the admin console

    /** Describes the pools as if they were one. The result is empty if none is left. */
    public CompletionStage<Optional<PoolLook>> look() {
        return each(pool -> pool.admin().look())
                .thenApply(looks -> looks.stream().reduce(PoolLook::plus));
    }

    /** Whether a new pool must begin paused. */
    boolean paused() {
        return paused;
    }

    /**
     * Lets no transaction begin until {@link #unpause}.
     *
     * @return true when nothing runs or is pinned; false at the limit, which also ends the pause
     */
    public CompletionStage<Boolean> pause(Duration limit) {
        paused = true;
        return each(pool -> pool.admin().pause(limit)).thenCompose(drained -> {
            boolean done = drained.stream().allMatch(Boolean::booleanValue);
            return done ? CompletableFuture.completedFuture(true) : unpause().thenApply(unpaused -> false);
        });
    }

    /** @return true once it is done */
    public CompletionStage<Boolean> unpause() {
        paused = false;
        return each(pool -> pool.admin().unpause()).thenApply(done -> true);
    }

    /**
     * Ends all clients.
     *
     * @return true once it is done
     */
    public CompletionStage<Boolean> kill() {
        return each(pool -> pool.admin().kill()).thenApply(done -> true);
    }

    /**
     * Closes each existing server connection as soon as it is free.
     *
     * @return true once it is done
     */
    public CompletionStage<Boolean> reconnect() {
        return each(pool -> pool.admin().reconnect()).thenApply(done -> true);
    }

    private <T> CompletionStage<List<T>> each(Function<ServerPool, CompletionStage<T>> call) {
        List<CompletableFuture<T>> calls = pools.stream()
                .map(pool -> call.apply(pool).toCompletableFuture())
                .toList();
        return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
                .thenApply(all -> calls.stream().map(CompletableFuture::join).toList());
    }
}
