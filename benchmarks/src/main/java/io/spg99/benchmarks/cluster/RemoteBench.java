package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.cluster.RemoteWork.Result;
import io.spg99.benchmarks.cluster.RemoteWork.Row;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.harness.EncryptedBucket;
import io.spg99.harness.FarBucket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what a real bucket costs. It runs the same work on a platform over a local directory and on platforms over a
 * {@link FarBucket}, interleaved. The state without a Pageserver has a platform of its own, because a restart with
 * another setting would compare a cold JVM with a warm one.
 */
@Command(
        name = "remote",
        description = "Wakes, reads and recovery over a distant S3 bucket, beside a local directory. Needs minio.")
public final class RemoteBench extends Benchmark {

    /** With {@code --tpcb}, the database is this many times as large as the compute's cache. */
    private static final int CACHES_PER_DATABASE = 4;

    private static final String ENCRYPTED = "-encrypted";

    @Option(names = "--scale", description = "pgbench's scale; each unit is 15 MB (default: ${DEFAULT-VALUE}).")
    private int scale = 30;

    @Option(
            names = "--rounds",
            description = "Interleaved rounds (default: ${DEFAULT-VALUE}). The rows trips, select and crash get a third"
                    + " of them.")
    private int rounds = 3;

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description = "What to measure: trips, first, wake, keys, scan, select, crash (default: all but first).")
    private Set<Row> rows = EnumSet.complementOf(EnumSet.of(Row.FIRST));

    @Option(
            names = "--states",
            split = ",",
            paramLabel = "STATE",
            description = "States of the Pageserver: warm, empty, down (default: all).")
    private Set<RemoteState> states = EnumSet.complementOf(EnumSet.of(RemoteState.DIRECTORY));

    @Option(
            names = "--seconds",
            description = "Length of select-only, and of the load before a crash (default: ${DEFAULT-VALUE}).")
    private int seconds = 10;

    @Option(
            names = "--delay",
            description = "Milliseconds that each request to the bucket waits (default: ${DEFAULT-VALUE}).")
    private int delayMillis = 25;

    @Option(
            names = "--warm-up",
            description = "Wakes of each platform before the first round (default: ${DEFAULT-VALUE}).")
    private int warmUp = 10;

    @Option(names = "--trace", description = "Print each request: its begin and end in ms, its size and its target.")
    private boolean trace;

    @Option(
            names = "--tpcb",
            arity = "0..1",
            fallbackValue = "10",
            paramLabel = "MINUTES",
            description =
                    "Instead of the rows, run TPC-B for this long (default: ${FALLBACK-VALUE}) in the first of the"
                            + " states, on a database four times the compute's cache limit, and print the"
                            + " snapshot lag.")
    private @Nullable Double tpcbMinutes;

    @Option(
            names = "--encrypted",
            description = "Also measure each row and state on a platform whose objects are encrypted.")
    private boolean encrypted;

    /** By {@link RemoteState#platform}, with {@link #ENCRYPTED} after it for the platforms of {@code --encrypted}. */
    private final Map<String, RemoteDatabase> databases = new LinkedHashMap<>();

    @Override
    public void checkOptions() {
        refuseIf(
                scale < 1
                        || rounds < 1
                        || seconds < 0
                        || delayMillis < 0
                        || (tpcbMinutes != null && tpcbMinutes < 0.01),
                "--scale and --rounds must be at least 1, --tpcb at least 0.01, and --seconds and --delay at least 0.");
        refuseIf(
                states.contains(RemoteState.DIRECTORY),
                "--states takes warm, empty and down. The directory is always measured.");
        refuseIf(encrypted && tpcbMinutes != null, "--encrypted compares the rows, so leave out --tpcb.");
    }

    @Override
    public void measure(Path directory) throws Exception {
        List<RemoteState> overBucket = states.stream().sorted().toList();
        try (FarBucket bucket = FarBucket.start(directory.resolve("s3"))) {
            System.out.printf(
                    "%d MB; the bucket has %d ms per request and %d MB/s per connection; files are in %s%n",
                    megabytes(), delayMillis, FarBucket.BYTES_PER_SECOND / 1_000_000, directory);
            try {
                if (tpcbMinutes == null) {
                    compare(directory, bucket, overBucket);
                } else {
                    write(directory, bucket, overBucket.getFirst(), Duration.ofSeconds(Math.round(tpcbMinutes * 60)));
                }
            } finally {
                databases.values().forEach(RemoteDatabase::close);
            }
        }
    }

    private int megabytes() {
        return scale * PgBenchTables.MEGABYTES_PER_SCALE;
    }

    private void compare(Path directory, FarBucket bucket, List<RemoteState> overBucket) throws Exception {
        List<RemoteState> all = Stream.concat(Stream.of(RemoteState.DIRECTORY), overBucket.stream())
                .toList();
        prepare(directory, bucket, all, List.of());
        RemoteWork work = new RemoteWork(bucket, Duration.ofMillis(delayMillis), Duration.ofSeconds(seconds));
        RemoteReport report = new RemoteReport();
        RemoteReport withKeys = new RemoteReport();
        // The rows run in the order of the enum. A crash changes the data, so it comes last.
        for (Row row : EnumSet.copyOf(rows)) {
            int times = EnumSet.of(Row.TRIPS, Row.SELECT, Row.CRASH).contains(row) ? Math.ceilDiv(rounds, 3) : rounds;
            for (int round = 1; round <= times; round++) {
                for (RemoteState state : row == Row.TRIPS ? overBucket : all) {
                    Result result = work.measure(row, state, database(state));
                    report.add(row, state, result);
                    if (trace) {
                        result.requests().forEach(request -> System.out.println(request.describe(result.began())));
                    }
                    if (encrypted) {
                        System.out.print("encrypted: ");
                        withKeys.add(row, state, work.measure(row, state, database(state.platform() + ENCRYPTED)));
                    }
                }
            }
        }
        report.print(overBucket);
        if (encrypted) {
            withKeys.printRatios("encrypted, slower than plain", report);
        }
    }

    private void write(Path directory, FarBucket bucket, RemoteState state, Duration length) throws Exception {
        int limit = Math.max(1, megabytes() / CACHES_PER_DATABASE);
        prepare(directory, bucket, List.of(state), List.of("-Dspg99.compute.profiles.L1.cache-limit=" + limit + "MiB"));
        if (state == RemoteState.EMPTY) {
            database(state).dev().deletePageCache();
        }
        System.out.printf("TPC-B for %d s, %s, the compute caches %d MB%n", length.toSeconds(), state.label, limit);
        RemoteWrites.measure(database(state), length);
    }

    /** Leaves a filled, sleeping database for each state. The bucket gets its delay only afterwards, to save time. */
    private void prepare(Path directory, FarBucket bucket, List<RemoteState> all, List<String> settings)
            throws Exception {
        for (RemoteState state : all) {
            databases.computeIfAbsent(
                    state.platform(), name -> RemoteDatabase.start(directory, name, state, bucket, scale, settings));
        }
        if (encrypted) {
            List<String> keys = List.of("-Dspg99.object-storage.key-file="
                    + EncryptedBucket.environment(directory).get(EncryptedBucket.VARIABLE));
            for (RemoteState state : all) {
                databases.computeIfAbsent(
                        state.platform() + ENCRYPTED,
                        name -> RemoteDatabase.start(directory, name, state, bucket, scale, keys));
            }
        }
        System.out.println("filling " + databases.keySet());
        CommonSteps.forEach(databases.values(), databases.size(), this::fillAndWarmUp);
        bucket.delay(Duration.ofMillis(delayMillis));
    }

    private void fillAndWarmUp(RemoteDatabase database) throws Exception {
        database.fill();
        database.sleep();
        for (int wake = 0; wake < warmUp; wake++) {
            database.execute("SELECT abalance FROM pgbench_accounts WHERE aid = 1");
            database.stop();
        }
        database.readEverything();
        database.sleep();
    }

    private RemoteDatabase database(RemoteState state) {
        return database(state.platform());
    }

    private RemoteDatabase database(String platform) {
        return Objects.requireNonNull(databases.get(platform));
    }
}
