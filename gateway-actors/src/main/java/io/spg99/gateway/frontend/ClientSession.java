package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.spg99.gateway.backend.ClientRole;
import io.spg99.gateway.backend.PooledSession;
import io.spg99.gateway.backend.ReadRouter;
import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.backend.ServerPool;
import io.spg99.gateway.backend.SharedSessionData;
import io.spg99.gateway.cancel.CancelKeys;
import io.spg99.gateway.frontend.SessionState.Phase;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.login.LoginRequest;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.LoginReport;
import io.spg99.gateway.session.PinReason;
import io.spg99.gateway.session.RestorationStep;
import io.spg99.gateway.session.SessionMemory;
import io.spg99.gateway.session.SessionReport;
import io.spg99.gateway.session.SessionSettings;
import io.spg99.gateway.session.SharedValues;
import io.spg99.pgwire.InternalQuery;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A logged-in client. It has a server connection from the first message of a transaction to its end, and longer if it
 * is pinned by something that cannot be carried to another connection. What can be carried is restored on the next one.
 * A lost writer ends only the sessions that have a server connection. A listener goes on if it has missed nothing.
 *
 * <p>This class gets a server connection, prepares it for the session, and gives it back. {@link ClientRelay} moves the
 * bytes, {@link SessionSignals} handles cancels, {@link ServerLoss} handles a lost connection, and {@link SessionEnd}
 * ends the session. {@link SessionState} lists their transitions. All of them run on the pool's event loop.
 */
final class ClientSession extends ChannelInboundHandlerAdapter implements PooledSession, ClientRelay.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(ClientSession.class);

    private static final SqlError NEW_TRIGGER = new SqlError(
            "57P01", "terminating connection because a new login trigger has not seen it", "Connect again.");
    private static final SqlError MAY_HAVE_MISSED = new SqlError(
            "57P01",
            "terminating connection because it may have missed notifications while its server was replaced",
            "Connect and LISTEN again, and then look for missed work.");

    private static final SqlError NO_ROOM = new SqlError(
            "53200",
            "the Gateway has no memory left for the startup parameters of this connection",
            "Send fewer or shorter startup parameters, or close other connections to this database.");

    private final ClientConnection connection;
    private final FrontendContext gateway;
    private final Channel client;

    private final SharedSessionData shared;
    private final long number;

    private final SessionState state = new SessionState();
    private final SessionMemory memory;
    private final CarriedSession carried;
    private final SessionLogin login;
    private final ClientInput input;
    private final ClientOutput output;
    private final SessionProtocol protocol;
    private final ListenState listen;
    private final SessionStatus status;
    private final ClientRelay relay;

    private final PoolMembership membership;
    private final SessionTrace trace;
    private final SessionSignals signals;
    private final SessionEnd ending;
    private final ServerLoss loss;

    /** The server connection that is being restored was last used by another session. */
    private boolean afterAnother;

    /**
     * @param parameters the startup packet, as a dedicated backend gets it
     * @param base       the settings that the startup packet asks for
     * @param dedicated  session mode: the session has a server connection of its own for as long as it lasts
     */
    ClientSession(
            ClientConnection connection,
            ServerPool pool,
            @Nullable ReadRouter router,
            ClientRole role,
            Map<String, String> parameters,
            SessionSettings base,
            boolean dedicated) {
        this.connection = connection;

        if (dedicated) {
            state.dedicate();
        }
        gateway = connection.gateway;
        client = connection.channel;

        shared = pool.sharedData();
        memory = shared.newSessionMemory();
        carried = new CarriedSession(base, shared.values()::only, gateway.metrics()::pinned, memory);
        login = new SessionLogin(role, carried, memory);
        number = gateway.ids().incrementAndGet();
        input = new ClientInput(client);
        output = new ClientOutput(connection);
        int preparedPerServer = gateway.settings().pool().preparedPerServer();
        protocol = new SessionProtocol(
                shared,
                role.name(),
                preparedPerServer,
                parameters.containsKey(LoginRequest.REPLICATION),
                carried,
                memory,
                state,
                output);
        membership = new PoolMembership(this, state, output, pool, router);
        listen = new ListenState(membership::pool);
        status = new SessionStatus(connection, role, parameters, carried, state, input, output, protocol, listen);
        relay = new ClientRelay(connection, membership, state, status, input, output, protocol, this);
        trace = new SessionTrace(gateway.pools().recentRequests());
        signals = new SessionSignals(this, gateway.cancelKeys(), status, login, membership, relay);
        ending = new SessionEnd(status, memory, membership, signals, trace);
        loss = new ServerLoss(status, membership, relay, ending);
        // The API needs a key before there is a backend, so that it can cancel the wait.
        if (!state.dedicated() || connection.fromApi) {
            signals.registerKey();
        }
    }

    /** Returns the part of the session that the Gateway's stop calls. */
    ClientConnection.Session ending() {
        return ending;
    }

    /** The key that the client sends to cancel its query. A dedicated session gets it together with its backend. */
    Optional<CancelKeys.Key> key() {
        return signals.key();
    }

    @Override
    public SessionStatus status() {
        return status;
    }

    @Override
    public long number() {
        return number;
    }

    @Override
    public void keepDefaults(Map<String, String> replaced) {
        if (!state.dedicated() && !login.isReported()) {
            carried.keepDefaults(replaced);
        }
    }

    // ---- joining the pool

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        if (client.isActive()) {
            connection.moveTo(membership.loop(), this::join, this::end);
        } else {
            end();
        }
    }

    private void join() {
        if (!state.is(Phase.JOINING)) {
            return;
        }
        if (!client.isActive()) {
            end();
            return;
        }
        membership.join();
        carried.joined();
        ending.watchLogin();
        trace.loggedIn(membership.pool().databaseId(), status.origin());
        long startupBytes =
                SessionSettings.bytes(status.parameters()) + carried.base().bytes();
        if (!memory.resize(SessionMemory.Use.STARTUP_PARAMETERS, startupBytes)) {
            // From JOINING the session would end without leaving the pool.
            state.become(Phase.IDLE);
            fail(NO_ROOM);
            return;
        }
        client.config().setAutoRead(true);
        Optional<SharedValues.Welcome> known =
                state.dedicated() ? Optional.empty() : membership.pool().welcome(status.role(), carried.base());
        known.ifPresentOrElse(this::logInWithoutWaiting, membership::waitForServer);
    }

    /** The cached answer may be out of date, so it is used only if no server connection can check the login at once. */
    private void logInWithoutWaiting(SharedValues.Welcome known) {
        state.become(Phase.IDLE);
        ServerConnection free =
                known.roleId().isPresent() ? membership.dispatcher().take(this) : null;
        if (free == null) {
            login.assume(known.roleId());
            output.completeLogin(known.parameters(), state.waitedNanos());
        } else {
            use(free);
        }
        relay.proceed();
    }

    // ---- changing the pool of a read session

    @Override
    public ServerPool pool() {
        return membership.pool();
    }

    @Override
    public void moveTo(ServerPool next) {
        membership.moveTo(next);
    }

    @Override
    public boolean waitsForReplica() {
        return membership.waitsForReplica();
    }

    @Override
    public void snapshotExported() {
        membership.snapshotExported();
    }

    // ---- getting a server connection

    @Override
    public boolean borrow() {
        ServerConnection free = membership.takeForTransaction();
        if (free == null) {
            membership.waitForServer();
        } else {
            use(free);
        }
        return state.is(Phase.ACTIVE);
    }

    @Override
    public void listenAgain() {
        if (state.is(Phase.IDLE) && carried.listens()) {
            membership.waitForServer();
        }
    }

    @Override
    public void noticeWaiting(String reason) {
        output.noticeWaiting(status.parameters().get("database"), reason);
    }

    @Override
    public void refused(SqlError error) {
        if (state.is(Phase.WAITING) && status.onlyWantsToListen()) {
            membership.stopWaiting();
        } else {
            fail(error);
        }
    }

    @Override
    public void assign(ServerConnection server) {
        if (!state.is(Phase.WAITING)) {
            membership.dispatcher().giveBack(server);
            return;
        }
        membership.pool().traffic().waitedForServer(state.waitedNanos());
        use(server);
        if (!state.is(Phase.RESTORING)) {
            relay.proceed();
        }
    }

    private void use(ServerConnection server) {
        state.attach(server);
        listen.serverAssigned();
        server.attach(this, relay);
        if (state.dedicated()) {
            state.become(Phase.ACTIVE);
            protocol.answers().loggedIn();
            signals.sendKeyOf(server);
            output.completeLogin(server, state.waitedNanos());
            return;
        }
        prepareShared(server);
    }

    private void prepareShared(ServerConnection server) {
        if (!server.loginEnd().suits(connection.temporary)) {
            beginRestore();
            server.loginEnd().changeTo(connection.temporary, server, obeyed -> onLoginEndChanged(server, obeyed));
        } else if (login.mustCheck(server.login())) {
            checkLogin(server);
        } else {
            takeOver(server);
        }
    }

    private void beginRestore() {
        state.become(Phase.RESTORING);
        if (carried.listens()) {
            listen.beginRestore();
        }
    }

    private void onLoginEndChanged(ServerConnection server, boolean obeyed) {
        if (!state.is(Phase.RESTORING, server)) {
            return;
        }
        if (obeyed) {
            prepareShared(server);
        } else {
            loss.replace(server);
        }
    }

    private void checkLogin(ServerConnection server) {
        beginRestore();
        server.login().check(server, outdated -> onLoginChecked(server, outdated));
    }

    private void onLoginChecked(ServerConnection server, Optional<LoginReport> outdated) {
        if (!state.is(Phase.RESTORING, server)) {
            return;
        }
        if (outdated.isPresent()) {
            membership.dispatcher().loginOutdated(status.role(), outdated.get());
            loss.replace(server);
        } else {
            takeOver(server);
        }
    }

    /** Gives the server connection the state of this session. */
    private void takeOver(ServerConnection server) {
        if (login.awaitsTriggers(server.login())) {
            logInAlone(server);
            return;
        }
        if (!login.adopt(server.login())) {
            membership.discard(server);
            fail(login.roleReplaced());
            return;
        }
        afterAnother = server.beginUse(number);
        carried.takenTo(server.state());
        List<RestorationStep> missing = carried.missingOn(server.state());
        if (!missing.isEmpty()) {
            gateway.metrics().resets.increment();
            restore(server, missing);
        } else if (state.is(Phase.RESTORING)) {
            onRestored(server, List.of());
        } else {
            activate(server);
        }
    }

    /** A login trigger must see each client with its own startup packet, and can leave any state in its backend. */
    private void logInAlone(ServerConnection server) {
        shared.values().forgetWelcomes();
        state.detach();
        if (output.loginCompleted()) {
            fail(NEW_TRIGGER);
        } else {
            state.dedicate();
            membership.waitForServer();
        }
        membership.dispatcher().giveBack(server);
    }

    private void activate(ServerConnection server) {
        listen.resumed();
        login.admit();
        afterAnother = false;
        state.become(Phase.ACTIVE);
        if (output.loginCompleted()) {
            output.updateParameters(server.reported());
        } else {
            shared.values()
                    .learnWelcome(
                            status.role().name(),
                            carried.base(),
                            new SharedValues.Welcome(server.reported(), login.roleId()));
            output.completeLogin(server.reported(), state.waitedNanos());
            releaseUnlessPinned();
        }
    }

    // ---- restoring the session on it

    private void restore(ServerConnection server, List<RestorationStep> steps) {
        beginRestore();
        SessionRestore.run(server, carried, steps, refusals -> onRestored(server, refusals));
    }

    private void onRestored(ServerConnection server, List<SessionRestore.Refusal> refusals) {
        if (!state.is(Phase.RESTORING, server)) {
            return;
        }
        listen.endRestore();
        if (carried.listens() && listen.hasMissed(server)) {
            fail(MAY_HAVE_MISSED);
            return;
        }
        if (afterAnother && refusals.stream().anyMatch(refusal -> carried.removesForeignSetting(refusal.step()))) {
            // The role may not reset what another client has left there, for example through a function of the owner.
            membership.discard(server);
            membership.waitForServer();
            return;
        }
        if (!output.loginCompleted() && !refusals.isEmpty()) {
            LOG.info(
                    "session {}: the server rejected a setting of the startup packet{}",
                    connection.id,
                    connection.inDatabase);
            membership.discard(server);
            fail(refusals.getFirst().error());
            return;
        }
        Optional<SqlError> barred = SessionRestore.loginRoleError(refusals);
        if (barred.isPresent() && !login.isAdmitted()) {
            // The cache has answered the login. As in PostgreSQL, only an open session outlasts its role's expiry.
            shared.values().forgetWelcomes();
            membership.discard(server);
            fail(barred.get());
            return;
        }
        Optional<SqlError> behind = SessionRestore.minLsnError(refusals);
        if (behind.isPresent()) {
            // Without this setting the client could miss its own writes and not know it.
            membership.discard(server);
            fail(behind.get());
            return;
        }
        Optional<SqlError> roleError = SessionRestore.roleError(refusals);
        if (roleError.isPresent() && !ClientRequests.leavesRole(input.pending())) {
            // Under another role the client might have more privileges. The session lives on, and can set a new role.
            membership.discard(server);
            state.become(Phase.IDLE);
            relay.refuseQueued(roleError.get());
            return;
        }
        refusals.forEach(refusal -> carried.refused(refusal.step()));
        carried.putUp(server.state());
        activate(server);
        relay.proceed();
        if (state.is(Phase.ACTIVE) && status.betweenTransactions()) {
            // The request that needed the connection has been cancelled.
            releaseUnlessPinned();
        }
    }

    @Override
    public void restoreStatement(ServerConnection server, RestorationStep statement) {
        state.become(Phase.RESTORING);
        SessionRestore.run(server, carried, List.of(statement), refusals -> {
            if (!state.is(Phase.RESTORING, server)) {
                return;
            }
            state.become(Phase.ACTIVE);
            if (refusals.isEmpty()) {
                carried.preparedAgain(server.state(), statement);
                relay.proceed();
            } else {
                releaseUnlessPinned();
                relay.refuseQueued(refusals.getFirst().error());
            }
        });
    }

    // ---- traffic

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        relay.clientRead((ByteBuf) message);
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        relay.clientReadComplete();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        relay.clientWritabilityChanged();
    }

    @Override
    public void answered() {
        trace.answered();
    }

    @Override
    public void resume() {
        relay.proceed();
    }

    @Override
    public void flushNotifications(int freeze) {
        ServerConnection server = state.server();
        if (server != null) {
            listen.flush(server, freeze, relay::proceed);
        }
    }

    @Override
    public boolean takeLastNotifications(ServerConnection server, Runnable whenOver) {
        boolean needed = state.is(Phase.ACTIVE, server)
                && carried.listens()
                && protocol.isIdleAndMovable()
                && !listen.hasHeardAll(server);
        if (needed) {
            listen.takeLast(server, () -> state.is(Phase.ACTIVE, server) && protocol.isIdleAndMovable(), whenOver);
        }
        return needed;
    }

    // ---- the end of a transaction

    @Override
    public void transactionEnded() {
        ServerConnection server = state.server();
        if (server == null) {
            return;
        }
        membership.pool().traffic().transactionEnded();
        if (protocol.endTransaction(server)) {
            state.become(Phase.INSPECTING);
            server.run(SessionReport.question(server.state()), result -> onInspected(server, result));
        } else {
            releaseUnlessPinned();
        }
    }

    private void onInspected(ServerConnection server, InternalQuery.Result result) {
        if (state.is(Phase.INSPECTING, server)) {
            state.become(Phase.ACTIVE);
            protocol.inspected(server, result);
            releaseUnlessPinned();
            relay.proceed();
        }
    }

    /** Between transactions: gives the server connection back, unless the session is pinned to it. */
    private void releaseUnlessPinned() {
        ServerConnection server = state.server();
        if (server == null) {
            return;
        }
        protocol.updateStatementPin();
        if (carried.held().isEmpty()) {
            state.detach();
            state.become(Phase.IDLE);
            membership.dispatcher().giveBack(server);
        } else if (!server.state().settings().equals(carried.settings())
                && !carried.held().contains(PinReason.NOT_UNDERSTOOD)) {
            // A RESET went back to the server's default, not to the value in this client's startup packet.
            List<RestorationStep> missing = carried.missingOn(server.state());
            if (!missing.isEmpty()) {
                restore(server, missing);
            }
        }
        membership.pool().freeze().reportDraining();
    }

    // ---- losing the server connection

    @Override
    public void backendEndedIdle() {
        loss.backendEndedIdle();
    }

    @Override
    public void serverLost(ServerConnection server, LeaseEvent.Reason reason) {
        loss.serverLost(server, reason);
    }

    // ---- the end of the session

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        ending.clientGone();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        LOG.debug("session {}: {}", connection.id, cause.toString());
        ctx.close();
    }

    @Override
    public void endIfIdleInTransaction(long nowNanos, Duration limit) {
        ending.endIfIdleInTransaction(nowNanos, limit);
    }

    @Override
    public void databaseDeleted() {
        ending.databaseDeleted();
    }

    @Override
    public void shutdown() {
        ending.shutdown();
    }

    @Override
    public void terminate() {
        ending.terminate();
    }

    @Override
    public void fail(SqlError error) {
        ending.fail(error);
    }

    @Override
    public void end() {
        ending.end();
    }
}
