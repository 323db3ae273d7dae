package io.spg99.storage.object;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.ScriptedBucket.Fault;
import io.spg99.testrules.Seed;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an encrypted store must keep of the behaviour of a bucket. */
class EncryptedS3Test {

    private static final String KEY = "timelines/a/layer";

    private final byte[] content = new byte[100_000];

    private ScriptedBucket bucket;
    private EncryptedStore store;

    @BeforeEach
    void start() throws IOException {
        Seed.random().nextBytes(content);
        bucket = new ScriptedBucket();
        store = new EncryptedStore(
                bucket.open(ScriptedBucket.patient()), KeySource.of(BucketKeys.generate(), "the test"));
        store.putIfAbsent(KEY, content);
    }

    @AfterEach
    void stop() {
        store.close();
        bucket.close();
    }

    @Test
    void theRangesOfOneCallAreReadAtOnce_alsoOneThatEndsWithTheObject() throws IOException {
        List<ObjectRange> ranges = IntStream.range(0, 10)
                .mapToObj(n -> new ObjectRange(KEY, n * 10_000L, 10_000))
                .toList();
        CountDownLatch together = new CountDownLatch(ranges.size());
        bucket.follow(request -> {
            together.countDown();
            return together.await(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS) ? Fault.NONE : Fault.FORBIDDEN;
        });

        List<byte[]> parts = store.read(ranges);

        assertArrayEquals(Arrays.copyOfRange(content, 90_000, 100_000), parts.getLast());
        assertEquals(ranges.size(), bucket.requests().size());
    }

    @Test
    void aRepeatedUploadSendsTheSameBytes(@TempDir Path directory) throws IOException {
        bucket.follow(request -> request.number() == 1 ? Fault.INTERNAL_ERROR : Fault.NONE);

        assertTrue(store.putIfAbsent("timelines/a/second", Files.write(directory.resolve("layer"), content)));

        List<String> checksums = bucket.requests().stream()
                .map(request -> request.headers().getFirst("Content-MD5"))
                .toList();
        assertEquals(List.of(checksums.getFirst(), checksums.getFirst()), checksums);
        assertArrayEquals(content, store.read("timelines/a/second", 0, content.length));
    }

    @Test
    void closingItClosesTheConnections() {
        store.close();

        assertThrows(Exception.class, () -> store.read(KEY, 0, 1));
    }
}
