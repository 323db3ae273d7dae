package io.spg99.pageserver.cache;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches chunks from the bucket into the cache, each at most once at a time. Any thread may call it. */
final class ChunkLoader {

    private static final Logger LOG = LoggerFactory.getLogger(ChunkLoader.class);

    /**
     * The limit of the loads that readers wait for, which is 64 MB in all. Beyond them, a reader fetches only its own
     * range.
     */
    private static final int URGENT_LOADS = 32;

    /** The limits of the background loads, for one timeline and for all. The timelines take turns. */
    private static final int LOADS_OF_A_TIMELINE = 8;

    private static final int BACKGROUND_LOADS = 16;

    /** The limit of one timeline's waiting chunks: 128 GB. */
    private static final int MOST_WAITING = 65_536;

    private static final int REMEMBERED_MISSES = 1024;

    /** The background work for one timeline. */
    private static final class Backlog {
        /** Chunks that readers have missed. */
        final SequencedSet<CacheChunk> missed = new LinkedHashSet<>();

        /** The other chunks of its snapshot. */
        final SequencedSet<CacheChunk> pulled = new LinkedHashSet<>();

        int running;

        boolean isEmpty() {
            return missed.isEmpty() && pulled.isEmpty();
        }
    }

    private final ObjectStore bucket;
    private final DiskCache cache;
    private final Executor threads;
    private final Semaphore urgent = new Semaphore(URGENT_LOADS);

    // This object's lock guards the fields below.

    private final Map<CacheChunk, CompletableFuture<byte[]>> loading = new HashMap<>();

    /** The timeline that has waited longest for its turn comes first. */
    private final SequencedMap<TimelineId, Backlog> backlogs = new LinkedHashMap<>();

    private final SequencedSet<CacheChunk> recentMisses = new LinkedHashSet<>();
    private int backgroundLoads;

    /** @param threads runs blocking tasks without a queue */
    ChunkLoader(ObjectStore bucket, DiskCache cache, Executor threads) {
        this.bucket = bucket;
        this.cache = cache;
        this.threads = threads;
    }

    /** Returns the load of a chunk, if one is running. */
    synchronized Optional<CompletableFuture<byte[]>> running(CacheChunk chunk) {
        return Optional.ofNullable(loading.get(chunk));
    }

    /** Returns the load of a chunk, and starts it if need be. Returns empty rather than wait for other loads. */
    synchronized Optional<CompletableFuture<byte[]>> loadNow(CacheChunk chunk) {
        if (!loading.containsKey(chunk) && urgent.tryAcquire()) {
            return Optional.of(start(chunk, stored -> urgent.release()));
        }
        return running(chunk);
    }

    /**
     * Loads a chunk of which a reader has just missed a part, before other background work. A timeline that has used its
     * share must miss a chunk twice, because random reads of a large database would otherwise only replace chunks.
     */
    synchronized void loadSoon(CacheChunk chunk) {
        boolean repeated = !recentMisses.add(chunk);
        if (recentMisses.size() > REMEMBERED_MISSES) {
            recentMisses.removeFirst();
        }
        if (repeated || cache.isWithinShare(chunk.timeline())) {
            SequencedSet<CacheChunk> missed = backlog(chunk.timeline()).missed;
            missed.add(chunk);
            if (missed.size() > REMEMBERED_MISSES) {
                missed.removeFirst();
            }
            startBackgroundLoads();
        }
    }

    /** Loads these objects in the background, for as long as their timeline is within its share. */
    synchronized void pull(List<StoredObject> objects) {
        for (StoredObject object : objects) {
            SequencedSet<CacheChunk> pulled = backlog(PageKeys.timelineOf(object.key())).pulled;
            if (pulled.size() < MOST_WAITING) {
                CacheChunk.of(object).stream()
                        .filter(chunk -> !cache.contains(chunk))
                        .forEach(pulled::add);
            }
        }
        startBackgroundLoads();
    }

    /** Drops the timeline's waiting work. */
    synchronized void cancel(TimelineId timeline) {
        Backlog backlog = backlogs.get(timeline);
        if (backlog != null) {
            backlog.missed.clear();
            backlog.pulled.clear();
        }
    }

    private Backlog backlog(TimelineId timeline) {
        return backlogs.computeIfAbsent(timeline, _ -> new Backlog());
    }

    private void startBackgroundLoads() {
        boolean started = true;
        while (started && backgroundLoads < BACKGROUND_LOADS) {
            started = false;
            for (TimelineId timeline : List.copyOf(backlogs.keySet())) {
                started |= backgroundLoads < BACKGROUND_LOADS && startNext(timeline, backlog(timeline));
            }
        }
    }

    private boolean startNext(TimelineId timeline, Backlog backlog) {
        if (!cache.isWithinShare(timeline)) {
            backlog.pulled.clear();
        }
        while (backlog.running < LOADS_OF_A_TIMELINE && !backlog.isEmpty()) {
            CacheChunk chunk = backlog.missed.isEmpty() ? backlog.pulled.removeFirst() : backlog.missed.removeFirst();
            if (!loading.containsKey(chunk) && !cache.contains(chunk)) {
                backlog.running++;
                backgroundLoads++;
                backlogs.putLast(timeline, backlog);
                var _ = start(chunk, stored -> onBackgroundLoadEnded(timeline, backlog, stored));
                return true;
            }
        }
        if (backlog.running == 0) {
            backlogs.remove(timeline);
        }
        return false;
    }

    private synchronized void onBackgroundLoadEnded(TimelineId timeline, Backlog backlog, boolean stored) {
        backlog.running--;
        backgroundLoads--;
        if (!stored) {
            // The other chunks would fail too, or be fetched for a disk that has no room.
            cancel(timeline);
        }
        startBackgroundLoads();
    }

    /** @param ended is told whether the chunk is in the cache now */
    private CompletableFuture<byte[]> start(CacheChunk chunk, Consumer<Boolean> ended) {
        CompletableFuture<byte[]> content = new CompletableFuture<>();
        loading.put(chunk, content);
        threads.execute(() -> {
            boolean stored = false;
            try {
                byte[] bytes = bucket.readAtMost(new ObjectRange(chunk.key(), chunk.start(), CacheChunk.SIZE));
                content.complete(bytes);
                stored = cache.put(chunk, bytes);
            } catch (IOException | RuntimeException e) {
                LOG.debug("a chunk could not be loaded: chunk={}", chunk, e);
                content.completeExceptionally(e);
            } finally {
                onEnded(chunk);
                ended.accept(stored);
            }
        });
        return content;
    }

    private synchronized void onEnded(CacheChunk chunk) {
        loading.remove(chunk);
    }
}
