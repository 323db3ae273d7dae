package io.spg99.cluster.node;

import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Says when the cluster has given up a member with databases. A machine that vanishes closes no connection: whoever waits for an answer from it would do so
 * for as long as TCP tries.
 */
final class LostComputes {

    /** It is said some times: who hears it may not have heard yet where the lost databases are to be looked for. */
    private static final List<Duration> AGAIN =
            List.of(Duration.ofMillis(200), Duration.ofMillis(600), Duration.ofMillis(1500), Duration.ofSeconds(3));

    private sealed interface Message {}

    private record Removed(ClusterEvent.MemberRemoved event) implements Message {}

    private record Again(Duration after) implements Message {}

    private LostComputes() {}

    /** @param lost run on an actor: must not block */
    static Behavior<?> watch(Runnable lost) {
        return Behaviors.<Message>setup(context -> {
            context.setLoggerName(LostComputes.class);
            Cluster.get(context.getSystem())
                    .subscriptions()
                    .tell(Subscribe.create(
                            context.messageAdapter(ClusterEvent.MemberRemoved.class, Removed::new),
                            ClusterEvent.MemberRemoved.class));
            return Behaviors.withTimers(timers -> Behaviors.receiveMessage(message -> {
                if (message instanceof Removed removed) {
                    if (!removed.event().member().getRoles().contains(Role.COMPUTE.word())) {
                        return Behaviors.same();
                    }
                    context.getLog()
                            .info(
                                    "a node that ran databases has left the cluster: {}",
                                    removed.event().member().address());
                    AGAIN.forEach(after -> timers.startSingleTimer(after, new Again(after), after));
                }
                lost.run();
                return Behaviors.same();
            }));
        });
    }
}
