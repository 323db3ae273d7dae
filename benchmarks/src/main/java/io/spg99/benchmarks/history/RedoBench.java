package io.spg99.benchmarks.history;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.HeavyWork;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchLoad;
import io.spg99.harness.DevProcess;
import io.spg99.storage.agent.AgentStatements;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Measures what the Pageserver costs a busy writer, and how far it lags behind the WAL. It runs pgbench's TPC-B through
 * the Gateway on two platforms in turn, which share one disk. Only one of them makes snapshots. The row {@code heavy}
 * is {@link HeavyWork}.
 */
@Command(
        name = "redo",
        footer = "spg99 bench redo --rounds 1",
        description =
                "Throughput of a writer with and without the Pageserver, how far that lags, and heavy work beside a stock server.")
public final class RedoBench extends Benchmark {

    private static final Duration CATCH_UP_LIMIT = Duration.ofMinutes(10);

    private enum Row {
        LAG,
        HEAVY
    }

    @Option(
            names = "--rows",
            split = ",",
            defaultValue = "lag,heavy",
            description = "What to measure: lag, heavy (default: ${DEFAULT-VALUE}).")
    private List<Row> rows = List.of();

    @Option(names = "--load-scale", description = "pgbench's scale for the row heavy (default: ${DEFAULT-VALUE}).")
    private int loadScale = 50;

    @Option(names = "--keys", description = "Random keys for the row heavy (default: ${DEFAULT-VALUE}).")
    private int keys = 2000000;

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 15;

    @Mixin
    private final PgBenchLoad load = new PgBenchLoad(20);

    @Override
    public void measure(Path directory) throws Exception {
        if (rows.contains(Row.LAG)) {
            measureLag(directory);
        }
        if (rows.contains(Row.HEAVY)) {
            System.out.println("starting a platform and a stock server in " + directory);
            HeavyWork.measure(directory, rounds, loadScale, keys);
        }
    }

    private void measureLag(Path directory) throws Exception {
        System.out.println("starting two platforms, with and without a Pageserver, in " + directory);
        try (DevProcess with = DevProcess.start(directory.resolve("with"));
                DevProcess without =
                        DevProcess.start(directory.resolve("without"), Map.of("SPG99_WAL_FOR_SNAPSHOT", "1 TiB"))) {
            measure(with, without);
        }
    }

    private void measure(DevProcess with, DevProcess without) throws Exception {
        PgBench served = load.fill("with the Pageserver", with);
        PgBench alone = load.fill("without", without);
        double[] ratios = new double[rounds];
        List<Long> lags = new ArrayList<>();
        for (int round = 0; round <= rounds; round++) { // Round 0 warms up.
            boolean servedFirst = round % 2 == 0;
            double first = run(servedFirst ? served : alone, servedFirst ? with : without);
            double second = run(servedFirst ? alone : served, servedFirst ? without : with);
            double ratio = servedFirst ? first / second : second / first;
            long lag = DemoStatus.of(with).snapshotLag();
            System.out.printf(
                    "round %d: with %.0f tps, without %.0f tps, ratio %.3f, lag %.1f MB%s%n",
                    round,
                    servedFirst ? first : second,
                    servedFirst ? second : first,
                    ratio,
                    lag / (double) (1 << 20),
                    round == 0 ? " (warm-up)" : "");
            if (round > 0) {
                ratios[round - 1] = ratio;
                lags.add(lag);
            }
        }

        System.out.printf(
                "%d clients, scale %d, %d rounds of %d s: median ratio %.3f,"
                        + " largest lag at the end of a round %.1f MB%n",
                load.clients(),
                load.scale(),
                rounds,
                seconds,
                Measurements.median(ratios),
                lags.stream().mapToLong(Long::longValue).max().orElse(0) / (double) (1 << 20));
        with.api().stop(with.get("tenant"), with.get("database"));
        long began = System.nanoTime();
        with.api().awaitSnapshot(with.get("tenant"), with.get("database"), CATCH_UP_LIMIT);
        System.out.printf("after the stop, the snapshot of all of it took %.1f s%n", (System.nanoTime() - began) / 1e9);
    }

    private double run(PgBench bench, DevProcess dev) throws Exception {
        // A connection that stays keeps the database awake between the runs.
        try (Connection awake = BenchLogins.session(dev)) {
            AgentStatements.execute(awake, "SELECT 1");
            return bench.run(load.clients(), Duration.ofSeconds(seconds), List.of("--protocol=simple"))
                    .tps();
        }
    }
}
