package io.spg99.pageserver.cache;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Object storage behind the Pageserver's disk cache. It caches the objects that {@link PageKeys} names, both when they are
 * read and when they are written. Those objects never change, so the cache is never out of date.
 */
public final class PageCache extends ForwardingObjectStore {

    private static final Logger LOG = LoggerFactory.getLogger(PageCache.class);

    /** A read of this size belongs to a scan, which will want the rest of its chunk next. */
    private static final int LARGE_READ = 128 << 10;

    /** A reader waits this long for a chunk, and then sends a request of its own. */
    private static final Duration LOAD_LIMIT = Duration.ofMillis(400);

    /** The list of all timelines takes one request for each thousand. */
    private static final Duration COMPARISON_INTERVAL = Duration.ofHours(1);

    /** The bytes of one chunk that one range asks for, and the array that they belong in. */
    @SuppressWarnings("ArrayRecordComponent") // a destination, never compared
    private record Piece(CacheChunk chunk, ObjectRange range, byte[] result) {

        long start() {
            return Math.max(chunk.start(), range.offset());
        }

        int length() {
            return (int) (Math.min(chunk.start() + CacheChunk.SIZE, range.end()) - start());
        }

        int offsetInChunk() {
            return (int) (start() - chunk.start());
        }

        int offsetInResult() {
            return (int) (start() - range.offset());
        }
    }

    private record Awaited(Piece piece, CompletableFuture<byte[]> load) {}

    private final ObjectStore bucket;
    private final DiskCache cache;
    private final ChunkLoader loader;
    private final Counter hits;
    private final Counter misses;

    private volatile long nextComparisonNanos = System.nanoTime();

    /**
     * Opens the cache, with what an earlier run has left in it. Blocks.
     *
     * @param directory made if missing; it belongs to the cache alone
     * @param limit     in bytes
     * @param threads   runs blocking tasks without a queue
     */
    public PageCache(ObjectStore bucket, Path directory, long limit, Executor threads, MeterRegistry meters) {
        super(bucket);
        this.bucket = bucket;
        this.cache = new DiskCache(directory, limit, meters);
        this.loader = new ChunkLoader(bucket, cache, threads);
        this.hits = reads("hit", meters);
        this.misses = reads("miss", meters);
    }

    private static Counter reads(String result, MeterRegistry meters) {
        return Counter.builder("spg99.page.cache.reads")
                .description("Reads of the Pageserver's cache; a miss waits for the bucket")
                .tag("result", result)
                .register(meters);
    }

    /** Whether a read of this range would not have to wait for the bucket. */
    public boolean contains(ObjectRange range) {
        return CacheChunk.of(range).stream().allMatch(cache::contains);
    }

    /** Whether the beginning of an object is in the cache. */
    public boolean contains(String key) {
        return cache.contains(new CacheChunk(key, 0));
    }

    /** Loads these objects in the background, within their timeline's share of the cache. Does not block. */
    public void pull(List<StoredObject> objects) {
        loader.pull(objects);
    }

    /** Brings the beginning of an object into the cache, if the bucket delivers it. Blocks. */
    public void load(String key) {
        try {
            readWhole(new CacheChunk(key, 0));
        } catch (IOException e) {
            LOG.debug("an object is not loaded in advance: key={}", key, e);
        }
    }

    /** Removes everything of a timeline that is being deleted. */
    public void forget(TimelineId timeline) {
        loader.cancel(timeline);
        cache.removeTimeline(timeline);
    }

    /**
     * Removes the timelines that the bucket no longer has. A Pageserver that is away misses a deletion, and a branch
     * brings its deleted parent's layers back into the cache. Call it regularly from one thread. Blocks.
     */
    public void forgetVanished() throws IOException {
        // The cache is read first, because a timeline gets into it only after the bucket has it.
        List<TimelineId> cached = cache.timelines();
        if (cached.isEmpty() || System.nanoTime() - nextComparisonNanos < 0) {
            return;
        }
        Set<String> stored = Set.copyOf(bucket.listDirectories("timelines/"));
        cached.stream().filter(timeline -> !stored.contains(timeline.value())).forEach(this::forget);
        nextComparisonNanos = System.nanoTime() + COMPARISON_INTERVAL.toNanos();
    }

    /** Everything that is missing is requested at once, so a call waits for one round trip to the bucket. */
    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        if (!ranges.stream().allMatch(range -> PageKeys.isServed(range.key()))) {
            return bucket.read(ranges);
        }
        List<byte[]> results = new ArrayList<>(ranges.size());
        List<Awaited> awaited = new ArrayList<>();
        List<Piece> direct = new ArrayList<>();
        for (ObjectRange range : ranges) {
            byte[] result = new byte[range.length()];
            results.add(result);
            for (CacheChunk chunk : CacheChunk.of(range)) {
                Piece piece = new Piece(chunk, range, result);
                if (!readCached(piece)) {
                    Optional<CompletableFuture<byte[]>> load =
                            range.length() >= LARGE_READ ? loader.loadNow(chunk) : loader.running(chunk);
                    load.ifPresentOrElse(running -> awaited.add(new Awaited(piece, running)), () -> direct.add(piece));
                }
            }
        }
        direct.forEach(piece -> loader.loadSoon(piece.chunk()));
        readDirectly(direct);
        readDirectly(await(awaited));
        return results;
    }

    private boolean readCached(Piece piece) {
        boolean hit = cache.read(
                piece.chunk(), piece.offsetInChunk(), piece.length(), piece.result(), piece.offsetInResult());
        (hit ? hits : misses).increment();
        return hit;
    }

    private void readDirectly(List<Piece> pieces) throws IOException {
        if (pieces.isEmpty()) {
            return;
        }
        List<byte[]> parts = bucket.read(pieces.stream()
                .map(piece -> new ObjectRange(piece.chunk().key(), piece.start(), piece.length()))
                .toList());
        for (int i = 0; i < pieces.size(); i++) {
            Piece piece = pieces.get(i);
            System.arraycopy(parts.get(i), 0, piece.result(), piece.offsetInResult(), piece.length());
        }
    }

    /** Returns the pieces that the loads did not bring. Reading those directly reports the cause, if it persists. */
    private static List<Piece> await(List<Awaited> awaited) throws IOException {
        List<Piece> missing = new ArrayList<>();
        long deadline = System.nanoTime() + LOAD_LIMIT.toNanos();
        for (Awaited each : awaited) {
            Piece piece = each.piece();
            byte[] chunk = await(each.load(), deadline);
            if (piece.offsetInChunk() + piece.length() <= chunk.length) {
                System.arraycopy(chunk, piece.offsetInChunk(), piece.result(), piece.offsetInResult(), piece.length());
            } else {
                missing.add(piece);
            }
        }
        return missing;
    }

    /** Returns no bytes if the load has failed or is late. */
    private static byte[] await(CompletableFuture<byte[]> load, long deadlineNanos) throws IOException {
        try {
            return load.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            return new byte[0];
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while a chunk was loaded");
        }
    }

    @Override
    public byte[] reread(ObjectRange range) throws IOException {
        if (PageKeys.isServed(range.key())) {
            CacheChunk.of(range).forEach(cache::remove);
        }
        return bucket.reread(range);
    }

    @Override
    public InputStream open(String key) throws IOException {
        if (!PageKeys.isServed(key)) {
            return bucket.open(key);
        }
        byte[] first = readWhole(new CacheChunk(key, 0));
        if (first.length < CacheChunk.SIZE) {
            return new ByteArrayInputStream(first);
        }
        // The objects that are read whole are small, so more than one chunk is rare.
        return bucket.open(key);
    }

    private byte[] readWhole(CacheChunk chunk) throws IOException {
        Optional<byte[]> cached = cache.read(chunk);
        (cached.isPresent() ? hits : misses).increment();
        if (cached.isPresent()) {
            return cached.get();
        }
        byte[] content = bucket.readAtMost(new ObjectRange(chunk.key(), chunk.start(), CacheChunk.SIZE));
        cache.put(chunk, content);
        removeReplacedShutdownStates(chunk);
        return content;
    }

    /** A compute deletes shutdown states directly in the bucket, so each wake would leave one in the cache. */
    private void removeReplacedShutdownStates(CacheChunk added) {
        String prefix = PageKeys.shutdownStates(added.timeline());
        if (added.key().startsWith(prefix)) {
            cache.removeObjects(added.timeline(), key -> key.startsWith(prefix) && key.compareTo(added.key()) < 0);
        }
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        boolean written = bucket.putIfAbsent(key, content);
        if (written && PageKeys.isServed(key)) {
            keep(key, new ByteArrayInputStream(content));
        }
        return written;
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        boolean written = bucket.putIfAbsent(key, content);
        if (written && PageKeys.isServed(key)) {
            try (InputStream in = Files.newInputStream(content)) {
                keep(key, in);
            } catch (IOException e) {
                LOG.debug("an object is stored, but not cached: key={}", key, e);
            }
        }
        return written;
    }

    private void keep(String key, InputStream content) throws IOException {
        byte[] buffer = new byte[CacheChunk.SIZE];
        for (long number = 0; ; number++) {
            int length = content.readNBytes(buffer, 0, buffer.length);
            if (!cache.put(
                            new CacheChunk(key, number),
                            length == buffer.length ? buffer : Arrays.copyOf(buffer, length))
                    || length < buffer.length) {
                return;
            }
        }
    }

    @Override
    public void replace(String key, Path content) throws IOException {
        bucket.replace(key, content);
        if (PageKeys.isServed(key)) {
            cache.removeObject(key);
        }
    }

    /** Reads from the cache alone. The result ends before the first byte that the cache lacks. */
    public byte[] readCachedOnly(ObjectRange range) {
        ByteArrayOutputStream found = new ByteArrayOutputStream();
        for (CacheChunk chunk : CacheChunk.of(range)) {
            byte[] content = cache.read(chunk).orElse(new byte[0]);
            int from = Math.clamp(range.offset() - chunk.start(), 0, content.length);
            found.write(content, from, Math.clamp(range.end() - chunk.start(), from, content.length) - from);
            if (content.length < CacheChunk.SIZE) {
                break;
            }
        }
        return found.toByteArray();
    }

    @Override
    public void delete(String key) throws IOException {
        bucket.delete(key);
        if (PageKeys.isServed(key)) {
            cache.removeObject(key);
        }
    }
}
