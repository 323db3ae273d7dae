package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ClientRole;
import io.spg99.gateway.backend.PooledSession;
import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.cancel.CancelKeys;
import io.spg99.gateway.cancel.SignalRelay;
import io.spg99.gateway.frontend.SessionState.Phase;
import io.spg99.gateway.session.CarriedSession;
import io.spg99.gateway.session.PinReason;
import io.spg99.pgwire.SqlError;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Handles what interrupts one session from outside: its client's cancel requests, and calls of {@code
 * pg_cancel_backend} and {@code pg_terminate_backend} with its process ID. It owns the key under which they find the
 * session. They arrive on any thread, and take effect on the pool's event loop.
 */
final class SessionSignals implements CancelKeys.Target {

    private static final SqlError CANCELED =
            new SqlError("57014", "canceling the wait for the database due to user request");
    private static final SqlError CANCELED_STATEMENT = new SqlError("57014", "canceling statement due to user request");

    private final PooledSession session;
    private final CancelKeys keys;
    private final SessionStatus status;
    private final SessionState state;
    private final CarriedSession carried;
    private final ClientOutput output;
    private final SessionProtocol protocol;
    private final SessionLogin login;
    private final PoolMembership membership;
    private final ClientRelay relay;

    private Optional<CancelKeys.Key> key = Optional.empty();

    SessionSignals(
            PooledSession session,
            CancelKeys keys,
            SessionStatus status,
            SessionLogin login,
            PoolMembership membership,
            ClientRelay relay) {
        this.session = session;
        this.keys = keys;
        this.status = status;
        this.login = login;
        this.membership = membership;
        this.relay = relay;
        state = status.state();
        carried = status.carried();
        output = status.output();
        protocol = status.protocol();
    }

    // ---- the key

    Optional<CancelKeys.Key> key() {
        return key;
    }

    /** Gives the session a process ID of this Gateway. Other threads can reach the session from now on. */
    void registerKey() {
        useKey(keys.register(this));
    }

    /** Sends a dedicated session's client a key with the process ID of its backend, unless it has a key already. */
    void sendKeyOf(ServerConnection dedicated) {
        if (key.isEmpty()) {
            output.sendKey(useKey(keys.register(this, dedicated.key().processId())));
        }
    }

    private CancelKeys.Key useKey(CancelKeys.Key given) {
        key = Optional.of(given);
        state.setProcessId(given.processId());
        return given;
    }

    void removeKey() {
        key.ifPresent(keys::remove);
        key = Optional.empty();
    }

    // ---- cancel requests

    @Override
    public CompletionStage<Done> cancel() {
        CompletableFuture<Done> done = new CompletableFuture<>();
        membership.loop().execute(() -> onCancel(done));
        return done;
    }

    private void onCancel(CompletableFuture<Done> done) {
        ServerConnection server = state.server();
        if (!output.loginCompleted() && (state.is(Phase.WAITING) || state.is(Phase.RESTORING))) {
            session.fail(CANCELED);
        } else if (state.is(Phase.ACTIVE) && protocol.inFlight() && server != null) {
            server.cancel().thenAccept(done::complete);
            return;
        } else if (output.loginCompleted() && status.hasQueuedRequest()) {
            // A listener stays in the queue, because it still needs a connection to listen on.
            if (state.is(Phase.WAITING) && !carried.listens()) {
                membership.stopWaiting();
            }
            relay.refuseQueued(CANCELED_STATEMENT);
        }
        done.complete(Done.getInstance());
    }

    // ---- signals from SQL

    @Override
    public CompletionStage<SignalRelay.Outcome> signal(SignalRelay.Signal signal) {
        return CompletableFuture.completedStage(signal).thenComposeAsync(this::onSignal, membership.loop());
    }

    private CompletionStage<SignalRelay.Outcome> onSignal(SignalRelay.Signal signal) {
        if (state.is(Phase.JOINING)
                || state.is(Phase.CLOSED)
                || !membership.pool().databaseId().equals(signal.databaseId())
                || (signal.action() == SignalRelay.Action.CANCEL_READER
                        && !membership.pool().readOnly())) {
            return CompletableFuture.completedStage(SignalRelay.Outcome.NOT_FOUND);
        }
        return switch (signal.action()) {
            case FIND -> CompletableFuture.completedStage(found(0));
            case CANCEL, CANCEL_READER -> cancel().thenApplyAsync(delivered -> found(0), membership.loop());
            case TERMINATE -> CompletableFuture.completedStage(found(terminateFrom(signal.server())));
        };
    }

    /** The owner's name always means the tenant, but the name of another role may have passed to a new one. */
    private SignalRelay.Outcome found(int backend) {
        ClientRole role = status.role();
        return new SignalRelay.Outcome(
                true, role.name(), role.isOwner() ? 0 : login.roleId().orElse(0), backend);
    }

    /**
     * Unlike a cancel request, PostgreSQL's signal also ends a function that handles all errors. So the caller sends it
     * if it can. The pin keeps the backend from other clients meanwhile, and makes the session end with it.
     *
     * @return the backend that the caller must terminate, or 0 if the session has ended here
     */
    private int terminateFrom(String callersServer) {
        ServerConnection server = state.server();
        if (state.is(Phase.ACTIVE) && server != null && server.serverId().equals(callersServer)) {
            carried.keep(PinReason.HIDDEN);
            return server.key().processId();
        }
        session.terminate();
        return 0;
    }
}
