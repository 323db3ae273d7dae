package io.spg99.tests.cluster;

import static java.util.function.Predicate.not;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.NodeLogs;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Jdbc;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Makes each actor of a running cluster throw. The nodes list their actors, and one that this class does not name must
 * restart. So a new actor is tested without a change here, unless it ends the node.
 */
@Slow.Cluster
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SupervisionIT {

    private static final int ALL_ROLES = 1;

    /** This node lacks the CA's key, so it has an actor that the first one has not. */
    private static final int SAFEKEEPER = 2;

    private static final String GATEWAY = "gateway-[0-9a-f-]{36}";

    /** These are patterns. The Gateway's actor is the first, because a node that ends stops it at once. */
    private static final List<String> ENDING = List.of(
            GATEWAY,
            "system-writer",
            "evacuation",
            "kept-directories",
            "generation-host",
            "replica-host",
            "pageserver",
            "safekeeper-sk./seat",
            "safekeeper-sk.");

    /** A parent, or the sharding, starts a successor of each of these when there is work for it. */
    private static final Predicate<String> REPLACED = matching(
            "sharding/Database/\\d+/.+",
            "singletonManagersystem-database/system-database/.+",
            "(pageserver|safekeeper-sk\\d)/timeline-.+",
            "(" + GATEWAY + "|system-writer|safekeeper-sk\\d/seat/refill)/\\$.+");

    private static final Predicate<String> OF_PEKKO = matching(
            "(cluster|sharding|IO-|Materializers|pool-master|log\\d|pekko\\.|jdbc-|remot(e|ing)-|ddata).*",
            "(localR|r)eceptionist|event[sS]tream.*|deadLetterListener|recoveryPermitter|typedDdataReplicator.*",
            "singleton(Manager|Proxy)[^/]+(/\\$a)?|DatabaseShardCommandDelegator");

    /** These stop when the node has started, which may be a moment after it is ready. */
    private static final Predicate<String> OF_START = matching("join-pacer|warm-up-.*|safekeeper-sk\\d/opening");

    /** The other kinds depend on the machine, such as its free disk space. */
    private static final Set<String> OUTAGES =
            Set.of("member", "safekeeper", "pageserver", "catalog", "shard_coordinator", "database", "actor");

    private static final String DATABASES = "/v2/tenants/shop/dbs";

    private Path directory;
    private FarBucket bucket;
    private LoopbackCluster cluster;
    private ApiClient api;
    private JsonNode tenant;

    @BeforeAll
    void start() throws Exception {
        // A node without a bucket lacks the actors of the page service.
        assumeTrue(FarBucket.isInstalled(), "minio is not installed");
        directory = DevProcess.temporaryDirectory();
        bucket = FarBucket.start(directory.resolve("s3"));
        cluster = LoopbackCluster.withoutNodes(directory);
        addNode(ALL_ROLES, "control, compute, gateway, safekeeper, pageserver");
        addNode(SAFEKEEPER, "safekeeper");
        cluster.awaitReady();
        api = cluster.api();
        tenant = ok(api.post("/v2/tenants", "{\"name\":\"shop\"}"));
        ok(api.post(DATABASES, "{\"name\":\"app\"}"));
        execute("app", "CREATE TABLE t AS SELECT 'kept' AS word");
    }

    private void addNode(int node, String roles) throws IOException {
        cluster.add(
                node,
                "spg99.node.roles = [%s]\n".formatted(roles) + bucket.settings("supervision") + ActorThrower.SETTINGS,
                Optional.of(System.getProperty("java.class.path")));
    }

    @AfterAll
    void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
            for (int node : List.of(ALL_ROLES, SAFEKEEPER)) {
                NodeLogs.keep(directory, "db" + node, cluster.data(node));
            }
        }
        if (bucket != null) {
            bucket.close();
            FileTree.delete(directory);
        }
    }

    @Ci
    @Test
    @Order(1)
    void whenEachRestartingActorThrows_thenTheClusterWorksAndTakesANewNode() throws Exception {
        for (int node : List.of(ALL_ROLES, SAFEKEEPER)) {
            List<String> restarting = actors(node, SupervisionIT::restarts);
            assertTrue(
                    restarting.contains(node == ALL_ROLES ? "page-service" : "certificate-renewal"),
                    restarting::toString);

            ActorThrower.throwIn(cluster.data(node), restarting);

            awaitLogged(node, "an actor failed, and it restarts", restarting);
        }

        addNode(3, "safekeeper");
        cluster.awaitReady();
        HealthyCluster.await(cluster::awaitReady, List.of(api), 3);
        eventually(() -> assertEquals(List.of(), outages()));
        assertWorks("first");
    }

    @Ci
    @Test
    @Order(2)
    void whenEachActorOfADatabaseThrows_thenItsSuccessorServes() throws Exception {
        try (Connection _ = connect("app")) {
            List<String> replaced = actors(ALL_ROLES, REPLACED);
            assertTrue(replaced.stream().anyMatch(matching("sharding/.*/generation-.*")), replaced::toString);

            ActorThrower.kill(cluster.data(ALL_ROLES), replaced);
        }

        assertWorks("second");
    }

    /** The collector of the health reports is a special case, because it cannot report its own failures. */
    @Ci
    @Test
    @Order(3)
    void whenAnActorKeepsRestarting_thenHealthNamesIt() throws Exception {
        ActorThrower.throwIn(cluster.data(SAFEKEEPER), Collections.nCopies(3, "clock-watch"));

        eventually(() -> assertNamed("'clock-watch' of db2"));

        eventually(() -> {
            ActorThrower.throwIn(cluster.data(ALL_ROLES), List.of("health-collector"));
            assertNamed("'health-collector' of db1");
        });
    }

    @LongRunning
    @ParameterizedTest
    @FieldSource("ENDING")
    @Order(4)
    void whenOneEndingActorThrows_thenItsNodeFailsAndWorksAfterItsNextStart(String actor) throws Exception {
        execute("app", "CREATE TABLE \"%s\" AS SELECT 'kept'".formatted(actor));

        assertEndsNode(List.of(actor));

        cluster.node(ALL_ROLES).startAgain();
        cluster.awaitReady();
        eventually(() -> assertEquals("kept", query("app", "TABLE \"%s\"".formatted(actor))));
    }

    /** This is the short form of the test above, which needs a start for each actor. */
    @Ci
    @Test
    @Order(5)
    void whenAllEndingActorsThrow_thenEachEndsTheNode() throws Exception {
        assertEndsNode(ENDING);
    }

    private void assertEndsNode(List<String> patterns) throws IOException {
        Path data = cluster.data(ALL_ROLES);
        int earlier = NodeLogs.read(data).length();
        List<String> actors = new ArrayList<>();
        for (String pattern : patterns) {
            actors.addAll(actors(ALL_ROLES, matching(pattern)));
        }
        assertEquals(patterns.size(), actors.size(), actors::toString);

        ActorThrower.throwIn(data, actors);

        assertEquals(1, cluster.node(ALL_ROLES).awaitExit());
        String log = NodeLogs.read(data).substring(earlier);
        assertEquals(List.of(), notIn(log, "an actor failed, so the node stops", actors));
        assertTrue(log.contains("the actor '%s' failed, so the node has stopped".formatted(actors.getFirst())), log);
    }

    /** Does what a user does, with a database of this name and its copies. */
    private void assertWorks(String name) throws SQLException {
        eventually(() -> assertEquals("kept", query("app", "TABLE t")));
        ok(api.post(DATABASES, "{\"name\":\"%s\"}".formatted(name)));
        execute(name, "CREATE TABLE t AS SELECT 'new' AS word");
        execute(name, "CREATE ROLE %s LOGIN PASSWORD 'a long password'".formatted(name));
        try (Connection _ = connect(name)) {
            assertTrue(
                    ok(api.get(DATABASES + "/" + name + "/clients")).toString().contains("PostgreSQL JDBC Driver"));
        }

        api.stop("shop", name);
        api.awaitSnapshot("shop", name, WaitLimits.HANG);
        execute("app", "CREATE DATABASE %s_copy TEMPLATE %s".formatted(name, name));

        assertEquals("new", query(name + "_copy", "TABLE t"));
        assertEquals("new", query(name, "TABLE t"));
        ok(api.get("/v2/timelines/unknown"));
        ok(api.get("/v2/rotation"));
        assertTrue(ok(api.get("/v2/nodes/storage")).toString().contains("db1"));
    }

    private static boolean restarts(String actor) {
        boolean isSingleton = actor.equals("singletonManagersystem-database/system-database");
        boolean ends = ENDING.stream().anyMatch(actor::matches);
        // This mark has no code that could throw.
        boolean isMark = actor.equals("started");
        return isSingleton
                || (!ends && !isMark && !OF_PEKKO.or(REPLACED).or(OF_START).test(actor));
    }

    private List<String> actors(int node, Predicate<String> which) throws IOException {
        return ActorThrower.list(cluster.data(node)).stream().filter(which).toList();
    }

    private static Predicate<String> matching(String... patterns) {
        return Pattern.compile(String.join("|", patterns)).asMatchPredicate();
    }

    private void awaitLogged(int node, String words, List<String> actors) {
        eventually(() -> assertEquals(List.of(), notIn(NodeLogs.read(cluster.data(node)), words, actors)));
    }

    /** Returns the actors for which the log lacks a line with these words. */
    private static List<String> notIn(String log, String words, List<String> actors) {
        return actors.stream()
                .map(actor -> actor.replaceFirst("^singletonManager[^/]+/", ""))
                .filter(not(actor -> log.contains(words + ": actor=" + actor + "\n")))
                .toList();
    }

    private void assertNamed(String actor) {
        List<String> outages = outages();
        assertTrue(outages.stream().anyMatch(matching("actor: .*" + actor + ".*")), outages::toString);
    }

    private List<String> outages() {
        List<String> outages = new ArrayList<>();
        for (JsonNode problem : api.get("/v2/health").body().required("problems")) {
            String kind = problem.path("kind").asText();
            if (OUTAGES.contains(kind)) {
                outages.add(kind + ": " + problem.path("message").asText());
            }
        }
        return outages;
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(250))
                .ignoreExceptionsInstanceOf(SQLException.class)
                .untilAsserted(assertion);
    }

    private static JsonNode ok(ApiClient.Answer answer) {
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }

    private void execute(String database, String sql) throws SQLException {
        try (Connection connection = connect(database)) {
            Jdbc.execute(connection, sql);
        }
    }

    private String query(String database, String sql) throws SQLException {
        try (Connection connection = connect(database)) {
            return Jdbc.query(connection, sql);
        }
    }

    private Connection connect(String database) throws SQLException {
        String url = "jdbc:postgresql://%s:6432/%s?sslmode=require&sslResponseTimeout=0&connectTimeout=0"
                .formatted(cluster.address(ALL_ROLES), database);
        return DriverManager.getConnection(
                url, tenant.path("pg_user").asText(), tenant.path("pg_password").asText());
    }
}
