package io.spg99.benchmarks.sql;

import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.measure.BaselineBuild;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.measure.DiskUsage;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.sql.WriteRun.Figures;
import io.spg99.benchmarks.workload.BenchLogins;
import io.spg99.benchmarks.workload.HeavyWork;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Writes for minutes, on one side after the other. Each run has new servers, and no others run meanwhile. */
@Command(
        name = "writes",
        footer = "spg99 bench writes --only events --seconds 60",
        description = "Sustained inserts and upserts, beside stock PostgreSQL alone and with three standbys.")
public final class WritesBench extends Benchmark {

    private static final String OURS = "SPG99";
    private static final String OTHER_BUILD = "SPG99, other build";
    private static final String STOCK = "stock";
    private static final String WITH_STANDBYS = "stock, 3 standbys";
    private static final String COLUMNS = "%-20s %9s %13s %13s %8s %12s %11s %12s %13s%n";

    @Option(
            names = "--only",
            split = ",",
            paramLabel = "LOAD",
            defaultValue = "events,upserts",
            description = "What to write (default: ${DEFAULT-VALUE}).")
    private List<WriteLoad> loads = List.of();

    @Option(names = "--seconds", description = PgBench.SECONDS_HELP)
    private int seconds = 300;

    @Option(names = "--rounds", description = "Interleaved rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 1;

    @Option(names = "--clients", description = "Clients of pgbench (default: ${DEFAULT-VALUE}).")
    private int clients = 4;

    @Option(names = "--profile", description = "The database's size, L1 to L5 (default: ${DEFAULT-VALUE}).")
    private String profile = "L2";

    @Option(
            names = "--baseline",
            paramLabel = "DIR",
            description = "A directory with all jars of another build, which is measured too.")
    private Optional<Path> baseline = Optional.empty();

    @Option(names = "--no-stock", description = "Leave out the stock servers.")
    private boolean noStock;

    /** @param sharedBuffers that of the profile, which the stock servers get too */
    private record OfPlatform(Figures figures, String sharedBuffers) {}

    @Override
    public void checkOptions() {
        refuseIf(clients < 1 || rounds < 1, "--clients and --rounds must be at least 1");
        refuseIf(seconds < 0, "--seconds must not be negative");
        refuseIf(!profile.matches("L[1-5]"), "--profile must be one of L1 to L5");
        refuseIf(loads.isEmpty(), "--only must name a load");
        refuseIf(
                baseline.isPresent() && !BaselineBuild.hasJars(baseline.get()),
                "--baseline needs a directory with jars");
    }

    @Override
    public void measure(Path directory) throws Exception {
        for (int round = 1; round <= rounds; round++) {
            for (WriteLoad load : loads) {
                Map<String, Figures> sides =
                        measure(new WriteRun(load, clients, Duration.ofSeconds(seconds), directory));
                System.out.printf("%n%s, round %d, %d s%n", load.name().toLowerCase(Locale.ROOT), round, seconds);
                print(sides);
            }
        }
        System.out.println("all tables had the right number of rows");
    }

    private Map<String, Figures> measure(WriteRun run) throws Exception {
        Path data = run.directory().resolve("dev");
        Map<String, Figures> sides = new LinkedHashMap<>();
        OfPlatform ours = onPlatform(run, OURS, BaselineBuild.startOwn(data, baseline));
        sides.put(OURS, ours.figures());
        if (baseline.isPresent()) {
            DevProcess other = DevProcess.startOtherBuild(BaselineBuild.classPath(baseline.get()), data);
            sides.put(OTHER_BUILD, onPlatform(run, OTHER_BUILD, other).figures());
        }
        if (!noStock) {
            sides.put(STOCK, onStock(run, STOCK, ours.sharedBuffers()));
            sides.put(WITH_STANDBYS, onStock(run, WITH_STANDBYS, ours.sharedBuffers()));
        }
        return sides;
    }

    /** Stops the platform afterwards, and deletes its data. */
    private OfPlatform onPlatform(WriteRun run, String name, DevProcess dev) throws Exception {
        Path objects = dev.data().resolve("objects");
        Figures figures;
        String sharedBuffers;
        TimelineId timeline;
        try (dev) {
            timeline =
                    new TimelineId(DemoStatus.of(dev).json().path("timeline_id").asText());
            PlatformDatabase database = new PlatformDatabase(dev, dev.get("database"), 0);
            database.change("{\"size\": \"%s\", \"autoscale\": false, \"idle_timeout\": \"never\"}".formatted(profile));
            dev.api().stop(dev.get("tenant"), dev.get("database"));
            sharedBuffers = HeavyWork.sharedBuffers(database);
            figures = run.measure(new WriteRun.Side(
                    new PgBench(name, BenchLogins.gateway(dev)), database::connect, Optional.of(objects)));
        }
        long freed = thin(objects, timeline);
        FileTree.delete(dev.data());
        return new OfPlatform(figures.withFreed(freed), sharedBuffers);
    }

    /** Deletes what the Pageserver would once all snapshots are old, and returns its size. */
    private static long thin(Path objects, TimelineId timeline) throws IOException {
        long before = DiskUsage.bytes(objects);
        Duration retention = PageserverSettings.defaults().retention();
        long later = System.currentTimeMillis() + retention.multipliedBy(2).toMillis();
        SnapshotRetention.collect(new SnapshotStore(new LocalObjectStore(objects), timeline), later, retention);
        return before - DiskUsage.bytes(objects);
    }

    private static Figures onStock(WriteRun run, String name, String sharedBuffers) throws Exception {
        Path directory = run.directory().resolve("stock");
        List<LocalPostgres> servers = new ArrayList<>();
        Figures figures;
        try {
            LocalPostgres primary = LocalPostgres.create(directory.resolve("primary"));
            servers.add(primary);
            // The standbys are copies, so a setting in this file reaches them too.
            Files.writeString(
                    primary.data().resolve("postgresql.auto.conf"), "shared_buffers = '" + sharedBuffers + "'\n");
            primary.useTls(PlatformPki.open(directory.resolve("pki"), Clock.systemUTC())
                    .gatewayServer(List.of(CommitBench.LOOPBACK)));
            if (name.equals(WITH_STANDBYS)) {
                CommitBench.startWithStandbys(primary, directory, servers);
            } else {
                primary.start();
            }
            figures = run.measure(new WriteRun.Side(
                    new PgBench(name, CommitBench.encrypted(primary)), primary::connect, Optional.empty()));
        } finally {
            for (LocalPostgres server : servers) {
                server.close();
            }
        }
        FileTree.delete(directory);
        return figures;
    }

    private static String storedPerWal(Figures run, long less) {
        return run.stored().isPresent()
                ? Ratio.text((double) (run.stored().getAsLong() - less), (double) run.wal())
                : "-";
    }

    private static void print(Map<String, Figures> sides) {
        System.out.printf(
                COLUMNS,
                "",
                "rows/s",
                "slowest 5 %",
                "CPU us/row",
                "WAL MB",
                "checkpoints",
                "stored/WAL",
                "thinned/WAL",
                "SPG99 to it");
        double ours = sides.values().iterator().next().rate();
        sides.forEach((name, run) -> System.out.printf(
                COLUMNS,
                name,
                Math.round(run.rate()),
                Math.round(run.slowRate()),
                Math.round(run.cpuMicrosPerRow()),
                Math.round(run.wal() / 1e6),
                run.checkpoints(),
                storedPerWal(run, 0),
                storedPerWal(run, run.freed()),
                Ratio.text(ours, run.rate())));
    }
}
