package io.spg99.benchmarks.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.input.UserError;
import io.spg99.benchmarks.measure.Benchmark;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.StockPair;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.Machines;
import io.spg99.harness.MeasuredBuild;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how long a client cannot commit when the machine of its writer is lost, from the fault to its next commit.
 * It compares a cluster of eight machines in network namespaces with stock PostgreSQL. The stock standby is promoted as
 * soon as its primary is killed, so that side needs no time to detect the failure or to decide.
 */
@Command(
        name = "failover",
        footer = "spg99 bench failover --rounds 3",
        description = "Time from the loss of a writer's machine to the next commit, by kind of loss. Needs root.")
public final class FailoverBench extends Benchmark {

    private static final String TENANT = "bench";
    private static final String DATABASE = "app";
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int MUCH_DATA_MEGABYTES = 100;

    @Option(
            names = "--rows",
            split = ",",
            paramLabel = "ROW",
            defaultValue = "idle",
            description =
                    "idle: one client; busy: scattered updates, also with a crash of PostgreSQL; wake: the cost of the setting standby (default: ${DEFAULT-VALUE}).")
    private List<Row> rows = List.of();

    @Option(
            names = "--sizes",
            split = ",",
            paramLabel = "SIZE",
            defaultValue = "1500MB,7500MB",
            description = "Sizes of the tables for busy and wake (default: ${DEFAULT-VALUE}).")
    private List<String> sizes = List.of();

    @Option(
            names = "--standby",
            split = ",",
            paramLabel = "VALUE",
            defaultValue = "true,false",
            description = "Values of the setting standby for busy (default: ${DEFAULT-VALUE}).")
    private List<String> standby = List.of();

    @Option(
            names = "--seconds",
            description =
                    "Load before each fault of busy. The rate afterwards is that of at most ten seconds (default: ${DEFAULT-VALUE}).")
    private int seconds = 60;

    @Option(names = "--rounds", description = "Rounds of all faults (default: ${DEFAULT-VALUE}).")
    private int rounds = 5;

    @Option(
            names = "--faults",
            split = ",",
            paramLabel = "FAULT",
            description = "What happens to the machine: killed, cut, frozen (default: all).")
    private Set<MachineLoss> faults = EnumSet.allOf(MachineLoss.class);

    @Option(
            names = "--set",
            paramLabel = "SETTING=VALUE",
            description = "A setting of all nodes, such as pekko.cluster.failure-detector.heartbeat-interval=1s.")
    private List<String> settings = List.of();

    /** The databases name their build, because a new cluster needs some seconds before an added one is its default. */
    private String build = "";

    enum Row {
        IDLE,
        BUSY,
        WAKE
    }

    /** A short action that may fail. */
    private interface Step {
        void run() throws IOException, SQLException;
    }

    @Override
    public void checkOptions() {
        sizes.forEach(size -> PgBenchTables.megabytes(spec, size));
        refuseIf(rounds < 1 || seconds < 1, "--rounds and --seconds must be at least 1");
        refuseIf(!List.of("true", "false").containsAll(standby), "--standby takes true and false");
    }

    @Override
    public void useBuild(MeasuredBuild measured) throws IOException {
        super.useBuild(measured);
        build = measured.name();
    }

    @Override
    public void measure(Path directory) throws Exception {
        if (!Machines.allowed()) {
            throw new UserError("this benchmark needs root, for network namespaces");
        }
        System.out.println("starting eight nodes and PostgreSQL with a standby in " + directory);
        try (MachineCluster cluster = startCluster(directory.resolve("cluster"))) {
            JsonNode tenant =
                    DatabaseFleet.created(cluster.api(1).post("/v2/tenants", "{\"name\": \"" + TENANT + "\"}"));
            if (rows.contains(Row.IDLE)) {
                measureIdle(cluster, tenant, directory);
            }
            if (fillsTables()) {
                for (String size : sizes) {
                    measureSize(cluster, tenant, PgBenchTables.megabytes(spec, size), directory);
                }
            }
        }
    }

    private boolean fillsTables() {
        return rows.contains(Row.BUSY) || rows.contains(Row.WAKE);
    }

    private MachineCluster startCluster(Path directory) throws IOException {
        String lines = String.join("\n", settings);
        return fillsTables()
                        && sizes.stream().anyMatch(size -> PgBenchTables.megabytes(spec, size) >= MUCH_DATA_MEGABYTES)
                ? MachineCluster.startForMuchData(directory, lines)
                : MachineCluster.start(directory, lines);
    }

    private void measureSize(MachineCluster cluster, JsonNode tenant, int megabytes, Path directory) throws Exception {
        System.out.println("a database of " + megabytes + " MB");
        BusyFailover busy = new BusyFailover(
                cluster, tenant, PgBenchTables.accounts(megabytes), rounds, Duration.ofSeconds(seconds));
        busy.fill(build);
        if (rows.contains(Row.WAKE)) {
            busy.wakes();
        }
        if (rows.contains(Row.BUSY)) {
            for (String value : standby) {
                busy.losses(Boolean.parseBoolean(value), faults);
            }
            busy.stock(directory.resolve("stock" + megabytes));
        }
        busy.delete();
    }

    private void measureIdle(MachineCluster cluster, JsonNode tenant, Path directory) throws Exception {
        Map<MachineLoss, Measurements> ours = new EnumMap<>(MachineLoss.class);
        Measurements stock = new Measurements();
        try (StockPair pair = new StockPair(directory.resolve("stock"), Map.of())) {
            DatabaseFleet.created(cluster.api(1)
                    .post(
                            "/v2/tenants/" + TENANT + "/dbs",
                            "{\"name\": \"%s\", \"postgres_build\": \"%s\"}".formatted(DATABASE, build)));
            Client client = new Client(
                    cluster.jdbcUrl(DATABASE, MachineCluster.GATEWAY),
                    tenant.path("pg_user").asText(),
                    tenant.path("pg_password").asText());
            for (int round = 1; round <= rounds; round++) {
                for (MachineLoss fault : faults) {
                    Duration pause = lose(cluster, fault, client);
                    ours.computeIfAbsent(fault, kind -> new Measurements()).add(pause);
                    Duration other = promote(pair);
                    stock.add(other);
                    System.out.printf(
                            "round %d: %-16s %6d ms, stock %6d ms%n",
                            round, fault.words, pause.toMillis(), other.toMillis());
                }
            }
        }
        System.out.printf("%n%-18s %10s %10s %8s%n", "the writer's machine", "median ms", "longest ms", "ratio");
        ours.forEach((fault, samples) -> System.out.printf(
                "%-20s %10.0f %10.0f %8.1f%n",
                fault.words,
                samples.medianMillis(),
                samples.percentileMillis(100),
                samples.medianMillis() / stock.medianMillis()));
        System.out.printf("%-20s %10.0f %10.0f%n", "stock, by hand", stock.medianMillis(), stock.percentileMillis(100));
    }

    @Override
    public void removeLeftovers() {
        MachineCluster.removeNetwork();
    }

    private static Duration lose(MachineCluster cluster, MachineLoss fault, Client client) throws Exception {
        // The end of the previous fault may have broken the client's connection.
        client.pause(() -> {});
        int machine = cluster.writersMachine(1, TENANT, DATABASE);
        Duration pause = client.pause(() -> fault.strike(cluster.machines(), machine));
        fault.end(cluster, machine);
        cluster.awaitAllReady();
        return pause;
    }

    /** A client that keeps one connection open, and reconnects when that fails. */
    private static final class Client {

        private final String url;
        private final Properties login = new Properties();
        private @Nullable Connection open;

        Client(String url, String user, String password) {
            this.url = url;
            login.setProperty("user", user);
            login.setProperty("password", password);
        }

        /**
         * Returns the time from the beginning of the fault to the first commit that began after the fault was complete.
         */
        Duration pause(Step fault) throws IOException, SQLException, InterruptedException {
            long began = System.nanoTime();
            fault.run();
            return CommonSteps.untilCommitted(began, LIMIT, this::commit);
        }

        void commit() throws SQLException {
            Connection connection = open == null ? DriverManager.getConnection(url, login) : open;
            open = null;
            try (Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE IF NOT EXISTS lost (at timestamptz)");
                statement.execute("INSERT INTO lost VALUES (now())");
            } catch (SQLException e) {
                connection.close();
                throw e;
            }
            open = connection;
        }
    }

    private static Duration promote(StockPair pair) throws IOException, SQLException, InterruptedException {
        pair.start();
        Client client = new Client(pair.jdbcUrl(), "local", "");
        client.commit();
        Duration pause = client.pause(pair::failOver);
        pair.stop();
        return pause;
    }
}
