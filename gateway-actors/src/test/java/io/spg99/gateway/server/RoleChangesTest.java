package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** Roles, their defaults and their right to connect change while pooled connections of those roles are open. */
@Slow.Sql
class RoleChangesTest extends RolesFixture {

    private static final String DEFAULTS =
            "SELECT concat_ws(' ', current_setting('lock_timeout'), current_setting('work_mem'), current_setting('app.shop'))";

    @Test
    void givenDefaultsThatChangeElsewhere_thenLaterLoginsHaveThem_andOpenSessionsKeepTheirs() throws Exception {
        elsewhere("ALTER ROLE %1$s SET lock_timeout = '1s'; ALTER ROLE %1$s SET app.shop = 'north'".formatted(web));
        Connection before = connect(web);

        elsewhere("""
                ALTER ROLE %1$s RESET lock_timeout; ALTER ROLE %1$s SET app.shop = 'south';
                ALTER ROLE %1$s IN DATABASE app SET work_mem = '9MB'; ALTER ROLE %1$s SET IntervalStyle = iso_8601""".formatted(web));

        Connection after = connect(web);
        assertEquals("iso_8601", after.unwrap(PGConnection.class).getParameterStatus("IntervalStyle"));
        for (int i = 0; i < 2; i++) {
            assertEquals("0 9MB south", query(after, DEFAULTS));
            assertEquals("1s 4MB north", query(before, DEFAULTS));
            gateway.replaceWriter(LeaseEvent.Reason.STOPPED);
        }
    }

    @Test
    void givenAConnectionThatWasBusyDuringTheChange_thenALaterLoginDoesNotGetItsDefaults() throws Exception {
        Connection before = inTransaction(web);
        elsewhere("ALTER ROLE " + web + " SET lock_timeout = '2s'");
        Connection after = connect(web);
        assertEquals("2s", query(after, "SHOW lock_timeout"));

        execute(before, "COMMIT");

        assertEquals("2s", query(after, "SHOW lock_timeout"));
        assertEquals("0", query(before, "SHOW lock_timeout"));
    }

    @Test
    void givenARoleThatChangesItsOwnDefault_thenNoOtherRoleGetsItsValues() throws Exception {
        elsewhere(
                "ALTER ROLE %s SET lock_timeout = '1s'; ALTER ROLE %s SET lock_timeout = '2s'".formatted(web, report));
        Connection reports = connect(report);
        Connection owner = connect(OWNER);
        Connection changes = connect(web);

        execute(changes, "ALTER ROLE CURRENT_USER SET lock_timeout = '3s'");

        assertEquals("3s", query(connect(web), "SHOW lock_timeout"));
        assertEquals("1s", query(changes, "SHOW lock_timeout"));
        assertEquals("2s", query(reports, "SHOW lock_timeout"));
        assertEquals("0", query(owner, "SHOW lock_timeout"));
    }

    @Test
    void givenARevokedRightToConnect_thenTheNextLoginIsRefused_andOtherRolesGoOn() throws Exception {
        connect(web);
        Connection other = connect(report);
        elsewhere("GRANT CONNECT ON DATABASE app TO " + report + "; REVOKE CONNECT ON DATABASE app FROM PUBLIC");
        try {
            assertFails("42501", "permission denied for database", () -> connect(web));
            assertEquals(report, query(other, "SELECT session_user"));
            assertEquals(report, query(other, "SELECT session_user"));
        } finally {
            elsewhere("GRANT CONNECT ON DATABASE app TO PUBLIC");
        }
    }

    @Test
    void givenARoleWhoseOnlyConnectionIsReserved_thenANewOneChecksItsNextLogin() throws Exception {
        query(connect(web), "SELECT pg_backend_pid()");

        elsewhere("ALTER ROLE " + web + " NOLOGIN");

        // With this property the driver sends no statement after its login.
        assertFails("28000", "not permitted to log in", () -> connect(web, "assumeMinServerVersion", "17"));
    }

    @Test
    void givenNoLogin_thenAnOpenSessionEndsAfterAtMostOneMoreTransaction() throws Exception {
        Connection client = connect(web);

        elsewhere("ALTER ROLE " + web + " NOLOGIN");

        assertFails("28000", "not permitted to log in", () -> twoTransactions(client));
    }

    @ParameterizedTest
    @ValueSource(strings = {"DROP ROLE %s", "ALTER ROLE %1$s RENAME TO former_%1$s"})
    void givenANameThatComesToMeanAnotherRole_thenItsOldSessionsEnd(String change) throws Exception {
        Connection old = connect(web);

        elsewhere(change.formatted(web) + "; CREATE ROLE " + web + " LOGIN");

        assertEquals(web, query(connect(web), "SELECT session_user"));
        assertFails("28000", "was dropped or renamed", () -> execute(old, "SELECT"));
    }

    @Test
    void givenALoginThatNoServerHasChecked_thenItStillRemembersItsRole() throws Exception {
        try (RawClient busy = logIn(web)) {
            busy.query("BEGIN").awaitReady();
            try (RawClient cached = logIn(web)) {
                assertEquals(1, backendsOf(web));

                elsewhere("DROP ROLE %1$s; CREATE ROLE %1$s LOGIN".formatted(web));

                String answer = cached.query("SELECT").message();
                assertTrue(answer.contains("was dropped or renamed"), answer);
            }
        }
    }

    @Test
    void givenAnotherRoleAsTheDefault_thenOneClientsSetRoleNoneReachesNoOther() throws Exception {
        elsewhere("GRANT %2$s TO %1$s; ALTER ROLE %1$s SET role = %2$s".formatted(web, report));
        Connection leaves = connect(web);
        Connection stays = connect(web);

        execute(leaves, "SET ROLE NONE");

        assertEquals(report, query(stays, "SELECT current_user"));
        assertEquals(web, query(leaves, "SELECT current_user"));
    }

    @Test
    void givenASettingThatTheRoleMayNotReset_thenItsOtherClientsDoNotGetIt() throws Exception {
        elsewhere("""
                CREATE FUNCTION %s_loads() RETURNS text LANGUAGE sql SECURITY DEFINER
                AS $$ SELECT set_config('session_replication_role', 'replica', false) $$""".formatted(web));
        Connection loads = connect(web);
        Connection other = connect(web);

        execute(loads, "SELECT " + web + "_loads()");

        assertEquals("origin", query(other, "SHOW session_replication_role"));
    }

    @Test
    void givenALoginTriggerThatSetsAParameter_thenEachClientBeginsWithItsRolesValue() throws Exception {
        elsewhere("""
                CREATE FUNCTION at_login() RETURNS event_trigger LANGUAGE plpgsql
                AS $$ BEGIN PERFORM set_config('app.who', session_user, false); END $$;
                CREATE EVENT TRIGGER at_login ON login EXECUTE FUNCTION at_login()""");
        try {
            Connection first = connect(web);
            assertEquals(web, query(first, "SHOW app.who"));
            execute(first, "SET app.who = changed");

            assertEquals(web, query(connect(web), "SHOW app.who"));
            assertEquals(report, query(connect(report), "SHOW app.who"));
            assertEquals("changed", query(first, "SHOW app.who"));
        } finally {
            elsewhere("DROP FUNCTION at_login CASCADE");
        }
    }

    private static void twoTransactions(Connection client) throws SQLException {
        execute(client, "SELECT");
        execute(client, "SELECT");
    }
}
