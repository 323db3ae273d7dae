package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.testing.TestClients;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.postgresql.util.PSQLException;

/** The owner can run what dumps of other servers contain, and gets no other role's rights by it. */
class RestoreTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private static TestDatabase database;
    private static TestDatabase.Run generation;
    private static WriterAddress writer;

    private Connection owner;

    @BeforeAll
    static void start() throws Exception {
        database = new TestDatabase(KIT);
        generation = database.start(2);
        writer = generation.configured().writer();
        try (Connection first = database.connect(writer)) {
            run(first, "CREATE USER plain; CREATE SCHEMA AUTHORIZATION plain");
        }
    }

    @AfterAll
    static void stop() throws Exception {
        assertTrue(generation.stop().orderly());
        KIT.shutdownTestKit();
    }

    @BeforeEach
    void connect() throws SQLException {
        owner = database.connect(writer);
    }

    @AfterEach
    void close() throws SQLException {
        owner.close();
    }

    @Test
    void givenTablesThatReferToEachOther_whenTriggersAreOff_thenTheyLoad() throws Exception {
        run(owner, """
                CREATE TABLE team (id int PRIMARY KEY, lead int);
                CREATE TABLE member (id int PRIMARY KEY, team int REFERENCES team) PARTITION BY HASH (id);
                CREATE TABLE member_0 PARTITION OF member FOR VALUES WITH (MODULUS 1, REMAINDER 0);
                ALTER TABLE team ADD FOREIGN KEY (lead) REFERENCES member""");
        run(owner, "SET session_replication_role = replica; INSERT INTO team VALUES (1, 1); RESET ALL");
        // The second call runs cached plans, which must not have been changed by the first.
        run(owner, """
                CREATE PROCEDURE load(n int) LANGUAGE plpgsql AS $$BEGIN
                    ALTER TABLE member DISABLE TRIGGER ALL;
                    INSERT INTO member VALUES (n, 99);
                    ALTER TABLE member ENABLE TRIGGER ALL;
                END$$;
                CALL load(1); CALL load(2);
                ALTER TABLE IF EXISTS missing DISABLE TRIGGER ALL""");
        assertFails(owner, "INSERT INTO member VALUES (3, 99)", "23503");
        assertFails(owner, "ALTER TABLE pg_class DISABLE TRIGGER ALL", "42501");

        try (Connection plain = connectAs("plain")) {
            run(plain, "CREATE TABLE tree (id int PRIMARY KEY, parent int REFERENCES tree)");
            assertHint(plain, "SET session_replication_role = replica", "GRANT SET ON PARAMETER");
            assertHint(plain, "ALTER TABLE tree DISABLE TRIGGER ALL", "session_replication_role");
            run(owner, "GRANT SET ON PARAMETER session_replication_role TO plain");
            run(plain, "ALTER TABLE tree DISABLE TRIGGER ALL; INSERT INTO tree VALUES (1, 2)");
            assertFails(plain, "ALTER TABLE public.member DISABLE TRIGGER ALL", "42501");
        }
        run(owner, "CREATE USER loader; ALTER ROLE loader SET session_replication_role = replica");
        assertEquals("replica", settingOf("loader", "session_replication_role"));
    }

    @Test
    void givenColumnVersions_whenAnOlderPgDumpReadsTheOptions_thenItGetsOnlyTheOthers() throws Exception {
        run(owner, """
                CREATE TABLE optioned (a int, b int, c int);
                ALTER TABLE optioned ALTER b SET (n_distinct = 2), ALTER c SET (n_distinct = 3, n_distinct_inherited = 4);
                ALTER TABLE optioned ALTER c TYPE bigint;
                CREATE TEMP TABLE dumped AS SELECT attnum, array_to_string(a.attoptions, ', ') AS options
                FROM pg_class c JOIN pg_attribute a ON attrelid = c.oid WHERE relname = 'optioned' AND attnum > 0""");

        assertEquals(
                "|n_distinct=2|n_distinct=3, n_distinct_inherited=4",
                ask(owner, "SELECT string_agg(coalesce(options, ''), '|' ORDER BY attnum) FROM dumped"));
    }

    @Test
    void givenOwnParameters_whenStoredForADatabaseOrARole_thenNewSessionsHaveThem() throws Exception {
        run(owner, """
                CREATE USER tuned;
                ALTER DATABASE app SET app.region = 'north';
                ALTER DATABASE app SET pg_trgm.similarity_threshold = 0.5;
                ALTER ROLE tuned SET "App.Tier" = 'gold';
                ALTER ROLE tuned IN DATABASE app SET app.region = 'south'""");
        assertEquals("north", settingOf("tnt_test", "app.region"));
        assertEquals("0.5", settingOf("tnt_test", "pg_trgm.similarity_threshold"));
        assertEquals("south", settingOf("tuned", "app.region"));
        assertEquals("gold", settingOf("tuned", "app.tier"));
        try (Connection tuned = connectAs("tuned")) {
            assertHint(tuned, "ALTER ROLE tuned RESET app.tier", "tenant's user");
            run(tuned, "ALTER ROLE tuned RESET ALL");
        }
        assertEquals("gold", settingOf("tuned", "app.tier"), "only the owner takes it back");

        run(owner, "ALTER ROLE tuned RESET ALL; ALTER ROLE tuned IN DATABASE app RESET app.region");
        assertEquals("null", settingOf("tuned", "app.tier"));
        assertEquals("north", settingOf("tuned", "app.region"));
        run(owner, "ALTER DATABASE app RESET ALL");
        assertEquals("null", settingOf("tuned", "app.region"));

        assertFails(owner, "ALTER ROLE spg99_agent SET app.region = 'x'", "42501");
        assertFails(owner, "ALTER ROLE spg99_safekeeper RESET ALL", "42501");
        assertFails(owner, "ALTER ROLE ALL SET app.region = 'x'", "42501");
        assertHint(owner, "ALTER DATABASE app SET \"SPG99.forget\" = 'x'", "platform");
        assertHint(owner, "ALTER DATABASE app SET plpgsql.variable_conflict = use_column", "platform");
        assertHint(owner, "ALTER DATABASE app SET auto_explain.log_min_duration = 0", "prefix");
    }

    /** A module that is installed later may define a name that the owner has stored. */
    @Test
    void givenAStoredParameterThatTurnsOutToBeASuperusers_thenItIsIgnored() throws Exception {
        run(owner, "CREATE USER early");
        try (Connection agent = AgentSession.open(writer.socket().orElseThrow(), HANG)) {
            run(agent, "ALTER ROLE early SET plpgsql.variable_conflict = use_column");
            run(agent, "ALTER ROLE early SET plpgsql.print_strict_params = on");
        }
        try (Connection early = connectAs("early")) {
            run(early, "DO 'BEGIN END'");
            assertEquals("error", ask(early, "SHOW plpgsql.variable_conflict"));
            assertEquals("on", ask(early, "SHOW plpgsql.print_strict_params"));
        }
    }

    @Test
    void givenOwnParameters_whenStoredForAFunction_thenOnlyThatFunctionHasThem() throws Exception {
        String settings = "SELECT proconfig FROM pg_proc WHERE proname = '%s'";
        run(owner, """
                CREATE FUNCTION nest() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
                    IF to_regproc('nested') IS NULL AND current_setting('test.busy', true) IS NULL THEN
                        SET test.busy = 1;
                        CREATE FUNCTION nested() RETURNS int RETURN 1;
                    END IF;
                END$$;
                CREATE EVENT TRIGGER nest ON ddl_command_start WHEN TAG IN ('CREATE FUNCTION') EXECUTE FUNCTION nest();
                CREATE FUNCTION app_mode() RETURNS text SET app.mode = 'a' SET work_mem = '1MB'
                    RETURN current_setting('app.mode');
                DROP EVENT TRIGGER nest""");
        assertEquals("a", ask(owner, "SELECT app_mode()"));
        assertEquals("null", ask(owner, settings.formatted("nested")));
        run(owner, "SET app.other = 'c'; ALTER FUNCTION app_mode SET app.mode = 'b' SET app.other FROM CURRENT");
        assertEquals("{work_mem=1MB,app.mode=b,app.other=c}", ask(owner, settings.formatted("app_mode")));
        run(owner, "ALTER ROUTINE app_mode RESET app.other");
        assertEquals("{work_mem=1MB,app.mode=b}", ask(owner, settings.formatted("app_mode")));
        run(owner, "ALTER FUNCTION app_mode SET app.lost = 1 RESET ALL SET app.kept = 2");
        assertEquals("{app.kept=2}", ask(owner, settings.formatted("app_mode")));

        assertFails(owner, "ALTER FUNCTION pg_catalog.now() SET app.mode = 'x'", "42501");
        assertFails(owner, "CREATE FUNCTION c() RETURNS int LANGUAGE c SET app.mode = 'x' AS 'x'", "42501");
        assertFails(owner, "ALTER FUNCTION app_mode SET app.mode = 'x' SET log_statement = 'all'", "42501");
        try (Connection plain = connectAs("plain")) {
            run(plain, "CREATE PROCEDURE own() LANGUAGE sql SET app.mode = 'd' AS ''");
            assertFails(plain, "ALTER FUNCTION public.app_mode SET app.mode = 'x'", "42501");
        }
        assertEquals("{app.mode=d}", ask(owner, settings.formatted("own")));
    }

    @Test
    void givenRolesAsPgDumpallWritesThem_thenTheyAreRestored() throws Exception {
        run(owner, """
                CREATE ROLE postgres; CREATE ROLE staff; CREATE ROLE web;
                ALTER ROLE web WITH NOSUPERUSER INHERIT NOCREATEROLE NOCREATEDB LOGIN NOREPLICATION NOBYPASSRLS
                    CONNECTION LIMIT 5;
                COMMENT ON ROLE web IS 'the shop';
                GRANT staff TO web WITH INHERIT TRUE GRANTED BY postgres;
                GRANT pg_read_all_data TO web WITH ADMIN OPTION, INHERIT TRUE GRANTED BY nobody_here;
                GRANT pg_read_all_data TO staff GRANTED BY web""");
        assertEquals("t", ask(owner, "SELECT rolcanlogin AND rolconnlimit = 5 FROM pg_roles WHERE rolname = 'web'"));
        assertEquals("tnt_test tnt_test web", ask(owner, """
                SELECT string_agg(grantor::regrole::text, ' ' ORDER BY member DESC) FROM pg_auth_members
                WHERE member IN ('web'::regrole, 'staff'::regrole)"""));

        assertFails(owner, "ALTER ROLE spg99_agent NOSUPERUSER", "42501");
        assertFails(owner, "ALTER ROLE spg99_safekeeper NOREPLICATION", "42501");
        assertFails(owner, "GRANT spg99_agent TO web GRANTED BY spg99_agent", "42501");
        assertFails(owner, "GRANT spg99_safekeeper TO web GRANTED BY spg99_agent", "42501");
        assertFails(owner, "GRANT pg_read_server_files TO web GRANTED BY spg99_agent", "42501");
        assertHint(owner, "ALTER ROLE web WITH SUPERUSER NOCREATEDB", "Leave out SUPERUSER");
    }

    @Test
    void givenARoleWithBypassrls_thenOnlyItSeesTheRowsThatAPolicyHides() throws Exception {
        run(owner, """
                CREATE TABLE letter AS SELECT 1 AS id;
                ALTER TABLE letter ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
                CREATE USER "Night Backup" BYPASSRLS IN ROLE pg_read_all_data""");
        String rows = "SELECT count(*) FROM letter";
        assertEquals("0", ask(owner, rows));
        try (Connection backup = connectAs("Night Backup")) {
            assertEquals("1", ask(backup, rows));
            assertFails(backup, "SELECT pg_read_file('PG_VERSION')", "42501");
            assertFails(backup, "ALTER ROLE plain BYPASSRLS", "42501");
            run(owner, "ALTER ROLE \"Night Backup\" NOBYPASSRLS");
            assertEquals("0", ask(backup, rows));
        }
    }

    @Test
    void givenPrivilegedAttributes_thenTheOwnerChangesThemOnlyForItsOwnRoles() throws Exception {
        String attributes = "SELECT concat(rolcreatedb, rolbypassrls, rolsuper) FROM pg_roles WHERE rolname = 'maker'";
        // The second call runs cached plans, which must not have been changed by the first.
        run(owner, """
                CREATE PROCEDURE make() LANGUAGE plpgsql AS $$ BEGIN
                    CREATE ROLE maker LOGIN CREATEDB BYPASSRLS NOSUPERUSER; END $$;
                CALL make(); ALTER ROLE maker RENAME TO first_maker; CALL make()""");
        assertEquals("ttf", ask(owner, attributes));
        run(owner, "ALTER ROLE maker NOSUPERUSER NOCREATEDB NOREPLICATION BYPASSRLS");
        assertEquals("ftf", ask(owner, attributes));
        run(owner, "ALTER ROLE maker CREATEDB NOBYPASSRLS");
        assertEquals("tff", ask(owner, attributes));
        try (Connection maker = connectAs("maker")) {
            assertFails(maker, "CREATE DATABASE other", "42501");
        }

        assertFails(owner, "ALTER ROLE maker BYPASSRLS NOBYPASSRLS", "42601");
        assertFails(owner, "CREATE ROLE intruder BYPASSRLS IN ROLE spg99_agent", "42501");
        assertFails(owner, "ALTER ROLE pg_read_all_data BYPASSRLS", "42939");
        for (String role : List.of("CURRENT_USER", "spg99_agent", "spg99_safekeeper")) {
            assertFails(owner, "ALTER ROLE " + role + " BYPASSRLS", "42501");
        }
        assertEquals("f", ask(owner, "SELECT current_setting('is_superuser')::bool"));
    }

    @Test
    void givenASchemaFileThatNamesWhatIsInstalled_whenItIsLoaded_thenThatStaysAsItIs() throws Exception {
        run(owner, """
                CREATE SCHEMA shop;
                DROP SCHEMA IF EXISTS "spg99" CASCADE; DROP SCHEMA IF EXISTS spg99, shop;
                CREATE SCHEMA "spg99"; CREATE SCHEMA IF NOT EXISTS spg99;
                CREATE EXTENSION spg99; CREATE EXTENSION IF NOT EXISTS "spg99" SCHEMA pg_catalog;
                CREATE EXTENSION IF NOT EXISTS plpgsql""");
        assertEquals("1", ask(owner, "SELECT count(*) FROM spg99.status"));
        assertEquals("t", ask(owner, "SELECT to_regnamespace('shop') IS NULL"));

        assertFails(owner, "DROP SCHEMA spg99 CASCADE", "42501");
        assertFails(owner, "CREATE SCHEMA spg99 CREATE TABLE item (id int)", "42P06");
        assertFails(owner, "CREATE EXTENSION plpgsql", "42710");
    }

    @Test
    void givenANewOwnerWithoutCreateOnTheSchema_whenTheSchemasOwnerGivesItObjects_thenItOwnsThem() throws Exception {
        run(owner, """
                CREATE ROLE heir;
                CREATE TABLE estate (id serial PRIMARY KEY); CREATE VIEW outlook AS SELECT 1;
                CREATE TYPE mood AS ENUM (); CREATE TYPE pair AS (a int); CREATE DOMAIN age int;
                CREATE PUBLICATION news;
                CREATE EXTENSION postgres_fdw; CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw;
                CREATE FUNCTION noop() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END';
                CREATE EVENT TRIGGER noop ON table_rewrite EXECUTE FUNCTION noop()""");
        for (String object : List.of(
                "TABLE estate",
                "VIEW outlook",
                "TYPE mood",
                "TYPE pair",
                "DOMAIN age",
                "PUBLICATION news",
                "SERVER far",
                "FUNCTION noop",
                "EVENT TRIGGER noop")) {
            assertFails(owner, "ALTER " + object + " OWNER TO spg99_agent", "42501");
            run(owner, "ALTER " + object + " OWNER TO heir");
        }
        assertEquals("10", ask(owner, "SELECT count(*) FROM pg_shdepend WHERE refobjid = 'heir'::regrole"));
        assertEquals("f", ask(owner, "SELECT has_schema_privilege('heir', 'public', 'CREATE')"));

        assertFails(owner, "ALTER FUNCTION pg_catalog.now() OWNER TO heir", "42501");
        assertFails(owner, "ALTER TYPE estate OWNER TO plain", "42809");
        run(owner, "CREATE TABLE lent (); ALTER TABLE lent OWNER TO plain; GRANT heir TO plain");
        try (Connection plain = connectAs("plain")) {
            assertFails(plain, "ALTER TABLE lent OWNER TO heir", "42501");
        }
    }

    @Test
    void givenAnExtension_thenTheOwnerMovesUpdatesAndCommentsOnIt() throws Exception {
        run(owner, """
                CREATE SCHEMA extensions;
                CREATE EXTENSION hstore VERSION '1.7';
                ALTER EXTENSION hstore SET SCHEMA extensions;
                ALTER EXTENSION hstore UPDATE;
                COMMENT ON EXTENSION hstore IS 'pairs';
                COMMENT ON EXTENSION plpgsql IS 'a language'""");
        assertEquals("b", ask(owner, "SELECT extensions.fetchval(extensions.hstore('a', 'b'), 'a')"));
        assertEquals("pairs, a language", ask(owner, """
                SELECT string_agg(obj_description(oid), ', ' ORDER BY extname) FROM pg_extension
                WHERE extname IN ('hstore', 'plpgsql')"""));

        assertFails(owner, "ALTER EXTENSION hstore SET SCHEMA pg_catalog", "42501");
        assertFails(owner, "ALTER EXTENSION plpgsql SET SCHEMA extensions", "42501");
        assertFails(owner, "ALTER FUNCTION extensions.fetchval OWNER TO plain", "42501");
        try (Connection plain = connectAs("plain")) {
            assertFails(plain, "ALTER EXTENSION hstore SET SCHEMA plain", "42501");
            assertFails(plain, "COMMENT ON EXTENSION plpgsql IS 'mine'", "42501");
        }
    }

    private static Connection connectAs(String role) throws SQLException {
        return TestClients.connect(writer, database.platform.gateway(), database.name, role);
    }

    /** The value in a new session of the role. */
    private static String settingOf(String role, String name) throws SQLException {
        try (Connection session = connectAs(role)) {
            return ask(session, "SELECT current_setting('" + name + "', true)");
        }
    }

    private static PSQLException assertFails(Connection connection, String sql, String sqlState) {
        PSQLException error = assertThrows(PSQLException.class, () -> run(connection, sql), sql);
        assertEquals(sqlState, error.getSQLState(), error::getMessage);
        return error;
    }

    private static void assertHint(Connection connection, String sql, String words) {
        PSQLException error = assertFails(connection, sql, "42501");
        String hint = Objects.requireNonNull(error.getServerErrorMessage()).getHint();
        assertTrue(hint != null && hint.contains(words), error::getMessage);
    }
}
