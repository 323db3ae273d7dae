package io.spg99.gateway.backend;

import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.LeaseHolder;
import java.util.Set;

/** Tells the database how much a pool is used, from which the database decides when to sleep and when to scale. */
final class PoolActivity {

    private final PoolContext context;
    private final LeaseHolder holder;
    private final Set<PooledSession> sessions;

    /** Sessions that count as activity. */
    private int counted;
    /** Sessions that have waited for a free connection for longer than the reserve delay. */
    private int queued;
    /** Counted sessions that do not keep the database awake; zero unless the pool is quiet. */
    private int allowingSleep;
    /** No client has asked for anything for a whole tick. */
    private boolean quiet;

    private boolean activeSinceTick;

    /** @param sessions a read-only view of the pool's sessions */
    PoolActivity(PoolContext context, LeaseHolder holder, Set<PooledSession> sessions) {
        this.context = context;
        this.holder = holder;
        this.sessions = sessions;
    }

    int counted() {
        return counted;
    }

    void joined(SessionView session) {
        markActive(session);
        if (session.counted()) {
            counted++;
            report();
        }
    }

    void left(SessionView session) {
        if (session.counted()) {
            counted--;
            allowingSleep = Math.min(allowingSleep, counted);
            report();
        }
    }

    /** A client has asked for something. */
    void markActive(SessionView session) {
        activeSinceTick = true;
        noteRequest(session);
        if (quiet) {
            quiet = false;
            allowingSleep = 0;
            report();
        }
    }

    private void noteRequest(SessionView session) {
        long now = System.currentTimeMillis();
        if (session.noteRequest(now) && session.counted()) {
            context.pools().recentRequests().add(context.databaseId(), session.origin(), now);
        }
    }

    void updateQueued(int now) {
        if (now != queued) {
            queued = now;
            report();
        }
    }

    /** Called at every tick. An idle session keeps the database awake only if it holds state that would be lost. */
    void checkQuiet() {
        boolean silent = !activeSinceTick;
        activeSinceTick = false;
        if (silent && !quiet && sessions.stream().map(PooledSession::status).noneMatch(SessionView::running)) {
            quiet = true;
            allowingSleep = (int) sessions.stream()
                    .map(PooledSession::status)
                    .filter(session -> session.counted() && session.allowsSleep())
                    .count();
            report();
        }
    }

    void report() {
        context.tell(new GatewayRegistry.Count(context.databaseId(), holder, counted, queued, allowingSleep));
    }
}
