package io.spg99.storage.object;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.base.thread.Parallel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;

/** The bounds on copies, with requests that end only when they are aborted. */
class HedgedRequestTest {

    private final List<Unanswered> sent = new CopyOnWriteArrayList<>();
    private final AnswerTimes times = new AnswerTimes(Duration.ofMillis(1));

    private final class Unanswered implements ExecutableHttpRequest {
        private final CountDownLatch aborted = new CountDownLatch(1);

        @Override
        public HttpExecuteResponse call() throws IOException {
            sent.add(this);
            try {
                aborted.await(HANG_SECONDS, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            throw new IOException("aborted");
        }

        @Override
        public void abort() {
            aborted.countDown();
        }

        boolean isOpen() {
            return aborted.getCount() > 0;
        }
    }

    @Test
    void givenNoAnswer_thenEachCopyReplacesTheLast_andAnAbortEndsAll() throws IOException {
        Semaphore copies = new Semaphore(10);
        HedgedRequest request = new HedgedRequest(Unanswered::new, times, copies);

        Parallel.both(() -> assertThrows(IOException.class, request::call), () -> {
            Awaitility.await().until(() -> sent.size() >= 5 && open() == 2);
            request.abort();
            return true;
        });

        assertEquals(0, open());
        Awaitility.await().until(() -> copies.availablePermits() == 10);
    }

    @Test
    void givenNoPermit_thenNoCopyIsSentUntilThereIsOne() throws IOException {
        AtomicInteger refusals = new AtomicInteger();
        Semaphore copies = new Semaphore(0) {
            @Override
            public boolean tryAcquire() {
                refusals.incrementAndGet();
                return super.tryAcquire();
            }
        };
        HedgedRequest request = new HedgedRequest(Unanswered::new, times, copies);

        Parallel.both(() -> assertThrows(IOException.class, request::call), () -> {
            Awaitility.await().until(() -> refusals.get() >= 3 && !sent.isEmpty());
            assertEquals(1, sent.size());
            copies.release();
            Awaitility.await().until(() -> sent.size() > 1);
            request.abort();
            return true;
        });
    }

    private long open() {
        return sent.stream().filter(Unanswered::isOpen).count();
    }
}
