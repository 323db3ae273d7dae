package io.spg99.server.member;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.time.Deadline;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.server.member.TurnRules.Peer;
import io.spg99.server.member.TurnRules.Stage;
import io.spg99.server.member.TurnRules.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes nodes that are told to stop do so one at a time, by the {@link TurnRules}. Nobody stores or grants the turn.
 * A waiting node asks all members for their status. When nothing is in its way, it declares that it is stopping, and
 * asks once more. Of two nodes that do this together, at least one sees the other's declaration and steps back.
 * No guarantee depends on the turn.
 */
public final class StopTurn {

    private static final Logger LOG = LoggerFactory.getLogger(MemberSystem.LOG_NAME);

    /** The actor has this name on every node. */
    private static final String ACTOR = "stop-turn";

    private static final String SHUTDOWN_PHASE = "keep-remoting";

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);
    private static final Duration ROUND = Duration.ofMillis(250);

    /** When all nodes are told to stop, the first has this long to come back. A restart by systemd usually fits. */
    public static final Duration ALL_TOLD_LIMIT = Duration.ofSeconds(20);

    record Ask(ActorRef<Status> replyTo) implements NodeMessage {}

    /**
     * What the actor needs of its node. No function may block.
     *
     * @param ready whether this node has started and is ready
     * @param group the names of the other Safekeepers in the group of this node's Safekeeper
     * @param away those of them that this node cannot use
     * @param lagging the Safekeepers of any group that this node knows to be behind
     */
    public record Ports(
            Supplier<List<ClusterNode>> nodes,
            BooleanSupplier ready,
            Set<String> group,
            Supplier<Set<String>> away,
            Supplier<Set<String>> lagging) {}

    private final ActorSystem<?> system;
    private final String name;
    private final Ports ports;

    /** Empty until this node is told to stop. */
    private volatile Optional<Stage> stage = Optional.empty();

    private volatile long toldAt;

    /** When each node was last seen as a member during the wait. The list of nodes learns of a departure later. */
    private final Map<String, Instant> lastSeen = new HashMap<>();

    private StopTurn(ActorSystem<?> system, String name, Ports ports) {
        this.system = system;
        this.name = name;
        this.ports = ports;
    }

    /** Answers other nodes from now on. */
    public static StopTurn start(ActorSystem<?> system, String name, Ports ports) {
        StopTurn turn = new StopTurn(system, name, ports);
        Supervisor.of(system)
                .spawn(
                        Behaviors.<Ask>receiveMessage(ask -> {
                            ask.replyTo().tell(turn.status());
                            return Behaviors.same();
                        }),
                        ACTOR,
                        OnFailure.RESTART);
        // After SIGTERM, Pekko keeps its connections only for the sum of the timeouts of all phases that have a task.
        CoordinatedShutdown.get(system)
                .addTask(SHUTDOWN_PHASE, ACTOR, () -> CompletableFuture.completedFuture(Done.getInstance()));
        return turn;
    }

    private Status status() {
        Stage now = stage.orElseGet(() -> ports.ready().getAsBoolean() ? Stage.READY : Stage.STARTING);
        return new Status(now, toldAt, ports.lagging().get());
    }

    /**
     * Blocks until this node may stop, but no longer than {@code limit}. The node holds the turn from then on, until
     * its successor is ready.
     */
    public void await(Duration limit, Duration allToldLimit) {
        toldAt = System.currentTimeMillis();
        try {
            if (limit.isPositive()) {
                stage = Optional.of(Stage.WAITING);
                waitUntil(Deadline.in(limit), allToldLimit);
            }
        } catch (RuntimeException e) {
            // The node must stop in order whatever happens here, for example if the cluster has just removed it.
            LOG.warn("cannot wait for the turn, so the node stops now: {}", e.toString());
        }
        stage = Optional.of(Stage.STOPPING);
    }

    private void waitUntil(Deadline end, Duration allToldLimit) {
        String logged = "";
        Deadline allTold = Deadline.in(allToldLimit);
        while (!Cluster.get(system).isTerminated()) {
            boolean declared = stage.equals(Optional.of(Stage.STOPPING));
            TurnRules rules = askAll(end);
            Optional<String> obstacle = rules.isAlone() ? Optional.empty() : rules.obstacle();
            if (obstacle.isEmpty() && declared) {
                LOG.info("this node has the turn to stop");
                return;
            }
            if (obstacle.isEmpty()) {
                stage = Optional.of(Stage.STOPPING);
                continue;
            }
            if (!rules.areAllToldToStop()) {
                allTold = Deadline.in(allToldLimit);
            } else if (allTold.left().isZero()) {
                LOG.info("all nodes were told to stop, so this node stops without the turn");
                return;
            }
            if (end.left().isZero()) {
                LOG.warn("this node stops without the turn, although {}", obstacle.get());
                return;
            }
            stage = Optional.of(rules.missingSafekeeper().isPresent() ? Stage.YIELDING : Stage.WAITING);
            if (!obstacle.get().equals(logged)) {
                logged = obstacle.get();
                LOG.info(
                        "waiting for the turn to stop, because {}: seconds_left={}",
                        logged,
                        end.left().toSeconds());
            }
            end.atMost(ROUND).await();
        }
    }

    private TurnRules askAll(Deadline end) {
        // The last round still gets time for its answers, so that the warning names the real obstacle.
        Duration limit = end.left().compareTo(ANSWER_LIMIT) < 0 ? end.left().plus(ROUND) : ANSWER_LIMIT;
        Map<String, CompletableFuture<Optional<Status>>> answers = new HashMap<>();
        for (Member member : Cluster.get(system).state().getMembers()) {
            if (member.hasRole(SeenMember.STOPS_IN_TURN)) {
                answers.put(SeenMember.of(member, true, 0).facts().address(), ask(member, limit));
            }
        }
        // The list is read first: a node that leaves during the round then counts as one that does not answer.
        List<Peer> others = ports.nodes().get().stream()
                .filter(node -> !node.name().equals(name))
                .map(node -> peer(node, Optional.ofNullable(answers.get(node.address()))))
                .toList();
        Set<String> lagging = new HashSet<>(ports.lagging().get());
        lagging.addAll(ports.away().get());
        return new TurnRules(name, toldAt, ports.group(), lagging, others);
    }

    private CompletableFuture<Optional<Status>> ask(Member member, Duration limit) {
        ActorRef<Ask> actor = ActorRefResolver.get(system).resolveActorRef(member.address() + "/system/" + ACTOR);
        return AskPattern.ask(actor, Ask::new, limit, system.scheduler())
                .handle((status, failure) -> Optional.ofNullable(status))
                .toCompletableFuture()
                // Pekko's timeout never fires if the cluster removes this node meanwhile, because its scheduler ends.
                .completeOnTimeout(Optional.empty(), limit.toMillis(), TimeUnit.MILLISECONDS);
    }

    private Peer peer(ClusterNode node, Optional<CompletableFuture<Optional<Status>>> answer) {
        Instant now = Instant.now();
        Instant since = node.since();
        if (!TurnRules.isAbsent(node.state())) {
            lastSeen.put(node.name(), now);
        } else if (lastSeen.getOrDefault(node.name(), since).isAfter(since)) {
            since = lastSeen.getOrDefault(node.name(), since);
        }
        return new Peer(
                node.name(),
                node.state(),
                Duration.between(since, now),
                node.drained(),
                answer.isPresent(),
                answer.flatMap(CompletableFuture::join));
    }
}
