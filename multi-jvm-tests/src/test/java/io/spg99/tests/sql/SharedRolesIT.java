package io.spg99.tests.sql;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.LongRunning;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import io.spg99.tests.support.SourceServer;
import io.spg99.tests.support.StockBuilds;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Which databases a role reaches, and what a change of it does to them. {@code RecipesIT} has the usual ways to get one. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class SharedRolesIT {

    private static final String WRONG_PASSWORD = "28P01";
    private static final String NOT_PERMITTED = "28000";
    private static final String NO_DATABASE = "3D000";
    private static final String DENIED = "42501";
    private static final String OK = "ok";

    private static final String ROLES =
            "SELECT rolname FROM pg_roles WHERE oid >= 16384 AND rolname <> current_user ORDER BY 1";

    private static final String END_LOGINS = "ALTER ROLE changed PASSWORD 'new'; DROP ROLE dropped;"
            + " ALTER ROLE expired VALID UNTIL '2001-01-01'; ALTER ROLE locked NOLOGIN";

    private final DevProcess dev;
    private final OwnTenant tenant;

    SharedRolesIT(DevProcess dev) {
        this.dev = dev;
        this.tenant = OwnTenant.create(dev);
    }

    @AfterEach
    void deleteTenant() {
        tenant.close();
    }

    /** Returns the first value of the last statement, or the SQLSTATE of the login or of the statement that fails. */
    private String plain(String user, String password, String database, String... statements) {
        String outcome = OK;
        try (Connection connection = DriverManager.getConnection(dev.jdbcUrl(database), user, password);
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                outcome = statement.execute(sql) && statement.getResultSet().next()
                        ? statement.getResultSet().getString(1)
                        : OK;
            }
            return outcome;
        } catch (SQLException refused) {
            return String.valueOf(refused.getSQLState());
        }
    }

    private String as(String role, String password, String database, String... statements) {
        return plain(role + "." + tenant.user(), password, database, statements);
    }

    private String notices(String database, String sql) throws SQLException {
        try (Connection connection = tenant.connect(database);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
            List<String> texts = new ArrayList<>();
            for (SQLWarning next = statement.getWarnings(); next != null; next = next.getNextWarning()) {
                texts.add(next.getMessage());
            }
            return String.join("\n", texts);
        }
    }

    /** A copy starts once by itself, which must be over before a test counts its starts. */
    private void sleep(String database) throws SQLException {
        tenant.execute(database, "SELECT");
        dev.api().stop(tenant.name(), database);
    }

    private ApiClient.Answer set(String database, boolean sharedRoles) {
        return dev.api().call("PATCH", tenant.path(database), "{\"shared_roles\":" + sharedRoles + "}");
    }

    private void restore(String database, String point) {
        ApiClient.Answer answer = dev.api().post(tenant.path(database + "/restore"), "{\"at\":\"" + point + "\"}");
        assertEquals(2, answer.status() / 100, answer::toString);
        awaitRestored(database);
    }

    private void awaitRestored(String database) {
        await().atMost(HANG)
                .until(() -> !tenant.get(database).body().path("restoring").asBoolean(true));
    }

    @Test
    void givenSleepingDatabases_whenAPasswordChanges_thenNoneWakesAndTheOldOneOpensNone() throws SQLException {
        assertNoneWakes(3);
    }

    @Test
    @LongRunning
    void given200SleepingDatabases_whenAPasswordChanges_thenNoneWakesAndTheOldOneOpensNone() throws SQLException {
        assertNoneWakes(200);
    }

    private void assertNoneWakes(int count) throws SQLException {
        tenant.execute("postgres", "CREATE USER web PASSWORD 'old'");
        Map<String, JsonNode> generations = new LinkedHashMap<>();
        for (int i = 0; i < count; i++) {
            String database = "customer_" + i;
            tenant.execute("postgres", "CREATE DATABASE " + database);
            assertEquals(OK, as("web", "old", database));
            dev.api().stop(tenant.name(), database);
            generations.put(database, tenant.get(database).body().path("generation"));
        }

        tenant.execute("postgres", "ALTER ROLE web PASSWORD 'new'", "ALTER ROLE web SET work_mem = '7MB'");

        for (String database : generations.keySet()) {
            assertEquals(WRONG_PASSWORD, as("web", "old", database));
            JsonNode now = tenant.get(database).body();
            assertEquals("stopped", now.path("state").asText());
            assertEquals(generations.get(database), now.path("generation"));
        }
        assertEquals("7MB", as("web", "new", "customer_0", "SHOW work_mem"));
    }

    @Test
    void givenRolesOfPostgres_whenTheyChange_thenAwakeAndSleepingDatabasesFollow() throws SQLException {
        tenant.execute(
                "postgres",
                "CREATE ROLE readers IN ROLE pg_read_all_data",
                "CREATE USER one PASSWORD '1' IN ROLE readers VALID UNTIL '2999-01-01 10:00+02'",
                "CREATE USER two PASSWORD '2' BYPASSRLS",
                "CREATE USER gone PASSWORD '3'",
                "CREATE USER needed PASSWORD '4'",
                "ALTER ROLE one SET search_path = \"$user\", \"it's\", public",
                "CREATE DATABASE awake",
                "CREATE DATABASE asleep");
        for (String database : List.of("awake", "asleep")) {
            tenant.execute(
                    database,
                    "CREATE TABLE item AS SELECT 7",
                    "ALTER TABLE item OWNER TO needed",
                    "CREATE TABLE of_two ()",
                    "ALTER TABLE of_two OWNER TO two");
            assertEquals("7", as("one", "1", database, "TABLE item"));
        }
        sleep("asleep");

        tenant.execute(
                "postgres",
                "REVOKE readers FROM one",
                "ALTER ROLE one RENAME TO between_them; ALTER ROLE two RENAME TO one; ALTER ROLE between_them RENAME TO two",
                "DROP ROLE gone, needed");

        String definitions = """
                SELECT (rolname, rolcanlogin, rolbypassrls, rolvaliduntil, rolconfig,
                        array(SELECT roleid::regrole FROM pg_auth_members WHERE member = r.oid))
                FROM pg_roles r WHERE rolname IN ('one', 'two', 'readers', 'gone') ORDER BY rolname""";
        for (String database : List.of("awake", "asleep")) {
            assertEquals(WRONG_PASSWORD, as("needed", "4", database));
            assertEquals(DENIED, as("two", "1", database, "TABLE item"));
            assertEquals(OK, as("one", "2", database, "TABLE of_two"));
            assertEquals(tenant.query("postgres", definitions), tenant.query(database, definitions));
            assertEquals(
                    "f",
                    tenant.query(
                            database, "SELECT rolcanlogin FROM pg_roles WHERE rolname ~ '^dropped_[0-9]+_needed$'"));
        }
        assertEquals("", tenant.query("app", ROLES));

        tenant.execute("awake", "GRANT readers TO one");
        tenant.execute("postgres", "CREATE USER needed PASSWORD '5'");
        assertEquals("7", as("one", "2", "asleep", "TABLE item"));
        assertEquals(DENIED, as("needed", "5", "asleep", "TABLE item"));
        tenant.execute("asleep", "REVOKE readers FROM one");
        assertEquals(DENIED, as("one", "2", "awake", "TABLE item"));
        tenant.refused(DENIED, "awake", "DROP ROLE readers");
        tenant.refused("42710", "awake", "CREATE ROLE readers");
        tenant.execute("app", "CREATE USER of_app", "GRANT CONNECT ON DATABASE awake TO of_app");
        tenant.refused("42710", "app", "ALTER ROLE of_app RENAME TO two");
    }

    @Test
    void givenALockedRole_whenRolesChange_thenNeitherTheWriterNorAReplicaGivesTheFormerRights() throws SQLException {
        tenant.execute(
                "postgres",
                "CREATE ROLE readers",
                "CREATE USER report PASSWORD 'pw' IN ROLE readers",
                "CREATE USER web PASSWORD 'old'",
                "CREATE USER other PASSWORD 'pw'",
                "CREATE DATABASE shop");
        tenant.put("shop", "{\"replicas\":1}");
        tenant.execute("shop", "CREATE TABLE item AS SELECT 7", "GRANT SELECT ON item TO web, readers");
        String onReplica = "SELECT pg_is_in_recovery() FROM item";
        await().atMost(HANG).until(() -> as("web", "old", "shop.read", onReplica), "t"::equals);
        tenant.execute("shop", "BEGIN; ALTER ROLE web CONNECTION LIMIT 5; PREPARE TRANSACTION 'lock'");

        tenant.execute("postgres", "DROP ROLE web; CREATE USER web PASSWORD 'new'; REVOKE readers FROM report");

        assertEquals(NOT_PERMITTED, as("web", "new", "shop", "TABLE item"));
        assertEquals(NOT_PERMITTED, as("report", "pw", "shop", "TABLE item"));
        String replayed = "SELECT pg_last_wal_replay_lsn() >= '%s'"
                .formatted(tenant.query("shop", "SELECT pg_current_wal_lsn()"));
        await().atMost(HANG).until(() -> as("other", "pw", "shop.read", replayed), "t"::equals);
        // The replica's agent ends the pooled session of the dropped role at its next poll.
        await().atMost(HANG).until(() -> as("web", "new", "shop.read", onReplica), NOT_PERMITTED::equals);

        tenant.execute("shop", "ROLLBACK PREPARED 'lock'");
        tenant.execute("postgres", "ALTER ROLE other CONNECTION LIMIT 5");
        assertEquals(DENIED, as("web", "new", "shop", "TABLE item"));
        assertEquals(DENIED, as("report", "pw", "shop", "TABLE item"));
    }

    @Test
    void givenAnInstallerThatUsesTemplate1_whenItCreatesARoleThere_thenAllDatabasesShareIt() throws SQLException {
        tenant.execute(
                "template1",
                "CREATE DATABASE wiki",
                "CREATE USER editor PASSWORD 'pw'",
                "CREATE DATABASE later OWNER editor");
        tenant.execute("wiki", "CREATE SCHEMA pages AUTHORIZATION editor");
        assertEquals(OK, as("editor", "pw", "wiki", "CREATE TABLE pages.page ()"));

        tenant.execute("postgres", "ALTER ROLE editor PASSWORD 'new'");
        assertEquals(WRONG_PASSWORD, as("editor", "pw", "later"));
        assertEquals(OK, as("editor", "new", "later"));

        String reassign = "REASSIGN OWNED BY editor TO CURRENT_USER";
        assertEquals("role \"editor\" keeps its other databases: \"later\"", notices("wiki", reassign));
        tenant.refused("2BP01", "template1", "DROP ROLE editor");
        assertEquals("", notices("later", reassign));
        tenant.execute("template1", "DROP ROLE editor");
        for (String database : List.of("wiki", "later", "postgres")) {
            assertEquals("", tenant.query(database, ROLES), database);
        }
    }

    @Test
    void givenRolesThatADatabaseLacks_whenItAsksAboutOthers_thenItGetsTheirOwnersAndPrivileges() throws SQLException {
        tenant.put("plain", "{}");
        tenant.execute("app", "CREATE USER web", "CREATE DATABASE shop OWNER web", "CREATE USER job");
        tenant.execute("plain", "CREATE ROLE first", "ALTER DATABASE plain OWNER TO first");
        String owners =
                "SELECT concat(datname, ':', %s) FROM pg_database d %s WHERE datname IN ('plain', 'shop') ORDER BY 1";
        for (String query : List.of(
                owners.formatted("pg_get_userbyid(datdba)", ""),
                owners.formatted("rolname", "JOIN pg_roles r ON r.oid = datdba"),
                owners.formatted("(SELECT rolname FROM pg_roles WHERE oid = d.datdba)", ""))) {
            assertEquals("plain:first,shop:web", tenant.query("app", query), query);
            assertEquals("plain:first,shop:web", tenant.query("plain", query), query);
        }
        String ofPlain = "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'plain'";
        tenant.execute("plain", "ALTER ROLE first RENAME TO second");
        assertEquals("second", tenant.query("app", ofPlain));
        tenant.execute("plain", "ALTER DATABASE plain OWNER TO CURRENT_USER");
        assertEquals(tenant.user(), tenant.query("app", ofPlain));

        String mayCreate = "has_database_privilege('job', 'shop', 'CREATE')";
        assertEquals("f", tenant.query("app", "SELECT has_database_privilege('job', 'shop', 'CONNECT')"));
        tenant.execute(
                "app",
                "DO $$ BEGIN IF NOT " + mayCreate + " THEN GRANT CREATE ON DATABASE shop TO job; END IF; END $$");
        assertEquals("t", tenant.query("app", "SELECT " + mayCreate));
        tenant.execute("app", "ALTER DATABASE shop ALLOW_CONNECTIONS false");
        tenant.refused("55000", "app", "SELECT " + mayCreate);
    }

    @Test
    void givenARoleOfOneDatabase_whenItIsSharedWithAnother_thenItOpensNoThird() throws SQLException {
        tenant.execute("app", "CREATE USER web PASSWORD 'pw'", "CREATE DATABASE second", "CREATE DATABASE third");
        tenant.execute("postgres", "SELECT");
        assertEquals(NOT_PERMITTED, as("web", "pw", "second"));
        tenant.refused("0LP01", "app", "GRANT SELECT ON DATABASE second TO web");
        assertEquals(NOT_PERMITTED, as("web", "pw", "second"));

        assertEquals(
                "role \"web\" is now shared with database \"second\"",
                notices("app", "GRANT CONNECT ON DATABASE second TO web"));

        assertEquals(
                "app,second",
                as(
                        "web",
                        "pw",
                        "second",
                        "SELECT string_agg(datname, ',' ORDER BY datname) FROM pg_database WHERE datname <> 'postgres' AND datallowconn"));
        assertEquals(
                List.of(NOT_PERMITTED, NOT_PERMITTED, NO_DATABASE),
                Stream.of("third", "postgres", "fourth")
                        .map(database -> as("web", "pw", database))
                        .toList());
        for (String sql :
                List.of("DROP DATABASE second", "ALTER DATABASE third SET work_mem = 100", "CREATE DATABASE own")) {

            assertEquals(DENIED, as("web", "pw", "app", sql), sql);
        }
        tenant.execute("postgres", "ALTER ROLE web PASSWORD 'new'");
        assertEquals(OK, as("web", "new", "app"));

        String privileges =
                "SELECT concat(has_database_privilege('app', 'CONNECT'), has_database_privilege('app', 'CREATE'))";
        assertEquals("tf", as("web", "new", "second", privileges));
        assertNull(as(
                "web",
                "new",
                "second",
                "SELECT has_database_privilege(oid, 'CONNECT') FROM pg_database WHERE datname = 'app'"));

        tenant.execute(
                "second",
                "CREATE FUNCTION format(text, regrole, regrole, regrole) RETURNS text RETURN 1 / (random() * 0)",
                "GRANT pg_read_all_data TO web");
        assertTrue(notices("second", "CREATE USER web PASSWORD 'own' IN ROLE pg_monitor")
                .contains("its own role after the commit"));
        assertEquals("t", as("web", "new", "app", "SELECT pg_has_role('pg_read_all_data', 'USAGE')"));
        tenant.execute("app", "ALTER ROLE web PASSWORD 'newer'");
        assertEquals("t", as("web", "own", "second", "SELECT pg_has_role('pg_monitor', 'USAGE')"));
        assertEquals(WRONG_PASSWORD, as("web", "newer", "second"));
        assertEquals("f", as("web", "newer", "app", "SELECT pg_has_role('pg_monitor', 'USAGE')"));
    }

    @Test
    @Ci
    void givenARoleWithCreatedb_whenItManagesDatabases_thenOnlyItsOwnAndWithinTheLimits() throws SQLException {
        tenant.put("app", "{\"max_storage_bytes\":\"1GB\"}");
        tenant.put("unlimited", "{}");
        tenant.execute("app", "CREATE USER web CREATEDB PASSWORD 'pw'", "CREATE DATABASE foreign_one");

        assertEquals(
                OK,
                as(
                        "web",
                        "pw",
                        "postgres",
                        "CREATE DATABASE seed",
                        "CREATE DATABASE copy TEMPLATE seed",
                        "ALTER DATABASE copy RENAME TO renamed"));

        assertEquals(
                "web",
                as(
                        "web",
                        "pw",
                        "renamed",
                        "CREATE TABLE item ()",
                        "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'seed'"));
        assertEquals(
                tenant.get("app").body().path("max_storage_bytes"),
                tenant.get("seed").body().path("max_storage_bytes"));
        for (String sql : List.of(
                "DROP DATABASE foreign_one",
                "ALTER DATABASE foreign_one RENAME TO mine",
                "ALTER DATABASE foreign_one ALLOW_CONNECTIONS false",
                "GRANT ALL ON DATABASE foreign_one TO web",
                "CREATE DATABASE stolen TEMPLATE app",
                "CREATE DATABASE given OWNER " + tenant.user())) {
            assertEquals(DENIED, as("web", "pw", "postgres", sql), sql);
        }
        assertEquals("42P04", as("web", "pw", "postgres", "CREATE DATABASE template1"));
        assertEquals("42P04", as("web", "pw", "postgres", "ALTER DATABASE seed RENAME TO template1"));
        tenant.put("seed", "{\"protected\":true}");
        assertEquals(DENIED, as("web", "pw", "app", "DROP DATABASE seed"));
        tenant.put("seed", "{\"protected\":false}");
        assertTrue(tenant.refused("2BP01", "app", "DROP ROLE web").contains("owner of database renamed"));
        tenant.execute("app", "CREATE DATABASE of_tenant TEMPLATE renamed");
        assertEquals(
                tenant.user(),
                tenant.query(
                        "of_tenant",
                        "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()"));
        tenant.execute(
                "renamed", "DROP TABLE item", "CREATE TABLE of_tenant ()", "ALTER DATABASE renamed SET app.mode = 'x'");
        assertTrue(dev.api()
                .get("/v2/audit?tenant=" + tenant.name())
                .body()
                .toString()
                .contains("SQL in postgres as web"));

        tenant.execute("app", "GRANT pg_read_all_data TO web");
        assertEquals(NOT_PERMITTED, as("web", "pw", "postgres"));
    }

    @Test
    void givenALockOnADroppedRole_whenItsNameIsUsedAgain_thenTheNewRoleGetsNoneOfItsRights() throws SQLException {
        tenant.execute("postgres", "CREATE USER web PASSWORD 'first'", "CREATE DATABASE shop");
        tenant.execute("shop", "CREATE TABLE item AS SELECT 7", "GRANT SELECT ON item TO web");
        try (Connection own = DriverManager.getConnection(dev.jdbcUrl("shop"), "web." + tenant.user(), "first");
                Statement lock = own.createStatement()) {
            lock.execute("BEGIN; ALTER ROLE web PASSWORD 'locked'");
            tenant.execute("postgres", "DROP ROLE web; CREATE USER web PASSWORD 'second'");
            assertEquals(DENIED, as("web", "second", "shop", "TABLE item"));
        }

        tenant.execute("shop", "GRANT SELECT ON item TO web");
        assertEquals("7", as("web", "second", "shop", "TABLE item"));
        try (Connection other = tenant.connect("shop");
                Statement lock = other.createStatement()) {
            lock.execute("BEGIN; ALTER ROLE web PASSWORD 'locked'");
            tenant.execute("postgres", "DROP ROLE web; CREATE USER web PASSWORD 'third'");
            assertEquals(NOT_PERMITTED, as("web", "third", "shop", "TABLE item"));
        }
        await().untilAsserted(() -> assertEquals(DENIED, as("web", "third", "shop", "TABLE item")));
    }

    @Test
    void givenAGrantThatWaitsForTheCommit_thenOnlyItRunsInTheOtherDatabase_inAnyEncoding() throws SQLException {
        tenant.execute("app", "CREATE DATABASE shop");
        tenant.refused("25001", "app", "CREATE SCHEMA s CREATE TABLE t () GRANT CONNECT ON DATABASE shop TO PUBLIC");

        String url = dev.jdbcUrl("app") + "&allowEncodingChanges=true";
        try (Connection latin = DriverManager.getConnection(url, tenant.user(), tenant.password());
                Statement statement = latin.createStatement()) {
            statement.execute("SET client_encoding = LATIN1");
            statement.execute(
                    "BEGIN; CREATE ROLE U&\"\\0436\"; GRANT CONNECT ON DATABASE shop TO U&\"\\0436\"; COMMIT");
        }
        assertEquals("\u0436", tenant.query("shop", ROLES));
    }

    @Test
    @Ci
    void givenARoleWithCreatedb_whenItsDatabasesRefuseAnAddress_thenPostgresDoesToo() throws SQLException {
        tenant.execute("app", "CREATE USER web CREATEDB PASSWORD 'pw'");
        assertEquals(OK, as("web", "pw", "postgres", "CREATE DATABASE second"));
        assertEquals("t", as("web", "pw", "postgres", "SELECT has_database_privilege('second', 'CONNECT')"));

        tenant.put("postgres", "{\"allowed_addresses\":[\"127.0.0.0/8\"]}");
        assertEquals(OK, as("web", "pw", "postgres"));
        tenant.put("postgres", "{\"allowed_addresses\":[]}");
        for (String database : List.of("app", "second")) {
            tenant.put(database, "{\"allowed_addresses\":[\"10.0.0.0/8\"]}");
        }
        assertEquals(NOT_PERMITTED, as("web", "pw", "postgres"));

        assertEquals(
                2,
                dev.api().delete(tenant.path("app") + "?force=true&purge=true").status() / 100);
        await().until(() -> tenant.get("app").status() == 404);
        assertEquals(NOT_PERMITTED, as("web", "pw", "postgres"));
        tenant.put("second", "{\"allowed_addresses\":[]}");
        await().untilAsserted(() -> assertEquals(OK, as("web", "pw", "postgres")));
    }

    @Test
    void givenADroppedDatabase_whenItsNameIsUsedAgain_thenItHasTheRolesUnlessAnotherRoleCreatesIt()
            throws SQLException {
        tenant.execute("postgres", "CREATE USER ops CREATEDB PASSWORD 'pw'", "CREATE DATABASE shop");
        tenant.execute(
                "shop",
                "CREATE ROLE writers",
                "CREATE USER web PASSWORD 'pw' IN ROLE writers",
                "GRANT writers TO ops",
                "ALTER DATABASE shop OWNER TO web");

        for (int round = 0; round < 2; round++) {
            tenant.execute("app", "DROP DATABASE shop WITH (FORCE)");
            assertEquals(NO_DATABASE, as("web", "pw", "shop"));
            tenant.execute("app", "CREATE DATABASE shop OWNER web");
            assertTrue(notices("shop", "CREATE ROLE writers").contains("stays as it is"));
            assertEquals(
                    "t",
                    as(
                            "web",
                            "pw",
                            "shop",
                            "CREATE TABLE item ()",
                            "SELECT pg_has_role('writers', 'USAGE') AND pg_has_role('ops', 'writers', 'USAGE')"));
        }

        tenant.execute("app", "DROP DATABASE shop WITH (FORCE)");
        assertEquals(OK, as("ops", "pw", "postgres", "CREATE DATABASE shop"));
        assertEquals("ops", tenant.query("shop", ROLES));
        tenant.refused("42704", "app", "CREATE DATABASE other OWNER nobody");
    }

    @Test
    void givenADatabaseOfTheApi_whenTheSettingChanges_thenCollisionsAreRefusedAndItsOwnRolesStay() throws SQLException {
        tenant.execute(
                "app", "CREATE USER web PASSWORD 'own'", "CREATE USER reader PASSWORD 'own'", "CREATE USER silent");
        tenant.execute("postgres", "CREATE USER web PASSWORD 'shared'");
        assertEquals(WRONG_PASSWORD, as("web", "shared", "app"));

        ApiClient.Answer refused = set("app", true);
        assertEquals(409, refused.status());
        assertTrue(refused.toString().contains("web"), refused::toString);
        tenant.execute("app", "DROP ROLE web");
        assertEquals(200, set("app", true).status());
        assertEquals(OK, as("web", "shared", "app"));

        sleep("app");
        tenant.execute("postgres", "CREATE USER reader PASSWORD 'shared'", "CREATE USER silent PASSWORD 'shared'");
        assertEquals(NOT_PERMITTED, as("silent", "shared", "app"));
        assertEquals(WRONG_PASSWORD, as("reader", "shared", "app"));
        assertEquals(OK, as("reader", "own", "app"));

        assertEquals(List.of("web"), set("app", false).body().path("losses").findValuesAsText("name"));
        assertEquals(NOT_PERMITTED, as("web", "shared", "app"));
        assertEquals("reader,silent", tenant.query("app", ROLES));

        tenant.execute("app", "DROP ROLE reader, silent", "CREATE TABLE item AS SELECT 7");
        assertEquals(200, set("app", true).status());
        tenant.execute("app", "GRANT SELECT ON item TO web");
        assertEquals(200, set("app", false).status());
        assertEquals(200, set("app", true).status());
        assertEquals("7", as("web", "shared", "app", "TABLE item"));
    }

    @Test
    @Ci
    void givenBranchesAndAnotherTenant_whenTheyChangeRoles_thenNothingReachesASharedDatabase() throws SQLException {
        tenant.execute(
                "postgres",
                "CREATE USER web PASSWORD 'old'; CREATE USER gone PASSWORD 'old'; CREATE USER locked PASSWORD 'old';"
                        + " CREATE USER replaced PASSWORD 'old'",
                "CREATE DATABASE shop OWNER web");
        sleep("shop");
        tenant.execute(
                "postgres",
                "ALTER ROLE web PASSWORD 'pw'; DROP ROLE gone, replaced; ALTER ROLE locked NOLOGIN;"
                        + " CREATE USER replaced PASSWORD 'pw'");
        tenant.put("plain", "{\"from\":{\"database\":\"shop\"}}");
        tenant.put("kept", "{\"from\":{\"database\":\"shop\",\"keep_passwords\":true}}");
        tenant.put(
                "masked",
                "{\"from\":{\"database\":\"shop\",\"prepare\":\"ALTER ROLE web CREATEROLE PASSWORD 'script'\"}}");
        assertEquals(WRONG_PASSWORD, as("web", "pw", "plain"));
        assertOnlyWebLogsIn("kept", "pw");
        tenant.execute("postgres", "ALTER ROLE web PASSWORD 'later'");
        ApiClient.Answer reset = dev.api()
                .post(tenant.path("kept/restore"), "{\"from\":{\"database\":\"shop\",\"keep_passwords\":true}}");
        assertEquals(2, reset.status() / 100, reset::toString);
        awaitRestored("kept");
        assertOnlyWebLogsIn("kept", "later");
        tenant.execute("postgres", "ALTER ROLE web PASSWORD 'pw'; DROP ROLE locked, replaced");

        for (String branch : List.of("plain", "kept", "masked")) {
            tenant.execute(
                    branch,
                    "ALTER ROLE web CREATEDB PASSWORD 'branch'",
                    "CREATE USER intruder CREATEDB PASSWORD 'branch'");
            assertEquals(DENIED, as("web", "branch", branch, "CREATE DATABASE upwards"));
            tenant.refused(DENIED, branch, "GRANT ALL ON DATABASE shop TO intruder");
            assertEquals(400, set(branch, true).status());
        }
        assertEquals(WRONG_PASSWORD, as("intruder", "branch", "postgres"));
        tenant.execute("app", "CREATE DATABASE copy TEMPLATE plain");
        assertEquals(DENIED, as("intruder", "branch", "copy", "CREATE DATABASE upwards"));
        assertEquals(NOT_PERMITTED, as("intruder", "branch", "postgres"));
        try (OwnTenant other = OwnTenant.create(dev)) {
            other.execute("postgres", "CREATE USER web CREATEDB PASSWORD 'other'", "CREATE DATABASE shop");
            assertEquals(WRONG_PASSWORD, as("web", "other", "shop"));
        }

        assertEquals("web", tenant.query("shop", ROLES));
        assertEquals(
                "f",
                as("web", "pw", "shop", "SELECT rolcreatedb OR rolcreaterole FROM pg_roles WHERE rolname = 'web'"));
    }

    private void assertOnlyWebLogsIn(String branch, String password) {
        assertEquals(OK, as("web", password, branch));
        assertEquals(WRONG_PASSWORD, as("replaced", "pw", branch));
        for (String role : List.of("web", "gone", "locked", "replaced")) {
            assertEquals(WRONG_PASSWORD, as(role, "old", branch), role);
        }
    }

    @Test
    void givenARestore_whenASharedRoleHasChangedSince_thenItsOldPasswordDoesNotComeBack() throws SQLException {
        tenant.execute("app", "CREATE USER late PASSWORD 'old'", "CREATE USER again PASSWORD 'old'");
        tenant.execute("app", "CREATE DATABASE first_of_again OWNER again", "DROP DATABASE first_of_again");
        tenant.execute("postgres", "CREATE USER web PASSWORD 'old'", "CREATE USER gone PASSWORD 'old'");
        keepPoint("app", "before");
        keepPoint("postgres", "before");
        tenant.execute("app", "CREATE DATABASE shop OWNER late", "ALTER ROLE late PASSWORD 'new'");
        tenant.execute("app", "DROP ROLE again", "CREATE USER again PASSWORD 'new'");
        tenant.execute("postgres", "ALTER ROLE web PASSWORD 'new'", "DROP ROLE gone");

        restore("app", "before");
        restore("postgres", "before");

        assertEquals(WRONG_PASSWORD, as("late", "old", "app"));
        assertEquals(OK, as("late", "new", "app"));
        assertEquals(OK, as("again", "new", "app"));
        assertEquals(WRONG_PASSWORD, as("again", "old", "app"));
        assertEquals(WRONG_PASSWORD, as("gone", "old", "postgres"));
        assertEquals(OK, as("web", "new", "postgres"));
        assertEquals("late,web", tenant.query("postgres", ROLES));
        assertEquals(OK, as("web", "new", "shop"));
    }

    @Test
    @Ci
    void givenEndedLogins_whenTheDatabaseIsRestored_thenTheyStayEndedUntilTheOwnerEnablesThem() throws SQLException {
        List<String> roles = List.of("changed", "dropped", "expired", "locked");
        for (String role : roles) {
            tenant.execute("app", "CREATE USER " + role + " PASSWORD 'old'");
        }
        keepPoint("app", "before");
        tenant.execute("app", END_LOGINS, "CREATE USER later PASSWORD 'new'");
        keepPoint("app", "after");

        restore("app", "before");

        String logins = "SELECT rolname FROM pg_roles WHERE oid >= 16384 AND rolname <> current_user"
                + " AND rolcanlogin AND coalesce(rolvaliduntil > now(), true) ORDER BY 1";
        assertEquals("changed", tenant.query("app", logins));
        sleep("app");
        assertLoginsHaveEnded("app");
        assertEquals(WRONG_PASSWORD, as("later", "new", "app"));
        tenant.execute("app", "ALTER ROLE dropped LOGIN PASSWORD 'new'");
        assertEquals(OK, as("dropped", "new", "app"));
        tenant.execute("app", "ALTER ROLE changed NOLOGIN");

        restore("app", "after");

        assertEquals(OK, as("later", "new", "app"));
        assertEquals(WRONG_PASSWORD, as("changed", "new", "app"));
        assertEquals("later", tenant.query("app", logins));
    }

    @Test
    @Ci
    void givenEndedLogins_whenABranchKeepsThePasswordsOfARestoredDatabase_thenItGetsThePresentOnes()
            throws SQLException {
        for (String role : List.of("changed", "dropped", "expired", "locked", "shared")) {
            tenant.execute("app", "CREATE USER " + role + " PASSWORD 'old'");
        }
        tenant.execute("app", "CREATE DATABASE shop OWNER shared");
        keepPoint("app", "before");
        tenant.execute("app", END_LOGINS);
        restore("app", "before");

        // The parent starts by itself and renews its passwords, before, during or after the branch's seal.
        tenant.put("kept", "{\"from\":{\"database\":\"app\",\"keep_passwords\":true}}");

        assertLoginsHaveEnded("kept");
        assertEquals(OK, as("shared", "old", "kept"));
        sleep("kept");
        assertLoginsHaveEnded("kept");
    }

    @Test
    @Ci
    void givenCopiesOfATemplate_whenLoginsEndInTheTemplate_thenTheyOpenNoCopy() throws SQLException {
        for (String role : List.of("changed", "dropped", "expired", "locked", "taken_over", "ended_in_copy")) {
            tenant.execute("app", "CREATE USER " + role + " PASSWORD 'old'");
        }
        tenant.put("app", "{\"sql_managed\":true}");
        // A closed template shares no roles, so these two copies are like those of an earlier release.
        tenant.execute(
                "postgres",
                "ALTER DATABASE app ALLOW_CONNECTIONS false",
                "CREATE DATABASE unshared TEMPLATE app ALLOW_CONNECTIONS false",
                "CREATE DATABASE nested TEMPLATE unshared",
                "ALTER DATABASE unshared ALLOW_CONNECTIONS true",
                "ALTER DATABASE app ALLOW_CONNECTIONS true");
        tenant.execute("unshared", "ALTER ROLE taken_over PASSWORD 'own'");
        tenant.execute("unshared", "ALTER ROLE ended_in_copy VALID UNTIL '2001-01-01'");
        tenant.execute("app", "ALTER ROLE ended_in_copy PASSWORD 'new'");
        assertEquals(NOT_PERMITTED, as("ended_in_copy", "new", "unshared"));
        assertEquals(OK, as("dropped", "old", "nested"));
        sleep("nested");
        tenant.execute("app", "DROP ROLE dropped");
        assertEquals(WRONG_PASSWORD, as("dropped", "old", "unshared"));

        tenant.execute("app", "CREATE USER dropped PASSWORD 'old'", "CREATE DATABASE shared TEMPLATE app");
        assertEquals(OK, as("taken_over", "old", "shared", "ALTER ROLE taken_over PASSWORD 'mine'"));
        tenant.execute("app", END_LOGINS, "DROP ROLE taken_over");

        for (String copy : List.of("shared", "unshared", "nested")) {
            assertLoginsHaveEnded(copy);
        }
        assertEquals(WRONG_PASSWORD, as("taken_over", "mine", "shared"));
        assertEquals(OK, as("taken_over", "own", "unshared"));
        assertEquals("f", tenant.query("nested", "SELECT rolcanlogin FROM pg_roles WHERE rolname = 'dropped'"));
    }

    private void assertLoginsHaveEnded(String database) {
        assertEquals(OK, as("changed", "new", database), database);
        for (String role : List.of("changed", "dropped", "expired", "locked")) {
            assertEquals(WRONG_PASSWORD, as(role, "old", database), role + " in " + database);
        }
    }

    private void keepPoint(String database, String name) {
        ApiClient.Answer made =
                dev.api().post(tenant.path(database + "/restore-points"), "{\"name\":\"" + name + "\"}");
        assertEquals(201, made.status(), made::toString);
    }

    @Test
    void givenADatabaseOfASharedRole_whenItIsExportedAndImported_thenTheCopyHasTheRolesAndTheirObjects(
            @TempDir Path directory) throws Exception {
        tenant.execute(
                "postgres",
                "CREATE ROLE readers",
                "CREATE USER web PASSWORD 'pw' IN ROLE readers",
                "CREATE DATABASE shop OWNER web");
        assertEquals(OK, as("web", "pw", "shop", "CREATE TABLE item AS SELECT 7", "GRANT SELECT ON item TO readers"));
        Map<String, String> programs = Map.of(
                "SPG99_POSTGRES_BUILDS", SourceServer.shared(StockBuilds.TESTED).builds());
        String file = directory.resolve("shop.dump").toString();
        Cli cli = new Cli(dev);

        cli.run(programs, "db", "export", tenant.name() + "/shop", file).good();
        cli.run(programs, "db", "import", tenant.name() + "/copy", "--from", file)
                .good();

        String facts =
                "SELECT (column1, relowner::regrole, relacl, pg_has_role('web', 'readers', 'USAGE')) FROM item i (column1), pg_class WHERE relname = 'item'";
        assertEquals(tenant.query("shop", facts), tenant.query("copy", facts));
        assertEquals(
                "web",
                tenant.query("copy", "SELECT datdba::regrole FROM pg_database WHERE datname = current_database()"));
    }

    @Test
    void givenTwoTenantsWithOneGuide_whenTheFirstCreatesItsRoleAgain_thenItKeepsThePlainName() throws SQLException {
        String name = "forge_" + tenant.name();
        try (OwnTenant other = OwnTenant.create(dev)) {
            tenant.execute("postgres", "CREATE USER " + name + " PASSWORD 'first'", "CREATE DATABASE forge");
            assertEquals(OK, plain(name, "first", "forge"));
            other.execute("postgres", "CREATE USER " + name + " PASSWORD 'second'", "CREATE DATABASE forge");

            tenant.execute("postgres", "DROP ROLE " + name, "CREATE USER " + name + " PASSWORD 'again'");

            assertEquals(OK, plain(name, "again", "forge"));
            SQLException refused = assertThrows(
                    SQLException.class, () -> DriverManager.getConnection(dev.jdbcUrl("forge"), name, "second"));
            assertTrue(refused.toString().contains("Append a dot and your tenant's user"), refused::toString);
            assertEquals(OK, plain(name + "." + other.user(), "second", "forge"));
        }
    }
}
