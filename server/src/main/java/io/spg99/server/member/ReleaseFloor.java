package io.spg99.server.member;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.input.UserError;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.server.settings.NodeRole;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.GetCurrentState;
import org.apache.pekko.cluster.typed.Subscribe;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this release apart from those before 0.6.0, so that no other code has to know them. Pekko shows a node's roles
 * only after it has joined, so one of the two must leave again. The release that was there first stays.
 *
 * <pre>
 * on                                                          does
 * this node joins, and an outdated member was there first     downs this node, and fails {@link #passed}
 * this node joins otherwise                                   completes {@link #passed}
 * an outdated node is a member after that                     downs that node
 * </pre>
 */
public final class ReleaseFloor {

    private static final Logger LOG = LoggerFactory.getLogger(MemberSystem.LOG_NAME);

    /** An outdated node names the cause only if it gets as far as the catalog, and it then leaves by itself. */
    private static final Duration TIME_TO_READ_CATALOG = Duration.ofSeconds(10);

    private static final Set<NodeRole> READ_CATALOG = Set.of(NodeRole.CONTROL, NodeRole.COMPUTE, NodeRole.GATEWAY);

    private sealed interface Message {}

    private enum Changed implements Message {
        INSTANCE
    }

    private record Seen(List<Member> members) implements Message {}

    private record Expel(Member member) implements Message {}

    private final Cluster cluster;
    private final Consumer<String> operator;
    private final CompletableFuture<Void> passed = new CompletableFuture<>();

    /** While this is true, the catalog may still admit an outdated node. */
    private volatile boolean awaitsCatalog;

    private ReleaseFloor(Cluster cluster, boolean awaitsCatalog, Consumer<String> operator) {
        this.cluster = cluster;
        this.awaitsCatalog = awaitsCatalog;
        this.operator = operator;
    }

    /**
     * Follows the members until the ActorSystem ends.
     *
     * @param opensCatalog whether {@link #onCatalogOpen} will be called
     * @param operator hears of outdated nodes until then, because the start may be waiting for them; must not block
     */
    public static ReleaseFloor follow(ActorSystem<?> system, boolean opensCatalog, Consumer<String> operator) {
        ReleaseFloor floor = new ReleaseFloor(Cluster.get(system), opensCatalog, operator);
        Supervisor.of(system)
                .spawn(
                        Behaviors.<Message>setup(
                                context -> Behaviors.withTimers(timers -> floor.watch(context, timers))),
                        "floor",
                        OnFailure.RESTART);
        return floor;
    }

    /** Completes when this node has joined. It fails with a {@link UserError} if the node has to leave again. */
    public CompletableFuture<Void> passed() {
        return passed;
    }

    public void onCatalogOpen() {
        awaitsCatalog = false;
    }

    /** An event names one member, and the cluster's own state can lag behind it. So each event asks for all members. */
    private Behavior<Message> watch(ActorContext<Message> context, TimerScheduler<Message> timers) {
        ActorRef<ClusterEvent.CurrentClusterState> states =
                context.messageAdapter(ClusterEvent.CurrentClusterState.class, state -> new Seen(members(state)));
        cluster.subscriptions()
                .tell(Subscribe.create(
                        context.messageAdapter(ClusterEvent.MemberEvent.class, _ -> Changed.INSTANCE),
                        ClusterEvent.MemberEvent.class));
        return Behaviors.receiveMessage(message -> {
            switch (message) {
                case Changed _ -> cluster.subscriptions().tell(new GetCurrentState(states));
                case Seen seen -> onMembers(seen.members(), timers);
                case Expel expel -> expel(expel.member());
            }
            return Behaviors.same();
        });
    }

    private static List<Member> members(ClusterEvent.CurrentClusterState state) {
        return StreamSupport.stream(state.getMembers().spliterator(), false)
                .filter(member -> !member.status().equals(MemberStatus.down()))
                .toList();
    }

    private void onMembers(List<Member> members, TimerScheduler<Message> timers) {
        if (members.isEmpty() || passed.isCompletedExceptionally()) {
            return;
        }
        List<Member> outdated = members.stream()
                .filter(member -> !member.hasRole(StoredFormat.V17.role()))
                .toList();
        if (!passed.isDone() && outdated.stream().anyMatch(member -> wasFirst(member, members))) {
            refuse(outdated);
            return;
        }
        passed.complete(null);
        outdated.stream()
                .filter(member -> !timers.isTimerActive(new Expel(member)))
                .forEach(member -> scheduleExpulsion(member, timers));
    }

    /** Members of 0.6.0 do not count, because they run beside both. */
    private static boolean wasFirst(Member outdated, List<Member> members) {
        return members.stream()
                .noneMatch(other -> other.hasRole(StoredFormat.V18.role()) && other.isOlderThan(outdated));
    }

    /** A graceful stop would give the outdated nodes time to send work to this node's Pageserver and Safekeeper. */
    private void refuse(List<Member> outdated) {
        passed.completeExceptionally(new UserError(
                "the cluster has nodes of a release before 0.6.0 (%s), and such a platform upgrades while it is stopped: stop all nodes, install this release on each, and then start them"
                        .formatted(outdated.stream().map(ReleaseFloor::describe).collect(Collectors.joining(", ")))));
        cluster.manager().tell(Down.apply(cluster.selfMember().address()));
    }

    private void scheduleExpulsion(Member member, TimerScheduler<Message> timers) {
        String notice = "The node %s runs a release before 0.6.0, so it cannot be a member. Stop it and upgrade it."
                .formatted(describe(member));
        LOG.warn(notice);
        if (awaitsCatalog) {
            operator.accept(notice);
        }
        boolean meetsRefusal = !awaitsCatalog && READ_CATALOG.stream().anyMatch(role -> member.hasRole(role.word()));
        timers.startSingleTimer(new Expel(member), meetsRefusal ? TIME_TO_READ_CATALOG : Duration.ZERO);
    }

    /** An upgraded node may have taken the address meanwhile, and that is another member. */
    private void expel(Member member) {
        if (members(cluster.state()).stream()
                .noneMatch(other -> other.address().equals(member.address()) && !other.equals(member))) {
            cluster.manager().tell(Down.apply(member.address()));
        }
    }

    private static String describe(Member member) {
        SeenMember seen = SeenMember.of(member, true, 0);
        return seen.named() ? seen.name() : "at " + seen.facts().address();
    }
}
