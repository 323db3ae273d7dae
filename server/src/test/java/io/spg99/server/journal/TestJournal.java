package io.spg99.server.journal;

import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;

import io.spg99.base.file.FileTree;
import io.spg99.base.socket.FreePort;
import io.spg99.base.socket.PortRange;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresLog;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** An ordinary PostgreSQL with the journal's tables, which dies and comes back when a test wants it. */
public final class TestJournal implements AutoCloseable {

    public static final String USER = "spg99";

    private final Path directory;
    private final PostgresProcess.Launch launch;
    private final int port;
    private PostgresProcess server;

    public TestJournal() throws IOException, SQLException {
        directory = Files.setPosixFilePermissions(
                Files.createTempDirectory("spg99-journal"), PosixFilePermissions.fromString("rwx--x--x"));
        OsUser user = OsUser.forPostgres();
        PostgresBinaries binaries = PostgresBinaries.unpack(directory.resolve("binaries"));
        Path data = user.createPrivateDirectory(directory.resolve("journal"));
        Programs.run(
                user.command(List.of(
                        binaries.program("initdb").toString(),
                        "--pgdata=" + data,
                        "--username=" + USER,
                        "--auth=trust")),
                PostgresProcess.environment(),
                "",
                HANG);
        port = FreePort.on(InetAddress.getLoopbackAddress(), PortRange.DEFAULT);
        launch = new PostgresProcess.Launch(
                binaries,
                user,
                data,
                Map.of(),
                Map.of("listen_addresses", "127.0.0.1", "port", String.valueOf(port), "unix_socket_directories", ""),
                false,
                PostgresLog.platformSink(Map.of("database", "journal")));
        server = start();
        try (Connection connection = DriverManager.getConnection(url(), USER, "")) {
            JournalSchema.create(connection);
        }
    }

    private PostgresProcess start() throws IOException {
        PostgresProcess started = PostgresProcess.start(launch);
        started.ready()
                .toCompletableFuture()
                .orTimeout(HANG_SECONDS, TimeUnit.SECONDS)
                .join();
        return started;
    }

    public String url() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?sslmode=disable";
    }

    void kill() {
        server.kill();
        server.exit().toCompletableFuture().join();
    }

    void comeBack() throws IOException {
        PostgresProcess.removeRemains(launch.dataDirectory());
        Files.deleteIfExists(launch.dataDirectory().resolve("postmaster.pid"));
        server = start();
    }

    @Override
    public void close() throws IOException {
        kill();
        FileTree.delete(directory);
    }
}
