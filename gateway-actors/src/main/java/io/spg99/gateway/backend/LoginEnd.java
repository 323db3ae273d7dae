package io.spg99.gateway.backend;

import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.login.TemporaryLogin;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Tells one backend which temporary login it serves, so that it ends by itself with that login, even if this Gateway
 * fails. {@code session_ending.h} describes the messages.
 */
public final class LoginEnd {

    /** The name of a startup parameter, and of a parameter that the backend sends. No client is shown it. */
    static final String PARAMETER = "spg99.login_end";

    private static final String ENDED = "ended";

    private Optional<TemporaryLogin> login;

    /** Empty if the backend takes no order, because it is dedicated or its server is of release 0.6.0. */
    private String token = "";

    private boolean ended;

    /** @param first the login that the startup packet names */
    LoginEnd(Optional<TemporaryLogin> first) {
        login = first;
    }

    /** Returns the value for the startup packet. */
    String describe() {
        return describe(login);
    }

    /** The text has the time that is left instead of the expiry, so the server's clock does not matter. */
    private static String describe(Optional<TemporaryLogin> named) {
        return named.map(known -> known.id() + " " + known.millisLeftAt(ClusterClock.now()))
                .orElse("");
    }

    /** Takes a value of {@link #PARAMETER}. */
    void reported(String value) {
        if (value.equals(ENDED)) {
            ended = true;
        } else {
            token = value;
        }
    }

    /** Whether a session with this login may use the backend without {@link #changeTo}. */
    public boolean suits(Optional<TemporaryLogin> wanted) {
        return login.equals(wanted) || token.isEmpty();
    }

    /** Whether the backend has ended because this login has. */
    public boolean hasEndedWith(Optional<TemporaryLogin> own) {
        return ended && login.equals(own);
    }

    /** @param whenDone is told whether the backend has obeyed; if not, the connection must be closed */
    public void changeTo(Optional<TemporaryLogin> wanted, ServerConnection server, Consumer<Boolean> whenDone) {
        String used = token;
        server.run("/*" + PARAMETER + " " + used + " " + describe(wanted) + "*/", result -> {
            boolean obeyed = !result.failed() && !token.equals(used);
            if (obeyed) {
                login = wanted;
            }
            whenDone.accept(obeyed);
        });
    }
}
