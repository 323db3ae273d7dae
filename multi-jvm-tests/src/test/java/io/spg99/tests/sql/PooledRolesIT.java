package io.spg99.tests.sql;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.tests.support.FirstColumn.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.RoleClients;
import io.spg99.tests.support.ScratchDatabases;
import io.spg99.tests.support.SharedDev;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Applications that log in with roles of their own are pooled as the owner is. */
@Slow.Sql
@Ci
@ExtendWith(SharedDev.class)
class PooledRolesIT {

    private static final AtomicInteger DATABASES = new AtomicInteger();
    private static final String PASSWORD = "password-of-web";

    private final String name = "pooled_roles_" + DATABASES.incrementAndGet();
    private DevProcess dev;
    private ScratchDatabases databases;

    @BeforeEach
    void create(DevProcess shared) throws SQLException {
        dev = shared;
        databases = new ScratchDatabases(dev);
        databases.add(name, "{\"size\":\"L1\",\"autoscale\":false}");
        databases.execute(name, "CREATE USER web PASSWORD '" + PASSWORD + "'");
    }

    @AfterEach
    void delete() {
        databases.close();
    }

    private Connection web(String database) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database), "web." + dev.user(), PASSWORD);
    }

    private void set(String json) {
        assertEquals(200, dev.api().call("PATCH", databases.path(name), json).status());
    }

    private void await(String field, String value) {
        dev.api()
                .awaitDatabase(
                        dev.get("tenant"),
                        name,
                        WaitLimits.HANG,
                        now -> now.path(field).asText().equals(value));
    }

    private void scaleToL2() {
        assertEquals(
                202,
                dev.api()
                        .post(databases.path(name) + "/scale", "{\"profile\":\"L2\"}")
                        .status());
        await("current_profile", "L2");
    }

    @Test
    void given500ClientsOfFiveRoles_whenTheDatabaseSleepsAndChangesItsSize_thenEachSeesOnlyItsOwn() throws Exception {
        try (RoleClients clients = new RoleClients(dev.jdbcUrl(name), dev.user(), dev.password(), 500)) {
            clients.connect();
            assertEquals(dev.user(), databases.query(name, "SELECT session_user"));

            set("{\"idle_timeout\":\"1s\"}");
            await("state", "stopped");
            set("{\"idle_timeout\":\"5m\"}");
            clients.check();

            clients.checkDuring(this::scaleToL2);
        }
    }

    @Test
    void givenRolePoolModeSession_thenLaterLoginsOfARoleHaveConnectionsOfTheirOwn() throws Exception {
        try (Connection before = web(name)) {
            set("{\"role_pool_mode\":\"session\"}");

            Awaitility.await("session mode").atMost(WaitLimits.HANG).until(() -> {
                try (Connection after = web(name)) {
                    return text(after, "SHOW spg99.session_kind").equals("dedicated");
                }
            });
            assertEquals("shared", text(before, "SHOW spg99.session_kind"));
            assertEquals("shared", databases.query(name, "SHOW spg99.session_kind"));
        }
    }

    @Test
    void givenARolesClient_thenTheApiNamesItForTheWakeAndItsLock_andEndsIt() throws Exception {
        ApiClient api = dev.api();
        String path = databases.path(name);
        api.post(path + "/stop", "");
        await("state", "stopped");
        try (Connection client = web(name)) {
            execute(client, "SELECT pg_advisory_lock(1)");
            await("state", "ready");

            Awaitility.await().atMost(WaitLimits.HANG).untilAsserted(() -> {
                String events = api.get("/v2/activity?database=" + dev.get("tenant") + "/" + name)
                        .body()
                        .toString();
                assertTrue(events.contains("a client is waiting: role \\\"web\\\" from 127.0.0.1"), events);
                assertEquals(
                        "advisory_lock",
                        api.get(path).body().at("/awake_because/0/reason").asText());
                JsonNode listed = api.get("/v2/tenants/" + dev.get("tenant") + "/dbs?state=ready&limit=500")
                        .body();
                assertTrue(
                        listed.path("items")
                                .valueStream()
                                .anyMatch(database -> database.path("name")
                                                .asText()
                                                .equals(name)
                                        && database.path("active_connections").asInt() == 1),
                        listed::toString);
            });
            JsonNode clients = api.get(path + "/clients").body();
            assertEquals("web", clients.at("/items/0/role").asText(), clients::toString);
            assertEquals(
                    204,
                    api.delete(path + "/clients/" + clients.at("/items/0/id").asText())
                            .status());
            assertEquals(
                    "57P01",
                    assertThrows(SQLException.class, () -> execute(client, "SELECT 1"))
                            .getSQLState());
        }
    }

    @Test
    void givenAnIdleSession_whenItsSleepingDatabaseIsRenamed_thenItsNextStatementSaysSo() throws Exception {
        set("{\"sql_managed\":true}");
        try (Connection idle = web(name)) {
            dev.api().post(databases.path(name) + "/stop", "");
            await("state", "stopped");
            databases.execute("app", "ALTER DATABASE " + name + " RENAME TO renamed_while_idle");

            SQLException ended = assertThrows(SQLException.class, () -> execute(idle, "SELECT 1"));

            assertEquals("3D000", ended.getSQLState());
            assertTrue(
                    String.valueOf(ended.getMessage()).contains("database \"" + name + "\" was renamed"),
                    ended::toString);
        }
        databases.execute("app", "ALTER DATABASE renamed_while_idle RENAME TO " + name);
    }

    @Test
    void givenSqlOverHttpAsARole_thenItSharesAConnectionWithTheRolesOtherClients() throws Exception {
        try (Connection other = web(name);
                HttpClient http = HttpClient.newHttpClient()) {
            // A call of pg_backend_pid would reserve the connection.
            String state = "SELECT session_user || ' ' || pid AS v FROM pg_stat_activity"
                    + " WHERE state = 'active' AND query = current_query()";
            HttpRequest request = HttpRequest.newBuilder(URI.create(dev.get("api_url") + "/sql"))
                    .header(
                            "Neon-Connection-String",
                            "postgres://web.%s:%s@example.com/%s".formatted(dev.user(), PASSWORD, name))
                    .POST(HttpRequest.BodyPublishers.ofString("{\"query\":\"" + state + "\"}"))
                    .build();

            JsonNode answer = new ObjectMapper()
                    .readTree(http.send(request, HttpResponse.BodyHandlers.ofString())
                            .body());

            assertEquals(text(other, state), answer.at("/rows/0/v").asText(), answer::toString);
        }
    }

    @Test
    void givenARolesReadSession_thenItMovesWithItsState_andLaterLoginsAtAReplicaHaveNewDefaults() throws Exception {
        String state =
                "SELECT concat_ws(' ', session_user, current_setting('bytea_output'), current_setting('work_mem'))";
        try (Connection reader = web(name + ".read")) {
            execute(reader, "SET work_mem = '7MB'");
            set("{\"replicas\":1}");
            awaitTrue(reader, "SELECT pg_is_in_recovery()");
            assertEquals("web hex 7MB", text(reader, state));

            String lsn = databases.execute(name, "ALTER ROLE web SET bytea_output = escape");
            awaitTrue(reader, "SELECT pg_last_wal_replay_lsn() >= '" + lsn + "'");
            try (Connection later = web(name + ".read")) {
                assertEquals(
                        "escape true",
                        text(later, "SELECT current_setting('bytea_output') || ' ' || pg_is_in_recovery()"));
            }

            scaleToL2();
            set("{\"replicas\":0}");
            awaitTrue(reader, "SELECT NOT pg_is_in_recovery()");
            assertEquals("web hex 7MB", text(reader, state));
            assertEquals(
                    "25006",
                    assertThrows(SQLException.class, () -> execute(reader, "BEGIN READ WRITE; CREATE TABLE made ()"))
                            .getSQLState());
        }
    }

    private static void awaitTrue(Connection connection, String condition) {
        Awaitility.await(condition)
                .atMost(WaitLimits.HANG)
                .until(() -> text(connection, condition).equals("t"));
    }
}
