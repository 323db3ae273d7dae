package io.spg99.gateway.backend;

import io.netty.buffer.ByteBuf;
import io.spg99.gateway.cancel.SignalRelay;
import io.spg99.gateway.cancel.SignalRelay.Action;
import io.spg99.gateway.lease.Lease;
import io.spg99.pgwire.SqlError;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A backend's question about a client's process ID, which was passed to {@code pg_cancel_backend} or
 * {@code pg_terminate_backend}. The answer travels in a login of its own, as {@code session_signals.h} describes.
 */
final class SignalQuestion implements BackendConnection.Listener {

    /** The parameter that has the question. No client is shown it. */
    static final String PARAMETER = "spg99.signal";

    /** The startup parameter that lets a backend ask. */
    static final String WANTED = "spg99.signals";

    private static final Logger LOG = LoggerFactory.getLogger(SignalQuestion.class);

    private static final Pattern QUESTION =
            Pattern.compile("([0-9]{1,20}) (find|cancel|cancel_reader|terminate) ([0-9]{1,10})");

    /** The library has the same numbers. */
    private static final int GATEWAY_SILENT = 0;

    private static final int CLIENT_UNKNOWN = 1;
    private static final int CLIENT_FOUND = 2;

    private static final String TOO_MANY_CONNECTIONS = "53300";

    /** Other answers may have taken the server's last free processes, each for a few milliseconds. */
    private static final int RETRY_MILLIS = 50;

    private static final int TRIES = 100;

    private final PoolContext pool;
    private final Lease lease;
    private final Map<String, String> login;

    private @Nullable BackendConnection connection;
    private int triesLeft = TRIES;

    private SignalQuestion(PoolContext pool, ServerConnection asker, String answer) {
        this.pool = pool;
        lease = asker.lease();
        login = pool.loginAs(asker.role().name());
        login.put("options", answer);
    }

    static void answer(PoolContext pool, ServerConnection asker, String text) {
        Matcher question = QUESTION.matcher(text);
        if (!question.matches()) {
            return;
        }
        Action action = Action.valueOf(question.group(2).toUpperCase(Locale.ROOT));
        String prefix = "spg99.answer " + question.group(1) + " ";
        if (action == Action.CANCEL_READER && !pool.readOnly()) {
            new SignalQuestion(pool, asker, prefix + CLIENT_UNKNOWN + " 0").send();
            return;
        }
        pool.gateway()
                .cancels()
                .signal(new SignalRelay.Signal(
                        action, Integer.parseInt(question.group(3)), pool.databaseId(), asker.serverId()))
                .thenApply(outcome -> describe(action, outcome))
                .exceptionally(failure -> GATEWAY_SILENT + " 0")
                .thenAcceptAsync(answer -> new SignalQuestion(pool, asker, prefix + answer).send(), pool.loop());
    }

    private static String describe(Action action, SignalRelay.Outcome outcome) {
        if (!outcome.found()) {
            return CLIENT_UNKNOWN + " 0";
        }
        return CLIENT_FOUND + " "
                + (action == Action.FIND ? outcome.roleId() + " " + outcome.role() : outcome.backend());
    }

    private void send() {
        connection = BackendConnection.connect(pool.gateway(), lease, login, pool.loop(), this);
    }

    /** The library also refuses the login when it has taken the answer. */
    @Override
    public void refused(SqlError error) {
        if (error.sqlState().equals(TOO_MANY_CONNECTIONS) && --triesLeft > 0) {
            pool.loop().schedule(this::send, RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    @Override
    public void failed(String reason) {
        LOG.info("database {}: cannot answer a backend's question about a process ID, {}", pool.databaseId(), reason);
    }

    @Override
    public void loggedIn(ByteBuf forClient) {
        forClient.release();
        if (connection != null) {
            connection.terminate();
        }
    }

    @Override
    public void received(ByteBuf bytes) {
        bytes.release();
    }

    @Override
    public void readComplete() {}

    @Override
    public void writabilityChanged(boolean writable) {}

    @Override
    public void closed() {}
}
