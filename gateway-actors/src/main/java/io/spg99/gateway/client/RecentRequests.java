package io.spg99.gateway.client;

import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Remembers who has last sent requests to each database, and how often. It counts by origin and outlives the pools,
 * because a job that keeps a database awake often connects anew each time. All methods may be called from any thread.
 */
public final class RecentRequests {

    /** A session reports at most one request in this time, which keeps locks off the path of most statements. */
    public static final long RESOLUTION_MILLIS = 250;

    static final int MAX_ORIGINS = 8;

    /** With {@link #MAX_ORIGINS}, this limits the memory to about 30 MB. Most databases have one or two origins. */
    static final int MAX_DATABASES = 5_000;

    /** Requests with a shorter pause between them belong to one burst, such as the login and the statements of a job. */
    private static final long PAUSE_MILLIS = 750;

    /** A shorter burst is never taken for continuous use. */
    private static final long CONTINUOUS_MILLIS = 2_000;

    /**
     * The requests of one origin, in milliseconds.
     *
     * @param previous the burst before the present one
     * @param earlier the one before that
     */
    private record Bursts(long began, long last, Cycle previous, Cycle earlier) {

        Bursts with(long now) {
            return now - last < PAUSE_MILLIS
                    ? new Bursts(began, now, previous, earlier)
                    : new Bursts(now, now, new Cycle(last - began, now - last), previous);
        }

        /** One cycle shows no repetition yet. Continuous use counts as one second, also with some short pauses. */
        Optional<Long> intervalSeconds() {
            long busy = last - began + previous.burst() + earlier.burst();
            long silent = previous.pause() + earlier.pause();
            if (busy > Math.max(silent, CONTINUOUS_MILLIS)) {
                return Optional.of(1L);
            }
            return earlier.equals(Cycle.NONE)
                    ? Optional.empty()
                    : Optional.of(Math.max(1, Math.round((previous.length() + earlier.length()) / 2000.0)));
        }
    }

    /** The length of a burst, and of the pause after it. */
    private record Cycle(long burst, long pause) {

        static final Cycle NONE = new Cycle(0, 0);

        long length() {
            return burst + pause;
        }
    }

    private static final class Origins {

        /** The origin of the last request comes last. */
        private final LinkedHashMap<ClientOrigin, Bursts> bursts = new LinkedHashMap<>();

        private final RecentLogins logins = new RecentLogins();

        /** Zero until the first request or login is added. */
        private volatile long last;

        synchronized void add(ClientOrigin origin, long now) {
            Bursts before = bursts.get(origin);
            bursts.putLast(origin, before == null ? new Bursts(now, now, Cycle.NONE, Cycle.NONE) : before.with(now));
            if (bursts.size() > MAX_ORIGINS) {
                bursts.pollFirstEntry();
            }
            last = now;
        }

        synchronized List<AwakeCause> since(long millis) {
            return bursts.reversed().entrySet().stream()
                    .filter(entry -> entry.getValue().last() > millis)
                    .map(entry -> new AwakeCause(
                            AwakeCause.RECENT_STATEMENT,
                            entry.getKey(),
                            Optional.empty(),
                            Instant.ofEpochMilli(entry.getValue().last()),
                            entry.getValue().intervalSeconds()))
                    .toList();
        }
    }

    private final Map<String, Origins> databases = new ConcurrentHashMap<>();

    private final int instance = ThreadLocalRandom.current().nextInt();

    /** Identifies this instance, which differs between Gateways and after a restart. */
    public int instance() {
        return instance;
    }

    public void add(String databaseId, ClientOrigin origin, long nowMillis) {
        databases.computeIfAbsent(databaseId, id -> new Origins()).add(origin, nowMillis);
        limitDatabases();
    }

    public void add(String databaseId, RecentLogin event, long nowMillis) {
        Origins origins = databases.computeIfAbsent(databaseId, id -> new Origins());
        origins.logins.add(event);
        origins.last = nowMillis;
        limitDatabases();
    }

    public List<RecentLogin> logins(String databaseId) {
        Origins origins = databases.get(databaseId);
        return origins == null ? List.of() : origins.logins.all();
    }

    private void limitDatabases() {
        if (databases.size() > MAX_DATABASES) {
            databases.entrySet().stream()
                    .min(Comparator.comparingLong(entry -> entry.getValue().last))
                    .ifPresent(oldest -> databases.remove(oldest.getKey()));
        }
    }

    /** A Gateway without a lease does not hear that a database sleeps or is deleted. */
    public void forgetSilentSince(long millis) {
        databases.values().removeIf(origins -> origins.last < millis && origins.last != 0);
    }

    /** Returns the origins that have sent a request after this time, the latest first. */
    public List<AwakeCause> since(String databaseId, long millis) {
        Origins origins = databases.get(databaseId);
        return origins == null ? List.of() : origins.since(millis);
    }
}
