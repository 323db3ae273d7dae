package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What refuses a login in PostgreSQL also refuses a client whose role has a pooled connection. */
@Slow.Sql
@Ci
class BarriersTest extends RolesFixture {

    private static final String MODE = "SHOW spg99.session_kind";

    private void createTrigger() throws SQLException {
        elsewhere("""
                CREATE SCHEMA door; CREATE TABLE door.barred (who text); CREATE TABLE door.seen (who text);
                CREATE FUNCTION door.check() RETURNS event_trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
                    IF EXISTS (SELECT FROM door.barred WHERE who IN (session_user, current_setting('application_name'))) THEN
                        RAISE 'barred';
                    END IF;
                    INSERT INTO door.seen VALUES (session_user);
                END $$;
                GRANT USAGE ON SCHEMA door TO PUBLIC; GRANT SELECT ON door.seen TO PUBLIC;
                CREATE EVENT TRIGGER door ON login EXECUTE FUNCTION door.check()""");
    }

    @AfterEach
    void removeBarriers() throws SQLException {
        elsewhere("DROP SCHEMA IF EXISTS door CASCADE; ALTER DATABASE app CONNECTION LIMIT -1");
    }

    @Test
    void givenALoginTrigger_thenItSeesEachNewClientOnce_andOpenSessionsGoOn() throws Exception {
        Connection before = connect(web);
        createTrigger();
        Connection first = connect(web);
        connect(web);
        assertEquals("2", query(first, "SELECT count(*) FROM door.seen WHERE who = session_user"));

        elsewhere("INSERT INTO door.barred VALUES ('" + web + "'), ('old-program')");

        assertFails("P0001", "barred", () -> connect(web));
        assertFails(
                "P0001",
                "barred",
                () -> connect(report, "assumeMinServerVersion", "17", "ApplicationName", "old-program"));
        assertEquals("dedicated", query(connect(report), MODE));
        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);
        assertEquals("shared", query(before, MODE));
        assertFails("P0001", "barred", () -> connect(web));

        elsewhere("ALTER EVENT TRIGGER door DISABLE");
        assertEquals("shared", query(connect(web), MODE));
    }

    @Test
    void givenALoginTrigger_thenNoStartupOptionLetsARoleSkipIt() throws Exception {
        createTrigger();
        elsewhere("INSERT INTO door.barred VALUES ('" + web + "')");

        assertFails(
                "42501",
                "skip the login triggers",
                () -> connect(web, "options", "-c spg99.session_kind=shared -c spg99.login_triggers=off"));
    }

    @Test
    void givenALoginThatNoServerHasChecked_thenANewTriggerEndsItBeforeItsFirstStatement() throws Exception {
        try (RawClient busy = logIn(web)) {
            busy.query("BEGIN").awaitReady();
            createTrigger();

            try (RawClient cached = logIn(web)) {
                String answer = cached.query("SELECT").message();
                assertTrue(answer.contains("login trigger"), answer);
            }
        }
    }

    @Test
    void givenADatabaseThatIsClosed_thenAPooledConnectionLetsNoClientIn() throws Exception {
        execute(connect(web), "SELECT");

        elsewhere("ALTER DATABASE app CONNECTION LIMIT 0");

        assertFails("53300", "too many connections for database", () -> connect(web));
    }
}
