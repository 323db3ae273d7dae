package io.spg99.lifecycle.database.context;

import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.Database.Command;
import io.spg99.lifecycle.database.DatabaseLoads;
import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseTimings;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.storage.history.TimelineHistories;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * What every part of one Database actor needs: its identity, timers, log, open requests and services.
 *
 * @param timings are to be used instead of those in {@code services}, because the system database has shorter ones
 * @param problems takes the causes that {@code last_error}, health and the alerts show
 * @param loads takes the load reports of the writer, for the API and the gauges
 */
public record DatabaseContext(
        String id,
        ActorContext<Command> context,
        DatabaseTimers timers,
        DatabaseLog log,
        OpenRequests openRequests,
        DatabaseServices services,
        DatabaseTimings timings,
        DatabaseProblems.Reporter problems,
        DatabaseLoads.Reporter loads) {

    public Instant now() {
        return services.clock().instant();
    }

    /** Whatever deletes by date must use this instead of {@link #now}. */
    public DeletionTime deletionTime() {
        return services.historyServices().deletionTime().apply(now());
    }

    /** Returns the name of the node that runs this generation. */
    public String nodeOf(int generation) {
        return services.relocation().nodeOf(id, generation).orElse(services.workerId());
    }

    /** Makes the next wake a cold one: no node keeps the directory of this generation, or of an earlier one. */
    public void discardDirectories(int generation) {
        services.relocation().discardDirectories(id, generation);
    }

    public TimelineHistories histories() {
        return services.historyServices().timelines();
    }

    /** Sends the actor the outcome of a request, as the message that {@code event} makes of it. */
    public <T> void pipe(Supplier<CompletionStage<T>> request, Function<Outcome<T>, HistoryEvent> event) {
        context.pipeToSelf(
                Outcome.attempt(request),
                (value, failure) -> new InternalMessage.FromHistory(event.apply(Outcome.of(value, failure))));
    }

    /** Answers a {@code Database.Request}. Any thread may call this. */
    public <R> void answer(ActorRef<R> replyTo, R reply) {
        openRequests.answer(replyTo, reply);
    }

    /** Returns the step that only answers a request. */
    public DatabaseStep.Go reply(ActorRef<DatabaseReply> replyTo, DatabaseReply reply) {
        return DatabaseStep.act(() -> answer(replyTo, reply));
    }

    public void tellSelf(Command command) {
        context.getSelf().tell(command);
    }

    /** Logs a message that no longer matters, and returns the step that does nothing. */
    public DatabaseStep.Go ignoreStale(Object message) {
        log.debug("ignored, too late: {}", message.getClass().getSimpleName());
        return DatabaseStep.NOTHING;
    }
}
