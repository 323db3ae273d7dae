package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.backend.SharedSessionData;
import io.spg99.gateway.session.BackendReport;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.PinReason;
import io.spg99.gateway.session.SessionMemory;
import io.spg99.pgwire.BackendStream;
import io.spg99.pgwire.InternalQuery;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.RequestTracker;
import io.spg99.pgwire.ResponseQueue;
import io.spg99.pgwire.SqlEffects;

/**
 * Follows the conversation between one client and the server connections that it gets, in both directions. It knows
 * what is in flight, whether the transaction is over, and what pins the session to its connection.
 */
final class SessionProtocol implements BackendStream.Listener {

    private final CarriedSession carried;
    private final SessionState state;
    private final ClientOutput output;

    private final ResponseQueue responses = new ResponseQueue();
    private final RequestTracker tracker = new RequestTracker(responses);
    private final BackendStream answers = new BackendStream(tracker, responses, this);
    private final ClientRequests requests;
    private final TransactionEffects effects;

    SessionProtocol(
            SharedSessionData shared,
            String role,
            int preparedPerServer,
            boolean replicates,
            CarriedSession carried,
            SessionMemory memory,
            SessionState state,
            ClientOutput output) {
        this.carried = carried;
        this.state = state;
        this.output = output;
        requests = new ClientRequests(
                shared, role, preparedPerServer, carried, memory, state, replicates, tracker, responses, answers);
        effects = requests.effects();
    }

    /** The direction from the client to the server. */
    ClientRequests requests() {
        return requests;
    }

    /** The direction from the server to the client. */
    BackendStream answers() {
        return answers;
    }

    /** Releases buffers and shared statements when the session ends. */
    void release() {
        answers.release();
        requests.statements().release();
    }

    // ---- what is in flight

    boolean inFlight() {
        return responses.inFlight();
    }

    /** Whether every request is answered, and neither direction is in the middle of a message. */
    boolean drained() {
        return requests.allAnswered() && answers.atBoundary();
    }

    boolean transactionOver() {
        return answers.status() == Protocol.STATUS_IDLE && drained();
    }

    boolean idleInTransaction() {
        return answers.status() != Protocol.STATUS_IDLE && drained();
    }

    /** Whether the backend works on a request that needs nothing more from the client. */
    boolean backendBusy() {
        return !requests.midMessage() && responses.backendBusy();
    }

    boolean mayCommit() {
        return tracker.mayCommit();
    }

    /**
     * Whether the client can be sent a final error. It cannot in the middle of a message, and it needs none after its
     * own Terminate or a FATAL of the backend.
     */
    boolean takesFinalError() {
        return !tracker.terminated()
                && answers.verdict() != BackendStream.Verdict.FATAL_PASSED
                && !answers.midMessage();
    }

    // ---- what a transaction leaves behind

    /**
     * Pins the session for what its transaction is known to have left behind.
     *
     * @return whether PostgreSQL must be asked for the rest; {@link #inspected} takes the answer
     */
    boolean endTransaction(ServerConnection server) {
        if (effects.any(SqlEffects.LOAD)) {
            carried.keep(PinReason.LOAD);
        }
        if (effects.any(SqlEffects.HIDDEN)) {
            carried.keep(PinReason.HIDDEN);
        }
        if (carried.transactionEnded(server.state()) == CarriedSession.Next.ASK) {
            return true;
        }
        effects.transactionEnded();
        return false;
    }

    void inspected(ServerConnection server, InternalQuery.Result result) {
        carried.answered(server.state(), result);
        effects.transactionEnded();
    }

    /**
     * Forgets the last transaction, because its server connection is gone.
     *
     * @return whether nothing was lost with the connection, as far as the transaction's text tells
     */
    boolean forgetTransaction() {
        boolean unchanged = !effects.any(SqlEffects.CHANGED) && carried.held().isEmpty();
        effects.transactionEnded();
        return unchanged;
    }

    /** Pins the session while it has a statement that cannot be prepared on another connection. */
    void updateStatementPin() {
        carried.hold(PinReason.STATEMENT, hasUncarriedStatement());
    }

    private boolean hasUncarriedStatement() {
        return requests.statements().pinsSession() || carried.hasUncarriedStatement();
    }

    /** Whether the session is between transactions, and pinned only by what another server connection can restore. */
    boolean isIdleAndMovable() {
        return carried.pinnedButMovable()
                && requests.allAnswered()
                && answers.status() == Protocol.STATUS_IDLE
                && !answers.midMessage();
    }

    // ---- what the backend says

    @Override
    public boolean parameter(String name, String value) {
        ServerConnection server = state.server();
        if (server != null && name.equals(BackendReport.CHANGE)) {
            carried.changed(server.state(), value);
            return false;
        }
        boolean forClient = server == null || server.parameter(name, value);
        if (server != null && !state.dedicated()) {
            output.parametersForwarded(server.reported());
        }
        return forClient;
    }

    @Override
    public int shownSender(int processId) {
        return state.shownSender(processId);
    }

    @Override
    public void statementsGone() {
        ServerConnection server = state.server();
        if (server != null && !state.dedicated()) {
            server.forgetStatements(requests.statements().allDeallocated());
            carried.statementsGone();
        }
    }

    @Override
    public boolean outlivesBackend() {
        // The session can go on only if all that it leaves in the backend is known: nothing, or what can be restored.
        int unknown = carried.held().isEmpty() ? SqlEffects.CHANGED | SqlEffects.LOAD | SqlEffects.HIDDEN : ~0;
        ServerConnection server = state.server();
        return !state.dedicated()
                && (!carried.listens() || (server != null && server.hasDeliveredAll()))
                && !carried.lasts()
                && !effects.any(unknown)
                && !hasUncarriedStatement()
                && (carried.held().isEmpty() || isIdleAndMovable());
    }
}
