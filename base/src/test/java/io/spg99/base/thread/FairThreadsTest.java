package io.spg99.base.thread;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class FairThreadsTest {

    @Test
    void givenAQueueThatUsesAllSharedThreads_whenAnotherGetsWork_thenThatRunsAndTheThreadsAreReturnedLater()
            throws InterruptedException {
        try (FairThreads threads = new FairThreads("test", 1, 10, 3)) {
            // A later round finds all shared threads only if the earlier one has returned them.
            for (int round = 0; round < 3; round++) {
                Executor busy = threads.newQueue();
                Semaphore started = new Semaphore(0);
                Semaphore proceed = new Semaphore(0);
                Set<Thread> used = ConcurrentHashMap.newKeySet();
                for (int i = 0; i < 20; i++) {
                    busy.execute(() -> {
                        used.add(Thread.currentThread());
                        started.release();
                        proceed.acquireUninterruptibly();
                    });
                }
                started.acquire(4);

                CountDownLatch other = new CountDownLatch(1);
                threads.newQueue().execute(other::countDown);
                other.await();

                proceed.release(20);
                started.acquire(16);
                assertEquals(4, used.size());
                for (Thread thread : used) {
                    // An idle thread of the pool waits with a time limit.
                    while (thread.getState() != Thread.State.TIMED_WAITING) {
                        Thread.onSpinWait();
                    }
                }
            }
        }
    }
}
