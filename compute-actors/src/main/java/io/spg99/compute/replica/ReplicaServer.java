package io.spg99.compute.replica;

import io.spg99.base.thread.Blocking;
import io.spg99.compute.capacity.MemoryCharge;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.MemoryRelief;
import io.spg99.compute.capacity.NoRoomException;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.disk.DiskShare;
import io.spg99.compute.image.Estate;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.Follower;
import io.spg99.compute.server.GenerationCleanup;
import io.spg99.compute.server.GenerationFiles;
import io.spg99.compute.server.Prefetch;
import io.spg99.compute.server.ServerUsage;
import io.spg99.compute.slot.SlotLibrary;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.WalProvider;
import io.spg99.postgres.LogNames;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The PostgreSQL server of a read replica, with its files and its WAL stream. It is a {@link Follower},
 * but this class cannot promote it. Any thread may call the methods that do not block.
 */
public final class ReplicaServer {

    private final ComputeNode node;
    private final MemoryCharge charge;
    private final GenerationSpec spec;
    private final Follower follower;

    /** The last generation whose WAL the server gets. */
    private volatile int followed;

    /** @param writer the generation that is running */
    public ReplicaServer(ComputeNode node, String id, GenerationSpec writer) {
        this.node = node;
        this.followed = writer.generation();
        this.spec = specOf(id, writer);
        LogNames.put(spec.databaseId(), writer.tenant(), writer.databaseName());
        this.follower = new Follower(node, spec);
        this.charge = node.memory()
                .request(
                        Optional.of(spec.roleName()),
                        spec.profile().need(),
                        Urgency.GROWTH,
                        node.clock().instant());
    }

    /** @param id an {@code r}, followed by digits and small letters */
    static GenerationSpec specOf(String id, GenerationSpec writer) {
        // A replica has no number of its own, so this name keeps its directory and its cgroup apart from the writer's.
        String name = writer.databaseId() + "-" + id;
        return new GenerationSpec(
                        name,
                        writer.databaseName(),
                        writer.roleName(),
                        writer.image(),
                        writer.base(),
                        writer.generation(),
                        writer.configured(),
                        writer.profile(),
                        OptionalInt.of(writer.generation()),
                        0,
                        Optional.empty(),
                        writer.previous(),
                        writer.tenant(),
                        false,
                        WriteLimits.NONE,
                        Optional.empty(),
                        List.of(),
                        false,
                        false)
                .withLibraries(writer.libraries())
                .withIsolation(writer.isolated());
    }

    /** Starts the server, and blocks until it accepts connections. It may still have WAL to replay then. */
    public WriterAddress start(Recovery known, Duration maxStandbyDelay) throws IOException {
        awaitRoom();
        GenerationFiles files = node.files();
        StartFiles.Chosen chosen = follower.holdSnapshot();
        int port =
                node.provisioner().provision(spec, node::freePort, () -> chosen).port();
        files.writeDataFiles(spec, chosen);

        Recovery from = follower.includingSnapshot(known);
        files.fetchWal(
                spec, from, Prefetch.start(Runnable::run, () -> Estate.NONE), CompletableFuture.completedFuture(true));
        files.announceHistory(spec, from);
        follower.stream(from);

        Map<String, String> parameters = new HashMap<>();
        parameters.put("recovery_target_timeline", "latest");
        parameters.put("max_standby_archive_delay", maxStandbyDelay.toMillis() + "ms");
        // A statement can wait for a lock of the writer while replay waits for that statement. PostgreSQL
        // does not detect this deadlock.
        parameters.put("lock_timeout", "5s");
        // A hot standby needs as many as any writer whose WAL it replays.
        parameters.put("max_wal_senders", Integer.toString(SlotLibrary.WAL_SENDERS));
        // Nothing advances the Safekeepers' slot here, so it would keep all WAL.
        parameters.put("max_slot_wal_keep_size", "0");
        parameters.put("wal_keep_size", "0");
        PostgresProcess started = follower.launch(from, port, parameters);
        Blocking.await(started.readable().toCompletableFuture());
        files.markServing(spec);
        return node.launcher().address(spec, port);
    }

    /** Read sessions wait meanwhile, and use the writer if there is no room. */
    private void awaitRoom() throws IOException {
        try {
            charge.admission().get(MemoryLedger.FREEING_TIME.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the replica was stopped while it waited for memory");
        } catch (ExecutionException | TimeoutException e) {
            throw new NoRoomException(node.memory().whyNoRoom(spec.profile().need()), e);
        }
    }

    /** See {@link Follower#refusesSessions}. {@link #start} has not returned then, but the server counts as started. */
    public boolean refusesSessions() {
        return follower.refusesSessions();
    }

    /** See {@link Follower#replayedWhileRefusing}. Blocks. */
    public Optional<Lsn> replayedWhileRefusing() throws SQLException {
        return follower.replayedWhileRefusing();
    }

    /** Lets a full node ask for this server's memory, once {@link #lastUsed} has got a time. */
    public void offerMemory(MemoryRelief relief) {
        charge.serves(relief);
        lastUsed(Optional.empty());
    }

    /** Changes the time of an offer. */
    public void lastUsed(Optional<Instant> when) {
        charge.lastUsed(when);
    }

    /** Tells the node how much memory a started server uses. Blocks. */
    public void measure() {
        follower.measure();
        follower.usage().map(ServerUsage::memory).ifPresent(charge::measured);
    }

    /** Returns why the node lets the server use less than it wants. */
    public Optional<String> heldBack() {
        return node.diskShare(spec)
                .filter(DiskShare::isHeldBack)
                .map(share -> "its sorts wait or fail, because its node's disk is nearly full")
                .or(() -> node.cpu().heldBack(node.files().run().pgdata(spec)))
                .map(reason -> "on a read replica, " + reason);
    }

    /** Returns the end of the WAL that has arrived. */
    public Lsn received() {
        return follower.received();
    }

    /** See {@link WalProvider.Following#expect}. */
    public void expect(Lsn end, List<WalSource> sources) {
        follower.expect(end, sources);
    }

    /** Continues with the WAL of a later generation. Does nothing if the server follows that one already. Blocks. */
    public void follow(Recovery later) throws IOException {
        if (later.parent() > followed) {
            Lsn received = follower.wal().orElseThrow().stop();
            node.files().extendHistory(spec, followed, received, later);
            followed = later.parent();
            follower.stream(later);
        }
    }

    /** Returns why the replica cannot go on, if that is so. */
    public Optional<String> failure() {
        // The log is complete only when the exit is.
        return follower.process()
                .filter(PostgresProcess::hasExited)
                .map(server -> "PostgreSQL exited unexpectedly: cause=" + server.causeOfExit())
                .or(follower::failure);
    }

    /** Renews the hold of a started server, if that is due. Blocks. */
    public void renewHold() throws IOException {
        follower.renewHold();
    }

    /** Switches a started server to a newer snapshot, if it has replayed one. Blocks. */
    public void advanceSnapshot(Lsn published, Lsn replayed) throws IOException {
        follower.advanceSnapshot(published, replayed);
    }

    /** Removes and returns the next lines for the tenant's log. */
    public List<LogLine> takeLog() {
        return node.logs().take(spec);
    }

    /** Kills the server. A replica has nothing to save. */
    public void kill() {
        follower.process().ifPresent(PostgresProcess::kill);
    }

    /** Removes the processes, the files and the hold. No other blocking method may be running. Blocks. */
    public void remove() throws IOException {
        kill();
        charge.release();
        try {
            follower.wal().ifPresent(WalProvider.Following::stop);
        } finally {
            node.cleanup().remove(spec, GenerationCleanup.Saved.NOTHING, true);
        }
        follower.releaseHold();
    }
}
