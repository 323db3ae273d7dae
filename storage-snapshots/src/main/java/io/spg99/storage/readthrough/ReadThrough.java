package io.spg99.storage.readthrough;

import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.wal.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Selector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.ToIntFunction;

/**
 * The agent of one data directory: it fetches the blocks that PostgreSQL's processes ask for, and writes them into
 * their files. docs/READ-THROUGH.md describes the design. Any thread may call it.
 *
 * <p>This class prepares the directory and connects the parts:
 *
 * <ul>
 *   <li>{@link PresenceMap} says which blocks are local, and is shared with PostgreSQL's processes.
 *   <li>{@link AgentSocket} takes their requests, on the thread of the {@link EventLoop}.
 *   <li>{@link BlockFetcher} asks the source, and writes the blocks through {@link BlockFiles}.
 *   <li>{@link Evictor} keeps the cache within its limit.
 *   <li>{@link CacheStatistics} counts.
 * </ul>
 */
public final class ReadThrough implements AutoCloseable {

    /** Largest number of blocks asked for at once: 512 kB. */
    public static final int MOST_BLOCKS = 64;

    private static final String MAP = "map";
    private static final String SOCKET = "socket";
    private static final String IMAGE = "image";

    private final Path pgdata;
    private final Path shared;
    private final PresenceMap map;
    private final EventLoop loop;
    private final BlockFiles files;
    private final CacheStatistics statistics;
    private final Evictor evictor;
    private final BlockFetcher fetcher;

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
        this.evictor = new Evictor(pgdata, shared, map, switchable, statistics, settings, loop::isClosed);
        this.fetcher = new BlockFetcher(pgdata, map, switchable, files, evictor, statistics, loop, settings);
    }

    /**
     * Makes the presence map of a data directory. Its directories must be there; files in {@code sizes} are made when they
     * are first asked for, but for those that {@link #put} or {@link #adopt} are called with. If a relation has an init fork, that one must be
     * {@link #put} before PostgreSQL starts, and the relation's other forks must not be in {@code sizes}: recovery makes them.
     *
     * @param shared where map and socket will be; must not exist; outside the data directory
     * @param sizes  in blocks, at most a segment's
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
     * Makes the presence map of a data directory and serves it: as {@link #prepare} and {@link #open}, for a {@code shared}
     * that exists and is empty, and a server that may be held already.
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
     * Begins to serve a directory that was prepared, or was served by another agent that is gone.
     *
     * @throws IOException if the map is none, or the socket cannot be made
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
            new AgentSocket(pgdata, map, agent.fetcher, loop).listen(socket, user);
        } catch (IOException e) {
            selector.close();
            throw e;
        }
        loop.start(agent.evictor::stopHolePunch);
        return agent;
    }

    /**
     * Writes blocks that PostgreSQL is going to need; those that are there already stay as they are. Blocks for as long as
     * that takes.
     *
     * @param blocks whole ones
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
     * Takes a whole file that somebody put into the data directory, before PostgreSQL starts. Never evicted: it need not be
     * what the source has. One that the map does not list is whole anyway.
     */
    public void adopt(RelationFile file) {
        int index = map.indexOf(file);
        if (index >= 0) {
            map.markPresent(index, 0, map.blocks(index), PresenceMap.READABLE | PresenceMap.DIRTY);
        }
    }

    /** Takes blocks, as the source has them, of a file of the right size that is in the data directory, before PostgreSQL starts. */
    public void present(BlockRange range) {
        map.markPresent(map.require(range.file()), range.first(), range.count(), PresenceMap.READABLE);
    }

    /** The file is in the data directory, of the right size; its blocks are missing until somebody brings them. */
    public void present(RelationFile file) {
        map.markPresent(map.require(file), 0, 0, PresenceMap.READABLE);
    }

    /**
     * Lets PostgreSQL's processes read these blocks in the base image, until they are written: they are not fetched, not by {@link #fetch}
     * either. To be called once, before PostgreSQL starts.
     *
     * @param image has them as the source does, in files of the same names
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

    /** Whether a file that the map lists, and that is there, is not what the source has. */
    public boolean isChanged(RelationFile file) throws IOException {
        int index = map.require(file);
        return map.place(index) != PresenceMap.HERE
                || map.hasChangedBlocks(index)
                || Files.size(pgdata.resolve(file.path())) != (long) map.blocks(index) * RelationFile.BLOCK;
    }

    /** The files that the map lists and that are not in the data directory: they are what the source has. */
    public List<RelationFile> absent() {
        return map.absent();
    }

    /**
     * The blocks of a file that may differ from what the source has, of those that the map lists.
     *
     * @return empty if the file is not listed, or its name means another one by now
     */
    public Optional<BitSet> changed(RelationFile file) {
        return map.changed(file);
    }

    /**
     * Goes over to a newer state of the same files, for instance the next snapshot: what is missing comes from there from now on,
     * and blocks that were changed here and are there as they are here may be evicted.
     *
     * <p>That a missing block is the same there as it was in the source so far is true because whatever changes a block writes it
     * here. The newer state must be one of this very server's past. And every transaction that was running when that state was
     * behind the server must have ended: blocks that went through redo have lost the command ids by which a transaction tells what
     * it has done itself, and the marks by which VACUUM finds pages of an index that were split meanwhile.
     *
     * @param end   of the newer state: it has no newer block
     * @param sizes of the newer state's files, in blocks; 0 for one that it does not have
     * @return false, and nothing has changed, if the newer state lacks a block that may have to be fetched: of a file that is being
     *     truncated or removed right now. A later state will do
     */
    public boolean moveTo(BlockSource newer, Lsn end, ToIntFunction<RelationFile> sizes) {
        return evictor.switchSource(newer, end, sizes);
    }

    /** All blocks of a file that the map lists; empty if it has none. */
    public Optional<BlockRange> all(RelationFile file) {
        int blocks = map.blocks(map.require(file));
        return blocks == 0 ? Optional.empty() : Optional.of(new BlockRange(file, 0, blocks));
    }

    /**
     * Fetches everything that is missing: what a server without the library needs before it starts.
     *
     * @return fails if something could not be had in time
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
     * Fetches what is missing of these blocks, in this order, a few at a time. Files that are not there, or shorter, are no error.
     *
     * @return completes when all are there; fails at the first that could not be had in time, and fetches no more then
     */
    public CompletionStage<Void> fetch(List<BlockRange> ranges) {
        return fetcher.fetch(ranges);
    }

    /**
     * As {@link #fetch}, for all that recovery is going to read and ask for ahead: what it asks for ahead meanwhile is not fetched for
     * that, as it comes anyhow, and sooner so.
     */
    public CompletionStage<Void> foresee(List<BlockRange> ranges) {
        return fetcher.fetchForRecovery(ranges);
    }

    /**
     * What has been read or written and is still here, in the order of files: what the next generation will need soon.
     *
     * @param most number of blocks
     */
    public List<BlockRange> used(int most) {
        return map.used(most);
    }

    /** Looks at all states: some milliseconds for each gigabyte of the database. */
    public ReadThroughFigures figures() {
        return statistics.figures();
    }

    /**
     * As {@link #figures}, at a small part of the cost: blocks are counted again only when the last count was long ago, and seldom while
     * nobody uses them.
     */
    public ReadThroughFigures recentFigures() {
        return statistics.recentFigures();
    }

    /**
     * Gives back the disk space of blocks that the source has as they are, those first that were not read for longest. What was
     * changed here the source may have since {@link #moveTo}.
     * Blocks for as long as that takes.
     *
     * @return how many: fewer than {@code blocks} if there are no more, or the file system cannot
     * @throws IOException if the program that does it was not built, or has failed
     */
    public long evict(long blocks) throws IOException {
        return evictor.evict(blocks);
    }

    /** Stops serving; reads that need something wait for another agent then. Files stay. Does not block. */
    @Override
    public void close() {
        loop.close();
    }
}
