package io.spg99.storage.object;

import static io.spg99.storage.object.ObjectFixtures.credentials;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.Parallel;
import io.spg99.storage.object.ScriptedBucket.Fault;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** How calls are repeated after a server's errors. */
class S3RetryTest {

    private ScriptedBucket bucket;
    private S3ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        bucket = new ScriptedBucket();
        store = bucket.open(ScriptedBucket.patient());
    }

    @AfterEach
    void stop() {
        store.close();
        bucket.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"SLOW_DOWN", "INTERNAL_ERROR"})
    void givenTwoHundredCallsThatFailAtOnce_thenEachIsRepeated(Fault fault) throws IOException {
        List<String> keys = IntStream.range(0, 200).mapToObj("%03d"::formatted).toList();
        CountDownLatch repeated = new CountDownLatch(keys.size());
        bucket.follow(request -> {
            if (request.number() == 1) {
                return fault;
            }
            // No call succeeds before all are repeated, because a success would refill a shared quota.
            repeated.countDown();
            repeated.await(HANG_SECONDS, TimeUnit.SECONDS);
            return Fault.NONE;
        });

        Parallel.map(keys, keys.size(), key -> store.putIfAbsent(key, new byte[1]));

        assertEquals(keys, bucket.keys());
    }

    /** A busy machine only makes a pause longer. */
    @ParameterizedTest
    @CsvSource({"SLOW_DOWN, 25", "INTERNAL_ERROR, 5"})
    void givenAServerThatKeepsFailing_thenThePausesDouble_andTheCallNamesTheBucket(Fault fault, int leastMillis) {
        bucket.follow(request -> fault);

        IOException e = assertThrows(IOException.class, () -> store.putIfAbsent("a", new byte[1]));

        assertTrue(String.valueOf(e.getMessage()).contains("bucket=spg99 key=a"), e.getMessage());
        List<Duration> pauses = bucket.pauses();
        assertEquals(7, pauses.size());
        for (int i = 0; i < pauses.size(); i++) {
            assertTrue(pauses.get(i).toMillis() >= leastMillis << i, pauses::toString);
        }
    }

    @Test
    void givenAServerThatThrottlesUploads_whenItIsProbed_thenItsErrorIsReported() {
        bucket.follow(request -> Fault.SLOW_DOWN);

        try (BucketProbe probe = new BucketProbe(
                bucket.settings(Optional.of(credentials("key", "secret"))), RequestObserver.NONE, HANG)) {
            assertEquals(
                    "the server answers a request to write objects with status 503 SlowDown",
                    probe.writeAndDelete().orElseThrow().cause());
        }
        assertEquals(
                4,
                bucket.requests().stream()
                        .map(request -> request.headers().getFirst("amz-sdk-request"))
                        .distinct()
                        .count(),
                "more attempts would outlast the limit of a health check");
    }

    @Test
    void givenARepeatedPut_thenItWinsOnlyIfItHasWrittenTheObjectItself() throws IOException {
        bucket.follow(request ->
                request.method().equals("PUT") && request.number() % 2 == 1 ? Fault.DONE_BUT_BUSY : Fault.NONE);

        assertTrue(store.putIfAbsent("a", new byte[0]));
        assertFalse(store.putIfAbsent("a", new byte[0]), "the same content does not make it the winner");
    }

    @Test
    void givenAnObject_whenAPutIsRefusedAtOnce_thenNoOtherRequestFollows() throws IOException {
        bucket.store("a", new byte[1]);

        assertFalse(store.putIfAbsent("a", new byte[1]));

        assertEquals(1, bucket.requests().size());
    }
}
