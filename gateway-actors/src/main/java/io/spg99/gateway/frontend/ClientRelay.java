package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.frontend.SessionState.Phase;
import io.spg99.gateway.session.RestorationStep;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.SkippedRequest;
import io.spg99.pgwire.SqlError;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves bytes between a client and the server connection that its session has, in both directions and with back
 * pressure. It never changes the session's phase: it tells its listener when the traffic calls for a change.
 */
final class ClientRelay implements ServerConnection.Receiver {

    /** The calls through which the relay asks the session for a change. */
    interface Listener {
        /** @return whether the session now has a server connection that is ready for the next request */
        boolean borrow();

        /** Whether the session is pinned to a replica that may begin no transaction now. */
        boolean waitsForReplica();

        /** The next request needs a statement of SQL's PREPARE that could not be restored before. */
        void restoreStatement(ServerConnection server, RestorationStep statement);

        /** The server has answered a request. */
        void answered();

        void transactionEnded();

        /** The open transaction has exported a snapshot. This is repeated with each answer. */
        void snapshotExported();

        /** The backend has ended between two transactions, and the session can go on with another one. */
        void backendEndedIdle();

        /** Ends the session with this error. */
        void fail(SqlError error);

        /** Ends the session without an error. The caller closes the client's channel, unless it is closed already. */
        void end();
    }

    /** All parts of a session log under one name, which operators know. */
    private static final Logger LOG = LoggerFactory.getLogger(ClientSession.class);

    static final SqlError COMMIT_UNKNOWN = new SqlError(
            "08007",
            "transaction resolution unknown: the connection was lost while a commit may have been in progress",
            "The transaction may or may not have been committed. Reconnect and check before retrying.");

    private final ClientConnection connection;
    private final Channel client;

    private final SessionState state;
    private final SessionStatus status;
    private final ClientInput input;
    private final ClientOutput output;
    private final SessionProtocol protocol;
    private final PoolMembership membership;
    private final Listener listener;

    /** A read of the client's channel is in progress. Its end flushes what was forwarded. */
    private boolean reading;

    ClientRelay(
            ClientConnection connection,
            PoolMembership membership,
            SessionState state,
            SessionStatus status,
            ClientInput input,
            ClientOutput output,
            SessionProtocol protocol,
            Listener listener) {
        this.connection = connection;
        this.state = state;
        this.status = status;
        this.input = input;
        this.output = output;
        this.protocol = protocol;
        this.listener = listener;
        client = connection.channel;
        this.membership = membership;
    }

    // ---- client to server

    /** Takes over the buffer. */
    void clientRead(ByteBuf bytes) {
        if (state.is(Phase.CLOSED) || connection.closing()) {
            bytes.release();
            return;
        }
        reading = true;
        membership.pool().traffic().receivedFromClient(bytes.readableBytes());
        membership.pool().markActive(status);
        input.append(bytes);
        proceed();
    }

    void clientReadComplete() {
        reading = false;
        flushServer();
    }

    /** Forwards what the client has sent, as far as the phase allows. */
    void proceed() {
        boolean more = true;
        while (more && !input.isEmpty()) {
            more = input.skipping() ? skip() : mayForward() && forward();
        }
        input.releaseIfConsumed();
        if (!input.isEmpty() && state.is(Phase.JOINING)) {
            return;
        }
        input.applyBackPressure(state.holdsRequests() || heldBack(), state.server());
        if (!reading) {
            flushServer();
        }
    }

    private boolean mayForward() {
        if (!state.is(Phase.IDLE) && !state.is(Phase.ACTIVE)) {
            return false;
        }
        return !heldBack();
    }

    /** Whether something other than the session's phase keeps its requests from being forwarded. */
    private boolean heldBack() {
        // A freeze also holds a listener. A session that blocks the switchover goes on, as it may end what pins it.
        boolean frozen = state.is(Phase.ACTIVE)
                && membership.pool().freeze().holdsTransactions()
                && !status.running()
                && !status.blocksSwitchover();
        // A client that does not read its answers begins no further transaction, whose answers would pile up.
        boolean unread = state.is(Phase.IDLE) && !client.isWritable();
        return frozen
                || unread
                || listener.waitsForReplica()
                || protocol.requests().blocked()
                || status.flushingNotifications();
    }

    /** @return whether another request follows the skipped one */
    private boolean skip() {
        SkippedRequest.End end = input.skip();
        if (end == SkippedRequest.End.REACHED) {
            output.readyForQuery();
        }
        return end != SkippedRequest.End.NOT_YET && input.isReadable();
    }

    /** @return whether to call again, because a server connection has been found */
    private boolean forward() {
        ClientRequests requests = protocol.requests();
        ServerConnection server = state.server();
        switch (requests.forward(Objects.requireNonNull(input.pending()), server)) {
            case DONE, BLOCKED -> {}
            case WANTS_SERVER -> {
                return listener.borrow();
            }
            case WANTS_STATEMENT -> listener.restoreStatement(Objects.requireNonNull(server), requests.unprepared());
            case TERMINATED -> client.close();
            case MALFORMED -> listener.fail(requests.error());
        }
        return false;
    }

    private void flushServer() {
        ServerConnection server = state.server();
        if (server != null && state.is(Phase.ACTIVE)) {
            server.flush();
        }
    }

    @Override
    public void backendWritable(boolean writable) {
        if (state.is(Phase.ACTIVE)) {
            client.config().setAutoRead(writable);
        }
        if (writable) {
            proceedLater();
        }
    }

    /** Writability changes in the middle of a flush, where the session is not ready for the next request. */
    private void proceedLater() {
        if (!input.isEmpty()) {
            client.eventLoop().execute(this::proceed);
        }
    }

    /** Answers a request that no server connection has seen with an error, as if it had failed while it ran. */
    void refuseQueued(SqlError error) {
        if (input.isReadable()) {
            input.beginSkipping();
            LOG.info("session {}: {} {}{}", connection.id, error.sqlState(), error.message(), connection.inDatabase);
            output.error(error);
        }
        proceed();
    }

    // ---- server to client

    void clientWritabilityChanged() {
        ServerConnection server = state.server();
        if (server != null && !state.is(Phase.ABANDONED)) {
            server.setReading(client.isWritable());
        }
        if (client.isWritable() && state.is(Phase.IDLE)) {
            proceedLater();
        }
    }

    @Override
    public void received(ByteBuf bytes) {
        ByteBuf forClient = protocol.answers().feed(bytes, client.alloc());
        if (state.is(Phase.ABANDONED)) {
            forClient.release();
            if (protocol.drained()) {
                listener.end();
            }
            return;
        }
        if (forClient.isReadable()) {
            countSent(forClient);
            client.write(forClient);
            pauseIfUnread();
        } else {
            forClient.release();
        }
        switch (protocol.answers().verdict()) {
            case GO_ON -> onAnswersForwarded();
            // The backend closes next, and that ends the session.
            case FATAL_PASSED -> {}
            case ENDED_IDLE -> {
                client.flush();
                listener.backendEndedIdle();
            }
            case COMMIT_UNKNOWN -> listener.fail(COMMIT_UNKNOWN);
            case MALFORMED -> {
                LOG.error("session {}: the backend violated the protocol{}", connection.id, connection.inDatabase);
                listener.end();
                connection.closeAfterFlush();
            }
        }
    }

    private void onAnswersForwarded() {
        if (!state.is(Phase.ACTIVE)) {
            return;
        }
        listener.answered();
        if (status.hasExportedSnapshot()) {
            listener.snapshotExported();
        }
        if (status.replicates()) {
            // A freeze may have waited for the command that has ended, or for the stream to begin.
            membership.pool().freeze().reportDraining();
        }
        if (!status.dedicated() && protocol.transactionOver()) {
            // Flush now, because the end of this read is reported to the connection's next session.
            client.flush();
            listener.transactionEnded();
        }
        if (!input.isEmpty() && !protocol.requests().blocked()) {
            proceed();
        }
    }

    @Override
    public void backendReadComplete() {
        client.flush();
    }

    @Override
    public void notified(ByteBuf notifications) {
        int at = notifications.readerIndex();
        while (at < notifications.writerIndex()) {
            int sender = at + Protocol.HEADER_BYTES;
            notifications.setInt(sender, state.shownSender(notifications.getInt(sender)));
            at += 1 + notifications.getInt(at + 1);
        }
        countSent(notifications);
        client.writeAndFlush(notifications);
        pauseIfUnread();
    }

    /** The client may have stopped reading before the session got this connection, and no event would report that. */
    private void pauseIfUnread() {
        ServerConnection server = state.server();
        if (server != null && !client.isWritable()) {
            server.setReading(false);
        }
    }

    private void countSent(ByteBuf bytes) {
        if (!connection.fromApi) {
            membership.pool().traffic().sentToClient(bytes.readableBytes());
        }
    }
}
