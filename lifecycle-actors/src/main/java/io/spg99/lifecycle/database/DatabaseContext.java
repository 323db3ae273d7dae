package io.spg99.lifecycle.database;

import io.spg99.lifecycle.database.Database.Command;
import java.time.Instant;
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

    void tellSelf(Command command) {
        context.getSelf().tell(command);
    }

    /** Logs a message that no longer matters, and returns the step that does nothing. */
    Step.Go ignoreStale(Object message) {
        log.debug("ignored, too late: {}", message.getClass().getSimpleName());
        return Step.NOTHING;
    }
}
