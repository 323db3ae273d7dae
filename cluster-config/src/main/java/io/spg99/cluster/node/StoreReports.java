package io.spg99.cluster.node;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;

/** Collects the status reports that Safekeepers send about their data directories, on whichever nodes they run. */
final class StoreReports {

    /** They say it every two seconds. */
    private static final Duration FRESH = Duration.ofSeconds(10);

    private record Said(StoreReport report, long at) {}

    /** Keyed by data directory, because a replacement may run beside the Safekeeper that still holds the ID. */
    private final Map<String, Said> reports = new ConcurrentHashMap<>();

    StoreReports(MeterRegistry meters) {
        for (SafekeeperId seat : SafekeeperId.ALL) {
            Gauge.builder("spg99.safekeeper.lacking.databases", () -> lacking(seat))
                    .description("Databases that this Safekeeper has yet to copy from the other two")
                    .tag("safekeeper", seat.value())
                    .register(meters);
        }
    }

    Behavior<StoreReport> follow() {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(StoreReport.LISTENERS, context.getSelf()));
            return Behaviors.receiveMessage(report -> {
                reports.put(report.store(), new Said(report, System.nanoTime()));
                return Behaviors.same();
            });
        });
    }

    /** The newest first. */
    List<StoreReport> fresh() {
        long now = System.nanoTime();
        reports.values().removeIf(said -> now - said.at() > FRESH.toNanos());
        return reports.values().stream()
                .sorted(Comparator.comparingLong(Said::at).reversed())
                .map(Said::report)
                .toList();
    }

    /** NaN while that is not known. */
    private double lacking(SafekeeperId seat) {
        return fresh().stream()
                .filter(report ->
                        report.name().seat().equals(seat) && report.waits().isEmpty())
                .mapToDouble(report -> report.lacking() < 0 ? Double.NaN : report.lacking())
                .findFirst()
                .orElse(Double.NaN);
    }

    /** Returns lines for operators about Safekeepers that are copying databases or waiting. */
    List<String> news() {
        return fresh().stream()
                .map(StoreReport::news)
                .filter(news -> !news.isEmpty())
                .sorted()
                .toList();
    }
}
