package io.spg99.operations.health;

import io.spg99.base.actor.Supervisor;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.control.cluster.Health.Problem;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/** Names the actors of one node that keep restarting. Any thread may call it. */
public final class ActorFaults {

    private final String node;
    private final Supervisor supervisor;

    /** The result of the last {@link #find}. */
    private volatile ProblemHistory found = ProblemHistory.EMPTY;

    public ActorFaults(String node, Supervisor supervisor) {
        this.node = node;
        this.supervisor = supervisor;
    }

    /** @param kind is {@link Kind#ACTOR} unless a member does not know that kind */
    public List<Fault> find(Kind kind, Instant now) {
        List<Fault> faults = supervisor.restarting().stream()
                .map(actor -> fault(kind, actor))
                .toList();
        found = found.next(faults, now);
        return faults;
    }

    /**
     * Adds the faults that a control node's list lacks. That list is made by actors, and the failing one may be among
     * them.
     */
    public List<Problem> addedTo(List<Problem> collected) {
        Stream<Problem> missing = found.problems().stream()
                .filter(own ->
                        collected.stream().noneMatch(other -> other.message().equals(own.message())));
        return Stream.concat(collected.stream(), missing).toList();
    }

    private Fault fault(Kind kind, String actor) {
        return new Fault(
                kind,
                node,
                actor,
                "the actor '%s' of %s keeps failing and restarting".formatted(actor, node),
                "report this as a bug of SPG99, with the errors in the node's log that contain 'actor=%s'"
                        .formatted(actor));
    }
}
