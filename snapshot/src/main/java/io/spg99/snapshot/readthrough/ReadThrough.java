package io.spg99.snapshot.readthrough;

import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Selector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * The agent of one data directory: it fetches the blocks that PostgreSQL's processes ask for, and writes them into
 * their files. docs/internals/storage.md describes the design. Any thread may call it.
 *
 * <p>This class prepares the directory and connects the parts:
 *
 * <ul>
 *   <li>{@link PresenceMap} says which blocks are local, and is shared with PostgreSQL's processes.
 *   <li>{@link AgentSocket} takes their requests, on the thread of the {@link EventLoop}.
 *   <li>{@link BlockFetcher} asks the source, and writes the blocks through {@link BlockFiles}.
 *   <li>{@link WholeFiles} tells it which files to fetch whole.
 *   <li>{@link PassingReads} fetches the blocks that a full cache does not store.
 *   <li>{@link Evictor} keeps the cache within its {@link CacheLimit}, and {@link ClockSweep} chooses the blocks for that.
 *   <li>{@link CacheStatistics} counts.
 * </ul>
 */
public final class ReadThrough implements AutoCloseable {

    /** The largest number of blocks in one request to the source: 512 kB. */
    public static final int MOST_BLOCKS = 64;

    private static final String MAP = "map";
    private static final String SOCKET = "socket";
    private static final String IMAGE = "image";

    /** The library allocates about this much of a map. */
    private static final long MAP_BYTES = 2 << 20;

    /** By default, ext4 has one inode for so many bytes. An empty file uses up that part of the disk too. */
    private static final long BYTES_PER_FILE = 16 << 10;

    private static final Duration END_LIMIT = Duration.ofSeconds(1);

    private final Path pgdata;
    private final Path shared;
    private final PresenceMap map;
    private final EventLoop loop;
    private final BlockFiles files;
    private final CacheStatistics statistics;
    private final CacheLimit limit;
    private final ClockSweep sweep;
    private final Evictor evictor;
    private final BlockFetcher fetcher;
    private final PassingReads passing;
    private volatile boolean borrows;

    private ReadThrough(
            Path pgdata,
            Path shared,
            OsUser user,
            PresenceMap map,
            BlockSource source,
            ReadThroughSettings settings,
            EventLoop loop) {
        SwitchableSource switchable = new SwitchableSource(source);
        this.pgdata = pgdata;
        this.shared = shared;
        this.map = map;
        this.loop = loop;
        this.files = new BlockFiles(pgdata, user, map, settings.attemptLimit());
        this.statistics = new CacheStatistics(pgdata, map);
        this.sweep = new ClockSweep(pgdata, shared, map, switchable, statistics, settings, loop::isClosed);
        this.limit = sweep.limit();
        this.evictor = new Evictor(pgdata, map, statistics, sweep, settings.retryPause(), loop::isClosed);
        this.fetcher = new BlockFetcher(pgdata, map, switchable, files, evictor, sweep, statistics, loop, settings);
        this.passing = new PassingReads(map, switchable, limit, statistics, settings.attemptLimit());
    }

    /**
     * Creates the presence map of a data directory, whose subdirectories must exist. A file in {@code sizes} is created
     * when it is first asked for, unless {@link #put} or {@link #adopt} is called for it.
     *
     * <p>If a relation has an init fork, that fork must be {@link #put} before PostgreSQL starts. Its other forks must
     * not be in {@code sizes}, because recovery creates them.
     *
     * @param shared a new directory for the map and the socket, outside the data directory
     * @param sizes  in blocks, each at most one segment
     */
    public static void prepare(
            Path shared, OsUser user, SortedMap<RelationFile, Integer> sizes, ReadThroughSettings settings)
            throws IOException {
        user.createPrivateDirectory(shared);
        writeMap(shared, user, sizes, settings);
    }

    private static PresenceMap writeMap(
            Path shared, OsUser user, SortedMap<RelationFile, Integer> sizes, ReadThroughSettings settings)
            throws IOException {
        Path file = shared.resolve(MAP);
        PresenceMap map = PresenceMap.create(file, sizes, settings.readLimit());
        user.own(file);
        return map;
    }

    /**
     * Does what {@link #prepare} and {@link #open} do, for a {@code shared} directory that exists and is empty. The
     * server may have been started and be held already.
     */
    public static ReadThrough create(
            Path pgdata,
            Path shared,
            OsUser user,
            SortedMap<RelationFile, Integer> sizes,
            BlockSource source,
            ReadThroughSettings settings)
            throws IOException {
        return serve(pgdata, shared, user, writeMap(shared, user, sizes, settings), source, settings);
    }

    /**
     * Does the same for a source that ends at a known LSN, so that eviction can compare dirty blocks with it. The source
     * has those in which only hint bits were set, as by a query of rows that no VACUUM has seen.
     */
    public static ReadThrough create(
            Path pgdata,
            Path shared,
            OsUser user,
            SortedMap<RelationFile, Integer> sizes,
            BlockSource source,
            Lsn sourceEnd,
            ReadThroughSettings settings)
            throws IOException {
        ReadThrough agent = create(pgdata, shared, user, sizes, source, settings);
        // A snapshot can also have files of unlogged relations, which change without a new LSN. They are not listed.
        agent.sweep.describeFirstSource(sourceEnd, file -> sizes.getOrDefault(file, 0));
        return agent;
    }

    /**
     * Starts to serve a directory that was prepared, or whose earlier agent has ended.
     *
     * @throws IOException if the file is not a presence map, or the socket cannot be created
     */
    public static ReadThrough open(
            Path pgdata, Path shared, OsUser user, BlockSource source, ReadThroughSettings settings)
            throws IOException {
        PresenceMap map = PresenceMap.open(shared.resolve(MAP));
        map.releaseAgentClaims();
        return serve(pgdata, shared, user, map, source, settings);
    }

    private static ReadThrough serve(
            Path pgdata, Path shared, OsUser user, PresenceMap map, BlockSource source, ReadThroughSettings settings)
            throws IOException {
        Path socket = shared.resolve(SOCKET);
        Files.deleteIfExists(socket);
        Selector selector = Selector.open();
        EventLoop loop = new EventLoop(pgdata, selector, settings.retryPause());
        ReadThrough agent = new ReadThrough(pgdata, shared, user, map, source, settings, loop);
        try {
            new AgentSocket(pgdata, map, agent.fetcher, agent.passing, loop).listen(socket, user);
        } catch (IOException e) {
            selector.close();
            throw e;
        }
        loop.start(agent.sweep::stopHolePunch);
        return agent;
    }

    /**
     * Writes blocks that PostgreSQL is going to need, and returns when they are written. Blocks that are already local
     * stay as they are.
     *
     * @param blocks whole blocks
     */
    public void put(RelationFile file, int first, ByteBuffer blocks) throws IOException {
        int index = map.require(file);
        int count = blocks.remaining() / RelationFile.BLOCK;
        int start = blocks.position();
        for (int i = 0; i < count; i++) {
            if (map.change(index, first + i, PresenceMap.MISSING, PresenceMap.FILLING)) {
                ByteBuffer block = blocks.slice(start + i * RelationFile.BLOCK, RelationFile.BLOCK);
                int outcome = PresenceMap.MISSING;
                try {
                    files.write(index, first + i, block);
                    outcome = PresenceMap.READABLE;
                } finally {
                    map.change(index, first + i, PresenceMap.FILLING, outcome);
                }
            }
        }
    }

    /**
     * Records that the caller has put a whole file into the data directory, before PostgreSQL starts. Its blocks count
     * as changed, because they may differ from the source. A file that the map does not list is whole anyway.
     */
    public void adopt(RelationFile file) {
        int index = map.indexOf(file);
        if (index >= 0) {
            map.markPresent(index, 0, map.blocks(index), PresenceMap.READABLE | PresenceMap.DIRTY);
        }
    }

    /**
     * Records, before PostgreSQL starts, that a file is in the data directory with the right size, and has these blocks
     * as the source has them.
     */
    public void present(BlockRange range) {
        map.markPresent(map.require(range.file()), range.first(), range.count(), PresenceMap.READABLE);
    }

    /**
     * Records that a file is in the data directory with the right size. Its blocks stay missing until they are fetched
     * or put.
     */
    public void present(RelationFile file) {
        map.markPresent(map.require(file), 0, 0, PresenceMap.READABLE);
    }

    /**
     * Lets PostgreSQL's processes read these blocks in the base image until they are written. They are never fetched,
     * not even by {@link #fetch}. Must be called at most once, before PostgreSQL starts.
     *
     * @param image has the blocks as the source has them, in files of the same names
     */
    public void readInImage(Path image, List<BlockRange> ranges) throws IOException {
        Files.createSymbolicLink(shared.resolve(IMAGE), image.toAbsolutePath());
        for (BlockRange range : ranges) {
            int index = map.require(range.file());
            for (int block = range.first(); block < range.first() + range.count(); block++) {
                map.change(index, block, PresenceMap.MISSING, PresenceMap.IN_IMAGE);
            }
        }
    }

    /** Whether the map lists this file. */
    public boolean lists(RelationFile file) {
        return map.indexOf(file) >= 0;
    }

    /** Whether a listed file may differ from the source. One that is not in the data directory counts as changed. */
    public boolean isChanged(RelationFile file) throws IOException {
        int index = map.require(file);
        return map.place(index) != PresenceMap.HERE
                || map.hasChangedBlocks(index)
                || Files.size(pgdata.resolve(file.path())) != (long) map.blocks(index) * RelationFile.BLOCK;
    }

    /** Returns the listed files that are not in the data directory yet, and so are the same as in the source. */
    public List<RelationFile> absent() {
        return map.absent();
    }

    /** Returns the same files with their sizes in blocks. */
    public Map<RelationFile, Integer> absentSizes() {
        return absent().stream().collect(Collectors.toMap(file -> file, file -> map.blocks(map.require(file))));
    }

    /**
     * Returns the listed blocks of a file that may differ from the source.
     *
     * @return empty if the file is not listed, is not there yet, or its name now belongs to another file
     */
    public Optional<BitSet> changed(RelationFile file) {
        return map.changed(file);
    }

    /**
     * Switches to a newer source of the same files, such as the next snapshot. Missing blocks come from it from now on,
     * and changed blocks of which it has the same version may be evicted.
     *
     * <p>A missing block is the same in both sources, because every change of a block writes it locally. The newer
     * source must come from this server's own history. Every transaction that was running when the server passed
     * {@code end} must have ended. The reason is that redo loses the command IDs by which a transaction recognises its
     * own changes, and the marks by which VACUUM finds index pages that were split meanwhile.
     *
     * @param end   the LSN at which the newer source ends; it has no newer block
     * @param sizes the sizes of the newer source's files in blocks, and 0 for a file that it does not have
     * @return false, with nothing changed, if the newer source lacks a block that may have to be fetched. That happens
     *     while a file is being truncated or removed, so a later snapshot will do
     */
    public boolean moveTo(BlockSource newer, Lsn end, ToIntFunction<RelationFile> sizes) {
        boolean switched = sweep.switchSource(newer, end, sizes);
        if (switched) {
            evictor.onSourceSwitched();
        }
        return switched;
    }

    /** Returns all blocks of a listed file, or empty if it has none. */
    public Optional<BlockRange> all(RelationFile file) {
        int blocks = map.blocks(map.require(file));
        return blocks == 0 ? Optional.empty() : Optional.of(new BlockRange(file, 0, blocks));
    }

    /**
     * Fetches everything that is missing.
     *
     * @return fails if a block could not be fetched in time
     */
    public CompletionStage<Void> hydrate() {
        List<BlockRange> all = new ArrayList<>();
        for (int file = 0; file < map.listed(); file++) {
            try {
                files.createIfAbsent(file);
            } catch (IOException e) {
                return CompletableFuture.failedFuture(e);
            }
            if (map.blocks(file) > 0) {
                all.add(new BlockRange(map.file(file), 0, map.blocks(file)));
            }
        }
        return fetch(all);
    }

    /**
     * Fetches those of the blocks that are missing, in this order and some at a time. Files that are not listed and
     * blocks beyond the end of a file are skipped.
     *
     * @return completes when all blocks are local; fails, and fetches no more, when one could not be fetched in time
     */
    public CompletionStage<Void> fetch(List<BlockRange> ranges) {
        return fetcher.fetch(ranges);
    }

    /**
     * Does what {@link #fetch} does, for all the blocks that recovery is going to read. Recovery's own hints at single
     * blocks are ignored meanwhile, because this fetch brings those blocks sooner.
     */
    public CompletionStage<Void> foresee(List<BlockRange> ranges) {
        return fetcher.fetchForRecovery(ranges);
    }

    /**
     * Returns the local blocks that have been read or written, in the order of the files. The next generation will need
     * them soon.
     *
     * @param most the largest number of blocks to return; the files with most of them are cut to an equal number
     */
    public List<BlockRange> used(int most) {
        return map.used(most);
    }

    /** Counts the local blocks. The cost follows the parts of the database that have been touched. */
    public ReadThroughFigures figures() {
        return statistics.figures();
    }

    /**
     * A much cheaper form of {@link #figures}: it counts the blocks again only when the last count is old, and seldom
     * while the cache is idle.
     */
    public ReadThroughFigures recentFigures() {
        return statistics.recentFigures();
    }

    /**
     * Gives back the disk space of blocks that the source also has, beginning with those that were not used recently,
     * and returns when that is done. Changed blocks can be among them only after {@link #moveTo}.
     *
     * @return the number of evicted blocks, which is less than {@code blocks} if there are no more or the file system
     *     has no holes
     * @throws IOException if the program that punches holes has failed
     */
    public long evict(long blocks) throws IOException {
        return sweep.evict(blocks);
    }

    /**
     * From now on, a file is fetched whole after repeated misses of single blocks, if the cache has room for it. Only the first
     * call counts.
     *
     * @param readsBucket  tells, without blocking, whether the source is a bucket at present, and not a Pageserver or a disk
     * @param usedLastTime about how many blocks of each file the previous server has used
     */
    public void fetchWholeFiles(
            WholeFileBudget budget, BooleanSupplier readsBucket, Map<RelationFile, Integer> usedLastTime) {
        fetcher.allowWholeFiles(budget, readsBucket, Map.copyOf(usedLastTime));
    }

    /** Makes the limit of the settings a share, beyond which a {@link SharedDisk} may let the cache grow. */
    public void allowBorrowing() {
        borrows = true;
    }

    /** Returns the size in bytes above which blocks are evicted now. */
    public long limit() {
        return limit.limitBlocks() * RelationFile.BLOCK;
    }

    /** Whether a process of PostgreSQL is waiting for blocks. Does not block. */
    public boolean hasWaitingReads() {
        return statistics.hasWaits();
    }

    /** Returns how many blocks were evicted while the limit was below twice the share, so a larger share would help. */
    public long evictedNearShare() {
        return limit.evictedNearShare();
    }

    /**
     * Whether the cache can return to its limit only with a source that ends after {@code newest}. The answer is no until
     * eviction has tried a source that ends there. Does not block.
     */
    public boolean needsSourceAfter(Lsn newest) {
        return sweep.needsSourceAfter(newest);
    }

    /** Does not scan the map, except for the first time. */
    SharedDisk.Claim claim() {
        ReadThroughFigures figures = statistics.estimatedFigures();
        return new SharedDisk.Claim(
                limit.shareBlocks(),
                borrows,
                figures.totalBlocks(),
                figures.residentBlocks(),
                limit.keptBlocks(figures));
    }

    /** Whole files are fetched only while the cache has fewer blocks than this. */
    void fillUpTo(long blocks) {
        limit.setUnclaimedBlocks(blocks);
    }

    /** See {@link CacheLimit#lend}. A cache with a hard limit takes no loan, but evicts what writes have added. */
    void lend(long blocks, long most) {
        if (borrows || Math.min(most, limit.limitBlocks()) < limit.shareBlocks()) {
            limit.lend(borrows ? blocks : 0, most);
        }
        evictor.evictIfDue();
    }

    /**
     * Stops serving, and returns when this agent can no longer change a file. A late answer of the source would
     * otherwise write an old block into the next data directory of the same path.
     */
    public void closeAndWait() throws IOException {
        close();
        files.close();
        sweep.awaitEnd();
    }

    /**
     * Stops serving, and prepares the map for the next server over the same files, whose agent will {@link #open} it. The
     * last server must have ended. Blocks.
     *
     * @return about how many bytes of the disk the files take; empty if the map must not be used again
     */
    public OptionalLong closeForNextServer() throws IOException {
        closeAndWait();
        if (!loop.awaitEnd(END_LIMIT) || map.isHalfFull() || !map.forgetUse()) {
            return OptionalLong.empty();
        }
        long bytes = MAP_BYTES;
        for (int index = 0; index < map.files(); index++) {
            if (map.place(index) == PresenceMap.HERE) {
                bytes += BYTES_PER_FILE + (long) map.local(index).resident() * RelationFile.BLOCK;
                if (index >= map.listed() && isResetAtStart(map.file(index))) {
                    map.retire(index);
                }
            }
        }
        return OptionalLong.of(bytes);
    }

    /** Recovery removes the forks of an unlogged relation, and creates them again under the same names. */
    private boolean isResetAtStart(RelationFile file) {
        return file.fork() != RelationFile.Fork.INIT
                && Files.exists(pgdata.resolve(file.initFork().path()));
    }

    /** Renames what an ended agent has left in its {@code shared} directory into another one. */
    public static void moveShared(Path from, Path to) throws IOException {
        Files.move(from.resolve(MAP), to.resolve(MAP), StandardCopyOption.ATOMIC_MOVE);
        if (Files.isSymbolicLink(from.resolve(IMAGE))) {
            Files.move(from.resolve(IMAGE), to.resolve(IMAGE), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /** Stops serving, without blocking. The files stay, and reads of missing blocks wait for another agent. */
    @Override
    public void close() {
        loop.close();
    }
}
