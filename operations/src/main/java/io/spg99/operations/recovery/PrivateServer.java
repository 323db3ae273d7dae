package io.spg99.operations.recovery;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresLog;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.confinement.AllowedPaths;
import io.spg99.postgres.confinement.SocketLogin;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs PostgreSQL on a throw-away copy of a sealed timeline. Its only socket is in a private directory. */
final class PrivateServer {

    private static final Duration LIMIT = Duration.ofMinutes(5);

    @FunctionalInterface
    interface Reader<T> {
        T read(Connection connection) throws IOException, SQLException;
    }

    private PrivateServer() {}

    /** Blocks. Nothing is left of the server afterwards. */
    static <T> T read(
            RecoveryWorkspace workspace, ObjectStore objects, Sealed sealed, String database, Reader<T> reader)
            throws IOException {
        OsUser user = workspace.user();
        Path pgdata = workspace.newName();
        Path sockets = user.createShortPrivateDirectory();
        try {
            layFiles(workspace, objects, sealed, pgdata);
            PostgresBinaries programs =
                    workspace.images().programs(sealed.image()).orElse(workspace.binaries());
            configure(user, pgdata, settings(sockets) + programs.major().settings());
            SocketLogin.writeSecret(sockets, user);
            PostgresProcess.Launch launch = new PostgresProcess.Launch(
                    programs,
                    user,
                    pgdata,
                    Map.of(),
                    Map.of(
                            "shared_preload_libraries",
                            '"' + SocketLogin.library(programs).toString() + '"'),
                    false,
                    PostgresLog.platformSink(Map.of("database", "recovered " + database)));
            PostgresProcess server =
                    PostgresProcess.start(workspace.confinement().apply(launch, AllowedPaths.NONE.writing(sockets)));
            try {
                awaitReady(server);
                try (Connection connection = AgentSession.open(
                        sockets.resolve(".s.PGSQL.5432"), database, "-c default_transaction_read_only=on", LIMIT)) {
                    return reader.read(connection);
                }
            } catch (SQLException e) {
                throw new IOException("cannot read the recovered database " + database + ": " + e.getMessage(), e);
            } finally {
                server.kill();
                PostgresProcess.removeRemains(pgdata);
            }
        } finally {
            FileTree.delete(sockets);
            FileTree.delete(pgdata);
        }
    }

    private static void layFiles(RecoveryWorkspace workspace, ObjectStore objects, Sealed sealed, Path pgdata)
            throws IOException {
        TimelineBase base = sealed.base();
        Path image = workspace.images().files(sealed.image());
        SnapshotStore store = new SnapshotStore(objects, base.timeline());
        workspace.images().layOut(sealed.image(), pgdata);
        new PostgresDirectory(pgdata)
                .hydrate(
                        new SnapshotReader(store, store.newest().orElseThrow(), image),
                        new PostgresDirectory(image).content(),
                        workspace.user());
        Path pgWal = pgdata.resolve("pg_wal");
        try (WalSegmentFiles files = new WalSegmentFiles(pgWal, base.history(), base.segmentSize())) {
            files.accept(base.start(), ByteBuffer.wrap(base.firstWal()));
        }
        new PgWalDirectory(pgWal, base.systemIdentifier(), base.segmentSize(), base.history(), base.start(), base.end())
                .prepare();
        workspace.user().ownTree(pgWal);
    }

    private static void configure(OsUser user, Path pgdata, String settings) throws IOException {
        Map<String, String> files = Map.of(
                "postgresql.conf",
                settings,
                "postgresql.auto.conf",
                "",
                "pg_hba.conf",
                "local all " + AgentSession.SUPERUSER + " trust\n",
                "pg_ident.conf",
                "");
        for (Map.Entry<String, String> file : files.entrySet()) {
            user.writePrivate(pgdata.resolve(file.getKey()), file.getValue().getBytes(StandardCharsets.UTF_8));
        }
    }

    private static String settings(Path sockets) {
        return """
                listen_addresses = ''
                unix_socket_directories = '%s'
                port = 5432
                huge_pages = off
                dynamic_shared_memory_type = mmap
                shared_buffers = 16MB
                max_connections = 10
                max_wal_senders = 0
                max_worker_processes = 0
                max_logical_replication_workers = 0
                max_replication_slots = 24
                autovacuum = off
                fsync = off
                lc_messages = 'C'
                """.formatted(sockets);
    }

    private static void awaitReady(PostgresProcess server) throws IOException {
        try {
            server.ready().toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("PostgreSQL did not start on the recovered files: " + server.lastError(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while PostgreSQL started");
        }
    }
}
