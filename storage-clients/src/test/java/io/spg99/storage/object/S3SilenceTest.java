package io.spg99.storage.object;

import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.Parallel;
import io.spg99.storage.object.ScriptedBucket.Fault;
import io.spg99.storage.object.ScriptedBucket.Request;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Requests that get no answer, or a part of one. Only an early repetition ends them before the limit of their call. */
class S3SilenceTest {

    private static final BucketLimits EAGER = new BucketLimits(HANG, HANG, 8, Duration.ofMillis(20));

    private ScriptedBucket bucket;
    private S3ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        bucket = new ScriptedBucket();
        store = bucket.open(EAGER);
    }

    @AfterEach
    void stop() {
        store.close();
        bucket.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_ANSWER", "STALL_IN_BODY"})
    void givenReadsThatHangTwice_thenEachKindIsRepeated(Fault fault) throws IOException {
        bucket.store("a", new byte[] {1, 2, 3});

        hangTwice(fault);
        assertArrayEquals(new byte[] {2, 3}, store.read("a", 1, 2));
        hangTwice(fault);
        try (InputStream in = store.open("a")) {
            assertArrayEquals(new byte[] {1, 2, 3}, in.readAllBytes());
        }
        hangTwice(fault);
        assertTrue(store.exists("a"));
        assertFalse(store.exists("b"));
        assertEquals(List.of("a"), store.list(""));
        assertEquals(Optional.empty(), store.encryptionOf("a"));
    }

    private void hangTwice(Fault fault) {
        bucket.follow(request -> request.number() <= 2 ? fault : Fault.NONE);
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_ANSWER", "DONE_WITHOUT_ANSWER"})
    void givenSmallPutsOfOneNameThatHang_thenTheyAreRepeated_andOneWins(Fault fault) throws IOException {
        hangTwice(fault);

        List<Boolean> won = Parallel.map(List.of(1, 2), 2, writer -> store.putIfAbsent("a", new byte[] {7}));

        assertEquals(1, Collections.frequency(won, true), won::toString);
        assertArrayEquals(new byte[] {7}, store.read("a", 0, 1));
    }

    @ParameterizedTest
    @CsvSource({
        "tail/0000000003345CF0-0000000003345F90-00000003",
        "wal/00000002.history",
        "estate/00000000033479E8-0000000D"
    })
    void givenADeletionOfASupersededObjectThatHangs_thenItIsRepeated(String name) throws IOException {
        bucket.store("timelines/0a/" + name, new byte[1]);
        hangTwice(Fault.NO_ANSWER);

        store.delete("timelines/0a/" + name);

        assertEquals(List.of(), bucket.keys());
    }

    @Test
    void givenASlowRead_whenItsCopiesAreThrottled_thenItsOwnAnswerCounts() throws IOException {
        bucket.store("a", new byte[] {1});
        CountDownLatch copies = new CountDownLatch(2);
        bucket.follow(request -> {
            if (request.number() == 1) {
                copies.await(HANG_SECONDS, TimeUnit.SECONDS);
                return Fault.NONE;
            }
            copies.countDown();
            return Fault.SLOW_DOWN;
        });

        assertArrayEquals(new byte[] {1}, store.read("a", 0, 1));
    }

    @Test
    void givenABucketThatIsAlwaysSlow_thenOnlyItsFirstRequestIsCopied() throws IOException {
        bucket.store("a", new byte[] {1});
        ScriptedBucket.Script slow = request -> {
            TimeUnit.MILLISECONDS.sleep(300);
            return Fault.NONE;
        };
        bucket.follow(slow);
        store.exists("a");
        bucket.follow(slow);

        for (int i = 0; i < 4; i++) {
            assertTrue(store.exists("a"));
        }

        // A fixed wait would make three times as many. A pause of this machine can add a copy.
        assertTrue(bucket.requests().size() < 8, bucket.requests()::toString);
    }

    @Test
    void givenSlowWritesThatMustNotArriveLate_thenTheyAreNotCopied(@TempDir Path directory) throws IOException {
        bucket.follow(request -> {
            TimeUnit.MILLISECONDS.sleep(300);
            return Fault.NONE;
        });

        store.delete("timelines/0a/layers/a");
        store.replace("b", Files.write(directory.resolve("b"), new byte[1]));
        store.putIfAbsent("large", new byte[BucketConnections.SMALL_BODY + 1]);

        assertEquals(3, bucket.requests().size());
    }

    private byte[] storeLargeObject() {
        byte[] content = new byte[8 * BucketConnections.SMALL_BODY];
        Seed.random().nextBytes(content);
        bucket.store("a", content);
        return content;
    }

    @Test
    void givenALargeRangeThatStalls_thenItIsRequestedAgain() throws IOException {
        byte[] content = storeLargeObject();
        hangTwice(Fault.STALL_IN_BODY);

        assertArrayEquals(content, store.read("a", 0, content.length));
    }

    @Test
    void givenALargeObjectThatStalls_thenOnlyTheRestIsRequested() throws IOException {
        byte[] content = storeLargeObject();
        bucket.follow(request -> isFrom(request, content.length * 3 / 4) ? Fault.NONE : Fault.STALL_IN_BODY);

        try (InputStream in = store.open("a")) {
            assertArrayEquals(content, in.readAllBytes());
        }
    }

    private static boolean isFrom(Request request, int least) {
        String range = request.headers().getFirst("Range");
        return range != null && Integer.parseInt(range.replaceAll("\\D", "")) >= least;
    }

    @Test
    void givenALargeObjectThatStalls_whenItIsReplacedMeanwhile_thenTheTwoAreNotJoined() throws IOException {
        byte[] content = storeLargeObject();
        bucket.follow(request -> isFrom(request, 0) ? Fault.NONE : Fault.STALL_IN_BODY);

        try (InputStream in = store.open("a")) {
            bucket.store("a", new byte[content.length]);

            IOException e = assertThrows(IOException.class, in::readAllBytes);
            assertEquals(412, assertInstanceOf(S3Exception.class, e.getCause()).statusCode());
        }
    }

    @Test
    void givenALargeObjectThatStalls_whenOnlyItsStartIsRead_thenClosingSucceeds() throws IOException {
        byte[] content = storeLargeObject();
        bucket.follow(request -> Fault.STALL_IN_BODY);

        try (InputStream in = store.open("a")) {
            assertEquals(content[0], (byte) in.read());
        }
    }
}
