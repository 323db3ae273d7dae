package io.spg99.benchmarks.wake;

import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.DiskUsage;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.measure.WakePhases;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.DevProcess;
import io.spg99.harness.EncryptedBucket;
import io.spg99.harness.LocalPostgres;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.client.WakeKind;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures the time from a connect to a sleeping database until the first row, through the Gateway with TLS and SCRAM.
 * The baseline is the fastest start that a local server can have. There the same PostgreSQL starts on an existing
 * directory. The same driver runs the same query, without TLS, as soon as the server logs "ready to accept
 * connections".
 */
@Command(
        name = "cold-start",
        footer = "spg99 bench cold-start --rounds 50",
        description = "Time from connect on a stopped database to the first row, beside a local start of PostgreSQL.")
public final class ColdStartBench extends Benchmark {

    private static final String QUERY = "SELECT count(*) FROM small";

    /** One transaction writes this many megabytes. */
    private static final int FILL_STEP = 64;

    /** This pause is long enough for the node to start its next spare server. */
    private static final long WARM_UP_PAUSE_MILLIS = 1100;

    private static final Duration STOP_LIMIT = Duration.ofMinutes(2);
    private static final Duration SNAPSHOT_LIMIT = Duration.ofMinutes(10);

    @Option(
            names = "--sizes",
            defaultValue = "0,10",
            split = ",",
            description =
                    "Sizes of databases in MB, measured side by side (default: ${DEFAULT-VALUE}). A gigabyte takes some"
                            + " minutes to fill, and 8 GB of disk.")
    private List<Integer> sizes;

    @Option(names = "--rounds", description = "Measured rounds (default: ${DEFAULT-VALUE}).")
    private int rounds = 20;

    @Option(
            names = "--warm-up",
            description = "Rounds before that, not counted (default: ${DEFAULT-VALUE}):"
                    + " in its first wakes a platform's JVM still" + " compiles, and so does the driver's.")
    private int warmUp = 60;

    @Option(
            names = "--pause",
            description = "Milliseconds between the snapshot of the last stop and a measured"
                    + " wake (default: ${DEFAULT-VALUE}): a" + " database sleeps for a while before it is woken,"
                    + " and the disk gets done with what was written.")
    private int pauseMillis = 1000;

    @Option(names = "--warm", description = "Also measure a database that finds its kept directory.")
    private boolean warm;

    @Option(names = "--unconfined", description = "Also measure a second platform whose servers are not confined.")
    private boolean unconfined;

    @Option(names = "--encrypted", description = "Also measure a second platform whose objects are encrypted.")
    private boolean encrypted;

    @Option(names = "--shared-roles", description = "Also measure a database with this many shared roles.")
    private int sharedRoles;

    @Override
    public void measure(Path directory) throws Exception {
        System.out.println("starting the platform and a local PostgreSQL in " + directory);
        try (DevProcess dev = DevProcess.start(directory.resolve("dev"));
                LocalPostgres local = LocalPostgres.create(directory.resolve("local"));
                DevProcess other = unconfined
                        ? DevProcess.start(directory.resolve("off"), "-Dspg99.confinement.enabled=false")
                        : null;
                DevProcess withKeys = encrypted
                        ? DevProcess.start(directory.resolve("encrypted"), EncryptedBucket.environment(directory))
                        : null) {
            measure(dev, Optional.ofNullable(other), Optional.ofNullable(withKeys), local);
        }
    }

    private void measure(DevProcess dev, Optional<DevProcess> other, Optional<DevProcess> withKeys, LocalPostgres local)
            throws Exception {
        List<Sleeper> databases = new ArrayList<>();
        for (int size : sizes) {
            databases.add(new Sleeper(dev, "cold wake", size, false, WakeKind.COLD));
            other.ifPresent(
                    platform -> databases.add(new Sleeper(platform, "not confined", size, false, WakeKind.COLD)));
            withKeys.ifPresent(
                    platform -> databases.add(new Sleeper(platform, "encrypted", size, false, WakeKind.COLD)));
        }
        if (warm) {
            databases.add(new Sleeper(dev, "warm wake", sizes.getFirst(), false, WakeKind.WARM));
        }
        if (sharedRoles > 0) {
            createSharedRoles(dev);
            databases.add(new Sleeper(dev, sharedRoles + " shared roles", sizes.getFirst(), true, WakeKind.COLD));
        }
        for (Sleeper database : databases) {
            database.create();
        }
        local.start();
        try (Connection connection = local.connect()) {
            fill(connection, sizes.getFirst());
        }
        local.stop();

        Measurements fromDirectory = new Measurements();
        Map<String, double[]> before = Map.of();
        for (int round = -warmUp; round < rounds; round++) {
            if (round == 0) {
                before = WakePhases.read(dev.api());
            }
            System.out.printf("round %3d", round);
            for (Sleeper database : databases) {
                if (round >= 0) {
                    databases.forEach(Sleeper::awaitSnapshot);
                }
                Duration wake = database.wake(round < 0 ? Math.min(pauseMillis, WARM_UP_PAUSE_MILLIS) : pauseMillis);
                if (round == rounds - 1) {
                    database.measureDisk();
                }
                if (round >= 0) {
                    database.wakes.add(wake);
                }
                System.out.printf("  %s, %d MB %7.1f ms", database.label, database.megabytes, wake.toNanos() / 1e6);
                database.stop();
            }
            Duration start = CommonSteps.timed(() -> {
                local.start();
                ask(local.connect());
            });
            local.stop();
            if (round >= 0) {
                fromDirectory.add(start);
            }
            System.out.printf("  local %7.1f ms%s%n", start.toNanos() / 1e6, round < 0 ? "  (warm-up)" : "");
        }
        report(databases, fromDirectory, before, WakePhases.read(dev.api()));
    }

    private void createSharedRoles(DevProcess dev) throws SQLException {
        StringBuilder statements = new StringBuilder();
        for (int i = 0; i < sharedRoles; i++) {
            statements.append("CREATE USER bench_%d PASSWORD 'password-of-a-benchmark';".formatted(i));
        }
        CommonSteps.executeAndClose(dev.connect("postgres"), statements.toString());
    }

    /** A sleeping database with a small table, and one of a chosen size. */
    private static final class Sleeper {
        private final DevProcess dev;
        private final String label;
        private final int megabytes;
        private final boolean sharesRoles;
        private final WakeKind kind;
        private final String name;
        private final Measurements wakes = new Measurements();
        private long disk;

        Sleeper(DevProcess dev, String label, int megabytes, boolean sharesRoles, WakeKind kind) {
            this.kind = kind;
            this.label = label;
            this.dev = dev;
            this.megabytes = megabytes;
            this.sharesRoles = sharesRoles;
            this.name = (sharesRoles ? "shared" : kind) + "_" + megabytes;
        }

        Connection connect() throws SQLException {
            return dev.connect(name);
        }

        Duration wake(long afterMillis) throws Exception {
            return kind.expect(dev.api(), () -> {
                TimeUnit.MILLISECONDS.sleep(afterMillis);
                return CommonSteps.timed(() -> ask(connect()));
            });
        }

        void create() throws SQLException {
            DatabaseFleet.created(dev.api()
                    .post(
                            "/v2/tenants/" + dev.get("tenant") + "/dbs",
                            "{\"name\":\"%s\",\"size\":\"L1\",\"shared_roles\":%b}".formatted(name, sharesRoles)));
            dev.api()
                    .awaitDatabase(
                            dev.get("tenant"),
                            name,
                            STOP_LIMIT,
                            json -> json.path("state").asText().equals("stopped"));
            System.out.println("filling a database of " + megabytes + " MB");
            try (Connection connection = connect()) {
                fill(connection, megabytes);
            }
            stop();
            System.out.println("waiting for its snapshot");
            awaitSnapshot();
        }

        /** Waits until all that the database has written is in a snapshot. The sleep before a warm wake puts that off. */
        void awaitSnapshot() {
            if (kind == WakeKind.COLD) {
                dev.api().awaitSnapshot(dev.get("tenant"), name, SNAPSHOT_LIMIT);
            }
        }

        void stop() {
            kind.sleep(dev.api(), dev.get("tenant"), name);
        }

        /** Measures the size of its data directory right after the start. */
        void measureDisk() throws Exception {
            try (Connection connection = connect()) {
                long backend = Queries.one(connection, "SELECT pg_backend_pid()", Queries.NUMBER);
                disk = DiskUsage.bytes(PostgresProcesses.workingDirectory(backend));
            }
        }
    }

    private void report(
            List<Sleeper> databases, Measurements local, Map<String, double[]> before, Map<String, double[]> after) {
        System.out.printf("%nconnect to first row, %d interleaved rounds%n", rounds);
        System.out.printf("%-34s %10s %10s %8s %14s%n", "", "median ms", "p99 ms", "ratio", "local disk MB");
        for (Sleeper database : databases) {
            System.out.printf(
                    "%-34s %10.1f %10.1f %8.2f %14.1f%n",
                    "spg99, %s, %d MB".formatted(database.label, database.megabytes),
                    database.wakes.medianMillis(),
                    database.wakes.percentileMillis(99),
                    database.wakes.medianMillis() / local.medianMillis(),
                    database.disk / (double) (1 << 20));
        }
        System.out.printf(
                "%-34s %10.1f %10.1f %8.2f%n",
                "PostgreSQL, local directory", local.medianMillis(), local.percentileMillis(99), 1.0);
        System.out.printf(
                "ratio of the medians: %.2f%n", databases.getFirst().wakes.medianMillis() / local.medianMillis());
        if (unconfined) {
            System.out.printf(
                    "confined to not confined: %.2f%n",
                    databases.getFirst().wakes.medianMillis()
                            / databases.get(1).wakes.medianMillis());
        }
        if (encrypted) {
            System.out.printf(
                    "encrypted to plain: %.2f%n",
                    databases.get(unconfined ? 2 : 1).wakes.medianMillis()
                            / databases.getFirst().wakes.medianMillis());
        }
        if (sharedRoles > 0) {
            System.out.printf(
                    "with shared roles to without: %.2f%n",
                    databases.getLast().wakes.medianMillis()
                            / databases.getFirst().wakes.medianMillis());
        }
        WakePhases.print(before, after);
    }

    private static void fill(Connection connection, int megabytes) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(DatabaseFleet.TABLE);
            statement.execute("CREATE TABLE large (id int, text text)");
            for (int done = 0; done < megabytes; done += FILL_STEP) {
                // A block holds seven rows.
                int rows = Math.min(FILL_STEP, megabytes - done) * 7 * 128;
                statement.execute(
                        "INSERT INTO large SELECT g, repeat(md5(g::text), 34) FROM generate_series(1, " + rows + ") g");
            }
        }
    }

    private static void ask(Connection connection) throws SQLException {
        try (connection) {
            if (Queries.one(connection, QUERY, Queries.NUMBER) != 1000) {
                throw new SQLException("wrong answer");
            }
        }
    }
}
