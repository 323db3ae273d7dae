package io.spg99.benchmarks.history;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.benchmarks.workload.StockDatabase;
import io.spg99.benchmarks.workload.TpcbClients;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Branches and restores over a directory and over a {@link FarBucket}, beside copies of a stock server. */
@Command(
        name = "branch",
        description = "Branches and restores, beside pg_basebackup and a start. Needs pg_basebackup 17 and minio.")
public final class BranchBench extends Benchmark {

    private enum Row {
        SLEEPING,
        BUSY,
        TWENTY,
        RESTORE,
        STORAGE
    }

    private enum Store {
        DIRECTORY,
        BUCKET;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Option(names = "--size", description = "Size of the large database, such as 5GB (default: ${DEFAULT-VALUE}).")
    private String size = "150MB";

    @Option(names = "--small-size", description = "Size of the small database (default: ${DEFAULT-VALUE}).")
    private String smallSize = "10MB";

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description = "What to measure: sleeping, busy, twenty, restore, storage (default: all).")
    private Set<Row> rows = EnumSet.allOf(Row.class);

    @Option(
            names = "--stores",
            split = ",",
            paramLabel = "STORE",
            description = "Object storage: directory, bucket (default: both). Only the bucket needs minio.")
    private Set<Store> stores = EnumSet.allOf(Store.class);

    @Option(names = "--rounds", description = "Interleaved rounds of each row (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(names = "--clients", description = "Clients of the load (default: ${DEFAULT-VALUE}).")
    private int clients = 16;

    @Option(
            names = "--think-time",
            description = "Milliseconds that a client waits after each commit (default: ${DEFAULT-VALUE}).")
    private int thinkMillis = 0;

    @Option(
            names = "--seconds",
            description = "Length of the load before each branch or restore (default: ${DEFAULT-VALUE}).")
    private int seconds = 1;

    @Option(names = "--branches", description = "Branches of the row storage (default: ${DEFAULT-VALUE}).")
    private int branches = 100;

    @Option(names = "--together", description = "Branches of the row twenty (default: ${DEFAULT-VALUE}).")
    private int together = 20;

    @Option(
            names = "--delay",
            description = "Milliseconds that each request to the bucket waits (default: ${DEFAULT-VALUE}).")
    private int delayMillis = 25;

    @Option(
            names = "--warm-up",
            description = "Branches on each platform before the first round (default: ${DEFAULT-VALUE}).")
    private int warmUp = 3;

    /** The newest first, because a platform must end before its bucket. */
    private final Deque<AutoCloseable> started = new ArrayDeque<>();

    private final Map<Store, DevProcess> platforms = new EnumMap<>(Store.class);

    /** The databases of one size. */
    private record Contest(int megabytes, Optional<StockDatabase> stock, Map<Store, PlatformDatabase> onPlatforms) {

        Map<String, MeasuredDatabase> parents() {
            Map<String, MeasuredDatabase> parents = new LinkedHashMap<>();
            stock.ifPresent(server -> parents.put(BranchWork.STOCK, server));
            onPlatforms.forEach((store, parent) -> parents.put(store.label(), parent));
            return parents;
        }
    }

    @Override
    public void checkOptions() {
        boolean noWork = rounds < 1 || clients < 1 || seconds < 1 || branches < 1 || together < 1;
        refuseIf(
                noWork || delayMillis < 0 || thinkMillis < 0,
                "--rounds, --clients, --seconds, --branches and --together must be at least 1, and --delay and --think-time at least 0.");
        refuseIf(
                rows.contains(Row.STORAGE) && !stores.contains(Store.DIRECTORY),
                "The row storage is measured in the directory: add that to --stores, or choose other --rows.");
        smallMegabytes();
        largeMegabytes();
    }

    private int smallMegabytes() {
        return PgBenchTables.megabytes(spec, smallSize);
    }

    private int largeMegabytes() {
        return PgBenchTables.megabytes(spec, size);
    }

    @Override
    public void measure(Path directory) throws Exception {
        try {
            measure(prepare(directory));
        } finally {
            closeAll();
        }
    }

    private void closeAll() throws Exception {
        if (!started.isEmpty()) {
            try {
                started.pop().close();
            } finally {
                closeAll();
            }
        }
    }

    private <T extends AutoCloseable> T keep(T running) {
        started.push(running);
        return running;
    }

    private boolean comparesCopies() {
        return rows.contains(Row.SLEEPING) || rows.contains(Row.BUSY);
    }

    /** Leaves filled, resting databases, the large ones last. The bucket gets its delay only then, to save time. */
    private List<Contest> prepare(Path directory) throws Exception {
        System.out.println("starting in " + directory);
        Optional<FarBucket> bucket = stores.contains(Store.BUCKET)
                ? Optional.of(keep(FarBucket.start(directory.resolve("s3"))))
                : Optional.empty();
        for (Store store : stores) {
            Map<String, String> environment = store == Store.BUCKET
                    ? bucket.orElseThrow().environment(store.label())
                    : Map.of("SPG99_OBJECT_STORAGE", "local");
            platforms.put(store, keep(DevProcess.start(directory.resolve(store.label()), environment)));
        }
        List<Contest> contests = new ArrayList<>();
        List<Integer> sizes = comparesCopies()
                ? Stream.of(smallMegabytes(), largeMegabytes()).distinct().toList()
                : List.of(largeMegabytes());
        for (int megabytes : sizes) {
            contests.add(contest(directory, megabytes));
        }
        System.out.println("filling databases of " + sizes + " MB");
        fill(contests);
        for (PlatformDatabase parent : contests.getFirst().onPlatforms().values()) {
            for (int branch = 0; branch < warmUp; branch++) {
                parent.copyToFirstRow();
            }
        }
        bucket.ifPresent(far -> far.delay(Duration.ofMillis(delayMillis)));
        return contests;
    }

    private Contest contest(Path directory, int megabytes) throws Exception {
        int accounts = PgBenchTables.accounts(megabytes);
        Optional<StockDatabase> stock = Optional.empty();
        if (comparesCopies()) {
            stock = Optional.of(keep(new StockDatabase(directory.resolve("stock-" + megabytes), accounts)));
            stock.get().checkProgram();
        }
        Map<Store, PlatformDatabase> parents = new EnumMap<>(Store.class);
        platforms.forEach((store, dev) -> parents.put(store, new PlatformDatabase(dev, accounts)));
        return new Contest(megabytes, stock, parents);
    }

    private static void fill(List<Contest> contests) throws Exception {
        List<MeasuredDatabase> parents = contests.stream()
                .flatMap(contest -> contest.parents().values().stream())
                .toList();
        CommonSteps.forEach(parents, parents.size(), parent -> {
            parent.fill();
            parent.rest();
        });
    }

    private void measure(List<Contest> contests) throws Exception {
        BranchWork work = new BranchWork(
                rounds, new TpcbClients.Load(clients, Duration.ofMillis(thinkMillis)), Duration.ofSeconds(seconds));
        for (Row row : List.of(Row.SLEEPING, Row.BUSY)) {
            for (Contest contest : rows.contains(row) ? contests : List.<Contest>of()) {
                System.out.printf(
                        "request to first row, %s parent of %d MB%n",
                        row == Row.BUSY ? "busy" : "sleeping", contest.megabytes());
                work.firstRow(contest.parents(), row == Row.BUSY);
            }
        }
        Contest large = contests.getLast();
        for (boolean busy : rows.contains(Row.TWENTY) ? List.of(false, true) : List.<Boolean>of()) {
            System.out.printf(
                    "%d branches of one moment at once, %s parent of %d MB%n",
                    together, busy ? "busy" : "sleeping", large.megabytes());
            for (Map.Entry<Store, PlatformDatabase> parent : large.onPlatforms().entrySet()) {
                work.together(parent.getKey().label(), parent.getValue(), together, busy);
            }
        }
        if (rows.contains(Row.RESTORE)) {
            System.out.printf("restore of %d MB under %d clients%n", large.megabytes(), clients);
            for (Map.Entry<Store, PlatformDatabase> parent : large.onPlatforms().entrySet()) {
                work.restore(parent.getKey().label(), parent.getValue());
            }
        }
        if (rows.contains(Row.STORAGE)) {
            System.out.printf("%d branches of %d MB%n", branches, large.megabytes());
            BranchWork.storage(
                    Objects.requireNonNull(platforms.get(Store.DIRECTORY)),
                    Objects.requireNonNull(large.onPlatforms().get(Store.DIRECTORY)),
                    branches);
        }
    }
}
