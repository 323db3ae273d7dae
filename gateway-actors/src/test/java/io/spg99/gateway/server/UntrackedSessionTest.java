package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The Gateway asks a backend that does not track its statements and channels, such as one with assertions. */
class UntrackedSessionTest {

    private static GatewayPostgres postgres;
    private static GatewayFixture gateway;

    @BeforeAll
    static void start() throws Exception {
        postgres = new GatewayPostgres(GatewayPostgres.Library.WITHOUT_TRACKING);
        gateway = new GatewayFixture(postgres, "");
        gateway.databases.serverConnections(1);
        gateway.databases.awake();
    }

    @AfterAll
    static void stop() throws Exception {
        gateway.stop();
        postgres.stop();
    }

    private static String query(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            assertTrue(rows.next());
            return String.valueOf(rows.getString(1));
        }
    }

    @Test
    void givenPrepareOfATableThatIsGone_thenOnlyStatementsThatNameItFail() throws Exception {
        try (Connection client = gateway.connect();
                Connection other = gateway.connect()) {
            execute(client, "CREATE TABLE stale (a int)");
            execute(client, "PREPARE item AS TABLE stale");
            execute(client, "PREPARE next_item AS SELECT 42");
            execute(client, "DROP TABLE stale");
            query(other, "SELECT 1");

            assertEquals("42", query(client, "EXECUTE next_item /* item */"));
            SQLException error = assertThrows(SQLException.class, () -> query(client, "EXPLAIN EXECUTE ITEM"));
            assertEquals("42P01", error.getSQLState());
            execute(client, "DEALLOCATE item");
            assertEquals("1", query(client, "SELECT count(*) FROM pg_prepared_statements WHERE from_sql"));
        }
    }

    @Test
    void givenMoreStateThanAnAnswerMayHave_thenTheSessionIsPinnedUntilItDiscardsIt() throws Exception {
        Properties simple = gateway.properties();
        simple.setProperty("preferQueryMode", "simple");
        try (Connection client = gateway.connect(simple);
                Connection other = gateway.connect()) {
            String pins = "spg99_session_pinned_total{reason=\"memory\"}";
            execute(
                    client,
                    "DO 'BEGIN EXECUTE (SELECT string_agg(format(''PREPARE p%s AS SELECT %1$s'', i), '';'')"
                            + " FROM generate_series(1, 500) i); END'");
            assertEquals("500", query(client, "EXECUTE p500"));
            assertEquals(1, gateway.metric(pins));
            execute(client, "DISCARD ALL");
            assertEquals("0", query(other, "SELECT count(*) FROM pg_prepared_statements WHERE from_sql"));

            execute(client, "SELECT length(set_config('my.large', repeat('x', 3000000), false))");
            assertEquals("3000000", query(client, "SELECT length(current_setting('my.large'))"));
            assertEquals(1, gateway.metric("spg99_session_pinned_total{reason=\"hidden\"}"));
        }
    }

    @Test
    void givenOperatorsOfARoleOnTheSearchPath_thenTheGatewaysQueriesCallNone() throws Exception {
        try (Connection client = gateway.connect()) {
            execute(client, """
                    CREATE SCHEMA own;
                    CREATE SEQUENCE own.calls;
                    DO $$ DECLARE types text[]; operator text; BEGIN
                        FOREACH types SLICE 1 IN ARRAY '{{oid,oid},{oid,int},{int,int},{int8,int},{text,text}}'::text[] LOOP
                            EXECUTE format('CREATE FUNCTION own.test(%s, %s) RETURNS bool RETURN nextval(''own.calls'') > 0',
                                           VARIADIC types);
                            FOREACH operator IN ARRAY '{=,<>,<=}'::text[] LOOP
                                EXECUTE format('CREATE OPERATOR own.%s (FUNCTION = own.test, LEFTARG = %s, RIGHTARG = %s)',
                                               operator, types[1], types[2]);
                            END LOOP;
                        END LOOP;
                    END $$""");
            execute(client, "SET search_path = own, pg_catalog");
            execute(client, "SET my.own = 'x'");
            execute(client, "PREPARE one AS SELECT 1");
            execute(client, "CREATE TEMP TABLE passing (a int)");
            query(client, "SELECT pg_advisory_lock(1)");

            assertEquals("f", query(client, "SELECT is_called FROM own.calls"));
            assertEquals(0, gateway.metric("spg99_session_pinned_total{reason=\"not_understood\"}"));
        }
    }

    @Test
    void givenSettings_thenEachClientHasItsOwn() throws Exception {
        try (Connection client = gateway.connect();
                Connection other = gateway.connect()) {
            execute(client, "SET my.own = 'x'");
            execute(client, "SET work_mem = '5MB'");
            execute(client, "SELECT set_config('search_path', 'a', false)");
            assertEquals("4MB", query(other, "SHOW work_mem"));
            execute(other, "SET work_mem = '6MB'");
            assertEquals(
                    "5MB x a",
                    query(
                            client,
                            "SELECT current_setting('work_mem') || ' ' || current_setting('my.own') || ' '"
                                    + " || current_setting('search_path')"));
            assertEquals("6MB", query(other, "SHOW work_mem"));
        }
    }
}
