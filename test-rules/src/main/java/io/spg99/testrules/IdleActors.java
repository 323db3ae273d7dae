package io.spg99.testrules;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.Semaphore;
import org.awaitility.Awaitility;

/**
 * Waits until actors have handled all their messages. An actor may send a message before it reads the clock or starts a
 * timer, so a test that has received the message cannot move the time yet.
 *
 * <p>Both methods take the execution context of an actor system. They do not see work on other threads.
 */
public final class IdleActors {

    private IdleActors() {}

    /** Returns when no actor runs or has a message. */
    public static void await(Executor dispatcher) {
        awaitIdle(poolOf(dispatcher));
    }

    /**
     * Runs a step of a manual clock when the actors are idle, and returns when they have handled its timers. No actor
     * runs during the step. Otherwise it could start a timer that the same step fires.
     */
    public static void moveTime(Executor dispatcher, Runnable step) {
        ForkJoinPool pool = poolOf(dispatcher);
        awaitIdle(pool);
        int threads = pool.getParallelism();
        Semaphore resume = new Semaphore(0);
        try {
            for (int thread = 0; thread < threads; thread++) {
                pool.execute(resume::acquireUninterruptibly);
            }
            awaitClosely("the actors' threads wait", () -> resume.getQueueLength() == threads);
            step.run();
        } finally {
            resume.release(threads);
        }
        awaitIdle(pool);
    }

    private static ForkJoinPool poolOf(Executor dispatcher) {
        return Objects.requireNonNull(
                CompletableFuture.supplyAsync(ForkJoinTask::getPool, dispatcher).join(),
                "the dispatcher has no fork-join executor");
    }

    private static void awaitIdle(ForkJoinPool pool) {
        awaitClosely("the actors are idle", pool::isQuiescent);
    }

    private static void awaitClosely(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(condition);
    }
}
