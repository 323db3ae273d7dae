package io.spg99.tests.control;

import static io.spg99.testrules.Jdbc.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.harness.SystemConnection;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.Programs;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;

/** Temporary logins, from the API and the command line to PostgreSQL. */
@Slow.Control
@ExtendWith(SharedDev.class)
class SqlLoginsIT {

    private static final String READ = "{\"sql\":\"read\"}";
    private static final String WRITE = "UPDATE item SET price = 2";
    private static final String WEB = "{\"sql\":\"role:web\"}";

    /** A pooled session, a dedicated one, a read session, and one that tries to replace the Gateway's setting. */
    private static final List<String> WAYS_IN = List.of(
            "",
            "&options=-c%20spg99.pool_mode=session",
            "&options=-c%20spg99.read=replica",
            "&options=-c%20spg99.login_role=any%20-c%20SPG99.Login_Role=");

    private DevProcess dev;
    private OwnTenant tenant;

    @BeforeEach
    void createTenant(DevProcess shared) throws SQLException {
        dev = shared;
        tenant = OwnTenant.create(dev);
        tenant.execute("app", "CREATE TABLE item AS SELECT 1 AS price");
    }

    @AfterEach
    void deleteTenant() {
        tenant.close();
    }

    private JsonNode login(ApiClient caller, String database, String body) {
        ApiClient.Answer answer = caller.post(tenant.path(database) + "/logins", body);
        assertEquals(201, answer.status(), answer::toString);
        return answer.body();
    }

    private JsonNode login(String body) {
        return login(dev.api(), "app", body);
    }

    private JsonNode key(String fields) {
        ApiClient.Answer key =
                dev.api().post("/v2/keys", "{\"name\":\"k\",\"tenant\":\"" + tenant.name() + "\"," + fields + "}");
        assertEquals(201, key.status(), key::toString);
        return key.body();
    }

    private ApiClient with(JsonNode key) {
        return new ApiClient(dev.get("api_url"), key.get("secret").asText());
    }

    private Connection connect(JsonNode login, String database, String parameters) throws SQLException {
        return DriverManager.getConnection(
                dev.jdbcUrl(database) + parameters,
                login.get("user").asText(),
                login.get("password").asText());
    }

    private Connection connect(JsonNode login) throws SQLException {
        return connect(login, "app", "");
    }

    private static void assertFails(String state, Executable action) {
        SQLException error = assertThrows(SQLException.class, action);
        assertEquals(state, error.getSQLState(), error::toString);
    }

    private static void assertEnds(Connection session, String reason) {
        SQLException error = assertThrows(
                SQLException.class, () -> execute(session, "BEGIN; SELECT pg_sleep(" + WaitLimits.HANG_SECONDS + ")"));
        assertTrue(error.toString().contains(reason), error::toString);
    }

    private String overHttp(JsonNode login, String sql) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(dev.get("api_url") + "/sql"))
                .timeout(WaitLimits.HANG)
                .header("Neon-Connection-String", login.get("dsn").asText() + "&options=-c%20spg99.read_only%3Doff")
                .POST(HttpRequest.BodyPublishers.ofString("{\"query\":\"" + sql + "\"}"))
                .build();
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
        }
    }

    @Test
    void theCommandsCreateListAndRevokeALoginThatWorksInPsql() throws Exception {
        Cli cli = new Cli(dev);
        String name = tenant.name() + "/app";
        JsonNode made = new ObjectMapper()
                .readTree(cli.run("dsn", name, "--expires", "1h", "--read-only", "--json")
                        .good()
                        .out());
        String id = made.get("login_id").asText();
        List<String> psql = List.of(
                "psql",
                made.get("uri").asText(),
                "-Atc",
                "SELECT price, current_user, current_setting('spg99.read_only') FROM item");

        assertEquals(
                "1|" + tenant.user() + "|on",
                Programs.run(psql, Map.of("PATH", System.getenv("PATH")), "", WaitLimits.HANG)
                        .strip());
        assertNotEquals(tenant.password(), made.get("password").asText());
        assertTrue(cli.run("logins", name).good().out().contains(id));

        cli.run("logins", name, "--revoke", id).good();
        assertFails("28P01", () -> connect(made));
        assertTrue(cli.run("logins", name, "--revoke", id).err().contains("there is no login"));
        String jdbc = cli.run("dsn", name, "--expires", "30d", "--as", "jdbc", "--all-gateways")
                .good()
                .out();
        try (Connection owner = DriverManager.getConnection(jdbc.strip())) {
            execute(owner, WRITE);
        }
    }

    @Test
    @Ci
    void aReaderChangesNoRow_whateverItsLoginAsksFor() throws Exception {
        JsonNode reader = login(READ);
        for (String options : List.of(
                "",
                "-c%20spg99.read_only=off",
                "-c%20spg99.pool_mode=session",
                "-c%20spg99.read=replica",
                "-c%20default_transaction_read_only=off",
                "--spg99.read_only=off%20-e")) {
            try (Connection session = connect(reader, "app", "&options=" + options)) {
                assertEquals(1, FirstColumn.number(session, "SELECT price FROM item"));
                execute(session, "SET default_transaction_read_only = off");
                for (String sql : List.of(
                        WRITE,
                        "BEGIN READ WRITE; " + WRITE,
                        "CREATE USER later PASSWORD 'outlives-the-login'",
                        "CREATE DATABASE more")) {
                    assertFails("25006", () -> execute(session, sql));
                    execute(session, "ROLLBACK");
                }
                assertFails("55P02", () -> execute(session, "SET spg99.read_only = off"));
            }
        }
        assertTrue(overHttp(reader, WRITE).contains("25006"));
        assertTrue(overHttp(reader, "SELECT 41 + price FROM item").contains("42"));
        assertFails("42501", () -> connect(reader, "app", "&replication=database&assumeMinServerVersion=17"));
        assertEquals("1", tenant.query("app", "SELECT price FROM item"));
    }

    @Test
    void aReaderFindsNoRolesPasswordAmongTheStatementsOfOthers() throws Exception {
        tenant.execute("app", "CREATE EXTENSION pg_stat_statements");
        String texts = "SELECT string_agg(query, ' | ') FROM"
                + " (SELECT query FROM pg_stat_statements UNION ALL SELECT query FROM pg_stat_activity) AS both_views";
        try (Connection reader = connect(login(READ))) {
            for (String sql : List.of(
                    "CREATE USER web PASSWORD 'outlives-1'",
                    "SELECT 1; alter role web password $p$outlives-2$p$",
                    "DO $$ BEGIN ALTER ROLE web PASSWORD 'outlives-3'; END $$")) {
                tenant.execute("app", sql);

                String seen = FirstColumn.text(reader, texts);

                assertTrue(seen.contains("CREATE USER web PASSWORD") && !seen.contains("outlives"), seen);
            }
        }
    }

    @Test
    void aLoginBelongsToItsRoleAndNotToTheName() throws Exception {
        assertNoLoginForWeb("does not exist");
        tenant.execute("app", "CREATE ROLE web");
        assertNoLoginForWeb("cannot log in");
        tenant.execute("app", "ALTER ROLE web LOGIN");
        ApiClient keyOfWeb = with(key("\"sql\":\"role:web\""));
        for (String replacement : List.of("DROP ROLE web", "ALTER ROLE web RENAME TO former")) {
            JsonNode earlier = login(keyOfWeb, "app", "{}");
            assertEquals("role:web", earlier.get("sql").asText());
            assertOpensWeb(earlier);

            tenant.execute("app", replacement + "; CREATE ROLE web LOGIN");

            assertOpensWeb(login(WEB));
            assertOpensNothing(earlier, "an earlier role");
        }
        JsonNode present = login(with(key("\"sql\":\"owner\"")), "app", WEB);
        assertOpensWeb(present);

        tenant.execute("app", "ALTER ROLE web VALID UNTIL '2001-01-01'");

        assertOpensNothing(present, "has passed");
        assertNoLoginForWeb("has expired");
    }

    @Test
    void aRestoreDoesNotBringBackTheLoginOfADroppedRole() throws Exception {
        tenant.execute("app", "CREATE ROLE web LOGIN");
        JsonNode ofRole = login(WEB);
        JsonNode ofOwner = login("{}");
        ApiClient.Answer point = dev.api().post(tenant.path("app/restore-points"), "{\"name\":\"before\"}");
        assertEquals(201, point.status(), point::toString);
        tenant.execute("app", "DROP ROLE web");

        ApiClient.Answer restore = dev.api().post(tenant.path("app/restore"), "{\"at\":\"before\"}");

        assertEquals(2, restore.status() / 100, restore::toString);
        dev.api()
                .awaitDatabase(
                        tenant.name(),
                        "app",
                        WaitLimits.HANG,
                        view -> !view.path("restoring").asBoolean(true));
        assertOpensWeb(login(WEB));
        assertFails("28P01", () -> connect(ofRole));
        connect(ofOwner).close();
    }

    private void assertNoLoginForWeb(String reason) {
        ApiClient.Answer answer = dev.api().post(tenant.path("app/logins"), WEB);
        assertEquals(409, answer.status(), answer::toString);
        assertTrue(answer.body().path("message").asText().contains(reason), answer::toString);
    }

    private void assertOpensWeb(JsonNode login) throws SQLException {
        for (String way : WAYS_IN) {
            try (Connection session = connect(login, "app", way)) {
                assertEquals("web", FirstColumn.text(session, "SELECT current_user"));
                execute(session, "DISCARD ALL");
            }
        }
    }

    private void assertOpensNothing(JsonNode login, String reason) {
        for (String way : WAYS_IN) {
            SQLException refusal = assertThrows(
                    SQLException.class,
                    () -> {
                        try (Connection session = connect(login, "app", way)) {
                            execute(session, "SELECT");
                        }
                    },
                    way);
            assertEquals("28000", refusal.getSQLState(), refusal::toString);
            assertTrue(refusal.toString().contains(reason), refusal::toString);
        }
    }

    @Test
    void aPooledConnectionNeverCarriesOneLoginsRightsToAnother() throws Exception {
        tenant.execute("app", "CREATE ROLE web LOGIN");
        String identity = "SELECT session_user || ' ' || current_setting('transaction_read_only')";
        try (Connection owner = connect(login("{}"));
                Connection reader = connect(login(READ));
                Connection role = connect(login(WEB));
                Connection stored = tenant.connect("app")) {
            for (int round = 0; round < 10; round++) {
                execute(owner, WRITE);
                assertFails("25006", () -> execute(reader, WRITE));
                assertFails("42501", () -> execute(role, WRITE));
                execute(stored, WRITE);
                assertEquals(tenant.user() + " on", FirstColumn.text(reader, identity));
                assertEquals("web off", FirstColumn.text(role, identity));
            }
            JsonNode clients = dev.api().get(tenant.path("app") + "/clients").body();
            assertEquals(
                    List.of("transaction"),
                    clients.get("items").findValuesAsText("pool_mode").stream()
                            .distinct()
                            .toList());
        }
    }

    @Test
    @Ci
    void aLoginOpensOnlyItsOwnDatabase_andCreatesNone() throws Exception {
        tenant.put("other", "{}");
        JsonNode owner = login("{}");

        for (String database : List.of("other", "other.read", "postgres", "template1")) {
            assertFails("42501", () -> connect(owner, database, ""));
        }
        assertEquals(404, tenant.get("postgres").status());
        try (Connection session = connect(owner, "app.read", "")) {
            assertFails("25006", () -> execute(session, WRITE));
        }
        tenant.put("app", "{\"allowed_addresses\":[\"192.0.2.0/24\"]}");
        assertFails("28000", () -> connect(owner));
    }

    @Test
    @Ci
    void openSessionsEndAtTheExpiry_andAfterARevocationOfTheLoginOrItsKey() throws Exception {
        JsonNode key = key("\"permissions\":[\"can_create_db\"]");
        JsonNode ofKey = login(with(key), "app", READ);
        JsonNode revoked = login("{}");
        JsonNode expiring = login("{\"expires_in\":\"5s\"}");
        try (Connection first = connect(expiring);
                Connection second = connect(revoked);
                Connection third = connect(ofKey)) {
            assertEnds(first, "has expired");
            dev.api().delete(tenant.path("app") + "/logins/" + revoked.get("id").asText());
            assertEnds(second, "was revoked");
            dev.api().delete("/v2/keys/" + key.get("id").asText());
            assertEnds(third, "was revoked");
        }
        for (JsonNode ended : List.of(expiring, revoked, ofKey)) {
            assertFails("28P01", () -> connect(ended));
            assertTrue(overHttp(ended, "SELECT 1").contains("28P01"));
        }
        Awaitility.await("the end of their statements")
                .until(() -> tenant.query("app", "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
                        .equals("0"));
    }

    @Test
    void aReaderKeepsItsSessionThroughASleep_andCanCancel() throws Exception {
        try (Connection reader = connect(login(READ));
                Statement slow = reader.createStatement()) {
            dev.api().stop(tenant.name(), "app");

            assertFails("25006", () -> execute(reader, WRITE));
            slow.setQueryTimeout(1);
            assertFails("57014", () -> slow.execute("SELECT pg_sleep(600)"));
        }
    }

    @Test
    void aBranchKeysLoginEndsWhenItsBranchLacksTheRequiredScript() throws Exception {
        ApiClient caller = with(key("\"scope\":\"branches\",\"database\":\"app\""));
        ApiClient.Answer branch = caller.call("PUT", tenant.path("pr"), "{\"from\":{\"database\":\"app\"}}");
        assertEquals(2, branch.status() / 100, branch::toString);
        JsonNode login = login(caller, "pr", "{}");
        try (Connection session = connect(login, "pr", "")) {
            ApiClient.Answer required =
                    dev.api().call("PUT", tenant.path("app") + "/required-script", "{\"sql\":\"DELETE FROM item\"}");
            assertEquals(2, required.status() / 100, required::toString);

            assertEnds(session, "was revoked");
        }
        assertFails("28P01", () -> connect(login, "pr", ""));
    }

    @Test
    void theListOfClientsAndTheLogNameThePerson() throws Exception {
        JsonNode key = key("\"permissions\":[],\"sql\":\"read\",\"expires_at\":\"1h\"");
        // A sign-in stores the person in this column, and this platform has no provider.
        try (Connection system = SystemConnection.open(dev.data());
                PreparedStatement name = system.prepareStatement(
                        "UPDATE catalog.api_key SET person = 'developer@example.com' WHERE id = ?")) {
            name.setString(1, key.get("id").asText());
            name.execute();
        }
        JsonNode login = login(with(key), "app", "{}");
        try (Connection session = connect(login)) {
            assertEquals(1, FirstColumn.number(session, "SELECT 1"));

            assertTrue(new Cli(dev).run("clients", tenant.name()).good().out().contains("developer@example.com"));
        }
        String line = "login=" + login.get("id").asText() + ", person=\"developer@example.com\"";
        Awaitility.await("the log's line").until(() -> log().contains(line));
        assertFalse(log().contains(login.get("password").asText()));
    }

    private String log() throws IOException {
        return Files.readString(dev.data().resolve("logs/spg99.log"));
    }
}
