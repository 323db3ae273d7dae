package io.spg99.storage.fair;

import static io.spg99.testing.rules.Limits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class FairPermitsTest {

    private final FairPermits permits = new FairPermits(2);
    private final List<String> order = new CopyOnWriteArrayList<>();

    /** Returns when the thread waits, for its turn or for the end of its work. */
    private Thread start(String tenant, CompletableFuture<Boolean> end) {
        Thread thread = Thread.ofPlatform().daemon().start(() -> {
            try {
                permits.with(Requester.of(tenant), () -> order.add(tenant) && end.join());
            } catch (IOException e) {
                order.add("interrupted");
            }
        });
        await().until(() -> thread.getState() == Thread.State.WAITING);
        return thread;
    }

    @Test
    void givenATenantWithAllPermits_thenAnotherGetsTheNextOne_andAnInterruptedThreadTakesNone() throws Exception {
        CompletableFuture<Boolean> first = new CompletableFuture<>();
        CompletableFuture<Boolean> rest = new CompletableFuture<>();
        start("busy", first);
        start("busy", rest);
        Thread last = start("busy", rest);
        Thread leaving = start("leaving", rest);
        start("other", rest);

        leaving.interrupt();
        assertTrue(leaving.join(HANG));
        first.complete(true);

        await().untilAsserted(() -> assertEquals(List.of("busy", "busy", "interrupted", "other"), order));
        rest.complete(true);
        assertTrue(last.join(HANG));
    }
}
