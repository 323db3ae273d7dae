package io.spg99.cluster.node;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Terminated;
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
 * The guardian of a process that runs one part of the platform, such as a Safekeeper. It is the part's parent, and it
 * watches the cluster. When the nodes with Database actors are lost, they may have formed a new cluster. This actor then
 * ends its ActorSystem, as downing does, and {@link PartNode} joins again.
 *
 * <pre>
 * on                                                does
 * this member is up                                 tells the listener
 * a node of role compute joined, or is back         stays
 * the last of them was removed, or is unreachable   begins to wait
 * waited for LONELY_LIMIT                           waits again if one of them answers heartbeats, and otherwise ends
 * the part ended                                    tells the listener, and ends
 * </pre>
 */
final class PartGuardian extends AbstractBehavior<PartGuardian.Message> {

    /** Longer than downing takes, so that a short silence does not make the part leave a working cluster. */
    static final Duration LONELY_LIMIT = Duration.ofSeconds(4);

    sealed interface Message {}

    private record MemberChanged(ClusterEvent.MemberEvent event) implements Message {}

    private record ReachabilityChanged(ClusterEvent.ReachabilityEvent event) implements Message {}

    private enum Lonely implements Message {
        INSTANCE
    }

    private final String name;
    private final TimerScheduler<Message> timers;
    private final Listener listener;
    private final UniqueAddress self;

    /** Reachable members with Database actors; none before this member has joined. */
    private final Set<UniqueAddress> others = new HashSet<>();

    /** Called from an actor, so it must not block. */
    interface Listener {
        /** This process is a member of a cluster. */
        void joined();

        /** The part ended, which it never does by itself unless something is broken. */
        void failed();
    }

    /**
     * @param name of the part, as users see it
     * @param part its directory locked and its ports bound
     */
    static Behavior<Message> create(String name, Behavior<?> part, Listener listener) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new PartGuardian(context, timers, name, part, listener)));
    }

    private PartGuardian(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            String name,
            Behavior<?> part,
            Listener listener) {
        super(context);
        // The name is part of each log line, so it does not follow the name of the class.
        context.setLoggerName("io.spg99.cluster.node.PartMember");
        this.name = name;
        this.timers = timers;
        this.listener = listener;
        Cluster cluster = Cluster.get(context.getSystem());
        this.self = cluster.selfMember().uniqueAddress();
        context.watch(context.spawn(part, "part"));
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
        return newReceiveBuilder()
                .onMessage(Message.class, this::onMessage)
                .onSignal(Terminated.class, this::onPartEnded)
                .build();
    }

    private Behavior<Message> onMessage(Message message) {
        return switch (message) {
            case MemberChanged changed -> onMember(changed.event());
            case ReachabilityChanged changed -> onReachability(changed.event());
            case Lonely ignored -> onLonely();
        };
    }

    private Behavior<Message> onMember(ClusterEvent.MemberEvent event) {
        Member member = event.member();
        if (event instanceof ClusterEvent.MemberRemoved || event instanceof ClusterEvent.MemberDowned) {
            lost(member);
        } else if (event instanceof ClusterEvent.MemberUp) {
            seen(member);
            if (member.uniqueAddress().equals(self)) {
                getContext().getLog().info("part={} joined a cluster: self={}", name, member.address());
                listener.joined();
            }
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
        if (member.getRoles().contains(Role.COMPUTE.word())) {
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
        getContext().getLog().info("part={} lost its cluster: no node that runs databases is left", name);
        return Behaviors.stopped();
    }

    /**
     * A node counts as unreachable until the members that reported it are downed, even if they have ended. Downing waits
     * for a stable membership, so parts that left and joined again because of such a report would prevent it for ever.
     */
    private boolean hearsComputeNode() {
        var cluster = org.apache.pekko.cluster.Cluster.get(getContext().getSystem());
        FailureDetectorRegistry<Address> detector = cluster.failureDetector();
        return cluster.state().getUnreachable().stream()
                .filter(member -> member.hasRole(Role.COMPUTE.word()))
                .map(Member::address)
                .anyMatch(address -> detector.isMonitoring(address) && detector.isAvailable(address));
    }

    private Behavior<Message> onPartEnded(Terminated ended) {
        getContext().getLog().error("part={} stopped unexpectedly", name);
        listener.failed();
        return Behaviors.stopped();
    }
}
