package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A backend's process ID and application_name never stand for the wrong client. */
public class ProcessIdTest extends TwoServerConnections {

    private static final String ASK = "SELECT pg_backend_pid()";

    /** Finds the backend's process ID without a reservation. */
    public static final String PEEK =
            "SELECT pid FROM pg_stat_activity WHERE state = 'active' AND query = current_query()";

    @AfterEach
    @Override
    void close() throws SQLException {
        super.close();
        gateway.awaitMetric("spg99_pool_total_conns", 0);
    }

    private void awaitNone(String condition) throws SQLException {
        try (Connection admin = postgres.admin()) {
            Awaitility.await("no backend with " + condition)
                    .until(() -> query(admin, "SELECT count(*) FROM pg_stat_activity WHERE " + condition)
                            .equals("0"));
        }
    }

    @Test
    void givenAClientThatHasAsked_whenAnotherTerminatesThatProcess_thenBothGoOn() throws Exception {
        Connection asker = connectWith();
        Connection other = connectWith();
        String process = query(asker, ASK);

        assertNotEquals(process, query(other, PEEK));
        assertEquals(process, query(asker, PEEK));
        assertEquals("t", query(other, "SELECT pg_terminate_backend(" + process + ")"));

        assertEquals("1", query(other, "SELECT 1"));
        gateway.awaitMetric("spg99_pool_total_conns", 1);
        assertNotEquals(process, query(asker, ASK));
    }

    @Test
    void givenMoreAskersThanConnections_thenNoProcessServesTwoOfThem() throws Exception {
        List<Connection> clients = List.of(connectWith(), connectWith(), connectWith());
        Map<String, Connection> askers = new HashMap<>();

        for (int i = 0; i < 9; i++) {
            Connection client = clients.get(i % clients.size());
            assertEquals(client, askers.computeIfAbsent(query(client, ASK), process -> client));
        }

        assertFalse(askers.containsKey(query(connectWith(), PEEK)));
    }

    @Test
    void givenAReservation_whenItsClientLeaves_thenTheConnectionIsSharedAgain() throws Exception {
        Connection asker = connectWith();
        Connection busy = connectWith();
        Connection next = connectWith();
        String process = query(asker, ASK);
        execute(busy, "BEGIN");

        asker.close();
        awaitNone("pid = " + process + " AND application_name <> ''");

        assertEquals(process, query(next, PEEK));
    }

    @Test
    void givenAReservation_thenTheDatabaseMaySleepAndTheSessionGoesOn() throws Exception {
        Connection asker = connectWith();
        query(asker, ASK);
        int before = gateway.databases.told(LeaseCommand.Renew.class).size();

        Awaitility.await("the session to count as idle")
                .until(() -> gateway.databases.told(LeaseCommand.Renew.class).stream()
                        .skip(before)
                        .anyMatch(renew -> renew.connections() == 1 && renew.idle() == 1));
        gateway.replaceWriter(LeaseEvent.Reason.STOPPED);

        assertEquals("1", query(asker, "SELECT 1"));
    }

    @Test
    void givenAReservation_whenOtherConnectionsTimeOut_thenItStays() throws Exception {
        GatewayFixture brief =
                new GatewayFixture(postgres, "pool.size = 1, pool.server-idle-timeout = 1s, pool.server-lifetime = 1s");
        brief.databases.awake();
        try (Connection asker = brief.connect();
                Connection other = brief.connect()) {
            String process = query(asker, ASK);

            awaitNone("pid = " + query(other, PEEK));

            assertEquals(process, query(asker, PEEK));
            assertEquals(process, query(asker, PEEK));
        } finally {
            brief.stop();
        }
    }

    @Test
    void givenATriggerThatAsks_thenClientsStillShareAConnection() throws Exception {
        Connection first = connectWith();
        Connection second = connectWith();
        execute(first, """
                CREATE TABLE audited (process int);
                CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql
                    AS $$ BEGIN NEW.process := pg_backend_pid(); RETURN NEW; END $$;
                CREATE TRIGGER stamp BEFORE INSERT ON audited FOR EACH ROW EXECUTE FUNCTION stamp()""");
        String insert = "INSERT INTO audited DEFAULT VALUES RETURNING process";

        assertEquals(query(first, insert), query(second, insert));
    }

    @Test
    void givenAClientThatHasLeft_thenNoBackendShowsItsName() throws Exception {
        Connection stays = connectWith("ApplicationName", "stays");
        Connection leaves = connectWith("ApplicationName", "leaves");
        String shown =
                "SELECT application_name FROM pg_stat_activity WHERE query = current_query() AND state = 'active'";
        assertEquals("leaves", query(leaves, shown));

        leaves.close();

        awaitNone("application_name = 'leaves'");
        assertEquals("stays", query(stays, shown));
    }
}
