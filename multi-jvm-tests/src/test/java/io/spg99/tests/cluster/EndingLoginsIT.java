package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LoopbackCluster;
import io.spg99.harness.client.ApiClient;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Isolated;

/** Sessions of temporary logins commit in steps and catch cancel requests, while their Gateway's node fails. */
@Slow.Cluster
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class EndingLoginsIT {

    private static final int SESSIONS = 90;

    /** The manual promises this. */
    private static final Duration LATEST_COMMIT = Duration.ofSeconds(5);

    private static final int GATEWAY = 3;
    private static final int OTHER_GATEWAY = 4;

    private static final String LOGINS = "/v2/tenants/bank/dbs/app/logins";

    private static final String LEDGER = """
            CREATE TABLE ledger (login text, pid int DEFAULT pg_backend_pid(), at timestamptz DEFAULT clock_timestamp());
            CREATE PROCEDURE work(id text) LANGUAGE plpgsql AS $$ BEGIN LOOP
                BEGIN
                    INSERT INTO ledger VALUES (id);
                EXCEPTION WHEN query_canceled THEN NULL;
                END;
                COMMIT;
                BEGIN
                    PERFORM pg_sleep(1);
                EXCEPTION WHEN query_canceled THEN NULL;
                END;
            END LOOP; END $$""";

    private final ExecutorService clients = Executors.newCachedThreadPool();
    private Path directory;
    private LoopbackCluster cluster;
    private Connection owner;

    @BeforeAll
    void start() throws Exception {
        directory = DevProcess.temporaryDirectory();
        cluster = LoopbackCluster.startOnDirectory(
                directory,
                List.of("control, compute, gateway, safekeeper, pageserver", "safekeeper", "gateway", "gateway"),
                "");
        JsonNode tenant = post("/v2/tenants", "{\"name\":\"bank\"}");
        // Each of the three Gateways gets a third of the 270 server connections.
        post("/v2/tenants/bank/dbs", "{\"name\":\"app\",\"size\":\"L4\"}");
        owner = connect(1, tenant.get("pg_user"), tenant.get("pg_password"));
        execute(owner, LEDGER);
    }

    @AfterAll
    void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
        }
        clients.shutdownNow();
        FileTree.delete(directory);
    }

    @Test
    @Order(1)
    void givenAStoppedGateway_whenTheLoginIsRevoked_thenItCommitsNothingLater() {
        JsonNode login = startAllSessions(OTHER_GATEWAY);

        cluster.stop(OTHER_GATEWAY);

        assertEndsBy(login, revoke(login));
    }

    @Test
    @Order(2)
    void givenAFrozenGateway_whenOneLoginIsRevokedAndOneExpires_thenNeitherCommitsLater() throws Exception {
        JsonNode revoked = post(LOGINS, "{}");
        startSessions(GATEWAY, revoked, SESSIONS / 2);
        await("the first sessions", () -> sessionsOf(revoked) == SESSIONS / 2);
        JsonNode expiring = post(LOGINS, "{\"expires_in\":\"20s\"}");
        Instant expiry = Instant.parse(expiring.get("expires_at").asText());
        startSessions(GATEWAY, expiring, SESSIONS / 2);
        await(
                "the other sessions",
                () -> sessionsOf(expiring) == SESSIONS / 2 || Instant.now().isAfter(expiry));

        ProcessSignal.STOP.send(pid(GATEWAY));
        try {
            assertEndsBy(revoked, revoke(revoked));
            assertEndsBy(expiring, expiry);
        } finally {
            ProcessSignal.CONT.send(pid(GATEWAY));
        }
    }

    @Test
    @Order(3)
    void givenAKilledGateway_whenTheLoginIsRevoked_thenItCommitsNothingLater() {
        JsonNode login = startAllSessions(GATEWAY);

        ProcessHandle.of(pid(GATEWAY)).orElseThrow().destroyForcibly();

        assertEndsBy(login, revoke(login));
    }

    private JsonNode startAllSessions(int gateway) {
        JsonNode login = post(LOGINS, "{}");
        startSessions(gateway, login, SESSIONS);
        await("all sessions", () -> sessionsOf(login) == SESSIONS);
        return login;
    }

    private void startSessions(int gateway, JsonNode login, int count) {
        for (int i = 0; i < count; i++) {
            var _ = clients.submit(() -> {
                try (Connection session = connect(gateway, login.get("user"), login.get("password"))) {
                    return execute(session, "CALL work('" + id(login) + "')");
                }
            });
        }
    }

    /** Returns a moment before the revocation. */
    private Instant revoke(JsonNode login) {
        Instant before = Instant.now();
        ApiClient.Answer answer = cluster.api().delete(LOGINS + "/" + id(login));
        assertEquals(2, answer.status() / 100, answer::toString);
        return before;
    }

    private void assertEndsBy(JsonNode login, Instant end) {
        String rows = "FROM ledger WHERE login = '" + id(login) + "'";
        String late = "SELECT count(*) " + rows + " AND at > '" + end.plus(LATEST_COMMIT) + "'";
        String running = "SELECT count(*) FROM pg_stat_activity WHERE pid IN (SELECT pid " + rows + ")";
        await("the end of the backends", () -> number(running) == 0 || number(late) > 0);
        assertEquals(0, number(late), "late commits");
        assertNotEquals(0, sessionsOf(login));
    }

    private long sessionsOf(JsonNode login) {
        return number("SELECT count(DISTINCT pid) FROM ledger WHERE login = '" + id(login) + "'");
    }

    private long number(String sql) {
        try {
            return FirstColumn.number(owner, sql);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what).pollInterval(Duration.ofMillis(250)).until(condition);
    }

    private static String id(JsonNode login) {
        return login.get("id").asText();
    }

    private long pid(int node) {
        return cluster.nodePids().get(node - 1);
    }

    private JsonNode post(String path, String body) {
        ApiClient.Answer answer = cluster.api().post(path, body);
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }

    private Connection connect(int node, JsonNode user, JsonNode password) throws SQLException {
        String url = "jdbc:postgresql://%s:6432/app?sslmode=require&sslResponseTimeout=0&connectTimeout=0"
                .formatted(cluster.address(node));
        return DriverManager.getConnection(url, user.asText(), password.asText());
    }

    private static boolean execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.execute(sql);
        }
    }
}
