package io.spg99.benchmarks.sql;

import io.spg99.benchmarks.measure.BaselineBuild;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.WakeKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares two builds. Both platforms run all the time, and each database sleeps while the other one is measured. */
@Command(
        name = "builds",
        footer = "spg99 bench builds --baseline ../older/lib",
        description = "A bulk load, commits, sustained writes and a cold wake, beside another build of SPG99.")
public final class BuildsBench extends Benchmark {

    private static final String ROW = "%-26s %10s %10s %7s%n";
    private static final String PREPARED = "--protocol=prepared";

    /** The inserts have at most as many clients as in {@link WritesBench}. */
    private static final int WRITERS = 4;

    @Option(
            names = "--baseline",
            paramLabel = "DIR",
            description = "A directory with all jars of the other build. Without it, this build runs twice.")
    private Optional<Path> baseline = Optional.empty();

    /** The builds begin the rounds in turn, so only an even number treats them alike. */
    @Option(names = "--rounds", description = "Interleaved rounds of the writes (default: ${DEFAULT-VALUE}).")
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

    private enum Figure {
        LOAD("load with indexes, s"),
        TPCB("TPC-B, tps"),
        COMMIT("a commit of one client, ms"),
        INSERTS("inserts in batches, rows/s"),
        WAKE("cold wake to a row, ms");

        private final String title;

        Figure(String title) {
            this.title = title;
        }
    }

    private record Side(DevProcess dev, PlatformDatabase database, Map<Figure, List<Double>> figures) {

        static Side of(DevProcess dev) {
            PlatformDatabase database = new PlatformDatabase(dev, dev.get("database"), 0);
            database.change("{\"size\": \"L2\", \"autoscale\": false}");
            database.rest();
            return new Side(dev, database, new EnumMap<>(Figure.class));
        }

        List<Double> all(Figure figure) {
            return figures.computeIfAbsent(figure, any -> new ArrayList<>());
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
                    write(side, directory.resolve("script.sql"));
                }
            }
            for (int round = -warmUp; round < wakes; round++) {
                for (Side side : inTurn(sides, round)) {
                    // An older build may not count its wakes, but a stop on request leaves no build a cache.
                    double millis = side.dev().equals(own)
                            ? WakeKind.COLD.expect(own.api(), () -> wake(side.database()))
                            : wake(side.database());
                    side.database().rest();
                    if (round >= 0) {
                        side.all(Figure.WAKE).add(millis);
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

    /** The database rests after each load, because its snapshots would otherwise run during the next one. */
    private void write(Side side, Path script) throws IOException, SQLException {
        PlatformDatabase database = side.database();
        PgBench pgbench = database.pgbench();
        long begin = System.nanoTime();
        pgbench.fill(scale);
        side.all(Figure.LOAD).add((System.nanoTime() - begin) / 1e9);
        database.rest();

        Duration duration = Duration.ofSeconds(seconds);
        side.all(Figure.TPCB)
                .add(pgbench.run(clients, duration, List.of(PREPARED)).tps());
        database.rest();

        List<String> ofScript = List.of(PREPARED, "--file=" + script);
        Files.writeString(script, "INSERT INTO pgbench_history (aid) VALUES (1)");
        side.all(Figure.COMMIT)
                .add(pgbench.run(1, Duration.ofSeconds(Math.ceilDiv(seconds, 4)), ofScript)
                        .latencies()
                        .medianMillis());

        CommonSteps.executeAndClose(database.connect(), "DROP TABLE IF EXISTS written", WriteLoad.EVENTS.setup());
        Files.writeString(script, WriteLoad.EVENTS.transaction());
        side.all(Figure.INSERTS)
                .add(pgbench.run(Math.min(clients, WRITERS), duration, ofScript).tps() * WriteLoad.BATCH);
        database.rest();
    }

    /** Returns milliseconds. */
    private double wake(PlatformDatabase database) throws SQLException, InterruptedException {
        TimeUnit.MILLISECONDS.sleep(pauseMillis);
        long begin = System.nanoTime();
        try (Connection connection = database.connect()) {
            Queries.one(connection, "SELECT bid FROM pgbench_accounts WHERE aid = 1", Queries.NUMBER);
            return (System.nanoTime() - begin) / 1e6;
        }
    }

    private static void print(Side own, Side other) {
        System.out.printf(ROW, "median", "this build", "the other", "ratio");
        for (Figure figure : Figure.values()) {
            double ours = Measurements.median(own.all(figure));
            double theirs = Measurements.median(other.all(figure));
            System.out.printf(
                    ROW, figure.title, "%.2f".formatted(ours), "%.2f".formatted(theirs), Ratio.text(ours, theirs));
        }
        for (Figure figure : EnumSet.complementOf(EnumSet.of(Figure.WAKE))) {
            System.out.printf(
                    "%s, of all rounds: %s and %s%n", figure.title, each(own.all(figure)), each(other.all(figure)));
        }
    }

    private static List<String> each(List<Double> values) {
        return values.stream().map("%.2f"::formatted).toList();
    }
}
