package io.spg99.tests.cluster.balance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.EventFollower;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Isolated;

/** The compute nodes db2 and db3 have one CPU each, and two busy databases start on the same one. */
@Slow.Cluster
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class BalanceIT {

    private static final String TENANT = "acme";
    private static final String DATABASES = "/v2/tenants/" + TENANT + "/dbs";
    private static final String COMPUTE = "control, compute, safekeeper";

    /** A rate is measured over this many statements, which must end before the move begins. */
    private static final int MEASURED_WORK = 200;

    private final List<BusyDatabase> pair = new ArrayList<>();
    private final List<Connection> transactions = new ArrayList<>();

    private Path directory;
    private LoopbackCluster cluster;
    private ApiClient api;
    private JsonNode tenant;
    private int created;

    /** The numbers of the node on which the pair has started, and of the other compute node. */
    private int source;

    private int target;

    @BeforeAll
    void start() throws IOException {
        assumeTrue(Program.succeeds("taskset", "--cpu-list", "0", "true"), "needs taskset and the CPU 0");
        assumeTrue(Program.succeeds("taskset", "--cpu-list", "1", "true"), "needs the CPU 1");
        directory = DevProcess.temporaryDirectory();
        cluster = LoopbackCluster.startOnDirectory(
                directory, List.of("control, gateway, safekeeper, pageserver", COMPUTE, COMPUTE), """
                spg99.gateway.wake-timeout = 2m
                pekko.cluster.failure-detector.acceptable-heartbeat-pause = 4s
                """);
        api = cluster.api();
        giveOneCpu(2);
        giveOneCpu(3);
        await("the catalog", () -> api.get("/v2/tenants").status() == 200);
        tenant = api.post("/v2/tenants", "{\"name\": \"" + TENANT + "\"}").body();
    }

    /** A node starts faster on all CPUs. A thread or a server that ends meanwhile makes taskset fail. */
    private void giveOneCpu(int node) {
        ProcessHandle process = ProcessHandle.of(cluster.node(node).pid()).orElseThrow();
        Predicate<ProcessHandle> bind = one ->
                Program.succeeds("taskset", "--all-tasks", "--pid", "--cpu-list", "" + (node - 2), "" + one.pid());
        await("the node is bound", () -> bind.test(process));
        await("its servers are bound", () -> process.descendants().allMatch(bind));
        await("the node reports one CPU", () -> cpuOf(node).path("cpus").asDouble() == 1);
    }

    @AfterEach
    void endClients() throws SQLException {
        endTransactions();
        for (BusyDatabase database : pair) {
            database.close();
        }
        pair.clear();
    }

    @AfterAll
    void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
            for (int node = 1; node <= 3; node++) {
                NodeLogs.keep(directory, "db" + node, cluster.data(node));
            }
        }
        if (directory != null) {
            FileTree.delete(directory);
        }
    }

    @Test
    @Order(1)
    void givenTwoBusyDatabasesOnOneNode_thenOneMovesAndNoClientGetsAnError() throws Exception {
        try (EventFollower events = api.follow()) {
            startPair();
            long began = System.nanoTime();
            double together = workPerSecond();
            pair.forEach(database -> database.ledger.takeLongestMillis());

            BusyDatabase moved =
                    awaitOne(pair, view -> view.path("worker_id").asText().equals("db" + target));
            double seconds = (System.nanoTime() - began) / 1e9;
            assertNoFailures();
            long waitOfMove = moved.ledger.takeLongestMillis();
            double apart = workPerSecond();
            BusyDatabase stayed = pair.get(1 - pair.indexOf(moved));
            assertEquals("db" + source, view(stayed).path("worker_id").asText());
            long waitOfResize = longestWaitOfResize(stayed);

            System.out.printf(
                    Locale.ROOT,
                    "[figures] apart after %.0f s; %.1f statements a second before and %.1f after, which is %.2f times;"
                            + " longest transaction %d ms in the move and %d ms in a change of size%n",
                    seconds,
                    together,
                    apart,
                    apart / together,
                    waitOfMove,
                    waitOfResize);
            assertEquals(
                    "the database moves to db%d, because db%d is short of CPU time".formatted(target, source),
                    events.steps(view(moved).path("id").asText(), "scale_state")
                            .getFirst()
                            .reason());
        }
        assertNoFailures();
        for (BusyDatabase database : pair) {
            database.stopAndVerify();
        }
    }

    @Test
    @Order(2)
    void givenAMove_whenItsTargetIsKilled_thenNobodyNotices_andWhenItsSourceIs_thenOnlyRunningStatementsFail()
            throws Exception {
        startPair();
        beginTransactions(pair);
        BusyDatabase first = awaitOne(pair, BalanceIT::isHeld);
        cluster.node(target).kill();
        for (Connection transaction : transactions) {
            transaction.commit();
        }
        endTransactions();
        await(
                "the move is given up",
                () -> view(first).path("scale_state").asText().equals("STEADY"));
        assertNoFailures();
        assertEquals("db" + source, view(first).path("worker_id").asText());

        // The first database is not tried again at once, so the other one moves next.
        BusyDatabase second = pair.get(1 - pair.indexOf(first));
        beginTransactions(List.of(second));
        cluster.node(target).startAgain();
        cluster.awaitReady();
        giveOneCpu(target);
        awaitOne(List.of(second), BalanceIT::isHeld);
        cluster.node(source).kill();

        for (BusyDatabase database : pair) {
            await(
                    "a new writer",
                    () -> view(database).path("worker_id").asText().equals("db" + target));
            Map<String, Integer> failures = database.checkAndGetFailures();
            System.out.println("[figures] errors after the loss of the source: " + failures);
            assertTrue(
                    failures.values().stream().mapToInt(Integer::intValue).sum() <= BusyDatabase.BUSY_SESSIONS,
                    failures::toString);
            database.stopAndVerify();
        }
    }

    /** A database wakes on the node of its actor, so two of any three share one. */
    private void startPair() throws SQLException {
        await(
                "no node is short",
                () -> !cpuOf(2).path("shortage").asBoolean()
                        && !cpuOf(3).path("shortage").asBoolean());
        Map<String, BusyDatabase> alone = new HashMap<>();
        while (pair.isEmpty()) {
            BusyDatabase database = create("app" + ++created);
            String node = api.awaitDatabase(
                            TENANT, database.name, WaitLimits.HANG, view -> view.hasNonNull("worker_id"))
                    .path("worker_id")
                    .asText();
            if (alone.putIfAbsent(node, database) != null) {
                pair.addAll(List.of(Objects.requireNonNull(alone.remove(node)), database));
                source = node.equals("db2") ? 2 : 3;
                target = 5 - source;
            }
        }
        for (BusyDatabase unused : alone.values()) {
            unused.close();
        }
        pair.forEach(BusyDatabase::start);
    }

    private BusyDatabase create(String name) throws SQLException {
        ApiClient.Answer made = api.post(DATABASES, "{\"name\": \"" + name + "\"}");
        assertEquals(201, made.status(), made::toString);
        String url = "jdbc:postgresql://%s:6432/%s?sslmode=verify-full&sslrootcert=%s"
                .formatted(cluster.address(1), name, cluster.data(1).resolve("pki/ca.crt"));
        return new BusyDatabase(
                name,
                url,
                tenant.path("pg_user").asText(),
                tenant.path("pg_password").asText());
    }

    /** Returns true if the candidate has caught up, and the handoff waits for an open transaction. */
    private static boolean isHeld(JsonNode view) {
        return view.path("scale_state").asText().equals("PREPARING")
                && view.path("scale_failure_reason").asText().contains("waiting for a transaction");
    }

    private void beginTransactions(List<BusyDatabase> databases) throws SQLException {
        for (BusyDatabase database : databases) {
            Connection connection = database.connect();
            transactions.add(connection);
            connection.setAutoCommit(false);
            FirstColumn.number(connection, "SELECT txid_current()");
        }
    }

    private void endTransactions() throws SQLException {
        for (Connection connection : transactions) {
            connection.close();
        }
        transactions.clear();
    }

    private long longestWaitOfResize(BusyDatabase database) throws Exception {
        long generation = view(database).path("generation").asLong();
        database.ledger.takeLongestMillis();
        assertEquals(
                202,
                api.post(DATABASES + "/" + database.name + "/scale", "{\"profile\": \"L2\"}")
                        .status());
        await("the change of size", () -> view(database).path("generation").asLong() > generation);
        database.ledger.awaitProgress(5);
        return database.ledger.takeLongestMillis();
    }

    private double workPerSecond() {
        long began = System.nanoTime();
        long before = work();
        await("work", () -> work() >= before + MEASURED_WORK);
        return (work() - before) * 1e9 / (System.nanoTime() - began);
    }

    private long work() {
        return pair.stream().mapToLong(BusyDatabase::work).sum();
    }

    private void assertNoFailures() throws InterruptedException, SQLException {
        for (BusyDatabase database : pair) {
            assertEquals(Map.of(), database.checkAndGetFailures(), database.name);
        }
    }

    private BusyDatabase awaitOne(List<BusyDatabase> among, Predicate<JsonNode> wanted) {
        return Awaitility.await("a move")
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(400))
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(
                        () -> among.stream()
                                .filter(database -> wanted.test(view(database)))
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private JsonNode view(BusyDatabase database) {
        return api.database(TENANT, database.name);
    }

    private JsonNode cpuOf(int node) {
        return api.get("/v2/nodes").body().path("items").path(node - 1).path("cpu");
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(250))
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(condition);
    }
}
