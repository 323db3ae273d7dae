package io.spg99.base.fair;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FairPoolTest {

    private static final Requester BUSY = Requester.of("busy");
    private static final Requester OTHER = Requester.of("other");

    private final CompletableFuture<Boolean> end = new CompletableFuture<>();

    private static FairPool pool(int size, int perTenant, int mostWaiting) {
        return new FairPool(
                size, perTenant, mostWaiting, Thread.ofPlatform().daemon().factory());
    }

    private static <T> T get(Future<T> result) throws Exception {
        return result.get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    private static @Nullable Throwable failure(Future<?> result) {
        return assertThrows(ExecutionException.class, () -> get(result)).getCause();
    }

    @Test
    void givenATenantAtItsLimit_thenAnotherTenantIsServedAndAllRunInTheEnd() throws Exception {
        FairPool pool = pool(2, 1, 10);
        List<CompletableFuture<Boolean>> slow = Stream.generate(() -> pool.submit(BUSY, () -> get(end)))
                .limit(3)
                .toList();

        assertEquals("served", get(pool.submit(OTHER, () -> "served")));

        end.complete(true);
        for (Future<Boolean> task : slow) {
            assertEquals(true, get(task));
        }
    }

    @Test
    void givenAFullQueue_thenOnlyTheTenantThatFillsItIsRefused() throws Exception {
        FairPool pool = pool(1, 1, 3);
        List<String> order = new CopyOnWriteArrayList<>();
        List<CompletableFuture<Boolean>> busy = Stream.generate(
                        () -> pool.submit(BUSY, () -> get(end) && order.add("busy")))
                .limit(5)
                .toList();
        assertInstanceOf(RejectedExecutionException.class, failure(busy.get(4)));
        assertFalse(busy.get(3).isDone());

        Future<Boolean> other = pool.submit(OTHER, () -> order.add("other"));
        assertInstanceOf(RejectedExecutionException.class, failure(busy.get(3)));
        end.complete(true);

        get(other);
        get(busy.get(2));
        assertEquals(List.of("busy", "busy", "other", "busy"), order);
    }

    @Test
    void givenATaskThatFails_thenItsThreadServesTheNextOneUntilTheShutdown() throws Exception {
        FairPool pool = pool(1, 1, 3);

        assertInstanceOf(IOException.class, failure(pool.submit(BUSY, () -> {
            throw new IOException();
        })));
        assertEquals("served", get(pool.submit(BUSY, () -> "served")));

        pool.shutDown();
        assertInstanceOf(RejectedExecutionException.class, failure(pool.submit(BUSY, () -> "late")));
    }
}
