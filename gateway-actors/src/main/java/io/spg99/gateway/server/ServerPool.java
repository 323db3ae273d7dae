package io.spg99.gateway.server;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.spg99.gateway.console.PoolLook;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.LeaseHolder;
import io.spg99.gateway.session.Settings;
import io.spg99.gateway.wire.SqlError;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Server connections of one database (and so of one user) on this Gateway, and the sessions that share them. All of
 * it, the channels of its clients and backends included, belongs to one event loop: lending and giving back are plain
 * calls, in the order in which sessions came. Where many clients use a database it has several ({@link DatabasePools}). The lease is
 * asked for when somebody waits, and given back some time after the last session has gone.
 */
final class ServerPool implements LeaseHolder {

    /** Whoever waits for the next writer needs the processors more than the end of many servers of the last one. */
    private static final int LEAVE_LATER_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(ServerPool.class);

    /** A writer that is just starting or stopping answers so; the lease will tell what comes of it. */
    private static final Set<String> RETRIED = Set.of("57P01", "57P02", "57P03");

    /** The server has no room: those who wait go on waiting. */
    private static final String TOO_MANY = "53300";

    /**
     * Connections made ahead of the lease: a starting PostgreSQL is not to be kept busy with a herd. The others connect
     * when there is a lease.
     */
    private static final int MAX_AHEAD = 20;

    private static final SqlError WAKE_TIMEOUT = new SqlError(
            "57P03", "the database did not become ready in time", "It may still be waking up. Retry in some seconds.");
    private static final SqlError FROZEN_TOO_LONG =
            new SqlError("57P03", "the database is moving to another writer", "Retry in some seconds.");
    private static final SqlError PAUSED_TOO_LONG =
            new SqlError("57P03", "the database is paused by an administrator", "Retry in some seconds.");

    private final GatewayContext gateway;
    private final EventLoop loop;
    private final DatabasePools all;
    private final String databaseId;
    private final Map<String, String> login;
    private final GatewaySettings.Pool limits;

    private final Set<PooledSession> sessions = new HashSet<>();
    /** First come, first served. */
    private final LinkedHashSet<PooledSession> waiting = new LinkedHashSet<>();

    private final Set<ServerConnection> servers = new HashSet<>();
    /** Free ones; the one used last is lent first, so that the others may end. */
    private final ArrayDeque<ServerConnection> idle = new ArrayDeque<>();

    private @Nullable Lease lease;
    /** A lease is asked for. */
    private boolean asked;
    /** But only if the database is awake anyway. */
    private boolean askedQuietly;
    /** Sessions that are put up to listen. */
    private int relistening;
    /** The database freezes: nothing is lent. Empty if it does not. */
    private Optional<LeaseEvent.Frozen> freeze = Optional.empty();

    private @Nullable Future<?> thaw;
    /** What was last told of what runs, and of what is pinned, while frozen. */
    private int toldRunning;

    private int toldPinned;
    /** No new connections before this time: the last was refused for want of room. */
    private long noConnectsBeforeNanos = System.nanoTime();
    /** What the server said then, until it has room again. */
    private @Nullable SqlError noRoom;

    private final SlowStart start;

    /** By the admin console. */
    private boolean paused;
    /** Who wants one of our server connections: more are here than there. */
    private @Nullable ServerPool wanting;
    /** Another pool was asked for one, since the last tick. */
    private boolean askedForRoom;
    /** Clients that were given this pool and have not gone. */
    private final AtomicInteger clients = new AtomicInteger();
    /** Somebody here listened, and does not yet again. */
    private volatile boolean listenPending;
    /** When nothing could be lent at all, as last seen: whoever waited for that waits for a free connection from then on. */
    private long closedNanos = System.nanoTime();
    /** Who waits until nothing runs. */
    private final List<CompletableFuture<Boolean>> whenQuiet = new ArrayList<>();

    private final PoolTraffic traffic;

    private boolean closed;
    /** Sessions that count as activity, as told to the database. */
    private int counted;
    /** Sessions that had waited for longer than the reserve delay, as told to the database. */
    private int queued;
    /** Nobody has asked for anything for a while. */
    private boolean quiet;
    /** Somebody has, since the last tick. */
    private boolean activeSinceTick;
    /** Counted sessions that do not keep the database awake, as told to it: some only if it is quiet. */
    private int resting;

    private @Nullable Future<?> tick;
    private @Nullable Future<?> linger;

    private final SharedSessionData sharedData;

    ServerPool(
            GatewayContext gateway, DatabasePools all, EventLoop loop, String databaseId, Map<String, String> login) {
        this.gateway = gateway;
        this.all = all;
        this.loop = loop;
        paused = all.paused();
        this.databaseId = databaseId;
        this.login = login;
        limits = gateway.settings().pool();
        start = new SlowStart(loop, this::serve);
        sharedData = new SharedSessionData(limits.statementBytes());
        traffic = new PoolTraffic(databaseId, gateway.pools());
    }

    GatewayContext gateway() {
        return gateway;
    }

    EventLoop loop() {
        return loop;
    }

    PoolTraffic traffic() {
        return traffic;
    }

    SharedSessionData sharedData() {
        return sharedData;
    }

    /** What a client with such settings is shown, if that is known and the database is there for it. */
    Optional<Map<String, String>> startupParameters(Settings base) {
        return lease == null || frozen()
                ? Optional.empty()
                : sharedData.values().welcome(base);
    }

    // ---- beside other pools of the database

    void clientComes() {
        clients.incrementAndGet();
    }

    void clientGone() {
        clients.decrementAndGet();
    }

    /** From any thread. */
    int clients() {
        return clients.get();
    }

    /** From any thread: a number that may be out of date. */
    int connections() {
        return servers.size();
    }

    /** From any thread. */
    boolean listenPending() {
        return listenPending;
    }

    private boolean remove(ServerConnection server) {
        boolean known = servers.remove(server);
        if (known) {
            all.closed();
        }
        return known;
    }

    /** Another pool has clients that wait, and fewer server connections. */
    void giveUpFor(ServerPool other) {
        ServerConnection free = idle.peekFirst();
        if (free == null) {
            wanting = other;
        } else {
            drop(free);
            other.loop.execute(other::serve);
        }
    }

    private void askForRoom() {
        if (!askedForRoom) {
            askedForRoom = all.makeRoom(this);
        }
    }

    // ---- sessions

    /** A pool that was closed meanwhile opens again; should there be another by now, both serve. */
    void join(PooledSession session) {
        if (closed) {
            closed = false;
            gateway.pools().restore(databaseId, all, this);
        }
        if (linger != null) {
            linger.cancel(false);
            linger = null;
        }
        sessions.add(session);
        markActive();
        startTick();
        if (session.status().counted()) {
            counted++;
            tellCount();
        }
    }

    void leave(PooledSession session) {
        waiting.remove(session);
        if (!sessions.remove(session)) {
            return;
        }
        if (listenPending) {
            updateListenPending();
        }
        if (session.status().dedicated()) {
            List.copyOf(servers).stream()
                    .filter(server -> server.owner() == session)
                    .forEach(this::drop);
        }
        if (session.status().counted()) {
            counted--;
            resting = Math.min(resting, counted);
            tellCount();
        }
        if (sessions.isEmpty()) {
            long after = limits.linger().toMillis();
            if (after == 0 || lease == null) {
                close();
            } else {
                linger = loop.schedule(this::onLingered, after, TimeUnit.MILLISECONDS);
            }
        }
    }

    private void tellCount() {
        gateway.registry().tell(new GatewayRegistry.Count(databaseId, this, counted, queued, resting));
    }

    /** A client asks for something. */
    void markActive() {
        activeSinceTick = true;
        if (quiet) {
            quiet = false;
            resting = 0;
            tellCount();
        }
    }

    /** Connections that ask for nothing do not keep the database awake, unless their sessions hold what would be lost. */
    private void lookIfQuiet() {
        boolean silent = !activeSinceTick;
        activeSinceTick = false;
        if (silent
                && !quiet
                && sessions.stream().noneMatch(session -> session.status().running())) {
            quiet = true;
            resting = (int) sessions.stream()
                    .filter(session ->
                            session.status().counted() && session.status().allowsSleep())
                    .count();
            tellCount();
        }
    }

    private void onLingered() {
        linger = null;
        if (sessions.isEmpty()) {
            close();
        }
    }

    private void close() {
        closed = true;
        traffic.publish();
        gateway.pools().remove(databaseId, all, this);
        if (tick != null) {
            tick.cancel(false);
            tick = null;
        }
        lease = null;
        asked = false;
        unfreeze();
        for (ServerConnection server : List.copyOf(servers)) {
            drop(server);
        }
        gateway.registry().tell(new GatewayRegistry.Return(databaseId, this));
    }

    private void startTick() {
        if (tick == null) {
            long millis = Math.clamp(gateway.settings().times().wakeNotice().toMillis() / 5, 20, 1_000);
            tick = loop.scheduleWithFixedDelay(this::onTick, millis, millis, TimeUnit.MILLISECONDS);
        }
    }

    /** Free server connections. From any thread: a number that may be out of date. */
    int idle() {
        return idle.size();
    }

    // ---- lending

    /** A free server connection for a session that is not waiting; null if there is none, or others wait. */
    @Nullable
    ServerConnection take(PooledSession session) {
        return lease == null || frozen() || listening() || !waiting.isEmpty() || isSlow() ? null : pick(session);
    }

    /** One that has the settings already, or the one used last; none in which others have left what the session would notice. */
    private @Nullable ServerConnection pick(PooledSession session) {
        ServerConnection last = idle.peekLast();
        if (last == null || session.status().matches(last)) {
            return idle.pollLast();
        }
        ServerConnection best = null;
        for (Iterator<ServerConnection> candidates = idle.descendingIterator(); candidates.hasNext(); ) {
            ServerConnection candidate = candidates.next();
            if (session.status().matches(candidate)) {
                candidates.remove();
                return candidate;
            }
            best = best == null && session.status().canUse(candidate) ? candidate : best;
        }
        if (best != null) {
            idle.remove(best);
        }
        return best;
    }

    /** The session is called when there is one for it. */
    void enqueue(PooledSession session) {
        if (session.status().listens()) {
            waiting.addFirst(session);
        } else {
            waiting.add(session);
        }
        serve();
    }

    /** It does not want to wait any longer. */
    void withdraw(PooledSession session) {
        waiting.remove(session);
    }

    /** Lends what is free to those who wait. */
    void serve() {
        if (closed || waiting.isEmpty()) {
            return;
        }
        if (lease == null) {
            ask();
            return;
        }
        while (!waiting.isEmpty() && !frozen()) {
            PooledSession head = waiting.getFirst();
            if (!head.status().listens()
                    && (listening() || (isSlow() && !head.status().dedicated()))) {
                return;
            }
            if (head.status().dedicated()) {
                if (!connectFor(head)) {
                    return;
                }
                continue;
            }
            ServerConnection server = pick(head);
            if (server == null) {
                grow(head);
                return;
            }
            waiting.remove(head);
            head.assign(server);
        }
    }

    private boolean isSlow() {
        return start.isUnderWay()
                && !start.mayBegin(servers.stream()
                        .filter(server -> server.session() != null)
                        .count());
    }

    /** Somebody is about to listen again, after a move: until then nobody may notify, or it would never be heard. */
    private boolean listening() {
        return relistening > 0 || all.othersHaveListenPending(this);
    }

    private void listenAgain() {
        sessions.stream()
                .filter(session -> session.status().listenPending())
                .toList()
                .forEach(PooledSession::listenAgain);
        updateListenPending();
    }

    private void updateListenPending() {
        boolean before = listenPending;
        listenPending = relistening > 0
                || sessions.stream().anyMatch(session -> session.status().listenPending());
        if (before && !listenPending) {
            all.others(this, ServerPool::serve);
        }
    }

    void beginsToListen() {
        relistening++;
    }

    void listensAgain() {
        relistening--;
        updateListenPending();
        serve();
    }

    private void ask() {
        boolean onlyIfAwake =
                waiting.stream().noneMatch(session -> session.status().wakesDatabase());
        if (!asked || (askedQuietly && !onlyIfAwake)) {
            asked = true;
            askedQuietly = onlyIfAwake;
            long waited = waiting.stream()
                    .mapToLong(session -> session.status().waitedNanos())
                    .max()
                    .orElse(0);
            gateway.registry()
                    .tell(new GatewayRegistry.Checkout(
                            databaseId,
                            this,
                            counted,
                            onlyIfAwake,
                            Instant.now().minusNanos(waited)));
        }
    }

    /** A session that keeps its connection: it is made for it, in place of a free one if need be. */
    private boolean connectFor(PooledSession session) {
        Lease current = lease;
        if (current == null || System.nanoTime() - noConnectsBeforeNanos < 0) {
            return false;
        }
        boolean ahead = servers.stream().anyMatch(server -> server.owner() == session);
        if (ahead) {
            waiting.remove(session);
            return true;
        }
        if (!all.openWithin(current.serverConnections())) {
            ServerConnection free = idle.peekFirst();
            if (free == null) {
                askForRoom();
                return false;
            }
            drop(free);
            if (!all.openWithin(current.serverConnections())) {
                return false;
            }
        }
        waiting.remove(session);
        servers.add(ServerConnection.connect(this, current, session.status().parameters(), session, loop, false));
        return true;
    }

    /** As many new connections as there are sessions waiting, within the limits. */
    private void grow(PooledSession head) {
        Lease current = lease;
        if (current == null || System.nanoTime() - noConnectsBeforeNanos < 0) {
            return;
        }
        int connecting = 0;
        int pinned = 0;
        int elsewhere = 0;
        for (ServerConnection server : servers) {
            if (server.generation() != current.generation()) {
                elsewhere++;
            } else if (!server.connected()) {
                connecting++;
            } else {
                PooledSession user = server.session();
                pinned += user != null && user.status().pinned() ? 1 : 0;
            }
        }
        boolean patient = head.status().waitedNanos() < limits.reserveDelay().toNanos();
        int shared = servers.size() - pinned - elsewhere;
        int share = all.share(limits.size());
        int wanted = waiting.size() - connecting;
        if (wanted > 0 && !idle.isEmpty() && (all.open() >= current.serverConnections() || shared >= share)) {
            // None of them suits: one makes room for another.
            drop(idle.getFirst());
            shared--;
        }
        while (wanted > 0
                && (shared < share || (!patient && connecting == 0))
                && all.openWithin(current.serverConnections())) {
            servers.add(ServerConnection.connect(this, current, login, null, loop, false));
            connecting++;
            shared++;
            wanted--;
        }
        if (connecting == 0 && all.open() >= current.serverConnections()) {
            askForRoom();
        }
    }

    /** Nobody uses it any more, and what its session holds is known. */
    void giveBack(ServerConnection server) {
        if (server.session() != null) {
            start.transactionEnded();
        }
        server.detach();
        Lease current = lease;
        boolean old = server.isExpired(limits.lifetime());
        if (closed || current == null || server.generation() != current.generation() || old) {
            drop(server);
            serve();
            return;
        }
        if (server.cancelling()) {
            // Whoever has it next must not be hit.
            return;
        }
        ServerPool other = wanting;
        if (other != null) {
            wanting = null;
            drop(server);
            other.loop.execute(other::serve);
            serve();
            return;
        }
        server.markIdle();
        idle.addLast(server);
        reportDraining();
        if (!waiting.isEmpty()) {
            serve();
        }
    }

    /** A cancel request for it has been delivered. What it meant to stop may be over: the next may not be hit. */
    void cancelled(ServerConnection server) {
        if (servers.contains(server) && server.session() == null && !server.cancelling()) {
            server.run("", ignored -> giveBack(server));
        }
    }

    /** Nobody uses it any more, its session is outside a transaction, and holds anybody knows what. */
    void clean(ServerConnection server) {
        server.detach();
        gateway.metrics().resets.increment();
        server.run("DISCARD ALL", result -> {
            if (result.failed()) {
                drop(server);
                serve();
            } else {
                server.forgetStatements(Set.of());
                server.state().discarded();
                giveBack(server);
            }
        });
    }

    /**
     * ALTER ROLE or ALTER DATABASE ... SET has run: sessions that are open keep what they began with, later ones begin with what is
     * set now, which only new server connections have.
     *
     * @param replaced defaults as they were
     */
    void defaultsChanged(Map<String, String> replaced) {
        onDefaultsChanged(replaced);
        all.others(this, pool -> pool.onDefaultsChanged(replaced));
    }

    private void onDefaultsChanged(Map<String, String> replaced) {
        sharedData.values().forgetWelcomes();
        sessions.forEach(session -> session.keepDefaults(replaced));
        servers.forEach(ServerConnection::markOutdated);
        List.copyOf(idle).forEach(this::drop);
    }

    /** Closes a server connection; nobody is told. */
    void drop(ServerConnection server) {
        if (!remove(server)) {
            return;
        }
        idle.remove(server);
        server.detach();
        server.backend().terminate();
        server.release();
        reportDraining();
    }

    /** Closes it at once, whatever is under way in it. */
    void cut(ServerConnection server) {
        if (remove(server)) {
            idle.remove(server);
            server.detach();
            server.backend().close();
            server.release();
            reportDraining();
        }
        serve();
    }

    // ---- server connections

    void onConnected(ServerConnection server) {
        if (closed || !servers.contains(server)) {
            drop(server);
            return;
        }
        noRoom = null;
        PooledSession owner = server.owner();
        if (owner == null) {
            giveBack(server);
        } else {
            owner.assign(server);
        }
    }

    void onRefusedLogin(ServerConnection server, SqlError error) {
        remove(server);
        server.release();
        if (server.backend().ahead()) {
            LOG.debug("database {}: login ahead of the lease refused, {}", databaseId, error.message());
            onAheadFailed(server);
        } else if (RETRIED.contains(error.sqlState())) {
            askAgain(server, error.sqlState() + " " + error.message());
        } else if (error.sqlState().equals(TOO_MANY)) {
            // Often those in the way are about to end: of another Gateway, or of this one a moment ago.
            LOG.warn("database {}: the server has no room for another connection, {}", databaseId, error.message());
            noRoom = error;
            noConnectsBeforeNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
            ownerWaitsAgain(server);
        } else {
            PooledSession owner = server.owner();
            List<PooledSession> refused = owner != null ? List.of(owner) : List.copyOf(waiting);
            refused.forEach(session -> session.fail(error));
        }
    }

    void onFailedConnect(ServerConnection server, String reason) {
        if (!remove(server)) {
            return;
        }
        idle.remove(server);
        server.release();
        if (server.backend().ahead()) {
            LOG.debug("database {}: connection ahead of the lease failed, {}", databaseId, reason);
            onAheadFailed(server);
        } else {
            askAgain(server, reason);
        }
    }

    private void onAheadFailed(ServerConnection server) {
        ownerWaitsAgain(server);
        serve();
    }

    private void ownerWaitsAgain(ServerConnection server) {
        PooledSession owner = server.owner();
        if (owner != null && sessions.contains(owner)) {
            waiting.add(owner);
        }
    }

    /** The writer said to be there does not take connections: the database confirms it or names another. */
    private void askAgain(ServerConnection server, String reason) {
        ownerWaitsAgain(server);
        Lease current = lease;
        if (current != null && current.generation() == server.generation()) {
            LOG.info(
                    "database {}: cannot use the writer of generation {}, {}; retrying",
                    databaseId,
                    server.generation(),
                    reason);
            lease = null;
            asked = true;
            askedQuietly =
                    waiting.stream().noneMatch(session -> session.status().wakesDatabase());
            gateway.registry()
                    .tell(new GatewayRegistry.ConnectFailed(databaseId, this, server.generation(), askedQuietly));
        }
    }

    /** It is about to end, or its settings have changed: either way a new connection is better. */
    void onUnasked(ServerConnection server) {
        LOG.debug("database {}: a free server connection spoke, closed", databaseId);
        cut(server);
    }

    void onClosed(ServerConnection server) {
        if (!remove(server)) {
            return;
        }
        idle.remove(server);
        PooledSession user = server.session();
        server.detach();
        server.release();
        if (user != null) {
            user.serverLost(server, LeaseEvent.Reason.WRITER_LOST);
        }
        reportDraining();
        serve();
    }

    // ---- the lease

    /** What was said to the cluster before may be lost. From any thread. */
    void clusterJoined() {
        loop.execute(this::onClusterJoined);
    }

    private void onClusterJoined() {
        if (closed) {
            return;
        }
        Lease current = lease;
        if (current == null) {
            asked = false;
            serve();
        } else {
            gateway.registry().tell(new GatewayRegistry.Keep(databaseId, this, counted, current));
            tellCount();
        }
    }

    @Override
    public void coming(LeaseEvent.Coming coming) {
        loop.execute(() -> onComing(coming));
    }

    private void onComing(LeaseEvent.Coming coming) {
        Lease current = lease;
        if (closed || (current != null && current.generation() >= coming.generation())) {
            return;
        }
        Lease expected = new Lease(coming.generation(), coming.writer(), MAX_AHEAD, Duration.ZERO);
        dropAhead("another writer is coming up", server -> !isAt(server, expected));
        int there = (int) servers.stream()
                .filter(server -> server.owner() == null && isAt(server, expected))
                .count();
        if (current != null) {
            int used = (int) servers.stream()
                    .filter(server -> server.owner() == null && isAt(server, current))
                    .count();
            for (int i = there; i < used; i++) {
                connectAhead(expected, null);
            }
            return;
        }
        int left = all.share(MAX_AHEAD) - there;
        for (PooledSession session : waiting) {
            if (there > 0 && !session.status().dedicated()) {
                there--;
            } else if (left > 0) {
                left--;
                connectAhead(expected, session.status().dedicated() ? session : null);
            }
        }
    }

    private static boolean isAt(ServerConnection server, Lease place) {
        return server.generation() == place.generation()
                && server.lease().writer().equals(place.writer());
    }

    private void connectAhead(Lease expected, @Nullable PooledSession owner) {
        all.opened();
        Map<String, String> parameters = owner == null ? login : owner.status().parameters();
        servers.add(ServerConnection.connect(this, expected, parameters, owner, loop, true));
    }

    private void dropAhead(String reason, Predicate<ServerConnection> which) {
        for (ServerConnection server : List.copyOf(servers)) {
            if (server.backend().ahead() && !server.backend().admitted() && which.test(server)) {
                LOG.debug("database {}: drops its connection to the coming generation, {}", databaseId, reason);
                drop(server);
            }
        }
    }

    @Override
    public void granted(Lease granted) {
        loop.execute(() -> onGranted(granted));
    }

    private void onGranted(Lease granted) {
        if (closed) {
            return;
        }
        asked = false;
        Lease before = lease;
        lease = granted;
        if (before != null && before.generation() != granted.generation()) {
            unfreeze();
        }
        if (before == null || before.generation() != granted.generation()) {
            sharedData.values().forgetWelcomes();
            start.begin();
            listenAgain();
            all.others(this, ServerPool::listenAgain);
        }
        for (ServerConnection server : List.copyOf(servers)) {
            boolean same = isAt(server, granted);
            if (!same && server.generation() <= granted.generation() && server.session() == null) {
                ownerWaitsAgain(server);
                drop(server);
            } else if (same && server.backend().ahead() && !server.backend().admitted()) {
                PooledSession owner = server.owner();
                if (owner != null) {
                    waiting.remove(owner);
                }
                server.backend().admit();
            }
        }
        serve();
    }

    @Override
    public void frozen(LeaseEvent.Frozen frozen) {
        loop.execute(() -> onFrozen(frozen));
    }

    private void onFrozen(LeaseEvent.Frozen next) {
        Lease current = lease;
        if (closed || current == null || current.generation() != next.generation()) {
            return;
        }
        unfreeze();
        freeze = Optional.of(next);
        // Should the word to go on be lost.
        thaw = loop.schedule(() -> onResumed(next.freeze()), next.limit().toMillis(), TimeUnit.MILLISECONDS);
        toldRunning = -1;
        reportDraining();
    }

    @Override
    public void resumed(LeaseEvent.Resumed resumed) {
        loop.execute(() -> onResumed(resumed.freeze()));
    }

    private void onResumed(int number) {
        if (freeze.filter(current -> current.freeze() <= number).isPresent()) {
            unfreeze();
            if (!paused) {
                serve();
                List.copyOf(sessions).forEach(PooledSession::resume);
            }
        }
    }

    private void unfreeze() {
        freeze = Optional.empty();
        if (thaw != null) {
            thaw.cancel(false);
            thaw = null;
        }
    }

    boolean frozen() {
        return paused || freeze.isPresent();
    }

    // ---- the admin console

    /** As it is now. From any thread. */
    CompletionStage<PoolLook> look() {
        return CompletableFuture.supplyAsync(
                () -> new PoolLook(
                        databaseId,
                        login.getOrDefault("database", ""),
                        login.getOrDefault("user", ""),
                        Optional.ofNullable(lease),
                        paused,
                        freeze.isPresent(),
                        sessions.stream()
                                .map(session -> session.status().look())
                                .toList(),
                        servers.stream().map(ServerConnection::look).toList(),
                        traffic.total().transactions(),
                        traffic.total().received(),
                        traffic.total().sent(),
                        traffic.total().waited().toNanos() / 1000),
                loop);
    }

    /**
     * Nothing begins any more, until {@link #unpause}. From any thread.
     *
     * @return true when nothing runs and nothing is pinned; false if that has not come within the limit: it is not paused then
     */
    CompletionStage<Boolean> pause(Duration limit) {
        CompletableFuture<Boolean> quiet = new CompletableFuture<>();
        loop.execute(() -> {
            paused = true;
            whenQuiet.add(quiet);
            loop.schedule(() -> onPauseLimit(quiet), limit.toMillis(), TimeUnit.MILLISECONDS);
            reportDraining();
        });
        return quiet;
    }

    private void onPauseLimit(CompletableFuture<Boolean> quiet) {
        if (quiet.complete(false)) {
            whenQuiet.removeIf(CompletableFuture::isDone);
            onUnpause();
        }
    }

    /** @return true once it is done */
    CompletionStage<Boolean> unpause() {
        return onLoop(this::onUnpause);
    }

    private CompletionStage<Boolean> onLoop(Runnable task) {
        return CompletableFuture.runAsync(task, loop).thenApply(nothing -> true);
    }

    private void onUnpause() {
        paused = false;
        if (!frozen()) {
            serve();
            List.copyOf(sessions).forEach(PooledSession::resume);
        }
    }

    /**
     * Ends all clients. From any thread.
     *
     * @return true once it is done
     */
    CompletionStage<Boolean> kill() {
        return onLoop(() -> {
            List.copyOf(sessions).forEach(PooledSession::shutdown);
            List.copyOf(idle).forEach(this::drop);
        });
    }

    /**
     * Nobody gets a server connection of before. From any thread.
     *
     * @return true once it is done
     */
    CompletionStage<Boolean> reconnect() {
        return onLoop(() -> {
            servers.forEach(ServerConnection::markOutdated);
            List.copyOf(idle).forEach(this::drop);
            serve();
        });
    }

    /** Something may have ended: tells what is left, if that has changed. */
    void reportDraining() {
        if (!frozen()) {
            return;
        }
        int running = 0;
        int pinned = 0;
        List<PooledSession> listeners = new ArrayList<>();
        for (ServerConnection server : servers) {
            PooledSession user = server.session();
            if (user != null && user.status().running()) {
                running++;
            } else if (user != null && user.status().blocksSwitchover()) {
                pinned++;
            } else if (user != null
                    && freeze.isPresent()
                    && user.status().needsNotificationFlush(freeze.get().freeze())) {
                listeners.add(user);
            }
        }
        if (running + pinned == 0 && !listeners.isEmpty()) {
            // All that was notified has been committed: it is on its way to who listens, before the writer goes.
            int number = freeze.orElseThrow().freeze();
            listeners.forEach(listener -> listener.flushNotifications(number));
            running = listeners.size();
        }
        if (running + pinned == 0) {
            whenQuiet.forEach(quiet -> quiet.complete(true));
            whenQuiet.clear();
        }
        if (freeze.isPresent() && (running != toldRunning || pinned != toldPinned)) {
            toldRunning = running;
            toldPinned = pinned;
            gateway.registry()
                    .tell(new GatewayRegistry.Draining(
                            databaseId, this, freeze.get().freeze(), running, pinned));
        }
    }

    @Override
    public void refused(LeaseEvent.Refused refusal) {
        SqlError error = new SqlError(refusal.sqlState(), refusal.message(), refusal.hint());
        loop.execute(() -> {
            asked = false;
            List.copyOf(waiting).forEach(session -> session.refused(error));
            dropAhead("refused", server -> true);
        });
    }

    @Override
    public void revoked(int generation, LeaseEvent.Reason reason) {
        loop.execute(() -> onRevoked(generation, reason));
    }

    private void onRevoked(int generation, LeaseEvent.Reason reason) {
        if (closed) {
            return;
        }
        Lease current = lease;
        boolean ours = current != null && current.generation() <= generation;
        if (ours) {
            lease = null;
            unfreeze();
        }
        for (ServerConnection server : List.copyOf(servers)) {
            if (server.generation() > generation) {
                continue;
            }
            PooledSession user = server.session();
            remove(server);
            idle.remove(server);
            server.detach();
            if (user != null) {
                user.serverLost(server, reason);
                server.backend().terminate();
            } else {
                ownerWaitsAgain(server);
                loop.schedule(server.backend()::terminate, LEAVE_LATER_MILLIS, TimeUnit.MILLISECONDS);
            }
            server.release();
        }
        updateListenPending();
        if (reason == LeaseEvent.Reason.DELETED) {
            List.copyOf(sessions).forEach(PooledSession::databaseDeleted);
        }
        if (ours && !asked) {
            serve();
        }
    }

    // ---- time

    /** Only a wait for more server connections is load; the others are for the database to end. */
    private void lookAtQueue() {
        int late = lease == null || frozen()
                ? 0
                : (int) waiting.stream()
                        .takeWhile(session -> session.status().waitedNanos()
                                > limits.reserveDelay().toNanos())
                        .count();
        if (late != queued) {
            queued = late;
            tellCount();
        }
    }

    /** Most often it is no load that takes all connections, but transactions that somebody forgot to end. */
    private SqlError exhausted() {
        if (servers.isEmpty() && noRoom != null) {
            return noRoom;
        }
        long forgotten = servers.stream()
                .map(ServerConnection::session)
                .filter(user -> user != null && user.status().idleInTransaction())
                .count();
        return new SqlError(
                "53300",
                forgotten == 0
                        ? "no server connection became free in time"
                        : "no server connection became free in time: %d of %d are idle in transaction"
                                .formatted(forgotten, servers.size()),
                "Retry in some seconds, hold transactions shorter, or choose a larger profile.");
    }

    private void onTick() {
        long now = System.nanoTime();
        askedForRoom = false;
        if (listenPending) {
            updateListenPending();
        }
        lookAtQueue();
        lookIfQuiet();
        traffic.publish();
        Duration notice = gateway.settings().times().wakeNotice();
        Duration limit = lease == null
                ? gateway.settings().times().wake()
                : frozen() ? limits.freezeTimeout() : limits.checkoutTimeout();
        boolean open = lease != null && !frozen();
        closedNanos = open ? closedNanos : now;
        List<PooledSession> late = new ArrayList<>();
        for (PooledSession session : waiting) {
            long waited = open
                    ? Math.min(session.status().waitedNanos(), now - closedNanos)
                    : session.status().waitedNanos();
            if (waited >= limit.toNanos()) {
                late.add(session);
            } else if (waited >= notice.toNanos()) {
                session.noticeWaiting(
                        lease == null
                                ? "is waking up"
                                : freeze.isPresent() ? "is moving" : paused ? "is paused" : "has no free connection");
            } else {
                break;
            }
        }
        if (!late.isEmpty()) {
            SqlError error = lease == null
                    ? WAKE_TIMEOUT
                    : freeze.isPresent() ? FROZEN_TOO_LONG : paused ? PAUSED_TOO_LONG : exhausted();
            gateway.metrics().checkoutTimeouts.increment(late.size());
            late.forEach(session -> session.fail(error));
        }
        Duration longestIdle = gateway.settings().times().idleTransaction();
        if (!longestIdle.isZero()) {
            List.copyOf(servers).forEach(server -> {
                PooledSession user = server.session();
                if (user != null) {
                    user.endIfIdleInTransaction(now, longestIdle);
                }
            });
        }
        for (ServerConnection first = idle.peekFirst();
                first != null && first.idleLongerThan(limits.serverIdle(), now);
                first = idle.peekFirst()) {
            drop(first);
        }
        if (!waiting.isEmpty()) {
            serve();
        }
    }
}
