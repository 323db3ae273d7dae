package io.spg99.lifecycle.sharding;

import io.spg99.lifecycle.database.Database;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Keeps the messages for a database on a node that is still starting, and then becomes the database's actor. */
final class EarlyDatabase {

    /** Further messages are dropped. A sender that gets no reply asks again. */
    private static final int MOST_STASHED = 100;

    private EarlyDatabase() {}

    static Behavior<Database.Command> until(CompletableFuture<Behavior<Database.Command>> actor) {
        return Behaviors.setup(context -> Behaviors.withStash(MOST_STASHED, stash -> {
            // Any message ends the wait once the actor is there. This one changes nothing in a database.
            context.pipeToSelf(
                    actor,
                    (done, failure) -> new Database.Describe(context.getSystem().ignoreRef()));
            return Behaviors.receiveMessage(command -> {
                if (command instanceof Database.Leave) {
                    return Behaviors.stopped();
                }
                if (!stash.isFull()) {
                    stash.stash(command);
                }
                return actor.isDone() ? stash.unstashAll(actor.resultNow()) : Behaviors.same();
            });
        }));
    }
}
