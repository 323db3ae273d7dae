package io.spg99.pageserver.replay;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresLog;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.confinement.AllowedPaths;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.RecoveryReadAhead;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.build.BlockObserver;
import io.spg99.snapshot.build.SnapshotBuilder;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of PostgreSQL as a standby over a snapshot, for redo or for a seal. Call the methods in the order in which
 * they are declared. They block. Closing leaves no process and no file.
 */
public final class Replay implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Replay.class);

    /** The blocks of each catalog that are fetched ahead. */
    private static final int CATALOG_BLOCKS = 16;

    private final Replayer shared;
    private final PostgresBinaries programs;
    private final SnapshotReader reader;
    private final Manifest before;
    private final Path image;
    private final Path pgdata;
    private final Path pgWal;

    private @Nullable RedoFiles files;
    private @Nullable PostgresProcess server;

    /** The generation that wrote the last WAL to be replayed. */
    private int generation;

    private long walBytes;
    private ReplayBuffers.@Nullable Grant buffers;

    private BaseCache bases = BaseCache.NONE;
    private boolean readsAhead;
    private boolean discardsLater;

    /**
     * @param reader its manifest's timeline names the directories, and gets the new layers
     * @param image  the base image's files
     */
    public Replay(Replayer shared, SnapshotReader reader, Path image) throws IOException {
        this(shared, reader, image, reader.manifest().image());
    }

    /** @param runsAs the key of the image whose PostgreSQL build runs the replay */
    public Replay(Replayer shared, SnapshotReader reader, Path image, String runsAs) throws IOException {
        this.programs = shared.programs(runsAs);
        this.shared = shared;
        this.reader = reader;
        this.before = reader.manifest();
        this.image = image;
        this.pgdata = shared.directories().pgdata(before.timeline());
        this.pgWal = pgdata.resolve("pg_wal");
    }

    public PostgresBinaries programs() {
        return programs;
    }

    public OsUser user() {
        return shared.user();
    }

    public Path pgdata() {
        return pgdata;
    }

    /**
     * Lays the snapshot's files out in a new data directory.
     *
     * @param base the base of the timeline whose WAL is replayed
     */
    public void layFiles(TimelineBase base) throws IOException {
        layFiles(base, BaseCache.NONE);
    }

    /** Does the same for a replay whose fetches and whose snapshot use this cache. */
    public void layFiles(TimelineBase base, BaseCache cache) throws IOException {
        bases = cache;
        shared.images().materialize(before.image(), base, pgdata);
        files = RedoFiles.lay(
                reader,
                pgdata,
                shared.user(),
                shared.library(),
                shared.directories(),
                ReadThroughSettings.DEFAULT.withCacheLimit(shared.settings().cacheLimit()),
                shared.readers(),
                cache);
    }

    public RedoFiles files() {
        return Objects.requireNonNull(files);
    }

    /** Starts to fetch the first blocks of these files, for each of which the first session would otherwise wait in turn. */
    public void fetchCatalogs(Predicate<RelationFile> wanted) {
        List<BlockRange> blocks = before.files().stream()
                .filter(file -> file.storedBlocks() > 0)
                .flatMap(file -> RelationFile.parse(file.path()).stream())
                .filter(wanted)
                .map(relation -> new BlockRange(relation, 0, CATALOG_BLOCKS))
                .toList();
        files().through().fetch(blocks).exceptionally(e -> {
            LOG.debug("catalogs could not be fetched ahead: timeline={}", before.timeline(), e);
            return null;
        });
    }

    /** Moves the files that the previous replay has left into place, and returns the wanted blocks that they lack. */
    public Map<RelationFile, BitSet> reuse(KeptDirectory kept, Map<RelationFile, BitSet> wanted, int threads)
            throws IOException {
        return kept.moveInto(pgdata, files().through(), wanted, threads);
    }

    /** Starts to fetch the blocks that the WAL changes, for a caller that knows them. {@link #takeWal} then does not. */
    public void readAhead(Map<RelationFile, BitSet> blocks) {
        readsAhead = true;
        RecoveryReadAhead.start(reader, files().through(), blocks, mostAhead(), shared.readers());
    }

    private long mostAhead() {
        return shared.settings().cacheLimit() / 2;
    }

    /**
     * Moves WAL into place, and starts to fetch the blocks that it changes. Recovery finds no record after {@code end}.
     *
     * @param fetched has the segments under their names in {@code whole}
     */
    public PgWalDirectory takeWal(Path fetched, WalHistory whole, Lsn end) throws IOException {
        int segmentSize = before.segmentSize();
        clear(pgWal);
        move(fetched, pgWal);
        WalHistory history = whole.upTo(end);
        generation = history.last().generation();
        walBytes = end.minus(before.redo());
        renameLast(pgWal, whole, history, segmentSize, end);
        PgWalDirectory wal =
                new PgWalDirectory(pgWal, before.systemIdentifier(), segmentSize, history, before.walStart(), end);
        wal.prepare();
        wal.writeHistory();
        shared.user().ownTree(pgWal);
        if (!readsAhead) {
            RecoveryReadAhead.start(reader, files().through(), wal, before.redo(), mostAhead(), shared.readers());
        }
        return wal;
    }

    /** The strings are more lines of postgresql.conf, and the contents of pg_hba.conf and pg_ident.conf. */
    public void configure(ServerWork work, String ownSettings, String hba, String ident) throws IOException {
        if (buffers == null) {
            buffers = ReplayBuffers.OF_NODE.take(
                    walBytes, work.buffersMb(walBytes, shared.settings().sharedBuffersMb()));
        }
        int locks = work.locks(before, walBytes);
        put(
                "postgresql.conf",
                """
                # Written for one replay.
                listen_addresses = ''
                unix_socket_permissions = 0700
                hot_standby = off
                recovery_target_timeline = '%d'
                shared_buffers = %dMB
                huge_pages = off
                dynamic_shared_memory_type = mmap
                max_connections = 10
                max_prepared_transactions = %d
                max_locks_per_transaction = %d
                max_pred_locks_per_transaction = %d
                max_wal_senders = 0
                max_logical_replication_workers = 0
                # A writer may have this many replication origins.
                max_replication_slots = 24
                restart_after_crash = off
                # The directory is thrown away if the machine fails.
                fsync = off
                full_page_writes = off
                wal_recycle = off
                # Redo looks this many blocks, and this much WAL, ahead: what it changes comes from object storage.
                maintenance_io_concurrency = 256
                wal_decode_buffer_size = 2MB
                # The replay would otherwise spend a third of its time on writing the buffers that it replaces.
                bgwriter_delay = 10ms
                bgwriter_lru_maxpages = 4000
                # No restart point but the last one.
                checkpoint_timeout = 1d
                max_wal_size = 1TB
                log_min_messages = warning
                log_checkpoints = off
                log_line_prefix = '[%%p] %%b '
                log_timezone = 'UTC'
                lc_messages = 'C'
                """.formatted(generation, buffers.megabytes(), ServerWork.PREPARED_TRANSACTIONS, locks, locks)
                        + programs.major().settings()
                        + ownSettings);
        put("postgresql.auto.conf", "");
        put("pg_hba.conf", hba);
        put("pg_ident.conf", ident);
        put("standby.signal", "");
    }

    /** @param observer also gets each line of the server's log */
    public PostgresProcess start(Consumer<String> observer) throws IOException {
        return start(files().environment(), AllowedPaths.NONE, observer);
    }

    /**
     * @param environment must include that of {@link #files}
     * @param more what the server may use beside its files
     */
    public PostgresProcess start(Map<String, String> environment, AllowedPaths more, Consumer<String> observer)
            throws IOException {
        Consumer<String> log =
                PostgresLog.sink(Map.of("timeline", before.timeline().value()));
        PostgresProcess.Launch launch = new PostgresProcess.Launch(
                programs, shared.user(), pgdata, environment, Map.of(), false, observer.andThen(log));
        AllowedPaths access =
                more.reading(image, shared.binaries().platformLibraries()).writing(files().shared());
        PostgresProcess started =
                PostgresProcess.start(shared.settings().confinement().apply(launch, access));
        server = started;
        return started;
    }

    /** Stores what the server has changed, and returns the manifest, which is not published yet. */
    public Manifest storeChanges(SnapshotStore store, SnapshotBuilder.Target target) throws IOException {
        return storeChanges(store, target, BlockObserver.NONE);
    }

    /** Does the same for a replay that may {@link #leave} files in this directory. */
    public Manifest storeChanges(SnapshotStore store, SnapshotBuilder.Target target, KeptDirectory kept)
            throws IOException {
        return storeChanges(store, target, kept.observeChanges(files().through()));
    }

    private Manifest storeChanges(SnapshotStore store, SnapshotBuilder.Target target, BlockObserver observer)
            throws IOException {
        clear(pgWal);
        Files.deleteIfExists(pgdata.resolve("standby.signal"));
        PostgresDirectory directory = new PostgresDirectory(pgdata);
        Set<String> names = directory.content().files().keySet();
        Manifest manifest = SnapshotBuilder.build(
                store,
                reader,
                directory,
                files().untouched(),
                Optional.of(files().through()),
                target,
                shared.directories().scratch(before.timeline()),
                observer,
                bases);
        // A directory that somebody deletes meanwhile looks like a database without some of its relations.
        if (!names.contains("global/pg_control")
                || !directory.content().files().keySet().equals(names)) {
            throw new IOException("files are gone while they are read, nothing is published: timeline="
                    + before.timeline() + " directory=" + pgdata);
        }
        return manifest;
    }

    /** Moves files out for the next replay. See {@link KeptDirectory#takeFrom}. */
    public void leave(
            KeptDirectory kept, Manifest made, Map<RelationFile, BitSet> wanted, KeptDirectory.Room room, int threads)
            throws IOException {
        ReadThrough agent = files().through();
        agent.closeAndWait();
        kept.takeFrom(pgdata, agent, before, made, wanted, room, threads);
    }

    /** Lets {@link #close} return before the files are deleted, which takes long if their blocks are scattered. */
    public void discardLater() {
        discardsLater = true;
    }

    @Override
    public void close() throws IOException {
        // Waiting for the killed processes must not end early because the replay was interrupted.
        boolean interrupted = Thread.interrupted();
        try {
            if (server != null) {
                server.kill();
            }
            if (files != null) {
                files.close();
            }
        } finally {
            if (buffers != null) {
                buffers.release().run();
                buffers = null;
            }
            try {
                PostgresProcess.removeRemains(pgdata);
                if (discardsLater) {
                    shared.images().deleteLater(pgdata);
                } else {
                    FileTree.delete(pgdata);
                }
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    /**
     * If a later generation begins in the target's last segment, that file has the later generation's name. When
     * PostgreSQL reads prepared transactions, it looks for the file under its name in the target's lineage.
     */
    private static void renameLast(Path pgWal, WalHistory whole, WalHistory lineage, int segmentSize, Lsn end)
            throws IOException {
        if (end.offset(segmentSize) > 0) {
            long last = end.segment(segmentSize);
            String name = WalFiles.segmentName(lineage.generationOfSegment(last, segmentSize), last, segmentSize);
            String there = WalFiles.segmentName(whole.generationOfSegment(last, segmentSize), last, segmentSize);
            Files.move(pgWal.resolve(there), pgWal.resolve(name), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    private static void move(Path from, Path pgWal) throws IOException {
        for (Path file : FileTree.children(from)) {
            Files.move(file, pgWal.resolve(file.getFileName()));
        }
    }

    private static void clear(Path pgWal) throws IOException {
        for (Path file :
                FileTree.children(pgWal).stream().filter(Files::isRegularFile).toList()) {
            Files.delete(file);
        }
    }

    private void put(String name, String content) throws IOException {
        shared.user().writePrivate(pgdata.resolve(name), content.getBytes(StandardCharsets.UTF_8));
    }
}
