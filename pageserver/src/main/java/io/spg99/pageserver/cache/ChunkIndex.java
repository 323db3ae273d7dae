package io.spg99.pageserver.cache;

import io.spg99.postgres.wal.TimelineId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;

/**
 * Tracks the chunks in the cache, and chooses those to evict. Any thread may call it.
 *
 * <p>The least recently used chunk is evicted first. A timeline that has more than its share gives up its own chunks
 * instead, so that one large database cannot evict all others.
 */
final class ChunkIndex {

    /** A chunk counts at least this much, which limits the number of files and the memory of this index. */
    private static final long SMALLEST_CHARGE = 64 << 10;

    private static final class Timeline {
        final SequencedSet<CacheChunk> chunks = new LinkedHashSet<>();
        long bytes;
    }

    /** The lengths of the chunks, in the order of their last use. */
    private final SequencedMap<CacheChunk, Integer> lengths = new LinkedHashMap<>();

    private final Map<TimelineId, Timeline> timelines = new HashMap<>();
    private final long share;
    private long bytes;

    ChunkIndex(long share) {
        this.share = share;
    }

    static long charge(int length) {
        return Math.max(SMALLEST_CHARGE, ChunkFile.size(length));
    }

    /** Records a use of the chunk and returns its length, or 0 if it is not here. */
    synchronized int use(CacheChunk chunk) {
        Integer length = lengths.get(chunk);
        if (length == null) {
            return 0;
        }
        lengths.putLast(chunk, length);
        Objects.requireNonNull(timelines.get(chunk.timeline())).chunks.addLast(chunk);
        return length;
    }

    synchronized List<TimelineId> timelines() {
        return List.copyOf(timelines.keySet());
    }

    synchronized boolean contains(CacheChunk chunk) {
        return lengths.containsKey(chunk);
    }

    synchronized void add(CacheChunk chunk, int length) {
        remove(chunk);
        Timeline timeline = timelines.computeIfAbsent(chunk.timeline(), _ -> new Timeline());
        lengths.put(chunk, length);
        timeline.chunks.add(chunk);
        timeline.bytes += charge(length);
        bytes += charge(length);
    }

    /** Returns false if the chunk was not here. */
    synchronized boolean remove(CacheChunk chunk) {
        Integer length = lengths.remove(chunk);
        if (length == null) {
            return false;
        }
        Timeline timeline = Objects.requireNonNull(timelines.get(chunk.timeline()));
        timeline.chunks.remove(chunk);
        timeline.bytes -= charge(length);
        bytes -= charge(length);
        if (timeline.chunks.isEmpty()) {
            timelines.remove(chunk.timeline());
        }
        return true;
    }

    /** Removes chunks until at most {@code limit} bytes are left, and returns them. */
    synchronized List<CacheChunk> shrinkTo(long limit, Optional<TimelineId> growing) {
        List<CacheChunk> removed = new ArrayList<>();
        while (bytes > limit && !lengths.isEmpty()) {
            CacheChunk oldest = growing.map(timelines::get)
                    .filter(timeline -> timeline.bytes > share)
                    .map(timeline -> timeline.chunks.getFirst())
                    .orElse(lengths.firstEntry().getKey());
            remove(oldest);
            removed.add(oldest);
        }
        return removed;
    }

    synchronized List<CacheChunk> chunksOf(TimelineId id) {
        Timeline timeline = timelines.get(id);
        return timeline == null ? List.of() : List.copyOf(timeline.chunks);
    }

    synchronized boolean isWithinShare(TimelineId id) {
        Timeline timeline = timelines.get(id);
        return timeline == null || timeline.bytes < share;
    }

    synchronized long bytes() {
        return bytes;
    }
}
