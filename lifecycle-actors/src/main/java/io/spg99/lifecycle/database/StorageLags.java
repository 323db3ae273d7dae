package io.spg99.lifecycle.database;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.lifecycle.metrics.SlotMetrics;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Gauges of how far the Safekeepers, the snapshots and the WAL archive are behind the writers of one node. Each gauge
 * is the largest value among the awake databases, so databases add no series. It is thread-safe.
 */
public final class StorageLags {

    /**
     * The lags of one database.
     *
     * @param unarchivedSince the time of the oldest commit that object storage lacks
     * @param recovery        the estimated time of a recovery
     */
    public record Lag(long snapshotBytes, Optional<Instant> unarchivedSince, Optional<Duration> recovery) {}

    private static final String SAFEKEEPER_LAG = "spg99.safekeeper.lag.bytes";

    private final Clock clock;
    private final long walForSnapshot;
    private final DatabaseProblems problems;
    private final SlotMetrics slots = new SlotMetrics();
    private final DatabaseLoads loads;

    // Each reporter has a key of its own, because the next actor of a database may start before the last has ended.
    private final Map<Object, Lag> databases = new ConcurrentHashMap<>();
    private final Map<SafekeeperGroup, Map<Object, Map<SafekeeperId, Long>>> groups = new ConcurrentHashMap<>();

    private volatile Optional<MeterRegistry> registry = Optional.empty();

    /**
     * @param walForSnapshot the bytes of WAL after which the Pageserver makes a snapshot
     * @param problems are shared with the node's health checks
     */
    public StorageLags(Clock clock, long walForSnapshot, DatabaseProblems problems) {
        this.problems = problems;
        this.clock = clock;
        this.loads = new DatabaseLoads(clock);
        this.walForSnapshot = walForSnapshot;
    }

    public void bindTo(MeterRegistry meters) {
        slots.bindTo(meters);
        problems.bindTo(meters);
        loads.bindTo(meters);
        registry = Optional.of(meters);
        addGauges(meters, SafekeeperGroup.FIRST);
        groups.keySet().forEach(group -> addGauges(meters, group));
        Gauge.builder("spg99.snapshot.lag.bytes", this::snapshotBytes)
                .description("WAL after the newest snapshot, if the next snapshot is due")
                .register(meters);
        Gauge.builder("spg99.recovery.estimate.seconds", this::recoverySeconds)
                .description("estimated time of a recovery from the newest snapshot")
                .register(meters);
        Gauge.builder("spg99.archive.lag.seconds", this::archiveSeconds)
                .description("age of the oldest commit that is not in object storage yet")
                .register(meters);
    }

    private void addGauges(MeterRegistry meters, SafekeeperGroup group) {
        for (SafekeeperId id : SafekeeperId.ALL) {
            String name = group.qualify(id.value());
            if (meters.find(SAFEKEEPER_LAG).tag("safekeeper", name).gauge() == null) {
                Gauge.builder(SAFEKEEPER_LAG, () -> safekeeperBytes(group, id))
                        .description("WAL that this Safekeeper lacks and the two others have")
                        .tag("safekeeper", name)
                        .register(meters);
            }
        }
    }

    /** Returns the consumer of one WAL quorum's lags in bytes. An empty map removes that quorum from the gauges. */
    public Consumer<Map<SafekeeperId, Long>> quorumReporter(SafekeeperGroup group) {
        Map<Object, Map<SafekeeperId, Long>> quorums = groups.computeIfAbsent(group, first -> {
            registry.ifPresent(meters -> addGauges(meters, group));
            return new ConcurrentHashMap<>();
        });
        Object key = new Object();
        return lags -> quorums.compute(key, (same, before) -> lags.isEmpty() ? null : lags);
    }

    /** Returns the consumer of one Database actor's lag. An empty value removes that database from the gauges. */
    public Consumer<Optional<Lag>> databaseReporter() {
        Object key = new Object();
        return lag -> databases.compute(key, (same, before) -> lag.orElse(null));
    }

    public SlotMetrics slots() {
        return slots;
    }

    public DatabaseLoads loads() {
        return loads;
    }

    public DatabaseProblems problems() {
        return problems;
    }

    public long walForSnapshot() {
        return walForSnapshot;
    }

    private long safekeeperBytes(SafekeeperGroup group, SafekeeperId id) {
        return groups.getOrDefault(group, Map.of()).values().stream()
                .mapToLong(lags -> lags.getOrDefault(id, 0L))
                .max()
                .orElse(0);
    }

    private long snapshotBytes() {
        return databases.values().stream().mapToLong(Lag::snapshotBytes).max().orElse(0);
    }

    private double recoverySeconds() {
        return databases.values().stream()
                .flatMap(lag -> lag.recovery().stream())
                .mapToDouble(time -> time.toMillis() / 1000.0)
                .max()
                .orElse(0);
    }

    private double archiveSeconds() {
        return databases.values().stream()
                .flatMap(lag -> lag.unarchivedSince().stream())
                .min(Comparator.naturalOrder())
                .map(since ->
                        Math.max(0, Duration.between(since, clock.instant()).toMillis()) / 1000.0)
                .orElse(0.0);
    }
}
