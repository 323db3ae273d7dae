package io.spg99.gateway.client;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The origins that have last logged in to one database. All methods may be called from any thread. */
final class RecentLogins {

    static final int MAX_ORIGINS = 8;

    /** The origin of the last event comes last. */
    private final LinkedHashMap<ClientOrigin, RecentLogin> logins = new LinkedHashMap<>();

    synchronized void add(RecentLogin event) {
        RecentLogin known = logins.getOrDefault(event.origin(), event);
        logins.putLast(
                event.origin(),
                new RecentLogin(
                        event.origin(),
                        later(event.loginAt(), known.loginAt()),
                        event.usedAt().or(known::usedAt),
                        event.lostAt().or(known::lostAt)));
        if (logins.size() > MAX_ORIGINS) {
            // 'spg99 each' asks for its origin after a run, however many customers have logged in meanwhile.
            Optional<ClientOrigin> oldest = Stream.concat(
                            logins.keySet().stream().filter(origin -> !origin.wakesInBackground()),
                            logins.keySet().stream())
                    .findFirst();
            oldest.ifPresent(logins::remove);
        }
    }

    private static Instant later(Instant one, Instant other) {
        return one.isAfter(other) ? one : other;
    }

    /** Returns the latest first. */
    synchronized List<RecentLogin> all() {
        return List.copyOf(logins.reversed().values());
    }
}
