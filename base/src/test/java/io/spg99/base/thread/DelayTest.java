package io.spg99.base.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.WaitLimits;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DelayTest {

    private static final Delay SHORT = Delay.ofMillis(1);

    private final AtomicInteger attempts = new AtomicInteger();
    private final RuntimeException broken = new IllegalStateException("broken");

    private CompletionStage<Integer> count() {
        return CompletableFuture.completedStage(attempts.incrementAndGet());
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(WaitLimits.HANG_SECONDS, TimeUnit.SECONDS);
    }

    private void assertBroken(CompletionStage<?> stage) {
        assertSame(
                broken,
                assertThrows(ExecutionException.class, () -> await(stage)).getCause());
    }

    @Test
    void aStepStartsAfterThePauseOnTheGivenExecutor() throws Exception {
        long start = System.nanoTime();
        Delay delay = Delay.ofMillis(20).on(task -> new Thread(task, "given").start());

        assertEquals(
                "given",
                await(delay.then(() ->
                        CompletableFuture.completedStage(Thread.currentThread().getName()))));
        assertTrue(System.nanoTime() - start >= Duration.ofMillis(20).toNanos());
    }

    @Test
    void aPollEndsWithTheFirstFinalResult_andItsPausesGrow() throws Exception {
        long start = System.nanoTime();
        Delay growing = Delay.growing(Duration.ofMillis(10), Duration.ofMillis(25));

        assertEquals(4, await(growing.poll(this::count, n -> n == 4, WaitLimits.HANG)));
        assertTrue(System.nanoTime() - start >= Duration.ofMillis(10 + 20 + 25).toNanos());
    }

    @Test
    void whenTheTimeIsUp_thenAPollReturnsItsLastResult() throws Exception {
        assertEquals(1, await(SHORT.poll(this::count, n -> false, Duration.ZERO)));
    }

    @Test
    void whenAStepOrItsCheckThrows_thenThePollFails() {
        assertBroken(SHORT.poll(
                () -> {
                    throw broken;
                },
                n -> false,
                WaitLimits.HANG));
        assertBroken(SHORT.poll(
                this::count,
                n -> {
                    throw broken;
                },
                WaitLimits.HANG));
    }

    @Test
    void aRetryEndsWithTheFirstSuccess() throws Exception {
        assertEquals(
                3,
                await(SHORT.<Integer>retry(
                        () -> count().thenCompose(n ->
                                n < 3 ? CompletableFuture.failedStage(broken) : CompletableFuture.completedStage(n)),
                        failure -> true)));
    }

    @Test
    void aRetryEndsWithAFailureThatIsNotAccepted() {
        assertBroken(
                SHORT.retry(() -> CompletableFuture.failedStage(broken), failure -> attempts.incrementAndGet() < 3));
        assertEquals(3, attempts.get());
    }

    @Test
    void aDoubledPauseEndsAtTheLongest() {
        assertEquals(
                List.of(1L, 2L, 4L, 5L, 5L),
                IntStream.of(1, 2, 3, 4, Integer.MAX_VALUE)
                        .mapToObj(failures -> Delay.doubled(Duration.ofSeconds(1), Duration.ofSeconds(5), failures)
                                .toSeconds())
                        .toList());
    }
}
