package io.spg99.lifecycle.job;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class JobsTest {

    @Test
    void givenOneTenantWithTooManyJobs_whenAnotherSubmits_thenItRunsAndCancellingFreesThePlaces() throws Exception {
        Jobs jobs = new Jobs("test");
        List<CompletableFuture<Object>> stuck = Stream.generate(
                        () -> jobs.submit("busy", () -> Jobs.await(new CompletableFuture<Object>())))
                .limit(100)
                .flatMap(Optional::stream)
                .toList();
        assertEquals(64, stuck.size());

        assertEquals("done", jobs.submit("other", () -> "done").orElseThrow().get());

        stuck.forEach(job -> job.cancel(true));
        assertEquals(
                "done",
                Awaitility.await("the tenant has a place again")
                        .until(() -> jobs.submit("busy", () -> "done"), Optional::isPresent)
                        .orElseThrow()
                        .get());
    }
}
