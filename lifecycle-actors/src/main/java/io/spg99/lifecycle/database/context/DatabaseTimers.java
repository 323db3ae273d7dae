package io.spg99.lifecycle.database.context;

import io.spg99.lifecycle.database.Database.Command;
import io.spg99.lifecycle.database.InternalMessage.Elapsed;
import io.spg99.lifecycle.database.InternalMessage.HandoffElapsed;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HandoffTimer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/** The timers of one Database actor. Starting a timer that is already running replaces it. */
public record DatabaseTimers(ActorContext<Command> context, TimerScheduler<Command> timers) {

    public void start(DatabaseTimer timer, Duration after) {
        timers.startSingleTimer(timer, new Elapsed(timer), after);
    }

    public void start(HandoffTimer timer, Duration after) {
        timers.startSingleTimer(timer, new HandoffElapsed(timer), after);
    }

    /** Starts a timer that is not delayed by the two ticks that Pekko's timers need. It cannot be cancelled. */
    public void startPrecise(DatabaseTimer timer, Duration after) {
        context.pipeToSelf(
                new CompletableFuture<DatabaseTimer>().completeOnTimeout(timer, after.toNanos(), TimeUnit.NANOSECONDS),
                (elapsed, failure) -> new Elapsed(timer));
    }

    public boolean isActive(DatabaseTimer timer) {
        return timers.isTimerActive(timer);
    }

    public void cancel(DatabaseTimer timer) {
        timers.cancel(timer);
    }

    public void cancel(HandoffTimer timer) {
        timers.cancel(timer);
    }

    public void cancelAll() {
        timers.cancelAll();
    }
}
