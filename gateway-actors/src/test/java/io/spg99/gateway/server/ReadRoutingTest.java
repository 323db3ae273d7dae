package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.gateway.lease.ReplicaRoutes.Replica;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.function.Executable;

/**
 * Read sessions over routes that the test chooses. One replica is a standby that never advances, and the other is the
 * shared server. That server has no read-only mode, so a session that reaches it as the writer is refused.
 */
@Slow.Sql
@ExtendWith(SharedPostgres.class)
class ReadRoutingTest {

    private static final String SESSION_MODE = "-c spg99.pool_mode=session";

    private static GatewayPostgres shared;
    private static GatewayPostgres standby;

    private GatewayFixture gateway;

    @BeforeAll
    static void startStandby(GatewayPostgres postgres) throws Exception {
        shared = postgres;
        standby = postgres.newStandby();
    }

    @AfterAll
    static void stopStandby() throws Exception {
        standby.stop();
    }

    @BeforeEach
    void start() throws Exception {
        start("");
    }

    private void start(String settings) throws Exception {
        gateway = new GatewayFixture(shared, settings);
        gateway.databases.awake();
    }

    @AfterEach
    void stop() throws Exception {
        gateway.stop();
    }

    private static Replica replica(GatewayPostgres server, boolean usable) {
        return new Replica("at " + server.port(), FakeLeases.at(server.port()), 10, usable);
    }

    private void route(Replica... replicas) {
        gateway.databases.route(Optional.of(new ReplicaRoutes(List.of(replicas), false)));
    }

    private Connection reader(String options) throws SQLException {
        Properties properties = gateway.properties();
        properties.setProperty("options", options);
        properties.setProperty("prepareThreshold", "1");
        return gateway.connect(GatewayPostgres.DATABASE + ".read", properties);
    }

    private static int port(Connection connection) throws SQLException {
        return Integer.parseInt(query(connection, "SHOW port"));
    }

    private static void awaitMove(Connection connection, GatewayPostgres to) {
        Awaitility.await("the move").until(() -> port(connection) == to.port());
    }

    private void awaitDemand(Predicate<ReplicaDemand> expected) {
        Awaitility.await("the demand")
                .until(
                        gateway.databases::lastDemand,
                        last -> last.filter(expected).isPresent());
    }

    private static <T> Future<T> inBackground(Callable<T> work) {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    private static void assertState(String expected, Executable work) {
        SQLException failure = assertThrows(SQLException.class, work);
        assertEquals(expected, failure.getSQLState(), failure::toString);
    }

    @Test
    void givenASleepingReplica_whenAClientConnects_thenItWaitsForItAndLetsItSleepAgain() throws Exception {
        gateway.databases.route(Optional.of(new ReplicaRoutes(List.of(), true)));
        Future<Connection> login = inBackground(() -> reader(""));
        awaitDemand(demand -> demand.waiting() == 1 && demand.active() == 1);

        route(replica(standby, true));

        try (Connection reader = login.get()) {
            assertState("25006", () -> execute(reader, "CREATE TABLE refused ()"));
            awaitDemand(demand -> demand.connections() == 1 && demand.active() == 0);
        }
        assertEquals(List.of(), gateway.databases.told(LeaseCommand.class));
    }

    @Test
    void givenAReplicaThatIsSlowToStart_thenTheNoticeNamesIt() throws Exception {
        gateway.databases.route(Optional.of(new ReplicaRoutes(List.of(), true)));
        try (RawClient client = new RawClient(gateway.server.port())) {
            client.logIn(GatewayPostgres.USER, GatewayPostgres.DATABASE + ".read", GatewayFixture.PASSWORD);

            String notice = client.message();

            assertTrue(notice.startsWith("N") && notice.contains("is starting a read replica"), notice);
        }
    }

    @Test
    void givenALaggingReplica_thenItsTransactionGoesOnAndOtherSessionsMoveWithTheirState() throws Exception {
        route(replica(standby, true));
        try (Connection report = reader("");
                Connection mover = reader("");
                PreparedStatement prepared = mover.prepareStatement("SELECT current_setting('work_mem')")) {
            execute(report, "BEGIN");
            execute(mover, "SET work_mem = '7MB'");
            prepared.execute();

            route(replica(standby, false), replica(shared, true));

            awaitMove(mover, shared);
            try (ResultSet row = prepared.executeQuery()) {
                assertTrue(row.next());
                assertEquals("7MB", row.getString(1));
            }
            awaitDemand(demand ->
                    demand.busy().equals(List.of(replica(standby, false).id())));
            assertEquals(standby.port(), port(report));
            execute(report, "COMMIT");
            assertEquals(shared.port(), port(report));
        }
    }

    @Test
    void givenTwoReplicas_thenSessionsSpreadAndSurviveTheEndOfOne() throws Exception {
        route(replica(standby, true));
        try (Connection first = reader("");
                Connection second = reader("")) {
            route(replica(standby, true), replica(shared, true));
            awaitMove(first, shared);
            assertEquals(standby.port(), port(second));

            route(replica(shared, true));

            gateway.awaitMetric("spg99_pool_total_conns", 1);
            assertEquals(shared.port(), port(second));
        }
    }

    @Test
    void givenAnExportedSnapshot_thenItsWorkersFindItUntilItsReplicaLags() throws Exception {
        for (String mode : List.of("", SESSION_MODE)) {
            route(replica(standby, true), replica(shared, true));
            try (Connection leader = reader(mode)) {
                execute(leader, "BEGIN ISOLATION LEVEL REPEATABLE READ");
                String snapshot = query(leader, "SELECT pg_catalog.pg_export_snapshot()");
                GatewayPostgres exporting = port(leader) == shared.port() ? shared : standby;
                GatewayPostgres other = exporting == shared ? standby : shared;
                try (Connection first = reader(mode);
                        Connection second = reader("")) {
                    for (Connection worker : List.of(first, second)) {
                        execute(worker, "BEGIN ISOLATION LEVEL REPEATABLE READ");
                        execute(worker, "SET TRANSACTION SNAPSHOT '" + snapshot + "'");
                        execute(worker, "COMMIT");
                    }

                    route(replica(exporting, false), replica(other, true));
                    awaitMove(second, other);
                    route(replica(exporting, true), replica(other, true));
                    awaitMove(second, exporting);

                    execute(leader, "COMMIT");
                    awaitMove(second, other);
                }
            }
        }
    }

    @Test
    void givenSessionsOfPgDump_thenTheyUseTheOldestReplicaAsTheyDoOnEveryGateway() throws Exception {
        route(replica(standby, true));
        Properties properties = gateway.properties();
        properties.setProperty("ApplicationName", "pg_dump");
        properties.setProperty("assumeMinServerVersion", "17");
        try (Connection first = gateway.connect(GatewayPostgres.DATABASE + ".read", properties);
                Connection second = gateway.connect(GatewayPostgres.DATABASE + ".read", properties)) {
            route(replica(shared, true), replica(standby, true));

            awaitMove(first, shared);
            assertEquals(shared.port(), port(second));
        }
    }

    @Test
    void givenBusySessions_whenTheRoutesKeepChanging_thenNoTransactionFailsOrSeesAnotherSessionsState()
            throws Exception {
        route(replica(standby, true), replica(shared, true));
        Random random = Seed.random();
        List<Future<Integer>> clients = IntStream.range(0, 12)
                .mapToObj(client -> inBackground(() -> readAndReroute("client " + client, random)))
                .toList();

        int moves = 0;
        for (Future<Integer> client : clients) {
            moves += client.get();
        }

        assertTrue(moves > 0);
        gateway.awaitMetric("spg99_pool_total_conns", 0);
    }

    /** Returns how often the session has changed its replica. */
    private int readAndReroute(String name, Random random) throws SQLException {
        try (Connection reader = reader("")) {
            execute(reader, "SET my.name = '" + name + "'");
            int moves = 0;
            for (int round = 0; round < 30; round++) {
                int before = port(reader);
                int usable = random.nextInt(3);
                gateway.databases.route(
                        Optional.of(new ReplicaRoutes(List.of(replica(standby, false), replica(shared, false)), true)));
                route(replica(standby, usable != 0), replica(shared, usable != 1));
                assertEquals(name, query(reader, "SHOW my.name"));
                moves += port(reader) == before ? 0 : 1;
            }
            return moves;
        }
    }

    @Test
    void givenAPinnedSession_whenItsReplicaLags_thenItsNextTransactionWaits() throws Exception {
        route(replica(standby, true));
        try (Connection pinned = reader(SESSION_MODE);
                Connection witness = reader("")) {
            route(replica(standby, false), replica(shared, true));
            awaitMove(witness, shared);

            try (PreparedStatement held = pinned.prepareStatement("SELECT 1")) {
                held.setQueryTimeout(1);
                assertState("57014", held::execute);
            }
            Future<Integer> next = inBackground(() -> port(pinned));
            route(replica(standby, true));

            assertEquals(standby.port(), next.get());
        }
    }

    @Test
    void givenADatabaseThatStopsAnswering_thenItsReplicasGetNoMoreTransactions() throws Exception {
        stop();
        start("wake-timeout = 9s");
        route(replica(standby, true));
        try (Connection pinned = reader(SESSION_MODE);
                Connection pooled = reader("")) {
            gateway.databases.route(Optional.empty());

            Future<SQLException> atWriter =
                    inBackground(() -> assertThrows(SQLException.class, () -> awaitMove(pooled, shared)));
            assertState("57P01", () -> awaitMove(pinned, shared));
            assertEquals("0A000", atWriter.get().getSQLState());
        }
    }

    @Test
    void givenNoUsableReplica_whenTheWriterCannotBeReadOnly_thenOnlyReadSessionsAreRefused() throws Exception {
        route(replica(standby, false));
        try (Connection ordinary = gateway.connect()) {
            assertEquals(Optional.empty(), gateway.databases.lastDemand());

            assertState("0A000", () -> reader(""));
            assertState("0A000", () -> reader(SESSION_MODE));

            assertEquals("off", query(ordinary, "SHOW transaction_read_only"));
        }
    }

    @Test
    void givenTheOptionInPlaceOfTheSuffix_thenItChoosesAReplicaOnlyAtLogin() throws Exception {
        route(replica(standby, true));
        Properties properties = gateway.properties();
        properties.setProperty("options", "-c spg99.read=replica");
        try (Connection reader = gateway.connect(properties)) {
            assertEquals(standby.port(), port(reader));
            assertState("55P02", () -> execute(reader, "SET spg99.read = writer"));
        }
        assertState("22023", () -> reader("-c spg99.read=standby"));
    }

    @Test
    void givenAnLsn_thenNoReplicaThatLacksItAnswers() throws Exception {
        route(replica(standby, true));
        try (Connection reader = reader("")) {
            execute(reader, "SET spg99.min_lsn = '" + query(reader, "SELECT pg_last_wal_replay_lsn()") + "'");
            assertState("22023", () -> execute(reader, "SET spg99.min_lsn = 'yesterday'"));
            assertState("57014", () -> execute(reader, "SET statement_timeout = 100; SET spg99.min_lsn = 'FF/0'"));
            route(replica(standby, false), replica(shared, true));
            awaitMove(reader, shared);
            execute(reader, "SET spg99.min_lsn = 'FF/0'");

            route(replica(standby, true), replica(shared, false));

            assertState("55000", () -> awaitMove(reader, standby));
        }
    }
}
