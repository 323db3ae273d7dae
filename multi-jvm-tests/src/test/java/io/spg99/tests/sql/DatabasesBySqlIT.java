package io.spg99.tests.sql;

import static io.spg99.testrules.Jdbc.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A session creates, lists, changes and drops the other databases of its tenant, and no others. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class DatabasesBySqlIT {

    private static final String NAMES = "SELECT datname FROM pg_database ORDER BY 1";

    /** They follow all other names of these tests. */
    private static final String STANDARD = ",postgres,template0,template1";

    private final DevProcess dev;

    @AutoClose
    private final OwnTenant tenant;

    DatabasesBySqlIT(DevProcess dev) {
        this.dev = dev;
        this.tenant = OwnTenant.create(dev);
    }

    private static void assertFails(String sqlState, Connection connection, String sql) {
        SQLException error = assertThrows(SQLException.class, () -> execute(connection, sql), sql);
        assertEquals(sqlState, error.getSQLState(), error::toString);
    }

    private Connection connect(String database, String parameters, String user, String password) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(database) + parameters, user, password);
    }

    private Connection connectAs(String role, String database) throws SQLException {
        return connect(database, "", role + "." + tenant.user(), "secret-1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "extended&prepareThreshold=-1"})
    void givenEitherProtocol_whenANameIsCreatedAndDroppedTwice_thenEachDatabaseIsNewAndThenGone(String mode)
            throws SQLException {
        try (Connection admin = connect("postgres", "&preferQueryMode=" + mode, tenant.user(), tenant.password());
                PreparedStatement create = admin.prepareStatement("CREATE DATABASE \"Test-1\" ENCODING = 'unicode'");
                PreparedStatement drop = admin.prepareStatement("DROP DATABASE IF EXISTS \"Test-1\"");
                PreparedStatement exists = admin.prepareStatement("SELECT FROM pg_database WHERE datname = ?")) {
            exists.setString(1, "Test-1");
            for (int round = 0; round < 2; round++) {
                create.execute();
                tenant.execute("Test-1", "CREATE TABLE item (id int)");
                assertTrue(hasRow(exists));
                assertTrue(tenant.get("Test-1").body().path("sql_managed").asBoolean());
                assertEquals(
                        "42P04",
                        assertThrows(SQLException.class, create::execute).getSQLState());

                drop.execute();
                assertFalse(hasRow(exists));
                assertEquals(404, tenant.get("Test-1").status());
                tenant.refused("3D000", "Test-1", "SELECT 1");
            }
            drop.execute();
            assertEquals(
                    "database \"Test-1\" does not exist, skipping",
                    Objects.requireNonNull(drop.getWarnings()).getMessage());
            assertFails("3D000", admin, "DROP DATABASE \"Test-1\"");
        }
    }

    private static boolean hasRow(PreparedStatement query) throws SQLException {
        try (ResultSet rows = query.executeQuery()) {
            return rows.next();
        }
    }

    @Test
    void givenATemplateWithClients_whenItIsCopied_thenTheCopyHasItsRowsRolesAndNoPasswordOfItsOwn() throws Exception {
        try (Connection client = tenant.connect("app")) {
            execute(
                    client,
                    "CREATE TABLE item AS SELECT 7 AS id; CREATE ROLE reader LOGIN PASSWORD 'secret-1';"
                            + " GRANT SELECT ON item TO reader");
            execute(
                    client,
                    "ALTER DATABASE app SET app.kind = 'template'; ALTER ROLE reader IN DATABASE app SET work_mem = '7MB';"
                            + " COMMENT ON DATABASE app IS 'template'; REVOKE ALL ON DATABASE app FROM PUBLIC;"
                            + " GRANT CREATE ON DATABASE app TO reader; ALTER DATABASE app CONNECTION LIMIT 50");
            execute(client, "CREATE DATABASE copy TEMPLATE app");
            execute(client, "UPDATE item SET id = 8");
        }

        try (Connection reader = connect("copy", "", "reader." + tenant.user(), "secret-1")) {
            assertEquals(7, FirstColumn.number(reader, "TABLE item"));
            assertEquals("0|f|-1", FirstColumn.text(reader, """
                    SELECT concat_ws('|', (SELECT count(*) FROM pg_db_role_setting WHERE setdatabase = d.oid),
                                     shobj_description(oid, 'pg_database'), has_database_privilege(oid, 'CREATE'), datconnlimit)
                    FROM pg_database d WHERE datname = 'copy'"""));
        }
        tenant.execute("copy", "DROP TABLE item", "DROP ROLE reader");
        assertEquals("app", tenant.get("copy").body().path("parent").asText());
        assertEquals(
                tenant.password(),
                tenant.get("copy/credentials").body().path("pg_password").asText());
        assertEquals(
                409, dev.api().post(tenant.path("copy/credentials/rotate"), "").status());
        dev.api().stop(tenant.name(), "copy");
        assertEquals("app,copy" + STANDARD, tenant.query("copy", NAMES));
        tenant.refused("3D000", "app", "CREATE DATABASE other TEMPLATE missing");
    }

    @Test
    void givenSeveralSessions_whenTheyCreateOneNameAtOnce_thenExactlyOneSucceeds() throws Exception {
        Callable<String> create = () -> {
            try {
                tenant.execute("postgres", "CREATE DATABASE wanted");
                return "created";
            } catch (SQLException e) {
                return String.valueOf(e.getSQLState());
            }
        };
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            List<Future<String>> outcomes = threads.invokeAll(List.of(create, create, create));
            assertEquals(
                    List.of("42P04", "42P04", "created"),
                    outcomes.stream().map(Future::resultNow).sorted().toList());
        }
    }

    @Test
    void givenClients_whenADatabaseIsDropped_thenOnlyForceOrTheirEndLetsItGo() throws SQLException {
        tenant.execute("app", "CREATE DATABASE used", "CREATE DATABASE forced");
        try (Connection used = tenant.connect("used");
                Connection forced = tenant.connect("forced");
                Connection admin = tenant.connect("app");
                PreparedStatement terminate = admin.prepareStatement("SELECT pg_terminate_backend(pid)"
                        + " FROM pg_stat_activity WHERE datname = ? AND pid <> pg_backend_pid()")) {
            execute(used, "CREATE TABLE kept AS SELECT 1");
            String error = tenant.refused("55006", "app", "DROP DATABASE used");
            assertTrue(error.contains("database \"used\" is being accessed by other users"), error);

            assertFails(
                    "0A000",
                    admin,
                    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'used' AND state = 'idle'");
            execute(
                    admin,
                    "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname LIKE 'u%' AND state IS NULL");
            for (String picksSessions : List.of(
                    "WITH s AS (TABLE pg_stat_activity) SELECT %s FROM s WHERE datname = 'used' AND state IS NULL",
                    "SELECT %s FROM (SELECT pid, state FROM pg_stat_activity WHERE datname = 'used') s WHERE state IS NULL",
                    "SELECT %s FROM (SELECT pid, datname, state IS NULL AS idle FROM pg_stat_activity) s WHERE datname = 'used' AND idle",
                    "SELECT CASE WHEN state IS NULL THEN %s END FROM pg_stat_activity WHERE datname = 'used'",
                    "SELECT %s FROM pg_stat_activity a WHERE datname = 'used' AND NOT EXISTS (SELECT WHERE a.state = 'active')",
                    "SELECT %s FROM pg_stat_activity WHERE datname = 'used' AND pid NOT IN (SELECT pid FROM pg_stat_activity WHERE state = 'active')",
                    "SELECT %s FROM pg_stat_activity WHERE datname = 'used' GROUP BY pid HAVING max(state) IS NULL",
                    "SELECT %s FROM pg_stat_activity WHERE datname = 'used' ORDER BY backend_start LIMIT 1")) {
                assertFails("0A000", admin, picksSessions.formatted("pg_terminate_backend(pid)"));
            }
            assertEquals(1, FirstColumn.number(used, "SELECT 1"));

            terminate.setString(1, "used");
            assertTrue(hasRow(terminate));
            assertThrows(SQLException.class, () -> execute(used, "SELECT 1"));
            assertEquals(1, FirstColumn.number(forced, "SELECT 1"));
            assertEquals("1", tenant.query("used", "TABLE kept"));
            execute(admin, "DROP DATABASE used");

            execute(admin, "DROP DATABASE forced WITH (FORCE)");
            assertThrows(SQLException.class, () -> execute(forced, "SELECT 1"));
            assertEquals("app" + STANDARD, tenant.query("app", NAMES));
        }
    }

    @Test
    void givenARoleThatOwnsADatabase_thenItEndsOnlyTheSessionsOfRolesWhosePrivilegesItHas() throws SQLException {
        tenant.execute(
                "postgres",
                "CREATE USER worker PASSWORD 'secret-1'",
                "CREATE USER other PASSWORD 'secret-1'",
                "CREATE USER boss CREATEDB PASSWORD 'secret-1' IN ROLE worker",
                "CREATE DATABASE boss OWNER boss");
        String terminate = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'boss'";
        String drop = "DROP DATABASE boss WITH (FORCE)";
        try (Connection boss = connectAs("boss", "postgres");
                Connection own = connectAs("boss", "");
                Connection worker = connectAs("worker", "boss")) {
            for (boolean isTenant : List.of(true, false)) {
                try (Connection foreign = isTenant ? tenant.connect("boss") : connectAs("other", "boss")) {
                    assertFails("42501", boss, terminate);
                    assertFails("42501", boss, drop);
                    assertEquals(1, FirstColumn.number(foreign, "SELECT 1"));
                }
            }
            assertEquals("boss", FirstColumn.text(own, "SELECT current_database()"));

            execute(boss, terminate);
            assertThrows(SQLException.class, () -> execute(own, "SELECT 1"));
            assertThrows(SQLException.class, () -> execute(worker, "SELECT 1"));
            try (Connection again = connectAs("worker", "boss")) {
                execute(boss, drop);
                assertThrows(SQLException.class, () -> execute(again, "SELECT 1"));
            }
        }
        assertEquals("postgres", tenant.query("", "SELECT current_database()"));
    }

    @Test
    void givenADatabaseOfTheApi_whenSqlWouldEndIt_thenThatIsRefusedUntilAKeyMarksIt() throws SQLException {
        tenant.put("shop", "{}");
        tenant.execute("shop", "CREATE TABLE item AS SELECT 1");
        for (String sql : List.of(
                "DROP DATABASE IF EXISTS shop",
                "ALTER DATABASE shop RENAME TO other",
                "ALTER DATABASE shop ALLOW_CONNECTIONS false")) {
            assertTrue(tenant.refused("42501", "app", sql).contains("--sql-managed on"), sql);
        }
        assertEquals(
                "f",
                tenant.query("app", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'shop'"));
        assertEquals("f", tenant.query("app", """
                WITH s AS (SELECT * FROM pg_stat_activity a LEFT JOIN pg_locks l USING (pid))
                SELECT pg_terminate_backend(pid), upper(state) FROM (TABLE s) passed_on WHERE datname = 'shop'"""));
        assertEquals("1", tenant.query("shop", "TABLE item"));

        tenant.put("shop", "{\"sql_managed\": true}");
        assertEquals("1", tenant.query("shop.read", "TABLE item"));
        tenant.refused("42P04", "app", "ALTER DATABASE shop RENAME TO app");
        tenant.refused("42P04", "shop", "ALTER DATABASE shop RENAME TO app");
        String own = tenant.refused("0A000", "shop", "ALTER DATABASE shop RENAME TO store");
        assertTrue(own.contains("Connect to another database"), own);
        tenant.execute("app", "ALTER DATABASE shop RENAME TO store");
        assertEquals("store", tenant.query("store", "SELECT current_database() FROM item"));
        assertEquals("store", tenant.query("store.read", "SELECT current_database() FROM item"));
        tenant.refused("3D000", "shop", "SELECT 1");
        tenant.put("store", "{\"protected\": true}");
        assertTrue(tenant.refused("42501", "app", "DROP DATABASE store WITH (FORCE)")
                .contains("--protected off"));
        tenant.put("store", "{\"protected\": false}");
        tenant.execute("app", "DROP DATABASE store");
        assertEquals("app" + STANDARD, tenant.query("app", NAMES));
    }

    @Test
    void givenASibling_whenAStatementNamesIt_thenTheStatementTakesEffectThereOrFails() throws SQLException {
        tenant.execute(
                "app",
                "CREATE DATABASE other WITH is_template = true",
                "ALTER DATABASE other SET timezone TO 'Asia/Tokyo'",
                "ALTER ROLE CURRENT_USER IN DATABASE other SET work_mem = '7MB'",
                "COMMENT ON DATABASE other IS 'it''s é'",
                "REVOKE ALL ON DATABASE other FROM PUBLIC",
                "ALTER DATABASE other OWNER TO " + tenant.user(),
                "ALTER DATABASE other CONNECTION LIMIT 50",
                "CREATE ROLE local");
        assertEquals("7MB|it's é|f|50|true", tenant.query("other", """
                SELECT concat_ws('|', current_setting('work_mem'), shobj_description(oid, 'pg_database'),
                                 has_database_privilege('public', oid, 'CONNECT'), datconnlimit,
                                 (SELECT bool_or('TimeZone=Asia/Tokyo' = ANY (setconfig))::text FROM pg_db_role_setting))
                FROM pg_database WHERE datname = current_database()"""));
        String comment =
                "SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = current_database()";
        tenant.execute("app", "SET standard_conforming_strings = off", "COMMENT ON DATABASE other IS'a\\tb''c\\\\'");
        assertEquals("a\tb'c\\", tenant.query("other", comment));
        tenant.execute(
                "app",
                "ALTER DATABASE other SET standard_conforming_strings = off",
                "COMMENT /* it's */ ON DATABASE other IS 'a\\t'\n'b\\'");
        assertEquals("a\\tb\\", tenant.query("other", comment));
        tenant.refused("42704", "app", "GRANT CONNECT ON DATABASE other TO nobody");
        tenant.execute("app", "GRANT CONNECT ON DATABASE other TO local");
        assertEquals("t", tenant.query("other", "SELECT has_database_privilege('local', 'other', 'CONNECT')"));
        tenant.refused("0A000", "app", "GRANT CONNECT ON DATABASE app, other TO PUBLIC");
        tenant.refused("0A000", "app", "ALTER DATABASE other SET work_mem FROM CURRENT");
        tenant.execute("app", "BEGIN", "COMMENT ON DATABASE other IS 'kept'", "COMMIT");
        tenant.execute("app", "BEGIN", "COMMENT ON DATABASE other IS 'lost'", "ROLLBACK");
        tenant.refused("0A000", "app", "BEGIN; COMMENT ON DATABASE other IS 'lost'; PREPARE TRANSACTION 'lost'");
        tenant.refused("22023", "app", "BEGIN; ALTER DATABASE other SET work_mem = 'much'");
        tenant.refused("25001", "app", "BEGIN; ALTER DATABASE other ALLOW_CONNECTIONS false");
        assertEquals("kept", tenant.query("other", comment));
        tenant.refused("3D000", "app", "COMMENT ON DATABASE missing IS 'lost'");

        tenant.execute("app", "ALTER DATABASE other WITH allow_connections false");
        assertTrue(tenant.refused("55000", "other", "SELECT 1").contains("not currently accepting connections"));
        assertEquals(
                "other,template0",
                tenant.query(
                        "app", "SELECT datname FROM pg_database WHERE datistemplate AND NOT datallowconn ORDER BY 1"));
        tenant.refused("42809", "app", "DROP DATABASE other");
        tenant.execute("app", "ALTER DATABASE other WITH is_template false", "DROP DATABASE other");
    }

    @Test
    void givenAStatementAboutASiblingThatFailsAtTheCommit_thenTheCommitIsNotAcknowledged() throws SQLException {
        tenant.execute("app", "CREATE DATABASE other");
        try (Connection connection = tenant.connect("app");
                Statement statement = connection.createStatement()) {
            connection.setAutoCommit(false);
            statement.execute("CREATE TABLE kept (); REVOKE CONNECT ON DATABASE other FROM PUBLIC");
            tenant.execute("app", "ALTER DATABASE other RENAME TO renamed");

            assertEquals(
                    "08007",
                    assertThrows(SQLException.class, connection::commit).getSQLState());
        }
        assertEquals("0", tenant.query("app", "SELECT count(*) FROM kept"));
    }

    @Test
    void givenIsTemplate_whenTheDatabaseOrASiblingSetsIt_thenBothSeeOneValue() throws SQLException {
        String flag = "SELECT datistemplate FROM pg_database WHERE datname = 'other'";
        tenant.execute("app", "CREATE DATABASE other");

        tenant.execute("other", "ALTER DATABASE other IS_TEMPLATE true");
        assertEquals("t", tenant.query("app", flag));
        assertEquals("t", tenant.query("other", flag));
        tenant.refused("42809", "app", "DROP DATABASE other");

        tenant.execute("app", "ALTER DATABASE other IS_TEMPLATE false");
        assertEquals("f", tenant.query("other", flag));
        assertEquals("t", tenant.query("app", "SELECT has_database_privilege('public', 'other', 'CONNECT')"));
    }

    @Test
    void givenNoLoginToAStandardDatabase_thenItIsListedAndAStatementFindsIt() throws SQLException {
        dev.api().call("PATCH", "/v2/tenants/" + tenant.name(), "{\"locale\": \"de\"}");
        String rows = "SELECT concat_ws(' ', datname, datistemplate, datallowconn, datlocale) FROM pg_database"
                + " WHERE datname <> 'app' ORDER BY 1";
        String expected = "postgres f t de,template0 t f de,template1 t t de";
        assertEquals(expected, tenant.query("app", rows));
        assertEquals(
                "",
                tenant.query(
                        "app", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'template1'"));
        for (String sql : List.of(
                "DROP DATABASE IF EXISTS postgres",
                "ALTER DATABASE template1 RENAME TO other",
                "ALTER DATABASE template0 ALLOW_CONNECTIONS true")) {
            tenant.refused("42501", "app", sql);
        }
        assertEquals(404, tenant.get("template1").status());

        tenant.execute("app", "ALTER DATABASE template1 SET work_mem = '7MB'");
        assertEquals("7MB", tenant.query("template1", "SHOW work_mem"));
        assertEquals(expected, tenant.query("app", rows));
    }

    /** These are the statements of snapshot() and restoreSnapshot() in Testcontainers for Node. */
    @Test
    void givenTestcontainers_whenItTakesAndRestoresSnapshots_thenEachIsABranch() throws SQLException {
        tenant.put("app", "{\"sql_managed\": true, \"shared_roles\": true}");
        String copy = "CREATE DATABASE \"%s\" WITH TEMPLATE \"%s\" OWNER \"" + tenant.user() + "\"";
        tenant.execute("app", "CREATE TABLE item (n int)");
        for (String kept : List.of("1", "1,1")) {
            tenant.execute("app", "INSERT INTO item VALUES (1)");
            tenant.execute(
                    "postgres",
                    "UPDATE pg_database SET datistemplate = FALSE WHERE datname = 'migrated_template'",
                    "DROP DATABASE IF EXISTS \"migrated_template\"",
                    copy.formatted("migrated_template", "app"),
                    "ALTER DATABASE \"migrated_template\" WITH is_template = TRUE");
            assertEquals(
                    "app", tenant.get("migrated_template").body().path("parent").asText());

            try (Connection client = tenant.connect("app")) {
                execute(client, "INSERT INTO item VALUES (2)");
                tenant.execute(
                        "postgres", "DROP DATABASE \"app\" WITH (FORCE)", copy.formatted("app", "migrated_template"));
            }
            assertEquals(kept, tenant.query("app", "TABLE item"));
            assertEquals(
                    "migrated_template", tenant.get("app").body().path("parent").asText());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "extended&prepareThreshold=-1"})
    void givenAnUpdateOfPgDatabase_whenItSetsFlagsByName_thenItActsAsAlterDatabase(String mode) throws SQLException {
        tenant.put("other", "{\"sql_managed\": true}");
        String mark = "UPDATE pg_database SET datistemplate = true WHERE datname = 'other'";
        try (Connection admin = connect("app", "&preferQueryMode=" + mode, tenant.user(), tenant.password());
                PreparedStatement update = admin.prepareStatement(
                        "UPDATE pg_catalog.pg_database SET datistemplate = ? WHERE datname = ?")) {
            update.setBoolean(1, true);
            for (String name : List.of("app", "other", "missing")) {
                update.setString(2, name);
                assertEquals(name.equals("missing") ? 0 : 1, update.executeUpdate(), name);
            }
            execute(admin, "UPDATE pg_database d SET datallowconn = 'f' WHERE 'other' = d.datname");
            assertEquals(
                    List.of("app t", "other f"),
                    FirstColumn.strings(
                            admin,
                            "SELECT concat_ws(' ', datname, datallowconn) FROM pg_database"
                                    + " WHERE datistemplate AND datname < 'p' ORDER BY 1"));

            execute(admin, "EXPLAIN " + mark);
            assertFails("23502", admin, mark.replace("true", "NULL"));
            assertFails("25001", admin, "DO $$ BEGIN " + mark + "; END $$");
            for (String otherForm : List.of(
                    mark + " AND false",
                    mark + " RETURNING 1",
                    mark.replace("true", "true, datconnlimit = 0"),
                    mark.replace("true", "NOT datistemplate"),
                    "UPDATE pg_database SET datistemplate = true")) {
                assertFails("42501", admin, otherForm);
            }
            execute(admin, "CREATE ROLE maker CREATEDB; PREPARE mark AS " + mark + "; SET ROLE maker");
            assertFails("42501", admin, mark);
            assertFails("42501", admin, "EXECUTE mark");
        }
    }

    @Test
    void givenSiblings_whenTheCatalogIsRead_thenToolsQueriesFindThemAndNothingElse() throws SQLException {
        tenant.put("asleep", "{\"locale\": \"de_DE.UTF-8\"}");
        try (OwnTenant stranger = OwnTenant.create(dev)) {
            stranger.put("secret", "{\"sql_managed\": true}");
            assertEquals("app,asleep" + STANDARD, tenant.query("postgres", NAMES));
            tenant.refused("3D000", "app", "DROP DATABASE secret");
            tenant.refused("3D000", "app", "CREATE DATABASE copy TEMPLATE secret");
            tenant.refused("3D000", "app", "SELECT pg_database_size('secret')");
            tenant.refused(
                    "3D000",
                    "app",
                    "DROP DATABASE \""
                            + stranger.get("secret").body().path("id").asText() + "\"");
        }
        tenant.execute("app", "CREATE VIEW names AS SELECT datname FROM pg_database");
        for (String query : List.of(
                "SELECT * FROM names",
                "WITH d AS (SELECT * FROM pg_database) SELECT datname FROM d",
                "SELECT to_json(d) ->> 'datname' FROM pg_database d",
                "SELECT n FROM unnest('{app,asleep,postgres,template0,template1,x}'::name[]) n WHERE n IN (SELECT datname FROM pg_database)",
                "SELECT datname FROM pg_database d LEFT JOIN pg_shdescription c ON d.oid = c.objoid",
                "SELECT datname FROM pg_database JOIN pg_roles r ON r.oid = datdba WHERE rolname = current_user",
                "SELECT datname FROM pg_database WHERE has_database_privilege(datname, 'CONNECT')"
                        + " AND has_database_privilege(current_user, oid, 'CREATE')"
                        + " AND pg_database_size(oid) >= 0 AND pg_database_size(datname) >= 0"
                        + " AND age(datfrozenxid) >= 0")) {
            assertEquals("app,asleep" + STANDARD, tenant.query("app", query + " ORDER BY 1"), query);
        }
        assertEquals(
                "i de-DE",
                tenant.query(
                        "app",
                        "SELECT datlocprovider::text || ' ' || datlocale FROM pg_database"
                                + " WHERE datname = 'asleep'"));
        assertEquals(
                "SELECT datname FROM pg_database;",
                tenant.query("app", "SELECT btrim(regexp_replace(pg_get_viewdef('names'), '\\s+', ' ', 'g'))"));
        assertEquals("stopped", tenant.get("asleep").body().path("state").asText());
    }

    /** These queries must keep working while the control plane is unavailable. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT tableoid, oid FROM pg_database WHERE datname = current_database()",
                "SELECT datlocale FROM pg_database WHERE datallowconn AND 'app' = datname",
                "SELECT datname FROM pg_locks l LEFT JOIN pg_database d ON d.oid = l.database",
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_catalog",
                "SELECT datname FROM pg_stat_activity UNION SELECT datname FROM pg_stat_database"
            })
    void givenAQueryThatNoSiblingCanMatch_whenItIsPlanned_thenItDoesNotAskThePlatform(String query)
            throws SQLException {
        assertTrue(tenant.query("app", "EXPLAIN " + NAMES).contains("Function Scan on json_populate_recordset"));
        assertFalse(tenant.query("app", "EXPLAIN " + query).contains("json_populate_recordset"));
    }

    @Test
    @Ci
    void givenABranchsPasswordAnotherRoleOrAReadOnlySession_whenItAsks_thenNothingIsCreatedCopiedOrDropped()
            throws SQLException {
        tenant.execute("app", "CREATE DATABASE managed", "CREATE ROLE maker LOGIN PASSWORD 'secret-1'");
        String ofBranch = tenant.put("branch", "{\"from\": {\"database\": \"app\"}}")
                .path("pg_password")
                .asText();
        try (Connection branch = connect("branch", "", tenant.user(), ofBranch);
                Connection role = connect("app", "", "maker." + tenant.user(), "secret-1");
                Connection asRole = tenant.connect("app");
                Connection readOnly =
                        connect("app", "&options=-c%20spg99.read_only=on", tenant.user(), tenant.password())) {
            execute(asRole, "SET ROLE maker");
            for (String sql : List.of(
                    "CREATE DATABASE new",
                    "CREATE DATABASE managed",
                    "CREATE DATABASE new TEMPLATE managed",
                    "DROP DATABASE managed",
                    "DROP DATABASE IF EXISTS missing",
                    "ALTER DATABASE managed RENAME TO new",
                    "ALTER DATABASE template1 SET work_mem = '1MB'",
                    "ALTER DATABASE managed SET work_mem = '1MB'")) {
                Stream.of(branch, role, asRole).forEach(connection -> assertFails("42501", connection, sql));
                assertFails("25006", readOnly, sql);
            }
            execute(branch, "ALTER DATABASE branch IS_TEMPLATE false");
            assertEquals(List.of("branch"), FirstColumn.strings(branch, NAMES));
            assertEquals(List.of("app"), FirstColumn.strings(role, NAMES));
            assertFails("3D000", branch, "SELECT pg_database_size('managed')");
            assertFails("3D000", role, "SELECT has_database_privilege('managed', 'CONNECT')");
        }
        for (String[] login :
                new String[][] {{tenant.user(), ofBranch, "28P01"}, {"maker." + tenant.user(), "secret-1", "3D000"}}) {
            assertEquals(
                    login[2],
                    assertThrows(SQLException.class, () -> connect("postgres", "", login[0], login[1]))
                            .getSQLState());
        }
        tenant.refused("25001", "app", "BEGIN; CREATE DATABASE new");
        tenant.refused("25001", "app", "DO $$ BEGIN DROP DATABASE managed; END $$");
        tenant.refused("55006", "managed", "DROP DATABASE managed");
        assertEquals("app,branch,managed" + STANDARD, tenant.query("app", NAMES));
    }

    @Test
    void givenLimitsAndAddresses_whenADatabaseIsCreated_thenItInheritsThemAndCannotReachAStricterOne()
            throws SQLException {
        tenant.put(
                "app",
                "{\"max_storage_bytes\": \"1GB\", \"max_wal_rate\": \"20MB/s\", \"allowed_addresses\": [\"127.0.0.0/8\"]}");
        tenant.execute("app", "CREATE DATABASE child");
        tenant.execute("postgres", "SELECT 1");
        JsonNode caller = tenant.get("app").body();
        for (String database : List.of("child", "postgres")) {
            JsonNode made = tenant.get(database).body();
            Stream.of("max_storage_bytes", "max_wal_rate", "allowed_addresses")
                    .forEach(field -> assertEquals(caller.get(field), made.get(field), database + " " + field));
        }
        tenant.execute("app", "COMMENT ON DATABASE child IS 'reached'");

        tenant.put("child", "{\"allowed_addresses\": [\"127.0.0.1\"]}");
        for (String sql : List.of(
                "CREATE DATABASE copy TEMPLATE child", "DROP DATABASE child", "COMMENT ON DATABASE child IS ''")) {
            assertTrue(tenant.refused("42501", "app", sql).contains("allowed_addresses"), sql);
        }
    }

    @Test
    void givenTemplate1_whenADatabaseIsCreated_thenItIsTheDefaultTemplateAndFixesTheLocale() throws SQLException {
        String order = "SELECT unnest('{Zebra,apple,Éclair,banana}'::text[]) ORDER BY 1";
        tenant.execute("template1", "CREATE TABLE seed AS SELECT 1");
        tenant.execute(
                "app", "CREATE DATABASE seeded", "CREATE DATABASE english TEMPLATE template0 LOCALE 'en_US.UTF-8'");

        assertEquals("1", tenant.query("seeded", "TABLE seed"));
        assertEquals("Zebra,apple,banana,Éclair", tenant.query("seeded", order));
        tenant.refused("42P01", "english", "TABLE seed");
        assertEquals("apple,banana,Éclair,Zebra", tenant.query("english", order));
        tenant.refused("22023", "app", "CREATE DATABASE other LOCALE 'en_US.UTF-8'");
        tenant.refused("42P04", "app", "CREATE DATABASE postgres");
        tenant.refused("42602", "app", "CREATE DATABASE \"two words\"");
        tenant.refused("42601", "app", "CREATE DATABASE other ENCODING utf8 ENCODING utf8");
    }

    @Test
    void givenStatements_whenTheAuditLogIsRead_thenItHasTheirOutcomesButNoText() throws SQLException {
        tenant.execute("app", "CREATE DATABASE other", "ALTER DATABASE other SET app.token = 'hunter2'");
        tenant.refused("42P04", "app", "CREATE DATABASE other");
        tenant.execute("app", "DROP DATABASE other");

        JsonNode entries =
                dev.api().get("/v2/audit?tenant=" + tenant.name()).body().path("items");

        assertEquals(
                List.of("changeDatabase ok", "createDatabase ok", "createDatabase refused", "deleteDatabase ok"),
                entries.valueStream()
                        .filter(entry -> entry.path("client").asText().equals("sql")
                                && entry.path("key_name").asText().equals("SQL in app")
                                && entry.path("database").asText().equals("other"))
                        .map(entry -> entry.path("action").asText() + " "
                                + entry.path("result").asText())
                        .sorted()
                        .toList(),
                entries::toString);
        assertFalse(entries.toString().contains("hunter2"));
    }

    @Test
    void givenAReplica_whenItIsAsked_thenItListsTheSiblingsAndChangesNone() throws SQLException {
        tenant.put("app", "{\"replicas\": 1}");
        tenant.execute("app", "CREATE DATABASE other");
        try (Connection reader = tenant.connect("app.read")) {
            Awaitility.await("a replica serves the session")
                    .atMost(WaitLimits.HANG)
                    .until(() -> FirstColumn.text(reader, "SELECT pg_is_in_recovery()")
                            .equals("t"));
            assertEquals("app,other" + STANDARD, String.join(",", FirstColumn.strings(reader, NAMES)));
            assertFails("25006", reader, "DROP DATABASE other");
        }
    }
}
