package io.spg99.snapshot.readthrough;

import static io.spg99.snapshot.readthrough.ReadThrough.MOST_BLOCKS;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Decides which files of one cache are fetched whole, and which request comes next. A block that is fetched in order costs
 * a tenth of the CPU time of a single miss. Only the thread of the {@link EventLoop} may call it.
 *
 * <p>Misses drive everything: a file's fetch ends soon after its last miss, and nothing is repeated without one.
 */
final class WholeFiles {

    /** A file is due after misses at one in so many of its blocks. */
    private static final int NEAR_PARTS = 256;

    private static final int FAR_PARTS = 4096;
    private static final int NEAR_LEAST_MISSES = 16;
    private static final int FAR_LEAST_MISSES = 4;

    /** Nothing is due before so many misses in all files together, because a short session would only be slowed. */
    static final int NEAR_SHORT_SESSION = 512;

    static final int FAR_SHORT_SESSION = 16;

    /** A miss lets a fetch go on for so many blocks: 8 MB, or 32 MB where misses come seldom because they take long. */
    static final int NEAR_LEAD = 1024;

    static final int FAR_LEAD = 4096;

    /** A miss reads a group of eight blocks from the source. So from an eighth of a file on, all of it costs no more. */
    private static final int BREAK_EVEN_PARTS = 8;

    /** @param cost must be returned to the budget when the request has ended */
    record Request(FilePiece blocks, int cost) {}

    private static final class Progress {
        final int file;
        int misses;

        /** The next block to look at, or -1 before the file is due. */
        int next = -1;

        /** How many blocks may still be fetched without another miss. */
        int lead;

        Progress(int file) {
            this.file = file;
        }
    }

    private final PresenceMap map;
    private final WholeFileBudget budget;
    private final long id;
    private final BooleanSupplier isFar;
    private final LongSupplier room;
    private final Map<RelationFile, Integer> usedLastTime;
    private final Map<Integer, Progress> files = new HashMap<>();

    /** The files that have a lead, in the order of their turns. */
    private final SequencedSet<Progress> turns = new LinkedHashSet<>();

    private long allMisses;
    private int held;

    /**
     * @param room         returns how many blocks can be added without an eviction
     * @param usedLastTime how many blocks of each file the previous server has used
     */
    WholeFiles(
            PresenceMap map,
            WholeFileBudget budget,
            BooleanSupplier isFar,
            LongSupplier room,
            Map<RelationFile, Integer> usedLastTime) {
        this.map = map;
        this.budget = budget;
        this.id = budget.newCacheId();
        this.isFar = isFar;
        this.room = room;
        this.usedLastTime = usedLastTime;
    }

    /** Counts a wait for a single block that nobody has asked for yet. */
    void countMiss(int file) {
        if (map.blocks(file) == 0 || map.isSlru(file) || map.file(file).fork() != RelationFile.Fork.MAIN) {
            return;
        }
        boolean far = isFar.getAsBoolean();
        Progress progress = files.computeIfAbsent(file, Progress::new);
        boolean isShort = ++allMisses <= (far ? FAR_SHORT_SESSION : NEAR_SHORT_SESSION);
        if (progress.next < 0 && ++progress.misses >= missesUntilDue(file, far) && !isShort) {
            progress.misses = 0;
            progress.next = fits(file) ? 0 : -1;
        }
        if (progress.next >= 0) {
            progress.lead = far ? FAR_LEAD : NEAR_LEAD;
            turns.add(progress);
        }
    }

    /** A database that wakes again and again for the same small work would otherwise fetch its files each time. */
    private int missesUntilDue(int file, boolean far) {
        int blocks = map.blocks(file);
        int usual =
                far ? Math.max(FAR_LEAST_MISSES, blocks / FAR_PARTS) : Math.max(NEAR_LEAST_MISSES, blocks / NEAR_PARTS);
        int breakEven = blocks / BREAK_EVEN_PARTS;
        int lastTime = usedLastTime.getOrDefault(map.file(file), 0);
        return lastTime >= breakEven ? usual : Math.max(usual, Math.min(breakEven, usual + 2 * lastTime));
    }

    private boolean fits(int file) {
        long promised = turns.stream().mapToLong(other -> missing(other.file)).sum();
        return promised + missing(file) <= room.getAsLong();
    }

    private int missing(int file) {
        return Math.max(0, map.blocks(file) - map.local(file).resident());
    }

    /** Returns the next request that may begin now. Its blocks are not claimed yet. */
    Optional<Request> next() {
        while (!turns.isEmpty()) {
            Progress progress = turns.getFirst();
            int blocks = map.blocks(progress.file);
            while (progress.next < blocks && map.state(progress.file, progress.next) != PresenceMap.MISSING) {
                progress.next++;
            }
            if (progress.next == blocks || room.getAsLong() < (long) MOST_BLOCKS * (held + 1)) {
                // New misses can make the file due again, for what has failed or has been evicted meanwhile.
                turns.removeFirst();
                files.remove(progress.file);
                continue;
            }
            int cost = isFar.getAsBoolean() ? WholeFileBudget.FAR_COST : WholeFileBudget.NEAR_COST;
            return budget.take(id, held, cost) ? Optional.of(begin(progress, cost)) : Optional.empty();
        }
        return Optional.empty();
    }

    private Request begin(Progress progress, int cost) {
        // Requests end at multiples of their size, so that no compressed group is fetched by two of them.
        int end = Math.min(map.blocks(progress.file), (progress.next / MOST_BLOCKS + 1) * MOST_BLOCKS);
        FilePiece blocks = new FilePiece(progress.file, progress.next, end - progress.next);
        progress.next = end;
        progress.lead -= MOST_BLOCKS;
        turns.remove(progress);
        if (progress.lead > 0) {
            turns.add(progress);
        }
        held += cost;
        return new Request(blocks, cost);
    }

    /** Any thread may call this, because the loop of a closed agent runs no more tasks. */
    void returnToBudget(Request request, int claimedBlocks) {
        budget.countRequested(claimedBlocks);
        budget.release(request.cost());
    }

    /** After a failure the file's fetch waits for the next miss, and then goes on behind the failed blocks. */
    void onEnd(Request request, boolean succeeded) {
        held -= request.cost();
        if (!succeeded) {
            turns.removeIf(progress -> progress.file == request.blocks().file());
        }
    }
}
