package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.ClusterNodeProcess;
import io.spg99.harness.DevProcess;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.client.ApiClient;
import io.spg99.server.machine.MachineJoin;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Two compute nodes of unequal size get three times as many wakes as fit, and then the larger one is lost. Each of the
 * three machines is a process with a loopback address of its own, and has a Safekeeper.
 */
@Slow.Cluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CapacityIT {

    private static final String TENANT = "acme";
    private static final String DATABASES = "/v2/tenants/" + TENANT + "/dbs";
    private static final String FULL = "53000";
    private static final String SERVED = "served";

    private static final int SMALL_MIB = 900;
    private static final int LARGE_MIB = 1100;

    /** Each server is charged at least this much, so that a few databases fill a node. */
    private static final int BUFFERS_MIB = 128;

    /** Two spares, the system database and two ledgers have their room already. */
    private static final int FIT = SMALL_MIB * 9 / 10 / BUFFERS_MIB + LARGE_MIB * 9 / 10 / BUFFERS_MIB - 5;

    private static final int LEDGER_CLIENTS = 2;

    /** Other classes share the processors, so no limit of time may decide anything but the refusal. */
    private static final String SETTINGS = """
            spg99.compute { profiles.L1.shared-buffers = %dMiB, early-sleep-after = 2s, room-timeout = 6s }
            spg99.gateway.wake-timeout = 3m
            pekko.cluster.failure-detector { heartbeat-interval = 1s, acceptable-heartbeat-pause = 20s }
            """.formatted(BUFFERS_MIB);

    private final Map<String, ClusterNodeProcess> nodes = new LinkedHashMap<>();
    private final ExecutorService clients = Executors.newCachedThreadPool();
    private final List<String> sleepers =
            IntStream.range(0, 3 * FIT).mapToObj(number -> "app" + number).toList();

    /** The databases of the ledgers, and the ledgers, by the name of their node. */
    private final Map<String, String> books = new HashMap<>();

    private final Map<String, Ledger> ledgers = new HashMap<>();

    private Path directory;
    private ApiClient api;
    private JsonNode tenant;

    @BeforeAll
    void start() throws Exception {
        directory = DevProcess.temporaryDirectory();
        start("small", "control, compute, gateway, safekeeper, pageserver", SMALL_MIB);
        Path access = directory.resolve("small/dev.json");
        await("the first node's key", () -> Files.exists(access));
        String key =
                new ObjectMapper().readTree(access.toFile()).path("api_key").asText();
        api = ApiClient.secured("https://" + address(1) + ":8443", key, authority());
        await("the API", () -> api.get("/v2/health").status() > 0);
        start("wal", "safekeeper", 0);
        start("large", "compute, safekeeper", LARGE_MIB);
        HealthyCluster.await(
                () -> await("all nodes are ready", () -> nodes.values().stream().allMatch(ClusterNodeProcess::isReady)),
                List.of(api),
                nodes.size());
        tenant = api.post("/v2/tenants", "{\"name\": \"" + TENANT + "\"}").body();
        for (int number = 0; books.size() < 2; number++) {
            openLedger("books" + number);
        }
        sleepers.forEach(name -> create(name, "1h"));
    }

    private void start(String name, String roles, int mebibytes) throws IOException {
        int machine = nodes.size() + 1;
        Path config = directory.resolve(name + ".conf");
        Path data = directory.resolve(name);
        Files.writeString(
                config, """
                spg99 {
                  node { roles = [%s], name = %s, data = "%s" }
                  address.advertise = "%s"
                  cluster.seeds = ["%s:17355"]
                  safekeeper.id = sk%d
                  compute.memory = %dMiB
                }
                %s""".formatted(roles, name, data, address(machine), address(1), machine, mebibytes, SETTINGS));
        if (machine > 1) {
            MachineJoin.run(
                    config,
                    api.post("/v2/nodes/tokens", "{}").body().path("token").asText(),
                    said -> {});
            FileTree.delete(data.resolve("objects"));
            Files.createSymbolicLink(data.resolve("objects"), directory.resolve("small/objects"));
        }
        nodes.put(name, ClusterNodeProcess.start(List.of(), config, address(machine)));
    }

    /** A wake stays on the node of its actor while that has room, so this ledger depends on one node only. */
    private void openLedger(String database) throws Exception {
        create(database, "never");
        connect(database).close();
        String node = api.awaitDatabase(TENANT, database, WaitLimits.HANG, view -> view.hasNonNull("worker_id"))
                .path("worker_id")
                .asText();
        if (books.putIfAbsent(node, database) != null) {
            api.stop(TENANT, database);
            return;
        }
        Ledger ledger = new Ledger(
                        url(database),
                        tenant.path("pg_user").asText(),
                        tenant.path("pg_password").asText())
                .thinking(Duration.ofMillis(200));
        ledgers.put(node, ledger);
        ledger.createTable();
        ledger.start(LEDGER_CLIENTS);
    }

    @AfterAll
    void stop() throws IOException {
        clients.shutdownNow();
        ledgers.values().forEach(Ledger::close);
        nodes.values().forEach(ClusterNodeProcess::close);
        for (String name : nodes.keySet()) {
            NodeLogs.keep(directory, name, directory.resolve(name));
        }
        FileTree.delete(directory);
    }

    @Test
    @Order(1)
    void givenThreeTimesAsManyWakesAsFit_thenEachIsServedOrGets53000AndRunningDatabasesGoOn() throws Exception {
        Map<String, Connection> busy = new ConcurrentHashMap<>();
        Map<String, String> outcomes = atOnce(sleepers, database -> {
            Connection connection = connect(database);
            connection.setAutoCommit(false);
            FirstColumn.number(connection, "SELECT txid_current()");
            busy.put(database, connection);
        });
        assertEquals(Set.of(SERVED, FULL), Set.copyOf(outcomes.values()), outcomes::toString);
        assertTrue(busy.size() <= FIT, outcomes::toString);
        assertEquals(
                Set.of("small", "large"),
                busy.keySet().stream()
                        .map(database -> field(database, "worker_id"))
                        .collect(Collectors.toSet()));
        List<String> refused = sleepers.stream()
                .filter(database -> !busy.containsKey(database))
                .toList();
        assertTrue(field(refused.getFirst(), "last_error").contains("free memory"));
        assertGrowthIsPostponed(book("large"));
        assertHealthReportsAFullCluster();
        assertDrainWaitsForRoom();
        for (String node : books.keySet()) {
            assertFalse(NodeLogs.read(directory.resolve(node)).contains("exited unexpectedly"));
        }
        String crashed = busy.keySet().iterator().next();
        try (Connection session = Objects.requireNonNull(busy.remove(crashed))) {
            assertCrashedWriterKeepsItsRoom(crashed, session, refused);
        }

        for (Connection connection : busy.values()) {
            connection.commit();
        }
        // The sessions stay connected, but they are idle now, and their databases make room.
        for (String database : refused.subList(0, FIT)) {
            await(database + " is served", () -> outcome(database, this::query).equals(SERVED));
        }
        String stopped = busy.keySet().stream()
                .filter(database -> !field(database, "state").equals("ready"))
                .findAny()
                .orElseThrow();
        await(
                "an idle session continues",
                () -> outcome(stopped, any -> FirstColumn.number(Objects.requireNonNull(busy.get(any)), "SELECT 1"))
                        .equals(SERVED));
        for (Connection connection : busy.values()) {
            connection.close();
        }
        for (String node : books.keySet()) {
            assertUndisturbed(node);
        }
    }

    private void assertHealthReportsAFullCluster() {
        Awaitility.await("health reports the full cluster")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .untilAsserted(() -> {
                    JsonNode health = api.get("/v2/health").body();
                    assertTrue(health.path("problems").toString().contains("cluster_full"), health::toString);
                    JsonNode room = health.path("room");
                    assertEquals(
                            (long) (SMALL_MIB + LARGE_MIB) << 20,
                            room.path("size_bytes").asLong(),
                            room::toString);
                    assertEquals("large", room.path("largest_node").asText());
                    assertEquals("no", room.path("survives_largest_node").asText(), room::toString);
                });
    }

    private void assertDrainWaitsForRoom() {
        assertEquals(202, api.post("/v2/nodes/large/drain", "").status());
        await(
                "the drain names the cause",
                () -> api.get("/v2/nodes")
                        .body()
                        .toString()
                        .contains("has memory for its databases, for example " + TENANT + "/"));
        assertEquals(202, api.post("/v2/nodes/large/undrain", "").status());
    }

    private void assertCrashedWriterKeepsItsRoom(String database, Connection session, List<String> others)
            throws Exception {
        ProcessHandle postmaster = ProcessHandle.of(FirstColumn.number(session, "SELECT pg_backend_pid()"))
                .flatMap(ProcessHandle::parent)
                .orElseThrow();
        Future<?> waiting = clients.submit(() -> atOnce(others.subList(0, 4), this::query));
        await(
                "wakes wait",
                () -> waiting.isDone()
                        || api.get("/v2/nodes")
                                        .body()
                                        .path("room")
                                        .path("waiting_wakes")
                                        .asInt()
                                > 0);

        postmaster.destroyForcibly();

        await("the writer is replaced", () -> field(database, "generation").matches("[3-9]"));
        assertEquals(SERVED, outcome(database, this::query));
        waiting.get();
    }

    private void assertGrowthIsPostponed(String database) {
        String path = DATABASES + "/" + database + "/scale";
        assertEquals(202, api.post(path, "{\"profile\": \"L3\"}").status());
        await("the reason", () -> field(database, "scale_failure_reason").startsWith("waiting for memory"));
        assertEquals("PREPARING", field(database, "scale_state"));
        assertEquals(202, api.post(path, "{\"profile\": \"L1\"}").status());
    }

    @Test
    @Order(2)
    void givenAFullCluster_whenItsLargerNodeIsLost_thenEachClientIsStillServedOrGets53000() throws Exception {
        Objects.requireNonNull(nodes.get("large")).kill();

        Map<String, String> outcomes = atOnce(sleepers, this::query);

        assertTrue(Set.of(SERVED, FULL).containsAll(outcomes.values()), outcomes::toString);
        assertTrue(outcomes.containsValue(FULL), outcomes::toString);
        Ledger moved = ledger("large");
        moved.awaitProgress(5);
        moved.stop();
        moved.verify();
        Map<String, Integer> failures = new HashMap<>(moved.failures());
        failures.remove(FULL);
        int open = LEDGER_CLIENTS + 1;
        assertTrue(failures.values().stream().mapToInt(Integer::intValue).sum() <= open, failures::toString);
        assertUndisturbed("small");
        ledger("small").stop();
        ledger("small").verify();
    }

    /** The API reads the system database, and generation 2 is the first writer of a database. */
    private void assertUndisturbed(String node) throws InterruptedException {
        ledger(node).awaitProgress(5);
        assertEquals(Map.of(), ledger(node).failures());
        assertEquals("2", field(book(node), "generation"));
    }

    private interface Client {
        void use(String database) throws SQLException;
    }

    private Map<String, String> atOnce(List<String> databases, Client client) throws Exception {
        Map<String, Future<String>> running = new TreeMap<>();
        databases.forEach(database -> running.put(database, clients.submit(() -> outcome(database, client))));
        Map<String, String> outcomes = new TreeMap<>();
        for (Map.Entry<String, Future<String>> entry : running.entrySet()) {
            outcomes.put(entry.getKey(), entry.getValue().get());
        }
        return outcomes;
    }

    private static String outcome(String database, Client client) {
        try {
            client.use(database);
            return SERVED;
        } catch (SQLException e) {
            return FULL.equals(e.getSQLState()) ? FULL : e.getSQLState() + " " + e.getMessage();
        }
    }

    private void query(String database) throws SQLException {
        try (Connection connection = connect(database)) {
            assertEquals(1, FirstColumn.number(connection, "SELECT 1"));
        }
    }

    private Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(
                url(database),
                tenant.path("pg_user").asText(),
                tenant.path("pg_password").asText());
    }

    private void create(String database, String idleTimeout) {
        ApiClient.Answer made =
                api.post(DATABASES, "{\"name\": \"%s\", \"idle_timeout\": \"%s\"}".formatted(database, idleTimeout));
        assertEquals(201, made.status(), made::toString);
    }

    private String field(String database, String name) {
        return api.database(TENANT, database).path(name).asText();
    }

    private Ledger ledger(String node) {
        return Objects.requireNonNull(ledgers.get(node));
    }

    private String book(String node) {
        return Objects.requireNonNull(books.get(node));
    }

    private String url(String database) {
        return "jdbc:postgresql://%s:6432/%s?sslmode=verify-full&sslrootcert=%s"
                .formatted(address(1), database, authority());
    }

    private Path authority() {
        return directory.resolve("small/pki/ca.crt");
    }

    private static String address(int machine) {
        return "127.60.%d.%d".formatted(ProcessHandle.current().pid() % 250, machine);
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
