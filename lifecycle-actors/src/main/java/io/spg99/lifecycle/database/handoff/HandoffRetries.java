package io.spg99.lifecycle.database.handoff;

import io.spg99.lifecycle.database.HandoffTimings;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.HandoffTimer;
import java.time.Duration;
import java.util.Optional;

/** Counts the failed and postponed attempts of a handoff, and times the pause before the next one. */
final class HandoffRetries {

    private final DatabaseContext actor;
    private final HandoffTimings timings;

    /** It is true from a setback until {@link HandoffTimer#RETRY} has fired. */
    private boolean pausing;

    /** The number of freezes in a row that were postponed. */
    private int freezes;

    /** The number of candidates in a row that failed. */
    private int failures;

    HandoffRetries(DatabaseContext actor) {
        this.actor = actor;
        this.timings = actor.services().handoffTimings();
    }

    boolean isPausing() {
        return pausing;
    }

    int failures() {
        return failures;
    }

    int freezes() {
        return freezes;
    }

    /** Begins a pause, and returns the action that starts its timer. That action must follow the setback's event. */
    Runnable pause(Duration length) {
        pausing = true;
        return () -> actor.timers().start(HandoffTimer.RETRY, length);
    }

    /** Lets the timer of a pause fire at once. */
    void shortenPause() {
        if (pausing) {
            actor.timers().start(HandoffTimer.RETRY, Duration.ZERO);
        }
    }

    /** The timer has fired, or was cancelled. */
    void onPauseEnded() {
        pausing = false;
    }

    /** Counts a postponed freeze, and returns the length of the pause. That of a move does not grow. */
    Duration onPostponed(boolean forMove) {
        freezes++;
        return timings.retry(forMove ? 1 : freezes);
    }

    /** Counts a failed candidate, and returns the length of the pause. It is empty if too many have failed. */
    Optional<Duration> onFailed() {
        failures++;
        return failures < timings.maxFailures() ? Optional.of(timings.retry(failures)) : Optional.empty();
    }

    void forgetFreezes() {
        freezes = 0;
    }

    void forgetFailures() {
        failures = 0;
    }

    /** Forgets all setbacks, and ends the pause. */
    void clear() {
        failures = 0;
        freezes = 0;
        if (pausing) {
            actor.timers().cancel(HandoffTimer.RETRY);
            pausing = false;
        }
    }
}
