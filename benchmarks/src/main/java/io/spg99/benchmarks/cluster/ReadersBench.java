package io.spg99.benchmarks.cluster;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.DecodingRate;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.PlatformDatabase;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Read replicas beside stock streaming replication, and change streams beside stock decoding. */
@Command(
        name = "readers",
        description = "The lag and the start of a replica, and the rate of logical decoding, beside stock PostgreSQL.")
public final class ReadersBench extends Benchmark {

    private static final int CLIENTS = 4;

    /** The node starts its next spare server in this time. */
    private static final Duration BETWEEN_WAKES = Duration.ofMillis(500);

    private enum Row {
        LAG,
        WAKE,
        DECODE
    }

    @Option(names = "--size", description = "Size of the database, such as 5GB (default: ${DEFAULT-VALUE}).")
    private String size = "60MB";

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            description = "What to measure: lag, wake, decode (default: all).")
    private Set<Row> rows = EnumSet.allOf(Row.class);

    @Option(
            names = "--rounds",
            description = "Interleaved rounds of each row, after one to warm up (default: ${DEFAULT-VALUE}).")
    private int rounds = 3;

    @Option(names = "--seconds", description = "How long pgbench runs in a round of lag (default: ${DEFAULT-VALUE}).")
    private int seconds = 8;

    @Option(names = "--wakes", description = "Wakes of each kind in a round of wake (default: ${DEFAULT-VALUE}).")
    private int wakes = 5;

    @Option(names = "--inserts", description = "Rows in the backlog of decode (default: ${DEFAULT-VALUE}).")
    private int inserts = 500000;

    @Override
    public void checkOptions() {
        refuseIf(
                rounds < 1 || seconds < 1 || wakes < 1 || inserts < 1,
                "--rounds, --seconds, --wakes and --inserts must be at least 1.");
        PgBenchTables.megabytes(spec, size);
    }

    @Override
    public void measure(Path directory) throws Exception {
        System.out.println("starting in " + directory);
        try (DevProcess dev = DevProcess.start(directory.resolve("platform"))) {
            PlatformDatabase database =
                    new PlatformDatabase(dev, PgBenchTables.accounts(PgBenchTables.megabytes(spec, size)));
            database.fill();
            try (Connection writer = database.connect()) {
                ReplicaLag.createMarker(writer);
            }
            for (Row row : rows) {
                database.rest();
                database.change("{\"replicas\": 1, \"logical_replication\": %b}".formatted(row == Row.DECODE));
                switch (row) {
                    case LAG -> lag(directory, database);
                    case WAKE -> wake(database);
                    case DECODE -> decode(directory, dev, database);
                }
            }
        }
    }

    private void lag(Path directory, PlatformDatabase database) throws Exception {
        System.out.printf("from a commit until a replica shows it, under %d pgbench clients%n", CLIENTS);
        Measurements stockLags = new Measurements();
        Measurements ownLags = new Measurements();
        try (LocalPostgres primary = filledStock(directory.resolve("primary"), database.accounts());
                LocalPostgres standby = primary.standby(directory.resolve("standby"), "replica")) {
            primary.start();
            standby.startStandby();
            try (Connection stockWriter = primary.connect();
                    Connection stockReplica = standby.connect();
                    Connection writer = database.connect();
                    Connection replica = database.connectToReplica()) {
                PgBench stock = new PgBench("stock", primary.login());
                for (int round = 0; round <= rounds; round++) {
                    double stockRate = underLoad(stock, stockWriter, stockReplica, afterWarmUp(round, stockLags));
                    double ownRate = underLoad(database.pgbench(), writer, replica, afterWarmUp(round, ownLags));
                    System.out.printf(
                            Locale.ROOT, "  round %d: stock %.0f tps, SPG99 %.0f tps%n", round, stockRate, ownRate);
                }
            }
        }
        print("stock standby", stockLags);
        print("replica", ownLags);
    }

    /** Returns a stopped server. */
    private static LocalPostgres filledStock(Path directory, int accounts) throws IOException, SQLException {
        try (LocalPostgres server = LocalPostgres.create(directory)) {
            server.start();
            try (Connection connection = server.connect()) {
                ReplicaLag.createMarker(connection);
                PgBenchTables.fill(new PgBench("stock", server.login()), connection, accounts);
            }
            return server;
        }
    }

    /** Returns pgbench's transactions per second. */
    private double underLoad(PgBench pgbench, Connection writer, Connection replica, Measurements lags)
            throws Exception {
        try (ExecutorService background = Executors.newSingleThreadExecutor()) {
            Future<PgBench.Result> load =
                    background.submit(() -> pgbench.run(CLIENTS, Duration.ofSeconds(seconds), List.of()));
            ReplicaLag.sample(writer, replica, load, lags);
            return load.get().tps();
        }
    }

    private void wake(PlatformDatabase database) throws Exception {
        System.out.println("from connect to the first row, at " + size);
        Measurements writers = new Measurements();
        Measurements replicas = new Measurements();
        Measurements both = new Measurements();
        for (int wake = 0; wake < (rounds + 1) * wakes; wake++) {
            int round = wake / wakes;
            afterWarmUp(round, writers).add(toFirstRow(database, false));
            afterWarmUp(round, replicas).add(toFirstRow(database, true));
            database.rest();
            afterWarmUp(round, both).add(toFirstRow(database, true));
            database.rest();
        }
        print("writer", writers);
        print("replica of a running writer", replicas);
        print("replica of a sleeping writer", both);
    }

    private static Duration toFirstRow(PlatformDatabase database, boolean onReplica) throws Exception {
        Thread.sleep(BETWEEN_WAKES);
        long begin = System.nanoTime();
        try (Connection connection = onReplica ? database.connectToReplica() : database.connect()) {
            ReplicaLag.readMarker(connection, onReplica);
            return Duration.ofNanos(System.nanoTime() - begin);
        }
    }

    private void decode(Path directory, DevProcess dev, PlatformDatabase database) throws Exception {
        System.out.printf(Locale.ROOT, "a consumer of pgoutput reads a backlog of %,d inserts%n", inserts);
        Measurements stockTimes = new Measurements();
        Measurements ownTimes = new Measurements();
        try (LocalPostgres server = LocalPostgres.create(directory.resolve("publisher"))) {
            server.set("wal_level", "logical");
            server.start();
            DecodingRate stock = new DecodingRate(server.jdbcUrl(), "local", "", inserts);
            DecodingRate own = new DecodingRate(database.jdbcUrl(), dev.user(), dev.password(), inserts);
            for (int round = 0; round <= rounds; round++) {
                String name = "backlog_" + round;
                own.writeBacklog(name);
                stock.writeBacklog(name);
                afterWarmUp(round, stockTimes).add(stock.consume(name));
                afterWarmUp(round, ownTimes).add(own.consume(name));
            }
        }
        print("stock, without TLS", stockTimes);
        print("SPG99", ownTimes);
        System.out.printf(
                Locale.ROOT, "  ratio of the rates: %.2f%n", stockTimes.medianMillis() / ownTimes.medianMillis());
    }

    /** The samples of round 0 are discarded. */
    private static Measurements afterWarmUp(int round, Measurements samples) {
        return round == 0 ? new Measurements() : samples;
    }

    private static void print(String name, Measurements samples) {
        System.out.printf(
                Locale.ROOT,
                "  %-30s median %7.1f ms, p99 %7.1f ms%n",
                name,
                samples.medianMillis(),
                samples.percentileMillis(99));
    }
}
