package io.spg99.gateway.server;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.testrules.Slow;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.postgresql.PGConnection;
import org.postgresql.replication.PGReplicationStream;

/** Connections with {@code replication=database}, to a stock server that would accept every command. */
@ExtendWith(SharedPostgres.class)
@Slow.Sql
class ReplicationConnectionTest {

    private GatewayFixture gateway;
    private Connection admin;

    @BeforeEach
    void start(GatewayPostgres postgres) throws Exception {
        // A slot becomes free in these tests only if the Gateway does not wait for the end of its stream.
        gateway = new GatewayFixture(postgres, "abandoned-query-grace = 10m");
        gateway.databases.awake();
        admin = postgres.adminOf(GatewayPostgres.DATABASE);
        execute(admin, "CREATE TABLE streamed (value text); CREATE PUBLICATION streamed FOR TABLE streamed");
    }

    @AfterEach
    void stop() throws Exception {
        gateway.stop();
        awaitNoSlot();
        execute(admin, "DROP PUBLICATION streamed; DROP TABLE streamed");
        admin.close();
    }

    private Connection connect(String database, String replication) throws SQLException {
        Properties properties = gateway.properties();
        properties.setProperty("replication", replication);
        properties.setProperty("assumeMinServerVersion", "17");
        properties.setProperty("preferQueryMode", "simple");
        return gateway.connect(database, properties);
    }

    private Connection consumer() throws SQLException {
        return connect(GatewayPostgres.DATABASE, "database");
    }

    private static PGReplicationStream stream(Connection consumer) throws SQLException {
        execute(consumer, "CREATE_REPLICATION_SLOT feed TEMPORARY LOGICAL pgoutput");
        return streamExistingSlot(consumer);
    }

    private static PGReplicationStream streamExistingSlot(Connection consumer) throws SQLException {
        return consumer.unwrap(PGConnection.class)
                .getReplicationAPI()
                .replicationStream()
                .logical()
                .withSlotName("feed")
                .withSlotOption("proto_version", 1)
                .withSlotOption("publication_names", "streamed")
                .start();
    }

    private static String nextInsert(PGReplicationStream stream) throws SQLException {
        String message = "";
        while (!message.startsWith("I")) {
            message = StandardCharsets.ISO_8859_1.decode(stream.read()).toString();
        }
        return message;
    }

    private void awaitTrue(String sql) {
        Awaitility.await(sql).until(() -> query(admin, sql).equals("t"));
    }

    /** Closes the socket without a message. PgJDBC's own close can fail after the Gateway has ended a stream. */
    private static void discard(Connection consumer) throws SQLException {
        consumer.abort(Runnable::run);
    }

    private void awaitNoSlot() {
        awaitTrue("SELECT count(*) = 0 FROM pg_replication_slots");
    }

    @Test
    void givenAConsumerThatDoesNotRead_thenTheServerWaitsAndNoRowIsLost() throws Exception {
        try (Connection consumer = consumer()) {
            PGReplicationStream stream = stream(consumer);
            execute(admin, "INSERT INTO streamed SELECT repeat('x', 500000) || i FROM generate_series(1, 100) i");
            awaitTrue("SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'WalSenderWriteData'");

            for (int row = 1; row <= 100; row++) {
                assertTrue(nextInsert(stream).endsWith("x" + row));
            }
            stream.close();

            assertEquals("1", query(consumer, "SELECT 1"));
        }
    }

    @Test
    void givenASilentConsumer_thenItKeepsTheDatabaseAwakeAndItsEndFreesTheSlot() throws Exception {
        try (Connection consumer = consumer()) {
            stream(consumer);
            int before = gateway.databases.told(LeaseCommand.Renew.class).size();
            Awaitility.await("a renewal")
                    .until(() ->
                            gateway.databases.told(LeaseCommand.Renew.class).size() > before);
            LeaseCommand.Renew renewal =
                    gateway.databases.told(LeaseCommand.Renew.class).getLast();
            assertEquals(1, renewal.connections() - renewal.idle());

            discard(consumer);

            awaitNoSlot();
        }
    }

    @Test
    void givenAConsumer_whenTheDatabaseFreezes_thenItEndsWithoutDelayingTheHandoff() throws Exception {
        try (Connection consumer = consumer()) {
            stream(consumer);

            gateway.databases.freeze();

            awaitNoSlot();
            Awaitility.await("a report")
                    .until(() ->
                            !gateway.databases.told(LeaseCommand.Draining.class).isEmpty());
            LeaseCommand.Draining first =
                    gateway.databases.told(LeaseCommand.Draining.class).getFirst();
            assertEquals(0, first.running() + first.pinned());
            discard(consumer);
        }
    }

    @Test
    void givenAnExportedSnapshot_whenTheDatabaseFreezes_thenTheHandoffWaitsUntilTheStreamBegins() throws Exception {
        try (Connection consumer = consumer()) {
            String snapshot;
            try (Statement statement = consumer.createStatement();
                    ResultSet slot =
                            statement.executeQuery("CREATE_REPLICATION_SLOT feed TEMPORARY LOGICAL pgoutput")) {
                assertTrue(slot.next());
                snapshot = slot.getString("snapshot_name");
            }

            gateway.databases.freeze();

            awaitBusySessions(1);
            execute(admin, "BEGIN ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT '" + snapshot + "'; END");
            streamExistingSlot(consumer);
            awaitBusySessions(0);
            awaitNoSlot();
            discard(consumer);
        }
    }

    @Test
    void givenAConsumersTransaction_whenTheDatabaseFreezes_thenTheHandoffWaitsForItsEnd() throws Exception {
        try (Connection consumer = consumer();
                Connection refused = consumer()) {
            execute(consumer, "BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ");
            execute(consumer, "CREATE_REPLICATION_SLOT feed TEMPORARY LOGICAL pgoutput (SNAPSHOT 'use')");
            assertThrows(SQLException.class, () -> execute(refused, "CREATE_REPLICATION_SLOT feed LOGICAL pgoutput"));

            gateway.databases.freeze();

            awaitBusySessions(1);
            assertEquals("1", query(consumer, "SELECT 1"));
            execute(consumer, "COMMIT");
            awaitBusySessions(0);
            discard(consumer);
            discard(refused);
        }
    }

    private void awaitBusySessions(int expected) {
        Awaitility.await("a report of " + expected + " busy sessions")
                .until(() -> gateway.databases.told(LeaseCommand.Draining.class).stream()
                        .anyMatch(report -> report.running() + report.pinned() == expected));
    }

    @Test
    void givenATemporarySlotOfAPooledClient_thenItStaysWithThatClientAndEndsWithIt() throws Exception {
        String create = "SELECT pg_create_logical_replication_slot('poller', 'pgoutput', true)";
        try (Connection other = gateway.connect()) {
            try (Connection client = gateway.connect()) {
                execute(client, create);
                execute(other, "BEGIN");
                assertEquals("t", query(client, "SELECT active_pid = pg_backend_pid() FROM pg_replication_slots"));
                execute(other, "COMMIT");
            }
            awaitNoSlot();

            // This client leaves before its statement has ended.
            execute(admin, "SELECT pg_advisory_lock(58)");
            Connection client = gateway.connect();
            CompletableFuture<SQLException> left = CompletableFuture.supplyAsync(() ->
                    assertThrows(SQLException.class, () -> execute(client, create + ", pg_advisory_xact_lock(58)")));
            awaitTrue("SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'advisory'");
            discard(client);
            left.get();
            execute(admin, "SELECT pg_advisory_unlock(58)");
            awaitNoSlot();
        }
    }

    @Test
    void givenAConsumer_whenTheDatabaseStops_thenItsStreamEnds() throws Exception {
        try (Connection consumer = consumer()) {
            PGReplicationStream stream = stream(consumer);

            gateway.databases.revoke(LeaseEvent.Reason.STOPPED);

            assertThrows(SQLException.class, () -> nextInsert(stream));
            awaitNoSlot();
            discard(consumer);
        }
    }

    @Test
    void givenAForbiddenCommand_thenNoSpellingReachesTheServer() throws Exception {
        for (String command : List.of(
                "BASE_BACKUP",
                "\f\013BASE_BACKUP(WAL)",
                " ".repeat(10_000) + "BASE_BACKUP",
                "START_REPLICATION 0/0",
                "CREATE_REPLICATION_SLOT logical PHYSICAL",
                "CREATE_REPLICATION_SLOT s LOGICAL \"$libdir/pgoutput\"")) {
            try (Connection consumer = consumer()) {
                assertEquals(
                        "0A000",
                        assertThrows(SQLException.class, () -> execute(consumer, command))
                                .getSQLState(),
                        command.strip());
            }
        }
        try (Connection consumer = consumer()) {
            assertEquals("200000", query(consumer, "SELECT length('" + "x".repeat(200_000) + "')"));
            assertEquals(
                    "42501",
                    assertThrows(SQLException.class, () -> execute(consumer, "DROP_REPLICATION_SLOT SPG99_Quorum"))
                            .getSQLState());
            assertEquals("1", query(consumer, "SELECT 1"));
            assertThrows(
                    SQLException.class,
                    () -> execute(consumer, " ".repeat(200_000) + "CREATE_REPLICATION_SLOT padded PHYSICAL"));
            assertEquals("0", query(admin, "SELECT count(*) FROM pg_replication_slots"));
        }
    }

    @Test
    void givenALoginThatCannotStream_thenItsHintSaysWhatToDoAndNothingWakes() {
        assertRefused(GatewayFixture.PARENT, "database", "--logical-replication on");
        assertRefused(GatewayPostgres.DATABASE, "true", "pg_dump");
        assertRefused(GatewayPostgres.DATABASE + ".read", "database", "ordinary DSN");
        assertEquals(List.of(), gateway.databases.told(LeaseCommand.class));
    }

    private void assertRefused(String database, String replication, String hint) {
        SQLException refusal = assertThrows(SQLException.class, () -> connect(database, replication));
        assertEquals("0A000", refusal.getSQLState());
        assertTrue(refusal.toString().contains(hint), refusal::toString);
    }
}
