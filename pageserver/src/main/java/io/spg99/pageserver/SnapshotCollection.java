package io.spg99.pageserver;

import io.spg99.base.fair.Requester;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Has a worker delete what no snapshot of one timeline needs any more. At most one collection runs, and at most one
 * waits for its time. It belongs to that timeline's actor.
 *
 * @param <M> the actor's messages
 */
final class SnapshotCollection<M> {

    private final Callable<Boolean> work;
    private final RedoPool workers;
    private final TimerScheduler<M> timers;
    private final M due;
    private final Duration minimumAge;

    private Optional<RedoRun<Boolean>> running = Optional.empty();

    /**
     * @param work deletes, and returns whether more will be old enough later
     * @param due the actor gets this message when it should {@link #start} a collection
     * @param minimumAge what a snapshot replaces is old enough after this time
     */
    SnapshotCollection(Callable<Boolean> work, RedoPool workers, TimerScheduler<M> timers, M due, Duration minimumAge) {
        this.work = work;
        this.workers = workers;
        this.timers = timers;
        this.due = due;
        this.minimumAge = minimumAge;
    }

    /** Plans a collection, but does not put off one that is planned already. */
    void plan() {
        if (!isPlanned()) {
            timers.startSingleTimer(due, due, minimumAge);
        }
    }

    boolean isPlanned() {
        return timers.isTimerActive(due);
    }

    /** Returns the result of the work. The actor calls {@link #onEnded} when it has that. */
    CompletionStage<Boolean> start(Requester requester) {
        RedoRun<Boolean> run = new RedoRun<>(work);
        running = Optional.of(run);
        workers.execute(requester, run);
        return run.result();
    }

    void onEnded() {
        running = Optional.empty();
    }

    boolean isRunning() {
        return running.isPresent();
    }

    /** Interrupts a running collection, whose result still arrives. */
    void interrupt() {
        running.ifPresent(RedoRun::cancel);
    }
}
