package io.spg99.storage.readthrough;

import static io.spg99.storage.readthrough.ReadThrough.MOST_BLOCKS;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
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

    /** Read-ahead stops while this many blocks (32 MB) are in flight. */
    private static final int MOST_AHEAD = 4096;

    /** One {@link #fetch} has only this many requests in flight, so that PostgreSQL's reads come first. */
    private static final int LANES = 4;

    /** One request to the source. */
    private static final class Fill {
        /** The pieces of one file are adjacent in this list. */
        final List<Piece> pieces;

        final int count;

        /** The need that started this fill, or null for read-ahead. */
        final @Nullable Need owner;

        /** The owner, and the later needs that overlap with this fill. */
        final List<Need> waiting = new ArrayList<>();

        Fill(List<Piece> pieces, @Nullable Need owner) {
            this.pieces = pieces;
            this.count = Piece.blocks(pieces);
            this.owner = owner;
        }
    }

    /** A piece that is in flight, and the fill that it belongs to. */
    private record Filling(Piece piece, Fill fill) {}

    /** Blocks that a PostgreSQL process or a {@link #fetch} waits for. */
    private static final class Need {
        final List<Piece> pieces;
        final long startNanos = System.nanoTime();

        /** Completed with true when the blocks may be local, and with false if they are unavailable. */
        final CompletableFuture<Boolean> answer = new CompletableFuture<>();

        /** How many entries this need has in the waiting lists of fills. */
        int pending;

        /** Why a fill that this need owns has failed in the current attempt. */
        @Nullable
        Throwable failure;

        /** A fill that this need does not own has failed. The cause may be a block that this need does not want. */
        boolean sharedFillFailed;

        Need(List<Piece> pieces) {
            this.pieces = pieces;
        }
    }

    private final Path pgdata;
    private final PresenceMap map;
    private final BlockSource source;
    private final BlockFiles files;
    private final Evictor evictor;
    private final CacheStatistics statistics;
    private final EventLoop loop;
    private final ReadThroughSettings settings;

    /** The pieces in flight, by the index of their file. */
    private final Map<Integer, List<Filling>> fills = new HashMap<>();

    private int blocksInFlight;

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
            CacheStatistics statistics,
            EventLoop loop,
            ReadThroughSettings settings) {
        this.pgdata = pgdata;
        this.map = map;
        this.source = source;
        this.files = files;
        this.evictor = evictor;
        this.statistics = statistics;
        this.loop = loop;
        this.settings = settings;
    }

    /** See {@link ReadThrough#fetch}. Any thread may call it. */
    CompletionStage<Void> fetch(List<BlockRange> ranges) {
        Deque<Need> needs = split(ranges);
        CompletableFuture<Void> done = new CompletableFuture<>();
        List<CompletableFuture<Void>> lanes = new ArrayList<>();
        for (int i = 0; i < LANES; i++) {
            CompletableFuture<Void> lane = new CompletableFuture<>();
            lanes.add(lane);
            loop.submit(() -> fetchNext(needs, lane));
        }
        lanes.forEach(lane -> lane.whenComplete((nothing, e) -> {
            if (e != null) {
                done.completeExceptionally(e);
            }
        }));
        CompletableFuture.allOf(lanes.toArray(CompletableFuture[]::new)).thenRun(() -> done.complete(null));
        return done.minimalCompletionStage();
    }

    /** See {@link ReadThrough#foresee}. Any thread may call it. */
    CompletionStage<Void> fetchForRecovery(List<BlockRange> ranges) {
        loop.submit(() -> fetchingForRecovery = true);
        return fetch(ranges).whenComplete((nothing, e) -> loop.submit(() -> fetchingForRecovery = false));
    }

    /**
     * Fetches blocks that a PostgreSQL process waits for. Must be called on the loop's thread.
     *
     * @param reply is called on that thread, with true when the blocks may be local, or false if they are unavailable
     */
    void need(Piece piece, Consumer<Boolean> reply) {
        Need need = new Need(List.of(piece));
        need.answer.thenAccept(available -> {
            statistics.countWait(System.nanoTime() - need.startNanos, available);
            reply.accept(available);
        });
        for (int block = piece.first(); block < piece.end(); block++) {
            if (map.state(piece.file(), block) <= PresenceMap.FILLING) {
                statistics.countMiss();
            }
        }
        process(need);
    }

    /**
     * Reads ahead. Must be called on the loop's thread.
     *
     * <p>Recovery hints at single blocks, and changes many blocks of the same tables. The blocks that are compressed
     * together with such a block are fetched too: they are likely to be needed, and would be decompressed again then.
     */
    void hint(Piece piece) {
        int file = piece.file();
        int first = piece.first();
        if (piece.count() > 1) {
            startFills(List.of(piece), null);
        } else if (!fetchingForRecovery
                && map.state(file, first) == PresenceMap.MISSING
                && blocksInFlight < MOST_AHEAD) {
            List<Piece> claimed = new ArrayList<>();
            for (BlockRange range : source.together(map.file(file), first)) {
                int index = map.indexOf(range.file());
                // A file that is still absent is left out: creating it takes longer than fetching a block.
                if (index >= 0 && (index == file || map.place(index) == PresenceMap.HERE)) {
                    claim(index, range.first(), Math.min(map.blocks(index), range.first() + range.count()), claimed);
                }
            }
            if (!claimed.isEmpty()) {
                start(new Fill(claimed, null));
            }
        }
    }

    /** Splits the listed blocks of the ranges into needs of one request each. */
    private Deque<Need> split(List<BlockRange> ranges) {
        Deque<Need> needs = new ArrayDeque<>();
        List<Piece> pieces = new ArrayList<>();
        int count = 0;
        for (BlockRange range : ranges) {
            int index = map.indexOf(range.file());
            int end = index < 0 ? 0 : Math.min(map.blocks(index), range.first() + range.count());
            int first = range.first();
            while (first < end) {
                int part = Math.min(MOST_BLOCKS - count, end - first);
                pieces.add(new Piece(index, first, part));
                first += part;
                count += part;
                if (count == MOST_BLOCKS) {
                    needs.add(new Need(pieces));
                    pieces = new ArrayList<>();
                    count = 0;
                }
            }
        }
        if (count > 0) {
            needs.add(new Need(pieces));
        }
        return needs;
    }

    /** Fetches the needs one after the other, on the loop's thread. The lanes of one fetch share the queue. */
    private void fetchNext(Deque<Need> needs, CompletableFuture<Void> lane) {
        Need need = needs.poll();
        if (need == null) {
            lane.complete(null);
            return;
        }
        need.answer.whenComplete((available, e) -> {
            if (e != null || !available) {
                needs.clear();
                lane.completeExceptionally(
                        new IOException("blocks cannot be had: " + describe(need.pieces), need.failure));
            } else {
                // A direct call could overflow the stack, because thousands of needs may be local already.
                loop.submit(() -> fetchNext(needs, lane));
            }
        });
        process(need);
    }

    /** Claims the missing blocks of a range, and adds them to {@code claimed}. */
    private void claim(int file, int from, int to, List<Piece> claimed) {
        int block = from;
        while (block < to) {
            int end = endOfClaim(file, block, to);
            if (end > block) {
                claimed.add(new Piece(file, block, end - block));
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
        startFills(need.pieces, need);
        if (need.pending == 0) {
            need.answer.complete(true);
        }
    }

    /** Fetches the missing blocks. Without a need this is read-ahead, which stops at {@link #MOST_AHEAD}. */
    private void startFills(List<Piece> wanted, @Nullable Need need) {
        List<Piece> claimed = new ArrayList<>();
        int count = 0;
        for (Piece piece : wanted) {
            int block = piece.first();
            while (block < piece.end()) {
                int state = map.state(piece.file(), block);
                if (state == PresenceMap.FILLING) {
                    Filling running = need == null ? null : fillingOf(piece.file(), block);
                    if (running != null && need != null) {
                        need.pending++;
                        running.fill.waiting.add(need);
                    }
                    // A claimed block without a fill is being evicted. The process asks again until it is missing.
                    block = running == null ? block + 1 : running.piece.end();
                } else if (state != PresenceMap.MISSING) {
                    block++;
                } else if (need == null && blocksInFlight + count >= MOST_AHEAD) {
                    block = piece.end();
                } else {
                    int end = endOfClaim(piece.file(), block, Math.min(piece.end(), block + MOST_BLOCKS - count));
                    if (end > block) { // otherwise the state has just changed, and the loop reads it again
                        claimed.add(new Piece(piece.file(), block, end - block));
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

    private void start(Fill fill) {
        int count = fill.count;
        Need need = fill.owner;
        if (need != null) {
            need.pending++;
            fill.waiting.add(need);
        } else {
            statistics.countReadAhead(count);
        }
        List<BlockRange> ranges = new ArrayList<>(fill.pieces.size());
        for (Piece piece : fill.pieces) {
            fills.computeIfAbsent(piece.file(), key -> new ArrayList<>(1)).add(new Filling(piece, fill));
            ranges.add(new BlockRange(map.file(piece.file()), piece.first(), piece.count()));
        }
        blocksInFlight += count;
        CompletionStage<ByteBuffer> bytes;
        try {
            bytes = ranges.size() == 1
                    ? source.read(ranges.getFirst().file(), ranges.getFirst().first(), count)
                    : source.read(ranges);
        } catch (RuntimeException e) {
            bytes = CompletableFuture.failedFuture(e);
        }
        bytes.toCompletableFuture()
                .copy()
                .orTimeout(settings.attemptLimit().toMillis(), TimeUnit.MILLISECONDS)
                .thenAccept(content -> store(fill, content))
                .whenComplete((nothing, e) -> {
                    int outcome = e == null ? PresenceMap.READABLE : PresenceMap.MISSING;
                    for (Piece piece : fill.pieces) {
                        for (int block = piece.first(); block < piece.end(); block++) {
                            map.change(piece.file(), block, PresenceMap.FILLING, outcome);
                        }
                    }
                    loop.submit(() -> onFilled(fill, e));
                    evictor.evictIfDue();
                });
    }

    /** Runs on the thread on which the source completes its result. */
    private void store(Fill fill, ByteBuffer content) {
        int expected = fill.count * RelationFile.BLOCK;
        if (content.remaining() != expected) {
            throw new IllegalStateException(
                    "source gave other blocks: expectedBytes=" + expected + " actual=" + content.remaining());
        }
        try {
            files.write(fill.pieces, content);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
        statistics.countFetched(fill.count);
        evictor.countFetched(fill.count);
    }

    private void onFilled(Fill fill, @Nullable Throwable failure) {
        blocksInFlight -= fill.count;
        int last = -1;
        for (Piece piece : fill.pieces) {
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
    private String describe(List<Piece> pieces) {
        Piece first = pieces.getFirst();
        int count = Piece.blocks(pieces);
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
