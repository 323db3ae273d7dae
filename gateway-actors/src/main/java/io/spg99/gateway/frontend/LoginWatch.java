package io.spg99.gateway.frontend;

import static java.util.stream.Collectors.toSet;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.spg99.base.time.ClusterClock;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the sessions of a {@link TemporaryLogin} when it expires or is revoked. An expiry needs only a timer, so it also
 * works while the catalog is away. For revocations, one question covers all sessions, and none is asked while there is
 * no such session. The servers stop the statements themselves. Any thread may call the methods.
 */
final class LoginWatch {

    private static final Logger LOG = LoggerFactory.getLogger(LoginWatch.class);

    /** With one lost answer, a revocation still takes less than the promised 10 seconds. */
    private static final Duration PAUSE = Duration.ofSeconds(2);

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(4);

    static final String HINT = "Get a new login with 'spg99 dsn'.";

    private static final SqlError EXPIRED =
            new SqlError("57P01", "terminating connection because its login has expired", HINT);
    private static final SqlError REVOKED =
            new SqlError("57P01", "terminating connection because its login was revoked", HINT);

    /** A session with a temporary login. */
    interface Session {
        /** Ends the session and its running statement with this error. It is called on the session's event loop. */
        void terminate(SqlError error);
    }

    private record Watched(TemporaryLogin login, EventExecutor loop, Future<?> expiry) {}

    private final TenantDirectory directory;
    private final EventExecutor timer;
    private final Map<Session, Watched> sessions = new ConcurrentHashMap<>();

    /** Whether a question is scheduled or has no answer yet. */
    private final AtomicBoolean asking = new AtomicBoolean();

    /** Whether the last question has failed. An outage is logged once. */
    private final AtomicBoolean failing = new AtomicBoolean();

    LoginWatch(TenantDirectory directory, EventExecutor timer) {
        this.directory = directory;
        this.timer = timer;
    }

    /** Returns the usual error of a session that ends. If the cause is the end of its login, the error also says so. */
    static SqlError withCause(SqlError usual, SqlError cause) {
        return cause.equals(EXPIRED) || cause.equals(REVOKED)
                ? new SqlError(usual.sqlState(), usual.message() + "; " + cause.message(), usual.hint() + " " + HINT)
                : usual;
    }

    /** Returns the error for the sessions of a login that has ended. */
    static SqlError errorFor(TemporaryLogin ended) {
        return ended.hasExpiredAt(ClusterClock.now()) ? EXPIRED : REVOKED;
    }

    /** @param loop the session's event loop, on which this is called */
    void add(Session session, TemporaryLogin login, EventExecutor loop) {
        Future<?> expiry = loop.schedule(
                () -> session.terminate(EXPIRED), login.millisLeftAt(ClusterClock.now()), TimeUnit.MILLISECONDS);
        sessions.put(session, new Watched(login, loop, expiry));
        askLater();
    }

    void remove(Session session) {
        Watched watched = sessions.remove(session);
        if (watched != null) {
            watched.expiry().cancel(false);
        }
    }

    int size() {
        return sessions.size();
    }

    private void askLater() {
        if (!sessions.isEmpty() && !timer.isShuttingDown() && asking.compareAndSet(false, true)) {
            var _ = timer.schedule(this::ask, PAUSE.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void ask() {
        Set<String> asked =
                sessions.values().stream().map(watched -> watched.login().id()).collect(toSet());
        var _ = CompletableFuture.completedFuture(asked)
                .thenCompose(directory::validLogins)
                .thenAccept(valid -> endInvalid(asked, valid))
                // The limit applies to a copy, so a late answer of an overloaded catalog still ends the sessions.
                .copy()
                .orTimeout(ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((ended, failure) -> {
                    asking.set(false);
                    askLater();
                    boolean failedBefore = failing.getAndSet(failure != null);
                    if (failure != null && !failedBefore) {
                        LOG.warn("cannot check for revoked logins, will retry: reason={}", failure.toString());
                    }
                });
    }

    private void endInvalid(Set<String> asked, Set<String> valid) {
        sessions.forEach((session, watched) -> {
            TemporaryLogin login = watched.login();
            if (asked.contains(login.id()) && !valid.contains(login.id())) {
                watched.loop().execute(() -> session.terminate(errorFor(login)));
            }
        });
    }
}
