package io.spg99.tests.faults;

import static io.spg99.testrules.Waits.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.Metrics;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.CpuQuota;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A Pageserver on a node of its own is slow, and then stands still, while 16 clients make small transactions. */
@Slow.Faults
@Isolated
class SlowPageserverIT {

    private static final int BOUND_SECONDS = 30;
    private static final int CLIENTS = 16;
    private static final int ROWS = 200_000;
    private static final int ROWS_IN_TRANSACTION = 4;
    private static final int PAGESERVER = 4;

    /** With the quota, a snapshot of all blocks takes about this long, plus the node's other work. */
    private static final Duration WHOLE_TABLE = Duration.ofSeconds(24);

    private static final List<String> ROLES =
            List.of("control, compute, gateway, safekeeper", "safekeeper", "safekeeper", "pageserver");

    /** Each client has rows of its own, so that none can deadlock. */
    private static final String UPDATE = """
            UPDATE t SET n = n + 1
            WHERE id = ANY (ARRAY(SELECT random(0, %d) * %d + ? FROM generate_series(1, %d)))""".formatted(ROWS / CLIENTS - 1, CLIENTS, ROWS_IN_TRANSACTION);

    private final AtomicLong commits = new AtomicLong();
    private volatile boolean over;

    private record Database(ApiClient api, String name, String url, String user, String password) {

        /** The tenant has the same name. */
        static Database create(LoopbackCluster cluster, String name) {
            ApiClient api = cluster.api();
            JsonNode tenant =
                    api.post("/v2/tenants", "{\"name\":\"%s\"}".formatted(name)).body();
            ApiClient.Answer made =
                    api.post("/v2/tenants/" + name + "/dbs", "{\"name\":\"%s\",\"autoscale\":false}".formatted(name));
            assertEquals(201, made.status(), made::toString);
            return new Database(
                    api,
                    name,
                    "jdbc:postgresql://%s:6432/%s?sslmode=require".formatted(cluster.address(1), name),
                    tenant.path("pg_user").asText(),
                    tenant.path("pg_password").asText());
        }

        Connection connect() throws SQLException {
            return DriverManager.getConnection(url, user, password);
        }

        JsonNode describe() {
            return api.database(name, name);
        }

        double estimate() {
            return describe().path("estimated_recovery_seconds").asDouble();
        }

        double metric(String name) {
            return new Metrics(api.text("/metrics")).sum(name);
        }

        double waited() {
            return metric("spg99_snapshot_lag_wait_seconds_total");
        }

        void stopWithSnapshot() {
            api.stop(name, name);
            api.awaitSnapshot(name, name, WaitLimits.HANG);
        }
    }

    @Test
    @LongRunning
    void givenATenthOfACpu_thenSmallTransactionsAreSlowedWithinTwiceTheBound_butNotByAPageserverThatStandsStill()
            throws Exception {
        Path directory = DevProcess.temporaryDirectory();
        String settings = "spg99.compute.recovery-bound = %ds\n".formatted(BOUND_SECONDS);
        try (CpuQuota quota = new CpuQuota();
                LoopbackCluster cluster = LoopbackCluster.startOnDirectory(directory, ROLES, settings)) {
            long pageserver = cluster.nodePids().get(PAGESERVER - 1);
            int percent = percentOfCpu(cluster, pageserver);
            Database database = Database.create(cluster, "app");
            fill(database);
            quota.limit(pageserver, percent);

            List<FutureTask<Boolean>> clients = startClients(database);
            assertSlowedWithinTwiceTheBound(database);

            List<Long> worker = awaitRedoWorker(cluster);
            assertNotSlowedWhileFrozen(database, worker);
            double waited = database.waited();
            await("a thawed worker slows the clients again", () -> database.waited() > waited);
            assertNotSlowedWhileFrozen(database, List.of(pageserver));
            stop(clients);
        } finally {
            over = true;
            FileTree.delete(directory);
        }
    }

    /**
     * The clients change the whole table before a snapshot can measure their work. With a tenth of a slow processor, that
     * alone takes over three times the bound to replay, whatever their pace is afterwards. So a slow machine gets the share
     * that makes its Pageserver as slow as that of a fast one. Another database serves for the measurement, so that the
     * tested one learns no cost from it.
     */
    private static int percentOfCpu(LoopbackCluster cluster, long pageserver) throws SQLException, IOException {
        Database other = Database.create(cluster, "other");
        fill(other);
        Duration before = CpuQuota.usedBy(pageserver);
        try (Connection connection = other.connect();
                Statement statement = connection.createStatement()) {
            // A block has six rows.
            statement.execute("UPDATE t SET n = n + 1 WHERE id % 6 = 0");
        }
        other.stopWithSnapshot();
        Duration used = CpuQuota.usedBy(pageserver).minus(before);
        int percent = Math.clamp(used.multipliedBy(100).dividedBy(WHOLE_TABLE), 10, 100);
        System.out.printf("[figures] CPU time of a snapshot: %d ms, quota: %d %%%n", used.toMillis(), percent);
        return percent;
    }

    /** The low fill factor gives many blocks for little WAL. */
    private static void fill(Database database) throws SQLException {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE TABLE t (id int PRIMARY KEY, n int, filler char(100)) WITH (fillfactor = 10)");
            statement.execute("INSERT INTO t SELECT g, 0, '' FROM generate_series(0, %d) g".formatted(ROWS - 1));
            statement.execute("VACUUM ANALYZE t");
        }
        database.stopWithSnapshot();
    }

    private void assertSlowedWithinTwiceTheBound(Database database) {
        DoubleSummaryStatistics estimates = new DoubleSummaryStatistics();
        Set<String> snapshots = new HashSet<>();
        List<String> course = new ArrayList<>();
        JsonNode slowedInFill = database.describe().path("writes_slowed");
        // Own limit: each of these snapshots takes about as long as the bound.
        Awaitility.await("three snapshots of slowed clients")
                .atMost(WaitLimits.HANG.plusSeconds(8L * BOUND_SECONDS))
                .pollInterval(Duration.ofMillis(500))
                .until(() -> {
                    JsonNode record = database.describe();
                    estimates.accept(record.path("estimated_recovery_seconds").asDouble());
                    course.add(
                            "%s s at %d commits".formatted(record.path("estimated_recovery_seconds"), commits.get()));
                    if (!record.path("writes_slowed").equals(slowedInFill)) {
                        snapshots.add(record.path("snapshot_lsn").asText());
                    }
                    return snapshots.size() > 3;
                });
        System.out.println("[figures] estimated seconds of a recovery: " + estimates);
        assertTrue(estimates.getMax() > BOUND_SECONDS && estimates.getMax() < 2 * BOUND_SECONDS, course::toString);
        assertTrue(database.metric("spg99_recovery_estimate_seconds") > 0);
        assertEquals(BOUND_SECONDS, database.metric("spg99_recovery_bound_seconds"));
    }

    /** Returns its processes. */
    private static List<Long> awaitRedoWorker(LoopbackCluster cluster) {
        Path data = cluster.data(PAGESERVER);
        return Awaitility.await("a redo worker replays")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> PostgresProcesses.workingBelow(data),
                        pids -> pids.stream()
                                .map(PostgresProcesses::title)
                                .anyMatch(title -> title.contains("recovering")));
    }

    private void assertNotSlowedWhileFrozen(Database database, List<Long> processes) throws IOException {
        try {
            for (long pid : processes) {
                ProcessSignal.STOP.send(pid);
            }
            await("2,000 commits beyond twice the bound do not wait", () -> {
                boolean beyond = database.estimate() > 2 * BOUND_SECONDS;
                double waited = database.waited();
                awaitCommits(2000);
                return beyond && database.waited() == waited;
            });
            double waited = database.waited();
            Awaitility.await("and no later one waits")
                    .during(Duration.ofSeconds(6))
                    .atMost(WaitLimits.HANG)
                    .pollInterval(Duration.ofSeconds(1))
                    .failFast(() -> database.waited() > waited)
                    .until(() -> true);
        } finally {
            for (long pid : processes) {
                ProcessSignal.CONT.send(pid);
            }
        }
    }

    private void awaitCommits(int count) {
        long wanted = commits.get() + count;
        await("commits", () -> commits.get() >= wanted);
    }

    private List<FutureTask<Boolean>> startClients(Database database) {
        over = false;
        List<FutureTask<Boolean>> clients = IntStream.range(0, CLIENTS)
                .mapToObj(client -> new FutureTask<>(() -> update(database, client)))
                .toList();
        clients.forEach(client -> Thread.ofPlatform().daemon().start(client));
        return clients;
    }

    private boolean update(Database database, int client) throws SQLException {
        try (Connection connection = database.connect();
                PreparedStatement statement = connection.prepareStatement(UPDATE)) {
            statement.setInt(1, client);
            while (!over) {
                statement.executeUpdate();
                commits.incrementAndGet();
            }
        }
        return true;
    }

    /** Fails if any client got an error. */
    private void stop(List<FutureTask<Boolean>> clients) throws Exception {
        over = true;
        for (FutureTask<Boolean> client : clients) {
            assertTrue(client.get(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS));
        }
    }
}
