package io.spg99.server.member;

import io.spg99.server.settings.NodeRole;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Reports when the cluster has removed a member that ran databases. A machine that vanishes closes no connection, so a
 * client of it would otherwise wait until TCP gives up.
 */
public final class LostComputes {

    /** The report is repeated, because a listener may not know yet where the lost databases have moved. */
    private static final List<Duration> AGAIN =
            List.of(Duration.ofMillis(200), Duration.ofMillis(600), Duration.ofMillis(1500), Duration.ofSeconds(3));

    private sealed interface Message {}

    private record Removed(ClusterEvent.MemberRemoved event) implements Message {}

    private record Again(Duration after) implements Message {}

    private LostComputes() {}

    /** @param lost runs on an actor, so it must not block */
    public static Behavior<?> watch(Runnable lost) {
        return Behaviors.<Message>setup(context -> {
            context.setLoggerName(LostComputes.class);
            Cluster.get(context.getSystem())
                    .subscriptions()
                    .tell(Subscribe.create(
                            context.messageAdapter(ClusterEvent.MemberRemoved.class, Removed::new),
                            ClusterEvent.MemberRemoved.class));
            return Behaviors.withTimers(timers -> Behaviors.receive(Message.class)
                    .onMessage(
                            Removed.class,
                            removed ->
                                    onRemoved(context, timers, removed.event().member(), lost))
                    .onMessage(Again.class, _ -> report(lost))
                    // The failure may have cost a report, and one too many does no harm.
                    .onSignal(
                            PreRestart.class,
                            _ -> report(() -> context.getSelf().tell(new Again(Duration.ZERO))))
                    .build());
        });
    }

    private static Behavior<Message> onRemoved(
            ActorContext<Message> context, TimerScheduler<Message> timers, Member member, Runnable lost) {
        if (!member.hasRole(NodeRole.COMPUTE.word())) {
            return Behaviors.same();
        }
        context.getLog().info("a node that ran databases has left the cluster: {}", member.address());
        AGAIN.forEach(after -> timers.startSingleTimer(after, new Again(after), after));
        return report(lost);
    }

    private static Behavior<Message> report(Runnable lost) {
        lost.run();
        return Behaviors.same();
    }
}
