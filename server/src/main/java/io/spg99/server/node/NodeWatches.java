package io.spg99.server.node;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.time.ClusterClock;
import io.spg99.server.member.ClockWatch;
import io.spg99.server.member.ClusterBootstrap;
import io.spg99.server.member.LostControl;
import io.spg99.server.member.LostDev;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.system.RecoveryWatch;
import io.spg99.server.system.SystemTimeline;
import io.spg99.storage.replication.CommitFence;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Cluster;

/** Watches for the events that keep a node from serving: a wrong clock, the loss of its cluster, and a recovery. */
final class NodeWatches {

    private final NodeContext context;
    private final NodeSettings settings;
    private final ActorSystem<Void> system;
    private final CompletableFuture<Void> clockCompared;
    private final CompletableFuture<Void> excluded = new CompletableFuture<>();
    private final CompletableFuture<Void> superseded = new CompletableFuture<>();

    /** Begins to watch the clock and the node's membership. */
    NodeWatches(NodeContext context) {
        this.context = context;
        this.settings = context.settings();
        this.system = context.system();
        this.clockCompared = ClockWatch.start(system, ClusterClock.OF_PROCESS);
        Cluster.get(system).registerOnMemberRemoved(() -> excluded.complete(null));
    }

    /** Until this completes, the node does not know whether its clock is right. */
    CompletableFuture<Void> clockCompared() {
        return clockCompared;
    }

    /** Completes when this node is no longer a member of the cluster. */
    CompletableFuture<Void> excluded() {
        return excluded;
    }

    /** Completes when the platform was recovered from its bucket while this node runs. */
    CompletableFuture<Void> superseded() {
        return superseded;
    }

    void watchForRecovery(CommitFence fence) throws IOException {
        Optional<SystemTimeline> bucket = settings.has(NodeRole.COMPUTE) || settings.has(NodeRole.PAGESERVER)
                ? Optional.of(context.systemTimeline())
                : Optional.empty();
        context.spawn(
                RecoveryWatch.fencing(
                        fence,
                        bucket,
                        RecoveryWatch.INTERVAL,
                        context.resources().blocking(),
                        // A guest only closes its fence, because it waits for the next dev.
                        settings.isGuest() ? () -> {} : () -> superseded.complete(null),
                        // A local directory answers in the same way when it is missing itself.
                        bucket.isPresent() && !ObjectStorage.isLocal(context.config())
                                ? context.resources().requests()::confirmRead
                                : () -> {}),
                "recovery-watch",
                OnFailure.RESTART);
    }

    /**
     * A control node may have to form the cluster. Any other node must notice when the control nodes are gone.
     *
     * @param removed returns the addresses of the nodes that an operator has removed
     */
    void watchControlNodes(Supplier<Set<String>> removed) throws IOException {
        Executor blocking = context.resources().blocking();
        if (settings.isGuest()) {
            context.spawn(LostDev.watch(), "lost-dev", OnFailure.END_NODE);
        } else if (!settings.has(NodeRole.CONTROL)) {
            LostControl.follow(system, settings.member().seeds(), blocking);
        } else if (!settings.member().seeds().isEmpty()) {
            ClusterBootstrap.follow(system, settings.member(), settings.data().resolve("controls"), removed, blocking);
        }
    }
}
