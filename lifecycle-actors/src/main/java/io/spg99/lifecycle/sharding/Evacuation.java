package io.spg99.lifecycle.sharding;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.placement.GenerationHost;
import io.spg99.compute.placement.HostedRun;
import io.spg99.lifecycle.database.Database.Movable;
import io.spg99.lifecycle.database.Database.Move;
import io.spg99.lifecycle.database.MoveKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Moves databases off this compute node: all of them while it is drained, and sleeping ones while it is closed or has
 * more than its share. In each round it asks Database actors to get ready, and offers the shards in which all actors
 * are. {@link ShardAllocation} then moves those. Nothing moves while no other node takes databases.
 * A shard also stays while it has an awake database that no other node can run. Each round also takes a step
 * of the moves for CPU time ({@link LoadReports}).
 */
public final class Evacuation {

    private static final Duration DRAIN_ROUND = Duration.ofMillis(200);
    private static final Duration QUIET_ROUND = Duration.ofSeconds(1);

    /** The offer depends on all databases of the node, so it is computed once for the answers within this time. */
    private static final Duration ANSWER_BATCH = Duration.ofMillis(10);

    /** How many shards a node with more than its share examines in a round. */
    private static final int EXAMINED = 10;

    /** A stalled shard coordinator ignores offers. After this many rounds a stop does not wait for it. */
    private static final int IGNORED_ROUNDS = 20;

    /** The awake databases of a node switch in about this many batches, which fit into the time of a stop. */
    private static final int BATCHES = 5;

    /** A database that has not repeated for this many rounds that it must stay is expected to move again. */
    private static final int STAYING_ROUNDS = 15;

    public sealed interface Message {}

    public sealed interface Mode extends Message {}

    public enum Intake implements Mode {
        OPEN,
        /** The node takes no databases, but keeps those that are awake. */
        CLOSED
    }

    /** @param patience after this time, databases move even if that ends open transactions */
    public record Draining(Duration patience) implements Mode {}

    /** Answered when a node that is {@link Draining} has nothing left that it could move. */
    public record AwaitEnd(ActorRef<Done> replyTo) implements Message {}

    /** The generations that this node's host runs have changed. */
    public record Hosting(Set<HostedRun> runs) implements Message {}

    private record Listed(Optional<Listing> listing) implements Message {}

    private record Answered(Movable movable) implements Message {}

    private enum Timer implements Message {
        ROUND,
        PATIENCE,
        ANSWER_BATCH
    }

    /**
     * The shards of this node.
     *
     * @param actors the databases of each shard whose actors are in memory
     * @param silent the shards that did not answer, as one does that is moving
     */
    public record Listing(Map<String, Set<String>> actors, Set<String> silent) {

        static final Listing EMPTY = new Listing(Map.of(), Set.of());

        int size() {
            return actors.size() + silent.size();
        }
    }

    /** Port: the Database actors of the cluster. */
    public interface Shards {

        CompletionStage<Listing> local();

        void tell(String databaseId, Move move);
    }

    private final ActorContext<Message> context;
    private final TimerScheduler<Message> timers;
    private final String name;
    private final ActorRef<GenerationHost.Request> host;
    private final Shards databases;
    private final NodeStates states;
    private final LoadReports loads;
    private final ActorRef<NodeStateExchange.Message> exchange;
    private final ActorRef<Movable> answers;

    private Mode mode = Intake.CLOSED;
    private boolean urgent;
    private boolean listing;
    private Set<HostedRun> hosted = Set.of();
    private Listing shards = Listing.EMPTY;

    /** The shards whose actors were asked in this round. */
    private List<String> asked = List.of();

    /** The answers of this round and of the last one. The last ones count too, so that an offer does not flicker. */
    private Set<Movable> answered = new HashSet<>();

    private Set<Movable> answeredBefore = Set.of();

    /** The databases whose actors were here during this drain. */
    private final Set<String> departed = new HashSet<>();

    /** The databases that no other node can run, each with the number of rounds since it has said so. */
    private final Map<String, Integer> staying = new HashMap<>();

    /** The rounds in a row in which all shards were offered and none has gone. */
    private int ignored;

    private final List<ActorRef<Done>> waiting = new ArrayList<>();

    private Evacuation(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            String name,
            ActorRef<GenerationHost.Request> host,
            Shards databases,
            NodeStates states) {
        this.context = context;
        this.timers = timers;
        this.name = name;
        this.host = host;
        this.databases = databases;
        this.states = states;
        this.loads = new LoadReports(name, states);
        this.exchange = Supervisor.spawnChild(
                context, NodeStateExchange.create(states), "exchange", OnFailure.RESTART, Props.empty());
        this.answers = context.messageAdapter(Movable.class, Answered::new);
    }

    /** The actor begins its work with the first {@link Mode}. */
    public static Behavior<Message> create(
            String name, ActorRef<GenerationHost.Request> host, Shards databases, NodeStates states) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers ->
                Behaviors.receiveMessage(new Evacuation(context, timers, name, host, databases, states)::onMessage)));
    }

    private Behavior<Message> onMessage(Message message) {
        switch (message) {
            case Mode next -> onMode(next);
            case AwaitEnd await -> onAwaitEnd(await.replyTo());
            case Hosting hosting -> hosted = hosting.runs();
            case Listed listed -> onListed(listed.listing());
            case Answered answer -> onAnswered(answer.movable());
            case Timer timer -> onTimer(timer);
        }
        if (!(message instanceof Answered)) {
            exchange.tell(new NodeStateExchange.Told(
                    new NodeState(
                            name,
                            host,
                            mode == Intake.OPEN,
                            shards.size(),
                            offered(),
                            hosted,
                            states.ownBuilds(),
                            states.memoryHere().map(MemoryLedger::room),
                            states.hasLightUseHere(),
                            loads.own()),
                    null));
        }
        return Behaviors.same();
    }

    private void onAnswered(Movable movable) {
        if (!movable.stays()) {
            answered.add(movable);
        } else if (mode instanceof Draining) {
            staying.put(movable.databaseId(), 0);
            if (movable.lacksRoom()) {
                states.addWithoutRoom(movable.databaseId());
            }
        }
        if (!timers.isTimerActive(Timer.ANSWER_BATCH)) {
            timers.startSingleTimer(Timer.ANSWER_BATCH, ANSWER_BATCH);
        }
    }

    private void onMode(Mode next) {
        if (!next.equals(mode)) {
            mode = next;
            ignored = 0;
            asked = List.of();
            answered.clear();
            departed.clear();
            staying.clear();
            resetPatience();
        }
        beginRound();
    }

    private void resetPatience() {
        urgent = false;
        timers.cancel(Timer.PATIENCE);
        if (mode instanceof Draining draining) {
            timers.startSingleTimer(Timer.PATIENCE, draining.patience());
        }
    }

    private void onAwaitEnd(ActorRef<Done> replyTo) {
        waiting.add(replyTo);
        if (states.openPeers().isEmpty()) {
            tellWaiting();
        }
    }

    private void onTimer(Timer timer) {
        switch (timer) {
            case ROUND -> beginRound();
            case PATIENCE -> urgent = true;
            case ANSWER_BATCH -> {}
        }
    }

    /** A node that is alone, as in dev, does not even list its shards. */
    private void beginRound() {
        if (states.all().stream().noneMatch(state -> state.address().hasGlobalScope())) {
            onListed(Optional.empty());
        } else if (!listing) {
            listing = true;
            context.pipeToSelf(databases.local(), (local, failure) -> new Listed(Optional.ofNullable(local)));
        }
    }

    private void onListed(Optional<Listing> local) {
        listing = false;
        loads.onRound(mode == Intake.OPEN);
        states.keepWithoutRoomOnly(staying.keySet());
        timers.startSingleTimer(Timer.ROUND, mode instanceof Draining ? DRAIN_ROUND : QUIET_ROUND);
        boolean unmoved = local.filter(now -> now.size() == shards.size()).isPresent();
        ignored = unmoved && ready().size() == leavingShards() ? ignored + 1 : 0;
        local.ifPresent(now -> shards = now);
        answeredBefore = answered;
        answered = new HashSet<>();
        asked = List.of();
        if (states.openPeers().isEmpty()) {
            tellWaiting();
        } else if (local.isPresent() && mode instanceof Draining) {
            drain();
        } else if (local.isPresent() && surplus() > 0) {
            List<String> all = new ArrayList<>(shards.actors().keySet());
            Collections.shuffle(all);
            ask(all.stream().limit(EXAMINED).toList(), MoveKind.ACTOR_IF_ASLEEP);
        }
    }

    private void drain() {
        staying.replaceAll((databaseId, rounds) -> rounds + 1);
        if (staying.values().removeIf(rounds -> rounds > STAYING_ROUNDS)) {
            // A database that can move only now gets the whole time for a handoff.
            resetPatience();
        }
        ask(shards.actors().keySet().stream().filter(shard -> !stays(shard)).toList(), MoveKind.ACTOR);
        // The other databases of such a shard are not asked, because they would prepare a move that cannot happen.
        shards.actors().values().stream()
                .flatMap(Set::stream)
                .filter(staying::containsKey)
                .forEach(databaseId -> databases.tell(databaseId, new Move(MoveKind.ACTOR, 0, urgent, answers)));
        shards.actors().values().forEach(departed::addAll);
        for (HostedRun run : hosted) {
            databases.tell(run.databaseId(), new Move(MoveKind.GENERATION, run.generation(), urgent, answers));
        }
        boolean hostsNothing = hosted.stream()
                .allMatch(
                        run -> staying.containsKey(run.databaseId()) || isMovable(run.databaseId(), run.generation()));
        // A promotion needs the journal and the Safekeepers, which a stop would disturb.
        if (hostsNothing && (leavingShards() == 0 ? withCandidate().isEmpty() : ignored >= IGNORED_ROUNDS)) {
            tellWaiting();
        }
    }

    private boolean stays(String shard) {
        return actorsOf(shard).stream().anyMatch(staying::containsKey);
    }

    private long leavingShards() {
        return shards.size()
                - shards.actors().keySet().stream().filter(this::stays).count();
    }

    /** Returns this node's present and former databases that have a handoff's candidate which does not serve yet. */
    private Set<String> withCandidate() {
        return states.all().stream()
                .flatMap(state -> state.hosted().stream())
                .filter(run -> run.standby() && !run.lasting())
                .map(HostedRun::databaseId)
                .filter(departed::contains)
                .collect(Collectors.toCollection(HashSet::new));
    }

    private void ask(List<String> which, MoveKind kind) {
        asked = which;
        which.stream()
                .flatMap(shard -> actorsOf(shard).stream())
                .forEach(databaseId -> databases.tell(databaseId, new Move(kind, 0, urgent, answers)));
    }

    /** Returns how many shards this node should give away. */
    private int surplus() {
        if (mode != Intake.OPEN) {
            return shards.size();
        }
        return states.openPeers().stream().mapToInt(this::surplusOver).reduce(0, Math::max);
    }

    /** Returns how many shards can go to the peer before it has more for its size than this node. */
    private int surplusOver(NodeState peer) {
        long own = states.weight(host.path().address());
        long other = states.weight(peer.address());
        return (int) ((shards.size() * other - peer.shards() * own) / (own + other));
    }

    private List<String> ready() {
        return asked.stream()
                .filter(shard -> !stays(shard))
                .filter(shard -> urgent || actorsOf(shard).stream().allMatch(databaseId -> isMovable(databaseId, 0)))
                .sorted()
                .limit(surplus())
                .toList();
    }

    /** Switches that run together share the CPUs, and all their clients wait longer. So only a few run at a time. */
    private Set<String> offered() {
        Set<String> prepared = withCandidate();
        Set<String> switching = new HashSet<>(prepared);
        shards.actors().values().forEach(switching::removeAll);
        int free = Math.ceilDiv(departed.size(), BATCHES) - switching.size();
        Set<String> offered = new HashSet<>();
        for (String shard : ready()) {
            long awake = actorsOf(shard).stream().filter(prepared::contains).count();
            if (urgent || awake == 0 || free > 0) {
                offered.add(shard);
                free -= (int) awake;
            }
        }
        return offered;
    }

    private Set<String> actorsOf(String shard) {
        return shards.actors().getOrDefault(shard, Set.of());
    }

    private boolean isMovable(String databaseId, int generation) {
        Movable answer = new Movable(databaseId, generation);
        return answered.contains(answer) || (mode instanceof Draining && answeredBefore.contains(answer));
    }

    private void tellWaiting() {
        waiting.forEach(waiter -> waiter.tell(Done.getInstance()));
        waiting.clear();
    }
}
