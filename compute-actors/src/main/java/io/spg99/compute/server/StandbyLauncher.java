package io.spg99.compute.server;

import io.spg99.compute.slot.SlotLibrary;
import io.spg99.compute.spec.ComputeSettings;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.WalProvider;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Starts the standby of a candidate or a replica, feeds it the writer's WAL, and promotes a candidate's. */
public record StandbyLauncher(
        PostgresLauncher launcher,
        WalProvider wal,
        OsUser user,
        RunDirectory run,
        ServerLogs logs,
        ComputeSettings settings) {

    /** PostgreSQL's startup process logs one of these, once for each position, when no valid record follows. */
    private static final Pattern END_OF_WAL = Pattern.compile(
            "LOG:  (?:invalid (?:record length|magic number|resource manager ID|info bits|contrecord length)|"
                    + "unexpected pageaddr|record with incorrect prev-link|incorrect resource manager data checksum|"
                    + "there is no contrecord flag|contrecord is requested).*?(?:at |LSN )([0-9A-F]+/[0-9A-F]+)");

    /** How often the standby checks for more WAL by itself. That only makes up for a failure of {@link ReplayWaker}. */
    private static final Duration WAL_POLL = Duration.ofSeconds(1);

    /**
     * How long a takeover waits for the standby to log that it has replayed everything. The wait needs a limit because
     * the standby never logs some positions at the end of a page.
     */
    private static final Duration REPLAY_WAIT = Duration.ofMillis(100);

    /** Starts streaming the writer's WAL into {@code pg_wal}, from the end of {@code recovery}. */
    WalProvider.Following follow(GenerationSpec spec, Recovery recovery) {
        return wal.follow(spec, recovery, run.pgWal(spec));
    }

    /**
     * Starts PostgreSQL as a standby that replays what arrives in its {@code pg_wal}. Blocks.
     *
     * @param more     further configuration parameters
     * @param replayed receives the position each time the standby reaches the end of the available WAL
     */
    PostgresProcess launch(
            GenerationSpec spec,
            Recovery recovery,
            int port,
            Map<String, String> more,
            Consumer<Lsn> replayed,
            ReplayWaker waker)
            throws IOException {
        Map<String, String> parameters = launcher.parameters(spec, recovery, port);
        parameters.putAll(more);
        parameters.put("wal_retrieve_retry_interval", WAL_POLL.toMillis() + "ms");
        if (spec.failures() == 0 || spec.standby()) {
            // Gateways connect to a hot standby ahead of the handoff, so that clients need not wait for that.
            // The agent of a database's standby asks it how far it has replayed.
            // A hot standby must allow as many connections as any writer before it.
            parameters.put("hot_standby", "on");
            addEarlierGenerations(spec, recovery);
            parameters.put("max_connections", Integer.toString(settings.mostConnections()));
            if (GenerationSpec.isLogical(spec.configured())
                    || PgControl.read(run.pgdata(spec)).maxWalSenders() == SlotLibrary.WAL_SENDERS) {
                parameters.put("max_wal_senders", Integer.toString(SlotLibrary.WAL_SENDERS));
            }
        }
        Consumer<String> log = logs.sink(spec);
        PostgresProcess server = launcher.launchUnheld(spec, parameters, line -> {
            if (!waker.onLine(line)) {
                endOfWal(line).ifPresentOrElse(replayed, () -> log.accept(line));
            }
        });
        launcher.applyLimits(spec, server);
        waker.onLaunched(server::wakeRecovery);
        return server;
    }

    private void addEarlierGenerations(GenerationSpec spec, Recovery recovery) throws IOException {
        PgControl control = PgControl.read(run.pgdata(spec));
        GenerationFiles.walDirectory(run, spec, GenerationFiles.asWritten(run, spec, recovery), control.redo())
                .addEarlierGenerations(control.timeline());
    }

    /** The position in a log line that reports the end of the WAL; empty for any other line. */
    static Optional<Lsn> endOfWal(String line) {
        Matcher found = END_OF_WAL.matcher(line);
        return found.find() ? Optional.of(Lsn.parse(found.group(1))) : Optional.empty();
    }

    /**
     * Fetches the rest of the WAL, waits until the standby has replayed it, and promotes the standby. Blocks.
     *
     * @param followed where the standby began to follow
     * @param recovery where the old writer's WAL ends
     * @param hasAll   whether the standby has read all WAL up to that end
     * @throws IOException if the standby has followed another writer, or the rest of the WAL is unavailable
     */
    public void takeOver(
            GenerationSpec spec,
            Recovery followed,
            Recovery recovery,
            Follower follower,
            BooleanSupplier hasAll,
            PostgresProcess server)
            throws IOException, InterruptedException {
        if (recovery.parent() != followed.parent()) {
            throw new IOException("the candidate has followed another writer: expected=" + recovery.parent()
                    + " actual=" + followed.parent());
        }
        Lsn received = follower.wal().orElseThrow().stop();
        if (received.isAfter(recovery.end())) {
            throw new IOException(
                    "the candidate has WAL beyond the end: end=" + recovery.end() + " actual=" + received);
        }
        if (received.isBefore(recovery.end())) {
            Path pgWal = run.pgWal(spec);
            wal.fetch(spec, recovery, received, pgWal);
            user.ownTree(pgWal);
            follower.onWalWritten();
        }
        // A promoted standby ends recovery where it finds no more WAL. If it were promoted too early, it could miss
        // WAL that arrived just after its last check. A database's standby can have a backlog, and its owner
        // limits this wait by its progress.
        long limit = System.nanoTime() + REPLAY_WAIT.toNanos();
        while (!hasAll.getAsBoolean() && (spec.standby() || System.nanoTime() < limit)) {
            TimeUnit.MILLISECONDS.sleep(1);
        }
        server.promote();
    }
}
