package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The cluster excludes a Gateway's node, which joins again. */
@Slow.Sql
@ExtendWith(SharedPostgres.class)
class MembershipTest {

    private final ExecutorService clients = Executors.newCachedThreadPool();
    private GatewayFixture gateway;

    @BeforeEach
    void start(GatewayPostgres postgres) throws Exception {
        gateway = new GatewayFixture(postgres, "pool.linger = 5s");
        gateway.databases.awake();
    }

    @AfterEach
    void stop() throws Exception {
        clients.shutdownNow();
        gateway.stop();
    }

    private static String backend(Connection connection) throws SQLException {
        return query(connection, "SELECT pg_backend_pid()");
    }

    @Test
    void givenClients_whenExcluded_thenTheyGoOnAndNewOnesWaitForTheNextMembership() throws Exception {
        try (Connection client = gateway.connect();
                Connection running = gateway.connect()) {
            running.setAutoCommit(false);
            execute(running, "CREATE TEMP TABLE t AS SELECT 1");
            String shared = backend(client);
            gateway.loseCluster();
            assertEquals(shared, backend(client));
            assertEquals("1", query(running, "SELECT count(*) FROM t"));
            Future<Connection> login = clients.submit(() -> gateway.connect());
            assertThrows(TimeoutException.class, () -> login.get(300, TimeUnit.MILLISECONDS));
            gateway.joinCluster();
            try (Connection next = login.get(HANG_SECONDS, TimeUnit.SECONDS)) {
                assertEquals("2", query(next, "SELECT 2"));
            }
            running.commit();
            assertEquals(shared, backend(client));
            Awaitility.await("the lease is renewed")
                    .until(() ->
                            !gateway.databases.told(LeaseCommand.Renew.class).isEmpty());
        }
    }

    /** This happens when the cluster removes a node that is just starting its Gateway. */
    @Test
    void givenANodeThatEndedUnreported_whenTheNextOneJoins_thenLoginsUseItsCatalog() throws Exception {
        gateway.actors.shutdownTestKit();

        gateway.joinCluster();

        try (Connection client = gateway.connect()) {
            assertEquals("2", query(client, "SELECT 2"));
        }
    }

    @Test
    void givenAWaitingLogin_whenTheLossIsReportedAgain_thenTheNextNodeServesIt() throws Exception {
        gateway.loseCluster();
        Future<Connection> login = clients.submit(() -> gateway.connect());
        assertThrows(TimeoutException.class, () -> login.get(300, TimeUnit.MILLISECONDS));

        gateway.server.leaveCluster();
        gateway.joinCluster();

        try (Connection client = login.get(HANG_SECONDS, TimeUnit.SECONDS)) {
            assertEquals("2", query(client, "SELECT 2"));
        }
    }

    @Test
    void givenAnotherWriterMeanwhile_whenJoined_thenClientsAreServedByIt() throws Exception {
        try (Connection client = gateway.connect()) {
            String before = backend(client);
            gateway.loseCluster();
            gateway.databases.asleep();
            gateway.databases.awake();
            gateway.joinCluster();
            Awaitility.await("another server connection")
                    .until(() -> !backend(client).equals(before));
        }
    }

    @Test
    void givenADatabaseThatWakes_whenExcluded_thenItsClientWaitsForTheWriterAllTheSame() throws Exception {
        gateway.databases.asleep();
        Future<Connection> login = clients.submit(() -> gateway.connect());
        Awaitility.await("the database is asked for")
                .until(() -> !gateway.databases.told(LeaseCommand.Acquire.class).isEmpty());
        gateway.loseCluster();
        assertFalse(login.isDone());
        gateway.joinCluster();
        gateway.databases.awake();
        try (Connection client = login.get(HANG_SECONDS, TimeUnit.SECONDS)) {
            assertEquals("2", query(client, "SELECT 2"));
        }
    }
}
