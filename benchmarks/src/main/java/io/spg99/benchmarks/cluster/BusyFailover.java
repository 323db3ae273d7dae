package io.spg99.benchmarks.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.benchmarks.measure.Measurements;
import io.spg99.benchmarks.workload.DatabaseFleet;
import io.spg99.benchmarks.workload.MeasuredDatabase;
import io.spg99.benchmarks.workload.PgBench;
import io.spg99.benchmarks.workload.PgBenchLedger;
import io.spg99.benchmarks.workload.PgBenchTables;
import io.spg99.benchmarks.workload.StockPair;
import io.spg99.benchmarks.workload.TpcbClients;
import io.spg99.catalog.sql.Queries;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.Standbys;
import io.spg99.harness.client.ApiClient;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The rows of {@link FailoverBench} for one database with pgbench's tables. */
final class BusyFailover {

    private static final TpcbClients.Load LOAD = new TpcbClients.Load(4, Duration.ZERO);

    private interface Fault {
        void strike() throws IOException, SQLException;
    }

    /** @param rate the commits a second after the pause, as a share of those before it */
    private record Outcome(Duration pause, double rate) {}

    private final MachineCluster cluster;
    private final String tenant;
    private final String user;
    private final String password;
    private final String name;
    private final int accounts;
    private final int rounds;
    private final Duration lead;

    /** @param lead how long the clients work before each fault */
    BusyFailover(MachineCluster cluster, JsonNode tenant, int accounts, int rounds, Duration lead) {
        this.cluster = cluster;
        this.tenant = tenant.path("name").asText();
        this.user = tenant.path("pg_user").asText();
        this.password = tenant.path("pg_password").asText();
        this.name = "accounts_" + accounts;
        this.accounts = accounts;
        this.rounds = rounds;
        this.lead = lead;
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(cluster.jdbcUrl(name, MachineCluster.GATEWAY), user, password);
    }

    private String path() {
        return "/v2/tenants/" + tenant + "/dbs/" + name;
    }

    void fill(String build) throws IOException, SQLException {
        DatabaseFleet.created(cluster.api(1)
                .post(
                        "/v2/tenants/" + tenant + "/dbs",
                        "{\"name\": \"%s\", \"size\": \"L2\", \"idle_timeout\": \"never\", \"postgres_build\": \"%s\"}"
                                .formatted(name, build)));
        Map<String, String> login = Map.of(
                "PGHOST",
                cluster.machines().address(MachineCluster.GATEWAY),
                "PGPORT",
                "6432",
                "PGUSER",
                user,
                "PGPASSWORD",
                password,
                "PGDATABASE",
                name,
                "PGSSLMODE",
                "require");
        try (Connection connection = connect()) {
            PgBenchTables.fill(new PgBench(name, login), connection, accounts);
        }
    }

    void delete() {
        cluster.api(1).delete(path() + "?force=true&purge=true");
    }

    private void setStandby(boolean isOn) {
        ApiClient.Answer answer = cluster.api(1).call("PATCH", path(), "{\"standby\": " + isOn + "}");
        if (answer.status() != 200) {
            throw new IllegalStateException("the setting was refused: " + answer);
        }
    }

    private Standbys standbys() {
        return new Standbys(cluster.api(1), tenant, name, MeasuredDatabase.LIMIT);
    }

    void wakes() throws SQLException {
        Measurements without = new Measurements();
        Measurements with = new Measurements();
        for (int round = 0; round < rounds; round++) {
            without.add(wake(false));
            with.add(wake(true));
        }
        System.out.printf(
                "wake to a row: without a standby %.0f ms, with one %.0f ms, ratio %.2f%n",
                without.medianMillis(), with.medianMillis(), with.medianMillis() / without.medianMillis());
    }

    private Duration wake(boolean hasStandby) throws SQLException {
        setStandby(hasStandby);
        if (hasStandby) {
            // A standby that has run could slow the next wake down.
            standbys().awaitFollowing();
        }
        cluster.api(1).stop(tenant, name);
        cluster.api(1).awaitSnapshot(tenant, name, MeasuredDatabase.LIMIT);
        long begin = System.nanoTime();
        try (Connection connection = connect()) {
            PgBenchTables.readAccount(connection, accounts);
            return Duration.ofNanos(System.nanoTime() - begin);
        }
    }

    void losses(boolean hasStandby, Set<MachineLoss> losses) throws Exception {
        setStandby(hasStandby);
        String kind = hasStandby ? "with a standby, " : "without a standby, ";
        // The standby moves when a lost machine has returned.
        Runnable ready = hasStandby ? standbys()::awaitFollowing : () -> {};
        List<Outcome> crashes = new ArrayList<>();
        for (int round = 0; round < rounds; round++) {
            int machine = awaitWriter(hasStandby);
            String id = cluster.api(1).database(tenant, name).path("id").asText();
            long postmaster = PostgresProcesses.postmaster(cluster.data(machine), id);
            crashes.add(measure(
                    this::connect,
                    ready,
                    () -> ProcessHandle.of(postmaster).orElseThrow().destroyForcibly()));
        }
        print(kind + "PostgreSQL crashes", crashes);
        for (MachineLoss loss : losses) {
            List<Outcome> outcomes = new ArrayList<>();
            for (int round = 0; round < rounds; round++) {
                int machine = awaitWriter(hasStandby);
                outcomes.add(measure(this::connect, ready, () -> loss.strike(cluster.machines(), machine)));
                loss.end(cluster, machine);
                cluster.awaitAllReady();
            }
            print(kind + loss.words, outcomes);
        }
        if (hasStandby) {
            System.out.printf(
                    "the standby took over in %d of %d faults%n", standbys().takeovers(), rounds * (1 + losses.size()));
        }
    }

    /** Returns the writer's machine. */
    private int awaitWriter(boolean hasStandby) throws InterruptedException {
        CommonSteps.untilCommitted(
                System.nanoTime(), MeasuredDatabase.LIMIT, () -> CommonSteps.executeAndClose(connect(), "SELECT"));
        if (hasStandby) {
            standbys().awaitFollowing();
        }
        return cluster.writersMachine(1, tenant, name);
    }

    /** @param directory a new directory for the stock servers */
    void stock(Path directory) throws Exception {
        String buffers;
        try (Connection connection = connect()) {
            buffers = Queries.one(connection, "SHOW shared_buffers", Queries.TEXT);
        }
        List<Outcome> outcomes = new ArrayList<>();
        try (StockPair pair = new StockPair(directory, Map.of("shared_buffers", buffers))) {
            pair.fill(accounts);
            for (int round = 0; round < rounds; round++) {
                pair.start();
                String url = pair.jdbcUrl();
                outcomes.add(measure(() -> DriverManager.getConnection(url, "local", ""), () -> {}, pair::failOver));
                pair.stop();
            }
        }
        FileTree.delete(directory);
        print("stock, promoted by hand", outcomes);
    }

    /** @param ready returns when the fault may come */
    private Outcome measure(TpcbClients.Login login, Runnable ready, Fault fault)
            throws IOException, SQLException, InterruptedException {
        long expected;
        try (Connection connection = login.connect()) {
            expected = PgBenchLedger.commits(connection);
        }
        Outcome outcome;
        try (TpcbClients clients = TpcbClients.start(login, LOAD, PgBenchLedger.scattered(accounts))) {
            double before = clients.rate(lead);
            ready.run();
            clients.takeLongestPause();
            fault.strike();
            clients.awaitCommits();
            Duration pause = clients.takeLongestPause();
            outcome = new Outcome(pause, clients.rateAfterFault(lead) / before);
            expected += clients.commits();
        }
        try (Connection connection = login.connect()) {
            PgBenchLedger.requireCommits(connection, expected);
            PgBenchLedger.requireBalance(connection, accounts);
        }
        return outcome;
    }

    private static void print(String row, List<Outcome> outcomes) {
        Measurements pauses = new Measurements();
        outcomes.forEach(outcome -> pauses.add(outcome.pause()));
        System.out.printf(
                "%s: pause median %.0f ms, longest %.0f ms; then %.2f of the earlier rate%n",
                row, pauses.medianMillis(), pauses.percentileMillis(100), Measurements.median(outcomes, Outcome::rate));
    }
}
