package io.spg99.benchmarks.history;

import io.spg99.benchmarks.history.ReplayBench.Part;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.workload.Healing;
import io.spg99.benchmarks.workload.HeavyWork;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchLedger;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.benchmarks.workload.ReplayFigures;
import io.spg99.benchmarks.workload.SnapshotWatch;
import io.spg99.benchmarks.workload.StockDatabase;
import io.spg99.benchmarks.workload.StockRecovery;
import io.spg99.benchmarks.workload.TpcbClients;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.Standbys;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/** The parts of {@link ReplayBench}. Each runs on the stock server, if there is one, and then on the demo database. */
final class ReplayWork {

    private static final String SCATTERED = "scattered updates";
    private static final String TPCB = "TPC-B";
    private static final String LOAD = "bulk load";
    private static final String BRANCH = "branch under load";
    private static final String CRASH = "crash under load";
    private static final String LOAD_CRASH = "crash after a bulk load";
    private static final String SCAN = "scan after a wake";
    private static final String STOCK = "stock";
    private static final String OURS = "SPG99";

    private static final String FIRST_ROW = "SELECT (%s) FROM pgbench_branches WHERE bid = 1";

    /** With less WAL than this, no snapshot is due. */
    private static final long DUE_BYTES = 8 << 20;

    /**
     * @param duration  the least time of each load; zero also forces checkpoints
     * @param snapshots the least number that a load measures
     * @param clients   those of TPC-B
     */
    record Plan(
            Set<Part> parts,
            int scale,
            int loadScale,
            Duration duration,
            int snapshots,
            TpcbClients.Load clients,
            boolean standby) {

        boolean has(Part... any) {
            return Stream.of(any).anyMatch(parts::contains);
        }
    }

    @FunctionalInterface
    private interface Step {
        void run() throws Exception;
    }

    private record Stock(LocalPostgres server, StockDatabase parent, PgBench pgbench) {}

    private final DevProcess dev;
    private final ObjectStore objects;
    private final Plan plan;
    private final PlatformDatabase database;
    private final Optional<Stock> stock;

    /** The stock server's last figure in each row. */
    private final Map<String, Double> baselines = new HashMap<>();

    /**
     * @param server not started yet
     * @param copy   a new directory for the stock server's copies
     */
    ReplayWork(DevProcess dev, ObjectStore objects, Optional<LocalPostgres> server, Path copy, Plan plan) {
        int accounts = plan.scale() * PgBenchTables.ROWS_PER_SCALE;
        this.dev = dev;
        this.objects = objects;
        this.plan = plan;
        this.database = new PlatformDatabase(dev, dev.get("database"), accounts);
        this.stock = server.map(
                local -> new Stock(local, new StockDatabase(local, copy, accounts), new PgBench(STOCK, local.login())));
    }

    void start(String profile) throws Exception {
        database.change("{\"size\": \"%s\", \"autoscale\": false, \"standby\": %s}".formatted(profile, plan.standby()));
        dev.api().stop(dev.get("tenant"), dev.get("database"));
        if (stock.isPresent()) {
            stock.get().server().set("shared_buffers", HeavyWork.sharedBuffers(database));
            stock.get().server().start();
            if (plan.has(Part.BRANCH)) {
                stock.get().parent().checkProgram();
            }
        }
    }

    void fill() throws Exception {
        step("filling the tables", () -> {
            fill(database.pgbench(), database);
            if (stock.isPresent()) {
                fill(stock.get().pgbench(), stock.get().parent());
            }
        });
    }

    private static void fill(PgBench pgbench, MeasuredDatabase parent) throws IOException, SQLException {
        try (Connection connection = parent.connect()) {
            PgBenchTables.fill(pgbench, connection, parent.accounts());
        }
    }

    /** Measures the parts that need the scattered updates. */
    void scattered() throws Exception {
        catchUp();
        if (stock.isPresent()) {
            scatteredOnStock(stock.get());
        }
        long before = commits(database);
        TpcbClients client = scatter(database);
        try (client) {
            if (plan.has(Part.SCATTERED, Part.UPLOADS)) {
                followSnapshots(SCATTERED, plan.has(Part.UPLOADS));
            } else {
                Thread.sleep(plan.duration());
            }
            if (plan.has(Part.BRANCH)) {
                branch(OURS, database, client, before);
            }
            if (plan.has(Part.CRASH)) {
                crashUnderLoad(client);
            }
        }
        requireCommits(database, before + client.commits());
        if (plan.has(Part.SCAN)) {
            step("sleeping before the scan", database::rest);
            print(SCAN, OURS, phase(SCAN, () -> scan(database)));
        } else {
            scan(database);
        }
    }

    /** The crash comes first, because {@code pg_basebackup} makes a checkpoint. */
    private void scatteredOnStock(Stock side) throws Exception {
        side.parent().rest();
        StockRecovery recovery = crashStock(side, SCATTERED, () -> scatter(side.parent()));
        printStockReplay(SCATTERED, recovery);
        if (plan.has(Part.CRASH)) {
            print(CRASH, STOCK, recovery.away());
        }
        // Like the scan after a wake, the first one after a recovery has empty buffers and must set hint bits.
        Duration firstScan = scan(side.parent());
        if (plan.has(Part.SCAN)) {
            print(SCAN, STOCK, firstScan);
        }
        if (plan.has(Part.BRANCH)) {
            long before = commits(side.parent());
            try (TpcbClients client = scatter(side.parent())) {
                branch(STOCK, side.parent(), client, before);
            }
        }
        side.parent().rest();
    }

    private TpcbClients scatter(MeasuredDatabase parent) {
        TpcbClients.Load one = new TpcbClients.Load(1, plan.clients().thinkTime());
        return TpcbClients.start(parent, one, PgBenchLedger.scattered(parent.accounts()));
    }

    void tpcb() throws Exception {
        catchUp();
        if (stock.isPresent()) {
            StockDatabase parent = stock.get().parent();
            parent.rest();
            printStockReplay(TPCB, crashStock(stock.get(), TPCB, () -> TpcbClients.start(parent, plan.clients())));
            scan(parent);
            parent.rest();
        }
        long before = commits(database);
        TpcbClients clients = TpcbClients.start(database, plan.clients());
        try (clients) {
            followSnapshots(TPCB, false);
        }
        requireCommits(database, before + clients.commits());
        scan(database);
    }

    /** Replaces the tables that the other parts need. */
    void load() throws Exception {
        catchUp();
        if (stock.isPresent()) {
            Stock side = stock.get();
            StockRecovery recovery = phase(LOAD + " on stock", () -> {
                side.pgbench().load(plan.loadScale());
                return StockRecovery.measure(side.server(), () -> {}, FIRST_ROW.formatted(1));
            });
            printStockReplay(LOAD, recovery);
            print(LOAD_CRASH, STOCK, recovery.away());
            requireLoad(side.parent());
            side.parent().rest();
        }
        if (plan.has(Part.LOAD)) {
            followLoad();
            requireLoad(database);
        }
        if (plan.has(Part.LOADCRASH)) {
            database.pgbench().load(plan.loadScale());
            crash(LOAD_CRASH);
            requireLoad(database);
        }
    }

    private void followLoad() throws Exception {
        try (SnapshotWatch watch = watch()) {
            FutureTask<Void> load = new FutureTask<>(() -> {
                database.pgbench().load(plan.loadScale());
                return null;
            });
            step("snapshots of " + LOAD, () -> {
                Thread.ofPlatform().daemon().start(load);
                watch.until(load::isDone);
                load.get();
                watch.awaitCatchUp(DUE_BYTES);
            });
            printReplay(LOAD, watch);
        }
    }

    private StockRecovery crashStock(Stock side, String work, Callable<TpcbClients> start) throws Exception {
        long before = commits(side.parent());
        try (TpcbClients clients = start.call()) {
            StockRecovery recovery = phase(work + " on stock", () -> {
                Thread.sleep(plan.duration());
                return StockRecovery.measure(side.server(), clients::close, FIRST_ROW.formatted(1));
            });
            requireCommits(side.parent(), before + clients.commits());
            return recovery;
        }
    }

    /** The first snapshot under the load is the warm-up. */
    private void followSnapshots(String work, boolean uploads) throws Exception {
        try (SnapshotWatch watch = watch()) {
            step("warm-up of " + work, watch::awaitNewWal);
            watch.restart();
            step("snapshots of " + work, () -> watch.awaitSnapshots(plan.snapshots(), plan.duration()));
            printReplay(work, watch);
            if (uploads) {
                System.out.printf("uploads of %s: %s%n", work, watch.describeUploads());
            }
        }
    }

    private SnapshotWatch watch() throws IOException, SQLException {
        return new SnapshotWatch(dev, objects, plan.duration().isZero());
    }

    /** Lets the Pageserver finish what earlier parts have written. */
    private void catchUp() throws Exception {
        try (SnapshotWatch watch = watch()) {
            step("waiting for the Pageserver", () -> watch.awaitCatchUp(DUE_BYTES));
        }
    }

    /** Right after a snapshot or a branch, there would be unusually little WAL to replay. */
    private void letClientRun() throws InterruptedException {
        Thread.sleep(plan.duration().dividedBy(4));
    }

    /** @param before the commits before those of the client */
    private void branch(String side, MeasuredDatabase parent, TpcbClients client, long before) throws Exception {
        letClientRun();
        long lag = DemoStatus.of(dev).snapshotLag();
        long acknowledged = before + client.commits();
        Duration took = phase(
                BRANCH + " on " + side,
                () -> parent.copyToFirstRow(copy -> {
                    PgBenchLedger.requireCommits(copy, acknowledged);
                    PgBenchLedger.requireBalance(copy, parent.accounts());
                }));
        print(BRANCH, side, took);
        if (side.equals(OURS)) {
            printLag(lag);
        }
    }

    private void crashUnderLoad(TpcbClients client) throws Exception {
        if (plan.standby()) {
            new Standbys(dev.api(), dev.get("tenant"), dev.get("database"), MeasuredDatabase.LIMIT).awaitFollowing();
        }
        Duration lead = plan.duration().dividedBy(4);
        double before = client.rate(lead);
        crash(CRASH);
        System.out.printf(
                "  the client then had %.2f of its %.1f commits a second%n",
                client.rateAfterFault(lead) / before, before);
    }

    private void crash(String row) throws Exception {
        DemoStatus before = DemoStatus.of(dev);
        ProcessHandle postmaster = ProcessHandle.of(PostgresProcesses.postmaster(dev.data(), before.id()))
                .orElseThrow();
        String firstRow = FIRST_ROW.formatted(Healing.laterGeneration(before.generation()));
        Duration took = phase(row + " on " + OURS, () -> {
            long began = System.nanoTime();
            postmaster.destroyForcibly();
            return CommonSteps.untilCommitted(
                    began, MeasuredDatabase.LIMIT, () -> CommonSteps.executeAndClose(database.connect(), firstRow));
        });
        print(row, OURS, took);
        printLag(before.snapshotLag());
    }

    /** Checks the accounts, and returns how long that took with the login. */
    private static Duration scan(MeasuredDatabase parent) throws SQLException {
        long began = System.nanoTime();
        try (Connection connection = parent.connect()) {
            PgBenchLedger.requireBalance(connection, parent.accounts());
            return Duration.ofNanos(System.nanoTime() - began);
        }
    }

    private void requireLoad(MeasuredDatabase parent) throws SQLException {
        try (Connection connection = parent.connect()) {
            PgBenchLedger.requireBalance(connection, plan.loadScale() * PgBenchTables.ROWS_PER_SCALE);
        }
    }

    private static long commits(MeasuredDatabase parent) throws SQLException {
        try (Connection connection = parent.connect()) {
            return PgBenchLedger.commits(connection);
        }
    }

    private static void requireCommits(MeasuredDatabase parent, long acknowledged) throws SQLException {
        try (Connection connection = parent.connect()) {
            PgBenchLedger.requireCommits(connection, acknowledged);
        }
    }

    private static void step(String name, Step step) throws Exception {
        phase(name, () -> {
            step.run();
            return step;
        });
    }

    /** The two lines let a script start and stop a profiler. */
    private static <T> T phase(String name, Callable<T> work) throws Exception {
        System.out.println("# begin " + name);
        long began = System.nanoTime();
        T result = work.call();
        System.out.printf("# end %s, after %.1f s%n", name, (System.nanoTime() - began) / 1e9);
        return result;
    }

    private void printStockReplay(String work, StockRecovery recovery) {
        print("replay of " + work, STOCK, recovery.replay());
    }

    private void printReplay(String work, SnapshotWatch watch) throws IOException {
        print("replay of " + work, OURS, watch.cost());
        System.out.printf("  %s%n  %s%n", watch.describeWork(), watch.describeLag());
    }

    private static void printLag(long bytes) {
        System.out.printf("  %.1f MB of WAL were in no snapshot%n", bytes / 1e6);
    }

    private void print(String row, String side, ReplayFigures cost) {
        print(row, side, cost.describe(), cost.cpuMicrosPerBlock());
    }

    private void print(String row, String side, Duration time) {
        print(row, side, time.toMillis() + " ms", time.toNanos() / 1e6);
    }

    private void print(String row, String side, String text, double figure) {
        Double baseline = side.equals(STOCK) ? null : baselines.get(row);
        if (side.equals(STOCK)) {
            baselines.put(row, figure);
        }
        System.out.printf(
                "%s: %s %s%s%n", row, side, text, baseline == null ? "" : ", ratio " + Ratio.text(figure, baseline));
    }
}
