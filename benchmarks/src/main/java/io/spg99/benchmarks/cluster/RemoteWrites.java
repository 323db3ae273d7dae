package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.PgBench;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** {@code bench remote --tpcb}: whether snapshots keep up with a long run of TPC-B over the far bucket. */
final class RemoteWrites {

    private static final int SAMPLES_PER_LINE = 15;

    private RemoteWrites() {}

    static void measure(RemoteDatabase database, Duration length) throws InterruptedException, ExecutionException {
        long began = System.nanoTime();
        FutureTask<PgBench.Result> load = new FutureTask<>(
                () -> database.pgbench().run(RemoteWork.CLIENTS, length, List.of("--protocol=prepared")));
        Thread.ofPlatform().daemon().start(load);
        List<Double> lags = new ArrayList<>();
        int waiting = 0;
        do {
            TimeUnit.SECONDS.sleep(1);
            DemoStatus status = DemoStatus.of(database.dev());
            lags.add(status.snapshotLag() / (double) (1 << 20));
            if (status.commitsWait()) {
                waiting++;
            }
            if (lags.size() % SAMPLES_PER_LINE == 0) {
                System.out.printf(
                        "%4.0f s: snapshot lag %s%n",
                        (System.nanoTime() - began) / 1e9,
                        summary(lags.subList(lags.size() - SAMPLES_PER_LINE, lags.size())));
            }
        } while (!load.isDone());
        PgBench.Result result = load.get();
        System.out.printf(
                "%.0f tps; transactions took %.1f ms (median), %.1f ms (p99) and %.0f ms (longest)%n",
                result.tps(),
                result.latencies().medianMillis(),
                result.latencies().percentileMillis(99),
                result.latencies().percentileMillis(100));
        System.out.println("snapshot lag: " + summary(lags));
        System.out.printf("commits waited for a snapshot in %d of %d samples%n", waiting, lags.size());
        System.out.println("requests: " + RemoteReport.traffic(database.requests(began, System.nanoTime())));
    }

    private static String summary(List<Double> lags) {

        return "median %.1f MB, largest %.1f MB, last %.1f MB"
                .formatted(Measurements.median(lags), Collections.max(lags), lags.getLast());
    }
}
