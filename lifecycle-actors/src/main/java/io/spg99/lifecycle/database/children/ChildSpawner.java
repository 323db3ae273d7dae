package io.spg99.lifecycle.database.children;

import io.spg99.lifecycle.database.Database.Command;
import java.time.Duration;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** Spawns and watches the children of one Database actor. */
public final class ChildSpawner {

    /** The delay before a dead pools or quorum child is replaced. It keeps one that dies at once from a busy loop. */
    static final Duration RESPAWN_AFTER = Duration.ofMillis(500);

    private final ActorContext<Command> context;

    /** The number of children so far. It makes their names unique. */
    private int spawned;

    public ChildSpawner(ActorContext<Command> context) {
        this.context = context;
    }

    /** @param terminated makes the message that the actor receives when the child has terminated */
    public <T> ActorRef<T> spawn(String role, Behavior<T> behavior, Function<ActorRef<T>, Command> terminated) {
        spawned++;
        ActorRef<T> child = context.spawn(behavior, role + "-" + spawned);
        context.watchWith(child, terminated.apply(child));
        return child;
    }
}
