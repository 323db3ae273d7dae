package io.spg99.cluster.pacing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Each task that the pool gets stands for a thread that is woken. */
class BatchingExecutorTest {

    private final Pool pool = new Pool();
    private final List<Integer> ran = new ArrayList<>();
    private long now;
    private final BatchingExecutor executor = new BatchingExecutor(pool, () -> now);

    private void chain(int step, int last) {
        ran.add(step);
        if (step < last) {
            executor.execute(() -> chain(step + 1, last));
        }
    }

    @Test
    void aChainOfTasksAndABurstOfTasksWakeOneThread() {
        executor.execute(() -> chain(2, 5));
        executor.execute(() -> ran.add(1));
        pool.woken.remove().run();
        executor.assist();
        assertEquals(List.of(2, 1, 3, 4, 5), ran);
        assertEquals(0, pool.woken.size());
    }

    @Test
    void aTaskFromOutsideDoesNotWaitForOneThatRuns() {
        executor.execute(() -> {
            CompletableFuture.runAsync(() -> executor.execute(() -> ran.add(1)), task -> new Thread(task).start())
                    .join();
            assertEquals(1, pool.woken.size());
        });
        pool.woken.remove().run();
    }

    @Test
    void aTaskBehindOneThatBlocksGetsAThreadAtTheNextAssistance() {
        executor.execute(() -> {
            executor.execute(() -> ran.add(1));
            assertEquals(0, pool.woken.size());
            executor.assist();
            assertEquals(1, pool.woken.size());
        });
        pool.woken.remove().run();
    }

    @Test
    void aBacklogWakesAFurtherThread() {
        executor.execute(() -> now += BatchingExecutor.BACKLOG.toNanos() + 1);
        executor.execute(() -> ran.add(pool.woken.size()));
        executor.execute(() -> {});
        pool.woken.remove().run();
        assertEquals(List.of(1), ran);
    }

    @Test
    void aTaskThatThrowsLosesNoOther() {
        executor.execute(() -> {
            throw new IllegalStateException("failed");
        });
        executor.execute(() -> ran.add(1));
        assertThrows(IllegalStateException.class, pool.woken.remove()::run);
        pool.woken.remove().run();
        assertEquals(List.of(1), ran);
    }

    @Test
    void afterAShutdownEarlierTasksRunAndNewOnesAreRefused() {
        executor.execute(() -> chain(1, 2));
        executor.shutdown();
        assertThrows(RejectedExecutionException.class, () -> executor.execute(() -> ran.add(9)));
        pool.woken.remove().run();
        assertThrows(RejectedExecutionException.class, () -> executor.execute(() -> ran.add(9)));
        assertEquals(List.of(1, 2), ran);
    }

    private static final class Pool extends AbstractExecutorService {

        final Queue<Runnable> woken = new ArrayDeque<>();
        private boolean shutdown;

        @Override
        public void execute(Runnable task) {
            if (shutdown) {
                throw new RejectedExecutionException();
            }
            woken.add(task);
        }

        @Override
        public void shutdown() {
            shutdown = true;
        }

        @Override
        public List<Runnable> shutdownNow() {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isShutdown() {
            return shutdown;
        }

        @Override
        public boolean isTerminated() {
            return shutdown && woken.isEmpty();
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return isTerminated();
        }
    }
}
