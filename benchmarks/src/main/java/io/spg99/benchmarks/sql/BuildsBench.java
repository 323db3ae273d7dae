package io.spg99.benchmarks.sql;

import io.spg99.benchmarks.measure.BaselineBuild;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares two builds. Both platforms run all the time, and each database sleeps while the other one is measured. */
@Command(
        name = "builds",
        footer = "spg99 bench builds --baseline ../older/lib",
        description = "A bulk load, TPC-B and a wake, beside another build of SPG99.")
public final class BuildsBench extends Benchmark {

    private static final String ROW = "%-26s %10s %10s %7s%n";

    @Option(
            names = "--baseline",
            paramLabel = "DIR",
            description = "A directory with all jars of the other build. Without it, this build runs twice.")
    private Optional<Path> baseline = Optional.empty();

    /** The builds begin the rounds in turn, so only an even number treats them alike. */
    @Option(names = "--rounds", description = "Interleaved rounds of load and TPC-B (default: ${DEFAULT-VALUE}).")
    private int rounds = 6;

    @Option(names = "--wakes", description = "Measured wakes of each build (default: ${DEFAULT-VALUE}).")
    private int wakes = 30;

    @Option(names = "--warm-up", description = "Earlier wakes that do not count (default: ${DEFAULT-VALUE}).")
    private int warmUp = 10;

    @Option(names = "--scale", description = "The scale of pgbench's tables (default: ${DEFAULT-VALUE}).")
    private int scale = 20;

    @Option(names = "--clients", description = "Clients of TPC-B (default: ${DEFAULT-VALUE}).")
    private int clients = 16;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 20;

    @Option(names = "--pause", description = "Milliseconds before each wake (default: ${DEFAULT-VALUE}).")
    private int pauseMillis = 300;

    /** @param load in seconds */
    private record Side(PlatformDatabase database, List<Double> load, List<Double> tps, Measurements wakes) {

        static Side of(DevProcess dev) {
            PlatformDatabase database = new PlatformDatabase(dev, dev.get("database"), 0);
            database.change("{\"size\": \"L2\", \"autoscale\": false}");
            database.rest();
            return new Side(database, new ArrayList<>(), new ArrayList<>(), new Measurements());
        }
    }

    @Override
    public void checkOptions() {
        refuseIf(
                rounds < 1 || wakes < 1 || scale < 1 || clients < 1,
                "--rounds, --wakes, --scale and --clients must be at least 1");
        refuseIf(seconds < 0 || warmUp < 0 || pauseMillis < 0, "--seconds, --warm-up and --pause must not be negative");
        refuseIf(
                baseline.isPresent() && !BaselineBuild.hasJars(baseline.get()),
                "--baseline needs a directory with jars");
    }

    @Override
    public void measure(Path directory) throws Exception {
        try (DevProcess own = BaselineBuild.startOwn(directory.resolve("own"), baseline);
                DevProcess other = startOther(directory.resolve("other"))) {
            List<Side> sides = List.of(Side.of(own), Side.of(other));
            for (int round = 0; round < rounds; round++) {
                for (Side side : inTurn(sides, round)) {
                    write(side);
                }
            }
            for (int round = -warmUp; round < wakes; round++) {
                for (Side side : inTurn(sides, round)) {
                    Duration took = wake(side.database());
                    if (round >= 0) {
                        side.wakes().add(took);
                    }
                }
            }
            print(sides.getFirst(), sides.getLast());
        }
    }

    private DevProcess startOther(Path data) throws IOException {
        return baseline.isPresent()
                ? DevProcess.startOtherBuild(BaselineBuild.classPath(baseline.get()), data)
                : DevProcess.start(data);
    }

    private static List<Side> inTurn(List<Side> sides, int round) {
        return round % 2 == 0 ? sides : sides.reversed();
    }

    private void write(Side side) throws IOException {
        PgBench pgbench = side.database().pgbench();
        long begin = System.nanoTime();
        pgbench.fill(scale);
        double load = (System.nanoTime() - begin) / 1e9;
        // The snapshots of the load would otherwise run during TPC-B.
        side.database().rest();
        double tps = pgbench.run(clients, Duration.ofSeconds(seconds), List.of("--protocol=prepared"))
                .tps();
        side.load().add(load);
        side.tps().add(tps);
        side.database().rest();
    }

    private Duration wake(PlatformDatabase database) throws SQLException, InterruptedException {
        TimeUnit.MILLISECONDS.sleep(pauseMillis);
        long begin = System.nanoTime();
        Duration took;
        try (Connection connection = database.connect()) {
            Queries.one(connection, "SELECT bid FROM pgbench_accounts WHERE aid = 1", Queries.NUMBER);
            took = Duration.ofNanos(System.nanoTime() - begin);
        }
        database.rest();
        return took;
    }

    private static void print(Side own, Side other) {
        System.out.printf(ROW, "median", "this build", "the other", "ratio");
        print("load with indexes, s", Measurements.median(own.load()), Measurements.median(other.load()));
        print("TPC-B, tps", Measurements.median(own.tps()), Measurements.median(other.tps()));
        print("wake to a row, ms", own.wakes().medianMillis(), other.wakes().medianMillis());
        System.out.printf("loads of all rounds, s: %s and %s%n", each(own.load()), each(other.load()));
        System.out.printf("TPC-B of all rounds, tps: %s and %s%n", each(own.tps()), each(other.tps()));
    }

    private static void print(String name, double own, double other) {
        System.out.printf(ROW, name, "%.1f".formatted(own), "%.1f".formatted(other), Ratio.text(own, other));
    }

    private static List<String> each(List<Double> values) {
        return values.stream().map("%.1f"::formatted).toList();
    }
}
