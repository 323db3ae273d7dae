package io.spg99.server.storage;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.Safekeeper;
import io.spg99.safekeeper.SafekeeperSettings;
import io.spg99.safekeeper.log.LineageCuts;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.system.RecoveryWatch;
import io.spg99.storage.replication.CommitFence;
import io.spg99.storage.replication.PgReplicationConnection;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Starts the Safekeepers that run on this node, and knows which of them are catching up or failing. */
public final class SafekeeperRole {

    /** A timeline on a full disk is reopened and fails again, so a failure counts for some time. */
    private static final Duration FAILURE_COUNTS = Duration.ofSeconds(10);

    private final NodeContext node;
    private final CommitFence fence = RecoveryWatch.newFence();

    /** Each Safekeeper removes itself, on an actor's thread. */
    private final Set<SafekeeperId> catchingUp = ConcurrentHashMap.newKeySet();

    /** By name, the {@link System#nanoTime} of the latest failure of a Safekeeper's disk. */
    private final Map<String, Long> failures = new ConcurrentHashMap<>();

    public SafekeeperRole(NodeContext node) {
        this.node = node;
    }

    public void start() throws IOException {
        NodeSettings settings = node.settings();
        TlsIdentity identity = node.pki().internal(TlsIdentity.SAFEKEEPER);
        LineageCuts cuts = LineageCuts.of(node.config());
        for (String name : settings.safekeepers()) {
            SafekeeperId id = new SafekeeperId(name);
            Path directory = settings.safekeeperDirectory(name);
            SafekeeperFiles.requireRecovery(directory, settings.member().recovery());
            SafekeeperSettings safekeeper = new SafekeeperSettings(
                    id,
                    directory,
                    settings.member().bind(),
                    settings.doors().wal(),
                    settings.member().host(),
                    identity,
                    connector(),
                    node.config().getBytes(SafekeeperSettings.MAX_WAL),
                    node.config().getBoolean(SafekeeperSettings.AT_ONCE),
                    group(),
                    cuts);
            catchingUp.add(id);
            node.spawn(
                    Safekeeper.create(
                            safekeeper,
                            () -> catchingUp.remove(id),
                            () -> failures.put(group().qualify(name), System.nanoTime())),
                    "safekeeper-" + name,
                    OnFailure.END_NODE);
        }
    }

    private ReplicationConnection.Connector connector() {
        ReplicationConnection.Connector fenced = PgReplicationConnection.behind(fence);
        return node.settings().access() instanceof NodeSettings.Guest guest && guest.tcpOnly()
                ? target -> fenced.open(target.byTcp())
                : fenced;
    }

    public CommitFence fence() {
        return fence;
    }

    public SafekeeperGroup group() {
        return new SafekeeperGroup(node.config().getInt(SafekeeperSettings.GROUP));
    }

    /** The names in the cluster of the Safekeepers that run on this node. */
    public List<String> names() {
        return node.settings().has(NodeRole.SAFEKEEPER)
                ? node.settings().safekeepers().stream().map(group()::qualify).toList()
                : List.of();
    }

    /** The names of the Safekeepers that complete the group of this node's Safekeeper; empty if it has none. */
    public Set<String> othersOfGroup() {
        List<String> own = names();
        return SafekeeperId.ALL.stream()
                .map(id -> group().qualify(id.value()))
                .filter(name -> !own.isEmpty() && !own.contains(name))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** The names of this node's Safekeepers whose disk has failed lately. */
    public List<String> failing() {
        failures.values().removeIf(at -> System.nanoTime() - at > FAILURE_COUNTS.toNanos());
        return List.copyOf(failures.keySet());
    }

    /** This node's Safekeepers that do not yet follow all the writers that the other Safekeepers follow. */
    public List<SafekeeperId> catchingUp() {
        return List.copyOf(catchingUp);
    }
}
