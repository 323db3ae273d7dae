package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.client.WakeKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options and the servers of the benchmark of a large database. {@link BigWork} has its rows. */
@Command(
        name = "big",
        footer = "spg99 bench big --size 2GB --half-compressible --quarter-cache",
        description = "Load, queries, a wake, a crash and uploads of one large database, beside a stock server.")
public final class BigBench extends Benchmark {

    private enum Row {
        LOAD,
        INDEX,
        SCAN,
        SELECT,
        TPCB,
        WAKE,
        WOKEN,
        UPLOADS,
        CRASH
    }

    @Option(
            names = "--rows",
            split = ",",
            defaultValue = "load,index,scan,select,tpcb,wake,woken,uploads,crash",
            description = "What to measure (default: ${DEFAULT-VALUE}).")
    private List<Row> rows = List.of();

    @Option(
            names = "--wakes",
            split = ",",
            defaultValue = "cold,warm",
            description = "The wakes of the rows wake and woken (default: ${DEFAULT-VALUE}).")
    private List<WakeKind> wakes = List.of();

    @Option(
            names = "--size",
            description = "Size of pgbench's tables. The disk needs six times as much (default: ${DEFAULT-VALUE}).")
    private String size = "7500MB";

    @Option(names = "--profile", description = "The database's size, L1 to L5 (default: ${DEFAULT-VALUE}).")
    private String profile = "L2";

    @Option(
            names = "--half-compressible",
            description = "Fill the rows with random text, which compresses only by half.")
    private boolean halfCompressible;

    @Option(names = "--quarter-cache", description = "Limit the disk cache to a quarter of the database.")
    private boolean quarterCache;

    @Option(
            names = "--delay",
            description = "Use a bucket whose requests wait so many milliseconds, and not a directory. Needs minio.")
    private @Nullable Integer delayMillis;

    @Option(names = "--clients", description = "Clients of pgbench (default: ${DEFAULT-VALUE}).")
    private int clients = 16;

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 60;

    @Option(names = "--rounds", description = "Repetitions of each row after the index (default: ${DEFAULT-VALUE}).")
    private int rounds = 1;

    @Option(names = "--rate", description = "Updates a second for the row uploads (default: ${DEFAULT-VALUE}).")
    private int rate = 10000;

    @Option(names = "--no-wait", description = "Begin each measurement without waiting until the platform is idle.")
    private boolean noWait;

    @Override
    public void checkOptions() {
        PgBenchTables.megabytes(spec, size);
        refuseIf(clients < 1 || rate < 1 || rounds < 1, "--clients, --rate and --rounds must be at least 1");
        refuseIf(seconds < 0 || (delayMillis != null && delayMillis < 0), "--seconds and --delay must not be negative");
        refuseIf(!profile.matches("L[1-5]"), "--profile must be one of L1 to L5");
        refuseIf(rows.isEmpty(), "--rows must name a row");
    }

    @Override
    public void measure(Path directory) throws Exception {
        System.out.println("starting a platform and a stock server in " + directory);
        Set<Row> wanted = EnumSet.copyOf(rows);
        Integer delay = delayMillis;
        if (delay == null) {
            measure(directory, Map.of(), wanted);
            return;
        }
        if (wanted.remove(Row.UPLOADS)) {
            System.out.println("the row uploads is measured only without --delay");
        }
        try (FarBucket bucket = FarBucket.start(directory.resolve("bucket"))) {
            bucket.delay(Duration.ofMillis(delay));
            measure(directory, bucket.environment("big"), wanted);
        }
    }

    private void measure(Path directory, Map<String, String> environment, Set<Row> wanted) throws Exception {
        int scale = Math.ceilDiv(PgBenchTables.megabytes(spec, size), PgBenchTables.MEGABYTES_PER_SCALE);
        List<String> options = new ArrayList<>(List.of("--idle-timeout", "never"));
        if (quarterCache) {
            options.add("-Dspg99.compute.profiles.%s.cache-limit=%dMiB"
                    .formatted(profile, Math.ceilDiv(scale * PgBenchTables.MEGABYTES_PER_SCALE, 4)));
        }
        try (LocalPostgres stock = LocalPostgres.create(directory.resolve("stock"));
                DevProcess dev =
                        DevProcess.start(directory.resolve("dev"), environment, options.toArray(String[]::new))) {
            BigWork work = new BigWork(dev, stock, scale, halfCompressible, !noWait);
            work.start(profile, directory.resolve("pki"));
            measure(work, wanted, directory);
        }
    }

    /** The crash comes last, because its load replaces the tables that the other rows need. */
    private void measure(BigWork work, Set<Row> wanted, Path directory) throws Exception {
        Duration duration = Duration.ofSeconds(seconds);
        if (!wanted.equals(Set.of(Row.CRASH))) {
            work.load();
        }
        if (!EnumSet.of(Row.LOAD, Row.CRASH).containsAll(wanted)) {
            work.index();
        }
        for (Row row : wanted) {
            for (int round = 0; round < rounds; round++) {
                switch (row) {
                    case LOAD, INDEX -> {}
                    case SCAN -> work.scan();
                    case SELECT -> work.transactions("select-only", "select-only", clients, duration);
                    case TPCB -> work.transactions("TPC-B", "tpcb-like", clients, duration);
                    case WAKE -> {
                        for (WakeKind kind : wakes) {
                            work.scanAfterWake(kind);
                        }
                    }
                    case WOKEN -> {
                        for (WakeKind kind : wakes) {
                            work.selectAfterWake(kind, clients, duration);
                        }
                    }
                    case UPLOADS -> work.uploads(rate, duration, directory.resolve("updates.sql"));
                    case CRASH -> work.crashAfterLoad();
                }
            }
        }
    }
}
