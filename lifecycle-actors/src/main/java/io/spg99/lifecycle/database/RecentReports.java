package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.view.CurrentLoad;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Turns the counters in a writer's last load reports into rates. It is immutable. */
record RecentReports(List<Report> reports) {

    static final RecentReports NONE = new RecentReports(List.of());

    /** Over a shorter time, the order of two databases would change with each report. */
    private static final Duration WINDOW = Duration.ofSeconds(5);

    /** Reports that have waited in a mailbox arrive together, and would give a rate that is far too high. */
    private static final Duration SHORTEST = Duration.ofMillis(500);

    record Report(GenerationEvent.Load load, Instant at) {}

    /** Keeps the reports within the window, and the last one before it. Each generation has its own counters. */
    RecentReports with(GenerationEvent.Load load, Instant now) {
        List<Report> kept = new ArrayList<>(reports);
        kept.removeIf(report ->
                report.load().generation() != load.generation() || !report.at().isBefore(now));
        kept.add(new Report(load, now));
        while (kept.size() > 2 && !kept.get(1).at().isAfter(now.minus(WINDOW))) {
            kept.removeFirst();
        }
        return new RecentReports(List.copyOf(kept));
    }

    /** Returns empty until there are two reports. */
    Optional<CurrentLoad> load() {
        if (reports.isEmpty() || span(reports).compareTo(SHORTEST) < 0) {
            return Optional.empty();
        }
        GenerationEvent.Load newest = reports.getLast().load();
        Duration cpu = newest.cpu().minus(reports.getFirst().load().cpu());
        // Linux counts in hundredths of a second. A process that has just ended is missing until its parent reaps it.
        double cpus =
                Math.max(0, Math.round(100.0 * cpu.toMillis() / span(reports).toMillis())) / 100.0;
        return Optional.of(new CurrentLoad(cpus, walRate(), newest.memory(), newest.localDisk(), newest.heldBack()));
    }

    private long walRate() {
        List<Report> known = reports.stream()
                .filter(report -> report.load().walEnd().isPresent())
                .toList();
        if (known.isEmpty() || span(known).compareTo(SHORTEST) < 0) {
            return 0;
        }
        long bytes = walEnd(known.getLast()) - walEnd(known.getFirst());
        return Math.max(0, bytes) * 1000 / span(known).toMillis();
    }

    private static long walEnd(Report report) {
        return report.load().walEnd().orElseThrow().value();
    }

    private static Duration span(List<Report> some) {
        return Duration.between(some.getFirst().at(), some.getLast().at());
    }
}
