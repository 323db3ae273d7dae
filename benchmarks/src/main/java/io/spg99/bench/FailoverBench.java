package io.spg99.bench;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.tests.process.LocalPostgres;
import io.spg99.tests.process.MachineCluster;
import io.spg99.tests.process.Machines;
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
 * How long a client cannot commit when the machine of its writer is lost: from the fault to its next commit. A cluster of eight machines in
 * network namespaces stands beside stock PostgreSQL, whose standby is promoted by hand the moment that its primary is killed: nothing has to
 * notice it, and nobody to decide.
 */
@Command(
        name = "failover",
        footer = "spg99 bench failover --rounds 3",
        description = "Time from the loss of a writer's machine to the next commit, by kind of loss. Needs root.")
final class FailoverBench extends Benchmark {

    private static final String TENANT = "bench";
    private static final String DATABASE = "app";
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @Option(names = "--rounds", description = "Rounds of all faults (default: ${DEFAULT-VALUE}).")
    private int rounds = 5;

    @Option(
            names = "--faults",
            split = ",",
            paramLabel = "FAULT",
            description = "What happens to the machine: killed, cut, frozen (default: all).")
    private Set<Fault> faults = EnumSet.allOf(Fault.class);

    @Option(
            names = "--set",
            paramLabel = "SETTING=VALUE",
            description = "A setting of all nodes, such as pekko.cluster.failure-detector.heartbeat-interval=1s.")
    private List<String> settings = List.of();

    private enum Fault {
        KILLED("its power fails") {
            @Override
            void strike(Machines machines, int machine) throws IOException {
                machines.kill(machine);
            }

            @Override
            void end(MachineCluster cluster, int machine) {
                cluster.node(machine).startAgain();
            }
        },
        CUT("its link is cut") {
            @Override
            void strike(Machines machines, int machine) throws IOException {
                machines.cut(machine);
            }

            @Override
            void end(MachineCluster cluster, int machine) throws IOException {
                cluster.machines().heal(machine);
            }
        },
        FROZEN("it stands still") {
            @Override
            void strike(Machines machines, int machine) throws IOException {
                machines.freeze(machine);
            }

            @Override
            void end(MachineCluster cluster, int machine) throws IOException {
                cluster.machines().thaw(machine);
            }
        };

        private final String words;

        Fault(String words) {
            this.words = words;
        }

        abstract void strike(Machines machines, int machine) throws IOException;

        abstract void end(MachineCluster cluster, int machine) throws IOException;
    }

    /** Something that takes a moment and may fail. */
    private interface Step {
        void run() throws IOException, SQLException;
    }

    @Override
    void measure(Path directory) throws Exception {
        if (!Machines.allowed()) {
            throw new IllegalStateException("needs root, for network namespaces");
        }
        System.out.println("starting eight nodes and PostgreSQL with a standby in " + directory);
        Map<Fault, Samples> ours = new EnumMap<>(Fault.class);
        Samples stock = new Samples();
        try (MachineCluster cluster = MachineCluster.start(directory.resolve("cluster"), String.join("\n", settings));
                StockPair pair = new StockPair(directory.resolve("stock"))) {
            JsonNode tenant = Fleet.created(cluster.api(1).post("/v2/tenants", "{\"name\": \"" + TENANT + "\"}"));
            Fleet.created(cluster.api(1).post("/v2/tenants/" + TENANT + "/dbs", "{\"name\": \"" + DATABASE + "\"}"));
            Client client = new Client(
                    cluster.jdbcUrl(DATABASE, MachineCluster.GATEWAY),
                    tenant.path("pg_user").asText(),
                    tenant.path("pg_password").asText());
            for (int round = 1; round <= rounds; round++) {
                for (Fault fault : faults) {
                    Duration pause = lose(cluster, fault, client);
                    ours.computeIfAbsent(fault, kind -> new Samples()).add(pause);
                    Duration other = pair.promote();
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
    void removeLeftovers() {
        MachineCluster.removeNetwork();
    }

    private static Duration lose(MachineCluster cluster, Fault fault, Client client) throws Exception {
        // The end of the previous fault may have broken the client's connection.
        client.pause(() -> {});
        int machine = cluster.writersMachine(1, TENANT, DATABASE);
        Duration pause = client.pause(() -> fault.strike(cluster.machines(), machine));
        fault.end(cluster, machine);
        cluster.awaitAllReady();
        return pause;
    }

    /** One that has a connection open and, when that fails, opens the next. */
    private static final class Client {

        private final String url;
        private final Properties login = new Properties();
        private @Nullable Connection open;

        Client(String url, String user, String password) {
            this.url = url;
            login.setProperty("user", user);
            login.setProperty("password", password);
        }

        /** From the begin of the fault to the first commit that was begun when the fault was complete. */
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

    /** A primary, and a standby that has all it acknowledges. */
    private static final class StockPair implements AutoCloseable {

        private static final String NAME = "standby";

        private final Path directory;
        private LocalPostgres primary;
        private @Nullable LocalPostgres standby;
        private int made;

        StockPair(Path directory) throws IOException {
            this.directory = directory;
            this.primary = LocalPostgres.create(directory.resolve("first"));
        }

        Duration promote() throws IOException, SQLException, InterruptedException {
            made++;
            LocalPostgres next = primary.standby(directory.resolve("standby" + made), NAME);
            standby = next;
            primary.set("synchronous_standby_names", NAME);
            primary.start();
            next.launch();
            // Returns when the standby has it.
            CommonSteps.executeAndClose(primary.connect(), "CREATE TABLE IF NOT EXISTS lost (at timestamptz)");
            Client client = new Client(
                    "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/postgres?sslmode=disable&targetServerType=primary"
                            .formatted(primary.port(), next.port()),
                    "local",
                    "");
            client.commit();
            Duration pause = client.pause(() -> {
                primary.kill();
                CommonSteps.executeAndClose(next.connect(), "SELECT pg_promote()");
            });
            next.stop();
            primary = next;
            standby = null;
            return pause;
        }

        @Override
        public void close() throws IOException {
            if (standby != null) {
                standby.close();
            }
            primary.close();
        }
    }
}
