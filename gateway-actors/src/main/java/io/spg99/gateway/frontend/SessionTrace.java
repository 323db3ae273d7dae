package io.spg99.gateway.frontend;

import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.client.RecentLogin;
import io.spg99.gateway.client.RecentRequests;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tells its database's {@link RecentRequests} what happens to one session. It runs on the session's event loop. */
final class SessionTrace {

    private record Login(String databaseId, ClientOrigin origin, Instant at) {}

    private final RecentRequests recent;

    /** It is null until the session has joined its pool, and nothing is recorded until then. */
    private @Nullable Login login;

    private boolean used;

    SessionTrace(RecentRequests recent) {
        this.recent = recent;
    }

    void loggedIn(String databaseId, ClientOrigin origin) {
        login = new Login(databaseId, origin, Instant.now());
        record(Optional.empty(), Optional.empty());
    }

    /** Only the first call takes a lock. */
    void answered() {
        if (!used) {
            used = true;
            record(Optional.of(Instant.now()), Optional.empty());
        }
    }

    void lost() {
        record(Optional.empty(), Optional.of(Instant.now()));
    }

    private void record(Optional<Instant> usedAt, Optional<Instant> lostAt) {
        if (login != null) {
            RecentLogin event = new RecentLogin(login.origin(), login.at(), usedAt, lostAt);
            recent.add(login.databaseId(), event, System.currentTimeMillis());
        }
    }
}
