package io.spg99.client.each;

import io.spg99.client.api.Api;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.Watch;
import io.spg99.client.command.connect.Dsn;
import io.spg99.client.command.connect.LimitedKey;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.Progress;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** The requests of {@code spg99 each} about one database. They wait for a platform that is restarting. */
final class EachAccess {

    static final Duration PAUSE = Duration.ofMillis(250);

    private static final Duration OUTAGE_LIMIT = Duration.ofMinutes(1);

    /** A log line needs some time to get from the server to the catalog. */
    private static final Duration LOG_DELAY = Duration.ofSeconds(3);

    /** No work begins in the last seconds of a limited key, however fast the earlier work was. */
    private static final Duration LEAST_TIME_LEFT = Duration.ofSeconds(10);

    private static final int TOO_MANY_REQUESTS = 429;

    private static final String NOW = "SELECT pg_catalog.to_char(pg_catalog.timezone('UTC',"
            + " pg_catalog.clock_timestamp()), 'YYYY-MM-DD\"T\"HH24:MI:SS.US\"Z\"') AS now";

    private final Call call;
    private final Progress progress;

    /** Whether the server has refused to let a database sleep early, as it then does for all. */
    private final AtomicBoolean staysAwake = new AtomicBoolean();

    private final AtomicLong longestWorkNanos = new AtomicLong();

    private boolean knowsKey;
    private Optional<LimitedKey> limitedKey = Optional.empty();

    EachAccess(Call call, Progress progress) {
        this.call = call;
        this.progress = progress;
    }

    /** Repeats a harmless request while the platform is unavailable. */
    <T> T patiently(Supplier<T> request) {
        long end = System.nanoTime()
                + Collections.min(List.of(OUTAGE_LIMIT, call.patience())).toNanos();
        while (true) {
            try {
                return request.get();
            } catch (Failure e) {
                if (!e.isTemporary() || call.isInterrupted() || System.nanoTime() - end > 0) {
                    throw e;
                }
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    /** Gives the work the database's present name and fields, unless it was deleted since it was listed. */
    EachResult ifExists(Selected database, BiFunction<DatabaseName, Json, EachResult> work) {
        requireTimeLeft();
        Optional<Json> found = Watch.until(
                        call,
                        database.name().toString(),
                        Json.NULL,
                        () -> find(database),
                        now -> now.filter(EachAccess::isBeingCreated).isEmpty())
                .filter(now -> !now.text("state").equals("deleting"));
        if (found.isEmpty()) {
            return EachResult.of(database, Status.DELETED);
        }
        if (!found.get().isNull("import")) {
            return EachResult.failed(database, "its import is unfinished");
        }
        long began = System.nanoTime();
        EachResult result = work.apply(Selected.of(found.get()).name(), found.get());
        longestWorkNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
        return result;
    }

    /** The key's expiry would end a run's sessions, and leave a migration half done. */
    private void requireTimeLeft() {
        Duration needed = LEAST_TIME_LEFT.plusNanos(2 * longestWorkNanos.get());
        limitedKey().filter(key -> key.endsWithin(needed)).ifPresent(key -> {
            throw Failure.notAllowed("not begun, because the API key expires at %s: continue with a new key"
                    .formatted(key.expiresAt().orElseThrow()));
        });
    }

    private synchronized Optional<LimitedKey> limitedKey() {
        if (!knowsKey) {
            limitedKey = patiently(() -> LimitedKey.of(call.api()));
            knowsKey = true;
        }
        return limitedKey;
    }

    /** Returns the tenant's user, with its password if the key sees that. */
    EachLogins tenantLogin(DatabaseName database) {
        boolean limited = limitedKey().isPresent();
        return patiently(() -> limited
                ? new EachLogins(
                        call.api()
                                .get(Api.path("v2", "tenants", database.tenant()))
                                .text("pg_user"),
                        List.of())
                : EachLogins.of(Dsn.ofTenant(call, database)));
    }

    /** Asks the database itself, which does not wake it. */
    Optional<Json> find(Selected database) {
        return patiently(() -> find(database.path()));
    }

    /** A proxy can answer 404 while the platform is away, and that must not count as a deletion. */
    private Optional<Json> find(String path) {
        Api.Answer answer = call.api().send("GET", path, "");
        if (answer.good()) {
            return Optional.of(Json.parse(answer.text()));
        }
        if (answer.isError("NotFound")) {
            return Optional.empty();
        }
        throw answer.status() == HttpURLConnection.HTTP_NOT_FOUND
                ? Failure.unavailable(call.serverUrl() + " answered 404, but not with an SPG99 response")
                : call.api().failure(path, answer);
    }

    private static boolean isBeingCreated(Json database) {
        return database.text("state").equals("creating") && database.isNull("import");
    }

    Dsn dsn(DatabaseName name) {
        return patiently(() -> Dsn.ofOwn(call, name));
    }

    /**
     * Wakes the database, and returns the time of the clock that dates its commits. The API's time has only whole
     * seconds, so a restore to it would keep a part of the run, or lose earlier commits.
     */
    Instant now(DatabaseName name) {
        Json answer = whenThereIsRoom(
                "POST", name.path() + "/sql", Json.object().with("query", NOW).line());
        return Instant.parse(answer.items("rows").getFirst().text("now"));
    }

    /** Repeats a harmless request, also while the server has too many of its kind. */
    Json whenThereIsRoom(String method, String path, String body) {
        return patiently(() -> {
            Api.Answer answer = call.api().send(method, path, body);
            if (answer.status() == TOO_MANY_REQUESTS) {
                throw Failure.unavailable(answer.json().text("message"));
            }
            if (!answer.good()) {
                throw call.api().failure(path, answer);
            }
            return answer.json();
        });
    }

    EachSessions sessions(DatabaseName name) {
        return new EachSessions(call.api().get(name.path() + "/clients?limit=1").get("recent_logins"));
    }

    /**
     * Returns the first line of the newest error in the database's log.
     *
     * @param since a time of the database's clock, or empty for the whole log
     */
    Optional<String> lastError(DatabaseName name, String since) {
        long end = System.nanoTime() + LOG_DELAY.toNanos();
        try {
            while (true) {
                Json page = call.api().get(Api.query(name.path() + "/logs", "since", since));
                Optional<String> error = page.items("items").stream()
                        .filter(line -> line.text("severity").equals("ERROR"))
                        .max(Comparator.comparingDouble(line -> line.number("id")))
                        .flatMap(line -> line.text("message").lines().findFirst());
                if (error.isPresent() || !page.has("items") || call.isInterrupted() || System.nanoTime() - end > 0) {
                    return error;
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        } catch (Failure e) {
            return Optional.empty();
        }
    }

    /** Does work that wakes a database, and then lets that sleep early if it was asleep before. */
    EachResult waking(DatabaseName name, Json before, Supplier<EachResult> work) {
        boolean wakes = List.of("stopped", "stopping").contains(before.text("state"));
        try {
            return work.get();
        } catch (Failure e) {
            // A key that is refused has woken nothing.
            wakes &= e.exitCode() != Failure.NOT_ALLOWED;
            throw e;
        } finally {
            if (wakes) {
                letSleep(name);
            }
        }
    }

    /** A stop would end the transactions of a customer who has connected meanwhile. */
    void letSleep(DatabaseName name) {
        if (staysAwake.get()) {
            return;
        }
        try {
            Api.Answer answer = call.api().send("POST", name.path() + "/sleep-if-unused", "");
            if (answer.status() == HttpURLConnection.HTTP_FORBIDDEN && !staysAwake.getAndSet(true)) {
                progress.say("The databases stay awake for their idle timeout, because the API key lacks can_scale.");
            }
        } catch (Failure e) {
            // The database then sleeps after its idle timeout.
        }
    }
}
