package io.spg99.server.member;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.time.ClockJumps;
import io.spg99.base.time.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Runs on every member. It asks a few other members for their time, and gives the answers to the {@link ClusterClock}.
 * It finds them by their path, because a starting node cannot wait for the receptionist's gossip.
 */
public final class ClockWatch {
    private static final String NAME = "clock-watch";
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration FIRST_INTERVAL = Duration.ofMillis(500);
    private static final Duration JUMP_INTERVAL = Duration.ofSeconds(1);

    /** A later answer is dropped, because its delay would look like a difference of the clocks. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(3);

    /** A member that is reachable but never answers in time must not keep this node from starting. */
    private static final Duration START_LIMIT = Duration.ofSeconds(30);

    /** With this node's own clock, these outvote a wrong one. */
    private static final int ENOUGH_PEERS = 2;

    /** With this node's own clock, these outvote two wrong ones. */
    private static final int MOST_PEERS = 4;

    sealed interface Message {}

    /** @param askedNanos means something only to the asker, who gets it back */
    record AskTime(long askedNanos, ActorRef<Message> replyTo) implements Message, NodeMessage {}

    /** @param agreed see {@link ClusterClock#isAgreed} */
    record Time(long member, long askedNanos, long epochMillis, boolean agreed) implements Message, NodeMessage {}

    private enum Tick implements Message {
        INSTANCE
    }

    private enum CheckJump implements Message {
        INSTANCE
    }

    private final ActorContext<Message> context;
    private final TimerScheduler<Message> timers;
    private final Cluster cluster;
    private final ClusterClock clock;
    private final CompletableFuture<Void> compared;
    private final ClockJumps jumps;

    /** The answer to an earlier question may have waited while the machine was suspended. */
    private long jumpedNanos = System.nanoTime();

    private ClockWatch(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            ClusterClock clock,
            CompletableFuture<Void> compared) {
        this.context = context;
        this.timers = timers;
        this.cluster = Cluster.get(context.getSystem());
        this.clock = clock;
        this.compared = compared;
        this.jumps = new ClockJumps(clock::machineTime);
    }

    /**
     * The result completes when the node has joined, and has the time of two other members or of all that can answer.
     * It completes at the latest when the node has been up for {@link #START_LIMIT}.
     */
    public static CompletableFuture<Void> start(ActorSystem<?> system, ClusterClock clock) {
        return start(system, clock, START_LIMIT);
    }

    static CompletableFuture<Void> start(ActorSystem<?> system, ClusterClock clock, Duration startLimit) {
        CompletableFuture<Void> compared = new CompletableFuture<>();
        Behavior<Message> watch = Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            Cluster.get(system)
                    .subscriptions()
                    .tell(Subscribe.create(
                            context.messageAdapter(MemberEvent.class, event -> Tick.INSTANCE), MemberEvent.class));
            timers.startTimerWithFixedDelay(CheckJump.INSTANCE, JUMP_INTERVAL);
            return new ClockWatch(context, timers, clock, compared).in(Map.of());
        }));
        org.apache.pekko.cluster.Cluster.get(system).registerOnMemberUp(() -> {
            var _ = compared.completeOnTimeout(null, startLimit.toMillis(), TimeUnit.MILLISECONDS);
        });
        Supervisor.of(system).spawn(watch, NAME, OnFailure.RESTART);
        return compared;
    }

    /** @param leads by the UID of the member; see {@link ClusterClock#leadOf} */
    private Behavior<Message> in(Map<Long, Duration> leads) {
        return Behaviors.receiveMessage(message -> switch (message) {
            case AskTime ask -> onAsk(ask);
            case Time time -> jumps.hasJumped() ? onJump() : onTime(leads, time);
            case Tick tick -> jumps.hasJumped() ? onJump() : onTick(leads);
            case CheckJump check -> jumps.hasJumped() ? onJump() : Behaviors.same();
        });
    }

    private Behavior<Message> onAsk(AskTime ask) {
        Instant time = clock.machineTime();
        ask.replyTo()
                .tell(new Time(uid(cluster.selfMember()), ask.askedNanos(), time.toEpochMilli(), clock.isAgreed(time)));
        return Behaviors.same();
    }

    /** Only new answers can tell whether the clock was set or the machine was suspended. */
    private Behavior<Message> onJump() {
        jumpedNanos = System.nanoTime();
        return onTick(Map.of());
    }

    private Behavior<Message> onTick(Map<Long, Duration> leads) {
        List<Member> peers = peers();
        for (Member peer : peers) {
            context.getSystem()
                    .classicSystem()
                    .actorSelection(peer.address() + "/system/" + NAME)
                    .tell(new AskTime(System.nanoTime(), context.getSelf()), Adapter.toClassic(context.getSelf()));
        }
        boolean settled = compared.isDone() && clock.otherClocks() >= Math.min(ENOUGH_PEERS, peers.size());
        timers.startSingleTimer(Tick.INSTANCE, settled ? INTERVAL : FIRST_INTERVAL);
        return use(leads);
    }

    private Behavior<Message> onTime(Map<Long, Duration> leads, Time time) {
        Duration lead = clock.leadOf(Instant.ofEpochMilli(time.epochMillis()));
        if (time.askedNanos() - jumpedNanos < 0 || System.nanoTime() - time.askedNanos() > ANSWER_LIMIT.toNanos()) {
            return Behaviors.same();
        }
        if (time.agreed()) {
            clock.learnAgreed(lead);
        }
        Map<Long, Duration> next = new HashMap<>(leads);
        next.put(time.member(), lead);
        return use(next);
    }

    /** A node that reaches nobody keeps the clocks that it knows, unless it is the cluster's last member. */
    private Behavior<Message> use(Map<Long, Duration> leads) {
        int members = cluster.state().members().size();
        List<Long> peers = peers().stream().map(ClockWatch::uid).toList();
        Map<Long, Duration> current = new HashMap<>(leads);
        current.keySet().retainAll(peers);
        int needed = Math.min(ENOUGH_PEERS, peers.size());
        if (compared.isDone()) {
            // The node is already serving, as a cluster's first node does, so one other clock is better than none.
            needed = Math.min(needed, clock.otherClocks());
        }
        if (members > 0 && current.size() >= needed) {
            if (!current.isEmpty()
                    || (members == 1 && cluster.selfMember().status().equals(MemberStatus.up()))) {
                clock.compareWith(current.values());
            }
            compared.complete(null);
        }
        return in(Map.copyOf(current));
    }

    /** Nodes on one machine share a clock, so one node of each other machine is chosen first. */
    private List<Member> peers() {
        CurrentClusterState state = cluster.state();
        Set<Optional<String>> hosts =
                new HashSet<>(Set.of(cluster.selfMember().address().getHost()));
        List<Member> first = new ArrayList<>();
        List<Member> further = new ArrayList<>();
        for (Member member : state.getMembers()) {
            if (uid(member) != uid(cluster.selfMember()) && !state.unreachable().contains(member)) {
                (hosts.add(member.address().getHost()) ? first : further).add(member);
            }
        }
        if (first.size() < ENOUGH_PEERS) {
            first.addAll(further);
        }
        return first.stream().limit(MOST_PEERS).toList();
    }

    private static long uid(Member member) {
        return member.uniqueAddress().longUid();
    }
}
