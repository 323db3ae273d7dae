package io.spg99.snapshot.readthrough;

import static io.spg99.snapshot.readthrough.ReadThrough.MOST_BLOCKS;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches missing blocks from the source into the data directory, and tries again until the read limit is over.
 *
 * <p>Its fields belong to the thread of the {@link EventLoop}. Fetched blocks are written by the thread on which the
 * {@link BlockSource} completes its result. A block is written only after it has been claimed, by a change of its state
 * from missing to filling, because no PostgreSQL process writes to a claimed block.
 */
final class BlockFetcher {

    /** All parts of the agent log under one name. */
    private static final Logger LOG = LoggerFactory.getLogger(ReadThrough.class);

    /**
     * Read-ahead waits while this many requests (24 MB) are in flight. A generation has more threads than that for a
     * remote source, so a read of PostgreSQL finds a free one.
     */
    static final int MOST_REQUESTS = 48;

    /** Read-ahead and each {@link #fetch} may always have this many requests in flight. A near source needs no more. */
    static final int LEAST_REQUESTS = 4;

    /** One {@link #fetch} from a far source has up to this many, which leaves room for scans. */
    static final int FAR_FETCH_REQUESTS = 24;

    /** All agents of a process share its heap. Read-ahead slows down when their requests fill a sixteenth of it. */
    private static final long MOST_BLOCKS_OF_PROCESS = Runtime.getRuntime().maxMemory() / 16 / RelationFile.BLOCK;

    private static final AtomicInteger BLOCKS_OF_PROCESS = new AtomicInteger();

    /** How many blocks a scan asks for ahead at most: 4 MB from a near source, and 32 MB from a far one. */
    private static final int NEAR_WINDOW = 512;

    private static final int FAR_WINDOW = 4096;

    /** The oldest waiting hint is dropped beyond this number. Recovery has 256 outstanding. */
    private static final int MOST_HINTS = 1024;

    /** A read waits at most so long for eviction, which may itself be waiting for the source. */
    private static final Duration LONGEST_HOLD = Duration.ofMillis(50);

    private static final Duration HOLD_STEP = Duration.ofMillis(2);

    /** One request to the source. */
    private static final class Fill {
        /** The pieces of one file are adjacent in this list. */
        final List<FilePiece> pieces;

        final int count;

        /** The need that started this fill, or null for read-ahead. */
        final @Nullable Need owner;

        /** The owner, and the later needs that overlap with this fill. */
        final List<Need> waiting = new ArrayList<>();

        Fill(List<FilePiece> pieces, @Nullable Need owner) {
            this.pieces = pieces;
            this.count = FilePiece.blocks(pieces);
            this.owner = owner;
        }
    }

    /** A piece that is in flight, and the fill that it belongs to. */
    private record Filling(FilePiece piece, Fill fill) {}

    /** Blocks that a PostgreSQL process or a {@link #fetch} waits for. */
    private static final class Need {
        final List<FilePiece> pieces;
        final long startNanos = System.nanoTime();

        /** False once nobody waits any more. A truncation waits for fills, so those of such a need are not repeated. */
        final BooleanSupplier wanted;

        /** Completed with true when the blocks may be local, and with false if they are unavailable. */
        final CompletableFuture<Boolean> answer = new CompletableFuture<>();

        /** How many entries this need has in the waiting lists of fills. */
        int pending;

        /** Why a fill that this need owns has failed in the current attempt. */
        @Nullable
        Throwable failure;

        /** A fill that this need does not own has failed. The cause may be a block that this need does not want. */
        boolean sharedFillFailed;

        Need(List<FilePiece> pieces, BooleanSupplier wanted) {
            this.pieces = pieces;
            this.wanted = wanted;
        }
    }

    /** One call of {@link #fetch}. */
    private static final class Batch {
        final Deque<List<FilePiece>> requests;
        final CompletableFuture<Void> done = new CompletableFuture<>();
        int running;

        Batch(List<List<FilePiece>> requests) {
            this.requests = new ArrayDeque<>(requests);
        }
    }

    private final Path pgdata;
    private final PresenceMap map;
    private final BlockSource source;
    private final BlockFiles files;
    private final Evictor evictor;
    private final ClockSweep sweep;
    private final CacheStatistics statistics;
    private final EventLoop loop;
    private final ReadThroughSettings settings;

    /** The pieces in flight, by the index of their file. */
    private final Map<Integer, List<Filling>> fills = new HashMap<>();

    /** The hints for which there was no room yet. Their blocks are not claimed, so a read does not wait for them. */
    private final Deque<FilePiece> hints = new ArrayDeque<>();

    private final SourceLatency latency = new SourceLatency();

    private int requestsInFlight;

    /** Null unless files may be fetched whole. */
    private @Nullable WholeFiles wholeFiles;

    /** Whether the last fill failed. */
    private boolean sourceFails;

    /** True during {@link #fetchForRecovery}, when hints at single blocks are ignored. */
    private boolean fetchingForRecovery;

    BlockFetcher(
            Path pgdata,
            PresenceMap map,
            BlockSource source,
            BlockFiles files,
            Evictor evictor,
            ClockSweep sweep,
            CacheStatistics statistics,
            EventLoop loop,
            ReadThroughSettings settings) {
        this.pgdata = pgdata;
        this.map = map;
        this.source = source;
        this.files = files;
        this.evictor = evictor;
        this.sweep = sweep;
        this.statistics = statistics;
        this.loop = loop;
        this.settings = settings;
        publishWindow();
    }

    /** A window takes at most a quarter of the cache, or its blocks would displace each other. */
    private void publishWindow() {
        long window =
                Math.min(latency.isFar() ? FAR_WINDOW : NEAR_WINDOW, settings.cacheLimit() / RelationFile.BLOCK / 4);
        map.setReadAhead((int) window, latency.isFar());
    }

    /** Whether a request that nobody waits for may begin. */
    private boolean hasRoom() {
        return requestsInFlight < LEAST_REQUESTS
                || (requestsInFlight < MOST_REQUESTS && BLOCKS_OF_PROCESS.get() < MOST_BLOCKS_OF_PROCESS);
    }

    /** See {@link ReadThrough#fetch}. Any thread may call it. */
    CompletionStage<Void> fetch(List<BlockRange> ranges) {
        Batch batch = new Batch(FilePiece.requests(listed(ranges)));
        loop.submit(() -> advance(batch));
        return batch.done.minimalCompletionStage();
    }

    /** See {@link ReadThrough#foresee}. Any thread may call it. */
    CompletionStage<Void> fetchForRecovery(List<BlockRange> ranges) {
        loop.submit(() -> fetchingForRecovery = true);
        return fetch(ranges).whenComplete((nothing, e) -> loop.submit(() -> fetchingForRecovery = false));
    }

    /** See {@link ReadThrough#fetchWholeFiles}. Any thread may call it. */
    void allowWholeFiles(WholeFileBudget budget, BooleanSupplier readsBucket, Map<RelationFile, Integer> usedLastTime) {
        // A Pageserver on a busy machine can look far too, and more requests would only make it busier.
        BooleanSupplier isFar = () -> latency.isFar() && readsBucket.getAsBoolean();
        loop.submit(() -> {
            if (wholeFiles == null) {
                wholeFiles = new WholeFiles(map, budget, isFar, sweep.limit()::blocksToFill, usedLastTime);
            }
        });
    }

    /**
     * Fetches blocks that a PostgreSQL process waits for. Must be called on the loop's thread.
     *
     * @param isRecovery whether the process replays WAL
     * @param wanted tells whether the process still waits
     * @param reply is called on that thread, with true when the blocks may be local, or false if they are unavailable
     */
    void need(FilePiece piece, boolean isRecovery, BooleanSupplier wanted, Consumer<Boolean> reply) {
        if (wholeFiles != null
                && !isRecovery
                && piece.count() == 1
                && map.state(piece.file(), piece.first()) == PresenceMap.MISSING) {
            wholeFiles.countMiss(piece.file());
        }
        Need need = new Need(List.of(piece), wanted);
        statistics.waitsFor(need.answer);
        need.answer.thenAccept(available -> {
            statistics.countWait(System.nanoTime() - need.startNanos, available);
            reply.accept(available);
        });
        for (int block = piece.first(); block < piece.end(); block++) {
            if (map.state(piece.file(), block) <= PresenceMap.FILLING) {
                statistics.countMiss();
            }
        }
        if (piece.count() == 1
                && (latency.isFar() || fetchingForRecovery)
                && !sweep.limit().isFull()
                && hasRoom()) {
            // The round trip brings the whole group anyway, and recovery would decompress it again for its other
            // blocks. The need joins that fill, and asks alone if it fails.
            statistics.countReadAhead(Math.max(0, fetchGroup(piece.file(), piece.first()) - 1));
        }
        processAfterEviction(need);
        fetchWholeFiles();
    }

    /** Starts requests for the files that are due, after all hints. */
    private void fetchWholeFiles() {
        WholeFiles whole = wholeFiles;
        while (whole != null && hints.isEmpty() && hasRoom()) {
            Optional<WholeFiles.Request> next = whole.next();
            if (next.isEmpty()) {
                return;
            }
            WholeFiles.Request request = next.get();
            List<FilePiece> claimed = new ArrayList<>();
            claim(
                    request.blocks().file(),
                    request.blocks().first(),
                    request.blocks().end(),
                    claimed);
            statistics.countReadAhead(FilePiece.blocks(claimed));
            CompletionStage<?> ended =
                    claimed.isEmpty() ? CompletableFuture.allOf() : start(new Fill(claimed, null), false);
            ended.whenComplete((nothing, failure) -> {
                whole.returnToBudget(request, FilePiece.blocks(claimed));
                loop.submit(() -> {
                    whole.onEnd(request, failure == null);
                    fetchWholeFiles();
                });
            });
        }
    }

    /**
     * Delays a need while eviction is behind. Otherwise a fast scan would fill the disk faster than eviction frees it.
     */
    private void processAfterEviction(Need need) {
        if (evictor.isBehind() && System.nanoTime() - need.startNanos < LONGEST_HOLD.toNanos()) {
            loop.submitAfter(HOLD_STEP, () -> processAfterEviction(need));
        } else {
            process(need);
        }
    }

    /**
     * Reads ahead. Must be called on the loop's thread.
     *
     * <p>Recovery hints at single blocks, and changes many blocks of the same tables. The blocks that are compressed
     * together with such a block are fetched too: they are likely to be needed, and would be decompressed again then.
     */
    void hint(FilePiece piece) {
        if (piece.count() > 1) {
            sweep.spare(piece);
        } else if (fetchingForRecovery) {
            return;
        }
        if (hints.size() == MOST_HINTS) {
            hints.removeFirst();
        }
        hints.addLast(piece);
        readAhead();
    }

    /** Starts requests for the waiting hints, oldest first, while there is room. */
    private void readAhead() {
        while (!hints.isEmpty() && hasRoom() && !evictor.isBehind()) {
            FilePiece piece = hints.removeFirst();
            if (piece.count() == 1) {
                statistics.countReadAhead(fetchGroup(piece.file(), piece.first()));
                continue;
            }
            // Requests end at multiples of their size, so that no compressed group is fetched by two of them.
            int end = Math.min(piece.end(), (piece.first() / MOST_BLOCKS + 1) * MOST_BLOCKS);
            if (end < piece.end()) {
                hints.addFirst(new FilePiece(piece.file(), end, piece.end() - end));
            }
            List<FilePiece> claimed = new ArrayList<>();
            claim(piece.file(), piece.first(), end, claimed);
            claimed.forEach(sweep::noteScan);
            statistics.countReadAhead(startUnowned(claimed));
        }
    }

    /** Fetches a missing block with those that are compressed together with it, and returns their number. */
    private int fetchGroup(int file, int block) {
        if (map.state(file, block) != PresenceMap.MISSING) {
            return 0;
        }
        List<FilePiece> claimed = new ArrayList<>();
        for (FilePiece piece : listed(source.together(map.file(file), block))) {
            // A file that is still absent is left out: creating it takes longer than fetching a block.
            if (piece.file() == file || map.place(piece.file()) == PresenceMap.HERE) {
                claim(piece.file(), piece.first(), piece.end(), claimed);
            }
        }
        return startUnowned(claimed);
    }

    /** Returns the number of blocks. */
    private int startUnowned(List<FilePiece> claimed) {
        if (!claimed.isEmpty()) {
            start(new Fill(claimed, null));
        }
        return FilePiece.blocks(claimed);
    }

    /** Returns the parts of the ranges that the map lists. */
    private List<FilePiece> listed(List<BlockRange> ranges) {
        List<FilePiece> pieces = new ArrayList<>();
        for (BlockRange range : ranges) {
            int index = map.indexOf(range.file());
            int count = index < 0 ? 0 : Math.min(map.blocks(index) - range.first(), range.count());
            if (count > 0) {
                pieces.add(new FilePiece(index, range.first(), count));
            }
        }
        return pieces;
    }

    /** Starts as many of a batch's requests as it may have in flight. Each has the whole read limit from now on. */
    private void advance(Batch batch) {
        while (!batch.requests.isEmpty()
                && (batch.running < LEAST_REQUESTS
                        || (batch.running < FAR_FETCH_REQUESTS && latency.isFar() && hasRoom()))) {
            Need need = new Need(batch.requests.removeFirst(), () -> true);
            batch.running++;
            need.answer.thenAccept(available -> {
                if (!available) {
                    batch.requests.clear();
                    batch.done.completeExceptionally(
                            new IOException("blocks cannot be had: " + describe(need.pieces), need.failure));
                }
                // A direct call could overflow the stack, because thousands of needs may be local already.
                loop.submit(() -> {
                    batch.running--;
                    advance(batch);
                });
            });
            process(need);
        }
        if (batch.running == 0) {
            batch.done.complete(null);
        }
    }

    /** Claims the missing blocks of a range, and adds them to {@code claimed}. */
    private void claim(int file, int from, int to, List<FilePiece> claimed) {
        int block = from;
        while (block < to) {
            int end = endOfClaim(file, block, to);
            if (end > block) {
                claimed.add(new FilePiece(file, block, end - block));
            }
            block = end + 1;
        }
    }

    private int endOfClaim(int file, int first, int limit) {
        int end = first;
        while (end < limit && map.change(file, end, PresenceMap.MISSING, PresenceMap.FILLING)) {
            end++;
        }
        return end;
    }

    private void process(Need need) {
        need.pending = 0;
        need.failure = null;
        need.sharedFillFailed = false;
        if (need.wanted.getAsBoolean()) {
            startFills(need);
        }
        if (need.pending == 0) {
            need.answer.complete(true);
        }
    }

    /** Fetches the missing blocks of a need, and lets it wait for those that are in flight already. */
    private void startFills(Need need) {
        List<FilePiece> claimed = new ArrayList<>();
        int count = 0;
        for (FilePiece piece : need.pieces) {
            int block = piece.first();
            while (block < piece.end()) {
                int state = map.state(piece.file(), block);
                if (state == PresenceMap.FILLING) {
                    Filling running = fillingOf(piece.file(), block);
                    if (running != null) {
                        need.pending++;
                        running.fill.waiting.add(need);
                    }
                    // A claimed block without a fill is being evicted. The process asks again until it is missing.
                    block = running == null ? block + 1 : running.piece.end();
                } else if (state != PresenceMap.MISSING) {
                    block++;
                } else {
                    int end = endOfClaim(piece.file(), block, Math.min(piece.end(), block + MOST_BLOCKS - count));
                    if (end > block) { // otherwise the state has just changed, and the loop reads it again
                        claimed.add(new FilePiece(piece.file(), block, end - block));
                        count += end - block;
                        block = end;
                    }
                    if (count == MOST_BLOCKS) {
                        start(new Fill(claimed, need));
                        claimed = new ArrayList<>();
                        count = 0;
                    }
                }
            }
        }
        if (!claimed.isEmpty()) {
            start(new Fill(claimed, need));
        }
    }

    private @Nullable Filling fillingOf(int file, int block) {
        for (Filling filling : fills.getOrDefault(file, List.of())) {
            if (filling.piece.covers(block)) {
                return filling;
            }
        }
        return null;
    }

    /**
     * Returns the numbers, within a fill, of the empty pages of visibility maps. Such a page may stand for a lost one that
     * comes back later, with bits that PostgreSQL saw no need to clear. So it counts as changed: the cache keeps it, and the
     * next snapshot records it as empty.
     */
    private BitSet emptyVisibilityPages(Fill fill, ByteBuffer content) {
        BitSet empty = new BitSet();
        int first = 0;
        for (FilePiece piece : fill.pieces) {
            if (map.file(piece.file()).fork() == RelationFile.Fork.VISIBILITY_MAP) {
                ByteBuffer zeros = ByteBuffer.allocate(RelationFile.BLOCK);
                for (int i = first; i < first + piece.count(); i++) {
                    empty.set(
                            i,
                            zeros.equals(
                                    content.slice(content.position() + i * RelationFile.BLOCK, RelationFile.BLOCK)));
                }
            }
            first += piece.count();
        }
        return empty;
    }

    private void start(Fill fill) {
        start(fill, true);
    }

    /** @param isTimed false for large requests that come in such numbers that a near source would seem far */
    private CompletionStage<?> start(Fill fill, boolean isTimed) {
        int count = fill.count;
        Need need = fill.owner;
        if (need != null) {
            need.pending++;
            fill.waiting.add(need);
        }
        for (FilePiece piece : fill.pieces) {
            fills.computeIfAbsent(piece.file(), key -> new ArrayList<>(1)).add(new Filling(piece, fill));
        }
        int others = requestsInFlight++;
        BitSet changed = new BitSet();
        long began = System.nanoTime();
        BLOCKS_OF_PROCESS.addAndGet(count);
        return FilePiece.read(fill.pieces, map, source, settings.attemptLimit())
                .thenApply(content -> {
                    long nanos = System.nanoTime() - began;
                    changed.or(emptyVisibilityPages(fill, content));
                    store(fill, content);
                    return nanos;
                })
                .whenComplete((nanos, e) -> {
                    BLOCKS_OF_PROCESS.addAndGet(-count);
                    int number = 0;
                    for (FilePiece piece : fill.pieces) {
                        for (int block = piece.first(); block < piece.end(); block++) {
                            int filled = changed.get(number++) ? PresenceMap.DIRTY_UNUSED : PresenceMap.READABLE;
                            map.change(
                                    piece.file(), block, PresenceMap.FILLING, e == null ? filled : PresenceMap.MISSING);
                        }
                    }
                    if (e == null) {
                        // An eviction that began before this point may have missed the blocks in its count of the
                        // cache.
                        evictor.countFetched(count);
                    }
                    loop.submit(() -> {
                        if (e == null && isTimed) {
                            measure(nanos, others);
                        }
                        onFilled(fill, e);
                    });
                    evictor.evictIfDue();
                });
    }

    /** Runs on the thread on which the source completes its result. */
    private void store(Fill fill, ByteBuffer content) {
        try {
            files.write(fill.pieces, content);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
        statistics.countFetched(fill.count);
    }

    private void measure(long nanos, int otherRequests) {
        boolean wasFar = latency.isFar();
        latency.record(nanos, otherRequests);
        if (latency.isFar() != wasFar) {
            publishWindow();
        }
    }

    private void onFilled(Fill fill, @Nullable Throwable failure) {
        requestsInFlight--;
        int last = -1;
        for (FilePiece piece : fill.pieces) {
            if (piece.file() != last) {
                last = piece.file();
                fills.computeIfPresent(last, (file, others) -> {
                    others.removeIf(filling -> filling.fill == fill);
                    return others.isEmpty() ? null : others;
                });
            }
        }
        logOutcome(fill, failure);
        for (Need need : fill.waiting) {
            need.pending--;
            if (failure != null && need == fill.owner) {
                need.failure = failure;
            } else if (failure != null) {
                need.sharedFillFailed = true;
            }
            if (need.pending == 0) {
                settle(need);
            }
        }
        readAhead();
    }

    /** Logs the first failure of a series, and the first success after it. */
    private void logOutcome(Fill fill, @Nullable Throwable failure) {
        if (failure != null && !sourceFails) {
            LOG.warn("blocks could not be fetched, trying again: pgdata={} {}", pgdata, describe(fill.pieces), failure);
        } else if (failure == null && sourceFails) {
            LOG.info("blocks are fetched again: pgdata={}", pgdata);
        }
        sourceFails = failure != null;
    }

    /** Answers a need whose fills have all ended, or tries it again. */
    private void settle(Need need) {
        Throwable failure = need.failure;
        boolean permanent = failure != null && isUnreadable(failure);
        long waited = System.nanoTime() - need.startNanos;
        if (failure == null && need.sharedFillFailed && !loop.isClosed()) {
            process(need);
        } else if (failure == null) {
            need.answer.complete(true);
        } else if (permanent || waited >= settings.readLimit().toNanos() || loop.isClosed()) {
            LOG.error(
                    "a read fails, its blocks cannot be had: pgdata={} {} waited={}ms",
                    pgdata,
                    describe(need.pieces),
                    TimeUnit.NANOSECONDS.toMillis(waited),
                    failure);
            need.answer.complete(false);
        } else {
            loop.retryLater(() -> process(need));
        }
    }

    /** Names the first block and the number of blocks, for a message. */
    private String describe(List<FilePiece> pieces) {
        FilePiece first = pieces.getFirst();
        int count = FilePiece.blocks(pieces);
        return "file=" + map.file(first.file()).path() + " first=" + first.first() + " count=" + count;
    }

    private static boolean isUnreadable(Throwable failure) {
        for (Throwable e = failure; e != null; e = e.getCause()) {
            if (e instanceof UnreadableBlocksException) {
                return true;
            }
        }
        return false;
    }
}
