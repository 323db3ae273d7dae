package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.history.UploadWork;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.DemoStatus;
import io.spg99.benchmarks.measure.ProcessorTime;
import io.spg99.benchmarks.measure.Ratio;
import io.spg99.benchmarks.workload.Healing;
import io.spg99.benchmarks.workload.HeavyWork;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.client.WakeKind;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;

/**
 * The rows of {@link BigBench}. Each runs on a stock server with TLS, fsync and the same {@code shared_buffers}, and
 * then on the platform's demo database. After writes, the next measurement waits until the server is idle.
 */
final class BigWork {

    private static final String CACHE_LIMIT = "SELECT limit_bytes >> 20 FROM spg99.cache";
    private static final String READ_INDEX =
            "BEGIN; SET LOCAL enable_seqscan = off; SELECT count(aid) FROM pgbench_accounts; COMMIT";
    private static final String COMMIT = "UPDATE pgbench_branches SET bbalance = (%s) WHERE bid = 1";

    @FunctionalInterface
    private interface Login {
        Connection connect() throws SQLException;
    }

    private record Side(PgBench pgbench, Login login) {}

    @FunctionalInterface
    private interface Step {
        void run(Side side) throws IOException, SQLException;
    }

    private final DevProcess dev;
    private final LocalPostgres server;
    private final PlatformDatabase database;
    private final Side stock;
    private final Side ours;
    private final int scale;
    private final boolean halfCompressible;
    private final boolean waits;

    /**
     * @param server not started yet
     * @param waits  whether measurements wait until the platform is idle
     */
    BigWork(DevProcess dev, LocalPostgres server, int scale, boolean halfCompressible, boolean waits) {
        this.dev = dev;
        this.server = server;
        this.database = new PlatformDatabase(dev, dev.get("database"), scale * PgBenchTables.ROWS_PER_SCALE);
        this.stock = new Side(new PgBench("stock", server.login()), server::connect);
        this.ours = new Side(database.pgbench(), database::connect);
        this.scale = scale;
        this.halfCompressible = halfCompressible;
        this.waits = waits;
    }

    /** @param pki a new directory */
    void start(String profile, Path pki) throws Exception {
        database.change("{\"size\": \"%s\", \"autoscale\": false}".formatted(profile));
        dev.api().stop(dev.get("tenant"), dev.get("database"));
        server.useTls(PlatformPki.open(pki, Clock.systemUTC()).gatewayServer(List.of("127.0.0.1")));
        server.set("shared_buffers", HeavyWork.sharedBuffers(database));
        server.start();
        System.out.printf(
                "pgbench's scale %d, profile %s, disk cache of %s MiB%n",
                scale, ask(ours, "SELECT profile FROM spg99.status"), ask(ours, CACHE_LIMIT));
        settle(ours);
    }

    void load() throws Exception {
        compareWrites("load", this::load);
    }

    private void load(Side side) throws IOException, SQLException {
        if (halfCompressible) {
            try (Connection connection = side.login().connect()) {
                PgBenchTables.load(side.pgbench(), connection, database.accounts());
            }
        } else {
            side.pgbench().load(scale);
        }
    }

    void index() throws Exception {
        compareWrites("vacuum and index", side -> side.pgbench().initialize("vp"));
    }

    private void compareWrites(String row, Step step) throws Exception {
        double base = seconds(stock, step);
        settle(stock);
        print(row, base, seconds(ours, step), "s");
        printLag(DemoStatus.of(dev));
        settle(ours);
    }

    void scan() throws Exception {
        print("scan", seconds(stock, this::scan), seconds(ours, this::scan), "s");
    }

    /** The time includes the wake. The stock server keeps running, and has just read the table. */
    void scanAfterWake(WakeKind kind) throws Exception {
        sleep(kind);
        scan(stock);
        double base = seconds(stock, this::scan);
        print("scan after a " + kind + " wake", base, kind.expect(dev.api(), () -> seconds(ours, this::scan)), "s");
    }

    /** Before a warm wake, the database reads its table and the index, as the stock server has done. */
    private void sleep(WakeKind next) throws Exception {
        if (next == WakeKind.WARM) {
            CommonSteps.executeAndClose(database.connect(), READ_INDEX);
            scan(ours);
            next.sleep(dev.api(), dev.get("tenant"), dev.get("database"));
        } else {
            database.rest();
        }
        settle(ours);
    }

    private void scan(Side side) throws SQLException {
        String rows = ask(side, "SELECT count(abalance) FROM pgbench_accounts");
        if (Long.parseLong(rows) != database.accounts()) {
            throw new IllegalStateException(
                    "the table has other rows: expected=" + database.accounts() + " actual=" + rows);
        }
    }

    /** @param script one of pgbench's own */
    void transactions(String row, String script, int clients, Duration duration) throws Exception {
        double base = rate(stock, script, clients, duration);
        settle(stock);
        print(row, base, rate(ours, script, clients, duration), "tps");
        settle(ours);
    }

    private static double rate(Side side, String script, int clients, Duration duration) throws IOException {
        return side.pgbench()
                .run(clients, duration, List.of("--protocol=prepared", "--builtin=" + script))
                .tps();
    }

    /** The clients' logins wake the database. The stock server keeps running, with the kernel's cache. */
    void selectAfterWake(WakeKind kind, int clients, Duration duration) throws Exception {
        sleep(kind);
        double base = rate(stock, "select-only", clients, duration);
        double tps = kind.expect(dev.api(), () -> rate(ours, "select-only", clients, duration));
        print("select-only after a " + kind + " wake", base, tps, "tps");
        settle(ours);
    }

    /** The baseline is the stock server's WAL with its full-page images, which an archive would get. */
    void uploads(int rate, Duration duration, Path script) throws Exception {
        UploadWork work = new UploadWork("scattered updates", dev, database);
        Lsn from = walEnd(stock);
        long rows = work.updateRows(stock.pgbench(), rate, duration, script);
        double base = (double) walEnd(stock).minus(from) / rows;
        settle(stock);

        database.rest();
        from = walEnd(ours);
        FutureTask<Long> updates = new FutureTask<>(() -> work.updateRows(ours.pgbench(), rate, duration, script));
        double ratio = work.ratio(updates);
        print("upload for each update", base, ratio * walEnd(ours).minus(from) / updates.get(), "bytes");
        System.out.printf("  %.1f bytes were uploaded for each byte of WAL%n", ratio);
        settle(ours);
    }

    /** Measures the time from the kill of a server that has just loaded the tables until its next commit. */
    void crashAfterLoad() throws Exception {
        load(stock);
        long began = System.nanoTime();
        server.crash();
        server.launch();
        Duration base = CommonSteps.untilCommitted(
                began,
                MeasuredDatabase.LIMIT,
                () -> CommonSteps.executeAndClose(server.connect(), COMMIT.formatted("1")));
        scan(stock);
        settle(stock);

        load(ours);
        DemoStatus before = DemoStatus.of(dev);
        ProcessHandle.of(PostgresProcesses.postmaster(dev.data(), before.id()))
                .orElseThrow()
                .destroyForcibly();
        Duration took = Healing.heal(dev, COMMIT.formatted(Healing.laterGeneration(before.generation())));
        print("crash at the end of a load", base.toNanos() / 1e9, took.toNanos() / 1e9, "s");
        printLag(before);
        scan(ours);
    }

    private void settle(Side side) throws Exception {
        if (side.equals(stock)) {
            CommonSteps.executeAndClose(server.connect(), "CHECKPOINT");
        } else if (waits) {
            HeavyWork.awaitIdle(ProcessorTime.all(dev));
        }
    }

    private static double seconds(Side side, Step step) throws IOException, SQLException {
        long began = System.nanoTime();
        step.run(side);
        return (System.nanoTime() - began) / 1e9;
    }

    private static String ask(Side side, String query) throws SQLException {
        try (Connection connection = side.login().connect()) {
            return Queries.one(connection, query, Queries.TEXT);
        }
    }

    private static Lsn walEnd(Side side) throws SQLException {
        try (Connection connection = side.login().connect()) {
            return UploadWork.walEnd(connection);
        }
    }

    /** The cache's limit changes with the free space of the disk, and decides many figures. */
    private void print(String row, double base, double value, String unit) throws SQLException {
        System.out.printf(
                "%-29s stock %9.1f %-5s SPG99 %9.1f %-5s ratio %s, cache limit %s MiB%n",
                row, base, unit, value, unit, Ratio.text(value, base), ask(ours, CACHE_LIMIT));
    }

    private static void printLag(DemoStatus status) {
        System.out.printf("  %.0f MB of WAL were in no snapshot%n", status.snapshotLag() / 1e6);
        if (status.json().has("writes_slowed")) {
            System.out.println("  " + status.json().path("writes_slowed").asText());
        }
    }
}
