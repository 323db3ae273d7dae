package io.spg99.pageserver.seal;

import io.spg99.pageserver.prepare.PreparationRun;
import io.spg99.pageserver.replay.PrivateServerConfig;
import io.spg99.pageserver.replay.Replay;
import io.spg99.pageserver.replay.ServerWork;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.confinement.AllowedPaths;
import io.spg99.postgres.confinement.SocketLogin;
import io.spg99.storage.agent.AgentSession;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The server of a seal: it replays to the cut, is promoted, and shuts down cleanly. Only this program
 * can log in, with the secret of a socket in a private directory. All methods block.
 */
record Promotion(Replay replay, PostgresProcess server, Path sockets, Duration deadline) {

    /** PostgreSQL logs this after it has removed old requests for a promotion. */
    private static final String STANDBY = "entering standby mode";

    /**
     * Returns when the server has replayed exactly {@code wal} and accepts connections.
     *
     * @param deadline for the replay, and again for the shutdown
     * @param libraries further ones for {@code shared_preload_libraries}; a preparation has a list of its own
     * @param preparation if present, the server has its limits, and admits other roles than the superuser
     */
    static Promotion start(
            Replay replay,
            ServerWork work,
            PgWalDirectory wal,
            Path sockets,
            Duration deadline,
            List<String> libraries,
            Optional<PreparationRun> preparation)
            throws IOException {
        String settings = """
                unix_socket_directories = '%s'
                shared_preload_libraries = '%s'
                port = 5432
                # It would evaluate the tenant's index expressions, and change blocks that the new timeline can share.
                autovacuum = off
                max_worker_processes = 0
                checkpoint_completion_target = 0
                wal_init_zero = off
                log_min_error_statement = panic
                """.formatted(
                        PrivateServerConfig.listItem(sockets.toString()),
                        PrivateServerConfig.preloaded(replay.programs(), libraries));
        String roles = AgentSession.SUPERUSER;
        Map<String, String> environment = replay.files().environment();
        if (preparation.isPresent()) {
            roles = "all";
            settings += preparation.get().settings();
            environment = preparation.get().environment(environment, replay.pgdata());
        }
        replay.configure(
                work,
                settings,
                "local all " + roles + " " + SocketLogin.method(replay.user()) + "\n",
                "local \"" + OsUser.own() + "\" " + roles + "\n");
        SocketLogin.writeSecret(sockets, replay.user());
        CompletableFuture<Void> standby = new CompletableFuture<>();
        PostgresProcess server = replay.start(environment, AllowedPaths.NONE.writing(sockets), line -> {
            if (line.endsWith(STANDBY)) {
                standby.complete(null);
            }
        });
        Promotion promotion = new Promotion(replay, server, sockets, deadline);
        promotion.await("start", standby.runAfterEither(server.ready(), () -> {}));
        server.promote();
        promotion.await("replay", server.ready());
        // A standby takes a record that it cannot read for the end of the WAL.
        wal.verifyHistory(wal.history().last().generation() + 1);
        return promotion;
    }

    Path socket() {
        return sockets.resolve(PrivateServerConfig.SOCKET);
    }

    void prepare(PreparationRun preparation) throws IOException {
        try (SealThreads threads = new SealThreads()) {
            preparation.run(server.pid(), socket(), replay.pgdata(), threads);
        }
    }

    void shutDown() throws IOException {
        await("shutdown", server.stop(PostgresProcess.Stop.FAST, deadline));
        if (!PgControl.read(replay.pgdata()).isShutDown()) {
            throw new IOException("the server of a seal did not shut down cleanly: log=" + server.lastError());
        }
    }

    private void await(String step, CompletionStage<?> done) throws IOException {
        try {
            done.toCompletableFuture().get(deadline.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the seal was interrupted: step=" + step);
        } catch (ExecutionException e) {
            throw new IOException("the server of a seal failed: step=" + step + " log=" + server.lastError(), e);
        } catch (TimeoutException e) {
            throw new IOException(
                    "the server of a seal took too long: step=" + step + " deadline=" + deadline + " log="
                            + server.lastError(),
                    e);
        }
    }
}
