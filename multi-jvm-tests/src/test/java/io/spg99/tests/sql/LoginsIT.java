package io.spg99.tests.sql;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;

/** Logins of an owner's roles through the Gateway, across a change of profile, a sleep and a branch. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class LoginsIT {

    private static final String NAME = "logins";
    private static final String PATH = "/v2/tenants/demo/dbs/" + NAME;

    private final DevProcess dev;
    private final ApiClient api;

    LoginsIT(DevProcess dev) {
        this.dev = dev;
        this.api = dev.api();
    }

    @AfterEach
    void deleteDatabase() {
        assertEquals(202, api.delete(PATH + "?force=true&purge=true").status());
        // The next test uses the same name.
        Awaitility.await("the deletion")
                .atMost(WaitLimits.HANG)
                .until(() -> !api.get("/v2/tenants/demo/dbs?limit=500")
                        .body()
                        .findValuesAsText("name")
                        .contains(NAME));
    }

    @Test
    void givenManyUsersAndALoginTriggerThatWrites_whenTheDatabaseScalesAndSleeps_thenBothGoOnWorking()
            throws Exception {
        assertEquals(
                201,
                api.post("/v2/tenants/demo/dbs", "{\"name\":\"" + NAME + "\"}").status());
        try (Connection owner = owner()) {
            execute(owner, """
                    CREATE TABLE visit (who name);
                    CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER
                        AS 'BEGIN INSERT INTO public.visit VALUES (session_user); END';
                    CREATE EVENT TRIGGER note ON login EXECUTE FUNCTION note();
                    SET LOCAL createrole_self_grant = '';
                    SET LOCAL scram_iterations = 1;
                    DO $$BEGIN FOR i IN 1001..2100 LOOP
                        EXECUTE format('CREATE USER u%s PASSWORD ''first''', i);
                    END LOOP; END$$""");
            assertEquals("u1001", whoLogsIn("u1001", "first"));
            assertEquals("u2100", whoLogsIn("u2100", "first"));

            // The pool opens a connection to the candidate while that is still a standby.
            assertEquals(202, api.post(PATH + "/scale", "{\"profile\":\"L2\"}").status());
            Awaitility.await("profile L2").atMost(WaitLimits.HANG).until(this::hasScaled);
            execute(owner, "ALTER USER u2100 PASSWORD 'second'; DROP USER u1001");
        }
        api.stop("demo", NAME);

        assertEquals(
                "28P01",
                assertThrows(SQLException.class, () -> whoLogsIn("u1001", "first"))
                        .getSQLState());
        assertEquals(
                "28P01",
                assertThrows(SQLException.class, () -> whoLogsIn("u2100", "first"))
                        .getSQLState());
        assertEquals("u2100", whoLogsIn("u2100", "second"));
        try (Connection owner = owner()) {
            assertEquals("2", query(owner, "SELECT count(*) FROM visit WHERE who = 'u2100'"));
        }
    }

    @Test
    @Ci
    void givenBarriersForEverybody_whenTheDatabaseHasSlept_thenOnlyTheOwnerHasAWayBackIn() throws Exception {
        assertEquals(
                201,
                api.post("/v2/tenants/demo/dbs", "{\"name\":\"" + NAME + "\"}").status());
        JsonNode reader = api.post(PATH + "/logins", json("{'sql':'read'}")).body();
        try (Connection owner = owner()) {
            execute(owner, """
                    CREATE USER clerk PASSWORD 'first';
                    CREATE FUNCTION door() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'barred'; END$$;
                    CREATE EVENT TRIGGER door ON login EXECUTE FUNCTION door()""");
            execute(owner, "ALTER DATABASE " + NAME + " CONNECTION LIMIT 0");
            assertRefused("spg99.login_triggers=off", this::owner);
        }
        api.stop("demo", NAME);

        assertRefused("barred", this::owner);
        assertRefused(
                "skip the login triggers",
                () -> withoutTriggers(
                        reader.path("user").asText(), reader.path("password").asText()));
        assertRefused("too many connections", () -> whoLogsIn("clerk", "first"));
        try (Connection owner = withoutTriggers(dev.user(), dev.password())) {
            execute(owner, "ALTER DATABASE " + NAME + " CONNECTION LIMIT -1");
            assertRefused("barred", () -> whoLogsIn("clerk", "first"));
            String dsn = "postgres://clerk." + dev.user() + ":first@localhost/" + NAME;
            HttpRequest overHttp = HttpRequest.newBuilder(URI.create(dev.get("api_url") + "/sql"))
                    .header("Neon-Connection-String", dsn)
                    .POST(HttpRequest.BodyPublishers.ofString(json("{'query':'SELECT 1'}")))
                    .build();
            try (HttpClient http = HttpClient.newHttpClient()) {
                String answer = http.send(overHttp, HttpResponse.BodyHandlers.ofString())
                        .body();
                assertTrue(answer.contains("barred"), answer);
            }
            execute(owner, "DROP EVENT TRIGGER door");
        }
        assertEquals("clerk", whoLogsIn("clerk", "first"));
    }

    private Connection withoutTriggers(String user, String password) throws SQLException {
        return DriverManager.getConnection(
                dev.jdbcUrl(NAME) + "&options=-c%20spg99.login_triggers%3Doff", user, password);
    }

    private static void assertRefused(String text, Executable login) {
        SQLException refusal = assertThrows(SQLException.class, login);
        assertTrue(refusal.toString().contains(text), refusal::toString);
    }

    @Test
    @Ci
    void givenABranch_thenItsPasswordOpensOnlyItAndOutlivesAReset() throws Exception {
        assertEquals(
                201,
                api.post("/v2/tenants/demo/dbs", "{\"name\":\"" + NAME + "\"}").status());
        try (Connection owner = owner()) {
            execute(owner, "CREATE USER reader PASSWORD 'of-the-parent'");
        }
        String branch = NAME + "_branch";
        String path = "/v2/tenants/demo/dbs/" + branch;
        ApiClient.Answer made = api.post(
                "/v2/tenants/demo/dbs", "{\"name\":\"%s\",\"from\":{\"database\":\"%s\"}}".formatted(branch, NAME));
        assertEquals(201, made.status(), made.body()::toString);
        try {
            String password = made.body().path("pg_password").asText();
            String reader = "reader." + dev.user();
            api.awaitDatabase(
                    "demo",
                    branch,
                    WaitLimits.HANG,
                    now -> !now.path("state").asText().equals("creating"));
            assertEquals(branch, whereLogsIn(branch, dev.user(), password));
            assertWrongPassword(NAME, dev.user(), password);
            assertWrongPassword(branch, reader, "of-the-parent");

            ApiClient.Answer reset = api.post(path + "/restore", "{\"from\":{\"keep_passwords\":true}}");
            assertEquals(202, reset.status(), reset.body()::toString);
            api.awaitDatabase(
                    "demo",
                    branch,
                    WaitLimits.HANG,
                    now -> !now.path("restoring").asBoolean());
            assertEquals(branch, whereLogsIn(branch, reader, "of-the-parent"));
            assertEquals(branch, whereLogsIn(branch, dev.user(), password));
            assertEquals(branch, whereLogsIn(branch, dev.user(), dev.password()));
        } finally {
            api.delete(path + "?force=true&purge=true");
        }
    }

    @Test
    void givenChangedLogins_whenBranchedAndRestored_thenOnlyABranchThatKeepsPasswordsHasThoseOfTheMoment()
            throws Exception {
        assertEquals(
                201,
                api.post("/v2/tenants/demo/dbs", "{\"name\":\"" + NAME + "\"}").status());
        String lsn;
        try (Connection owner = owner()) {
            execute(owner, "CREATE USER app PASSWORD 'first'; CREATE USER leaver PASSWORD 'leaked'");
            execute(owner, "CREATE TABLE sale AS SELECT 9.49 AS amount");
            execute(owner, "BEGIN; CREATE TABLE paid (); PREPARE TRANSACTION 'pay'");
            lsn = query(owner, "SELECT pg_current_wal_lsn()");
            execute(owner, "COMMIT PREPARED 'pay'");
            execute(owner, "ALTER USER app PASSWORD 'second'; DROP USER leaver; CREATE USER later PASSWORD 'new'");
            execute(owner, "ALTER TABLE sale ALTER amount TYPE int");
        }
        String named = "{'logins':[%s],'passwords':[%s],'locked':[%s],'prepared_transactions':[%s],'omitted_names':0}";
        String branch = NAME + "_earlier";
        String from =
                "{'name':'%s','from':{'database':'%s','at':'%s','keep_passwords':true}}".formatted(branch, NAME, lsn);
        try {
            assertEquals(201, api.post("/v2/tenants/demo/dbs", json(from)).status());
            JsonNode made = api.awaitDatabase(
                    "demo",
                    branch,
                    WaitLimits.HANG,
                    now -> !now.path("state").asText().equals("creating"));
            assertLoginsOfTheMoment(branch);
            assertEquals(
                    json(named.formatted("'leaver'", "'app'", "", "")),
                    made.path("brought_back").toString());
        } finally {
            api.delete("/v2/tenants/demo/dbs/" + branch + "?force=true&purge=true");
        }

        assertEquals(
                202, api.post(PATH + "/restore", json("{'at':'" + lsn + "'}")).status());
        JsonNode restored = api.awaitDatabase(
                "demo", NAME, WaitLimits.HANG, now -> !now.path("restoring").asBoolean());

        assertWrongPassword(NAME, "later." + dev.user(), "new");
        assertWrongPassword(NAME, "leaver." + dev.user(), "leaked");
        assertWrongPassword(NAME, "app." + dev.user(), "first");
        assertEquals("app", whoLogsIn("app", "second"));
        assertEquals(
                json(named.formatted("", "", "'leaver'", "'pay'")),
                restored.path("brought_back").toString());
        JsonNode history = api.get(PATH + "/history").body();
        assertEquals(restored.path("brought_back"), history.at("/restores/0/brought_back"));
        assertEquals(
                "public.sale.amount",
                history.at("/notable_commits/0/changes/0/name").asText());
        assertTrue(history.at("/notable_commits/0/undone").asBoolean(), history::toString);
    }

    private void assertLoginsOfTheMoment(String database) throws SQLException {
        assertWrongPassword(database, "later." + dev.user(), "new");
        assertWrongPassword(database, "app." + dev.user(), "second");
        assertEquals(database, whereLogsIn(database, "app." + dev.user(), "first"));
    }

    private static String json(String withApostrophes) {
        return withApostrophes.replace('\'', '"');
    }

    private void assertWrongPassword(String database, String user, String password) {
        assertEquals(
                "28P01",
                assertThrows(SQLException.class, () -> whereLogsIn(database, user, password))
                        .getSQLState());
    }

    private String whereLogsIn(String database, String user, String password) throws SQLException {
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), user, password)) {
            return query(connection, "SELECT current_database()");
        }
    }

    private boolean hasScaled() {
        JsonNode database = api.database("demo", NAME);
        return database.path("current_profile").asText().equals("L2");
    }

    private Connection owner() throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(NAME), dev.user(), dev.password());
    }

    private String whoLogsIn(String role, String password) throws SQLException {
        try (Connection connection =
                DriverManager.getConnection(dev.jdbcUrl(NAME), role + "." + dev.user(), password)) {
            return query(connection, "SELECT current_user");
        }
    }
}
