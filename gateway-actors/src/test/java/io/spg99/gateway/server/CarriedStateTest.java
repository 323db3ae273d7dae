package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Sessions whose server connection others use in between, and what cannot be put up again: stock PostgreSQL lives on and fails the
 * statement that needs it.
 */
@Slow.Sql
class CarriedStateTest extends TwoServerConnections {

    private Connection connect() throws SQLException {
        return connectWith();
    }

    private Connection connect(String options) throws SQLException {
        return options.isEmpty() ? connectWith() : connectWith("options", options);
    }

    /** Whatever server connection was used last is taken by another client until all is asserted. */
    private void othersTakeTheServerConnection() throws SQLException {
        Connection other = connect();
        other.setAutoCommit(false);
        query(other, "SELECT 1");
    }

    private static @Nullable String query(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            assertTrue(rows.next());
            return rows.getString(1);
        }
    }

    private static void assertState(String state, Connection connection, String sql) {
        SQLException error = assertThrows(SQLException.class, () -> execute(connection, sql));
        assertEquals(state, error.getSQLState(), error.getMessage());
    }

    @Test
    void givenPrepareOfATableThatIsGone_thenOnlyItsExecuteFails() throws Exception {
        Connection client = connect();
        execute(client, "CREATE TABLE gone (a int)");
        execute(client, "PREPARE \"It is\" AS SELECT a FROM gone");
        execute(client, "PREPARE other AS SELECT 7");
        execute(client, "DROP TABLE gone");
        othersTakeTheServerConnection();
        assertEquals("1", query(client, "SELECT 1"));
        assertEquals("7", query(client, "EXECUTE other"));
        assertState("42P01", client, "EXECUTE \"It is\"");
        assertEquals("1", query(client, "SELECT 1"));
        execute(client, "DEALLOCATE \"It is\"");
        assertState("26000", client, "EXECUTE \"It is\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "extended"})
    void givenPrepareOfATableThatIsGone_thenEveryUseOfItIsAsInPostgres(String protocol) throws Exception {
        Properties properties = gateway.properties();
        properties.setProperty("preferQueryMode", protocol);
        Connection client = gateway.connect(properties);
        open.add(client);
        execute(client, "CREATE TABLE stale (a int)");
        execute(client, "PREPARE Item (int) AS SELECT a FROM stale WHERE a = $1");
        execute(client, "PREPARE dropped AS TABLE stale; PREPARE next_item (int) AS SELECT $1 + 1");
        execute(client, "PREPARE \"ITEM\" AS SELECT 'quoted'; DROP TABLE stale");
        othersTakeTheServerConnection();

        assertEquals("42", query(client, "EXECUTE next_item(41) /* execute item */"));
        assertEquals("quoted", query(client, "EXECUTE \"ITEM\""));
        assertEquals("execute item", query(client, "SELECT 'execute item' -- deallocate item"));
        assertEquals("4", query(client, "SELECT count(*) FROM pg_prepared_statements WHERE from_sql"));
        for (String use : List.of(
                "EXECUTE ITEM(1)",
                "execute/**/\"item\"(1)",
                "EXPLAIN (ANALYZE) EXECUTE item(1)",
                "CREATE TABLE never AS EXECUTE item(1)",
                "EXPLAIN CREATE TABLE never AS EXECUTE item(1)",
                "SELECT 1; EXECUTE item(1)",
                "DO 'BEGIN EXECUTE ''EXECUTE item(1)''; END'")) {
            assertState("42P01", client, use);
        }
        assertState("42P05", client, "PREPARE item AS SELECT");

        execute(client, "BEGIN");
        execute(client, "DEALLOCATE dropped");
        execute(client, "CREATE TABLE stale AS SELECT 5 AS a");
        assertEquals("5", query(client, "EXECUTE item(5)"));
        execute(client, "ROLLBACK");
        assertState("26000", client, "EXECUTE dropped");
        assertState("42P01", client, "EXECUTE item(5)");
    }

    @Test
    void givenListenAndUnlistenThatAreRolledBack_thenOnlyTheCommittedChannelsAreRestored() throws Exception {
        Connection client = connect();
        execute(client, "LISTEN cleared; UNLISTEN *; LISTEN kept; LISTEN \"Gone\"");
        execute(client, "BEGIN; UNLISTEN kept; LISTEN aborted; ROLLBACK");
        execute(client, """
                BEGIN; UNLISTEN "Gone"; SAVEPOINT a; LISTEN undone; SAVEPOINT b; UNLISTEN *; RELEASE b; ROLLBACK TO a;
                SAVEPOINT c; LISTEN released; RELEASE c; SAVEPOINT d; ROLLBACK TO d; COMMIT""");

        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);

        assertEquals(
                "kept,released", query(client, "SELECT string_agg(c, ',' ORDER BY c) FROM pg_listening_channels() c"));
    }

    @Test
    void givenRoleThatIsGone_thenNothingRunsAsSomebodyElse_andTheClientCanLeaveIt() throws Exception {
        postgres.admin("CREATE ROLE passing");
        postgres.admin("GRANT passing TO " + GatewayPostgres.USER);
        Connection client = connect();
        execute(client, "SET ROLE passing");
        postgres.admin("DROP ROLE passing");
        othersTakeTheServerConnection();
        assertState("22023", client, "SELECT 1");
        assertState("22023", client, "CREATE TABLE never (a int)");
        execute(client, "RESET ROLE");
        assertEquals(GatewayPostgres.USER, query(client, "SELECT current_user"));
    }

    @Test
    void givenSettingWhoseObjectIsGone_thenTheSessionGoesOn() throws Exception {
        Connection client = connect();
        execute(client, "CREATE TEXT SEARCH CONFIGURATION public.passing (COPY = pg_catalog.simple)");
        execute(client, "SET default_text_search_config = 'public.passing'");
        execute(client, "SET work_mem = '5MB'");
        execute(client, "DROP TEXT SEARCH CONFIGURATION public.passing");
        othersTakeTheServerConnection();
        assertEquals("5MB", query(client, "SHOW work_mem"));
    }

    @Test
    void givenSettingThatIsRefusedToOneClient_thenOthersDoNotHearOfIt() throws Exception {
        Connection client = connect();
        execute(client, "DO $$ BEGIN END $$");
        assertState("42501", client, "SET plpgsql.variable_conflict = error");
        for (int i = 0; i < 3; i++) {
            Connection other = connect();
            execute(other, "DO $$ BEGIN PERFORM 1; END $$");
            assertEquals("1", query(other, "SELECT 1"));
        }
    }

    @ParameterizedTest
    @CsvSource({"unknown = 1, 42602", "check_asserts = maybe, 22023", "variable_conflict = error, 42501"})
    void givenAModuleThatAnotherClientHasLoaded_thenItsSettingsAreCheckedAtOnce(String setting, String state)
            throws Exception {
        try (Connection direct = postgres.adminOf(GatewayPostgres.DATABASE)) {
            execute(direct, "SET ROLE " + GatewayPostgres.USER + "; SET plpgsql." + setting);
        }
        othersTakeTheServerConnection();
        execute(connect(), "DO $$ BEGIN END $$");

        assertState(state, connect(), "SET plpgsql." + setting);
    }

    @Test
    void givenCustomSettingOfATransaction_thenItIsAbsentForTheNextClient_andEmptyForItsOwn() throws Exception {
        Connection client = connect();
        execute(client, "BEGIN; SET LOCAL once.tenant = '7'; COMMIT");
        assertEquals("", query(client, "SELECT current_setting('once.tenant', true)"));
        Connection next = connect();
        assertNull(query(next, "SELECT current_setting('once.tenant', true)"));
        othersTakeTheServerConnection();
        assertEquals("", query(client, "SELECT current_setting('once.tenant', true)"));
    }

    @Test
    void givenTemporaryTablesOfOthers_thenANewSessionCanStillSayHowMuchMemoryTheyMayHave() throws Exception {
        try (Connection before = gateway.connect()) {
            execute(before, "CREATE TEMP TABLE passing AS SELECT 1");
            query(before, "SELECT count(*) FROM passing");
        }
        String shown = "SELECT setting FROM pg_settings WHERE name = 'temp_buffers'";
        Connection client = connect();
        execute(client, "SET temp_buffers = 2345");
        assertEquals("2345", query(client, shown));
        assertEquals("3456", query(connect("-c temp_buffers=3456"), shown));
    }

    @Test
    void givenAnEarlierClientWithATemporarySchema_thenANewOneHasNone() throws Exception {
        Connection earlier = connect();
        execute(earlier, "CREATE TEMP TABLE passing (a int) ON COMMIT DROP");

        for (Connection client : List.of(connect(), connect())) {
            execute(client, "BEGIN");
            assertEquals("0", query(client, "SELECT pg_my_temp_schema()"));
        }
    }

    @Test
    void givenNewDefaultOfTheRole_thenLaterLoginsHaveIt_andOpenSessionsKeepTheirs() throws Exception {
        Connection before = connect();
        assertEquals("0", query(before, "SHOW lock_timeout"));
        try {
            execute(connect(), "ALTER ROLE CURRENT_USER SET lock_timeout = '7s'");
            assertEquals("7s", query(connect(), "SHOW lock_timeout"));
            assertEquals("7s", query(connect(), "SHOW lock_timeout"));
            assertEquals("0", query(before, "SHOW lock_timeout"));
            execute(before, "SET lock_timeout = '3s'");
            execute(before, "RESET lock_timeout");
            assertEquals("0", query(before, "SHOW lock_timeout"));
        } finally {
            execute(connect("-c spg99.pool_mode=session"), "ALTER ROLE CURRENT_USER RESET lock_timeout");
        }
        assertEquals("0", query(connect(), "SHOW lock_timeout"));
    }

    @Test
    void givenDefaultLimitOfAMillisecond_thenALoginThatLiftsItGetsIn() throws Exception {
        Connection owner = connect("-c spg99.pool_mode=session");
        execute(owner, "SET statement_timeout = 0");
        execute(owner, "ALTER ROLE CURRENT_USER SET statement_timeout = '1ms'");
        try {
            for (int i = 0; i < 5; i++) {
                assertEquals("0", query(connect("-c statement_timeout=0"), "SHOW statement_timeout"));
            }
        } finally {
            execute(owner, "ALTER ROLE CURRENT_USER RESET statement_timeout");
        }
    }

    @Test
    void givenClientsThatAskOnceAndLeave_thenTheyShareServerConnections() throws Exception {
        Connection stays = connect();
        Set<String> backends = new HashSet<>(Set.of(String.valueOf(query(stays, ProcessIdTest.PEEK))));
        for (int i = 0; i < 20; i++) {
            try (Connection client = gateway.connect()) {
                backends.add(query(client, ProcessIdTest.PEEK + " AND 0 <= " + i));
            }
        }
        assertTrue(backends.size() <= 2, () -> "server connections: " + backends);
    }

    @Test
    void givenFunctionThatReadsASequence_thenNeverWhatAnotherClientTook() throws Exception {
        Connection owner = connect();
        execute(owner, "CREATE TABLE numbered (id int GENERATED ALWAYS AS IDENTITY, t text)");
        execute(owner, "CREATE SEQUENCE taken START 100");
        execute(owner, "CREATE FUNCTION last_taken() RETURNS bigint LANGUAGE sql VOLATILE AS 'SELECT lastval()'");
        query(owner, "SELECT nextval('taken')");
        assertState("55000", connect(), "SELECT last_taken()");
        Connection client = connect();
        client.setAutoCommit(false);
        execute(client, "INSERT INTO numbered (t) VALUES ('x')");
        assertEquals("1", query(client, "SELECT last_taken()"));
        client.commit();
        execute(client, "DROP TABLE numbered");
        execute(client, "DROP FUNCTION last_taken()");
        execute(client, "DROP SEQUENCE taken");
        client.commit();
    }

    @Test
    void givenSelectThatIsTerminated_thenItsClientIsToldWhatPostgresSays() throws Exception {
        Connection client = connect();
        CompletableFuture<SQLException> failed = CompletableFuture.supplyAsync(
                () -> assertThrows(SQLException.class, () -> query(client, "SELECT pg_sleep(631)")));
        Awaitility.await("the query to run").until(() -> {
            try (Connection admin = postgres.admin();
                    PreparedStatement terminate = admin.prepareStatement("SELECT pg_terminate_backend(pid)"
                            + " FROM pg_stat_activity WHERE query = 'SELECT pg_sleep(631)' AND state = 'active'");
                    ResultSet rows = terminate.executeQuery()) {
                return rows.next();
            }
        });
        assertEquals("57P01", failed.get(HANG_SECONDS, TimeUnit.SECONDS).getSQLState());
    }

    @Test
    void givenSeedOfRandomNumbers_thenOthersDoNotHaveIt() throws Exception {
        Connection client = connect();
        execute(client, "CREATE FUNCTION seed() RETURNS void LANGUAGE sql AS 'SELECT setseed(0.25)'");
        execute(client, "SELECT seed()");
        String first = query(client, "SELECT random()");
        Connection other = connect();
        assertNotEquals(query(client, "SELECT random()"), query(other, "SELECT random()"));
        execute(client, "SELECT seed()");
        assertEquals(first, query(client, "SELECT random()"));
        execute(client, "DROP FUNCTION seed()");
    }
}
