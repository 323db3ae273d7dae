package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.ClusterNodeProcess;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.client.ApiClient;
import io.spg99.operations.doctor.CheckResult;
import io.spg99.operations.doctor.Doctor;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.machine.MachineJoin;
import io.spg99.server.machine.MachineNetwork;
import io.spg99.server.site.DoctorTarget;
import io.spg99.storage.pageserver.ReceptionistPageservers;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Two machines in one zone, of which db1 has all roles and db2 a Safekeeper. A third machine in another zone adds a
 * compute node and a Pageserver, and is then lost. Each is a process with a loopback address of its own.
 */
@Slow.Cluster
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class AddedMachineIT {

    private static final int FIRST = 1;
    private static final int ADDED = 3;
    private static final int ROWS = 5000;
    private static final String TENANT = "acme";
    private static final String DATABASES = "/v2/tenants/" + TENANT + "/dbs";
    private static final String RIGHT_ROWS = "SELECT count(*) FROM item WHERE text = md5(id::text)";

    private final List<ClusterNodeProcess> nodes = new ArrayList<>();
    private Path directory;
    private FarBucket bucket;
    private ApiClient api;
    private JsonNode tenant;
    private int created;

    @BeforeAll
    void start() throws Exception {
        assumeTrue(FarBucket.isInstalled(), "minio is not installed");
        directory = DevProcess.temporaryDirectory();
        bucket = FarBucket.start(directory.resolve("s3"));
        start(FIRST, "control, compute, gateway, safekeeper, pageserver", "A");
        Path access = data(FIRST).resolve("dev.json");
        await("the first node's key", () -> Files.exists(access));
        String key =
                new ObjectMapper().readTree(access.toFile()).path("api_key").asText();
        api = ApiClient.secured("https://" + address(FIRST) + ":8443", key, authority());
        await("the API", () -> api.get("/v2/health").status() > 0);
        start(2, "safekeeper", "a");
        start(ADDED, "compute, pageserver", "b");
        await("all nodes are ready", () -> nodes.stream().allMatch(ClusterNodeProcess::isReady));
        tenant = api.post("/v2/tenants", "{\"name\": \"" + TENANT + "\"}").body();
    }

    private void start(int machine, String roles, String zone) throws IOException {
        Map<String, String> s3 = bucket.environment("platform");
        Files.writeString(config(machine), """
                spg99 {
                  node { roles = [%s], name = db%d, zone = %s, data = "%s" }
                  address.advertise = "%s"
                  cluster.seeds = ["%s:17355"]
                  safekeeper.id = sk%d
                  object-storage { kind = s3, s3 { endpoint = "%s", bucket = %s, access-key = %s, secret-key = "%s" } }
                }
                %s""".formatted(
                        roles,
                        machine,
                        zone,
                        data(machine),
                        address(machine),
                        address(FIRST),
                        machine,
                        s3.get("SPG99_S3_ENDPOINT"),
                        s3.get("SPG99_S3_BUCKET"),
                        s3.get("SPG99_S3_ACCESS_KEY"),
                        s3.get("SPG99_S3_SECRET_KEY"),
                        MachineCluster.PATIENT));
        if (machine != FIRST) {
            MachineJoin.run(
                    config(machine),
                    api.post("/v2/nodes/tokens", "{}").body().path("token").asText(),
                    said -> {});
        }
        nodes.add(ClusterNodeProcess.start(List.of(), config(machine), address(machine)));
    }

    @AfterAll
    void stop() throws IOException {
        nodes.forEach(ClusterNodeProcess::close);
        if (bucket != null) {
            bucket.close();
        }
        if (directory != null) {
            for (int machine = 1; machine <= nodes.size(); machine++) {
                NodeLogs.keep(directory, "db" + machine, data(machine));
            }
            FileTree.delete(directory);
        }
    }

    @Test
    @Order(1)
    void givenTwoSafekeepersAndTheControlNodeInOneZone_thenHealthAndTheDoctorReportBoth() {
        List<String> expected = List.of(
                "zone a has 2 of the 3 Safekeepers of group 1 (sk1 on db1, sk2 on db2), so its loss would stop the group's commits",
                "zone a has 1 of 1 control nodes (db1), so its loss could stop the cluster");

        Awaitility.await("health reports the zone").atMost(WaitLimits.HANG).untilAsserted(() -> {
            List<String> problems =
                    api.get("/v2/health").body().path("problems").findValuesAsText("message");
            assertEquals(
                    expected,
                    problems.stream().filter(text -> text.contains("zone")).toList());
        });

        assertEquals(List.of("a", "a", "b"), api.get("/v2/nodes").body().findValuesAsText("zone"));
        assertEquals(
                expected,
                Doctor.examine(DoctorTarget.ofNode(config(ADDED)), MachineNetwork.SYSTEM).stream()
                        .filter(finding ->
                                finding.check().equals("zones") && finding.status() == CheckResult.Status.WARNING)
                        .map(CheckResult::message)
                        .toList());
    }

    @Test
    @Order(1)
    void givenARunningControlNode_whenTheDoctorRuns_thenItReadsTheBuildsOfTheDatabasesOverTls() {
        List<CheckResult> findings = Doctor.examine(DoctorTarget.ofNode(config(FIRST)), MachineNetwork.SYSTEM);

        assertTrue(
                findings.stream().anyMatch(finding -> finding.message().matches("of \\d+ databases?, .* bundled .*")),
                findings::toString);
    }

    @Test
    @Order(2)
    void givenAnAddedPageserver_whenItIsLostWithWorkLeft_thenTheOtherFinishesItForRunningAndSleepingDatabases()
            throws Exception {
        String running = loadOnAddedPageserver("db1");
        assertServedByAddedPageserver(running);
        String stopping = loadOnAddedPageserver("db1");
        // The actor of this one is lost with the machine.
        String sleeping = loadOnAddedPageserver("db3");
        sleepWithoutSnapshot(sleeping);

        nodes.get(ADDED - 1).kill();
        api.stop(TENANT, stopping);
        execute(running, "UPDATE item SET id = id");
        Lsn written = Lsn.parse(query(running, "SELECT pg_current_wal_flush_lsn()"));

        api.awaitSnapshot(TENANT, stopping, WaitLimits.HANG);
        awaitDatabase(stopping, view -> view.path("archived_lsn").equals(view.path("wal_lsn")));
        awaitDatabase(
                running,
                view -> !Lsn.parse(view.path("archived_lsn").asText("0/0")).isBefore(written));
        awaitSnapshotWithoutWake(sleeping);
        for (String database : List.of(sleeping, stopping, running)) {
            assertEquals(String.valueOf(ROWS), query(database, RIGHT_ROWS), database);
        }
    }

    /** Creates databases until one belongs to the added Pageserver and runs on that compute node. */
    private String loadOnAddedPageserver(String compute) throws SQLException {
        while (true) {
            String name = "db_" + ++created;
            ApiClient.Answer made =
                    api.post(DATABASES, "{\"name\": \"%s\", \"idle_timeout\": \"never\"}".formatted(name));
            assertEquals(201, made.status(), made::toString);
            TimelineId timeline = new TimelineId(made.body().path("timeline_id").asText());
            if (rank(ADDED, timeline) > rank(FIRST, timeline)) {
                execute(
                        name,
                        "CREATE TABLE item AS SELECT id, md5(id::text) AS text FROM generate_series(1, " + ROWS
                                + ") id");
                if (awaitDatabase(name, view -> view.hasNonNull("worker_id"))
                        .path("worker_id")
                        .asText()
                        .equals(compute)) {
                    return name;
                }
            }
            api.delete(DATABASES + "/" + name + "?force=true&purge=true");
        }
    }

    private static long rank(int machine, TimelineId timeline) {
        return ReceptionistPageservers.rank("pekko://spg99@" + address(machine) + ":17355/system/pageserver", timeline);
    }

    /** The database runs beside the other Pageserver, which must get none of its work. */
    private void assertServedByAddedPageserver(String database) throws Exception {
        String timeline = api.database(TENANT, database).path("timeline_id").asText();
        api.stop(TENANT, database);
        api.awaitSnapshot(TENANT, database, WaitLimits.HANG);
        double requests = ofAdded("spg99_page_service_requests_total");

        assertEquals(String.valueOf(ROWS), query(database, RIGHT_ROWS));

        await("the added Pageserver serves pages", () -> ofAdded("spg99_page_service_requests_total") > requests);
        await("the added Pageserver archives WAL", () -> ofAdded("spg99_wal_archive_input_bytes_total") > 0);
        assertTrue(ofAdded("spg99_page_cache_bytes") > 0);
        assertTrue(Files.exists(data(ADDED).resolve("page-cache").resolve(timeline)));
        assertFalse(Files.exists(data(FIRST).resolve("page-cache").resolve(timeline)));
    }

    private double ofAdded(String metric) throws IOException {
        return nodes.get(ADDED - 1).metrics().sum(metric);
    }

    /** Without its directory for redo, the added Pageserver archives WAL and makes no snapshot. */
    private void sleepWithoutSnapshot(String database) throws IOException {
        Path redo = data(ADDED).resolve("postgres").resolve("redo");
        Files.move(redo, redo.resolveSibling("redo.away"));
        Files.createFile(redo);
        Instant stopped = Instant.now();
        api.stop(TENANT, database);
        await("the catalog knows that all WAL is archived", () -> {
            JsonNode view = listed(database);
            return view.path("state").asText().equals("stopped")
                    && view.hasNonNull("archived_at")
                    && Instant.parse(view.path("archived_at").asText()).isAfter(stopped)
                    && view.path("archived_lsn").equals(view.path("wal_lsn"));
        });
        JsonNode view = listed(database);
        assertNotEquals(view.path("wal_lsn"), view.path("snapshot_lsn"));
        assertTrue(Instant.parse(view.path("history_due_at").asText()).isBefore(Instant.now()), view::toString);
    }

    /** The Reconciler starts the actor within a minute. Only {@code -Plong} waits for it, as a request does the same. */
    private void awaitSnapshotWithoutWake(String database) {
        long generation = listed(database).path("generation").asLong();
        if (!Rounds.all()) {
            api.awaitSnapshot(TENANT, database, WaitLimits.HANG);
        }
        await("the catalog shows the snapshot", () -> {
            JsonNode view = listed(database);
            return view.path("snapshot_lsn").equals(view.path("wal_lsn"));
        });
        assertEquals(generation, listed(database).path("generation").asLong());
    }

    /** The list comes from the catalog, so it starts no actor. */
    private JsonNode listed(String database) {
        ApiClient.Answer list = api.get(DATABASES + "?limit=500");
        for (JsonNode view : list.body().path("items")) {
            if (view.path("name").asText().equals(database)) {
                return view;
            }
        }
        throw new AssertionError(database + " is not listed: " + list);
    }

    private JsonNode awaitDatabase(String database, Predicate<JsonNode> wanted) {
        return api.awaitDatabase(TENANT, database, WaitLimits.HANG, wanted);
    }

    private Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://%s:6432/%s?sslmode=verify-full&sslrootcert=%s"
                        .formatted(address(FIRST), database, authority()),
                tenant.path("pg_user").asText(),
                tenant.path("pg_password").asText());
    }

    private void execute(String database, String sql) throws SQLException {
        try (Connection connection = connect(database);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private String query(String database, String sql) throws SQLException {
        try (Connection connection = connect(database);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            row.next();
            return row.getString(1);
        }
    }

    private static String address(int machine) {
        return "127.0.0." + (30 + machine);
    }

    private Path data(int machine) {
        return directory.resolve("db" + machine);
    }

    private Path config(int machine) {
        return directory.resolve("db" + machine + ".conf");
    }

    private Path authority() {
        return data(FIRST).resolve("pki").resolve("ca.crt");
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(condition);
    }
}
