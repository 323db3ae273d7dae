package io.spg99.lifecycle.database;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * What is wrong with the awake databases whose actors run on one node. Health and a gauge show it. It is thread-safe,
 * and needs neither the catalog nor the journal.
 */
public final class DatabaseProblems {

    /** The most serious cause comes first. */
    public enum Cause {
        /** The writer cannot commit, and a new one would not help. */
        COMMITS_WAIT,
        /** A Gateway cannot connect to the writer. */
        WRITER_UNREACHABLE,
        /** Only two Safekeepers get the writer's WAL. */
        SAFEKEEPER_MISSING,
        CHECKPOINTS_HANG,
        /** The database has the most clients of a Gateway that is full. */
        GATEWAY_FULL,
        STANDBY_MISSING;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** The sentence that one database has for a cause. */
    public record Affected(String databaseId, String sentence) {}

    // Each reporter is a key of its own, because the next actor of a database may start before the last has ended.
    private final Map<Cause, Map<Reporter, Affected>> causes = new EnumMap<>(Cause.class);

    private final Map<Cause, Supplier<Optional<Affected>>> watched = new ConcurrentHashMap<>();

    private final LongAdder replacements = new LongAdder();

    public DatabaseProblems() {
        for (Cause cause : Cause.values()) {
            causes.put(cause, new ConcurrentHashMap<>());
        }
    }

    public void bindTo(MeterRegistry meters) {
        FunctionCounter.builder("spg99.hanging.writers", replacements, LongAdder::sum)
                .description("writers that were replaced because they hung")
                .register(meters);
        causes.forEach((cause, affected) -> Gauge.builder(
                        "spg99.database.problems",
                        () -> affected.size() + seen(cause).count())
                .description("awake databases that have a problem with this cause")
                .tag("cause", cause.word())
                .register(meters));
    }

    /** Returns the databases that have this cause, sorted by ID. */
    public List<Affected> affectedBy(Cause cause) {
        return Stream.concat(of(cause).values().stream(), seen(cause))
                .sorted(Comparator.comparing(Affected::databaseId))
                .toList();
    }

    /** Adds a cause that another part of the node than a Database actor sees. The supplier must not block. */
    public void watch(Cause cause, Supplier<Optional<Affected>> affected) {
        watched.put(cause, affected);
    }

    private Stream<Affected> seen(Cause cause) {
        return watched.getOrDefault(cause, Optional::empty).get().stream();
    }

    public Reporter reporter(String databaseId) {
        return new Reporter(databaseId);
    }

    private Map<Reporter, Affected> of(Cause cause) {
        return causes.getOrDefault(cause, Map.of());
    }

    /**
     * The causes of one Database actor. They also become its {@code last_error}. The actor clears all of them when its
     * database has no writer any more, and when it stops.
     */
    public final class Reporter {

        private final String databaseId;

        private Reporter(String databaseId) {
            this.databaseId = databaseId;
        }

        /**
         * Sets or clears a cause. Repeating a call is cheap.
         *
         * @param sentence says what is wrong and why, such as "commits wait, because only sk1 follows the writer"; empty
         *     if the cause has ended. Anybody can read health, so it must have no secret, no timeline ID and no name or
         *     text of a tenant. Only that of {@link Cause#STANDBY_MISSING} may, because health leaves it out.
         */
        public void set(Cause cause, Optional<String> sentence) {
            of(cause)
                    .compute(
                            this,
                            (same, before) -> sentence.map(text -> new Affected(databaseId, text))
                                    .orElse(null));
        }

        public void countHangingWriter() {
            replacements.increment();
        }

        public Optional<String> sentence(Cause cause) {
            return Optional.ofNullable(of(cause).get(this)).map(Affected::sentence);
        }

        public Optional<String> mostSerious() {
            return causes.keySet().stream()
                    .flatMap(cause -> sentence(cause).stream())
                    .findFirst();
        }

        public void clear() {
            causes.values().forEach(affected -> affected.remove(this));
        }
    }
}
