package io.spg99.snapshot.readthrough;

import static io.spg99.snapshot.readthrough.PresenceMap.DIRTY_UNUSED;

import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the blocks that leave a cache, by the clock algorithm: the hand goes from file to file, and a block that was
 * used gets a second chance.
 *
 * <p>Any thread may call it. One sweep runs at a time, and the source is not switched during one.
 */
final class ClockSweep {

    /**
     * The result of {@link #evictToLimit}.
     *
     * @param hadNothingToEvict the cache is too large, and no block could go
     * @param failedForSource too few blocks could go, and the source has refused a comparison
     */
    record Outcome(boolean hadNothingToEvict, boolean failedForSource) {}

    /** Changed blocks are compared with the source this many at a time, so that they share a round trip. */
    private static final int COMPARED_AT_ONCE = 4 * ReadThrough.MOST_BLOCKS;

    /** What the hand does with the blocks that were not used recently. */
    private enum Pass {
        /** Evicts clean blocks, and dirty ones that the source has. */
        EVICT,
        /** Evicts only clean blocks, so it never waits for the source. */
        EVICT_CLEAN,
        /** Makes the dirty blocks clean that the source has. */
        MARK_CLEAN
    }

    private final PresenceMap map;
    private final SwitchableSource source;
    private final CacheStatistics statistics;
    private final CacheLimit limit;
    private final RecentReadAhead readAhead;
    private final LargeScans largeScans;
    private final BlockRemover remover;
    private final SourceComparison comparison;
    private final BooleanSupplier closed;

    /** Whether the last eviction with the current source found too few blocks to evict. */
    private volatile boolean fellShort;

    /** The end of the source, if the last eviction left the cache above its limit with blocks that are newer. */
    private volatile @Nullable Lsn outgrownSource;

    /** A sweep and a switch of the source hold this lock. It guards the comparison and the fields below. */
    private final Object lock = new Object();

    /** The index of the file at which the next eviction begins. */
    private int hand;

    /** The blocks that {@link #giveBackIfAsked} has evicted so far. */
    private long givenBack;

    /** @param closed tells whether the agent has been closed, which ends a sweep */
    ClockSweep(
            Path pgdata,
            Path shared,
            PresenceMap map,
            SwitchableSource source,
            CacheStatistics statistics,
            ReadThroughSettings settings,
            BooleanSupplier closed) {
        long shareBlocks = settings.cacheLimit() / RelationFile.BLOCK;
        this.map = map;
        this.source = source;
        this.statistics = statistics;
        this.closed = closed;
        this.readAhead = new RecentReadAhead(shareBlocks);
        this.largeScans = new LargeScans(map, readAhead.limit());
        this.limit = new CacheLimit(shareBlocks, readAhead, statistics);
        this.remover = new BlockRemover(pgdata, shared, map, limit, closed);
        this.comparison = new SourceComparison(pgdata, map, source, limit, remover, settings.attemptLimit());
    }

    CacheLimit limit() {
        return limit;
    }

    /**
     * See {@link ReadThrough#moveTo}. It takes the lock because an eviction turns a dirty block into a missing one,
     * which the newer source would have to have.
     */
    boolean switchSource(BlockSource newer, Lsn end, ToIntFunction<RelationFile> sizes) {
        synchronized (lock) {
            for (int file = 0; file < map.files(); file++) {
                // An added file that is still being created has no states yet, and will get only dirty ones.
                int place = map.place(file);
                boolean mayLack = file < map.listed() ? place != PresenceMap.GONE : place == PresenceMap.HERE;
                if (mayLack && map.needsSourceFrom(file, sizes.applyAsInt(map.file(file)))) {
                    return false;
                }
            }
            source.switchTo(newer, end);
            fellShort = false;
            comparison.setSourceSizes(sizes);
        }
        return true;
    }

    /** Lets eviction compare dirty blocks with the first source. Must be called before {@link #switchSource}. */
    void describeFirstSource(Lsn end, ToIntFunction<RelationFile> sizes) {
        synchronized (lock) {
            comparison.setSourceSizes(sizes);
            source.firstEndsAt(end);
        }
    }

    /** Keeps blocks that a scan is about to read out of the evictions that the limit causes. */
    void spare(FilePiece piece) {
        readAhead.add(piece);
    }

    /** Notes blocks that are being fetched for a scan. They are evicted first if their relation does not fit. */
    void noteScan(FilePiece fetched) {
        largeScans.note(fetched, limit.targetBlocks());
    }

    /** See {@link ReadThrough#needsSourceAfter}. */
    boolean needsSourceAfter(Lsn newest) {
        Lsn outgrown = outgrownSource;
        return outgrown != null && !outgrown.isBefore(newest);
    }

    /** Returns whether the next eviction is unlikely to reach the limit. */
    boolean fellShort() {
        return fellShort;
    }

    /** Notes that an eviction has ended with an exception. */
    void onFailed() {
        fellShort = true;
    }

    /** Returns how many blocks were freed since the last {@link #evictToLimit} began. */
    long freedBlocks() {
        return remover.freed();
    }

    Outcome evictToLimit() throws IOException {
        remover.resetFreed();
        synchronized (lock) {
            long excess = statistics.recount().residentBlocks() - limit.targetBlocks();
            boolean full = excess > 0;
            limit.setFull(full);
            long evicted = full ? sweep(Pass.EVICT, excess, readAhead::of) : 0;
            boolean tooFew = excess - evicted > limit.stepBlocks();
            fellShort = tooFew;
            Lsn end = source.end();
            outgrownSource =
                    tooFew && !limit.isLifted() && end != null && comparison.hasManyNewerThan(end) ? end : null;
            return new Outcome(full && evicted == 0, comparison.takeFailure() && tooFew);
        }
    }

    /**
     * Evicts clean blocks if the limit was lowered. Comparisons call this too while they hold no claim, so that a slow
     * source does not keep the disk full.
     */
    void giveBackIfAsked() throws IOException {
        if (limit.beginGivingBack()) {
            synchronized (lock) {
                long surplus = limit.surplus(statistics.recount());
                if (surplus > 0) {
                    limit.setFull(true);
                    givenBack += sweep(Pass.EVICT_CLEAN, surplus + limit.stepBlocks(), readAhead::of);
                }
            }
        }
    }

    /** Borrowed space must be free at short notice, but a dirty block can go only after a read of the source. */
    void markCleanBeyondShare() throws IOException {
        long dirty =
                limit.limitBlocks() > limit.shareBlocks() ? statistics.recount().dirtyBlocks() : 0;
        if (dirty > limit.shareBlocks()) {
            sweep(Pass.MARK_CLEAN, dirty - limit.shareBlocks() + limit.stepBlocks(), file -> new BitSet());
            statistics.recount();
        }
    }

    /** See {@link ReadThrough#evict}. */
    long evict(long blocks) throws IOException {
        return sweep(Pass.EVICT, blocks, file -> new BitSet());
    }

    /**
     * Moves the hand until the pass has dealt with so many blocks, and returns their number.
     *
     * @param spared returns the clean blocks of a file that must stay
     */
    private long sweep(Pass pass, long blocks, IntFunction<BitSet> spared) throws IOException {
        synchronized (lock) {
            if (limit.isLifted() || closed.getAsBoolean()) {
                return 0;
            }
            remover.start();
            long done = pass == Pass.MARK_CLEAN ? 0 : sweepLargeScans(pass, blocks, spared);
            int file = hand;
            // The hand goes round twice, because the first pass over a used block only clears its mark.
            for (int seen = 0;
                    seen < 2 * map.files() + 1 && done < blocks && !closed.getAsBoolean() && !limit.isLifted();
                    seen++) {
                done += sweepPiece(pass, new FilePiece(file, 0, PresenceMap.SEGMENT_BLOCKS), blocks - done, spared);
                if (done < blocks) {
                    file = (file + 1) % Math.max(1, map.files());
                }
                hand = file;
            }
            return done;
        }
    }

    private long sweepLargeScans(Pass pass, long blocks, IntFunction<BitSet> spared) throws IOException {
        long done = 0;
        while (done < blocks) {
            Optional<FilePiece> passed = largeScans.takePassed(blocks - done);
            if (passed.isEmpty()) {
                break;
            }
            done += sweepPiece(pass, passed.get(), blocks - done, spared);
        }
        return done;
    }

    private long sweepPiece(Pass pass, FilePiece piece, long most, IntFunction<BitSet> spared) throws IOException {
        int file = piece.file();
        if (file >= map.files() || map.place(file) != PresenceMap.HERE || map.isSlru(file)) {
            return 0;
        }
        Lsn sourceEnd = pass == Pass.EVICT_CLEAN ? null : source.end();
        BitSet staying = spared.apply(file);
        int extent = Math.min(piece.end(), map.extent(file));
        List<FilePiece> changed = new ArrayList<>();
        int waiting = 0;
        long done = 0;
        int block = map.nextKnown(file, piece.first(), extent);
        while (block < extent && done < most && !limit.isLifted() && !closed.getAsBoolean()) {
            int bound = block + (int) Math.min(extent - block, most - done - waiting);
            int end = block;
            while (pass != Pass.MARK_CLEAN
                    && end < bound
                    && !staying.get(end)
                    && map.change(file, end, PresenceMap.READABLE, PresenceMap.FILLING)) {
                end++;
            }
            if (end > block) {
                done += remover.remove(file, block, end) ? end - block : 0;
            } else if (sourceEnd != null && map.state(file, block) == DIRTY_UNUSED && comparison.isComparable(file)) {
                end = endOfDirty(file, block + 1, Math.min(bound, block + ReadThrough.MOST_BLOCKS));
                changed.add(new FilePiece(file, block, end - block));
                waiting += end - block;
            } else {
                if (pass != Pass.MARK_CLEAN) {
                    map.change(file, end, PresenceMap.READABLE | PresenceMap.USED, PresenceMap.READABLE);
                }
                if (pass != Pass.EVICT_CLEAN) {
                    map.change(file, end, DIRTY_UNUSED | PresenceMap.USED, DIRTY_UNUSED);
                }
                end++;
            }
            block = map.nextKnown(file, end, extent);
            boolean last = block == extent || done + waiting >= most;
            if (sourceEnd != null && waiting > 0 && (last || waiting >= COMPARED_AT_ONCE)) {
                long before = givenBack;
                giveBackIfAsked();
                done += comparison.release(file, changed, sourceEnd, pass != Pass.MARK_CLEAN, this::giveBackIfAsked);
                done += pass == Pass.EVICT ? givenBack - before : 0;
                changed.clear();
                waiting = 0;
            }
        }
        return done;
    }

    private int endOfDirty(int file, int first, int bound) {
        int end = first;
        while (end < bound && map.state(file, end) == DIRTY_UNUSED) {
            end++;
        }
        return end;
    }

    /** Returns when the running eviction of a closed agent has ended. No other one begins. */
    void awaitEnd() throws IOException {
        synchronized (lock) {
            remover.stop();
        }
    }

    /** See {@link BlockRemover#stop}. */
    void stopHolePunch() throws IOException {
        remover.stop();
    }
}
