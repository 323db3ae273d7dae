package io.spg99.gateway.backend;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.spg99.gateway.console.PoolLook;
import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.WriterLocation;
import io.spg99.gateway.login.LoginRequest;
import io.spg99.gateway.session.BackendReport;
import io.spg99.gateway.session.LoginReport;
import io.spg99.gateway.session.NotificationReport;
import io.spg99.gateway.session.ServerSession;
import io.spg99.gateway.session.ServerStatement;
import io.spg99.gateway.session.StatementCopies;
import io.spg99.pgwire.BackendLogin;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.InternalQuery;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/**
 * One server connection of a pool: its backend, what is known about the PostgreSQL session in it, and the client
 * session that uses it. Confined to the pool's event loop.
 */
public final class ServerConnection implements BackendConnection.Listener {

    /** Receives the connection's events, apart from the traffic of a session. */
    interface Listener {
        void connected(ServerConnection server);

        void loginRefused(ServerConnection server, SqlError error);

        void connectFailed(ServerConnection server, String reason);

        /** A cancel request has reached the backend, or has failed. */
        void cancelDelivered(ServerConnection server);

        /**
         * ALTER ROLE or ALTER DATABASE ... SET has run.
         *
         * @param replaced the defaults of this connection's role as they were before
         */
        void defaultsChanged(ServerConnection server, Map<String, String> replaced);

        /** The backend has sent something while the connection was free. */
        void unexpectedOutput(ServerConnection server);

        void closed(ServerConnection server);
    }

    /** Takes the backend's output while a session uses the connection. */
    public interface Receiver {
        /** The receiver releases the buffer. */
        void received(ByteBuf bytes);

        /** Notifications that arrived during a query of the Gateway. The receiver releases the buffer. */
        void notified(ByteBuf notifications);

        void backendReadComplete();

        void backendWritable(boolean writable);
    }

    /** A query of the Gateway that is in flight, with the callback for its result. */
    private record OwnQuery(InternalQuery answer, Consumer<InternalQuery.Result> whenDone) {}

    private static final String STANDBY = "in_hot_standby";

    private static final SqlError NOT_READ_ONLY = new SqlError(
            "0A000",
            "the writer cannot enforce a read-only session, and no replica serves this one",
            "Its node lacks the library spg99_read_only. Use a DSN that may write.");

    /** Without the report, a client could get the settings, locks or sequence values that another one has left. */
    private static final SqlError NO_REPORT = new SqlError(
            "0A000",
            "the server does not report the state of its sessions, so clients cannot share its connections",
            "Its node lacks the library spg99_session. Ask the operator to upgrade that node.");

    private final PoolContext pool;
    private final Listener listener;
    /** A connection never changes its role. */
    private final ClientRole role;
    /** The dedicated session that this connection was opened for and ends with; null for a shared connection. */
    private final @Nullable PooledSession owner;

    private final long openedNanos = System.nanoTime();
    private final Instant began = Instant.now();

    private @Nullable BackendConnection backend;
    private @Nullable PooledSession session;
    private @Nullable Receiver receiver;
    private @Nullable OwnQuery query;
    /** Cancel requests in flight. They must not hit the next session, so the connection is not assigned meanwhile. */
    private int cancels;

    private boolean connected;
    /** The backend's answer to the login, kept for the owner. */
    private @Nullable ByteBuf loginResponse;
    /** The connection is closed as soon as no session uses it. */
    private boolean outdated;

    private long connectedNanos;
    private long idleSinceNanos;

    private final ServerLogin login = new ServerLogin();
    private final LoginEnd loginEnd;
    private final ServerSession state = new ServerSession();
    /** The parameters that PostgreSQL reports; interned by the pool. */
    private Map<String, String> reported = Map.of();

    private NotificationReport notifications = NotificationReport.NONE;

    private final StatementCopies statements = new StatementCopies();
    private final Reservation reservation = new Reservation(this);
    private final LastUser lastUser = new LastUser();

    private ServerConnection(PoolContext pool, Listener listener, ClientRole role, @Nullable PooledSession owner) {
        this.role = role;
        this.pool = pool;
        this.listener = listener;
        this.owner = owner;
        loginEnd =
                new LoginEnd(owner == null ? Optional.empty() : owner.status().temporaryLogin());
    }

    /**
     * Begins to connect.
     *
     * @param ahead the lease is expected but not granted yet
     */
    static ServerConnection connect(
            PoolContext pool,
            Listener listener,
            Lease lease,
            ClientRole role,
            @Nullable PooledSession owner,
            boolean ahead) {
        ServerConnection server = new ServerConnection(pool, listener, role, owner);
        Map<String, String> all = new HashMap<>(
                owner == null ? pool.loginAs(role.name()) : owner.status().parameters());
        if (owner == null) {
            all.put(LoginReport.WANTED, "on");
            all.put(LoginReport.TRIGGERS, "off");
            all.put(NotificationReport.WANTED, "on");
        }
        if (role.keepsPasswords()) {
            all.put(LoginRequest.SHOWS_PASSWORDS, "on");
        }
        all.put(BackendReport.KIND, owner == null ? "shared" : "dedicated");
        all.put(SignalQuestion.WANTED, "on");
        all.put(LoginEnd.PARAMETER, server.loginEnd.describe());
        server.backend = ahead
                ? BackendConnection.connectAhead(pool.gateway(), lease, all, pool.loop(), server)
                : BackendConnection.connect(pool.gateway(), lease, all, pool.loop(), server);
        return server;
    }

    BackendConnection backend() {
        if (backend == null) {
            throw new IllegalStateException("not connecting yet");
        }
        return backend;
    }

    Lease lease() {
        return backend().lease();
    }

    public int generation() {
        return lease().generation();
    }

    /** Whether it is connected to the writer of this lease. */
    boolean isAt(Lease other) {
        return generation() == other.generation() && lease().writer().equals(other.writer());
    }

    /** Identifies its PostgreSQL server among those of the database, in the same way at every Gateway. */
    public String serverId() {
        WriterLocation writer = lease().writer();
        return generation() + "@" + writer.host() + ":" + writer.port();
    }

    /** Whether it was opened ahead of a lease that has not been granted yet. */
    boolean awaitsLease() {
        return backend().ahead() && !backend().admitted();
    }

    public BackendLogin.LoggedIn key() {
        return backend().key();
    }

    public ClientRole role() {
        return role;
    }

    public ServerLogin login() {
        return login;
    }

    public LoginEnd loginEnd() {
        return loginEnd;
    }

    public boolean connected() {
        return connected;
    }

    @Nullable
    PooledSession owner() {
        return owner;
    }

    @Nullable
    PooledSession session() {
        return session;
    }

    public void attach(PooledSession user, Receiver output) {
        session = user;
        receiver = output;
    }

    void detach() {
        session = null;
        receiver = null;
        // A slow client may have stopped it.
        backend().setReading(true);
    }

    /** The backend's answer to the login, for the owner. The caller releases the buffer. */
    public Optional<ByteBuf> takeLoginResponse() {
        Optional<ByteBuf> bytes = Optional.ofNullable(loginResponse);
        loginResponse = null;
        return bytes;
    }

    /** Describes the connection for the admin console. */
    PoolLook.Server look() {
        PooledSession user = session == null ? owner : session;
        PoolLook.State state = !connected
                ? PoolLook.State.LOGIN
                : user != null || query != null ? PoolLook.State.ACTIVE : PoolLook.State.IDLE;
        WriterLocation writer = lease().writer();
        return new PoolLook.Server(
                state,
                writer.host() + ":" + writer.port(),
                began,
                connected ? key().processId() : 0,
                user == null ? "" : user.status().id(),
                generation(),
                Optional.of(role.name()));
    }

    // ---- which client the backend stands for

    public boolean isReserved() {
        return reservation.isHeld();
    }

    Reservation reservation() {
        return reservation;
    }

    LastUser lastUser() {
        return lastUser;
    }

    /**
     * Records which session uses this connection from now on.
     *
     * @return whether a different session used it last
     */
    public boolean beginUse(long sessionNumber) {
        return lastUser.become(sessionNumber);
    }

    // ---- age

    void markOutdated() {
        outdated = true;
    }

    boolean isExpired(Duration lifetime) {
        return outdated || (!isReserved() && System.nanoTime() - openedNanos > lifetime.toNanos());
    }

    boolean unansweredLongerThan(Duration limit) {
        return !backend().answered() && connectingLongerThan(limit);
    }

    /** Whether the server has answered, and the login has not ended in this time. The usual cause is a tenant's lock. */
    boolean loginWaitsLongerThan(Duration limit) {
        return backend().answered() && connectingLongerThan(limit);
    }

    private boolean connectingLongerThan(Duration limit) {
        return !connected && !awaitsLease() && System.nanoTime() - openedNanos > limit.toNanos();
    }

    boolean connectedLongerThan(Duration limit, long nowNanos) {
        return nowNanos - connectedNanos > limit.toNanos();
    }

    void markIdle() {
        idleSinceNanos = System.nanoTime();
    }

    boolean idleLongerThan(Duration limit, long nowNanos) {
        return nowNanos - idleSinceNanos > limit.toNanos();
    }

    // ---- the PostgreSQL session in the backend

    public ServerSession state() {
        return state;
    }

    public NotificationReport notifications() {
        return notifications;
    }

    /** Whether the backend ends, and has delivered all its notifications. */
    public boolean hasDeliveredAll() {
        return notifications.last();
    }

    public Map<String, String> reported() {
        return reported;
    }

    public StatementCopies statements() {
        return statements;
    }

    /**
     * @param but the statements to keep, because they were prepared later in the pipeline than the command that dropped
     *     all others
     */
    public void forgetStatements(Set<ServerStatement> but) {
        statements.forgetNamedExcept(but);
        state.forgetPrepared();
    }

    // ---- the traffic of a session

    /** Takes over the buffer. */
    public void write(ByteBuf bytes) {
        backend().write(bytes);
    }

    public void flush() {
        backend().flush();
    }

    /** Returns false while the backend reads more slowly than the Gateway writes. */
    public boolean isWritable() {
        return backend().isWritable();
    }

    public void setReading(boolean reading) {
        backend().setReading(reading);
    }

    // ---- the Gateway's own requests

    /** Whether a query of {@link #run} is not answered yet. */
    public boolean runsQuery() {
        return query != null;
    }

    /** Runs the Gateway's own SQL. Nothing else may be in flight, or its answer would be taken for this one's. */
    public void run(String sql, Consumer<InternalQuery.Result> whenDone) {
        if (runsQuery()) {
            throw new IllegalStateException("cannot run a query on a server connection: another one is in flight");
        }
        // A simple query drops the unnamed statement.
        statements.forgetUnnamed();
        query = new OwnQuery(new InternalQuery(), whenDone);
        ByteBuf out = PooledByteBufAllocator.DEFAULT.buffer(sql.length() + 16);
        ClientMessages.query(out, sql);
        backend().write(out);
        backend().flush();
    }

    /** Sends a cancel request to the backend. The result completes when the request was delivered or has failed. */
    public CompletionStage<Done> cancel() {
        cancels++;
        return BackendCancel.send(pool.gateway(), lease(), key(), pool.loop()).thenApply(sent -> {
            pool.loop().execute(() -> {
                cancels--;
                listener.cancelDelivered(this);
            });
            return sent;
        });
    }

    boolean cancelling() {
        return cancels > 0;
    }

    /** @return whether to pass the parameter on to the client; the backend's session report is never passed on */
    public boolean parameter(String name, String value) {
        if (name.equals(BackendReport.PARAMETER)) {
            onReport(value);
            return false;
        }
        if (name.equals(LoginReport.PARAMETER)) {
            login.onNews(value);
            // The change may bar later logins, so a server must see the next one.
            pool.shared().values().forgetWelcomes();
            return false;
        }
        if (name.equals(LoginEnd.PARAMETER)) {
            loginEnd.reported(value);
            return false;
        }
        if (name.equals(NotificationReport.PARAMETER)) {
            NotificationReport.parse(value).ifPresent(report -> notifications = report);
            return false;
        }
        if (name.equals(SignalQuestion.PARAMETER)) {
            SignalQuestion.answer(pool, this, value);
            return false;
        }
        if (name.equals(BackendReport.CHANGE)) {
            // A query of the Gateway has caused it, and its caller records the result.
            return false;
        }
        if (value.equals(reported.get(name))) {
            return !name.equals(STANDBY);
        }
        reported = pool.shared().values().with(reported, name, value);
        return true;
    }

    private void onReport(String text) {
        reservation.reported(
                BackendReport.processIdReads(text),
                session != null && owner == null ? session.status().reservation() : null);
        BackendReport before = state.report();
        BackendReport.parse(text).ifPresent(next -> {
            state.reported(next, pool.shared().values().only(next.settings()));
            if (before.defaults() != next.defaults()) {
                listener.defaultsChanged(this, next.replaced());
            }
        });
    }

    // ---- from the backend

    @Override
    public void loggedIn(ByteBuf forClient) {
        connected = true;
        connectedNanos = System.nanoTime();
        Map<String, String> parameters = BackendLogin.parameters(forClient);
        Optional<String> loginReport = Optional.ofNullable(parameters.remove(LoginReport.PARAMETER));
        Optional.ofNullable(parameters.remove(LoginEnd.PARAMETER)).ifPresent(loginEnd::reported);
        Optional<BackendReport> first = BackendReport.parse(backend().firstReport());
        if (first.isEmpty() && owner == null) {
            refuseLogin(forClient, NO_REPORT);
            return;
        }
        if (pool.replica().isEmpty()) {
            if (pool.readOnly() && !"on".equals(parameters.get(LoginRequest.READ_ONLY))) {
                refuseLogin(forClient, NOT_READ_ONLY);
                return;
            }
            // The server may have been a standby at the login, but it is the writer by the time it is used.
            parameters.replace(STANDBY, "off");
        }
        reported = pool.shared().values().only(parameters);
        reservation.reported(BackendReport.processIdReads(backend().firstReport()), null);
        first.ifPresent(report -> state.reported(report, pool.shared().values().only(report.settings())));
        loginReport.flatMap(LoginReport::parse).ifPresent(report -> login.reported(report, state.settings()));
        if (owner == null) {
            forClient.release();
        } else {
            loginResponse = forClient;
        }
        listener.connected(this);
    }

    private void refuseLogin(ByteBuf forClient, SqlError error) {
        forClient.release();
        backend().terminate();
        refused(error);
    }

    @Override
    public void refused(SqlError error) {
        listener.loginRefused(this, error);
    }

    @Override
    public void failed(String reason) {
        listener.connectFailed(this, reason);
    }

    /** A replica's lock_timeout ends such a wait. So a login that hangs there is a reason to use another server. */
    @Override
    public boolean waitsForLocks() {
        return pool.replica().isEmpty();
    }

    @Override
    public void received(ByteBuf bytes) {
        OwnQuery current = query;
        Receiver user = receiver;
        if (current != null) {
            current.answer().feed(bytes, this::parameter);
            current.answer().takeNotifications().ifPresent(notifications -> {
                if (user != null) {
                    user.notified(notifications);
                } else {
                    notifications.release();
                }
            });
            current.answer().result().ifPresent(result -> finished(current, result));
        } else if (user != null) {
            user.received(bytes);
        } else {
            bytes.release();
            listener.unexpectedOutput(this);
        }
    }

    private void finished(OwnQuery answered, InternalQuery.Result result) {
        Optional<ByteBuf> rest = answered.answer().takeRest();
        answered.answer().release();
        // The connection may have been released while the answer was passed on. Nobody waits for the result then.
        boolean awaited = query != null;
        query = null;
        if (awaited) {
            answered.whenDone().accept(result);
        }
        rest.ifPresent(this::received);
    }

    @Override
    public void readComplete() {
        if (receiver != null) {
            receiver.backendReadComplete();
        }
    }

    @Override
    public void writabilityChanged(boolean writable) {
        if (receiver != null) {
            receiver.backendWritable(writable);
        }
    }

    @Override
    public void closed() {
        listener.closed(this);
    }

    /** Releases the buffers. The caller closes the backend. */
    void release() {
        takeLoginResponse().ifPresent(ByteBuf::release);
        OwnQuery current = query;
        query = null;
        if (current != null) {
            current.answer().release();
        }
    }
}
