package io.spg99.storage.timeline;

import io.spg99.postgres.wal.TimelineId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;

/**
 * The children of an actor, one for each timeline in use. A child starts with its first command. It does not stop by
 * itself, because a command may be on its way: it reports how many it has handled, and is stopped if that was all.
 */
public final class TimelineActors<M> {

    /** @param commands how many the actor was sent */
    private record Child<M>(ActorRef<M> actor, long commands) {}

    private final ActorContext<?> parent;
    private final Function<TimelineId, Behavior<M>> behavior;
    private final Props props;
    private final Map<TimelineId, Child<M>> children = new HashMap<>();
    private long spawned;

    public TimelineActors(ActorContext<?> parent, Function<TimelineId, Behavior<M>> behavior, Props props) {
        this.parent = parent;
        this.behavior = behavior;
        this.props = props;
    }

    public boolean has(TimelineId timeline) {
        return children.containsKey(timeline);
    }

    /** Sends a command, and first starts the timeline's actor if it has none. */
    public void tell(TimelineId timeline, M command) {
        Child<M> child = children.computeIfAbsent(timeline, this::spawn);
        children.put(timeline, new Child<>(child.actor(), child.commands() + 1));
        child.actor().tell(command);
    }

    /** Stops the actor and returns true, unless it was sent more commands than it has handled. */
    public boolean stopIfUnused(TimelineId timeline, ActorRef<M> actor, long handled) {
        boolean unused = children.remove(timeline, new Child<>(actor, handled));
        if (unused) {
            parent.unwatch(actor);
            parent.stop(actor);
        }
        return unused;
    }

    /** Forgets an actor that has ended by itself, and returns its timeline. */
    public Optional<TimelineId> onTerminated(Terminated ended) {
        Optional<TimelineId> timeline = children.entrySet().stream()
                .filter(child -> child.getValue().actor().equals(ended.getRef().unsafeUpcast()))
                .map(Map.Entry::getKey)
                .findAny();
        timeline.ifPresent(children::remove);
        return timeline;
    }

    /** The name has a number, because the timeline's previous actor may still be stopping. */
    private Child<M> spawn(TimelineId timeline) {
        ActorRef<M> actor = parent.spawn(behavior.apply(timeline), "timeline-" + timeline + "-" + spawned++, props);
        parent.watch(actor);
        return new Child<>(actor, 0);
    }
}
