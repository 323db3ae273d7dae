package io.spg99.control.job;

import io.spg99.base.share.Shares.Holder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;

/**
 * Runs a limited number of jobs at a time. One tenant gets half of the places. A database without a job may exceed that
 * half by one place, and a tenant without a job may exceed the whole by one.
 */
public final class JobPool {

    private static final int MAX_RUNNING = 4;

    /** The number of accepted jobs is limited, because a job has a thread also while it waits. */
    private static final int MAX_ACCEPTED = 128;

    private final String threadName;

    /** The holder of each job. Both lists are guarded by this. */
    private final List<Holder> accepted = new ArrayList<>();

    private final List<Holder> running = new ArrayList<>();

    public JobPool(String threadName) {
        this.threadName = threadName;
    }

    /**
     * Returns empty if too many jobs wait. A caller that completes the result, for example by a timeout, interrupts
     * the job.
     */
    public synchronized <T> Optional<CompletableFuture<T>> submit(Holder holder, Callable<T> job) {
        if (!hasRoom(accepted, holder, MAX_ACCEPTED)) {
            return Optional.empty();
        }
        accepted.add(holder);
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread thread = Thread.ofPlatform().daemon().name(threadName).start(() -> run(holder, job, result));
        result.whenComplete((value, failure) -> {
            if (!thread.equals(Thread.currentThread())) {
                thread.interrupt();
            }
        });
        return Optional.of(result);
    }

    private <T> void run(Holder holder, Callable<T> job, CompletableFuture<T> result) {
        try {
            awaitTurn(holder);
            try {
                result.complete(job.call());
            } finally {
                leave(running, holder);
            }
        } catch (Throwable e) {
            result.completeExceptionally(e);
        } finally {
            leave(accepted, holder);
        }
    }

    private static boolean hasRoom(List<Holder> places, Holder holder, int limit) {
        long ofTenant = places.stream()
                .filter(other -> other.tenant().equals(holder.tenant()))
                .count();
        return places.size() < limit + (ofTenant == 0 ? 1 : 0)
                && ofTenant < limit / 2 + (places.contains(holder) ? 0 : 1);
    }

    private synchronized void awaitTurn(Holder holder) throws InterruptedException {
        while (!hasRoom(running, holder, MAX_RUNNING)) {
            wait();
        }
        running.add(holder);
    }

    private synchronized void leave(List<Holder> places, Holder holder) {
        places.remove(holder);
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
