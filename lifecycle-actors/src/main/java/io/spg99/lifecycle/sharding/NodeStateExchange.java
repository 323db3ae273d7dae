package io.spg99.lifecycle.sharding;

import io.spg99.base.actor.WireNames;
import io.spg99.base.message.MessageAssembler;
import io.spg99.base.message.MessagePart;
import io.spg99.base.thread.Repetition;
import io.spg99.lifecycle.LifecycleMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.jspecify.annotations.Nullable;

/** Sends this node's {@link NodeState} to the other compute nodes, and keeps theirs in {@link NodeStates}. */
final class NodeStateExchange {

    static final ServiceKey<Message> KEY = WireNames.serviceKey(Message.class, "spg99-node-states");

    /** Changes within this time are sent together. */
    private static final Duration BATCH = Duration.ofMillis(20);

    /** A message can be lost, or arrive before its sender is listed. */
    private static final Duration REPEAT = Duration.ofSeconds(1);

    /** The hosted generations in one message. */
    private static final int MOST_HOSTED = 5000;

    sealed interface Message {}

    /**
     * The state of this node or of another one.
     *
     * @param part null for the state of this node
     */
    record Told(NodeState state, @Nullable MessagePart part) implements Message, LifecycleMessage {}

    private record Listed(Set<ActorRef<Message>> reachable, Set<ActorRef<Message>> all) implements Message {}

    private enum Send implements Message {
        CHANGED,
        REPEAT
    }

    private final NodeStates states;
    private final TimerScheduler<Message> timers;
    private final Repetition repetition = new Repetition();
    private final MessageAssembler<NodeState> parts = new MessageAssembler<>();

    /** The last state of each other node, also while it is unreachable, because it may not repeat it for seconds. */
    private final Map<Address, NodeState> heard = new HashMap<>();

    private Set<ActorRef<Message>> peers = Set.of();
    private Optional<NodeState> own = Optional.empty();
    private boolean batching;

    private NodeStateExchange(NodeStates states, TimerScheduler<Message> timers) {
        this.states = states;
        this.timers = timers;
    }

    static Behavior<Message> create(NodeStates states) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            ActorRef<Receptionist.Command> receptionist = context.getSystem().receptionist();
            receptionist.tell(Receptionist.register(KEY, context.getSelf()));
            ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                    Receptionist.Listing.class,
                    listing -> new Listed(listing.getServiceInstances(KEY), listing.getAllServiceInstances(KEY)));
            receptionist.tell(Receptionist.subscribe(KEY, listings));
            return Behaviors.receiveMessage(new NodeStateExchange(states, timers)::onMessage);
        }));
    }

    private Behavior<Message> onMessage(Message message) {
        switch (message) {
            case Told told -> parts.add(told.part(), told.state()).ifPresent(all -> onTold(join(all)));
            case Listed listed -> onListed(listed);
            case Send send -> send(send);
        }
        return Behaviors.same();
    }

    private static List<Told> split(NodeState state) {
        return MessagePart.split(
                List.copyOf(state.hosted()), MOST_HOSTED, (runs, part) -> new Told(state.withHosted(runs), part));
    }

    private static NodeState join(List<NodeState> parts) {
        return parts.getFirst()
                .withHosted(
                        parts.stream().flatMap(part -> part.hosted().stream()).toList());
    }

    private void onTold(NodeState state) {
        if (state.address().hasGlobalScope()) {
            heard.put(state.address(), state);
            if (addresses().contains(state.address())) {
                states.put(state);
            }
        } else if (!own.equals(Optional.of(state))) {
            own = Optional.of(state);
            states.put(state);
            sendSoon();
        }
    }

    private void onListed(Listed listed) {
        peers = listed.reachable().stream()
                .filter(peer -> peer.path().address().hasGlobalScope())
                .collect(Collectors.toUnmodifiableSet());
        heard.values()
                .removeIf(state -> listed.all().stream()
                        .noneMatch(peer -> peer.path().address().equals(state.address())));
        Set<Address> reachable = addresses();
        states.keepOnly(reachable);
        heard.values().stream()
                .filter(state -> reachable.contains(state.address()))
                .forEach(states::put);
        sendSoon();
    }

    private Set<Address> addresses() {
        return peers.stream().map(peer -> peer.path().address()).collect(Collectors.toSet());
    }

    private void sendSoon() {
        if (!batching) {
            batching = true;
            timers.startSingleTimer(Send.class, Send.CHANGED, BATCH);
        }
    }

    private void send(Send reason) {
        batching = false;
        if (reason == Send.CHANGED) {
            repetition.onChange();
        }
        if (repetition.onTick()) {
            own.ifPresent(state -> split(state).forEach(told -> peers.forEach(peer -> peer.tell(told))));
        }
        if (!peers.isEmpty()) {
            timers.startSingleTimer(Send.class, Send.REPEAT, REPEAT);
        }
    }
}
