package io.spg99.catalog;

import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.CatalogUnavailable;
import io.spg99.catalog.sql.Queries;
import io.spg99.testrules.Slow;
import io.spg99.testsupport.RunningPostgres;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The catalog's server ends during a transaction, and restarts by itself. */
@Slow.Control
class CatalogCrashTest {

    private static RunningPostgres server;

    private final AtomicInteger attempts = new AtomicInteger();
    private CatalogSql sql;

    /** With these settings, the transaction's own process writes its WAL. */
    @BeforeAll
    static void start() throws IOException {
        TestServers servers = TestServers.shared();
        server = servers.startOnFreePort(
                servers.initdb("postgres", "--encoding=UTF8"),
                Map.of(
                        "fsync", "off",
                        "shared_buffers", "16MB",
                        "restart_after_crash", "on",
                        "wal_writer_delay", "10s",
                        "wal_buffers", "64kB"));
    }

    @AfterAll
    static void stop() throws IOException {
        server.kill();
    }

    @BeforeEach
    void connect() throws Exception {
        sql = open(true);
        await(sql.update("DROP TABLE IF EXISTS t"));
        await(sql.update("CREATE TABLE t (attempt int)"));
    }

    private static CatalogSql open(boolean inSystemDatabase) {
        String url = server.jdbcUrl("postgres");
        return new CatalogSql(new CatalogSettings(
                url, "postgres", "", 3, HANG, 100, Duration.ZERO, 10, Duration.ofHours(1), inSystemDatabase));
    }

    @AfterEach
    void disconnect() {
        sql.close();
    }

    @Test
    void givenACommitThatCannotWriteItsWal_thenTheTransactionIsRepeated() throws Exception {
        await(sql.change(connection -> {
            if (insert(connection) == 1) {
                forbidWrites(connection);
            }
        }));

        assertEquals(List.of(2L), rows());
    }

    @Test
    void givenAStatementThatCannotWriteItsWal_thenTheTransactionIsRepeated() throws Exception {
        await(sql.change(connection -> {
            if (insert(connection) == 1) {
                forbidWrites(connection);
                Queries.one(
                        connection,
                        "SELECT pg_logical_emit_message(true, 'filler', repeat('x', 1000000)) - '0/0'",
                        Queries.NUMBER);
            }
        }));

        assertEquals(List.of(2L), rows());
    }

    @Test
    void givenABatchThatCannotWriteItsWal_thenTheTransactionIsRepeated() throws Exception {
        await(sql.change(connection -> {
            if (insert(connection) == 1) {
                forbidWrites(connection);
                String text = "DELETE FROM t WHERE pg_logical_emit_message(true, 'filler', repeat('x', ?)) IS NULL";
                Queries.batch(connection, text, List.of(1_000_000), bytes -> List.of(bytes));
            }
        }));

        assertEquals(List.of(2L), rows());
    }

    @Test
    void givenAnExternalServer_whenACommitCannotWriteItsWal_thenItIsNotRepeated() {
        try (CatalogSql external = open(false)) {
            CompletionStage<?> change = external.change(connection -> {
                insert(connection);
                forbidWrites(connection);
            });

            assertThrows(ExecutionException.class, () -> await(change));
            assertEquals(1, attempts.get());
        }
    }

    @Test
    void givenACommitWhoseOutcomeIsUnknown_thenItFailsAndIsNotRepeated() {
        ExecutionException failure = assertThrows(
                ExecutionException.class,
                () -> await(sql.change(connection -> {
                    insert(connection);
                    ProcessHandle.of(process(connection)).orElseThrow().destroyForcibly();
                })));

        assertInstanceOf(CatalogUnavailable.class, failure.getCause());
        assertEquals(1, attempts.get());
    }

    /** Returns the number of the attempt. */
    private int insert(Connection connection) throws SQLException {
        int attempt = attempts.incrementAndGet();
        Queries.update(connection, "INSERT INTO t VALUES (?)", attempt);
        return attempt;
    }

    /** A limit for the size of files makes each write of this session's process fail, as a full disk does. */
    private static void forbidWrites(Connection connection) throws SQLException {
        Queries.update(
                connection,
                "COPY (SELECT) TO PROGRAM 'prlimit --fsize=0 --pid=%d && cat'".formatted(process(connection)));
    }

    private static long process(Connection connection) throws SQLException {
        return Queries.one(connection, "SELECT pg_backend_pid()", Queries.NUMBER);
    }

    private List<Long> rows() throws Exception {
        return await(sql.query("SELECT attempt FROM t", Queries.NUMBER));
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
    }
}
