package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.Database.Command;
import io.spg99.storage.history.TimelineHistories;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * What every part of one Database actor needs: its identity, timers, log and services. It has no mutable state.
 *
 * @param timings are to be used instead of those in {@code services}, because the system database has shorter ones
 */
record DatabaseContext(
        String id,
        ActorContext<Command> context,
        DatabaseTimers timers,
        DatabaseLog log,
        DatabaseServices services,
        DatabaseTimings timings) {

    Instant now() {
        return services.clock().instant();
    }

    /** Only for work that exists because the services have a history. */
    TimelineHistories histories() {
        return services.history().orElseThrow().timelines();
    }

    /** Sends the actor the outcome of a request, as the message that {@code event} makes of it. */
    <T> void pipe(Supplier<CompletionStage<T>> request, Function<Outcome<T>, HistoryEvent> event) {
        context.pipeToSelf(
                Outcome.attempt(request),
                (value, failure) -> new Database.FromHistory(event.apply(Outcome.of(value, failure))));
    }

    void tellSelf(Command command) {
        context.getSelf().tell(command);
    }

    /** Logs a message that no longer matters, and returns the step that does nothing. */
    Step.Go ignoreStale(Object message) {
        log.debug("ignored, too late: {}", message.getClass().getSimpleName());
        return Step.NOTHING;
    }
}
