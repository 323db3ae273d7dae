package io.spg99.tests.cluster.balance;

import static io.spg99.testrules.Jdbc.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.compute.image.BaseImages;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.client.EventFollower;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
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
import java.util.stream.Stream;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The compute nodes db2 and db3 have one CPU each, and two busy databases start on the same one. */
@Slow.Cluster
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class BalanceIT {

    private static final String TENANT = "acme";
    private static final String DATABASES = "/v2/tenants/" + TENANT + "/dbs";
    private static final String COMPUTE = "control, compute, safekeeper";
    private static final String TRANSACTION = "BEGIN; SELECT txid_current()";

    /** A rate is measured over this many statements, which must end before the move begins. */
    private static final int MEASURED_WORK = 200;

    private final List<BusyDatabase> pair = new ArrayList<>();

    /** Sessions that keep a move from going on. */
    private final List<Connection> blockers = new ArrayList<>();

    private final List<Integer> killed = new ArrayList<>();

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
                spg99.gateway { wake-timeout = 2m, pool.freeze-timeout = 2m }
                spg99.lifecycle.handoff {
                  retry-min = 15s, drain-limit = 1m, stop-limit = 1m, switch-limit = 1m, freeze-limit = 2m
                }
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
        endBlockers();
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
            BusyDatabase stayed = besides(moved);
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
        verifyLedgers();
    }

    @Test
    @Order(2)
    void givenAMoveThatWaits_whenItsTargetIsKilled_thenNobodyNotices_andWhenItsSourceIs_thenOnlyWorkOnThatFails()
            throws Exception {
        startPair();
        block(pair, TRANSACTION);
        restartKilled();
        BusyDatabase first = awaitOne(pair, BalanceIT::awaitsTransaction);
        kill(target);
        for (Connection transaction : blockers) {
            execute(transaction, "COMMIT");
        }
        endBlockers();
        awaitState(first, "STEADY");
        assertNoFailures();
        assertEquals("db" + source, view(first).path("worker_id").asText());

        // The first database is not tried again at once, so the other one moves next.
        BusyDatabase second = besides(first);
        block(List.of(second), TRANSACTION);
        restartKilled();
        awaitOne(List.of(second), BalanceIT::awaitsTransaction);
        assertNoFailures();
        long lost = kill(source);

        second.assertOnlyRunningStatementsFailed(lost);
        first.assertOnlyRunningStatementsFailed(lost);
        assertThrows(SQLException.class, () -> execute(blockers.getFirst(), "COMMIT"));
        awaitPairOn(target);
        verifyLedgers();
    }

    enum Victim {
        SOURCE,
        TARGET
    }

    record Death(Victim victim, String state) {}

    static Stream<Death> deaths() {
        return Stream.of(new Death(Victim.TARGET, "STARTING_NEW"), new Death(Victim.SOURCE, "STOPPING_OLD"));
    }

    /** A pinned session makes the drain last, and a suspended server the state after it. */
    @ParameterizedTest
    @MethodSource("deaths")
    @Order(3)
    void givenAGatewayThatHoldsAllClients_whenANodeOfTheMoveIsKilled_thenNoneOfThemGetsAnError(Death death)
            throws Exception {
        startPair();
        block(pair, "SELECT pg_advisory_lock(1)");
        restartKilled();
        BusyDatabase moving =
                awaitOne(pair, view -> view.path("scale_state").asText().equals("DRAINING"));
        await("the Gateway holds the clients", () -> waitingClients(moving) == BusyDatabase.BUSY_SESSIONS);
        List<Long> suspended = processesThatEnd(death.state(), moving);
        for (long pid : suspended) {
            ProcessSignal.STOP.send(pid);
        }
        for (Connection pinned : blockers) {
            execute(pinned, "SELECT pg_advisory_unlock(1)");
        }
        awaitState(moving, death.state());

        long lost = kill(death.victim() == Victim.SOURCE ? source : target);
        for (long pid : suspended) {
            ProcessSignal.CONT.send(pid);
        }

        moving.assertNoFailures();
        System.out.printf(
                "[figures] %s: the clients went on after %d ms%n", death, (System.nanoTime() - lost) / 1_000_000);
        if (death.victim() == Victim.SOURCE) {
            besides(moving).assertOnlyRunningStatementsFailed(lost);
        } else {
            besides(moving).assertNoFailures();
        }
        for (Connection idle : blockers) {
            execute(idle, "SELECT 1");
        }
        awaitPairOn(death.victim() == Victim.SOURCE ? target : source);
        verifyLedgers();
    }

    /** Returns the candidate's processes, or those that the writer needs for its last commit and its shutdown. */
    private List<Long> processesThatEnd(String state, BusyDatabase database) {
        String id = view(database).path("id").asText();
        if (state.equals("STARTING_NEW")) {
            return PostgresProcesses.ofDatabase(cluster.data(target), id);
        }
        long postmaster = PostgresProcesses.postmaster(cluster.data(source), id);
        return PostgresProcesses.ofDatabase(cluster.data(source), id).stream()
                .filter(pid -> pid == postmaster || PostgresProcesses.title(pid).contains(BaseImages.SUPERUSER))
                .toList();
    }

    private long waitingClients(BusyDatabase database) {
        return api
                .get(DATABASES + "/" + database.name + "/clients")
                .body()
                .path("items")
                .findValuesAsText("state")
                .stream()
                .filter("waiting"::equals)
                .count();
    }

    /** Returns the {@link System#nanoTime} from which the node's servers are gone. */
    private long kill(int node) {
        killed.add(node);
        cluster.node(node).kill();
        await(
                "the end of its servers",
                () -> PostgresProcesses.workingBelow(cluster.data(node)).isEmpty());
        return System.nanoTime();
    }

    /** A test calls this when its pair is busy, so the time until the move passes while the node starts. */
    private void restartKilled() {
        for (int node : killed) {
            cluster.node(node).startAgain();
            cluster.awaitReady();
            giveOneCpu(node);
        }
        killed.clear();
    }

    private void awaitPairOn(int node) {
        for (BusyDatabase database : pair) {
            await(
                    "a writer on db" + node,
                    () -> view(database).path("worker_id").asText().equals("db" + node));
        }
    }

    private void awaitState(BusyDatabase database, String state) {
        await(state, () -> view(database).path("scale_state").asText().equals(state));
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
    private static boolean awaitsTransaction(JsonNode view) {
        return view.path("scale_state").asText().equals("PREPARING")
                && view.path("scale_failure_reason").asText().contains("waiting for a transaction");
    }

    private void block(List<BusyDatabase> databases, String sql) throws SQLException {
        for (BusyDatabase database : databases) {
            blockers.add(database.connect());
            execute(blockers.getLast(), sql);
        }
    }

    private void endBlockers() throws SQLException {
        for (Connection connection : blockers) {
            connection.close();
        }
        blockers.clear();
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
            database.assertNoFailures();
        }
    }

    private void verifyLedgers() throws InterruptedException, SQLException {
        for (BusyDatabase database : pair) {
            database.stopAndVerify();
        }
    }

    private BusyDatabase besides(BusyDatabase one) {
        return pair.get(1 - pair.indexOf(one));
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
