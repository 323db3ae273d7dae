package io.spg99.pageserver.cache;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.base.file.FileTree;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.StoredObject;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The disk cache over real files. */
class PageCacheTest {

    private static final TimelineId ONE = TestBucket.timeline(1);
    private static final TimelineId OTHER = TestBucket.timeline(2);

    /** Room for this many chunks and their checksums. */
    private static final int CHUNKS = 8;

    private static final long LIMIT = CHUNKS * ChunkIndex.charge(CacheChunk.SIZE);

    private final Random random = Seed.random();
    private final TestThreads threads = new TestThreads();
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final Path directory;
    private final TestBucket bucket;
    private PageCache cache;

    PageCacheTest(@TempDir Path root) throws IOException {
        directory = root.resolve("cache");
        bucket = new TestBucket(root.resolve("bucket"));
        cache = open();
    }

    @AfterEach
    void awaitLoads() {
        threads.awaitIdle();
    }

    private PageCache open() {
        threads.awaitIdle();
        return new PageCache(bucket, directory, LIMIT, threads, meters);
    }

    private static ObjectRange all(StoredObject object) {
        return new ObjectRange(object.key(), 0, (int) object.bytes());
    }

    /** Checks the bytes, and returns the number of requests to the bucket, those in the background included. */
    private int read(ObjectRange... ranges) throws IOException {
        int before = bucket.reads();
        List<byte[]> parts = cache.read(List.of(ranges));
        for (int i = 0; i < ranges.length; i++) {
            assertArrayEquals(bucket.expected(ranges[i]), parts.get(i), ranges[i].toString());
        }
        threads.awaitIdle();
        return bucket.reads() - before;
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(Files::isRegularFile).sorted().toList();
        }
    }

    @Test
    void givenAMiss_whenItsNeighboursAreRead_thenTheBucketIsNotAskedAgainEvenAfterARestart() throws IOException {
        String key = bucket.addLayer(ONE, CacheChunk.SIZE + 10).key();

        assertEquals(2, read(new ObjectRange(key, 100, 5000)), "the range, and its chunk beside it");
        assertEquals(0, read(new ObjectRange(key, 1_000_000, 70_000), new ObjectRange(key, 0, 1)));
        Files.writeString(files().getFirst().resolveSibling("new-1"), "left by a crash");
        cache = open();

        assertEquals(0, read(new ObjectRange(key, 0, CacheChunk.SIZE)));
        assertEquals(1, files().size());
        assertEquals(
                2, read(new ObjectRange(key, CacheChunk.SIZE - 5, 15)), "only the part in the second chunk is missing");
    }

    @Test
    void givenManyWakes_whenEachShutdownStateIsRead_thenOnlyTheLastStaysCached() throws IOException {
        String layer = bucket.addLayer(ONE, 10).key();
        cache.open(layer).close();
        for (int wake = 1; wake <= 3; wake++) {
            String key = PageKeys.shutdownStates(ONE) + wake;
            bucket.putIfAbsent(key, new byte[10]);
            cache.open(key).close();

            assertTrue(cache.contains(key) && cache.contains(layer));
            assertEquals(2, files().size());
        }
    }

    @Test
    void givenAnObjectThatThePageserverWrote_whenReadAndDeleted_thenItIsCachedUntilThen() throws IOException {
        byte[] content = new byte[2 * CacheChunk.SIZE + 1];
        random.nextBytes(content);
        String key = "timelines/" + ONE + "/layers/written";
        cache.putIfAbsent(key, Files.write(directory.resolveSibling("scratch"), content));
        assertFalse(cache.putIfAbsent(key, new byte[content.length]), "a put that loses must not reach the cache");

        assertArrayEquals(content, cache.read(key, 0, content.length));
        assertEquals(0, bucket.reads());
        assertThrows(EOFException.class, () -> cache.read(key, content.length - 1, 2));

        threads.awaitIdle();
        cache.delete(key);
        assertEquals(List.of(), files());
        assertThrows(FileNotFoundException.class, () -> cache.read(key, 0, 10));
    }

    @Test
    void givenRandomDamageAndRestarts_whenRandomRangesAreRead_thenEveryByteIsRightAndTheLimitHolds()
            throws IOException {
        List<StoredObject> layers = List.of(
                bucket.addLayer(ONE, 5 * CacheChunk.SIZE + 8192),
                bucket.addLayer(OTHER, 4 * CacheChunk.SIZE),
                bucket.addLayer(OTHER, 8193));
        for (int round = 0; round < Rounds.of(150, 5000); round++) {
            read(randomRange(layers), randomRange(layers));
            long size = 0;
            for (Path file : files()) {
                size += Files.size(file);
            }
            assertTrue(size <= LIMIT, "size=" + size);
            damage();
        }
        assertTrue(meters.counter("spg99.page.cache.damaged").count() > 0);
    }

    private ObjectRange randomRange(List<StoredObject> layers) {
        StoredObject layer = layers.get(random.nextInt(layers.size()));
        int length = random.nextInt((int) Math.min(layer.bytes(), random.nextBoolean() ? 20_000 : 3_000_000));
        return new ObjectRange(layer.key(), random.nextLong(layer.bytes() - length + 1), length);
    }

    private void damage() throws IOException {
        List<Path> files = files();
        if (files.isEmpty()) {
            return;
        }
        Path file = files.get(random.nextInt(files.size()));
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            switch (random.nextInt(12)) {
                case 0 -> Files.delete(file);
                case 1 -> open.setLength(random.nextLong(open.length() + 1));
                case 2 -> open.setLength(open.length() / ChunkFile.size(2 * 8192) * ChunkFile.size(8192));
                case 3 -> {
                    // A larger file would take space that the cache cannot know of.
                    if (Files.size(files.getFirst()) <= open.length()) {
                        Files.move(files.getFirst(), file, StandardCopyOption.REPLACE_EXISTING);
                    }
                }
                case 4 -> {
                    for (long at = 0; at < open.length(); at += 1 + random.nextInt(20_000)) {
                        open.seek(at);
                        open.write(random.nextInt());
                    }
                }
                case 5 -> cache = open();
                default -> {}
            }
        }
    }

    @Test
    void givenADiskThatCannotBeWritten_whenReading_thenTheBucketAnswersAndTheCacheResumesLater() throws IOException {
        StoredObject layer = bucket.addLayer(ONE, 2 * CacheChunk.SIZE);
        read(all(layer));
        FileTree.delete(directory);
        Files.writeString(directory, "a file where the directory was");

        assertTrue(read(all(layer)) >= 2);
        cache = open();
        assertTrue(read(all(layer)) >= 2);

        Files.delete(directory);
        read(all(layer));
        assertEquals(0, read(all(layer)));
    }

    @Test
    void givenAFullDisk_whenReading_thenTheBucketAnswersAndNoPartOfAChunkStays() throws IOException {
        StoredObject layer = bucket.addLayer(ONE, 2 * CacheChunk.SIZE);
        Path timeline = Files.createDirectory(directory.resolve(ONE.value()));
        // These are the names of the next two temporary files. Writing to the device fails with ENOSPC.
        for (String name : List.of("new-1", "new-2")) {
            Files.createSymbolicLink(timeline.resolve(name), Path.of("/dev/full"));
        }

        read(all(layer));

        try (Stream<Path> left = Files.list(timeline)) {
            assertEquals(List.of(), left.toList());
        }
        assertEquals(2, read(all(layer)));
        assertEquals(0, read(all(layer)));
    }

    @Test
    void givenADatabaseLargerThanTheCache_whenItIsScanned_thenASmallOneStaysCached() throws IOException {
        StoredObject small = bucket.addLayer(OTHER, 2 * CacheChunk.SIZE);
        StoredObject large = bucket.addLayer(ONE, (CHUNKS + 2) * CacheChunk.SIZE);
        read(all(small));

        for (long at = 0; at < large.bytes(); at += CacheChunk.SIZE) {
            read(new ObjectRange(large.key(), at, CacheChunk.SIZE));
        }

        assertEquals(0, read(all(small)));
        ObjectRange evicted = new ObjectRange(large.key(), 0, 100);
        assertEquals(1, read(evicted), "one miss beyond the share loads no chunk");
        assertEquals(2, read(evicted));
        assertEquals(0, read(evicted));
    }

    @Test
    void givenAPullThatWaitsForTheBucket_whenAnotherTimelinePulls_thenThatIsLoaded() throws IOException {
        StoredObject slow = bucket.addLayer(ONE, 20 * CacheChunk.SIZE);
        StoredObject quick = bucket.addLayer(OTHER, CacheChunk.SIZE + 1);
        CompletableFuture<Void> held = bucket.hold(ONE);
        cache.pull(List.of(slow));

        cache.pull(List.of(quick));

        Awaitility.await("the other timeline is cached").until(() -> cache.contains(all(quick)));
        held.complete(null);
        threads.awaitIdle();
        assertTrue(bucket.reads() < 20, "a pull ends at the timeline's share: reads=" + bucket.reads());
        cache.forget(ONE);
        assertFalse(Files.exists(directory.resolve(ONE.value())));
    }

    @Test
    void aTimelineThatWasDeletedWhileThePageserverWasAwayLeavesTheCache() throws IOException {
        for (TimelineId timeline : List.of(ONE, OTHER)) {
            cache.putIfAbsent("timelines/" + timeline + "/layers/" + Layer.name(1, 1), new byte[100]);
        }
        bucket.deleteAll("timelines/" + ONE + "/");
        cache = open();
        assertTrue(Files.exists(directory.resolve(ONE.value())));

        cache.forgetVanished();

        assertFalse(Files.exists(directory.resolve(ONE.value())));
        assertTrue(Files.exists(directory.resolve(OTHER.value())));
    }

    @Test
    void theCacheLeavesAFifthOfItsDiskFreeAndStaysSmallOnAFullerOne() {
        long gib = 1L << 30;
        assertEquals(100 * gib, DiskRoom.forCache(300 * gib, 1000 * gib));
        assertEquals(10 * gib, DiskRoom.forCache(170 * gib, 1000 * gib));
        assertEquals(gib, DiskRoom.forCache(5 * gib, 1000 * gib));
        assertEquals(0, DiskRoom.forCache(gib, 10 * gib));
    }
}
