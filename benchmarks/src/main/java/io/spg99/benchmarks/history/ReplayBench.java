package io.spg99.benchmarks.history;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.TpcbClients;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LocalPostgres;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.S3ObjectStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The options and the servers of the benchmark of replay. {@link ReplayWork} has its parts. */
@Command(
        name = "replay",
        footer = "spg99 bench replay --only scattered,branch,crash",
        description = "The cost of snapshots, and a branch and a crash of a busy database, beside a stock server.")
public final class ReplayBench extends Benchmark {

    private static final String PREFIX = "replay";

    enum Part {
        SCATTERED,
        UPLOADS,
        BRANCH,
        CRASH,
        SCAN,
        TPCB,
        LOAD,
        LOADCRASH
    }

    @Option(
            names = "--only",
            split = ",",
            paramLabel = "PART",
            defaultValue = "scattered,uploads,branch,crash,scan,tpcb,load,loadcrash",
            description = "What to measure (default: ${DEFAULT-VALUE}).")
    private List<Part> parts = List.of();

    @Option(
            names = "--size",
            description = "Size of pgbench's tables. The disk needs six times as much (default: ${DEFAULT-VALUE}).")
    private String size = "1500MB";

    @Option(names = "--load-size", description = "Size of the bulk load (default: ${DEFAULT-VALUE}).")
    private String loadSize = "4GB";

    @Option(names = "--profile", description = "The database's size, L1 to L5 (default: ${DEFAULT-VALUE}).")
    private String profile = "L2";

    @Option(
            names = "--seconds",
            description = "Least length of each load after its warm-up (default: ${DEFAULT-VALUE})."
                    + " With 0, snapshots are forced, and the figures mean little.")
    private int seconds = 60;

    @Option(names = "--snapshots", description = "Least number of snapshots in that time (default: ${DEFAULT-VALUE}).")
    private int snapshots = 3;

    @Option(names = "--rounds", description = "Repetitions of each part (default: ${DEFAULT-VALUE}).")
    private int rounds = 1;

    @Option(names = "--clients", description = "Clients of TPC-B (default: ${DEFAULT-VALUE}).")
    private int clients = 16;

    @Option(
            names = "--think-time",
            description = "Milliseconds that a client waits after each commit (default: ${DEFAULT-VALUE}).")
    private int thinkMillis;

    @Option(
            names = "--delay",
            description = "Use a bucket whose requests wait so many milliseconds, and not a directory. Needs minio.")
    private @Nullable Integer delayMillis;

    @Option(names = "--standby", description = "Give the database the setting standby.")
    private boolean standby;

    @Option(names = "--no-stock", description = "Leave out the stock server.")
    private boolean noStock;

    @Override
    public void checkOptions() {
        scale(size);
        scale(loadSize);
        refuseIf(clients < 1 || rounds < 1 || snapshots < 1, "--clients, --rounds and --snapshots must be at least 1");
        refuseIf(
                seconds < 0 || thinkMillis < 0 || (delayMillis != null && delayMillis < 0),
                "--seconds, --think-time and --delay must not be negative");
        refuseIf(!profile.matches("L[1-5]"), "--profile must be one of L1 to L5");
        refuseIf(parts.isEmpty(), "--only must name a part");
    }

    private int scale(String text) {
        return Math.ceilDiv(PgBenchTables.megabytes(spec, text), PgBenchTables.MEGABYTES_PER_SCALE);
    }

    @Override
    public void measure(Path directory) throws Exception {
        System.out.println("starting the servers in " + directory);
        Integer delay = delayMillis;
        if (delay == null) {
            try (DevProcess dev = start(directory, Map.of())) {
                measure(directory, dev, LocalObjectStore.forReading(dev.data().resolve("objects")));
            }
            return;
        }
        try (FarBucket bucket = FarBucket.start(directory.resolve("bucket"));
                S3ObjectStore objects = bucket.openDirectly(PREFIX)) {
            bucket.delay(Duration.ofMillis(delay));
            try (DevProcess dev = start(directory, bucket.environment(PREFIX))) {
                measure(directory, dev, objects);
            }
        }
    }

    private DevProcess start(Path directory, Map<String, String> storage) {
        Map<String, String> environment = new HashMap<>(storage);
        if (seconds == 0) {
            environment.putAll(Map.of("SPG99_WAL_FOR_SNAPSHOT", "1 KiB", "SPG99_MAX_WAL_FOR_SNAPSHOT", "0"));
        }
        return DevProcess.start(directory.resolve("dev"), environment, "--idle-timeout", "never");
    }

    private void measure(Path directory, DevProcess dev, ObjectStore objects) throws Exception {
        System.out.println("the platform has the process ID " + dev.process().pid());
        ReplayWork.Plan plan = new ReplayWork.Plan(
                Set.copyOf(parts),
                scale(size),
                scale(loadSize),
                Duration.ofSeconds(seconds),
                snapshots,
                new TpcbClients.Load(clients, Duration.ofMillis(thinkMillis)),
                standby);
        try (LocalPostgres stock = noStock ? null : LocalPostgres.create(directory.resolve("stock"))) {
            ReplayWork work = new ReplayWork(dev, objects, Optional.ofNullable(stock), directory.resolve("copy"), plan);
            work.start(profile);
            measure(work, plan);
        }
    }

    /** The bulk loads come last, because they replace the tables. */
    private void measure(ReplayWork work, ReplayWork.Plan plan) throws Exception {
        boolean scattered = plan.has(Part.SCATTERED, Part.UPLOADS, Part.BRANCH, Part.CRASH, Part.SCAN);
        if (scattered || plan.has(Part.TPCB)) {
            work.fill();
        }
        for (int round = 0; round < rounds && scattered; round++) {
            work.scattered();
        }
        for (int round = 0; round < rounds && plan.has(Part.TPCB); round++) {
            work.tpcb();
        }
        for (int round = 0; round < rounds && plan.has(Part.LOAD, Part.LOADCRASH); round++) {
            work.load();
        }
        System.out.println("all commits and sums were correct");
    }
}
