package io.spg99.tests.sql;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.Jdbc.query;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.postgresql.PGConnection;

/** What a client of {@code read_dsn} sees, on the writer and on a replica. */
@Slow.Sql
@ExtendWith(SharedDev.class)
class ReadDsnIT {

    private static final AtomicInteger DATABASES = new AtomicInteger();

    private final String name = "readers_" + DATABASES.incrementAndGet();
    private DevProcess dev;
    private String path;
    private Connection writer;

    @BeforeEach
    void create(DevProcess shared) throws SQLException {
        dev = shared;
        path = "/v2/tenants/" + dev.get("tenant") + "/dbs/" + name;
        assertEquals(201, dev.api().call("PUT", path, "{}").status());
        writer = DriverManager.getConnection(dev.jdbcUrl(name), dev.user(), dev.password());
        execute(writer, "CREATE TABLE item (id serial)");
    }

    @AfterEach
    void delete() throws SQLException {
        writer.close();
        dev.api().delete(path + "?force=true&purge=true");
    }

    private Connection reader(String poolMode) throws SQLException {
        return DriverManager.getConnection(
                dev.jdbcUrl(name + ".read") + "&options=-c%20spg99.pool_mode=" + poolMode, dev.user(), dev.password());
    }

    private void allowReplicas(int count) {
        assertEquals(
                200,
                dev.api().call("PATCH", path, "{\"replicas\":" + count + "}").status());
    }

    private static void awaitRecovery(Connection reader, String expected) {
        Awaitility.await("pg_is_in_recovery() = " + expected)
                .atMost(WaitLimits.HANG)
                .until(() -> query(reader, "SELECT pg_is_in_recovery()").equals(expected));
    }

    private String insert() throws SQLException {
        execute(writer, "INSERT INTO item DEFAULT VALUES");
        return query(writer, "SELECT pg_current_wal_lsn()");
    }

    private static void assertCannotWrite(Connection reader) throws SQLException {
        execute(reader, "DISCARD ALL");
        execute(reader, "SET default_transaction_read_only = off");
        execute(reader, "BEGIN READ WRITE; TABLE item; COMMIT");
        for (String sql :
                List.of("DELETE FROM item", "SELECT nextval('item_id_seq')", "BEGIN READ WRITE; DELETE FROM item")) {
            assertEquals(
                    "25006",
                    assertThrows(SQLException.class, () -> execute(reader, sql)).getSQLState(),
                    sql);
            execute(reader, "ROLLBACK");
        }
    }

    private static String cancelOf(Connection target) throws SQLException {
        return "SELECT pg_cancel_backend(%d)"
                .formatted(target.unwrap(PGConnection.class).getBackendPID());
    }

    /** Knex enforces a timeout in this way. */
    private void assertAnotherReaderCancels(Connection reader) throws SQLException {
        FutureTask<SQLException> slow = new FutureTask<>(
                () -> assertThrows(SQLException.class, () -> execute(reader, "SELECT pg_sleep(3600)")));
        Thread.startVirtualThread(slow);
        try (Connection other = reader("transaction")) {
            Awaitility.await()
                    .atMost(WaitLimits.HANG)
                    .pollInSameThread()
                    .until(() ->
                            slow.isDone() || !query(other, cancelOf(reader)).equals("t"));
            assertEquals("57014", slow.resultNow().getSQLState());
            assertCannotCancel(other, writer);
        }
    }

    private static void assertCannotCancel(Connection caller, Connection target) {
        assertEquals(
                "25006",
                assertThrows(SQLException.class, () -> execute(caller, cancelOf(target)))
                        .getSQLState());
    }

    @Test
    void givenNoReplica_thenTheWriterServesReadersAndNoneCanWrite() throws SQLException {
        try (Connection pooled = reader("transaction");
                Connection dedicated = reader("session")) {
            assertCannotWrite(pooled);
            assertCannotWrite(dedicated);
            assertAnotherReaderCancels(pooled);
            try (Connection untrusted = DriverManager.getConnection(
                    dev.jdbcUrl(name) + "&options=-c%20spg99.read_only=on", dev.user(), dev.password())) {
                assertCannotCancel(untrusted, pooled);
            }

            insert();

            assertEquals("1 false", query(pooled, "SELECT count(*) || ' ' || pg_is_in_recovery() FROM item"));
        }
    }

    @Test
    void givenOneSession_whenReplicasAreTurnedOnAndOff_thenItMovesAndReadsItsOwnWrites() throws SQLException {
        try (Connection reader = reader("transaction")) {
            allowReplicas(1);
            awaitRecovery(reader, "t");
            assertCannotWrite(reader);
            assertAnotherReaderCancels(reader);
            execute(reader, "SET work_mem = '7MB'");

            for (int rows = 1; rows <= 20; rows++) {
                execute(reader, "SET spg99.min_lsn = '" + insert() + "'");
                assertEquals(String.valueOf(rows), query(reader, "SELECT count(*) FROM item"));
            }

            allowReplicas(0);
            awaitRecovery(reader, "f");
            assertEquals("7MB", query(reader, "SHOW work_mem"));
        }
    }

    @Test
    void givenSqlOverHttp_whenItAsksForAReplica_thenItReadsItsOwnWritesThere() throws SQLException {
        allowReplicas(1);
        String read = "SELECT count(*) AS n, pg_is_in_recovery() AS replica FROM item";
        Awaitility.await("a replica")
                .atMost(WaitLimits.HANG)
                .until(() -> onReplica(read, "0/0").body().at("/rows/0/replica").asBoolean());

        for (int rows = 1; rows <= 5; rows++) {
            JsonNode answer = onReplica(read, insert()).body();
            assertEquals(rows, answer.at("/rows/0/n").asInt(), answer::toString);
        }

        assertEquals(
                "25006",
                onReplica("DELETE FROM item", "0/0").body().path("code").asText());
        assertEquals(400, onReplica(read, "now").status());
    }

    private ApiClient.Answer onReplica(String sql, String lsn) {
        return dev.api()
                .post(path + "/sql", "{\"query\":\"%s\",\"replica\":true,\"min_lsn\":\"%s\"}".formatted(sql, lsn));
    }
}
