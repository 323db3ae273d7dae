package io.spg99.control.job;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.share.Shares.Holder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class JobPoolTest {

    @Test
    void givenOneTenantWithTooManyJobs_whenAnotherSubmits_thenItRunsAndCancellingFreesThePlaces() throws Exception {
        JobPool jobs = new JobPool("test");
        List<CompletableFuture<Object>> stuck = Stream.generate(
                        () -> jobs.submit(new Holder("busy", ""), () -> JobPool.await(new CompletableFuture<Object>())))
                .limit(100)
                .flatMap(Optional::stream)
                .toList();
        assertEquals(64, stuck.size());

        assertEquals(
                "done",
                jobs.submit(new Holder("other", ""), () -> "done").orElseThrow().get());

        stuck.forEach(job -> job.cancel(true));
        assertEquals(
                "done",
                Awaitility.await("the tenant has a place again")
                        .until(() -> jobs.submit(new Holder("busy", ""), () -> "done"), Optional::isPresent)
                        .orElseThrow()
                        .get());
    }

    @Test
    void givenOneDatabaseHasItsTenantsPlaces_whenItsSiblingAndOtherTenantsSubmit_thenTheyRun() throws Exception {
        JobPool jobs = new JobPool("test");
        CountDownLatch running = new CountDownLatch(4);
        Callable<Object> endless = () -> {
            running.countDown();
            return JobPool.await(new CompletableFuture<Object>());
        };
        List<CompletableFuture<Object>> stuck = new ArrayList<>();
        for (int count = 0; count < 64; count++) {
            stuck.add(jobs.submit(new Holder("busy", "shop"), endless).orElseThrow());
        }
        Awaitility.await("two jobs run").until(() -> running.getCount() == 2);
        assertEquals(
                "done",
                jobs.submit(new Holder("busy", "blog"), () -> "done")
                        .orElseThrow()
                        .get());

        stuck.add(jobs.submit(new Holder("second", "app"), endless).orElseThrow());
        stuck.add(jobs.submit(new Holder("second", "app"), endless).orElseThrow());
        running.await();
        assertEquals(
                "done",
                jobs.submit(new Holder("third", "app"), () -> "done")
                        .orElseThrow()
                        .get());
        stuck.forEach(job -> job.cancel(true));
    }
}
