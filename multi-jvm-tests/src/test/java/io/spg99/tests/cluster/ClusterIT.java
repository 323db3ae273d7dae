package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.harness.ClusterNodeProcess;
import io.spg99.harness.DevProcess;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.Machines;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.Program;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.replication.PgReplicationConnection;
import io.spg99.storage.replication.ReplicationException;
import io.spg99.storage.replication.ReplicationTarget;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.cluster.MachineLosses.Loss;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.ledger.PgbenchLedger;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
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
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Any machine of a platform with separate roles may go, in order or not. Where {@link ThreeMachinesIT} causes the same
 * fault on machines with all roles, the test here is {@code @LongRunning}.
 */
@Slow.Cluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Isolated
class ClusterIT {

    private static final Duration CLIENTS_PAUSE = Duration.ofMillis(25);

    /** From the loss of a writer's machine to the next commit. Only {@code -Plong} checks it. */
    private static final Duration PAUSE_LIMIT = Duration.ofSeconds(30);

    private static final int CLIENTS = 4;

    /**
     * These machines restart with a certificate in its last year, and must get a new one. The first has the CA's key,
     * and the second has to ask a control node.
     */
    private static final Set<Integer> RENEWING = Set.of(2, MachineCluster.GATEWAY);

    /** The machines that restart. Outside {@code -Plong} one of each kind does, so the versions stay mixed. */
    private static final List<Integer> ROLLING = Rounds.all()
            ? IntStream.rangeClosed(1, MachineCluster.ALL).boxed().toList()
            : List.of(2, 4, MachineCluster.GATEWAY);

    /** SQLSTATE with which a server that ends takes leave of its clients. */
    private static final String GOING = "57P01";

    /** SQLSTATE of a query that could not fetch a block. */
    private static final String READ_FAILED = "58030";

    private MachineCluster cluster;
    private JsonNode tenant;
    private int restarts;

    @BeforeAll
    void start() throws Exception {
        assumeTrue(Machines.allowed(), "needs root, for network namespaces");
        cluster = MachineCluster.start(DevProcess.temporaryDirectory(), MachineCluster.PATIENT);
        awaitHealth();
        tenant = cluster.api(1).post("/v2/tenants", "{\"name\": \"bank\"}").body();
    }

    @BeforeEach
    void awaitHealth() {
        HealthyCluster.await(
                cluster::awaitAllReady, List.of(cluster.api(1), cluster.api(2), cluster.api(3)), MachineCluster.ALL);
    }

    /** @param gateway machines, in the order in which its clients try them */
    private Ledger openLedger(String database, int... gateway) throws Exception {
        create(database);
        return startLedger(database, gateway);
    }

    private void create(String database) {
        JsonNode made = cluster.api(2)
                .post("/v2/tenants/bank/dbs", "{\"name\": \"" + database + "\"}")
                .body();
        assertEquals(database, made.path("name").asText(), made::toString);
    }

    private Ledger startLedger(String database, int... gateway) throws Exception {
        Ledger ledger = new Ledger(
                        cluster.jdbcUrl(database, gateway),
                        tenant.path("pg_user").asText(),
                        tenant.path("pg_password").asText())
                .thinking(CLIENTS_PAUSE);
        ledger.createTable();
        ledger.start(CLIENTS);
        ledger.awaitProgress(50);
        return ledger;
    }

    @AfterAll
    void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
        }
    }

    /** The other tests also run without these programs, with less effect. This one reports that as a skipped test. */
    @Test
    @Order(10)
    void givenMinioAndPgbench_whenTheClusterHasRun_thenItsObjectsAreInTheBucket() throws IOException {
        assumeTrue(Program.find("minio").isPresent(), "minio is not installed, so the cluster used a directory");
        assumeTrue(
                Program.find("pgbench").isPresent(), "pgbench is not installed, so the cluster ran without its load");
        try (Stream<Path> timelines = Files.list(cluster.bucket().resolve("timelines"))) {
            assertTrue(timelines.findAny().isPresent());
        }
    }

    @Test
    @Order(0)
    void givenTheKeyThatServersCanRead_whenItIsShownToASafekeeper_thenItOpensNoWal() {
        int machine = MachineCluster.STORAGE_NODES.getFirst();
        WalSource safekeeper =
                new WalSource(SafekeeperId.ALL.getFirst(), cluster.machines().address(machine), 17356, null);
        TlsIdentity servers = PlatformPki.files(cluster.data(1).resolve("pki"), TlsIdentity.COMPUTE);
        ReplicationTarget target = WalFetch.target(safekeeper, new TimelineId("0".repeat(32)), servers, "test");

        Throwable refusal = assertThrows(ReplicationException.class, () -> PgReplicationConnection.open(target))
                .getCause();

        assertTrue(String.valueOf(refusal).contains("does not allow reading WAL"), String.valueOf(refusal));
    }

    @Test
    @Order(0)
    void whenMachinesHaveJoined_thenOnlyControlNodesHaveThePlatformsKeys() throws IOException {
        for (String secret : List.of("pki/ca.key", "secrets/master.key", "secrets/api.key")) {
            String first = Files.readString(cluster.data(1).resolve(secret));
            for (int machine = 2; machine <= MachineCluster.ALL; machine++) {
                Path file = cluster.data(machine).resolve(secret);
                if (machine <= MachineCluster.CONTROLS) {
                    assertTrue(first.equals(Files.readString(file)), file + " differs");
                } else {
                    assertFalse(Files.exists(file), file::toString);
                }
            }
        }
    }

    /** Nothing where that program is not installed. */
    private Optional<PgbenchLedger> startPgbench(String database, Duration length) throws IOException {
        cluster.api(1).post("/v2/tenants/bank/dbs", "{\"name\": \"" + database + "\"}");
        return PgbenchLedger.start(
                Map.of(
                        "PGHOST", cluster.machines().address(MachineCluster.GATEWAY),
                        "PGPORT", "6432",
                        "PGDATABASE", database,
                        "PGUSER", tenant.path("pg_user").asText(),
                        "PGPASSWORD", tenant.path("pg_password").asText(),
                        "PGSSLMODE", "verify-full",
                        "PGSSLROOTCERT", cluster.authority().toString()),
                length);
    }

    /** Transactions that run end, and others wait for the next writer. */
    @Test
    @LongRunning
    @Order(1)
    void whenTheWritersNodeLeavesInOrder_thenAnotherGoesOnAndNoTransactionFails() throws Exception {
        Optional<PgbenchLedger> pgbench = startPgbench("bench", Duration.ofSeconds(20));
        try (Ledger ledger = openLedger("orderly", MachineCluster.GATEWAY)) {
            ClusterNodeProcess leaving = cluster.node(cluster.writersMachine(1, "bank", "orderly"));
            leaving.stop();
            ledger.awaitProgress(50);
            leaving.startAgain();
            cluster.awaitAllReady();
            ledger.awaitProgress(50);
            ledger.stop();
            ledger.verify();
            assertEquals(Map.of(), ledger.failures());
        }
        if (pgbench.isPresent()) {
            pgbench.get()
                    .verify(
                            cluster.jdbcUrl("bench", MachineCluster.GATEWAY),
                            tenant.path("pg_user").asText(),
                            tenant.path("pg_password").asText());
        }
    }

    @Test
    @Order(2)
    void whenTheOperatorHasAllowedNoSource_thenASubscriptionIsRefused() {
        create("subscriber");
        String subscribe = "CREATE SUBSCRIPTION near CONNECTION 'host=127.0.0.1 password=x' PUBLICATION items"
                + " WITH (connect = false)";
        String refusal = assertThrows(SQLException.class, () -> number("subscriber", subscribe))
                .toString();
        assertTrue(refusal.contains("spg99.compute.subscription-sources"), refusal);
    }

    @Test
    @LongRunning
    @Order(3)
    void whenAllNodesGetThePreviousReleaseAndThenThisOneAgain_thenNoTransactionFails() throws Exception {
        assumeTrue(StockBuilds.TESTED == 17, "earlier releases cannot join a cluster that has databases on 18");
        restartAll(Optional.of(InstalledTools.previousRelease()));
        String written = "rolling" + restarts;
        restartAll(Optional.empty());

        ApiClient.Answer made = branch(written, written + "_upgraded");
        assertEquals(201, made.status(), made::toString);
        assertEquals(transfers(written), transfers(written + "_upgraded"));
    }

    private ApiClient.Answer branch(String parent, String name) {
        return cluster.api(MachineCluster.CONTROLS)
                .post(
                        "/v2/tenants/bank/dbs",
                        "{\"name\": \"%s\", \"from\": {\"database\": \"%s\"}}".formatted(name, parent));
    }

    private int transfers(String database) throws SQLException {
        return number(database, "SELECT count(*) FROM ledger");
    }

    /** A Gateway that goes tells each of its clients so, once. */
    private void restartAll(Optional<String> classPath) throws Exception {
        restarts++;
        try (Ledger one = openLedger("rolling" + restarts, MachineCluster.GATEWAY, MachineCluster.GATEWAY + 1);
                Ledger other = openLedger("again" + restarts, MachineCluster.GATEWAY + 1, MachineCluster.GATEWAY)) {
            for (int machine : ROLLING) {
                if (machine == MachineCluster.GATEWAY) {
                    assertEquals(Map.of(), one.failures());
                    assertEquals(Map.of(), other.failures());
                }
                ClusterNodeProcess node = cluster.node(machine);
                node.stop();
                boolean renews = classPath.isEmpty() && RENEWING.contains(machine);
                if (renews) {
                    cluster.age(machine);
                    RenewalOfCertificates.assertDue(cluster.memberCertificate(machine));
                }
                node.startAgain(classPath);
                cluster.awaitAllReady();
                if (renews) {
                    RenewalOfCertificates.await(cluster.memberCertificate(machine));
                }
                if (classPath.isEmpty() && machine > MachineCluster.CONTROLS && machine < MachineCluster.GATEWAY) {
                    assertEquals(3, followers("rolling" + restarts), "the next Safekeeper may go: m" + machine);
                }
                one.awaitProgress(20);
                other.awaitProgress(20);
            }
            for (Ledger ledger : List.of(one, other)) {
                ledger.stop();
                ledger.verify();
                Map<String, Integer> failures = ledger.failures();
                assertTrue(Set.of(GOING).containsAll(failures.keySet()), failures::toString);
                // The clients and the auditor, by either Gateway.
                int most = 2 * (CLIENTS + 1);
                assertTrue(
                        failures.values().stream().mapToInt(Integer::intValue).sum() <= most, failures::toString);
            }
        }
    }

    /** Safekeepers that take WAL from a database's writer. */
    private int followers(String database) throws SQLException {
        return number(database, "SELECT count(DISTINCT application_name) FROM pg_stat_replication");
    }

    private int number(String database, String query) throws SQLException {
        try (Connection connection = DriverManager.getConnection(
                        cluster.jdbcUrl(database, MachineCluster.GATEWAY),
                        tenant.path("pg_user").asText(),
                        tenant.path("pg_password").asText());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getInt(1);
        }
    }

    private String state(String node) {
        for (JsonNode listed : cluster.api(1).get("/v2/nodes").body().path("items")) {
            if (listed.path("name").asText().equals(node)) {
                return listed.path("state").asText();
            }
        }
        throw new AssertionError(node + " is not listed");
    }

    /** It follows the rolling upgrade, because it keeps the earlier release out. */
    @Test
    @Order(4)
    void whenSqlCreatesAndDropsADatabaseAtOneGateway_thenTheOtherGatewayAgreesAtOnce() throws SQLException {
        try (Connection admin = connect("postgres", MachineCluster.GATEWAY);
                Statement statement = admin.createStatement()) {
            for (String options : List.of("", " TEMPLATE postgres", "")) {
                assertEquals(
                        "3D000",
                        assertThrows(SQLException.class, () -> connect("by_sql", MachineCluster.ALL))
                                .getSQLState());
                statement.execute("CREATE DATABASE by_sql" + options);
                try (Connection client = connect("by_sql", MachineCluster.ALL);
                        Statement inNew = client.createStatement()) {
                    inNew.execute("CREATE TABLE names AS SELECT datname FROM pg_database");
                    assertEquals(
                            1, FirstColumn.number(client, "SELECT count(*) FROM names WHERE datname = 'postgres'"));
                }
                statement.execute("DROP DATABASE by_sql");
            }
        }
    }

    @Test
    @Order(4)
    void whenClientsUseBothGateways_thenAControlNodeListsAndEndsThem() throws SQLException {
        String path = "/v2/tenants/bank/dbs/postgres/clients";
        try (Connection first = connect("postgres", MachineCluster.GATEWAY);
                Connection second = connect("postgres", MachineCluster.ALL)) {
            JsonNode listed = Awaitility.await("both clients")
                    .atMost(WaitLimits.HANG)
                    .until(
                            () -> cluster.api(1).get(path).body(),
                            page -> page.path("total").asInt() == 2
                                    && page.path("missing_gateways").asInt() == 0);

            for (String id : listed.path("items").findValuesAsText("id")) {
                assertEquals(204, cluster.api(2).delete(path + "/" + id).status());
            }

            assertThrows(SQLException.class, () -> FirstColumn.number(first, "SELECT 1"));
            assertThrows(SQLException.class, () -> FirstColumn.number(second, "SELECT 1"));
        }
    }

    private Connection connect(String database, int gateway) throws SQLException {
        return DriverManager.getConnection(
                cluster.jdbcUrl(database, gateway),
                tenant.path("pg_user").asText(),
                tenant.path("pg_password").asText());
    }

    /** As while its machine is moved to other hardware: the others go on without it, and it joins again. */
    @Test
    @Order(4)
    void whenAGatewayStandsStillUntilItIsExcluded_thenItsClientsStay() throws Exception {
        try (Ledger ledger = openLedger("still", MachineCluster.GATEWAY)) {
            String name = "m" + MachineCluster.GATEWAY;
            cluster.machines().freeze(MachineCluster.GATEWAY);
            Awaitility.await(name + " is excluded")
                    .atMost(WaitLimits.HANG)
                    .until(() -> state(name).equals("down"));
            cluster.machines().thaw(MachineCluster.GATEWAY);
            ledger.awaitProgress(20);
            Awaitility.await(name + " is a member again")
                    .atMost(WaitLimits.HANG)
                    .until(() -> state(name).equals("up"));
            cluster.awaitAllReady();
            ledger.awaitProgress(50);
            ledger.stop();
            ledger.verify();
            assertEquals(Map.of(), ledger.failures());
        }
    }

    /**
     * The faults are shorter than the cluster needs to notice them, so the compute keeps asking the lost Pageserver.
     * The replacement of the Safekeepers' machines kills each Pageserver.
     */
    @Test
    @LongRunning
    @Order(5)
    void whenEachPageserverIsFrozenAndCutOffInTurn_thenNoQueryFailsAndEveryPageIsRight() throws Exception {
        assumeTrue(Program.find("minio").isPresent(), "minio is not installed, and a directory has no page service");
        create("pages");
        ColdTables cold = new ColdTables(
                cluster.jdbcUrl("pages", MachineCluster.GATEWAY),
                tenant.path("pg_user").asText(),
                tenant.path("pg_password").asText());
        cold.create();
        cluster.api(1).stop("bank", "pages");
        cluster.api(1).awaitSnapshot("bank", "pages", WaitLimits.HANG);
        try (Ledger ledger = startLedger("pages", MachineCluster.GATEWAY)) {
            ClusterNodeProcess compute = cluster.node(cluster.writersMachine(1, "bank", "pages"));
            for (MachineFault fault : List.of(MachineFault.FROZEN, MachineFault.CUT)) {
                long fromBucket = 0;
                for (int machine : MachineCluster.STORAGE_NODES) {
                    awaitPageService(cold, compute);
                    long before = pageReads(compute, "source=bucket");
                    fault.strike(cluster, machine);
                    try {
                        cold.readNext();
                        cold.readNext();
                        ledger.awaitProgress(5);
                    } finally {
                        fault.end(cluster, machine);
                    }
                    fromBucket += pageReads(compute, "source=bucket") - before;
                    awaitRecovery("pages");
                }
                assertTrue(fromBucket > 0, "one of them owned the timeline: " + fault);
            }
            awaitPageService(cold, compute);
            ledger.stop();
            ledger.verify();
            assertEquals(Map.of(), ledger.failures());
        }
    }

    /** The next fault must not meet a Safekeeper or a member that is still away from the last one. */
    private void awaitRecovery(String database) {
        Awaitility.await("all nodes are up, and all Safekeepers follow")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .until(() -> {
                    cluster.awaitAllReady();
                    List<String> states = cluster.api(1).get("/v2/nodes").body().findValuesAsText("state");
                    return states.equals(Collections.nCopies(MachineCluster.ALL, "up")) && followers(database) == 3;
                });
    }

    /** No compute node has a Pageserver, so a read that one answers has crossed the network with TLS. */
    private static void awaitPageService(ColdTables cold, ClusterNodeProcess compute) throws IOException {
        long before = pageReads(compute, "source=pageserver");
        Awaitility.await("a Pageserver serves pages")
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> {
                    cold.readNext();
                    return pageReads(compute, "source=pageserver") > before;
                });
    }

    private static long pageReads(ClusterNodeProcess compute, String label) throws IOException {
        return (long) compute.metrics().sum("spg99_page_reads_seconds_count", label);
    }

    /** {@link ThreeMachinesIT} freezes and kills a writer's machine in every full run. */
    @Test
    @LongRunning
    @Order(6)
    void whenTheWritersMachineVanishes_thenAnotherGoesOnAndNothingIsLost() throws Exception {
        try (Ledger ledger = openLedger("lost", MachineCluster.GATEWAY + 1)) {
            int lost = cluster.writersMachine(1, "bank", "lost");
            Instant cut = Instant.now();
            cluster.machines().cut(lost);
            ledger.awaitProgress(20);
            Duration pause = Duration.between(cut, Instant.now());
            System.out.println("from the loss of the writer's machine to the next commits: " + pause);
            assertTrue(!Rounds.all() || pause.compareTo(PAUSE_LIMIT) < 0, pause::toString);
            cluster.machines().heal(lost);
            cluster.awaitAllReady();
            ledger.awaitProgress(50);
            ledger.stop();
            ledger.verify();
        }
    }

    /** The tests above lose single machines, and {@link MachineFaultsIT} has the rest. */
    @Test
    @Order(7)
    void whenMachinesAreLost_thenNothingIsLost() throws Exception {
        Random random = Seed.random();
        MachineLosses losses = new MachineLosses(cluster, tenant);
        losses.openLedgers();
        try {
            for (List<Loss> loss : MachineLosses.ofOne(random).subList(0, Rounds.of(0, 2))) {
                losses.lose(loss);
            }
            losses.lose(MachineLosses.ofTwo(random).getFirst());
            losses.part(MachineLosses.partings(random).getFirst());
            losses.verifyLedgers();
        } finally {
            losses.closeLedgers();
            losses.report();
        }
    }

    /** The first control node is not there when the others start again. */
    @Test
    @LongRunning
    @Order(8)
    void whenAllWereOffAndOneIsLost_thenTheOthersBeginAgainWithEverything() throws Exception {
        try (Ledger ledger = openLedger("off", MachineCluster.GATEWAY)) {
            ledger.stop();
            cluster.nodes().forEach(ClusterNodeProcess::kill);
            ClusterNodeProcess first = cluster.leaveOut(1);
            cluster.nodes().forEach(ClusterNodeProcess::startAgain);
            cluster.awaitAllReady();
            ledger.verify();
            first.startAgain();
            cluster.bringBack(1, first);
            cluster.awaitAllReady();
            assertEquals(
                    3, cluster.api(1).get("/v2/health").body().path("roles").size());
        }
    }

    /** One after the other, as docs/operations/upgrades.md says. Each machine takes a Pageserver with it. */
    @Test
    @LongRunning
    @Order(9)
    void whenEachSafekeepersMachineIsReplacedByAnEmptyOne_thenAllSleepingDatabasesWakeWithWhatTheyHad()
            throws Exception {
        List<Ledger> asleep = new ArrayList<>();
        for (String database : List.of("asleep1", "asleep2", "asleep3")) {
            Ledger ledger = openLedger(database, MachineCluster.GATEWAY);
            ledger.stop();
            cluster.api(1).stop("bank", database);
            asleep.add(ledger);
        }
        try (Ledger woken = openLedger("woken", MachineCluster.GATEWAY);
                Ledger awake = openLedger("awake", MachineCluster.GATEWAY)) {
            woken.stop();
            cluster.api(1).stop("bank", "woken");
            for (int machine : MachineCluster.STORAGE_NODES) {
                cluster.api(1).awaitSnapshot("bank", "woken", WaitLimits.HANG);
                int other = cluster.replace(machine);
                // The cluster still lists the killed Pageserver. The wake has no block on its disk, and the snapshot
                // of the stop may be up to the timeline's next Pageserver.
                woken.verify();
                cluster.api(1).stop("bank", "woken");
                String id = "sk" + (machine - MachineCluster.CONTROLS);
                awaitSafekeepers(id + " says on machine " + other + " that it is new", detail -> detail.contains(id));
                awaitSafekeepers(id + " has everything", "3 of 3 Safekeepers reachable"::equals);
                awake.awaitProgress(20);
            }
            cluster.awaitAllReady();
            cluster.api(1).awaitSnapshot("bank", "woken", WaitLimits.HANG);
            for (Ledger ledger : asleep) {
                ledger.verify();
                ledger.close();
            }
            awake.awaitProgress(20);
            awake.stop();
            awake.verify();
            assertFalse(awake.failures().containsKey(READ_FAILED), awake.failures()::toString);
        }
    }

    /** @param wanted of what operators read */
    private void awaitSafekeepers(String what, Predicate<String> wanted) {
        Awaitility.await(what)
                .atMost(Duration.ofMinutes(3))
                .until(() -> wanted.test(cluster.api(1).safekeepers()));
    }
}
