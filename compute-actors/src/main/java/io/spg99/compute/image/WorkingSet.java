package io.spg99.compute.image;

import io.spg99.base.thread.Blocking;
import io.spg99.snapshot.pages.HotBlocks;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The blocks that a writer uses, as a prewarm list for its standby. Replay brings a standby only the blocks that
 * change. One object serves one cache, and any thread may call it.
 */
final class WorkingSet {

    private static final Logger LOG = LoggerFactory.getLogger(WorkingSet.class);

    /** More ranges would not fit into a prewarm list. */
    static final int MOST_RANGES = 80_000;

    /** Joining ranges across a wider gap would fetch mostly blocks that nobody has read. */
    private static final int WIDEST_GAP = 16;

    /** This many blocks are compressed together. */
    private static final int GROUP = 8;

    private final AtomicBoolean fetching = new AtomicBoolean();

    private volatile int listedHash;
    private volatile Optional<String> fetchedKey = Optional.empty();

    /** Returns the writer's blocks, unless they are the same as at the last call. */
    Optional<List<BlockRange>> listIfChanged(ReadThrough agent) {
        List<BlockRange> used = shorten(first(smallFilesFirst(agent.used(Integer.MAX_VALUE)), mostBlocks(agent)));
        int before = listedHash;
        listedHash = used.hashCode();
        return listedHash == before ? Optional.empty() : Optional.of(used);
    }

    /** Does not block. A fetch that still runs is not disturbed, and the next call repeats one that has failed. */
    void fetchIfChanged(HotBlocks lists, ReadThrough agent, Executor blocking) {
        if (!fetching.compareAndSet(false, true)) {
            return;
        }
        Blocking.run(blocking, () -> fetch(lists, agent))
                .thenCompose(fetched -> fetched)
                .whenComplete((done, failure) -> {
                    fetching.set(false);
                    if (failure != null) {
                        LOG.info("a standby cannot fetch the writer's blocks: reason={}", failure.toString());
                    }
                });
    }

    private CompletionStage<Void> fetch(HotBlocks lists, ReadThrough agent) throws IOException {
        Optional<String> key = lists.newestKey();
        if (key.equals(fetchedKey)) {
            return CompletableFuture.allOf();
        }
        return agent.fetch(first(lists.read(key).hot(), mostBlocks(agent))).thenRun(() -> fetchedKey = key);
    }

    /** The rest of the cache is left to replay. */
    private static int mostBlocks(ReadThrough agent) {
        return Math.clamp(agent.limit() / RelationFile.BLOCK / 4 * 3, 0, Integer.MAX_VALUE);
    }

    /** If not all blocks fit, those of the largest tables are left out. Indexes and small tables are read more often. */
    static List<BlockRange> smallFilesFirst(List<BlockRange> ranges) {
        Map<RelationFile, Long> blocks = ranges.stream()
                .collect(Collectors.groupingBy(BlockRange::file, Collectors.summingLong(BlockRange::count)));
        return ranges.stream()
                .sorted(Comparator.comparing(range -> blocks.getOrDefault(range.file(), 0L)))
                .toList();
    }

    /** Joins neighbours until the list is short enough, and drops what is still too much. */
    static List<BlockRange> shorten(List<BlockRange> ranges) {
        List<BlockRange> joined = ranges;
        for (int gap = 1; joined.size() > MOST_RANGES && gap <= WIDEST_GAP; gap *= 2) {
            joined = join(joined, gap);
        }
        return joined.subList(0, Math.min(joined.size(), MOST_RANGES));
    }

    private static List<BlockRange> join(List<BlockRange> ranges, int gap) {
        List<BlockRange> joined = new ArrayList<>();
        for (BlockRange next : ranges) {
            BlockRange last = joined.isEmpty() ? next : joined.getLast();
            if (!joined.isEmpty()
                    && last.file().equals(next.file())
                    && next.first() <= last.first() + last.count() + gap) {
                joined.removeLast();
                joined.add(new BlockRange(last.file(), last.first(), next.first() + next.count() - last.first()));
            } else {
                joined.add(next);
            }
        }
        return joined;
    }

    /**
     * Estimates from a prewarm list how many blocks of each file its server has used. A full list has only the first used
     * blocks of its largest files, so the rest of a file is taken to be used as densely.
     *
     * <p>From one block in each compressed group on, a file is fetched whole. That pays only if the blocks are spread over it,
     * so the result stays below that number if they are in less than half of its groups, as the latest rows of a table are.
     */
    static Map<RelationFile, Integer> blocksByFile(
            List<BlockRange> list, int limit, ToIntFunction<RelationFile> sizes) {
        Map<RelationFile, Integer> blocks = new HashMap<>();
        Map<RelationFile, Integer> ends = new HashMap<>();
        Map<RelationFile, BitSet> groups = new HashMap<>();
        for (BlockRange range : list) {
            int end = range.first() + range.count();
            blocks.merge(range.file(), range.count(), Integer::sum);
            ends.merge(range.file(), end, Math::max);
            groups.computeIfAbsent(range.file(), file -> new BitSet())
                    .set(range.first() / GROUP, Math.ceilDiv(end, GROUP));
        }
        // The stored list lacks free space maps, so a full one is a little shorter than the limit.
        boolean isFull = blocks.values().stream().mapToLong(Integer::longValue).sum() >= limit - limit / 16;
        int longest = blocks.values().stream().max(Integer::compare).orElse(0);
        blocks.replaceAll((file, count) -> {
            int size = sizes.applyAsInt(file);
            int seen = isFull && count >= longest - 1 ? ends.getOrDefault(file, size) : size;
            int estimate = seen < size ? Math.clamp((long) count * size / seen, count, Integer.MAX_VALUE) : count;
            boolean isSpread =
                    2L * GROUP * groups.getOrDefault(file, new BitSet()).cardinality() >= seen;
            return isSpread ? estimate : Math.min(estimate, size / GROUP - 1);
        });
        return blocks;
    }

    static List<BlockRange> first(List<BlockRange> ranges, int blocks) {
        List<BlockRange> taken = new ArrayList<>();
        int left = blocks;
        for (BlockRange range : ranges) {
            int count = Math.min(left, range.count());
            if (count == 0) {
                break;
            }
            taken.add(new BlockRange(range.file(), range.first(), count));
            left -= count;
        }
        return taken;
    }
}
