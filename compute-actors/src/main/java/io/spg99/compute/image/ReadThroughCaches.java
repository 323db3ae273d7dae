package io.spg99.compute.image;

import com.typesafe.config.Config;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.spg99.base.file.FileTree;
import io.spg99.base.thread.Blocking;
import io.spg99.base.thread.FairThreads;
import io.spg99.compute.disk.DiskShares;
import io.spg99.postgres.CompanionDirectory;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.RecoveryReadAhead;
import io.spg99.snapshot.SnapshotBlocks;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.pages.HotBlocks;
import io.spg99.snapshot.pages.PageSource;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.BlockSource;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.snapshot.readthrough.ReadThroughLibrary;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.snapshot.readthrough.SharedDisk;
import io.spg99.snapshot.readthrough.WholeFileBudget;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The read-through caches of one node. For each data directory, this class has the place of its map and socket, the
 * agent that serves it, and its prewarm list.
 *
 * <pre>
 * &lt;place&gt;/&lt;random&gt;                map and socket of one directory; in /tmp if the path is too long
 * &lt;directory&gt;/spg99_readthrough   names that place, because the directory is renamed after its server starts
 * </pre>
 */
public final class ReadThroughCaches implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ReadThroughCaches.class);

    private static final String RECORD = "spg99_readthrough";

    /** The threads for prewarm lists and snapshot pins. */
    private static final int THREADS = 16;

    /** The reads of one generation that run at once, however many other generations read. */
    private static final int GUARANTEED_READS = 4;

    /** The limit of one generation's reads from a Pageserver or a bucket, and of the additional reads of all. */
    private static final int REMOTE_READS = 96;

    private static final int SHARED_REMOTE_READS = 256;

    /** That limit for a local directory, where reads need the CPU rather than wait. */
    private static final int LOCAL_READS = 16;

    /** A start is over after this time, so later work does not compete with it. */
    private static final Duration AFTER_START = Duration.ofSeconds(2);

    /** The most blocks (8 MB) that are listed as read by a start and its first connections. */
    private static final int MOST_AT_START = 1024;

    /** The most blocks (64 MB) that are listed as hot when a generation ends. Half the cache is a second limit. */
    private static final int MOST_HOT = 8192;

    /** The time limit for fetching the rest of a free space map at a clean stop. Such maps are few and small. */
    private static final Duration WHOLE_LIMIT = Duration.ofSeconds(5);

    private final ReadThroughLibrary library;
    private final CompanionDirectory shared;
    private final OsUser user;
    private final ReadThroughSettings settings;

    private final Map<Path, Cache> caches = new ConcurrentHashMap<>();
    private final Timer fetches;
    private final SharedDisk disk = new SharedDisk(
            () -> caches.values().stream().map(cache -> cache.agent).toList());

    /** A directory on the disk of the caches. */
    private volatile Path directory;

    private volatile SoftLimits softLimits = SoftLimits.NONE;
    private volatile Optional<WholeFileBudget> wholeFiles = Optional.empty();

    /** The figures of the caches that have ended, so that the counters never fall. */
    private ReadThroughFigures past = ReadThroughFigures.NONE;

    private final ScheduledThreadPoolExecutor threads = new ScheduledThreadPoolExecutor(
            THREADS, task -> Thread.ofPlatform().name("read-through").daemon().unstarted(task));

    private final FairThreads localReads = new FairThreads("read-through", GUARANTEED_READS, LOCAL_READS, LOCAL_READS);
    private final FairThreads remoteReads =
            new FairThreads("read-through", GUARANTEED_READS, REMOTE_READS, SHARED_REMOTE_READS);

    /** The cache of one data directory. */
    private static final class Cache {
        final ReadThrough agent;
        final SnapshotStore store;
        final HotBlocks hot;
        final Executor reads;
        final int generation;
        final long limit;

        /** The snapshot that is read. It changes under this object's lock, together with its pin in object storage. */
        volatile SnapshotReader snapshot;

        /**
         * A newer snapshot that is pinned already, and the transactions that must end before it is read. One thread
         * changes it, under this object's lock.
         */
        @Nullable
        Awaited awaited;

        /** The blocks that the last generation read. This is set before {@link #atStart}. */
        volatile HotBlocks.Remembered inherited = HotBlocks.Remembered.NOTHING;

        /** How many blocks of each file the last generation has used. */
        final CompletableFuture<Map<RelationFile, Integer>> usedLastTime = new CompletableFuture<>();

        /** Present if the blocks were kept. They are local, so the list is not read during the start. */
        volatile Optional<PageSource.PrewarmList> unreadList = Optional.empty();

        final CompletableFuture<Void> serves = new CompletableFuture<>();

        /** False for a replica and a standby, which must not touch the writer's pins and prewarm list. */
        volatile boolean ofGeneration;

        final WorkingSet workingSet = new WorkingSet();

        /** How often the prewarm list was stored. */
        final AtomicInteger remembered = new AtomicInteger();

        /** The blocks that this generation's start has read; null until the start is over. */
        volatile @Nullable List<BlockRange> atStart;

        Cache(
                ReadThrough agent,
                SnapshotStore store,
                HotBlocks hot,
                Executor reads,
                SnapshotReader snapshot,
                int generation,
                long limit) {
            this.agent = agent;
            this.store = store;
            this.hot = hot;
            this.reads = reads;
            this.snapshot = snapshot;
            this.generation = generation;
            this.limit = limit;
        }
    }

    private record Awaited(Manifest snapshot, Set<String> transactions) {}

    /** @param source the end of the snapshot that the cache has read */
    record KeptCache(Lsn source, long bytes) {}

    /**
     * @param libraries where the library is installed; PostgreSQL's user must be able to reach it and {@code place}
     * @param place the directory for maps and sockets, which is created when needed
     * @param settings their cache limit does not apply, because each directory has its own
     */
    public static ReadThroughCaches open(
            Path libraries, Path place, OsUser user, ReadThroughSettings settings, MeterRegistry meters)
            throws IOException {
        return new ReadThroughCaches(
                ReadThroughLibrary.install(libraries), place.toAbsolutePath(), user, settings, meters);
    }

    private ReadThroughCaches(
            ReadThroughLibrary library, Path place, OsUser user, ReadThroughSettings settings, MeterRegistry meters) {
        this.library = library;
        this.shared = new CompanionDirectory(RECORD, "socket", place);
        this.user = user;
        this.settings = settings;
        this.directory = place;
        this.fetches = ReadThroughMetrics.register(this, meters);
        threads.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        // A directory may be released after the close. It is still removed, but no prewarm list is stored for it.
        threads.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    }

    /**
     * Lets the caches borrow the free space of the disk from now on. Must be called at most once.
     *
     * @param directory  holds the data directories
     * @param nearlyFull returns for the size of a disk the free space at which health warns, both in bytes
     */
    public void shareDisk(Config root, Path directory, LongUnaryOperator nearlyFull) {
        softLimits = SoftLimits.from(root);
        this.directory = directory;
        disk.start(directory, nearlyFull, DiskShares::leftByCaches);
    }

    /** Lets the servers that start from now on fetch a file whole after repeated misses. */
    public void fetchWholeFiles(WholeFileBudget budget) {
        wholeFiles = Optional.of(budget);
    }

    long wholeFileBlocks() {
        return wholeFiles.map(WholeFileBudget::requestedBlocks).orElse(0L);
    }

    void allowBorrowing(Path pgdata, String profile) {
        Cache cache = caches.get(pgdata);
        if (cache != null && softLimits.includes(profile, cache.limit)) {
            cache.agent.allowBorrowing();
        }
    }

    Optional<StartFiles.CacheLimit> limit(Path pgdata) {
        return agent(pgdata).map(agent -> new StartFiles.CacheLimit(agent.limit(), agent.evictedNearShare()));
    }

    Map<RelationFile, Integer> absentFiles(Path pgdata) {
        return agent(pgdata).map(ReadThrough::absentSizes).orElse(Map.of());
    }

    boolean needsSnapshotAfter(Path pgdata, Lsn newest) {
        return agent(pgdata).filter(agent -> agent.needsSourceAfter(newest)).isPresent();
    }

    boolean waitsForBlocks(Path pgdata) {
        return agent(pgdata).filter(ReadThrough::hasWaitingReads).isPresent();
    }

    SharedDisk disk() {
        return disk;
    }

    long freeBytes() {
        return directory.toFile().getUsableSpace();
    }

    /** Prepares a directory for a server that starts before its snapshot is known. */
    void layOut(Path directory) throws IOException {
        shared.create(directory, user);
    }

    /** Returns the environment that a server needs in a directory that was laid out. */
    Map<String, String> environment(Path directory) throws IOException {
        return library.environment(requireShared(directory), directory);
    }

    /** Returns the directory with the map and the socket of a directory that was laid out. */
    Path requireShared(Path directory) throws IOException {
        return shared.find(directory)
                .orElseThrow(() -> new IOException("directory was not laid out: directory=" + directory));
    }

    /**
     * Writes the files that a server needs to start on a snapshot, and begins to serve the others by read-through.
     *
     * @param cacheLimit in bytes
     * @param image the files that {@code pgdata} has already
     */
    void start(
            PageSource.Start start,
            PageSource pages,
            SnapshotReader snapshot,
            int generation,
            long cacheLimit,
            PostgresDirectory.Content image,
            Path pgdata)
            throws IOException {
        SoftBasebackup laid = SoftBasebackup.lay(snapshot, pgdata, image, user);
        Executor reads = (pages.isRemote() ? remoteReads : localReads).newQueue();
        ReadThrough agent = ReadThrough.create(
                pgdata,
                requireShared(pgdata),
                user,
                laid.sizes(),
                timed(new SnapshotBlocks(snapshot, reads, false, BaseCache.NONE)),
                snapshot.manifest().end(),
                settings.withCacheLimit(cacheLimit));

        HotBlocks hot = new HotBlocks(start.objects(), snapshot.manifest().timeline());
        Cache cache = new Cache(agent, start.store(), hot, reads, snapshot, generation, cacheLimit);
        caches.put(pgdata, cache);
        laid.tell(agent);
        reads.execute(() -> inherit(cache, start.prewarmList()));
        fetchWholeFilesLater(cache, pages);
    }

    /**
     * Like {@link #start}, for kept files whose map is in place.
     *
     * @param snapshot lies between the files' last source and their end
     * @throws IOException if it lacks a block that the files may need
     */
    void resume(
            PageSource.Start start,
            PageSource pages,
            SnapshotReader snapshot,
            int generation,
            long cacheLimit,
            Path pgdata)
            throws IOException {
        Executor reads = (pages.isRemote() ? remoteReads : localReads).newQueue();
        ReadThrough agent = ReadThrough.open(
                pgdata,
                requireShared(pgdata),
                user,
                timed(new SnapshotBlocks(snapshot, reads, false, BaseCache.NONE)),
                settings.withCacheLimit(cacheLimit));
        HotBlocks hot = new HotBlocks(start.objects(), snapshot.manifest().timeline());
        Cache cache = new Cache(agent, start.store(), hot, reads, snapshot, generation, cacheLimit);
        cache.unreadList = Optional.of(start.prewarmList());
        caches.put(pgdata, cache);
        if (!switchSource(cache, snapshot)) {
            throw new IOException("the newest snapshot lacks blocks of the kept files: snapshot="
                    + snapshot.manifest().end());
        }
        fetchWholeFilesLater(cache, pages);
    }

    private void fetchWholeFilesLater(Cache cache, PageSource pages) {
        TimelineId timeline = cache.snapshot.manifest().timeline();
        wholeFiles.ifPresent(budget -> cache.usedLastTime.thenAcceptBoth(
                cache.serves,
                (used, nothing) -> cache.agent.fetchWholeFiles(budget, () -> pages.readsBucket(timeline), used)));
    }

    /** Makes a started cache that of a generation: it pins its snapshot, and leaves a prewarm list when it ends. */
    void assignToGeneration(Path pgdata) {
        Cache cache = caches.get(pgdata);
        if (cache != null) {
            cache.ofGeneration = true;
            threads.schedule(() -> hold(pgdata, cache), AFTER_START.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private BlockSource timed(BlockSource source) {
        return new BlockSource() {
            @Override
            public CompletionStage<ByteBuffer> read(RelationFile file, int first, int count) {
                return read(List.of(new BlockRange(file, first, count)));
            }

            @Override
            public CompletionStage<ByteBuffer> read(List<BlockRange> pieces) {
                long began = System.nanoTime();
                return source.read(pieces).whenComplete((blocks, e) -> {
                    if (e == null) {
                        fetches.record(System.nanoTime() - began, TimeUnit.NANOSECONDS);
                    }
                });
            }

            @Override
            public List<BlockRange> together(RelationFile file, int block) {
                return source.together(file, block);
            }
        };
    }

    /** Returns the sum of the figures of this node's caches. */
    synchronized ReadThroughFigures figures() {
        return caches.values().stream()
                .map(cache -> cache.agent.recentFigures())
                .reduce(past, ReadThroughFigures::plus);
    }

    /** Returns the sum of the shares and hard limits of this node's caches, in bytes. */
    long limit() {
        return caches.values().stream().mapToLong(cache -> cache.limit).sum();
    }

    private synchronized Optional<Cache> take(Path directory) {
        Optional<Cache> ended = Optional.ofNullable(caches.remove(directory));
        ended.ifPresent(cache -> past = past.plus(cache.agent.recentFigures().ended()));
        return ended;
    }

    /** Fetches the blocks that the last start has read, because this start is about to read them too. */
    private void inherit(Cache cache, PageSource.PrewarmList list) {
        try {
            HotBlocks.Remembered remembered = list.read();
            // The list for a standby can be as large as the cache.
            cache.inherited =
                    new HotBlocks.Remembered(remembered.atStart(), WorkingSet.first(remembered.hot(), MOST_HOT));
            cache.usedLastTime.complete(
                    WorkingSet.blocksByFile(remembered.hot(), mostHot(cache), cache.snapshot::blocks));
            cache.agent.fetch(remembered.atStart()).exceptionally(e -> {
                LOG.debug("what the last start read cannot be fetched ahead", e);
                return null;
            });
        } catch (IOException e) {
            cache.usedLastTime.complete(Map.of());
            LOG.info("what was hot is not known: generation={} reason={}", cache.generation, e.toString());
        }
    }

    /** Pins the snapshot in object storage. Until that succeeds, only the retention time protects it. */
    private void hold(Path pgdata, Cache cache) {
        if (caches.get(pgdata) != cache) {
            return;
        }
        try {
            synchronized (cache) {
                cache.store.hold(cache.generation, cache.snapshot.manifest());
            }
        } catch (IOException e) {
            LOG.debug("object storage is away, saying later which snapshot is in use", e);
            threads.schedule(() -> hold(pgdata, cache), AFTER_START.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** See {@link StartFiles#advance}. Only one thread at a time may call this for a directory. */
    void advance(Path pgdata, Lsn published, RunningTransactions running) throws IOException {
        Cache cache = caches.get(pgdata);
        if (cache == null || !cache.ofGeneration) {
            return;
        }
        Awaited awaited = cache.awaited;
        if (awaited == null) {
            if (published.isAfter(cache.snapshot.manifest().end())) {
                await(pgdata, cache, published, running.names());
            }
        } else if (Collections.disjoint(awaited.transactions, running.names())) {
            moveTo(pgdata, cache, awaited.snapshot);
        }
    }

    /** Pins the newest snapshot at once, because it may have been replaced long before the server can read it. */
    private void await(Path pgdata, Cache cache, Lsn published, Set<String> transactions) throws IOException {
        Manifest known = cache.snapshot.manifest();
        Optional<Manifest> newest = cache.store
                .newestUpTo(published)
                // A later generation's snapshot is not in the past of this server, which does not know yet that it was
                // replaced.
                .filter(next -> next.end().isAfter(known.end()) && next.generation() <= cache.generation);
        synchronized (cache) {
            if (newest.isPresent() && caches.get(pgdata) == cache) {
                cache.store.hold(cache.generation, newest.get());
                cache.awaited = new Awaited(newest.get(), transactions);
            }
        }
    }

    private void moveTo(Path pgdata, Cache cache, Manifest next) throws IOException {
        Manifest known = cache.snapshot.manifest();
        SnapshotReader reader = cache.snapshot.at(next);
        synchronized (cache) {
            if (caches.get(pgdata) != cache) {
                return;
            }
            boolean moved = switchSource(cache, reader);
            cache.awaited = null;
            // A running request to the old snapshot is repeated if its objects are deleted before it ends.
            cache.store.release(cache.generation, moved ? known : next);
            LOG.debug(
                    "snapshot read by generation {}: {} -> {} moved={}",
                    cache.generation,
                    known.end(),
                    next.end(),
                    moved);
        }
    }

    /** Lets a replica read a newer snapshot. Returns false if the cache still needs the one that it has. */
    boolean switchTo(Path pgdata, Manifest next) throws IOException {
        Cache cache = caches.get(pgdata);
        return cache != null && switchSource(cache, cache.snapshot.at(next));
    }

    private boolean switchSource(Cache cache, SnapshotReader reader) {
        boolean moved = cache.agent.moveTo(
                timed(new SnapshotBlocks(reader, cache.reads, false, BaseCache.NONE)),
                reader.manifest().end(),
                file -> isUnlogged(cache.agent, reader, file) ? 0 : reader.blocks(file));
        if (moved) {
            cache.snapshot = reader;
        }
        return moved;
    }

    /** Such blocks change without a new LSN, so they must never be compared with a snapshot that has their file. */
    private static boolean isUnlogged(ReadThrough agent, SnapshotReader reader, RelationFile file) {
        return !agent.lists(file)
                && reader.manifest().file(file.initFork().path()).isPresent();
    }

    /** Fetches the blocks that the replay from {@code redo} will read. All of that WAL must be in the directory. */
    void foresee(PgWalDirectory wal, Lsn redo, Path pgdata) {
        Cache cache = caches.get(pgdata);
        if (cache != null) {
            RecoveryReadAhead.start(cache.snapshot, cache.agent, wal, redo, cache.limit / 2, cache.reads);
        }
    }

    /** Notes that the server serves. The hot blocks are fetched once its first clients are done. */
    void serving(Path pgdata) {
        Cache cache = caches.get(pgdata);
        if (cache != null) {
            cache.serves.complete(null);
            threads.schedule(() -> startIsOver(pgdata, cache), AFTER_START.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private void startIsOver(Path pgdata, Cache cache) {
        if (caches.get(pgdata) == cache) {
            cache.atStart = cache.agent.used(MOST_AT_START);
            cache.unreadList.ifPresent(list -> inherit(cache, list));
            fetchHot(cache);
        }
    }

    private static void fetchHot(Cache cache) {
        cache.agent.fetch(cache.inherited.hot()).exceptionally(e -> {
            LOG.info("what was hot cannot be fetched: generation={} reason={}", cache.generation, e.toString());
            return null;
        });
    }

    /** Stores the prewarm list for a candidate that will start beside the server. */
    void share(Path pgdata) {
        Cache cache = caches.get(pgdata);
        if (cache != null) {
            threads.execute(() -> remember(cache, used(cache)));
        }
    }

    /** Fetches the writer's hot blocks for a candidate, while it replays. */
    void following(Path pgdata) {
        Cache cache = caches.get(pgdata);
        if (cache != null) {
            threads.execute(() -> {
                inherit(cache, cache.hot::newest);
                fetchHot(cache);
            });
        }
    }

    void shareWorkingSet(Path pgdata) {
        Cache cache = caches.get(pgdata);
        if (cache != null) {
            threads.execute(() -> cache.workingSet
                    .listIfChanged(cache.agent)
                    .ifPresent(hot ->
                            remember(cache, new HotBlocks.Remembered(used(cache).atStart(), hot))));
        }
    }

    void fetchWorkingSet(Path pgdata) {
        Cache cache = caches.get(pgdata);
        if (cache != null) {
            cache.workingSet.fetchIfChanged(cache.hot, cache.agent, threads);
        }
    }

    private static int mostHot(Cache cache) {
        return (int) Math.min(MOST_HOT, cache.limit / RelationFile.BLOCK / 2);
    }

    private static HotBlocks.Remembered used(Cache cache) {
        List<BlockRange> hot = cache.agent.used(mostHot(cache));
        List<BlockRange> atStart = cache.atStart;
        return new HotBlocks.Remembered(
                atStart == null ? new ArrayList<>(cache.agent.used(MOST_AT_START)) : atStart, hot);
    }

    private Optional<ReadThrough> agent(Path pgdata) {
        return Optional.ofNullable(caches.get(pgdata)).map(cache -> cache.agent);
    }

    /** Returns the figures of the directory's cache, or empty if it has none. */
    Optional<ReadThroughFigures> figures(Path pgdata) {
        return agent(pgdata).map(ReadThrough::recentFigures);
    }

    /** Adds a file that is newer than the snapshot, before the server starts. */
    void adopt(Path pgdata, Path file) {
        agent(pgdata)
                .ifPresent(agent ->
                        RelationFile.parse(pgdata.relativize(file).toString()).ifPresent(agent::adopt));
    }

    /**
     * Returns whether a file was changed since the start, and fetches the missing blocks of a changed one. The result
     * is empty if the file is not read through. Blocks.
     *
     * @throws IOException if the missing blocks cannot be fetched
     */
    Optional<Boolean> changed(Path pgdata, RelationFile file) throws IOException {
        Optional<ReadThrough> agent = agent(pgdata).filter(serving -> serving.lists(file));
        if (agent.isEmpty()) {
            return Optional.empty();
        }
        boolean changed = agent.get().isChanged(file);
        if (changed) {
            fetch(agent.get(), file);
        }
        return Optional.of(changed);
    }

    private static void fetch(ReadThrough agent, RelationFile file) throws IOException {
        try {
            agent.fetch(agent.all(file).stream().toList())
                    .toCompletableFuture()
                    .get(WHOLE_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("file cannot be made whole: file=" + file.path(), e);
        }
    }

    /**
     * Ends the cache of a directory that no server uses any more. It stores the prewarm list, and removes the map and
     * the socket.
     */
    void end(Path directory) throws IOException {
        take(directory).ifPresent(this::stop);
        Optional<Path> elsewhere = shared.find(directory);
        if (elsewhere.isPresent()) {
            FileTree.delete(elsewhere.get());
        }
    }

    /** Ends the cache of a stopped writer, and gives its map to {@code kept}. Returns empty if the map is of no use. */
    Optional<KeptCache> keep(Path pgdata, Path kept) throws IOException {
        Optional<Cache> ended = take(pgdata);
        if (ended.isEmpty()) {
            return Optional.empty();
        }
        Cache cache = ended.get();
        Lsn source;
        // This waits for a switch that an abandoned step may be making.
        synchronized (cache) {
            source = cache.snapshot.manifest().end();
        }
        stop(cache);
        OptionalLong bytes = cache.agent.closeForNextServer();
        if (bytes.isEmpty()) {
            return Optional.empty();
        }
        layOut(kept);
        moveMap(pgdata, kept);
        return Optional.of(new KeptCache(source, bytes.getAsLong()));
    }

    /** Both directories must have been {@linkplain #layOut laid out}. */
    void moveMap(Path from, Path to) throws IOException {
        ReadThrough.moveShared(requireShared(from), requireShared(to));
    }

    private void stop(Cache cache) {
        // A short generation on kept files has not read the stored list, and leaves it as it is.
        boolean keepsList = cache.unreadList.isPresent() && cache.atStart == null;
        Optional<HotBlocks.Remembered> remembered = keepsList ? Optional.empty() : usedAtEnd(cache);
        cache.agent.close();
        if (cache.ofGeneration) {
            threads.execute(() -> leave(cache, remembered));
        }
    }

    /** The map of a server that found the disk full at its start can have holes, and Java reports SIGBUS by this error. */
    private static Optional<HotBlocks.Remembered> usedAtEnd(Cache cache) {
        try {
            return Optional.of(used(cache));
        } catch (InternalError e) {
            LOG.info("cannot list the hot blocks: generation={} reason={}", cache.generation, e.toString());
            return Optional.empty();
        }
    }

    private static void leave(Cache cache, Optional<HotBlocks.Remembered> remembered) {
        // A database that wakes for the same work again and again would otherwise replace its list each time.
        remembered
                .filter(blocks -> cache.remembered.get() > 0 || !blocks.isStoredLike(cache.inherited))
                .ifPresent(blocks -> remember(cache, blocks));
        try {
            synchronized (cache) {
                Awaited awaited = cache.awaited;
                if (awaited != null) {
                    cache.store.release(cache.generation, awaited.snapshot);
                }
                cache.store.release(cache.generation, cache.snapshot.manifest());
            }
        } catch (IOException e) {
            LOG.info("what was read is not released: generation={} reason={}", cache.generation, e.toString());
        }
    }

    private static void remember(Cache cache, HotBlocks.Remembered remembered) {
        try {
            // A timeline that has been deleted meanwhile must not get a new object.
            if (cache.store.has(cache.snapshot.manifest())) {
                cache.hot.remember(cache.generation, cache.remembered.incrementAndGet(), remembered);
            }
        } catch (IOException e) {
            LOG.info("what was hot is not remembered: generation={} reason={}", cache.generation, e.toString());
        }
    }

    /** Ends all agents, and waits a moment for the prewarm lists that are being stored. */
    @Override
    public void close() {
        disk.close();
        caches.values().forEach(cache -> cache.agent.close());
        localReads.close();
        remoteReads.close();
        Blocking.shutDown(threads, WHOLE_LIMIT, threads::shutdownNow);
    }
}
