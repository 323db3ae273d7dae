package io.spg99.lifecycle.database;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.view.CurrentLoad;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/**
 * The load of the awake databases whose actors run on one node. Gauges name the few largest users of each resource, so
 * the number of series does not grow with the databases. It is thread-safe, and needs no catalog.
 */
public final class DatabaseLoads {

    /** How often {@link #rank} is to be called. */
    public static final Duration RANK_INTERVAL = Duration.ofSeconds(5);

    static final int MOST_NAMED = 5;

    /** An idle writer reports every 10 seconds. The load of one that has stopped reporting is unknown. */
    private static final Duration LIFETIME = Duration.ofSeconds(30);

    /**
     * @param node the node that runs the writer
     */
    private record Entry(String databaseId, String node, CurrentLoad load, Instant at) {

        boolean isCurrent(Instant now) {
            return Duration.between(at, now).abs().compareTo(LIFETIME) < 0;
        }
    }

    private final Clock clock;

    // Each reporter is a key of its own, because the next actor of a database may start before the last has ended.
    private final Map<Reporter, Entry> entries = new ConcurrentHashMap<>();

    private volatile List<Ranking> rankings = List.of();

    public DatabaseLoads(Clock clock) {
        this.clock = clock;
    }

    void bindTo(MeterRegistry meters) {
        Gauge.builder("spg99.held.back.databases", this::countHeldBack)
                .description("awake databases that get less than they want")
                .register(meters);
        rankings = List.of(
                new Ranking(
                        MultiGauge.builder("spg99.database.cpu.used")
                                .description("CPUs that one of the busiest databases uses")
                                .register(meters),
                        CurrentLoad::cpus),
                new Ranking(
                        MultiGauge.builder("spg99.database.wal.bytes.per.second")
                                .description("WAL that one of the fastest writers writes")
                                .register(meters),
                        CurrentLoad::walBytesPerSecond),
                new Ranking(
                        MultiGauge.builder("spg99.database.memory.bytes")
                                .description("memory of one of the databases that use most")
                                .register(meters),
                        CurrentLoad::memoryBytes),
                new Ranking(
                        MultiGauge.builder("spg99.database.local.disk.bytes")
                                .description("local disk of one of the databases that use most")
                                .register(meters),
                        CurrentLoad::localDiskBytes),
                new Ranking(
                        MultiGauge.builder("spg99.database.held.back")
                                .description("1 for a database that gets less than it wants")
                                .register(meters),
                        load -> load.heldBack().isPresent() ? 1 : 0));
    }

    /** Chooses the databases that the gauges name, and removes the series of all others. */
    public synchronized void rank() {
        List<Entry> all = current();
        rankings.forEach(ranking -> ranking.show(all));
    }

    private List<Entry> current() {
        Instant now = clock.instant();
        return entries.values().stream().filter(entry -> entry.isCurrent(now)).toList();
    }

    private long countHeldBack() {
        return current().stream()
                .filter(entry -> entry.load().heldBack().isPresent())
                .count();
    }

    public Reporter reporter(String databaseId) {
        return new Reporter(databaseId);
    }

    /** One gauge. A series that stays is never registered again, so no scrape misses it. */
    private static final class Ranking {

        private final MultiGauge gauge;
        private final ToDoubleFunction<Entry> figure;
        private volatile Map<Tags, Double> shown = Map.of();

        Ranking(MultiGauge gauge, ToDoubleFunction<CurrentLoad> figure) {
            this.gauge = gauge;
            this.figure = entry -> figure.applyAsDouble(entry.load());
        }

        /** Equal figures are ordered by ID, so that an alert keeps its series. */
        void show(List<Entry> all) {
            shown = all.stream()
                    .filter(entry -> figure.applyAsDouble(entry) > 0)
                    .sorted(Comparator.comparingDouble(figure).reversed().thenComparing(Entry::databaseId))
                    .limit(MOST_NAMED)
                    .collect(Collectors.toMap(
                            entry -> Tags.of("database", entry.databaseId(), "node", entry.node()),
                            figure::applyAsDouble,
                            Math::max));
            gauge.register(shown.keySet().stream()
                    .<MultiGauge.Row<?>>map(tags -> MultiGauge.Row.of(tags, () -> shown.getOrDefault(tags, 0.0)))
                    .toList());
        }
    }

    /** Belongs to one Database actor, which clears it when its database has no writer any more, and when it stops. */
    public final class Reporter {

        private final String databaseId;
        private RecentReports recent = RecentReports.NONE;
        private Optional<String> replicaHeldBack = Optional.empty();

        private Reporter(String databaseId) {
            this.databaseId = databaseId;
        }

        /**
         * @param node the node that runs the writer
         */
        public void add(GenerationEvent.Load report, String node, Instant now) {
            recent = recent.with(report, now);
            publish(node, now);
        }

        /**
         * @param heldBack why a read replica gets fewer resources than it wants; the writer's own reason comes first
         */
        public void onReplicas(Optional<String> heldBack) {
            replicaHeldBack = heldBack;
            Optional.ofNullable(entries.get(this)).ifPresent(last -> publish(last.node(), last.at()));
        }

        private void publish(String node, Instant at) {
            recent.load()
                    .map(load -> new CurrentLoad(
                            load.cpus(),
                            load.walBytesPerSecond(),
                            load.memoryBytes(),
                            load.localDiskBytes(),
                            load.heldBack().or(() -> replicaHeldBack)))
                    .ifPresent(load -> entries.put(this, new Entry(databaseId, node, load, at)));
        }

        public Optional<CurrentLoad> load(Instant now) {
            return Optional.ofNullable(entries.get(this))
                    .filter(entry -> entry.isCurrent(now))
                    .map(Entry::load);
        }

        public void clear() {
            recent = RecentReports.NONE;
            entries.remove(this);
        }
    }
}
