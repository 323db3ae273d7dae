package io.spg99.base.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;

class LullTest {

    @Test
    void givenWorkThatIsAskedForAgain_whenTheLullComes_thenOnlyTheLastRunsAndNoneAfterTheEnd() {
        List<String> done = new CopyOnWriteArrayList<>();
        CompletableFuture<Boolean> asked = new CompletableFuture<>();
        Lull lull;
        try (ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor()) {
            lull = new Lull(executor, Duration.ofMillis(1));
            executor.execute(asked::join);
            lull.then(() -> done.add("first"));
            lull.then(() -> done.add("second"));
            asked.complete(true);
        }
        lull.then(() -> done.add("too late"));

        assertEquals(List.of("second"), done);
    }
}
