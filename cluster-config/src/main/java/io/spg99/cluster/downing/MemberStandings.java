package io.spg99.cluster.downing;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.actor.WireNames;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;
import org.apache.pekko.event.EventStream;

/**
 * Tells the {@link PatientDetector}s of one node which members are starting or down, and which the cluster has removed
 * lately. One actor writes it, and any thread may read it. Members are known by their address.
 */
public final class MemberStandings {

    /** A member with this role is starting until it calls {@link #announceStarted}. */
    public static final String ROLE = "announces-start";

    /** A member's removals are forgotten this long after the last one. */
    private static final Duration REMOVALS_COUNT = Duration.ofMinutes(10);

    private static final ServiceKey<Object> STARTED = WireNames.serviceKey(Object.class, "spg99-started");

    /** Pekko gives a failure detector nothing of its ActorSystem but the event stream. */
    private static final Map<EventStream, MemberStandings> ALL = Collections.synchronizedMap(new WeakHashMap<>());

    record Standing(boolean starting, boolean down, int removals) {}

    private sealed interface Message {}

    private record Changed(ClusterEvent.MemberEvent event) implements Message {}

    private record Listed(Set<ActorRef<Object>> started) implements Message {}

    private record Forget(String address) implements Message {}

    private final Set<String> announcing = ConcurrentHashMap.newKeySet();
    private final Set<String> down = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> removals = new ConcurrentHashMap<>();
    private volatile Set<String> started = Set.of();

    private MemberStandings() {}

    static MemberStandings of(EventStream events) {
        return ALL.computeIfAbsent(events, first -> new MemberStandings());
    }

    Standing get(String address) {
        return new Standing(
                announcing.contains(address) && !started.contains(address),
                down.contains(address),
                removals.getOrDefault(address, 0));
    }

    /** Follows the members until the ActorSystem ends. */
    public static void follow(ActorSystem<?> system) {
        MemberStandings standings = of(system.classicSystem().eventStream());
        Behavior<Message> behavior = Behaviors.setup(context -> {
            Cluster.get(system)
                    .subscriptions()
                    .tell(Subscribe.create(
                            context.messageAdapter(ClusterEvent.MemberEvent.class, Changed::new),
                            ClusterEvent.MemberEvent.class));
            ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                    Receptionist.Listing.class, listing -> new Listed(listing.getAllServiceInstances(STARTED)));
            system.receptionist().tell(Receptionist.subscribe(STARTED, listings));
            return Behaviors.withTimers(standings::begin);
        });
        Supervisor.of(system).spawn(behavior, "member-standings", OnFailure.RESTART);
    }

    /** Tells all members that the roles of this node are running. */
    public static void announceStarted(ActorSystem<?> system) {
        ActorRef<Object> mark = Supervisor.of(system).spawn(Behaviors.ignore(), "started", OnFailure.RESTART);
        system.receptionist().tell(Receptionist.register(STARTED, mark));
    }

    /** After a restart, the subscription reports the present members again, but the timers are gone. */
    private Behavior<Message> begin(TimerScheduler<Message> timers) {
        announcing.clear();
        down.clear();
        removals.keySet().forEach(address -> timers.startSingleTimer(new Forget(address), REMOVALS_COUNT));
        return Behaviors.receiveMessage(message -> onMessage(message, timers));
    }

    private Behavior<Message> onMessage(Message message, TimerScheduler<Message> timers) {
        switch (message) {
            case Changed changed -> onMember(changed.event(), timers);
            case Listed listed -> started = addresses(listed.started());
            case Forget forget -> removals.remove(forget.address());
        }
        return Behaviors.same();
    }

    private static Set<String> addresses(Set<ActorRef<Object>> actors) {
        return actors.stream().map(actor -> actor.path().address().toString()).collect(Collectors.toUnmodifiableSet());
    }

    private void onMember(ClusterEvent.MemberEvent event, TimerScheduler<Message> timers) {
        String address = event.member().address().toString();
        if (event instanceof ClusterEvent.MemberRemoved removed) {
            announcing.remove(address);
            down.remove(address);
            if (removed.previousStatus().equals(MemberStatus.down())) {
                removals.merge(address, 1, Integer::sum);
                timers.startSingleTimer(new Forget(address), REMOVALS_COUNT);
            }
        } else if (event instanceof ClusterEvent.MemberDowned) {
            down.add(address);
        } else if (event.member().hasRole(ROLE)) {
            announcing.add(address);
        }
    }
}
