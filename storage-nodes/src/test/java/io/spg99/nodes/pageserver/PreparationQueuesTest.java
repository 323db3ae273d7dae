package io.spg99.nodes.pageserver;

import static io.spg99.testing.rules.Limits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.storage.thread.Blocking;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PreparationQueuesTest {

    @Test
    void givenATenantWithSlowScripts_thenAnotherTenantIsServedAndAllRunInTheEnd() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try {
            PreparationQueues queues = new PreparationQueues(threads, 1);
            CompletableFuture<String> end = new CompletableFuture<>();
            List<CompletableFuture<String>> slow = Stream.generate(
                            () -> Blocking.run(queues.of("busy"), () -> end.get()))
                    .limit(3)
                    .toList();

            assertEquals(
                    "served", Blocking.run(queues.of("other"), () -> "served").get(HANG_SECONDS, TimeUnit.SECONDS));

            end.complete("ended");
            for (Future<String> script : slow) {
                assertEquals("ended", script.get(HANG_SECONDS, TimeUnit.SECONDS));
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
