package io.spg99.gateway.server;

import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.client.RecentLogin;
import java.time.Instant;
import java.util.Optional;

/** Tells its database's {@link RecentLogins} what happens to one session. It runs on the session's event loop. */
final class SessionTrace {

    private final RecentRequests recent;
    private final String databaseId;
    private final ClientOrigin origin;
    private final Instant loginAt = Instant.now();

    private boolean used;

    /** Records the login. */
    SessionTrace(RecentRequests recent, String databaseId, ClientOrigin origin) {
        this.recent = recent;
        this.databaseId = databaseId;
        this.origin = origin;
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
        recent.add(databaseId, new RecentLogin(origin, loginAt, usedAt, lostAt), System.currentTimeMillis());
    }
}
