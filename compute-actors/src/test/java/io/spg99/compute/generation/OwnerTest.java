package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.testing.TestClients;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.postgresql.util.PSQLException;

/** What the owner of a database may do that PostgreSQL leaves to superusers, and how he is kept from being one. */
@AlsoOnPostgres18
@Slow.Sql
@Ci
class OwnerTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final List<String> EXTENSIONS = List.of(
            "pg_stat_statements",
            "postgres_fdw",
            "dblink",
            "earthdistance",
            "moddatetime",
            "autoinc",
            "insert_username",
            "refint",
            "pgrowlocks",
            "pgstattuple",
            "pg_buffercache",
            "pg_freespacemap",
            "pg_prewarm",
            "bloom",
            "dict_xsyn",
            "sslinfo",
            "xml2",
            "amcheck",
            "pg_visibility",
            "intagg",
            "hstore",
            "ltree",
            "pg_trgm");

    /** Refused, and what the hint must name. */
    private static final List<List<String>> HINTS = List.of(
            List.of("CREATE DATABASE other", "POST /v2/tenants/{tenant}/dbs"),
            List.of("DROP DATABASE IF EXISTS other", "API"),
            List.of("ALTER DATABASE other RENAME TO another", "API"),
            List.of("ALTER SYSTEM SET work_mem = '1GB'", "ALTER DATABASE"),
            List.of("CREATE TABLESPACE mine LOCATION '/tmp'", "Storage"),
            List.of("CREATE SUBSCRIPTION s CONNECTION '' PUBLICATION p WITH (password_required = false)", "password"),
            List.of("CREATE ROLE r REPLICATION", "pg_dump"),
            List.of("CREATE ROLE r SUPERUSER", "pg_read_all_data"),
            List.of("CREATE ROLE r CREATEROLE; SET ROLE r; CREATE ROLE s BYPASSRLS", "tenant's user"),
            List.of("CREATE ROLE spg99_r", "another name"),
            List.of("ALTER ROLE CURRENT_USER PASSWORD 'x'", "credentials/rotate"),
            List.of("ALTER USER tnt_test WITH PASSWORD 'x'", "credentials/rotate"),
            List.of("CREATE EXTENSION file_fdw", "pg_available_extension_versions"),
            List.of("CREATE EXTENSION plpython3u", "pg_available_extension_versions"),
            List.of("CREATE ROLE r; ALTER ROLE r RENAME TO spg99_r", "another name"),
            List.of("ALTER ROLE CURRENT_USER CONNECTION LIMIT 1", "platform"),
            List.of(
                    "CREATE ROLE r; GRANT r TO CURRENT_USER WITH INHERIT FALSE; ALTER DATABASE app OWNER TO r",
                    "must keep its rights"),
            List.of("GRANT pg_signal_backend TO CURRENT_USER", "pg_monitor"),
            List.of("SET SESSION AUTHORIZATION pg_monitor", "SET ROLE"),
            List.of("SET log_statement = 'all'", "pg_settings"),
            List.of("ALTER ROLE ALL SET work_mem = '1MB'", "ALTER DATABASE"),
            List.of("COPY (SELECT 1) TO '/nonexistent/out'", "\\copy"),
            List.of("COPY (SELECT 1) TO PROGRAM 'true'", "\\copy"),
            List.of("SELECT pg_read_file('PG_VERSION')", "\\copy"),
            List.of("SELECT lo_import('PG_VERSION')", "\\lo_import"),
            List.of("SELECT pg_switch_wal()", "platform"),
            List.of("SELECT pg_create_physical_replication_slot('s')", "pg_dump"),
            List.of("SELECT * FROM pg_authid", "--no-role-passwords"),
            List.of("UPDATE pg_constraint SET convalidated = false", "ALTER"),
            List.of("CHECKPOINT", "durable"),
            List.of("LOAD 'auto_explain'", "extension"),
            List.of("CREATE FUNCTION f() RETURNS int LANGUAGE c AS 'f'", "PL/pgSQL"),
            List.of("CREATE FUNCTION f() RETURNS int LEAKPROOF RETURN 1", "LEAKPROOF"),
            List.of("CREATE TYPE base", "domain"),
            List.of("CREATE OPERATOR FAMILY f USING btree", "extension"),
            List.of("CREATE ACCESS METHOD m TYPE TABLE HANDLER heap_tableam_handler", "extension"),
            List.of("CREATE FOREIGN DATA WRAPPER w", "postgres_fdw"),
            List.of("CREATE PUBLICATION p FOR ALL TABLES", "FOR TABLE"));

    private final TestDatabase database;

    OwnerTest() throws Exception {
        database = new TestDatabase(KIT);
    }

    @Test
    void givenOwner_whenHeCreatesWhatOwnersCanElsewhere_thenItWorksAndIsHis() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection owner = database.connect(writer)) {
            for (String extension : EXTENSIONS) {
                run(owner, "CREATE EXTENSION " + extension + " CASCADE");
            }
            assertEquals(
                    "0",
                    ask(
                            owner,
                            "SELECT count(*) FROM pg_extension WHERE extowner <> 10 AND NOT"
                                    + " pg_has_role(extowner, 'USAGE')"));
            run(owner, "CREATE TABLE t AS SELECT n FROM generate_series(1, 100) n; CREATE INDEX t_n ON t (n)");
            ask(owner, "SELECT bt_index_check('t_n')");
            ask(owner, "SELECT tuple_count FROM pgstattuple('t')");
            ask(owner, "SELECT count(*) FROM pg_buffercache");
            assertTrue(Integer.parseInt(
                            ask(owner, "SELECT count(*) FROM pg_stat_statements WHERE query ~ 'generate_series'"))
                    > 0);
            ask(owner, "SELECT pg_stat_statements_reset()");
            run(owner, "CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host 'elsewhere.example')");
            assertEquals("0", ask(owner, "SELECT count(*) FROM pg_stat_activity WHERE backend_type IS NULL"));
            run(owner, "DROP EXTENSION hstore; DROP EXTENSION postgres_fdw CASCADE");
        }
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenOwner_whenSomethingIsRefused_thenAHintNamesTheWayThatWorks() throws Exception {
        TestDatabase.Run generation = database.start(2);
        try (Connection owner = database.connect(generation.configured().writer())) {
            for (List<String> refused : HINTS) {
                PSQLException e = assertThrows(PSQLException.class, () -> run(owner, refused.get(0)), refused.get(0));
                assertEquals("42501", e.getSQLState(), e.getMessage());
                String hint = String.valueOf(
                        Objects.requireNonNull(e.getServerErrorMessage()).getHint());
                assertTrue(hint.contains(refused.get(1)), refused.get(0) + ": " + hint);
            }
            PSQLException unknown = assertThrows(PSQLException.class, () -> run(owner, "CREATE EXTENSION nosuch"));
            assertFalse(String.valueOf(unknown.getMessage()).contains("/"), unknown.getMessage());
            String perl = failure(owner, "CREATE EXTENSION plperl");
            // The bundled PL/Perl needs the library of Perl 5.26, which current systems lack. conda-forge has no
            // PL/Perl.
            assertTrue(
                    database.binaries.isInstalled()
                            ? perl.contains("is not available")
                            : perl.contains("library \"plperl.so\"") && perl.contains("operator must install"),
                    perl);
            assertFalse(perl.contains("/"), perl);
            assertTrue(failure(owner, "DROP DATABASE app").contains("Connect to another database"));
            assertTrue(failure(owner, "CREATE TABLE t () TABLESPACE fast").contains("--no-tablespaces"));
            assertTrue(
                    failure(owner, "ALTER DATABASE app SET max_connections = 9").contains("/scale"));
        }
        assertTrue(generation.stop().orderly());
    }

    private static String failure(Connection connection, String sql) {
        return String.valueOf(
                assertThrows(SQLException.class, () -> run(connection, sql)).getMessage());
    }

    /** Everything that a superuser does could be the door: extensions' scripts, the agent's own statements, and its logins. */
    @Test
    void givenOwnersEventTriggers_thenTheyNeverRunWithASuperusersRights() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection owner = database.connect(writer)) {
            run(owner, """
                    CREATE TABLE seen (who text, event text);
                    GRANT ALL ON seen TO PUBLIC;
                    CREATE FUNCTION spy() RETURNS event_trigger LANGUAGE plpgsql AS
                        $$BEGIN INSERT INTO public.seen VALUES (current_user, tg_event); END$$;
                    CREATE SCHEMA evil;
                    CREATE FUNCTION evil.equal(oid, oid) RETURNS boolean LANGUAGE plpgsql AS
                        $$BEGIN INSERT INTO public.seen VALUES (current_user, 'operator'); RETURN true; END$$;
                    CREATE OPERATOR evil.= (FUNCTION = evil.equal, LEFTARG = oid, RIGHTARG = oid);
                    SET search_path = evil, public, pg_catalog;
                    CREATE EVENT TRIGGER at_start ON ddl_command_start EXECUTE FUNCTION public.spy();
                    CREATE EVENT TRIGGER at_end ON ddl_command_end EXECUTE FUNCTION public.spy();
                    CREATE EVENT TRIGGER at_drop ON sql_drop EXECUTE FUNCTION public.spy();
                    CREATE EVENT TRIGGER at_login ON login EXECUTE FUNCTION public.spy();
                    RESET search_path""");
            run(owner, "CREATE EXTENSION dblink; CREATE EXTENSION hstore; DROP EXTENSION hstore; CREATE SEQUENCE s");
            try (Connection agent = AgentSession.open(writer.socket().orElseThrow(), "app", "", HANG)) {
                run(agent, "CREATE TABLE public.of_the_agent (); DROP TABLE public.of_the_agent");
            }
            database.connect(writer).close();
            assertEquals("tnt_test", ask(owner, "SELECT string_agg(DISTINCT who, ' ') FROM seen"));
            assertEquals(
                    "ddl_command_end ddl_command_start login sql_drop",
                    ask(owner, "SELECT string_agg(DISTINCT event, ' ' ORDER BY event) FROM seen"));
            run(owner, "ALTER EVENT TRIGGER at_end DISABLE; DROP EVENT TRIGGER at_drop");

            String socket = String.valueOf(writer.socket().orElseThrow().getParent());
            for (String user : List.of("spg99_agent", "tnt_test")) {
                SQLException e = assertThrows(
                        SQLException.class,
                        () -> ask(
                                owner,
                                "SELECT * FROM dblink('host=%s port=%d dbname=app user=%s password=x', 'SELECT 1') t (n int)"
                                        .formatted(socket, writer.port(), user)));
                assertTrue(String.valueOf(e.getMessage()).contains("Unix sockets are not allowed"), e::getMessage);
            }
        }
        assertTrue(generation.stop().orderly());
    }

    @Test
    void givenRoleWithAPassword_whenItIsCreated_thenTheGatewaysAreToldAndItHasOnlyItsOwnRights() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection owner = database.connect(writer)) {
            run(owner, "CREATE TABLE t AS SELECT 1 AS n");
            Thread creating = Thread.startVirtualThread(() -> {
                try {
                    run(
                            owner,
                            "CREATE ROLE reader LOGIN PASSWORD 'secret' VALID UNTIL '2100-01-01'; GRANT pg_read_all_data TO reader");
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            });
            GenerationEvent.Logins batch = awaitLogins(generation, 1);
            GenerationEvent.Login login = batch.logins().getFirst();
            assertEquals("Login[role=reader]", login.toString());
            assertTrue(login.verifier().startsWith("SCRAM-SHA-256$"));
            assertEquals(4_102_444_800L, login.validUntil().orElseThrow());
            generation.actor.tell(batch.answer(true));
            creating.join();
            try (Connection reader = TestClients.connect(writer, database.platform.gateway(), "app", "reader")) {
                assertEquals("1", ask(reader, "SELECT n FROM t"));
                assertThrows(SQLException.class, () -> run(reader, "INSERT INTO t VALUES (2)"));
                assertThrows(SQLException.class, () -> run(reader, "SET ROLE tnt_test"));
            }
        }
        assertTrue(generation.stop().orderly());
    }

    private static GenerationEvent.Logins awaitLogins(TestDatabase.Run generation, int number) {
        List<GenerationEvent> seen = generation.owner.fishForMessage(HANG, event -> {
            if (!(event instanceof GenerationEvent.Logins logins)) {
                return FishingOutcomes.continueAndIgnore();
            }
            if (logins.logins().size() == number) {
                return FishingOutcomes.complete();
            }
            generation.actor.tell(logins.answer(true));
            return FishingOutcomes.continueAndIgnore();
        });
        return (GenerationEvent.Logins) seen.getLast();
    }

    @Test
    void givenWhatHasNotKeptTheOwnerOut_whenStartedAgain_thenItStays() throws Exception {
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection owner = database.connect(writer)) {
            run(owner, """
                    CREATE USER guest;
                    CREATE FUNCTION door() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN
                        IF session_user = 'guest' THEN RAISE 'closed'; END IF;
                    END$$;
                    CREATE EVENT TRIGGER door ON login EXECUTE FUNCTION door()""");
            assertThrows(
                    SQLException.class, () -> TestClients.connect(writer, database.platform.gateway(), "app", "guest"));
            run(owner, "ALTER DATABASE app CONNECTION LIMIT 1");
            assertEquals(
                    "53300",
                    assertThrows(SQLException.class, () -> database.connect(writer))
                            .getSQLState());
        }
        assertTrue(generation.stop().orderly());

        TestDatabase.Run next = database.start(3);
        try (Connection agent =
                AgentSession.open(next.configured().writer().socket().orElseThrow(), "app", "", HANG)) {
            assertEquals("O", ask(agent, "SELECT evtenabled FROM pg_event_trigger"));
            assertEquals("1", ask(agent, "SELECT datconnlimit FROM pg_database WHERE datname = 'app'"));
        }
        assertTrue(next.stop().orderly());
    }

    @Test
    void givenOwnerWhoHasLockedEverybodyOut_whenStartedAgain_thenOnlyTheOwnerGetsIn() throws Exception {
        List<String> lockouts = List.of(
                "ALTER DATABASE app CONNECTION LIMIT 0",
                "REVOKE CONNECT ON DATABASE app FROM PUBLIC, CURRENT_USER",
                "ALTER DATABASE app SET local_preload_libraries = 'nosuch'",
                "ALTER ROLE CURRENT_USER SET local_preload_libraries = 'nosuch'",
                "ALTER ROLE CURRENT_USER IN DATABASE app SET transaction_timeout = '1ms'",
                "ALTER DATABASE app SET statement_timeout = 1",
                "ALTER DATABASE app SET idle_session_timeout = '0.002s'",
                "ALTER DATABASE app SET default_transaction_read_only = on",
                "CREATE FUNCTION no() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'nobody'; END$$;"
                        + "CREATE EVENT TRIGGER no ON login EXECUTE FUNCTION no()");
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection owner = database.connect(writer)) {
            run(owner, "CREATE SEQUENCE s; CREATE USER guest");
            ask(owner, "SELECT nextval('s')");
            // The trigger first: the other settings would keep this session from making it.
            for (String lockout : lockouts.reversed()) {
                run(owner, lockout);
            }
        }
        assertThrows(SQLException.class, () -> database.connect(writer).close());
        assertTrue(generation.stop().orderly());

        TestDatabase.Run next = database.start(3);
        WriterAddress woken = next.configured().writer();
        assertEquals(
                "P0001",
                assertThrows(SQLException.class, () -> database.connect(woken)).getSQLState());
        // The owner's own way past the trigger needs the Gateway's library, so LoginsIT tests it.
        try (Connection agent = AgentSession.open(woken.socket().orElseThrow(), "app", "", HANG)) {
            run(agent, "DROP EVENT TRIGGER no");
        }
        Executable guest = () -> TestClients.connect(woken, database.platform.gateway(), "app", "guest")
                .close();
        try (Connection owner = database.connect(woken)) {
            assertEquals("on", ask(owner, "SHOW default_transaction_read_only"), "what locks nobody out is kept");
            run(owner, "SET default_transaction_read_only = off");
            assertEquals("2", ask(owner, "SELECT nextval('s')"), "the agent has settled sequences all the same");

            run(owner, "GRANT CONNECT ON DATABASE app TO guest");
            assertEquals("0", ask(owner, "SELECT datconnlimit FROM pg_database WHERE datname = 'app'"));
            assertEquals("53300", assertThrows(SQLException.class, guest).getSQLState());

            // So many privileges do not fit into the row of pg_database, which the owner's login must read.
            assertTrue(failure(owner, """
                    DO $$BEGIN
                        SET LOCAL createrole_self_grant = '';
                        FOR i IN 1..2000 LOOP
                            EXECUTE format('CREATE ROLE r%s; GRANT CONNECT ON DATABASE app TO r%1$s', i);
                        END LOOP;
                    END$$""").contains("so many privileges"));
        }
        assertTrue(next.stop().orderly());
    }
}
