package io.spg99.lifecycle.job;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/** Runs a limited number of jobs at a time. One tenant gets at most half of the places. */
public final class Jobs {

    private static final int MAX_RUNNING = 4;

    /** A job has a thread also while it waits. */
    private static final int MAX_ACCEPTED = 128;

    private final String threadName;

    /** The tenant of each job. Both lists are guarded by this. */
    private final List<String> accepted = new ArrayList<>();

    private final List<String> running = new ArrayList<>();

    public Jobs(String threadName) {
        this.threadName = threadName;
    }

    /**
     * Returns empty if too many jobs wait. A caller that completes the result, for example by a timeout, interrupts
     * the job.
     */
    public synchronized <T> Optional<CompletableFuture<T>> submit(String tenant, Callable<T> job) {
        if (!hasRoom(accepted, tenant, MAX_ACCEPTED)) {
            return Optional.empty();
        }
        accepted.add(tenant);
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread thread = Thread.ofPlatform().daemon().name(threadName).start(() -> run(tenant, job, result));
        result.whenComplete((value, failure) -> {
            if (!thread.equals(Thread.currentThread())) {
                thread.interrupt();
            }
        });
        return Optional.of(result);
    }

    private <T> void run(String tenant, Callable<T> job, CompletableFuture<T> result) {
        try {
            awaitTurn(tenant);
            try {
                result.complete(job.call());
            } finally {
                leave(running, tenant);
            }
        } catch (Throwable e) {
            result.completeExceptionally(e);
        } finally {
            leave(accepted, tenant);
        }
    }

    private static boolean hasRoom(List<String> places, String tenant, int limit) {
        return places.size() < limit && Collections.frequency(places, tenant) < limit / 2;
    }

    private synchronized void awaitTurn(String tenant) throws InterruptedException {
        while (!hasRoom(running, tenant, MAX_RUNNING)) {
            wait();
        }
        running.add(tenant);
    }

    private synchronized void leave(List<String> places, String tenant) {
        places.remove(tenant);
        notifyAll();
    }

    /** Waits in a job's thread for a stage that has a time limit of its own. */
    public static <T> T await(CompletionStage<T> stage) throws InterruptedException {
        try {
            return stage.toCompletableFuture().get();
        } catch (ExecutionException e) {
            throw new CompletionException(e.getCause());
        }
    }
}
