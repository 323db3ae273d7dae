package io.spg99.cluster.pacing;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import java.time.Duration;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.InternalClusterAction;

/**
 * Repeats this node's request to join, less often the longer it has waited. Pekko repeats it at a fixed interval, and
 * a seed that is short of CPU then gets the requests of many nodes faster than it answers them, and admits none. So
 * {@code seed-node-timeout} is long, and this actor sends Pekko's own tick until the node is a member.
 */
public final class JoinPacer {

    private static final Duration SHORTEST = Duration.ofSeconds(2);
    private static final Duration LONGEST = Duration.ofSeconds(15);

    /** A pause is this part of the time waited, so the pacing delays a start by no more than that. */
    private static final int PART = 8;

    /** The actor that asks the seeds. Pekko makes another one after each attempt that a seed has not completed. */
    private static final String ASKING = "/system/cluster/core/daemon/joinSeedNodeProcess-*";

    private enum Tick {
        INSTANCE
    }

    private JoinPacer() {}

    public static void start(ActorSystem<?> system) {
        Cluster cluster = Cluster.get(system);
        ActorSelection asking = system.classicSystem().actorSelection(ASKING);
        Supervisor.of(system)
                .spawn(
                        Behaviors.<Tick>withTimers(timers -> waiting(timers, cluster, asking, Duration.ZERO)),
                        "join-pacer",
                        OnFailure.RESTART_UNTIL_DONE);
    }

    private static Behavior<Tick> waiting(
            TimerScheduler<Tick> timers, Cluster cluster, ActorSelection asking, Duration waited) {
        Duration pause = pauseAfter(waited);
        timers.startSingleTimer(Tick.INSTANCE, pause);
        return Behaviors.receiveMessage(tick -> {
            if (cluster.state().getMembers().iterator().hasNext()) {
                return Behaviors.stopped();
            }
            asking.tell(InternalClusterAction.JoinSeedNode$.MODULE$, ActorRef.noSender());
            return waiting(timers, cluster, asking, waited.plus(pause));
        });
    }

    private static Duration pauseAfter(Duration waited) {
        return Duration.ofMillis(Math.clamp(waited.toMillis() / PART, SHORTEST.toMillis(), LONGEST.toMillis()));
    }
}
