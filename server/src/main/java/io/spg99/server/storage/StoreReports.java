package io.spg99.server.storage;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/** Collects the status reports that Safekeepers send about their data directories, on whichever nodes they run. */
final class StoreReports {

    /** A Safekeeper reports every two seconds. */
    private static final Duration FRESH = Duration.ofSeconds(10);

    private record Said(StoreReport report, long at) {}

    /** Keyed by data directory, because a replacement may run beside the Safekeeper that still holds the ID. */
    private final Map<String, Said> reports = new ConcurrentHashMap<>();

    private final Set<SafekeeperGroup> known = ConcurrentHashMap.newKeySet();
    private final MeterRegistry meters;
    private final Consumer<SafekeeperGroup> discovered;

    /** @param discovered is told of each further group at its first report */
    StoreReports(MeterRegistry meters, Consumer<SafekeeperGroup> discovered) {
        this.meters = meters;
        this.discovered = discovered;
        addGauges(SafekeeperGroup.FIRST);
    }

    private void addGauges(SafekeeperGroup group) {
        for (SafekeeperId seat : SafekeeperId.ALL) {
            String name = group.qualify(seat.value());
            Gauge.builder("spg99.safekeeper.lacking.databases", () -> lacking(name))
                    .description("Databases that this Safekeeper has yet to copy from the other two")
                    .tag("safekeeper", name)
                    .register(meters);
        }
    }

    Behavior<StoreReport> follow() {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(StoreReport.LISTENERS, context.getSelf()));
            context.getSystem()
                    .receptionist()
                    .tell(Receptionist.register(StoreReport.LISTENERS_OF_OTHER_GROUPS, context.getSelf()));
            return Behaviors.receiveMessage(report -> {
                if (!report.group().isFirst() && known.add(report.group())) {
                    addGauges(report.group());
                    discovered.accept(report.group());
                }
                reports.put(report.store(), new Said(report, System.nanoTime()));
                return Behaviors.same();
            });
        });
    }

    /** Returns the recent reports, the newest first. */
    List<StoreReport> fresh() {
        long now = System.nanoTime();
        reports.values().removeIf(said -> now - said.at() > FRESH.toNanos());
        return reports.values().stream()
                .sorted(Comparator.comparingLong(Said::at).reversed())
                .map(Said::report)
                .toList();
    }

    /** Returns NaN while the number is unknown. */
    private double lacking(String name) {
        return fresh().stream()
                .filter(report ->
                        report.safekeeper().equals(name) && report.waits().isEmpty())
                .mapToDouble(report -> report.lacking() < 0 ? Double.NaN : report.lacking())
                .findFirst()
                .orElse(Double.NaN);
    }

    /** Returns lines for operators about Safekeepers that are waiting, or may lack databases. */
    List<String> news() {
        return fresh().stream()
                .map(StoreReports::notice)
                .filter(news -> !news.isEmpty())
                .sorted()
                .toList();
    }

    /**
     * A restarted Safekeeper lacks the databases that were created without it, and learns that only from its first
     * scan. That is no problem for health, but an operator must not replace another Safekeeper yet.
     */
    static String notice(StoreReport report) {
        return report.news().isEmpty() && report.lacking() < 0
                ? report.safekeeper() + " is checking whether it lacks databases"
                : report.news();
    }
}
