package io.spg99.server.registry;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.thread.Blocking;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.ClusterNodes.Change;
import io.spg99.control.cluster.ClusterNodes.Changed;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.ClusterNodes.NodeStorage;
import io.spg99.control.cluster.ComputeDisk;
import io.spg99.control.operation.InstalledBuilds;
import io.spg99.server.certificate.Revocations;
import io.spg99.server.compute.Drain;
import io.spg99.server.member.ReplicatedRegistry;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.storage.BuildQuestion;
import io.spg99.server.storage.StorageQuestion;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;

/** The nodes of the platform, as this node's {@link NodeRegistry} knows them. Any thread may call it. */
public final class NodeList implements ClusterNodes {

    private static final Duration CHANGE_LIMIT = Duration.ofSeconds(10);

    private static final Outcome NOT_STORED = new Failed("this control node cannot store the revocation:"
            + " check the disk of its data directory, or send the request to another control node");

    private final ActorSystem<?> system;
    private final int gatewayPort;
    private final ActorRef<ReplicatedRegistry.Message<NodeRecords>> registry;
    private final Optional<Revocations> revocations;
    private volatile NodeTable table;

    /** The records of {@code dev} are not stored, so a cluster that later uses its directory does not miss it. */
    public static NodeList start(NodeContext node, Drain drain, Optional<Revocations> revocations) {
        NodeSettings settings = node.settings();
        return new NodeList(
                node.system(),
                settings.name(),
                settings.doors().gateway(),
                settings.member().tls().map(inCluster -> new NodeRecordsFile(settings.data())),
                drain,
                revocations,
                node.resources().blocking());
    }

    /** Blocks while it reads the file. A node that was drained before its restart is drained when this returns. */
    public NodeList(
            ActorSystem<?> system,
            String name,
            int gatewayPort,
            Optional<NodeRecordsFile> file,
            Drain drain,
            Optional<Revocations> revocations,
            Executor blocking) {
        this.system = system;
        this.gatewayPort = gatewayPort;
        this.revocations = revocations;
        NodeRecords stored = file.map(NodeRecordsFile::read).orElse(NodeRecords.EMPTY);
        drain.set(Drain.Reason.OPERATOR, stored.drained(name));
        this.table = new NodeTable(stored, List.of(), Map.of(), false);
        NodeRegistry.Ports ports = new NodeRegistry.Ports(
                drained -> drain.set(Drain.Reason.OPERATOR, drained),
                drain::databases,
                drain::check,
                () -> drain.reasons().isEmpty(),
                drain::memory,
                drain::cpu,
                records -> Blocking.run(blocking, () -> {
                    if (file.isPresent()) {
                        file.get().write(records);
                    }
                    return records;
                }),
                changed -> table = changed,
                ClusterClock.CLOCK);
        // A guest of dev has no name, and takes no part in the records.
        this.registry = Supervisor.of(system)
                .spawn(
                        name.isEmpty() ? Behaviors.ignore() : NodeRegistry.create(stored, ports),
                        NodeRegistry.NAME,
                        OnFailure.RESTART);
    }

    @Override
    public List<ClusterNode> all() {
        return table.nodes();
    }

    @Override
    public List<String> gateways() {
        return table.gateways(gatewayPort);
    }

    @Override
    public List<String> membersWithout(StoredFormat format) {
        return membersWithout(system, format);
    }

    /** Returns the {@code host:port} of each member, reachable or not, that does not know this format. */
    public static List<String> membersWithout(ActorSystem<?> system, StoredFormat format) {
        return StreamSupport.stream(Cluster.get(system).state().getMembers().spliterator(), false)
                .filter(member -> !member.hasRole(format.role()))
                .map(member -> member.address().getHost().orElse("") + ":"
                        + member.address().getPort().orElse(0))
                .toList();
    }

    @Override
    public CompletionStage<Outcome> change(String name, Change change) {
        if (change != Change.REMOVE || revocations.isEmpty()) {
            return record(name, change);
        }
        if (table.joined() && table.node(name).isEmpty()) {
            return removeUnstarted(name, revocations.get());
        }
        // The certificates come first, because the request cannot be repeated for a node that is no longer listed.
        return table.obstacle(name, change)
                .map(CompletableFuture::completedStage)
                .orElseGet(() -> revocations.get().revoke(name).thenCompose(revoked -> remove(name, revoked)));
    }

    /** A machine gets its certificates when it joins, but is listed only from its first start on. */
    private static CompletionStage<Outcome> removeUnstarted(String name, Revocations certificates) {
        Outcome removed = new Changed(
                new ClusterNode(name, "", List.of(), "", "down", Instant.now(), false, null, null, null, null, null),
                List.of("It has never started, so its roles are unknown. If it joined as a control node, its disk has"
                        + " the platform's keys: erase that disk, or see 'spg99 rotate --help'."));
        return certificates
                .hasValid(name)
                .thenCompose(joined -> joined
                        ? certificates
                                .revoke(name)
                                .thenApply(result -> result == Revocations.Result.NOT_STORED ? NOT_STORED : removed)
                        : CompletableFuture.completedStage(new NoSuchNode()));
    }

    private CompletionStage<Outcome> remove(String name, Revocations.Result revoked) {
        if (revoked == Revocations.Result.NOT_STORED) {
            return CompletableFuture.completedStage(NOT_STORED);
        }
        return record(name, Change.REMOVE)
                .thenApply(outcome -> outcome instanceof Changed changed
                        ? new Changed(changed.node(), warnings(changed.node(), revoked))
                        : outcome);
    }

    private static List<String> warnings(ClusterNode node, Revocations.Result revoked) {
        List<String> warnings = new ArrayList<>();
        if (revoked == Revocations.Result.NONE_KNOWN) {
            warnings.add("The platform knows none of its certificates, so they stay valid. Unless its disk was erased,"
                    + " run 'spg99 rotate ca'.");
        }
        if (node.roles().contains(NodeRole.CONTROL.word())) {
            warnings.add("Its disk has the CA's key, the master key and the bootstrap API key. Unless that disk was"
                    + " erased, replace them: see 'spg99 rotate --help' and 'spg99 key --help'.");
        }
        return warnings;
    }

    private CompletionStage<Outcome> record(String name, Change change) {
        return AskPattern.<ReplicatedRegistry.Message<NodeRecords>, Outcome>ask(
                registry, replyTo -> new NodeRegistry.Request(name, change, replyTo), CHANGE_LIMIT, system.scheduler());
    }

    @Override
    public CompletionStage<List<NodeStorage>> storage() {
        return StorageQuestion.askAll(system);
    }

    /** Returns the builds of all nodes. A drained node is left out unless it has a Pageserver. */
    @Override
    public CompletionStage<InstalledBuilds> builds() {
        return BuildQuestion.askAll(system)
                .thenApply(all -> new InstalledBuilds(
                        all.filter(one -> one.pageserver() || !table.records().drained(one.node()))
                                .toList()));
    }

    @Override
    public CompletionStage<List<ComputeDisk>> computeDisks() {
        return StorageQuestion.askDisks(system);
    }

    /** The {@code host:port} of the nodes that an operator has removed. */
    public Set<String> removedAddresses() {
        return table.records().removedAddresses();
    }
}
