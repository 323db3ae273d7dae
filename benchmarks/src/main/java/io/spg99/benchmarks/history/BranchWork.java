package io.spg99.benchmarks.history;

import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.benchmarks.workload.TpcbClients;
import io.spg99.harness.DevProcess;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/**
 * The measurements of {@link BranchBench}. Each prints its lines as soon as it has them.
 *
 * @param lead how long the clients run before each request
 */
record BranchWork(int rounds, TpcbClients.Load clients, Duration lead) {

    /** The name of the baseline among the parents. */
    static final String STOCK = "pg_basebackup";

    private static final int BRANCHES_AT_ONCE = 2;

    /** Compares the time from the request to the first row of a copy. */
    void firstRow(Map<String, MeasuredDatabase> parents, boolean busy) throws Exception {
        Map<String, Measurements> times = new LinkedHashMap<>();
        for (int round = 0; round < rounds; round++) {
            for (Map.Entry<String, MeasuredDatabase> parent : parents.entrySet()) {
                Duration taken = measure(parent.getValue(), busy, parent.getValue()::copyToFirstRow);
                times.computeIfAbsent(parent.getKey(), name -> new Measurements())
                        .add(taken);
            }
        }
        double stock = Objects.requireNonNull(times.get(STOCK)).medianMillis();
        times.forEach((name, samples) -> System.out.printf(
                "  %-14s median %7.0f ms, most %7.0f ms, ratio %5.2f%n",
                name, samples.medianMillis(), samples.percentileMillis(100), samples.medianMillis() / stock));
    }

    /** Compares several branches of one moment with a single one. */
    void together(String name, PlatformDatabase parent, int count, boolean busy) throws Exception {
        List<PlatformDatabase.Batch> single = new ArrayList<>();
        List<PlatformDatabase.Batch> several = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            single.add(measure(parent, busy, () -> parent.branchTogether(1)));
            several.add(measure(parent, busy, () -> parent.branchTogether(count)));
        }
        System.out.printf(
                "  %-14s created: %s; with a row from each: %s%n",
                name,
                compare(single, several, PlatformDatabase.Batch::created),
                compare(single, several, PlatformDatabase.Batch::read));
    }

    private static <T> String compare(List<T> single, List<T> several, Function<T, Duration> time) {
        Measurements one = new Measurements();
        Measurements all = new Measurements();
        single.stream().map(time).forEach(one::add);
        several.stream().map(time).forEach(all::add);
        return "one %.0f ms, all %.0f ms, ratio %.2f"
                .formatted(one.medianMillis(), all.medianMillis(), all.medianMillis() / one.medianMillis());
    }

    private <T> T measure(MeasuredDatabase parent, boolean busy, Callable<T> copy) throws Exception {
        if (busy) {
            return underLoad(parent, copy);
        }
        // A wake makes a new moment. Otherwise this round would copy the seal of an earlier one.
        try (Connection connection = parent.connect()) {
            parent.readRow(connection);
        }
        parent.rest();
        return copy.call();
    }

    private <T> T underLoad(MeasuredDatabase parent, Callable<T> copy) throws Exception {
        T taken;
        try (TpcbClients load = TpcbClients.start(parent, clients)) {
            Thread.sleep(lead);
            taken = copy.call();
            if (load.mostErrors() > 0) {
                throw new IllegalStateException("a client of the parent had errors: count=" + load.mostErrors());
            }
        }
        // Otherwise its snapshots would take processor time from the next measurement.
        parent.rest();
        return taken;
    }

    /** Measures what the clients of a database notice of a restore to the middle of their run. */
    void restore(String name, PlatformDatabase parent) throws InterruptedException {
        String figures = TpcbClients.disturb(
                parent,
                clients,
                rounds,
                lead,
                "restore",
                () -> () -> parent.restore(Instant.now().minus(lead.dividedBy(2))));
        parent.rest();
        System.out.printf("  %-14s %s%n", name, figures);
    }

    /** Adds up the objects of new branches, including their pins in the parent's timeline. */
    static void storage(DevProcess dev, PlatformDatabase parent, int count)
            throws IOException, InterruptedException, ExecutionException {
        Callable<String> branch = () -> parent.branch().path("timeline_id").asText();
        long begin = System.nanoTime();
        List<String> timelines = CommonSteps.all(Collections.nCopies(count, branch), BRANCHES_AT_ONCE);
        double seconds = (System.nanoTime() - begin) / 1e9;
        ObjectStore objects = new LocalObjectStore(dev.data().resolve("objects"));
        long bytes = objects.size("timelines/" + parent.timeline() + "/pins/");
        for (String timeline : timelines) {
            bytes += objects.size("timelines/" + timeline + "/");
        }
        System.out.printf(
                "  %.1f MB in object storage, %.0f kB for each; created in %.1f s%n",
                bytes / 1e6, bytes / 1e3 / count, seconds);
    }
}
