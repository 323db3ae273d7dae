package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.frontend.SessionState.Phase;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.PinReason;
import io.spg99.gateway.session.SessionMemory;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends one session, whoever asks for that: its client, the pool, an administrator, or the Gateway's stop. It chooses the
 * client's last error, releases what the session holds, and returns the server connection if others can still use it.
 */
final class SessionEnd implements ClientConnection.Session, LoginWatch.Session {

    /** All parts of a session log under one name, which operators know. */
    private static final Logger LOG = LoggerFactory.getLogger(ClientSession.class);

    private static final SqlError WRITER_LOST = new SqlError("57P01", "the writer was lost or replaced; reconnect");
    private static final SqlError STOPPED = new SqlError(
            "57P01", "terminating connection due to a stop of the database", "A new connection wakes the database.");
    private static final SqlError REPLICA_LOST = new SqlError("57P01", "the replica was lost; reconnect");
    private static final SqlError STOPPING =
            new SqlError("57P01", "terminating connection due to administrator command");
    private static final SqlError IDLE_IN_TRANSACTION =
            new SqlError("25P03", "terminating connection due to idle-in-transaction timeout");

    private final ClientConnection connection;
    private final FrontendContext gateway;
    private final SessionStatus status;
    private final SessionState state;
    private final CarriedSession carried;
    private final ClientInput input;
    private final ClientOutput output;
    private final SessionProtocol protocol;
    private final ListenState listen;
    private final SessionMemory memory;
    private final PoolMembership membership;
    private final SessionSignals signals;
    private final SessionTrace trace;

    SessionEnd(
            SessionStatus status,
            SessionMemory memory,
            PoolMembership membership,
            SessionSignals signals,
            SessionTrace trace) {
        this.status = status;
        this.memory = memory;
        this.membership = membership;
        this.signals = signals;
        this.trace = trace;
        connection = status.connection();
        gateway = connection.gateway;
        state = status.state();
        carried = status.carried();
        input = status.input();
        output = status.output();
        protocol = status.protocol();
        listen = status.listen();
    }

    /** Makes the session end together with its temporary login, if it has one. */
    void watchLogin() {
        connection.temporary.ifPresent(temporary -> gateway.loginWatch().add(this, temporary, membership.loop()));
    }

    void clientGone() {
        ServerConnection server = state.server();
        if (state.is(Phase.ACTIVE) && protocol.backendBusy()) {
            noteLoss();
        }
        if (!state.is(Phase.ACTIVE) || server == null || !protocol.backendBusy() || isInterruptibleConsumer()) {
            end();
            return;
        }
        // The running query gets some time to end by itself, so that a commit is not cut short.
        state.become(Phase.ABANDONED);
        server.flush();
        server.setReading(true);
        long grace = gateway.settings().times().abandonedQueryGrace().toMillis();
        membership.loop().schedule(() -> onAbandonedTooLong(server), grace, TimeUnit.MILLISECONDS);
    }

    /** Nobody waits for the end of a stream, because it has none. Its slot must be free when the consumer returns. */
    private boolean isInterruptibleConsumer() {
        return status.replicates() && !protocol.mayCommit();
    }

    private void onAbandonedTooLong(ServerConnection server) {
        if (state.is(Phase.ABANDONED)) {
            LOG.info(
                    "session {}: cancelling a query because its client has disconnected{}",
                    connection.id,
                    connection.inDatabase);
            server.cancel().thenAccept(done -> membership.loop().execute(this::end));
        }
    }

    void endIfIdleInTransaction(long nowNanos, Duration limit) {
        if (!status.idleInTransaction()) {
            input.resetIdleTime();
        } else if (input.idleLongerThan(limit, nowNanos)) {
            fail(IDLE_IN_TRANSACTION);
        }
    }

    void databaseDeleted() {
        if (!state.is(Phase.CLOSED)) {
            abortWithServer(LeaseEvent.Reason.DELETED);
        }
    }

    @Override
    public void leaveIfIdle() {
        if (status.betweenTransactions()
                || !output.loginCompleted()
                || state.is(Phase.ABANDONED)
                || isInterruptibleConsumer()) {
            shutdown();
        }
    }

    @Override
    public void shutdown() {
        if (state.is(Phase.ABANDONED)) {
            end();
        } else if (!output.loginCompleted()) {
            end();
            connection.refuseForStop();
        } else {
            abort(STOPPING);
        }
    }

    void terminate() {
        terminate(STOPPING);
    }

    @Override
    public void terminate(SqlError error) {
        if (state.is(Phase.CLOSED)) {
            return;
        }
        ServerConnection server = state.server();
        if (server != null && state.is(Phase.ACTIVE) && protocol.backendBusy()) {
            // A backend notices a closed connection only when it reads or writes, and keeps its locks until then.
            var _ = server.cancel();
        }
        if (output.loginCompleted()) {
            abort(error);
        } else {
            fail(error);
        }
    }

    /** Ends the session because its server is gone, with the error for that reason. */
    void abortWithServer(LeaseEvent.Reason reason) {
        abort(
                switch (reason) {
                    case WRITER_LOST -> membership.pool().servesReplica() ? REPLICA_LOST : WRITER_LOST;
                    case STOPPED -> STOPPED;
                    case DELETED -> STOPPING;
                });
    }

    /** Ends the session whatever is in flight. If that may be a commit, the client is told so in place of the error. */
    private void abort(SqlError error) {
        noteLoss();
        if (protocol.takesFinalError()) {
            fail(
                    !membership.pool().readOnly() && protocol.mayCommit()
                            ? LoginWatch.withCause(ClientRelay.COMMIT_UNKNOWN, error)
                            : error);
        } else {
            LOG.info("session {}: closed with the backend connection{}", connection.id, connection.inDatabase);
            end();
            connection.closeAfterFlush();
        }
    }

    void fail(SqlError error) {
        noteLoss();
        end();
        connection.fatal(error);
    }

    private void noteLoss() {
        if (output.loginCompleted() && !state.is(Phase.CLOSED)) {
            trace.lost();
        }
    }

    void end() {
        Phase before = state.phase();
        if (before == Phase.CLOSED) {
            return;
        }
        state.become(Phase.CLOSED);
        listen.endRestore();
        signals.removeKey();
        if (connection.temporary.isPresent()) {
            gateway.loginWatch().remove(this);
        }
        input.release();
        boolean transactionOver = protocol.transactionOver();
        protocol.release();
        memory.release();
        state.reservation().release();
        ServerConnection server = state.server();
        state.detach();
        if (server != null) {
            returnToPool(server, before, transactionOver);
        }
        if (before != Phase.JOINING) {
            membership.leave();
        }
    }

    private void returnToPool(ServerConnection server, Phase before, boolean transactionOver) {
        boolean reusable = !state.dedicated()
                && transactionOver
                && !server.runsQuery()
                && !carried.lasts(PinReason.LOAD)
                && !carried.lasts(PinReason.HIDDEN)
                // The session has not read the last report if its client left during the transaction.
                && !server.state().hasHiddenState();
        if (reusable && before == Phase.ACTIVE && carried.held().isEmpty()) {
            membership.dispatcher().giveBack(server);
        } else if (reusable && (before == Phase.ACTIVE || before == Phase.ABANDONED)) {
            membership.dispatcher().clean(server);
        } else if (protocol.requests().allAnswered()) {
            membership.dispatcher().drop(server);
        } else {
            membership.dispatcher().cut(server);
        }
    }
}
