package io.spg99.compute.placement;

import io.spg99.base.actor.WireNames;
import io.spg99.compute.ComputeMessage;
import io.spg99.compute.server.WarmDirectories;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Tells the other compute nodes which directories this node keeps, and which ones they must discard. Each compute node
 * has one such actor, and ends if it fails.
 *
 * <p>A request to discard is repeated until its node confirms it or has left the cluster. A node that has left starts
 * again, which removes all its directories. Release 0.6.0 sends no such requests, so nothing is kept beside its nodes.
 */
public final class KeptDirectoryExchange {

    static final ServiceKey<Message> KEY = WireNames.serviceKey(Message.class, "spg99-kept-directories");

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** The limit of the known directories of other nodes, and of the open requests to one node. */
    private static final int MOST = 20_000;

    /** More repetitions at once could fill the queue of messages to a node. */
    private static final int MOST_REPEATED = 500;

    /** A node that has just started learns of the other nodes within this time. */
    private static final Duration DISCOVERY = Duration.ofMinutes(1);

    public sealed interface Message {}

    /** The sender keeps the directory of this generation. No answer. */
    record Kept(String databaseId, int generation, ActorRef<Message> sender) implements Message, ComputeMessage {}

    /** Discard the directories of the generations up to this one. Answer: {@link Discarded}. */
    record Discard(String databaseId, int generation, ActorRef<Message> sender) implements Message, ComputeMessage {}

    record Discarded(String databaseId, int generation, ActorRef<Message> sender) implements Message, ComputeMessage {}

    private record KeptHere(String databaseId, int generation) implements Message {}

    private record DiscardElsewhere(String databaseId, int generation) implements Message {}

    private record Listed(Receptionist.Listing listing) implements Message {}

    private enum Tick implements Message {
        INSTANCE
    }

    private enum DiscoveryEnded implements Message {
        INSTANCE
    }

    /** The directories of other nodes, oldest first. Any thread may call it. */
    private static final class Known {
        private final SequencedMap<String, Kept> byDatabase = new LinkedHashMap<>();

        synchronized void add(Kept kept) {
            byDatabase.putLast(kept.databaseId(), kept);
            if (byDatabase.size() > MOST) {
                byDatabase.pollFirstEntry();
            }
        }

        synchronized void forget(String databaseId, int generation) {
            byDatabase.computeIfPresent(databaseId, (id, kept) -> kept.generation() <= generation ? null : kept);
        }

        synchronized void keepOnly(Set<ActorRef<Message>> nodes) {
            byDatabase.values().removeIf(kept -> !nodes.contains(kept.sender()));
        }

        synchronized Optional<Address> nodeOf(String databaseId) {
            return Optional.ofNullable(byDatabase.get(databaseId))
                    .map(kept -> kept.sender().path().address());
        }
    }

    private record Handle(WarmDirectories here, Known known, ActorRef<Message> actor) implements KeepingNodes {

        @Override
        public Optional<Address> otherNodeOf(String databaseId) {
            return known.nodeOf(databaseId);
        }

        @Override
        public void discard(String databaseId, int generation) {
            here.discard(databaseId, generation);
            known.forget(databaseId, generation);
            actor.tell(new DiscardElsewhere(databaseId, generation));
        }
    }

    private record Announcer(ActorRef<Message> actor) implements WarmDirectories.Listener {

        @Override
        public void onKept(String databaseId, int generation) {
            actor.tell(new KeptHere(databaseId, generation));
        }

        @Override
        public void onStarted(String databaseId, int generation) {
            actor.tell(new DiscardElsewhere(databaseId, generation - 1));
        }
    }

    private final ActorRef<Message> self;
    private final WarmDirectories here;
    private final Known known;
    private final BooleanSupplier takesDatabases;

    /** The requests that each other node has not confirmed, oldest first: a generation for each database ID. */
    private final Map<ActorRef<Message>, SequencedMap<String, Integer>> unconfirmed = new HashMap<>();

    /** The requests since the start, for the nodes that are not known yet. It is empty after {@link #DISCOVERY}. */
    private Optional<SequencedMap<String, Integer>> early = Optional.of(new LinkedHashMap<>());

    private Set<ActorRef<Message>> reachable = Set.of();

    /** The other nodes that run generations. */
    private Set<Address> hosts = Set.of();

    /** Whether a host had no such actor at the last tick. That is also true for a moment while a node joins. */
    private boolean sawOldNode;

    private KeptDirectoryExchange(
            ActorRef<Message> self, WarmDirectories here, Known known, BooleanSupplier takesDatabases) {
        this.self = self;
        this.here = here;
        this.known = known;
        this.takesDatabases = takesDatabases;
    }

    /**
     * Spawns the actor, which lets the node keep directories.
     *
     * @param takesDatabases says, without blocking, whether databases may wake on this node
     */
    public static KeepingNodes start(
            Function<Behavior<Message>, ActorRef<Message>> spawn,
            WarmDirectories here,
            BooleanSupplier takesDatabases) {
        Known known = new Known();
        Behavior<Message> behavior = Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            subscribe(context);
            timers.startTimerWithFixedDelay(Tick.INSTANCE, INTERVAL);
            timers.startSingleTimer(DiscoveryEnded.INSTANCE, DISCOVERY);
            here.open(new Announcer(context.getSelf()));
            return Behaviors.receiveMessage(
                    new KeptDirectoryExchange(context.getSelf(), here, known, takesDatabases)::onMessage);
        }));
        return new Handle(here, known, spawn.apply(behavior));
    }

    private static void subscribe(ActorContext<Message> context) {
        ActorRef<Receptionist.Command> receptionist = context.getSystem().receptionist();
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(Receptionist.Listing.class, Listed::new);
        receptionist.tell(Receptionist.register(KEY, context.getSelf()));
        receptionist.tell(Receptionist.subscribe(KEY, listings));
        receptionist.tell(Receptionist.subscribe(GenerationHost.KEY, listings));
    }

    private Behavior<Message> onMessage(Message message) {
        switch (message) {
            case KeptHere kept ->
                reachable.forEach(node -> node.tell(new Kept(kept.databaseId, kept.generation, self)));
            case Kept kept -> known.add(kept);
            case DiscardElsewhere discard -> request(discard.databaseId(), discard.generation());
            case Discard discard -> onDiscard(discard);
            case Discarded done -> onDiscarded(done);
            case Listed listed -> onListed(listed.listing());
            case Tick tick -> onTick();
            case DiscoveryEnded ended -> early = Optional.empty();
        }
        return Behaviors.same();
    }

    private void request(String databaseId, int generation) {
        known.forget(databaseId, generation);
        Stream.concat(unconfirmed.values().stream(), early.stream()).forEach(open -> {
            open.merge(databaseId, generation, Math::max);
            if (open.size() > MOST) {
                open.pollFirstEntry();
            }
        });
        reachable.forEach(node -> node.tell(new Discard(databaseId, generation, self)));
    }

    private void onDiscard(Discard discard) {
        here.discard(discard.databaseId(), discard.generation());
        known.forget(discard.databaseId(), discard.generation());
        discard.sender().tell(new Discarded(discard.databaseId(), discard.generation(), self));
    }

    private void onDiscarded(Discarded done) {
        Optional.ofNullable(unconfirmed.get(done.sender()))
                .ifPresent(open -> open.remove(done.databaseId(), done.generation()));
    }

    private void onListed(Receptionist.Listing listing) {
        if (listing.isForKey(KEY)) {
            Set<ActorRef<Message>> all = others(listing.getAllServiceInstances(KEY));
            reachable = others(listing.getServiceInstances(KEY));
            unconfirmed.keySet().retainAll(all);
            all.forEach(node -> unconfirmed.computeIfAbsent(
                    node, any -> early.map(LinkedHashMap::new).orElseGet(LinkedHashMap::new)));
            known.keepOnly(all);
        } else {
            hosts = addresses(listing.getAllServiceInstances(GenerationHost.KEY));
        }
    }

    private Set<ActorRef<Message>> others(Set<ActorRef<Message>> all) {
        return all.stream().filter(node -> !node.equals(self)).collect(Collectors.toUnmodifiableSet());
    }

    private static Set<Address> addresses(Set<? extends ActorRef<?>> actors) {
        return actors.stream()
                .map(actor -> actor.path().address())
                .filter(Address::hasGlobalScope)
                .collect(Collectors.toUnmodifiableSet());
    }

    private void onTick() {
        boolean hasOldNode = !addresses(unconfirmed.keySet()).containsAll(hosts);
        if ((hasOldNode && sawOldNode) || !takesDatabases.getAsBoolean()) {
            here.close();
        } else {
            here.open(new Announcer(self));
        }
        sawOldNode = hasOldNode;
        here.discardOld();
        unconfirmed.forEach((node, open) -> open.entrySet().stream()
                .limit(reachable.contains(node) ? MOST_REPEATED : 0)
                .forEach(request -> node.tell(new Discard(request.getKey(), request.getValue(), self))));
    }
}
