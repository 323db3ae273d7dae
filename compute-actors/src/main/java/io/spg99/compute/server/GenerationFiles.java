package io.spg99.compute.server;

import io.spg99.base.thread.Blocking;
import io.spg99.compute.disk.DiskShare;
import io.spg99.compute.image.Estate;
import io.spg99.compute.image.ReplicaSnapshot;
import io.spg99.compute.image.StartFiles;
import io.spg99.compute.limit.DatabaseFiles;
import io.spg99.compute.limit.LimitsLibrary;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.slot.KeeperSlot;
import io.spg99.compute.slot.OlderWal;
import io.spg99.compute.slot.SlotLimits;
import io.spg99.compute.slot.SlotStore;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.WalProvider;
import io.spg99.compute.sql.ManagedConfiguration;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.snapshot.retention.WalHold;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fills a generation's data directory with data files and WAL, and maintains it while the server runs. */
public record GenerationFiles(RunDirectory run, StartFiles images, WalProvider wal, OsUser user, Executor blocking) {

    private static final Logger LOG = LoggerFactory.getLogger(GenerationFiles.class);

    /** Finds and holds the snapshot from which a replica or a standby starts. Blocks. */
    ReplicaSnapshot chooseForReplica(GenerationSpec spec, InstantSource clock) throws IOException {
        return images.chooseForReplica(
                spec.image(), spec.base(), spec.generation(), spec.profile().cacheLimitBytes(), clock);
    }

    /** Lets a replica that has not started yet find the TLI of {@code lineage}. Blocks. */
    public void announceHistory(GenerationSpec spec, Recovery lineage) throws IOException {
        PgControl control = PgControl.read(run.pgdata(spec));
        PgWalDirectory pgWal = walDirectory(spec, asWritten(run, spec, lineage), lineage.end());
        WalHistory.Term newest = pgWal.history().upTo(lineage.end()).last();
        // The snapshot of a restore is on TLI 1, however many generations the database has had.
        if (newest.generation() > control.timeline()) {
            control.writeWithMinimum(run.pgdata(spec), newest);
        }
        pgWal.announceHistory(newest.generation());
    }

    /** Gives a running replica, which has followed {@code known}, the WAL and the TLI of a later generation. Blocks. */
    public void extendHistory(GenerationSpec spec, int known, Lsn received, Recovery later) throws IOException {
        // The segment in which a TLI begins gets a new name, so its file must be written from the beginning.
        Lsn start = received.segmentStart(spec.base().segmentSize());
        Recovery whole = later.with(
                wal.lineageFrom(spec, later, start).precededBy(PgWalDirectory.readHistory(run.pgWal(spec), known)));
        wal.fetch(spec, whole, start, run.pgWal(spec));
        walDirectory(spec, whole, received).announceHistory(known);
    }

    /** Returns {@code recovery} with the lineage that {@link #fetchWal} has given to PostgreSQL. Blocks. */
    static Recovery asWritten(RunDirectory run, GenerationSpec spec, Recovery recovery) throws IOException {
        return recovery.with(PgWalDirectory.readHistory(run.pgWal(spec), recovery.parent()));
    }

    /** Switches a replica to a newer snapshot, if it has replayed one, and writes its status file. Blocks. */
    void advanceReplica(GenerationSpec spec, ReplicaSnapshot snapshot, Lsn published, Lsn replayed) throws IOException {
        snapshot.advance(run.pgdata(spec), published, replayed);
        writeStatus(spec, snapshot.end());
    }

    /** Writes all files but the WAL. Blocks. */
    public void writeDataFiles(GenerationSpec spec, StartFiles.Chosen files) throws IOException {
        files.lay(run.pgdata(spec));
        images.allowBorrowing(run.pgdata(spec), spec.profile().name());
        if (spec.logical()) {
            KeeperSlot.write(run.pgdata(spec), spec.base().start(), user);
        }
    }

    /** Starts loading the shutdown state of the previous writer, if it stopped cleanly there. Does not block. */
    public Prefetch<Estate> prefetchShutdownState(GenerationSpec spec, Recovery recovery) {
        return Prefetch.start(blocking, () -> images.estate(spec.base(), recovery.parent(), recovery.end()));
    }

    /**
     * Writes the WAL up to the end of {@code chosen}, then the files of the shutdown state. Blocks.
     *
     * @param dataFiles completes when {@link #writeDataFiles} has ended
     */
    public void fetchWal(GenerationSpec spec, Recovery chosen, Prefetch<Estate> shutdownState, Future<?> dataFiles)
            throws IOException {
        Path pgdata = run.pgdata(spec);
        Lsn redo = PgControl.read(pgdata).redo();
        // The snapshot is older than the Safekeepers' lineage if a newer one is damaged.
        Recovery recovery = chosen.with(
                wal.lineageFrom(spec, chosen, redo.segmentStart(spec.base().segmentSize())));
        if (redo.isAfter(recovery.end())) {
            throw new IOException(
                    "the data files are newer than the end of the WAL: redo=" + redo + " end=" + recovery.end());
        }
        PgWalDirectory pgWal = walDirectory(spec, recovery, redo);
        if (recovery.end().isBefore(spec.base().end())) {
            throw new IOException("the WAL ends before the base image: end=" + recovery.end() + " image="
                    + spec.base().end());
        }
        // A slot may need all of the first segment, and only whole segments can be added later.
        Lsn from = spec.logical() ? pgWal.start() : PgWalDirectory.needed(redo);
        if (!(shutdownState.isDone() && restoreWal(spec, recovery, shutdownState.result(), from, pgWal.directory()))) {
            wal.fetch(spec, recovery, from, pgWal.directory());
        }
        pgWal.writeHead(from);
        pgWal.prepare();
        if (recovery.targetOf(spec) == recovery.parent()) {
            pgWal.writeHistories(spec.generation());
        } else {
            pgWal.writeHistory();
            pgWal.withTarget(recovery.targetOf(spec)).writeHistory();
        }
        user.ownTree(pgWal.directory());
        Blocking.await(dataFiles);
        images.inherit(shutdownState.result(), pgdata);
        images.foresee(pgWal, redo, pgdata);
    }

    /**
     * Checks that PostgreSQL is on the new generation's TLI and continues its parent at exactly the end of
     * {@code recovery}. The history file proves both: PostgreSQL writes it when it begins a TLI, and no file with
     * that number existed before. Blocks.
     *
     * @throws IOException if the check fails; the server must not be used then
     */
    public void verifyHistory(GenerationSpec spec, Recovery recovery) throws IOException {
        walDirectory(spec, recovery, spec.base().start())
                .withTarget(recovery.targetOf(spec))
                .verifyHistory(spec.generation());
    }

    public Optional<WalHold> walHold(GenerationSpec spec) {
        return wal.slotHold(spec);
    }

    public SlotStore slotStore(GenerationSpec spec, WriterAddress writer, SlotLimits limits, Optional<DiskShare> disk) {
        return new SlotStore(writer, run.pgdata(spec), spec.base().segmentSize(), walHold(spec), limits, disk);
    }

    /** PostgreSQL looks for all older segments under the first TLI of its history file. Blocks. */
    public OlderWal olderWal(GenerationSpec spec, WriterAddress writer, Recovery chosen, Optional<DiskShare> disk)
            throws IOException {
        Recovery recovery = asWritten(run, spec, chosen);
        return new OlderWal(
                writer,
                run.pgdata(spec),
                user,
                spec.base().segmentSize(),
                recovery.history(),
                recovery.end(),
                (from, to, directory) -> {
                    long room = disk.map(DiskShare::roomBytes).orElse(Long.MAX_VALUE);
                    if (to.minus(from) > room) {
                        throw new IOException("the disk has no room for the WAL that a slot needs: bytes="
                                + to.minus(from) + " room=" + room);
                    }
                    wal.fetch(spec, new Recovery(recovery.history(), to, recovery.sources()), from, directory);
                });
    }

    /** Writes the status file that the extension reads, and returns the cache's statistics. Blocks briefly. */
    public ReadThroughFigures writeStatus(GenerationSpec spec, Lsn snapshot) throws IOException {
        Path pgdata = run.pgdata(spec);
        Optional<ReadThroughFigures> cache = images.cache(pgdata);
        AgentStatus status = AgentStatus.of(spec, snapshot, cache);
        images.cacheLimit(pgdata)
                .map(limit -> status.withCacheLimit(limit.bytes()))
                .orElse(status)
                .write(pgdata);
        return cache.orElse(ReadThroughFigures.NONE);
    }

    /** Blocks. */
    public boolean canMakeSnapshots(GenerationSpec spec) {
        return images.canMakeSnapshots(spec.base().timeline());
    }

    /** See {@link StartFiles#needsSnapshotAfter}. */
    public boolean needsSnapshotAfter(GenerationSpec spec, Lsn newest) {
        return images.needsSnapshotAfter(run.pgdata(spec), newest);
    }

    public ReadThroughFigures cacheFigures(GenerationSpec spec) {
        return images.cache(run.pgdata(spec)).orElse(ReadThroughFigures.NONE);
    }

    /** Returns how many of the server's evictions a larger profile could have avoided. */
    public long evictedNearShare(GenerationSpec spec) {
        return images.cacheLimit(run.pgdata(spec))
                .map(StartFiles.CacheLimit::evictedNearShare)
                .orElse(0L);
    }

    /** Returns the bytes that the storage limit counts. Blocks. */
    public long databaseBytes(GenerationSpec spec, int database) throws IOException {
        Path pgdata = run.pgdata(spec);
        return DatabaseFiles.size(pgdata, database, images.absentFiles(pgdata));
    }

    /** Changes the limits of the running server. Blocks briefly. */
    public void writeLimits(GenerationSpec spec, WriteLimits limits) throws IOException {
        LimitsLibrary.write(run.pgdata(spec), limits, user);
    }

    /** Switches the read-through cache to the newest snapshot. After a failure the next call tries again. Blocks. */
    public void advanceSnapshot(GenerationSpec spec, WriterAddress writer, Lsn snapshot) {
        try {
            images.advance(
                    run.pgdata(spec),
                    snapshot,
                    () -> ManagedConfiguration.runningTransactions(
                            writer.socket().orElseThrow()));
        } catch (IOException e) {
            LOG.info(
                    "cannot switch to the newest snapshot, still reading an older one:"
                            + " database={} generation={} reason={}",
                    spec.databaseId(),
                    spec.generation(),
                    e.toString());
        }
    }

    /** Tells the read-through cache that the generation serves. Does not block. */
    public void markServing(GenerationSpec spec) {
        images.serving(run.pgdata(spec));
    }

    /** Stores the list of the generation's hot blocks for its successor. Does not block. */
    public void publishHotBlocks(GenerationSpec spec) {
        images.share(run.pgdata(spec));
    }

    /** Stores the list of all blocks that the writer uses, for its standby. Does not block. */
    public void publishWorkingSet(GenerationSpec spec) {
        images.shareWorkingSet(run.pgdata(spec));
    }

    /** Starts fetching the blocks of that list into a standby's cache. Does not block. */
    public void fetchWorkingSet(GenerationSpec spec) {
        images.fetchWorkingSet(run.pgdata(spec));
    }

    /** Lets a promoted standby pin its snapshot. Does not block. */
    public void pinSnapshot(GenerationSpec spec) {
        images.promoted(run.pgdata(spec));
    }

    /** Starts fetching the hot blocks of the writer that this candidate follows. Does not block. */
    public void prewarmStandby(GenerationSpec spec) {
        images.following(run.pgdata(spec));
    }

    /**
     * Writes the WAL from the shutdown state, if that has all the WAL needed. It has after a clean stop, once a
     * snapshot of the writer's end exists.
     */
    private static boolean restoreWal(
            GenerationSpec spec, Recovery recovery, Estate shutdownState, Lsn from, Path directory) throws IOException {
        try (WalSegmentFiles segments =
                new WalSegmentFiles(directory, recovery.history(), spec.base().segmentSize())) {
            return shutdownState.give(from, recovery.end(), segments);
        }
    }

    private PgWalDirectory walDirectory(GenerationSpec spec, Recovery recovery, Lsn redo) {
        return walDirectory(run, spec, recovery, redo);
    }

    static PgWalDirectory walDirectory(RunDirectory run, GenerationSpec spec, Recovery recovery, Lsn redo) {
        int segmentSize = spec.base().segmentSize();
        Lsn start = redo.segmentStart(segmentSize);
        return new PgWalDirectory(
                run.pgWal(spec),
                spec.base().systemIdentifier(),
                segmentSize,
                recovery.history(),
                start,
                recovery.end());
    }

    /** Returns true if a process of the server waits for the Pageserver or object storage. It does not block. */
    public boolean waitsForBlocks(GenerationSpec spec) {
        return images.waitsForBlocks(run.pgdata(spec));
    }
}
