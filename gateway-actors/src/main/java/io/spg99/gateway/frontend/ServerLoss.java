package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.frontend.SessionState.Phase;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.session.CarriedSession;

/**
 * Decides what becomes of one session whose server connection is gone. The session goes on with another connection if
 * it has lost nothing, and ends otherwise. A listener also ends if it may have missed a notification.
 */
final class ServerLoss {

    private final ClientConnection connection;
    private final SessionState state;
    private final CarriedSession carried;
    private final SessionProtocol protocol;
    private final ListenState listen;
    private final PoolMembership membership;
    private final ClientRelay relay;
    private final SessionEnd ending;

    ServerLoss(SessionStatus status, PoolMembership membership, ClientRelay relay, SessionEnd ending) {
        this.membership = membership;
        this.relay = relay;
        this.ending = ending;
        connection = status.connection();
        state = status.state();
        carried = status.carried();
        protocol = status.protocol();
        listen = status.listen();
    }

    /** Closes a connection that has turned out to be unusable before the client's first request, and asks for another. */
    void replace(ServerConnection unusable) {
        membership.discard(unusable);
        membership.waitForServer();
        endRestoreUnlessUnderWay();
    }

    void backendEndedIdle() {
        ServerConnection server = state.server();
        if (server == null) {
            return;
        }
        if (carried.listens()) {
            // The room of the closed connection must not let another session go first.
            listen.beginRestore();
        }
        listen.leave(server);
        membership.discard(server);
        protocol.forgetTransaction();
        goOnElsewhere();
        endRestoreUnlessUnderWay();
    }

    private void endRestoreUnlessUnderWay() {
        if (!state.is(Phase.RESTORING)) {
            listen.endRestore();
        }
    }

    /** A listener needs another server connection at once. Any other session gets one with its next request. */
    private void goOnElsewhere() {
        if (carried.listens()) {
            membership.waitForServer();
        } else {
            state.become(Phase.IDLE);
            relay.proceed();
        }
    }

    void serverLost(ServerConnection server, LeaseEvent.Reason reason) {
        if (state.server() != server) {
            return;
        }
        state.detach();
        boolean heardAll = listen.leave(server);
        if (server.loginEnd().hasEndedWith(connection.temporary) && !state.is(Phase.ABANDONED)) {
            ending.terminate(LoginWatch.errorFor(connection.temporary.orElseThrow()));
            return;
        }
        switch (state.phase()) {
            // No request of the client has reached the connection.
            case RESTORING -> membership.waitForServer();
            case INSPECTING -> onLostWhileInspecting(reason);
            case ACTIVE -> onLostWhileActive(reason, heardAll);
            case ABANDONED -> ending.end();
            case JOINING, IDLE, WAITING, CLOSED -> {}
        }
        endRestoreUnlessUnderWay();
    }

    /** The answer will never come, so the session goes on only if the transaction's text shows no change. */
    private void onLostWhileInspecting(LeaseEvent.Reason reason) {
        if (protocol.forgetTransaction() && reason != LeaseEvent.Reason.DELETED) {
            state.become(Phase.IDLE);
            relay.proceed();
        } else {
            ending.abortWithServer(reason);
        }
    }

    /** A listener wakes no database. If that sleeps, the session listens again after another client has woken it. */
    private void onLostWhileActive(LeaseEvent.Reason reason, boolean heardAll) {
        if (reason != LeaseEvent.Reason.DELETED && protocol.isIdleAndMovable() && (heardAll || !carried.listens())) {
            goOnElsewhere();
        } else {
            ending.abortWithServer(reason);
        }
    }
}
