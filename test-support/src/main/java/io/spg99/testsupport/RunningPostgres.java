package io.spg99.testsupport;

import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;

import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A server that {@link TestServers} has started. The methods that end it wait for its end. */
public final class RunningPostgres {

    private final Queue<String> log = new ConcurrentLinkedQueue<>();
    private final Path pgdata;
    private final int port;
    private final PostgresProcess process;

    RunningPostgres(
            PostgresBinaries binaries,
            OsUser user,
            Path pgdata,
            Map<String, String> environment,
            Map<String, String> settings)
            throws IOException {
        this.pgdata = pgdata;
        port = Integer.parseInt(settings.getOrDefault("port", "5432"));
        process = PostgresProcess.start(
                new PostgresProcess.Launch(binaries, user, pgdata, environment, settings, false, log::add));
    }

    void awaitReady(boolean standby) throws IOException {
        await(standby ? process.readable() : process.ready(), "start");
    }

    boolean portWasTaken() {
        return process.portWasTaken();
    }

    public Path pgdata() {
        return pgdata;
    }

    public int port() {
        return port;
    }

    public String jdbcUrl(String database) {
        return "jdbc:postgresql://127.0.0.1:" + port + "/" + database;
    }

    /** All that the server has logged so far. */
    public String log() {
        return String.join("\n", log);
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** A fast shutdown that hangs fails the test before it would be turned into an immediate one. */
    public void stop(PostgresProcess.Stop how) throws IOException {
        await(process.stop(how, HANG.multipliedBy(2)), "stop");
    }

    /** Kills the postmaster. Its children end when they notice. */
    public void kill() throws IOException {
        process.kill();
        await(process.exit(), "end");
    }

    private void await(CompletionStage<?> event, String verb) throws IOException {
        try {
            event.toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for PostgreSQL to " + verb, e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("PostgreSQL did not " + verb + ":\n" + String.join("\n", process.lastLines()), e);
        }
    }
}
