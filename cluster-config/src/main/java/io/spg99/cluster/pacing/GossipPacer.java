package io.spg99.cluster.pacing;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import java.time.Duration;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.InternalClusterAction;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.ddata.Replicator$Internal$GossipTick$;

/**
 * Makes this member gossip ten times a second while the cluster changes. A failover waits for several rounds of gossip,
 * but a settled cluster has nothing to tell. Pekko has one interval for both cases, so {@code gossip-interval} is long,
 * and this actor sends Pekko's own tick more often. It does the same for the receptionist, whose gossip brings a new
 * member up to date. It runs on every member.
 *
 * <p>Members that do not agree soon are probably overloaded. More gossip would delay their heartbeats, and each late
 * heartbeat changes the state again, so the cluster would never settle. The pacer therefore slows down.
 *
 * <pre>
 * state     on                                        does
 * resting   any event of the cluster                  gossips at once, and becomes fast
 * fast      a round                                   gossips
 * fast      3 s of settled rounds without an event    rests
 * fast      2 s of rounds without agreement           becomes slow
 * slow      a round                                   gossips, and becomes fast if the members agree
 * </pre>
 */
public final class GossipPacer {

    private static final Duration ROUND = Duration.ofMillis(100);

    private static final Duration SLOW_ROUND = Duration.ofMillis(500);

    /** Members that have processor time agree within a few rounds. */
    static final int ROUNDS_TO_AGREE = 20;

    /** Pekko uses these ticks only while a member is down, or while fewer than half have seen the latest state. */
    private static final Duration SPEEDUP = Duration.ofMillis(40);

    private static final Duration RECEPTIONIST_ROUND = Duration.ofMillis(500);

    /** The receptionists of a new member and of the others begin to exchange their entries only when it is up. */
    static final int SETTLED_ROUNDS = 30;

    /** The path of the actor that holds the receptionist's entries. */
    public static final String RECEPTIONIST = "/system/clusterReceptionist/replicator";

    enum Message {
        CHANGED,
        ROUND,
        SLOW_ROUND,
        SPEEDUP,
        RECEPTIONIST_ROUND
    }

    /** Gives the pacer what it needs of Pekko's cluster. */
    interface Gossip {

        /** Whether all members are up and reachable, and have seen the latest state. */
        boolean isSettled();

        /** Whether all reachable members have seen the latest state. */
        boolean isAgreed();

        void round();

        void speedup();

        void receptionistRound();
    }

    private final TimerScheduler<Message> timers;
    private final Gossip gossip;

    private GossipPacer(TimerScheduler<Message> timers, Gossip gossip) {
        this.timers = timers;
        this.gossip = gossip;
    }

    /** The actor runs until the ActorSystem ends. */
    public static void start(ActorSystem<?> system) {
        Cluster cluster = Cluster.get(system);
        Behavior<Message> pacer = Behaviors.setup(context -> {
            // Events about who has seen the state are not public, so only the classic API delivers them.
            cluster.subscribe(
                    Adapter.toClassic(
                            context.messageAdapter(ClusterEvent.ClusterDomainEvent.class, event -> Message.CHANGED)),
                    ClusterEvent.initialStateAsEvents(),
                    ClusterEvent.ClusterDomainEvent.class);
            return create(new PekkoGossip(cluster, system.classicSystem().actorSelection(RECEPTIONIST)));
        });
        Supervisor.of(system)
                .spawn(
                        pacer,
                        "gossip-pacer",
                        OnFailure.RESTART,
                        Props.empty()
                                .withDispatcherFromConfig(cluster.settings().UseDispatcher()));
    }

    static Behavior<Message> create(Gossip gossip) {
        return Behaviors.withTimers(timers -> new GossipPacer(timers, gossip).resting());
    }

    private Behavior<Message> resting() {
        timers.cancelAll();
        return Behaviors.receiveMessage(message -> switch (message) {
            case CHANGED -> begin();
            case ROUND, SLOW_ROUND, SPEEDUP, RECEPTIONIST_ROUND -> Behaviors.same();
        });
    }

    private Behavior<Message> begin() {
        gossip.round();
        timers.startTimerWithFixedDelay(Message.ROUND, ROUND);
        timers.startTimerWithFixedDelay(Message.SPEEDUP, SPEEDUP);
        timers.startTimerWithFixedDelay(Message.RECEPTIONIST_ROUND, RECEPTIONIST_ROUND);
        return fast(0, 0);
    }

    private Behavior<Message> fast(int settledRounds, int roundsWithoutAgreement) {
        return Behaviors.receiveMessage(message -> switch (message) {
            case CHANGED -> fast(0, roundsWithoutAgreement);
            case ROUND ->
                onRound(gossip.isSettled() ? settledRounds + 1 : 0, gossip.isAgreed() ? 0 : roundsWithoutAgreement + 1);
            case SPEEDUP -> onSpeedup();
            case RECEPTIONIST_ROUND -> onReceptionistRound();
            case SLOW_ROUND -> Behaviors.same();
        });
    }

    private Behavior<Message> onRound(int settledRounds, int roundsWithoutAgreement) {
        gossip.round();
        if (roundsWithoutAgreement >= ROUNDS_TO_AGREE) {
            return slow();
        }
        return settledRounds < SETTLED_ROUNDS ? fast(settledRounds, roundsWithoutAgreement) : resting();
    }

    private Behavior<Message> slow() {
        timers.cancelAll();
        timers.startTimerWithFixedDelay(Message.SLOW_ROUND, SLOW_ROUND);
        return Behaviors.receiveMessage(message -> switch (message) {
            case SLOW_ROUND -> onSlowRound();
            case CHANGED, ROUND, SPEEDUP, RECEPTIONIST_ROUND -> Behaviors.same();
        });
    }

    private Behavior<Message> onSlowRound() {
        if (gossip.isAgreed()) {
            timers.cancelAll();
            return begin();
        }
        gossip.round();
        return Behaviors.same();
    }

    private Behavior<Message> onSpeedup() {
        gossip.speedup();
        return Behaviors.same();
    }

    private Behavior<Message> onReceptionistRound() {
        gossip.receptionistRound();
        return Behaviors.same();
    }

    private record PekkoGossip(Cluster cluster, ActorSelection receptionist) implements Gossip {

        @Override
        public boolean isSettled() {
            ClusterEvent.CurrentClusterState state = cluster.state();
            return state.unreachable().isEmpty()
                    && StreamSupport.stream(state.getMembers().spliterator(), false)
                            .allMatch(member -> member.status().equals(MemberStatus.up())
                                    && state.seenBy().contains(member.address()));
        }

        @Override
        public boolean isAgreed() {
            ClusterEvent.CurrentClusterState state = cluster.state();
            return StreamSupport.stream(state.getMembers().spliterator(), false)
                    .allMatch(member -> state.seenBy().contains(member.address())
                            || state.unreachable().contains(member));
        }

        @Override
        public void round() {
            cluster.clusterCore().tell(InternalClusterAction.GossipTick$.MODULE$, ActorRef.noSender());
        }

        @Override
        public void speedup() {
            cluster.clusterCore().tell(InternalClusterAction.GossipSpeedupTick$.MODULE$, ActorRef.noSender());
        }

        @Override
        public void receptionistRound() {
            receptionist.tell(Replicator$Internal$GossipTick$.MODULE$, ActorRef.noSender());
        }
    }
}
