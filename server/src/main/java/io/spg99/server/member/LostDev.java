package io.spg99.server.member;

import io.spg99.server.settings.NodeRole;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;
import org.apache.pekko.remote.FailureDetectorRegistry;

/**
 * Ends the ActorSystem of a guest of {@code spg99 dev} when {@code dev} is gone, so that the guest can join again. A
 * {@code dev} that has restarted forms a new cluster, and Pekko lets no ActorSystem join twice.
 *
 * <pre>
 * on                                                does
 * a node of role compute joined, or is back         stays
 * the last of them was removed, or is unreachable   begins to wait
 * waited for LONELY_LIMIT                           waits again if one of them answers heartbeats, and otherwise ends
 * </pre>
 */
public final class LostDev extends AbstractBehavior<LostDev.Message> {

    /** This is longer than downing takes, so that a short silence does not make a guest leave a working cluster. */
    static final Duration LONELY_LIMIT = Duration.ofSeconds(4);

    sealed interface Message {}

    private record MemberChanged(ClusterEvent.MemberEvent event) implements Message {}

    private record ReachabilityChanged(ClusterEvent.ReachabilityEvent event) implements Message {}

    private enum Lonely implements Message {
        INSTANCE
    }

    private final TimerScheduler<Message> timers;

    /** The reachable members with Database actors. The set is empty until this node has joined. */
    private final Set<UniqueAddress> others = new HashSet<>();

    public static Behavior<Message> watch() {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new LostDev(context, timers)));
    }

    private LostDev(ActorContext<Message> context, TimerScheduler<Message> timers) {
        super(context);
        context.setLoggerName(LostDev.class);
        this.timers = timers;
        Cluster cluster = Cluster.get(context.getSystem());
        cluster.subscriptions()
                .tell(Subscribe.create(
                        context.messageAdapter(ClusterEvent.MemberEvent.class, MemberChanged::new),
                        ClusterEvent.MemberEvent.class));
        cluster.subscriptions()
                .tell(Subscribe.create(
                        context.messageAdapter(ClusterEvent.ReachabilityEvent.class, ReachabilityChanged::new),
                        ClusterEvent.ReachabilityEvent.class));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        return switch (message) {
            case MemberChanged changed -> onMember(changed.event());
            case ReachabilityChanged changed -> onReachability(changed.event());
            case Lonely _ -> onLonely();
        };
    }

    private Behavior<Message> onMember(ClusterEvent.MemberEvent event) {
        Member member = event.member();
        if (event instanceof ClusterEvent.MemberRemoved || event instanceof ClusterEvent.MemberDowned) {
            lost(member);
        } else if (event instanceof ClusterEvent.MemberUp) {
            seen(member);
        }
        return this;
    }

    private Behavior<Message> onReachability(ClusterEvent.ReachabilityEvent event) {
        if (event instanceof ClusterEvent.ReachableMember) {
            seen(event.member());
        } else {
            lost(event.member());
        }
        return this;
    }

    private void seen(Member member) {
        if (member.getRoles().contains(NodeRole.COMPUTE.word())) {
            others.add(member.uniqueAddress());
            timers.cancel(Lonely.INSTANCE);
        }
    }

    private void lost(Member member) {
        if (others.remove(member.uniqueAddress()) && others.isEmpty()) {
            timers.startSingleTimer(Lonely.INSTANCE, Lonely.INSTANCE, LONELY_LIMIT);
        }
    }

    private Behavior<Message> onLonely() {
        if (hearsComputeNode()) {
            timers.startSingleTimer(Lonely.INSTANCE, Lonely.INSTANCE, LONELY_LIMIT);
            return this;
        }
        getContext().getLog().info("this node has lost its cluster: no node that runs databases is left");
        getContext().getSystem().terminate();
        return Behaviors.ignore();
    }

    /**
     * A node counts as unreachable until the members that reported it are downed, even if they have ended. Downing
     * waits for a stable membership, so guests that left and joined again because of such a report would prevent it for
     * ever.
     */
    private boolean hearsComputeNode() {
        var cluster = org.apache.pekko.cluster.Cluster.get(getContext().getSystem());
        FailureDetectorRegistry<Address> detector = cluster.failureDetector();
        return cluster.state().getUnreachable().stream()
                .filter(member -> member.hasRole(NodeRole.COMPUTE.word()))
                .map(Member::address)
                .anyMatch(address -> detector.isMonitoring(address) && detector.isAvailable(address));
    }
}
