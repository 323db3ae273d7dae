package io.spg99.snapshot.readthrough;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Fetches single blocks for a process without storing them. In a full cache, a stored block costs a write and a punched
 * hole, and displaces a block that may be needed more often. So a block is stored there only at its second miss.
 *
 * <p>Such a block is not claimed. It was missing when the request arrived, so the source had its current version then,
 * and a concurrent write counts as later than the read. Only the thread of the {@link EventLoop} may call this class.
 */
final class PassingReads {

    /** With this many bits for each remembered miss, few first misses are mistaken for second ones. */
    private static final int BITS_PER_MISS = 16;

    private static final int LEAST_BITS = 1 << 16;
    private static final int MOST_BITS = 1 << 23;

    private final PresenceMap map;
    private final BlockSource source;
    private final CacheLimit limit;
    private final CacheStatistics statistics;
    private final Duration attemptLimit;

    /** The hashes of recent misses. It is cleared after as many misses as half of the cache's share has blocks. */
    private final BitSet recent = new BitSet();

    private final int bits;
    private int remembered;

    PassingReads(
            PresenceMap map, BlockSource source, CacheLimit limit, CacheStatistics statistics, Duration attemptLimit) {
        this.map = map;
        this.source = source;
        this.limit = limit;
        this.statistics = statistics;
        this.attemptLimit = attemptLimit;
        this.bits = Math.clamp(limit.shareBlocks() / 2 * BITS_PER_MISS, LEAST_BITS, MOST_BITS);
    }

    /**
     * Returns empty if the block must be stored. The result fails after one attempt, and completes on the source's
     * thread.
     */
    Optional<CompletionStage<ByteBuffer>> read(FilePiece block) {
        // An empty page of a visibility map must stay in the cache, as BlockFetcher explains.
        if (map.file(block.file()).fork() == RelationFile.Fork.VISIBILITY_MAP
                || map.state(block.file(), block.first()) != PresenceMap.MISSING
                || map.isSlru(block.file())
                || limit.hasRoom()
                || isRepeated(block)) {
            return Optional.empty();
        }
        long began = System.nanoTime();
        CompletionStage<ByteBuffer> fetch = FilePiece.read(List.of(block), map, source, attemptLimit);
        statistics.waitsFor(fetch);
        return Optional.of(fetch.thenApply(content -> counted(content, began)));
    }

    private boolean isRepeated(FilePiece block) {
        long hash = (((long) block.file() << 32) | block.first()) * 0x9E3779B97F4A7C15L;
        int bit = (int) (((hash >>> 32) * bits) >>> 32);
        if (recent.get(bit)) {
            return true;
        }
        if (++remembered > bits / BITS_PER_MISS) {
            recent.clear();
            remembered = 1;
        }
        recent.set(bit);
        return false;
    }

    /** The block counts as fetched and evicted, because a larger cache would have kept it. */
    private ByteBuffer counted(ByteBuffer content, long beganNanos) {
        statistics.countMiss();
        statistics.countWait(System.nanoTime() - beganNanos, true);
        statistics.countFetched(1);
        limit.countEvicted(1);
        return content;
    }
}
