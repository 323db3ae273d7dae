package io.spg99.gateway.frontend;

import io.spg99.gateway.backend.ServerConnection;
import io.spg99.gateway.cancel.CancelKeys;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The messages that the Gateway itself sends to a logged-in client, and what that client has been told so far. */
final class ClientOutput {

    private final ClientConnection connection;

    private boolean loginCompleted;
    /** The client's view of the parameters that PostgreSQL reports. */
    private Map<String, String> reported = Map.of();

    private boolean waitNoticed;

    ClientOutput(ClientConnection connection) {
        this.connection = connection;
    }

    /** Whether the client has had its first ReadyForQuery. */
    boolean loginCompleted() {
        return loginCompleted;
    }

    void completeLogin(Map<String, String> parameters, long waitedNanos) {
        markLoginCompleted(waitedNanos);
        reported = parameters;
        connection.send(out -> {
            parameters.forEach((name, value) -> ServerMessages.parameterStatus(out, name, value));
            ServerMessages.readyForQuery(out, Protocol.STATUS_IDLE);
        });
    }

    void sendKey(CancelKeys.Key key) {
        connection.send(out -> ServerMessages.backendKeyData(out, key.processId(), key.secret()));
    }

    /** Completes the login of a dedicated session with its backend's own answer. */
    void completeLogin(ServerConnection dedicated, long waitedNanos) {
        markLoginCompleted(waitedNanos);
        connection.acceptNow();
        dedicated.takeLoginResponse().ifPresent(connection.channel::writeAndFlush);
    }

    private void markLoginCompleted(long waitedNanos) {
        loginCompleted = true;
        connection.gateway.metrics().checkoutWait.record(Duration.ofNanos(waitedNanos));
    }

    /** Sends the parameters whose values differ from those that the client knows. */
    void updateParameters(Map<String, String> now) {
        if (reported.equals(now)) {
            return;
        }
        connection.send(out -> now.forEach((name, value) -> {
            if (!value.equals(reported.get(name))) {
                ServerMessages.parameterStatus(out, name, value);
            }
        }));
        reported = now;
    }

    /** The backend has told the client of a parameter by itself. */
    void parametersForwarded(Map<String, String> now) {
        reported = now;
    }

    void waitBegins() {
        waitNoticed = false;
    }

    /** Sends at most one notice for each wait. */
    void noticeWaiting(@Nullable String database, String reason) {
        if (!waitNoticed) {
            waitNoticed = true;
            SqlError notice = new SqlError("00000", "database \"" + database + "\" " + reason);
            connection.send(out -> ServerMessages.notice(out, notice));
        }
    }

    void error(SqlError error) {
        connection.send(out -> ServerMessages.error(out, error));
    }

    void readyForQuery() {
        connection.send(out -> ServerMessages.readyForQuery(out, Protocol.STATUS_IDLE));
    }
}
