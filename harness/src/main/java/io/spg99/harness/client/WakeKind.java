package io.spg99.harness.client;

import io.spg99.harness.process.ChildProcess;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;

/** Whether a wake has used the directory that its node had kept. The metrics of a platform with one node tell that. */
public enum WakeKind {
    WARM,
    COLD;

    private static final Duration POLL = Duration.ofMillis(20);

    /** Something that wakes one database, while no other one wakes. */
    @FunctionalInterface
    public interface Wake {
        void run() throws Exception;
    }

    /** Returns how many wakes of this kind the node has counted. */
    public long count(ApiClient api) {
        return (long) new Metrics(api.text("/metrics")).sum("spg99_wakes_total", "cache=" + this);
    }

    /**
     * Puts a database to sleep so that its next wake is of this kind. A stop on request discards the directory. An idle
     * sleep keeps it, and may put off its snapshot.
     */
    public void sleep(ApiClient api, String tenant, String database) {
        if (this == COLD) {
            api.stop(tenant, database);
            return;
        }
        String path = "/v2/tenants/" + tenant + "/dbs/" + database;
        String usual = api.database(tenant, database).path("idle_timeout").asText();
        setIdleTimeout(api, path, "1s");
        api.awaitDatabase(
                tenant,
                database,
                ChildProcess.STOP_LIMIT,
                json -> json.path("state").asText().equals("stopped"));
        setIdleTimeout(api, path, usual);
    }

    private static void setIdleTimeout(ApiClient api, String path, String timeout) {
        ApiClient.Answer answer = api.call("PATCH", path, "{\"idle_timeout\": \"%s\"}".formatted(timeout));
        if (answer.status() != 200) {
            throw new IllegalStateException("the idle timeout was refused: " + answer);
        }
    }

    /** Runs the wake, and returns its kind. The node may count a wake a moment after its client has an answer. */
    public static WakeKind of(ApiClient api, Wake wake) throws Exception {
        long warm = WARM.count(api);
        long cold = COLD.count(api);
        wake.run();
        Instant limit = Instant.now().plus(ChildProcess.START_LIMIT);
        while (Instant.now().isBefore(limit)) {
            if (COLD.count(api) > cold) {
                return COLD;
            }
            if (WARM.count(api) > warm) {
                return WARM;
            }
            Thread.sleep(POLL);
        }
        throw new IllegalStateException("the node has counted no wake");
    }

    /** Runs a measurement with one wake, and fails unless that is of this kind. */
    public <T> T expect(ApiClient api, Callable<T> measurement) throws Exception {
        AtomicReference<T> result = new AtomicReference<>();
        WakeKind kind = of(api, () -> result.set(measurement.call()));
        if (kind != this) {
            throw new IllegalStateException("a wake was of the wrong kind: expected=" + this + " actual=" + kind);
        }
        return Objects.requireNonNull(result.get());
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
