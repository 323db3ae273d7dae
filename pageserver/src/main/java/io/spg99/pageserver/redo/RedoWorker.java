package io.spg99.pageserver.redo;

import io.spg99.base.file.FileTree;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.pageserver.commit.CommitCollector;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.pageserver.replay.KeptBases;
import io.spg99.pageserver.replay.KeptDirectories;
import io.spg99.pageserver.replay.PhaseTimes;
import io.spg99.pageserver.replay.RedoDirectories;
import io.spg99.pageserver.replay.Replay;
import io.spg99.pageserver.replay.Replayer;
import io.spg99.pageserver.replay.ServerWork;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.ProcessTree;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.snapshot.IndexCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.RecoveryReadAhead;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.build.ManifestFormat;
import io.spg99.snapshot.build.SnapshotBuilder;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.WalBlocks;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import io.spg99.storage.safekeeper.WalSupplier;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the next snapshot of a timeline. Only PostgreSQL interprets the WAL. It starts as a standby over the previous
 * snapshot, with the WAL up to the newest checkpoint record, and shuts down after that record. A checkpoint record is a
 * possible restart point, so PostgreSQL then writes everything that it has changed. The blocks that differ from the
 * previous snapshot become the new layer.
 *
 * <p>All methods block. Several may run at once, for different timelines. An interrupt or a kill at any moment leaves
 * at most some layers without a manifest.
 */
public final class RedoWorker implements SnapshotMaker {

    private static final Logger LOG = LoggerFactory.getLogger(RedoWorker.class);

    private final Replayer replayer;
    private final BaseFiles images;
    private final ObjectStore objects;
    private final TlsIdentity identity;
    private final RedoDirectories directories;
    private final PageserverSettings settings;
    private final Clock clock;
    private final WalUploader uploader;
    private final BooleanSupplier mayPatch;
    private final long keptBytes;
    private final KeptDirectories kept;
    private final SnapshotRetention retention;
    private final SecureRandom random = new SecureRandom();
    private final IndexCache indexes = new IndexCache();
    private final StoredBytes storedBytes = new StoredBytes();

    /** The longer time limit for the next run of each timeline whose last run has timed out. */
    private final Map<TimelineId, Duration> deadlines = new ConcurrentHashMap<>();

    /** Holds the agents that fetch the blocks of the running servers. */
    private final Map<TimelineId, ReadThrough> fetching = new ConcurrentHashMap<>();

    /**
     * Prepares the directory in which redo workers run. Nothing else may use it. Blocks.
     *
     * @param directory made if missing; the PostgreSQL user must be able to reach it. What an earlier run of the
     *     program left there is removed
     * @param identity the certificate for the Safekeepers, which let it read up to the quorum position
     * @param uploader the one that the node also uses between snapshots, so that no segment is uploaded twice
     */
    public static RedoWorker open(
            PostgresBinaries binaries,
            OsUser user,
            BaseFiles images,
            ObjectStore objects,
            TlsIdentity identity,
            ReadThroughLibrary library,
            Path directory,
            PageserverSettings settings,
            Clock clock,
            WalUploader uploader)
            throws IOException {
        Replayer replayer = Replayer.open(binaries, user, images, library, directory, settings);
        return new RedoWorker(replayer, objects, identity, clock, uploader, () -> false, 0);
    }

    private RedoWorker(
            Replayer replayer,
            ObjectStore objects,
            TlsIdentity identity,
            Clock clock,
            WalUploader uploader,
            BooleanSupplier mayPatch,
            long keptBytes) {
        this.replayer = replayer;
        this.images = replayer.images();
        this.objects = objects;
        this.identity = identity;
        this.directories = replayer.directories();
        this.settings = replayer.settings();
        this.clock = clock;
        this.uploader = uploader;
        this.mayPatch = mayPatch;
        this.keptBytes = keptBytes;
        this.kept = new KeptDirectories(directories, keptBytes, KeptDirectories.IDLE_LIMIT, replayer.readers());
        this.retention = new SnapshotRetention(settings.retention(), SnapshotRetention.PARALLEL);
    }

    /**
     * Returns a worker to use instead of this one, which stores scattered changes as patches.
     *
     * @param allowed asked for each snapshot that would have some
     */
    public RedoWorker withPatches(BooleanSupplier allowed) {
        return new RedoWorker(replayer, objects, identity, clock, uploader, allowed, keptBytes);
    }

    /**
     * Returns a worker to use instead of this one, which keeps the files of busy timelines for their next snapshots.
     *
     * @param bytes the limit for all timelines together
     */
    public RedoWorker keepingFiles(long bytes) {
        return new RedoWorker(replayer, objects, identity, clock, uploader, mayPatch, bytes);
    }

    @Override
    public Result advance(RedoJob job) throws IOException {
        TimelineId timeline = job.base().timeline();
        SnapshotStore store = new SnapshotStore(objects, timeline, indexes);
        try {
            Optional<Manifest> known = store.newest();
            Lsn from = endOf(job, known);
            Advanced advanced = from.isBefore(job.end()) ? advance(job, store, known) : new Advanced(known, 0);
            long added = advanced.archivedBytes() + store.addedBytes();
            return new Result(
                    advanced.newest(),
                    storedBytes.add(timeline, store, from, endOf(job, advanced.newest()), added),
                    advanced.newest().map(store::objectsOf).map(store::liveBytes),
                    advanced.cost());
        } catch (IOException | RuntimeException e) {
            // It is not known what the run has stored.
            storedBytes.forget(timeline);
            kept.discard(timeline);
            throw e;
        } finally {
            if (job.ended()) {
                kept.discard(timeline);
            }
        }
    }

    private static Lsn endOf(RedoJob job, Optional<Manifest> snapshot) {
        return snapshot.map(Manifest::end).orElse(job.base().end());
    }

    private record Advanced(Optional<Manifest> newest, long archivedBytes, Optional<SnapshotCost> cost) {

        Advanced(Optional<Manifest> newest, long archivedBytes) {
            this(newest, archivedBytes, Optional.empty());
        }
    }

    /** Archives the new WAL, and makes a snapshot if that WAL has a checkpoint. */
    private Advanced advance(RedoJob asked, SnapshotStore store, Optional<Manifest> newest) throws IOException {
        PhaseTimes times = new PhaseTimes();
        Lsn start = newest.map(Manifest::walStart).orElse(asked.base().start());
        RedoJob job = asked.with(archive(asked).lineage(asked.history(), start, asked.end()));
        Path image = images.files(job.image());
        if (newest.isEmpty()) {
            PostgresDirectory.requireBeginningWith(image, job.base());
        }
        Manifest before =
                newest.isPresent() ? newest.get() : PostgresDirectory.imageManifest(image, job.image(), job.base());
        Path fetched = FileTree.makeOpen(directories.wal(job.base().timeline()));
        try {
            CommitCollector commits = fetch(job, before, fetched);
            // Rule H1: the archive has the WAL up to a manifest's end before the manifest exists.
            WalSupplier wal = new WalSegmentFiles(fetched, job.history(), before.segmentSize()).written();
            uploader.archive(job.base(), job.history(), before.walStart(), job.end(), wal);
            long archived = uploader.takeGrowth(job.base().timeline());
            if (!commits.walker().checkpoints().lastEnd().isAfter(before.end())) {
                return new Advanced(newest, archived);
            }
            Lsn end = commits.walker().checkpoints().lastEnd();
            long walBytes = end.minus(before.end());
            Optional<Map<RelationFile, BitSet>> blocks = walBytes > RecoveryReadAhead.LITTLE_WAL
                    ? Optional.of(changedBlocks(job, before, fetched, end))
                    : Optional.empty();
            boolean scattered = blocks.isPresent()
                    && SnapshotCost.isScattered(walBytes, blocks.get().values());
            boolean patches = scattered && mayPatch.getAsBoolean();
            SnapshotReader reader = new SnapshotReader(store, before, image);
            times.ended("wal");
            Manifest result;
            Map<RelationFile, BitSet> wanted = blocks.orElse(Map.of());
            try (KeptDirectories.Lease lease = kept.take(before);
                    KeptBases.Use bases = lease.directory()
                            .openBases(before, patches && !job.ended() ? wanted : Map.of(), lease.room());
                    Replay replay = new Replay(replayer, reader, image)) {
                replay.layFiles(job.base(), bases);
                Map<RelationFile, BitSet> missing = replay.reuse(lease.directory(), wanted, threads(job));
                if (blocks.isPresent()) {
                    replay.readAhead(missing);
                }
                if (scattered || !lease.directory().isEmpty()) {
                    replay.discardLater();
                }
                times.ended("files");
                SnapshotBuilder.Target target = redo(job, before, replay, commits.walker(), fetched, patches);
                times.ended("replay");
                Manifest made = replay.storeChanges(store, target, lease.directory());
                times.ended("store");
                if (publish(store, before, made, commits) && !job.ended()) {
                    keep(lease, room -> replay.leave(lease.directory(), made, wanted, room, threads(job)), made);
                }
                result = made;
            }
            times.ended("publish");
            log(before, result, times);
            return new Advanced(
                    Optional.of(result),
                    archived,
                    blocks.map(changed -> SnapshotCost.of(walBytes, changed.values(), store.addedBytes())));
        } finally {
            FileTree.delete(fetched);
        }
    }

    private static Map<RelationFile, BitSet> changedBlocks(RedoJob job, Manifest before, Path fetched, Lsn end)
            throws IOException {
        PgWalDirectory wal = new PgWalDirectory(
                fetched, before.systemIdentifier(), before.segmentSize(), job.history(), before.walStart(), end);
        return WalBlocks.read(wal, before.redo());
    }

    /** Runs the server to the last checkpoint, and returns the state in which that leaves the directory. */
    private SnapshotBuilder.Target redo(
            RedoJob job, Manifest before, Replay replay, WalRecordWalker records, Path fetched, boolean patches)
            throws IOException {
        Lsn end = records.checkpoints().lastEnd();
        WalHistory history = replay.takeWal(fetched, job.history(), end).history();
        run(job.base(), replay, records.checkpoints().last());
        PgControl control = PgControl.read(replay.pgdata());
        if (!control.isShutDownInRecovery()
                || !control.checkpoint().equals(records.checkpoints().last())
                || control.systemIdentifier() != before.systemIdentifier()) {
            throw new IOException(
                    "redo did not end at its target: timeline=" + job.base().timeline() + " target="
                            + records.checkpoints().last() + " actual=" + control.checkpoint());
        }
        // A repair relies on the same WAL giving the same layers.
        control.writeReproducibly(replay.pgdata(), PgControl.read(images.files(job.image())));
        return new SnapshotBuilder.Target(
                history.last().generation(),
                control.redo(),
                end,
                clock,
                random.nextLong(),
                patches ? ManifestFormat.WITH_PATCHES : ManifestFormat.VERSION_2_IF_LARGE,
                true,
                threads(job));
    }

    private static int threads(RedoJob job) {
        return SnapshotBuilder.threads(!job.mayWait());
    }

    /** Returns false if another Pageserver has published the same snapshot. */
    private static boolean publish(SnapshotStore store, Manifest before, Manifest manifest, CommitCollector commits)
            throws IOException {
        CommitCollector.Collected collected = commits.atCheckpoint();
        new CommitSummaries(store).put(SnapshotStore.name(manifest), collected.summary(), collected.notable());
        boolean published = store.publish(manifest, before);
        if (!published) {
            LOG.info("timeline={} snapshot={} exists already", manifest.timeline(), manifest.end());
        }
        return published;
    }

    private static void log(Manifest before, Manifest manifest, PhaseTimes times) {
        LOG.info(
                "timeline={} snapshot {} -> {}: generation={} files={} bytes={} layers={} manifestVersion={} took {}",
                manifest.timeline(),
                before.end(),
                manifest.end(),
                manifest.generation(),
                manifest.files().size(),
                manifest.size(),
                manifest.layers().size(),
                manifest.version(),
                times);
    }

    /** The snapshot is published, so a failure here only makes the next one slower. */
    private static void keep(KeptDirectories.Lease lease, KeptDirectories.Filler filler, Manifest made) {
        try {
            lease.keep(filler);
        } catch (IOException e) {
            LOG.info("no files are kept for the next snapshot: timeline={} reason={}", made.timeline(), e.toString());
        }
    }

    /** Makes the timeline's next snapshot fetch all its blocks, as after a repair, or when kept ones would hide damage. */
    public void discardKeptFiles(TimelineId timeline) {
        kept.discard(timeline);
    }

    @Override
    public boolean collect(TimelineId timeline) throws IOException {
        SnapshotRetention.Collected collected =
                storedBytes.thin(timeline, objects, store -> retention.thin(store, clock.millis()));
        if (!collected.deleted().isEmpty()) {
            LOG.info("timeline={} objects deleted that no snapshot needs: {}", timeline, collected.deleted());
        }
        return collected.more();
    }

    @Override
    public Duration serverCpu(TimelineId timeline) {
        return ProcessTree.cpuOfServerIn(directories.pgdata(timeline));
    }

    @Override
    public long fetchedBlocks(TimelineId timeline) {
        ReadThrough agent = fetching.get(timeline);
        return agent == null ? 0 : agent.recentFigures().fetchedBlocks();
    }

    /** Makes the next snapshot count the timeline's objects again, because somebody else has deleted some. */
    public void forgetStoredBytes(TimelineId timeline) {
        storedBytes.forget(timeline);
    }

    @Override
    public void forget(TimelineId timeline) {
        uploader.forget(timeline);
        deadlines.remove(timeline);
        kept.discard(timeline);
        indexes.forget(timeline);
        storedBytes.forget(timeline);
    }

    private WalArchive archive(RedoJob job) {
        return new WalArchive(objects, job.base().timeline(), job.base().segmentSize());
    }

    /** Fetches the WAL from the redo point on, and looks for checkpoints and commits in its new part. */
    private CommitCollector fetch(RedoJob job, Manifest before, Path pgWal) throws IOException {
        TimelineBase base = job.base();
        CommitSummary summary = new CommitSummaries(objects, base.timeline()).of(before);
        CommitCollector commits = new CommitCollector(base, job.history(), before.end(), summary);
        WalFetch fetch = new WalFetch(base.timeline(), identity, "pageserver");
        try (WalSegmentFiles files = new WalSegmentFiles(pgWal, job.history(), before.segmentSize())) {
            archive(job).fetch(fetch, job.sources(), job.history(), before.walStart(), job.end(), (at, bytes) -> {
                commits.walker().accept(at, bytes);
                files.accept(at, bytes);
            });
        }
        return commits;
    }

    private void run(TimelineBase base, Replay replay, Lsn target) throws IOException {
        Duration deadline = deadlines.getOrDefault(base.timeline(), settings.redoDeadline());
        String ownSettings = """
                # PostgreSQL insists on one. It is in the data directory; who is not its user cannot get there.
                unix_socket_directories = '.'
                recovery_target_lsn = '%s'
                recovery_target_inclusive = on
                recovery_target_action = shutdown
                """.formatted(target);
        replay.configure(ServerWork.REDO, ownSettings, "local all all reject\n", "");
        PostgresProcess server = replay.start(line -> {});
        try {
            fetching.put(base.timeline(), replay.files().through());
            server.exit().toCompletableFuture().get(deadline.toMillis(), TimeUnit.MILLISECONDS);
            deadlines.remove(base.timeline());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while redo ran: timeline=" + base.timeline(), e);
        } catch (ExecutionException | CancellationException e) {
            throw new IOException("redo cannot be followed: timeline=" + base.timeline(), e);
        } catch (TimeoutException e) {
            deadlines.put(base.timeline(), deadline.multipliedBy(2));
            throw new IOException(
                    "redo did not end in time, is given twice that now: timeline=" + base.timeline() + " deadline="
                            + deadline + " log=" + server.lastError(),
                    e);
        } finally {
            fetching.remove(base.timeline());
            server.kill();
        }
        List<String> lines = server.lastLines();
        if (lines.stream().anyMatch(line -> line.contains("FATAL:  ") || line.contains("PANIC:  "))) {
            throw new IOException("redo failed: timeline=" + base.timeline() + " log=" + server.lastError());
        }
    }
}
