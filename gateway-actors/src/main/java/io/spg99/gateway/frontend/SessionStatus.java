package io.spg99.gateway.frontend;

import io.netty.handler.ssl.SslHandler;
import io.spg99.gateway.backend.ClientRole;
import io.spg99.gateway.backend.Reservation;
import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.backend.SessionView;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.client.PlatformSessions;
import io.spg99.gateway.client.RecentRequests;
import io.spg99.gateway.console.PoolLook;
import io.spg99.gateway.frontend.SessionState.Phase;
import io.spg99.gateway.login.LoginRequest;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.PinReason;
import io.spg99.gateway.session.SessionSettings;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Answers questions about a client session from the state of its parts. The pool, the admin console and the session
 * itself decide by these answers.
 *
 * @param parameters the startup packet, as a dedicated backend gets it
 */
record SessionStatus(
        ClientConnection connection,
        ClientRole role,
        Map<String, String> parameters,
        CarriedSession carried,
        SessionState state,
        ClientInput input,
        ClientOutput output,
        SessionProtocol protocol,
        ListenState listen)
        implements SessionView {

    /** Connections of these applications are no sign that the database is in use. */
    private static final Set<String> UNCOUNTED = Set.of("postgres_exporter", "pgbouncer_exporter", "spg99_health");

    // ---- fixed at the login

    @Override
    public String id() {
        return connection.id;
    }

    @Override
    public boolean replicates() {
        return parameters.containsKey(LoginRequest.REPLICATION);
    }

    @Override
    public boolean counted() {
        return replicates() || !UNCOUNTED.contains(parameters.getOrDefault("application_name", ""));
    }

    @Override
    public ClientOrigin origin() {
        ServerConnection server = state.server();
        Optional<String> name = dedicated() && server != null
                ? Optional.ofNullable(server.reported().get(SessionSettings.APPLICATION_NAME))
                : carried.settings().get(SessionSettings.APPLICATION_NAME);
        String address = connection.remote instanceof InetSocketAddress from ? from.getHostString() : "";
        String atLogin = parameters.getOrDefault(SessionSettings.APPLICATION_NAME, "");
        boolean ofPlatform = connection.fromApi && PlatformSessions.haveName(atLogin);
        return new ClientOrigin(
                role.name(), address, ofPlatform ? atLogin : PlatformSessions.ofClient(name.orElse("")));
    }

    @Override
    public Optional<TemporaryLogin> temporaryLogin() {
        return connection.temporary;
    }

    // ---- server connections

    @Override
    public boolean dedicated() {
        return state.dedicated();
    }

    @Override
    public Reservation.Holder reservation() {
        return state.reservation();
    }

    @Override
    public boolean hasReservation() {
        return state.reserved() != null;
    }

    @Override
    public Fit fit(ServerConnection server) {
        if (hasReservation() || server.isReserved()) {
            return state.reserved() == server ? Fit.EXACT : Fit.UNUSABLE;
        }
        if (!server.role().logsInLike(role) || !carried.suits(server.state())) {
            return Fit.UNUSABLE;
        }
        if (!carried.matches(server.state()) || !server.loginEnd().suits(connection.temporary)) {
            return Fit.NEEDS_RESTORE;
        }
        return carried.sequencesMissingOn(server.state()) ? Fit.NEEDS_SEQUENCE_VALUES : Fit.EXACT;
    }

    @Override
    public boolean pinned() {
        return dedicated() || !carried.held().isEmpty();
    }

    @Override
    public long waitingSinceNanos() {
        return state.waitingSinceNanos();
    }

    @Override
    public long waitedNanos() {
        return state.waitedNanos();
    }

    // ---- what it is doing

    @Override
    public boolean running() {
        return switch (state.phase()) {
            case RESTORING, INSPECTING, ABANDONED -> true;
            case ACTIVE -> listen.flushing() || !protocol.transactionOver();
            case JOINING, IDLE, WAITING, CLOSED -> false;
        };
    }

    @Override
    public boolean isResumableConsumer() {
        return replicates()
                && switch (protocol.requests().activity()) {
                    case STREAMS -> true;
                    case EXPORTS_SNAPSHOT -> false;
                    case OTHER -> !running();
                };
    }

    @Override
    public boolean hasExportedSnapshot() {
        return protocol.requests().hasExportedSnapshot();
    }

    @Override
    public @Nullable String host() {
        return connection.remote instanceof InetSocketAddress from ? from.getHostString() : null;
    }

    @Override
    public boolean waits() {
        return state.is(Phase.WAITING);
    }

    @Override
    public boolean pinnedBetweenTransactions() {
        return state.is(Phase.ACTIVE) && pinned() && protocol.requests().beginsTransaction();
    }

    @Override
    public boolean hasUnforwardedInput() {
        return input.isReadable();
    }

    @Override
    public boolean idleInTransaction() {
        return state.is(Phase.ACTIVE) && input.isEmpty() && protocol.idleInTransaction();
    }

    boolean betweenTransactions() {
        return input.isEmpty() && (state.is(Phase.IDLE) || (state.is(Phase.ACTIVE) && protocol.transactionOver()));
    }

    /** Whether the client has sent a request that no server connection has seen. */
    boolean hasQueuedRequest() {
        boolean unseen = switch (state.phase()) {
            case WAITING, RESTORING, INSPECTING -> true;
            case ACTIVE -> protocol.transactionOver();
            case JOINING, IDLE, ABANDONED, CLOSED -> false;
        };
        return unseen && !input.skipping() && input.isReadable();
    }

    @Override
    public boolean blocksSwitchover() {
        return !protocol.isIdleAndMovable();
    }

    // ---- sleep of the database

    @Override
    public boolean noteRequest(long nowMillis) {
        // The clock may have been set back.
        if (Math.abs(nowMillis - connection.lastRequestMillis) < RecentRequests.RESOLUTION_MILLIS) {
            return false;
        }
        connection.lastRequestMillis = nowMillis;
        return true;
    }

    @Override
    public boolean allowsSleep() {
        boolean listensAgain = (state.is(Phase.WAITING) || state.is(Phase.RESTORING)) && onlyWantsToListen();
        return !dedicated()
                && (listensAgain || !(running() || state.is(Phase.WAITING)))
                && !state.is(Phase.JOINING)
                && (carried.held().isEmpty() || carried.pinnedButMovable());
    }

    @Override
    public boolean wakesDatabase() {
        return counted() && !onlyWantsToListen();
    }

    boolean onlyWantsToListen() {
        return output.loginCompleted() && input.isEmpty() && carried.listens() && carried.pinnedButMovable();
    }

    // ---- LISTEN

    @Override
    public boolean listens() {
        return carried.listens();
    }

    @Override
    public boolean listenPending() {
        return state.server() == null && carried.listens();
    }

    boolean flushingNotifications() {
        return listen.flushing();
    }

    @Override
    public boolean needsNotificationFlush(int freeze) {
        return carried.listens() && !listen.hasFlushed(freeze);
    }

    // ---- lists of clients

    @Override
    public boolean isAbandoned() {
        return state.is(Phase.ABANDONED);
    }

    @Override
    public String clientId() {
        // The time has eleven digits until the year 2527. The last part is the session's ID in the log.
        return Long.toHexString(connection.began.toEpochMilli()) + "-"
                + Integer.toHexString(connection.gateway.cancelKeys().tag()) + "-" + id();
    }

    @Override
    public Instant lastRequest() {
        return Instant.ofEpochMilli(connection.lastRequestMillis);
    }

    @Override
    public Optional<ServerConnection> server() {
        return Optional.ofNullable(state.server()).or(() -> Optional.ofNullable(state.reserved()));
    }

    @Override
    public Set<PinReason> pins() {
        return carried.held();
    }

    @Override
    public PoolLook.Client look() {
        ServerConnection server = state.server();
        PoolLook.State shown = switch (state.phase()) {
            case JOINING -> PoolLook.State.LOGIN;
            case WAITING -> PoolLook.State.WAITING;
            case RESTORING, INSPECTING, ABANDONED -> PoolLook.State.ACTIVE;
            case ACTIVE -> protocol.transactionOver() ? PoolLook.State.IDLE : PoolLook.State.ACTIVE;
            case IDLE, CLOSED -> PoolLook.State.IDLE;
        };
        InetSocketAddress from = connection.remote instanceof InetSocketAddress address
                ? address
                : InetSocketAddress.createUnresolved("", 0);
        SslHandler tls = connection.channel.pipeline().get(SslHandler.class);
        return new PoolLook.Client(
                connection.id,
                shown,
                from.getHostString(),
                from.getPort(),
                connection.began,
                shown == PoolLook.State.WAITING ? waitedNanos() / 1000 : 0,
                server != null && server.connected() ? server.key().processId() : 0,
                tls == null ? "" : tls.engine().getSession().getProtocol(),
                parameters.getOrDefault("application_name", ""),
                dedicated(),
                carried.held().stream().map(PinReason::label).toList(),
                Optional.of(role.name()));
    }
}
