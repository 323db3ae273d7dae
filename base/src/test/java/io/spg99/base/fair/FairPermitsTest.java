package io.spg99.base.fair;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.IoSupplier;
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
        return start(() -> permits.with(Requester.of(tenant), () -> order.add(tenant) && end.join()));
    }

    private Thread start(IoSupplier<Boolean> call) {
        Thread thread = Thread.ofPlatform().daemon().start(() -> {
            try {
                call.get();
            } catch (IOException e) {
                order.add("interrupted");
            }
        });
        await().until(() -> thread.getState() == Thread.State.WAITING);
        return thread;
    }

    @Test
    void workThatComesAfterOthersLetsLaterWorkPass_andCountsAgainstThePermits() throws Exception {
        CompletableFuture<Boolean> first = new CompletableFuture<>();
        CompletableFuture<Boolean> rest = new CompletableFuture<>();
        start(() -> permits.afterOthers(Requester.of("a"), () -> order.add("running") && rest.join()));
        start("busy", first);
        Thread last = start(() -> permits.afterOthers(Requester.of("b"), () -> order.add("last")));
        start("later", rest);

        first.complete(true);

        await().untilAsserted(() -> assertEquals(List.of("running", "busy", "later"), order));
        rest.complete(true);
        assertTrue(last.join(HANG));
        assertEquals("last", order.getLast());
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
