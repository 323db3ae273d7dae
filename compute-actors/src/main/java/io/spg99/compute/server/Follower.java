package io.spg99.compute.server;

import io.spg99.compute.image.ReplicaSnapshot;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.WalProvider;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/**
 * A PostgreSQL server that replays the WAL of a running writer, with its WAL stream and the hold on its snapshot.
 * Candidates, standbys and replicas all follow through this class. A candidate takes no hold, because its generation
 * pins the snapshot. Any thread may call the methods that do not block.
 */
public final class Follower {

    /** A slow or frozen follower must not take the threads that writers need. Each follower uses four at most. */
    public static final Executor THREADS = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("follower-", 1).daemon().factory());

    private final ComputeNode node;
    private final GenerationSpec spec;
    private final OomScore oomScore;
    private final ReplayWaker waker = new ReplayWaker();

    // The start sets these in this order.
    private volatile Optional<ReplicaSnapshot> snapshot = Optional.empty();
    private volatile Optional<WalProvider.Following> wal = Optional.empty();
    private volatile Optional<WriterAddress> listensAt = Optional.empty();
    private volatile Optional<PostgresProcess> process = Optional.empty();

    private volatile Lsn logged = Lsn.ZERO;
    private volatile Optional<WriterAddress> readableAt = Optional.empty();
    private volatile Optional<ServerUsage> usage = Optional.empty();

    public Follower(ComputeNode node, GenerationSpec spec) {
        this.node = node;
        this.spec = spec;
        this.oomScore = new OomScore(spec.databaseId(), spec.profile().need());
    }

    /** Finds the newest snapshot, holds it, and returns its files. Blocks. */
    public StartFiles.Chosen holdSnapshot() throws IOException {
        ReplicaSnapshot chosen = node.files().chooseForReplica(spec, node.clock());
        snapshot = Optional.of(chosen);
        return chosen.first();
    }

    /** The held snapshot may be newer than the known position. It has only WAL that the quorum has. */
    public Recovery includingSnapshot(Recovery known) {
        return snapshot.map(held -> new Recovery(known.history(), Lsn.max(known.end(), held.end()), known.sources()))
                .orElse(known);
    }

    /** Starts streaming the writer's WAL into {@code pg_wal}, from the end of {@code from}. */
    public void stream(Recovery from) {
        WalProvider.Following stream = node.standbyLauncher().follow(spec, from);
        wal = Optional.of(stream);
        stream.onReceived(this::onWalWritten);
        onWalWritten();
    }

    /** Makes the server look for more WAL at once. */
    void onWalWritten() {
        waker.onWal();
    }

    /** Starts the server, whose directory has all WAL up to the end of {@code from}. Blocks. */
    public PostgresProcess launch(Recovery from, int port, Map<String, String> parameters) throws IOException {
        WriterAddress address = node.launcher().address(spec, port);
        listensAt = Optional.of(address);
        PostgresProcess server =
                node.standbyLauncher().launch(spec, from, port, parameters, end -> logged = end, waker);
        process = Optional.of(server);
        server.readable().thenRun(() -> readableAt = Optional.of(address));
        return server;
    }

    /** Is empty until the stream was started. */
    public Optional<WalProvider.Following> wal() {
        return wal;
    }

    public Optional<PostgresProcess> process() {
        return process;
    }

    /** Returns the end of the WAL that has arrived. */
    public Lsn received() {
        return wal.map(WalProvider.Following::received).orElse(Lsn.ZERO);
    }

    /** Returns where the server last found no more WAL. It reads ahead, so it may not have replayed that far. */
    public Lsn logged() {
        return logged;
    }

    /** Is present once the server accepts connections that only read. */
    public Optional<WriterAddress> readableAt() {
        return readableAt;
    }

    /**
     * Returns true if the server has caught up once and still admits no session. PostgreSQL does that until a transaction
     * with more than 64 subtransactions has ended. Only the guard can then tell {@link #replayedWhileRefusing}.
     */
    public boolean refusesSessions() {
        return waker.hasPaused() && readableAt.isEmpty();
    }

    /** Returns the end of the last record that was replayed, unless the server admits sessions by now. Blocks. */
    public Optional<Lsn> replayedWhileRefusing() throws SQLException {
        return FollowerSession.positionInRefusal(listensAt.orElseThrow());
    }

    /** See {@link WalProvider.Following#expect}. */
    public void expect(Lsn end, List<WalSource> sources) {
        wal.ifPresent(stream -> stream.expect(end, sources));
    }

    /** Returns why the stream or the hold has failed for good, if one has. */
    public Optional<String> failure() {
        return wal.flatMap(WalProvider.Following::failure)
                .or(() -> snapshot.filter(ReplicaSnapshot::isLost).map(lost -> "the hold on its snapshot was lost"));
    }

    /** Finds out what the server uses. Blocks. */
    public void measure() {
        usage = process.flatMap(server -> oomScore.follow(server.pid(), ServerUsage.ofTree(server.pid(), usage)));
    }

    public Optional<ServerUsage> usage() {
        return usage;
    }

    /** Renews the hold, if that is due. Blocks. */
    public void renewHold() throws IOException {
        snapshot.orElseThrow().renewIfDue();
    }

    /** Switches to a newer snapshot, if the server has replayed one. Blocks. */
    public void advanceSnapshot(Lsn published, Lsn replayed) throws IOException {
        node.files().advanceReplica(spec, snapshot.orElseThrow(), published, replayed);
    }

    /** Does nothing without a hold. Blocks. */
    public void releaseHold() throws IOException {
        if (snapshot.isPresent()) {
            snapshot.get().release();
        }
    }
}
