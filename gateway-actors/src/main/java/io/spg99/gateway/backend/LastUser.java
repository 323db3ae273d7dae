package io.spg99.gateway.backend;

import io.spg99.gateway.session.SessionSettings;
import io.spg99.pgwire.InternalQuery;
import java.util.function.Consumer;

/**
 * Remembers which session has last used one server connection. When that session leaves the pool, {@code
 * pg_stat_activity} still shows its application_name, until the name is cleared or another session takes over.
 */
final class LastUser {

    /** The number of the session. It is zero until the first use. */
    private long number;

    private boolean staleName;
    private boolean clearingName;

    /** @return whether a different session has used the connection before this one */
    boolean become(long sessionNumber) {
        boolean afterAnother = number != 0 && number != sessionNumber;
        number = sessionNumber;
        staleName = false;
        return afterAnother;
    }

    /**
     * @param onServer the settings that the backend has now
     * @return whether the backend shows the application_name of a session that has left
     */
    boolean sessionLeft(long sessionNumber, SessionSettings onServer) {
        staleName |= number == sessionNumber
                && onServer.get(SessionSettings.APPLICATION_NAME).isPresent();
        return staleName;
    }

    boolean hasStaleName() {
        return staleName;
    }

    boolean isClearingName() {
        return clearingName;
    }

    void clearName(ServerConnection server, Consumer<InternalQuery.Result> whenDone) {
        staleName = false;
        clearingName = true;
        server.run(
                "SELECT "
                        + SessionSettings.NONE
                                .restored(SessionSettings.APPLICATION_NAME)
                                .call(),
                result -> {
                    clearingName = false;
                    whenDone.accept(result);
                });
    }
}
