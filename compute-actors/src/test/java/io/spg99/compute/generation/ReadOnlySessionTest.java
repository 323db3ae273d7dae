package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** A session that logs in with {@code spg99.read_only} changes nothing, whatever it runs. */
@AlsoOnPostgres18
@Slow.Sql
@Ci
class ReadOnlySessionTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final String SCHEMA = """
            CREATE EXTENSION dblink;
            CREATE SERVER ledger FOREIGN DATA WRAPPER dblink_fdw;
            CREATE USER MAPPING FOR CURRENT_USER SERVER ledger OPTIONS (user 'clerk', password 'stored');
            CREATE FUNCTION inlined() RETURNS SETOF text[] LANGUAGE sql STABLE AS 'SELECT umoptions FROM pg_user_mappings';
            CREATE TABLE item (id serial PRIMARY KEY);
            CREATE INDEX ranges ON item USING brin (id);
            INSERT INTO item DEFAULT VALUES;
            SELECT lo_from_bytea(4242, 'kept');
            CREATE FUNCTION wipe() RETURNS void LANGUAGE sql SECURITY DEFINER AS 'DELETE FROM item';
            CREATE FUNCTION cancel_own() RETURNS boolean LANGUAGE plpgsql PARALLEL SAFE
                AS 'BEGIN RETURN pg_cancel_backend(pg_backend_pid()); END';
            CREATE PROCEDURE wipe_later() LANGUAGE plpgsql
                AS 'BEGIN SET default_transaction_read_only = off; COMMIT; DELETE FROM item; END'""";

    private static final String STATE = """
            SELECT concat_ws(' ', (SELECT count(*) FROM item), (SELECT last_value FROM item_id_seq),
                (SELECT string_agg(encode(lo_get(oid), 'escape'), ',') FROM pg_largeobject_metadata),
                to_regclass('made'))""";

    private static TestDatabase database;
    private static TestDatabase.Run generation;
    private static WriterAddress writer;
    private static Connection owner;

    @BeforeAll
    static void start() throws Exception {
        database = new TestDatabase(KIT);
        generation = database.start(2);
        writer = generation.configured().writer();
        owner = database.connect(writer);
        run(owner, SCHEMA);
    }

    @AfterAll
    static void stop() throws Exception {
        owner.close();
        assertTrue(generation.stop().orderly());
        KIT.shutdownTestKit();
    }

    private static Connection readOnly() throws SQLException {
        return database.connect(writer, "-c spg99.read_only=on -c default_transaction_read_only=off");
    }

    private static void assertRefused(String sqlState, Executable statement) throws SQLException {
        SQLException refusal = assertThrows(SQLException.class, statement);
        assertEquals(sqlState, refusal.getSQLState(), refusal::toString);
        assertEquals("1 1 kept", ask(owner, STATE));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "COMMIT; DELETE FROM item",
                "SET transaction_read_only = off; DELETE FROM item",
                "BEGIN READ WRITE; DELETE FROM item; COMMIT",
                "SELECT set_config('transaction_read_only', 'off', true), nextval('item_id_seq')",
                "BEGIN READ WRITE; SAVEPOINT s; SET TRANSACTION READ WRITE; ROLLBACK TO s; SELECT nextval('item_id_seq')",
                "BEGIN READ WRITE; COMMIT AND CHAIN; SELECT nextval('item_id_seq')",
                "SELECT wipe()",
                "WITH gone AS (DELETE FROM item RETURNING id) SELECT * FROM gone",
                "CALL wipe_later()",
                "DO 'BEGIN COMMIT; SET TRANSACTION READ WRITE; DELETE FROM item; END'",
                "SELECT * FROM item FOR UPDATE",
                "SELECT nextval('item_id_seq')",
                "SELECT setval('item_id_seq', 9)",
                "SELECT lo_unlink(4242)",
                "SELECT lo_put(4242, 0, 'lost')",
                "SELECT lo_create(0)",
                "EXPLAIN ANALYZE DELETE FROM item",
                "EXPLAIN ANALYZE CREATE TABLE made AS SELECT 1",
                "CREATE TEMPORARY TABLE made ()",
                "COPY item FROM STDIN",
                "ALTER ROLE CURRENT_USER SET app.mode = 'x'",
                "CREATE ROLE unlimited BYPASSRLS",
                "SELECT pg_current_xact_id()",
                "VACUUM item",
                "ANALYZE item",
                "REINDEX TABLE item",
                "NOTIFY news",
                "SELECT pg_notify('news', '')",
                "BEGIN; LOCK item",
                "BEGIN; PREPARE TRANSACTION 'later'",
                "ROLLBACK PREPARED 'later'",
                "SELECT pg_advisory_lock(1)",
                "SELECT pg_logical_emit_message(false, 'a', 'b')",
                "SELECT brin_desummarize_range('ranges', 0)",
                "SELECT dblink_exec('DELETE FROM item')",
                "SELECT * FROM dblink('SELECT wipe()') AS remote (done text)",
                "SELECT pg_terminate_backend(pg_backend_pid())",
                "SELECT query_to_xml('SELECT pg_terminate_backend(pg_backend_pid())', true, true, '')",
                "SET debug_parallel_query = on; SELECT cancel_own()"
            })
    void givenAStatementWithAnEffect_whenItRuns_thenItIsRefused(String sql) throws SQLException {
        try (Connection session = readOnly()) {
            assertRefused("25006", () -> run(session, sql));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SET default_transaction_read_only = off",
                "SET SESSION CHARACTERISTICS AS TRANSACTION READ WRITE",
                "SELECT set_config('default_transaction_read_only', NULL, false)",
                "BEGIN READ WRITE; TABLE item",
                "START TRANSACTION ISOLATION LEVEL REPEATABLE READ, READ WRITE; TABLE item",
                "BEGIN; SET TRANSACTION READ WRITE; TABLE item",
                "SET transaction_read_only = off",
                "RESET ALL",
                "DISCARD ALL",
                "BEGIN ISOLATION LEVEL SERIALIZABLE; LOCK item IN ACCESS SHARE MODE; SAVEPOINT s; COMMIT AND CHAIN",
                "PREPARE one AS TABLE item; EXPLAIN ANALYZE EXECUTE one; DEALLOCATE one",
                "DECLARE rows CURSOR WITH HOLD FOR TABLE item; FETCH rows; CLOSE rows",
                "SET debug_parallel_query = on; SELECT count(*) FROM item",
                STATE
            })
    void givenAHarmlessStatement_whenItHasRun_thenTheSessionIsStillReadOnly(String sql) throws SQLException {
        try (Connection session = readOnly()) {
            run(session, sql);

            assertRefused("25006", () -> run(session, "SELECT nextval('item_id_seq')"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT m::text FROM pg_user_mapping m",
                "SELECT j::text FROM (pg_foreign_server LEFT JOIN pg_user_mapping ON true) j",
                "WITH m AS MATERIALIZED (TABLE pg_user_mapping) SELECT (SELECT umoptions FROM m)",
                "SELECT umoptions FROM pg_user_mapping GROUP BY 1 UNION ALL SELECT NULL WHERE false",
                "SELECT table_to_xml('pg_user_mapping', false, false, '')",
                "SELECT max(option_value) FROM pg_user_mapping, pg_options_to_table(umoptions)"
            })
    void givenAUserMapping_whenAnyQueryReadsIt_thenItHasNoPassword(String query) throws SQLException {
        try (Connection session = readOnly()) {
            run(session, "SET ROLE pg_read_all_data; SET debug_parallel_query = on");

            String seen = ask(session, query);

            assertTrue(seen.contains("clerk") && !seen.contains("stored"), seen);
            assertEquals("0", ask(session, "SELECT count(*) FROM pg_user_mapping WHERE umoptions::text ~ 'stored'"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "COPY pg_user_mapping TO STDOUT",
                "COPY pg_authid (rolpassword) TO STDOUT",
                "SELECT ctid, subconninfo FROM pg_subscription",
                "SELECT umoptions FROM pg_user_mapping TABLESAMPLE SYSTEM (100)",
                "TABLE pg_toast.pg_toast_1418",
                "SELECT * FROM inlined()"
            })
    void givenAWayAroundThePlanner_whenItLeadsToPasswords_thenItIsRefused(String sql) throws SQLException {
        try (Connection session = readOnly()) {
            run(session, "SET ROLE pg_read_all_data");

            assertRefused("42501", () -> run(session, sql));
        }
    }

    @ParameterizedTest
    @CsvSource({"on, on, true", "on, off, false", "off, on, false"})
    void givenTwoValuesOfShowsPasswords_whenOneIsOff_thenPasswordsAreHidden(String first, String last, boolean shown)
            throws SQLException {
        String options =
                "-c spg99.read_only=on -c spg99.shows_passwords=%s -c SPG99.Shows_Passwords=%s".formatted(first, last);
        try (Connection session = database.connect(writer, options)) {
            assertEquals(
                    shown,
                    ask(session, "SELECT umoptions FROM pg_user_mappings").contains("stored"));
        }
    }

    @Test
    void givenARoleThatReadsAllData_whenItReadsTheMappings_thenOnlyItsOwnHasAPassword() throws SQLException {
        run(owner, """
                CREATE USER backup IN ROLE pg_read_all_data;
                CREATE USER MAPPING FOR backup SERVER ledger OPTIONS (password 'own')""");
        try (Connection session = database.connectAs(writer, "backup")) {
            assertEquals(
                    "{user=clerk} {password=own}",
                    ask(session, "SELECT string_agg(umoptions::text, ' ' ORDER BY oid) FROM pg_user_mapping"));
        } finally {
            run(owner, "DROP USER MAPPING FOR backup SERVER ledger");
        }
    }

    @Test
    void givenTheMode_whenTheSessionTurnsItOff_thenPostgresRefuses() throws SQLException {
        try (Connection session = readOnly()) {
            assertRefused("55P02", () -> run(session, "SET spg99.read_only = off"));
            assertRefused("55P02", () -> run(session, "RESET spg99.read_only"));
            assertRefused("0A000", () -> run(session, "RESET transaction_read_only"));

            assertEquals("on", session.unwrap(PGConnection.class).getParameterStatus("spg99.read_only"));
            assertNull(owner.unwrap(PGConnection.class).getParameterStatus("spg99.read_only"));
        }
    }

    @Test
    void givenALoginTriggerThatWrites_whenTheSessionBegins_thenOnlyTheTriggerWrites() throws SQLException {
        run(owner, """
                CREATE TABLE login ();
                CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql
                    AS 'BEGIN INSERT INTO login DEFAULT VALUES; SET default_transaction_read_only = off; END';
                CREATE EVENT TRIGGER note ON login EXECUTE FUNCTION note()""");
        try (Connection session = readOnly()) {
            assertRefused("25006", () -> run(session, "SELECT nextval('item_id_seq')"));
            assertEquals("1", ask(session, "SELECT count(*) FROM login"));
            assertRefused(
                    "25006",
                    () -> database.connect(writer, "-c spg99.read_only=on -c session_replication_role=replica"));
        } finally {
            run(owner, "DROP EVENT TRIGGER note");
        }
    }
}
