package io.spg99.server.system;

import io.spg99.base.socket.FreePort;
import io.spg99.base.socket.PortRange;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresLog;
import io.spg99.postgres.PostgresProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The separate PostgreSQL server that holds the journal and the catalog in a data directory of format 1. It is an
 * ordinary server, and runs only while it is read.
 */
record EarlierJournal(PostgresProcess server, Connection connection) implements AutoCloseable {

    private static final String USER = "spg99";
    private static final Duration START_LIMIT = Duration.ofMinutes(2);
    private static final Duration STOP_LIMIT = Duration.ofSeconds(10);

    /** Blocks until the server accepts connections, which takes longer after a crash. */
    static EarlierJournal open(PostgresBinaries binaries, OsUser user, Path directory, String password)
            throws IOException {
        PostgresProcess.removeRemains(directory);
        // A copied directory may belong to another user.
        user.ownTree(directory);
        Files.deleteIfExists(directory.resolve("postmaster.pid"));
        int port = FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT);
        PostgresProcess server = PostgresProcess.start(new PostgresProcess.Launch(
                binaries,
                user,
                directory,
                Map.of(),
                Map.of(
                        "listen_addresses",
                        "127.0.0.1",
                        "port",
                        String.valueOf(port),
                        "unix_socket_directories",
                        "",
                        "dynamic_shared_memory_type",
                        "mmap",
                        "huge_pages",
                        "off",
                        "wal_level",
                        "minimal",
                        "max_wal_senders",
                        "0"),
                false,
                PostgresLog.platformSink(Map.of("database", "earlier journal"))));
        try {
            server.ready().toCompletableFuture().get(START_LIMIT.toSeconds(), TimeUnit.SECONDS);
            return new EarlierJournal(
                    server,
                    DriverManager.getConnection(
                            "jdbc:postgresql://127.0.0.1:" + port + "/postgres?sslmode=disable&socketTimeout=600",
                            USER,
                            password));
        } catch (ExecutionException | TimeoutException | SQLException | InterruptedException e) {
            server.kill();
            throw new IOException("the old journal's PostgreSQL did not start: " + server.lastError(), e);
        }
    }

    @Override
    public void close() throws SQLException {
        connection.close();
        server.stop(PostgresProcess.Stop.FAST, STOP_LIMIT).toCompletableFuture().join();
    }
}
