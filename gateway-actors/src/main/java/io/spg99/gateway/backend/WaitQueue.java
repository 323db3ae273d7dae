package io.spg99.gateway.backend;

import io.spg99.gateway.client.ClientOrigin;
import io.spg99.pgwire.SqlError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The sessions that wait for a server connection, and the limits of their wait. The sessions of one role are served in
 * the order of their arrival. Roles take turns, so that a role that gets no connection does not block the others.
 */
final class WaitQueue {

    /** Why sessions wait. */
    enum Cause {
        WAKING("is waking up"),
        REPLICA_STARTING("is starting a read replica"),
        FROZEN("is moving"),
        PAUSED("is paused"),
        ALL_BUSY("has no free connection");

        /** Completes the notice that begins with the database's name. */
        private final String notice;

        Cause(String notice) {
            this.notice = notice;
        }
    }

    private static final SqlError WAKE_TIMEOUT = new SqlError(
            "57P03",
            "the database did not become ready in time",
            "It may still be waking up, or a restore or an upgrade may be running. Retry in a few seconds.");
    private static final SqlError FROZEN_TOO_LONG =
            new SqlError("57P03", "the database is moving to another writer", "Retry in a few seconds.");
    private static final SqlError PAUSED_TOO_LONG =
            new SqlError("57P03", "the database is paused by an administrator", "Retry in a few seconds.");

    private final PoolContext context;
    private final LinkedHashSet<PooledSession> waiting = new LinkedHashSet<>();
    /** The same sessions by {@link ClientRole#group}. The role that was served last comes last. */
    private final LinkedHashMap<String, LinkedHashSet<PooledSession>> groups = new LinkedHashMap<>();
    /** Those of them that have LISTEN channels. */
    private final Set<PooledSession> listeners = new HashSet<>();
    /** The last tick at which the database was unavailable. The wait for a free connection counts only from then. */
    private long unavailableNanos = System.nanoTime();

    WaitQueue(PoolContext context) {
        this.context = context;
    }

    /** A listener goes first, because it must listen again before another session can notify. */
    void add(PooledSession session) {
        LinkedHashSet<PooledSession> group = groups.computeIfAbsent(groupOf(session), name -> new LinkedHashSet<>());
        if (session.status().listens()) {
            waiting.addFirst(session);
            group.addFirst(session);
            listeners.add(session);
        } else {
            waiting.add(session);
            group.add(session);
        }
    }

    void remove(PooledSession session) {
        if (waiting.remove(session)) {
            listeners.remove(session);
            groups.computeIfPresent(
                    groupOf(session), (name, group) -> group.remove(session) && group.isEmpty() ? null : group);
        }
    }

    /** Removes a session that gets a connection. The other roles come first from now on. */
    void served(PooledSession session) {
        remove(session);
        LinkedHashSet<PooledSession> group = groups.get(groupOf(session));
        if (group != null) {
            groups.putLast(groupOf(session), group);
        }
    }

    private static String groupOf(PooledSession session) {
        return session.status().role().group();
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** The roles that have waiting sessions, in the order in which they are to be served. */
    List<ClientRole> roles() {
        List<ClientRole> roles = new ArrayList<>(groups.size());
        groups.values().forEach(group -> roles.add(group.getFirst().status().role()));
        return roles;
    }

    int sizeOf(ClientRole role) {
        Set<PooledSession> group = groups.get(role.group());
        return group == null ? 0 : group.size();
    }

    @Nullable
    PooledSession firstOf(ClientRole role) {
        LinkedHashSet<PooledSession> group = groups.get(role.group());
        return group == null ? null : group.getFirst();
    }

    /** Whether a session of these roles waits to listen again. */
    boolean hasListener(Predicate<ClientRole> roles) {
        return !listeners.isEmpty()
                && listeners.stream()
                        .anyMatch(session -> roles.test(session.status().role()));
    }

    List<PooledSession> snapshot() {
        return List.copyOf(waiting);
    }

    /** The sessions of this role that wait for a shared connection, and not for one of their own. */
    List<PooledSession> sharing(ClientRole role) {
        Set<PooledSession> group = groups.get(role.group());
        return group == null
                ? List.of()
                : group.stream()
                        .filter(session -> !session.status().dedicated())
                        .toList();
    }

    /** Whether a sleeping database must wake for any of these sessions. */
    boolean wakesDatabase() {
        return waiting.stream().anyMatch(session -> session.status().wakesDatabase());
    }

    /** Returns the first of the sessions for which a sleeping database must wake. Customers come first. */
    Optional<ClientOrigin> firstWaker() {
        return waiting.stream()
                .map(PooledSession::status)
                .filter(SessionView::wakesDatabase)
                .map(SessionView::origin)
                .min(Comparator.comparing(ClientOrigin::wakesInBackground));
    }

    long longestWaitNanos() {
        return waiting.stream()
                .mapToLong(session -> session.status().waitedNanos())
                .max()
                .orElse(0);
    }

    /** How many sessions of these roles at the head of the queue have waited for longer than this. */
    int countLongerThan(Duration delay, Predicate<ClientRole> roles) {
        return (int) waiting.stream()
                .takeWhile(session -> session.status().waitedNanos() > delay.toNanos())
                .filter(session -> roles.test(session.status().role()))
                .count();
    }

    /**
     * Sends a notice to sessions that have waited for a while, and ends those that have waited for too long.
     *
     * @param loginError gives the error if logins at the server do not end. The lease may then come and go.
     * @param allBusy gives the error for the cause ALL_BUSY
     * @param loginNotice gives the notice if a login at the server has been running for that long
     */
    void expire(
            long nowNanos,
            Cause cause,
            Supplier<Optional<SqlError>> loginError,
            Supplier<SqlError> allBusy,
            Function<Duration, Optional<String>> loginNotice) {
        Duration notice = context.gateway().settings().times().wakeNotice();
        Duration limit = limit(cause);
        boolean available = cause == Cause.ALL_BUSY;
        if (!available) {
            unavailableNanos = nowNanos;
        }
        List<PooledSession> late = new ArrayList<>();
        for (PooledSession session : waiting) {
            long total = session.status().waitedNanos();
            long waited = available ? Math.min(total, nowNanos - unavailableNanos) : total;
            if (waited >= limit.toNanos()) {
                late.add(session);
            } else if (waited >= notice.toNanos()) {
                Optional<String> slowLogin = available ? loginNotice.apply(notice.dividedBy(2)) : Optional.empty();
                session.noticeWaiting(slowLogin.orElse(cause.notice));
            } else {
                break;
            }
        }
        if (!late.isEmpty()) {
            SqlError error = switch (cause) {
                case WAKING, REPLICA_STARTING -> loginError.get().orElse(WAKE_TIMEOUT);
                case FROZEN -> FROZEN_TOO_LONG;
                case PAUSED -> PAUSED_TOO_LONG;
                case ALL_BUSY -> loginError.get().orElseGet(allBusy);
            };
            context.gateway().metrics().checkoutTimeouts.increment(late.size());
            late.forEach(session -> session.fail(error));
        }
    }

    private Duration limit(Cause cause) {
        return switch (cause) {
            case WAKING, REPLICA_STARTING ->
                context.gateway().settings().times().wake();
            case FROZEN, PAUSED -> context.limits().freezeTimeout();
            case ALL_BUSY -> context.limits().checkoutTimeout();
        };
    }
}
