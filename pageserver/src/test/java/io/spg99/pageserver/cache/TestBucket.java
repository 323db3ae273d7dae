package io.spg99.pageserver.cache;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** A directory as a bucket, with objects of random bytes. It counts reads, and can make those of a timeline wait. */
public final class TestBucket extends ForwardingObjectStore {

    private final ObjectStore directory;
    private final Random random = Seed.random();
    private final Map<String, byte[]> contents = new ConcurrentHashMap<>();
    private final AtomicInteger reads = new AtomicInteger();
    private final Map<TimelineId, CompletableFuture<Void>> held = new ConcurrentHashMap<>();

    public TestBucket(Path root) throws IOException {
        this(new LocalObjectStore(root));
    }

    private TestBucket(ObjectStore directory) {
        super(directory);
        this.directory = directory;
    }

    public static TimelineId timeline(int number) {
        return new TimelineId("%032x".formatted(number));
    }

    /** Stores a layer without the cache's knowledge. */
    public StoredObject addLayer(TimelineId timeline, int bytes) throws IOException {
        String key = "timelines/" + timeline + "/layers/L" + contents.size();
        byte[] content = new byte[bytes];
        random.nextBytes(content);
        contents.put(key, content);
        directory.putIfAbsent(key, content);
        return new StoredObject(key, bytes);
    }

    /** Returns what a read of this range must return. */
    public byte[] expected(ObjectRange range) {
        return Arrays.copyOfRange(
                Objects.requireNonNull(contents.get(range.key())), (int) range.offset(), (int) range.end());
    }

    public int reads() {
        return reads.get();
    }

    /** Reads of the timeline's layers wait until the result is completed. */
    public CompletableFuture<Void> hold(TimelineId timeline) {
        return held.computeIfAbsent(timeline, _ -> new CompletableFuture<>());
    }

    @Override
    public byte[] readAtMost(ObjectRange range) throws IOException {
        onRead(range);
        return super.readAtMost(range);
    }

    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        ranges.forEach(this::onRead);
        return super.read(ranges);
    }

    private void onRead(ObjectRange range) {
        reads.incrementAndGet();
        Optional.ofNullable(held.get(PageKeys.timelineOf(range.key()))).ifPresent(CompletableFuture::join);
    }
}
