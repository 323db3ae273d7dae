package io.spg99.cluster.node;

import io.spg99.lifecycle.http.ClusterNodes;
import io.spg99.storage.thread.Blocking;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/** The nodes of the platform, as this node's {@link NodeRegistry} knows them. Any thread may call it. */
final class NodeList implements ClusterNodes {

    private static final Duration CHANGE_LIMIT = Duration.ofSeconds(10);

    private final ActorSystem<?> system;
    private final int gatewayPort;
    private final ActorRef<NodeRegistry.Message> registry;
    private volatile NodeTable table;

    /** The records of {@code dev} are not stored, so a cluster that later uses its directory does not miss it. */
    static NodeList start(NodeContext node, Drain drain) {
        NodeSettings settings = node.settings();
        return new NodeList(
                node.system(),
                settings.name(),
                settings.doors().gateway(),
                settings.member().tls().map(inCluster -> new NodeRecordsFile(settings.data())),
                drain,
                node.resources().blocking());
    }

    /** Blocks while it reads the file. A node that was drained before its restart is drained when this returns. */
    NodeList(
            ActorSystem<?> system,
            String name,
            int gatewayPort,
            Optional<NodeRecordsFile> file,
            Drain drain,
            Executor blocking) {
        this.system = system;
        this.gatewayPort = gatewayPort;
        NodeRecords stored = file.map(NodeRecordsFile::read).orElse(NodeRecords.EMPTY);
        drain.set(Drain.Reason.OPERATOR, stored.drained(name));
        this.table = new NodeTable(stored, List.of(), Map.of(), false);
        NodeRegistry.Ports ports = new NodeRegistry.Ports(
                drain,
                records -> Blocking.run(blocking, () -> {
                    if (file.isPresent()) {
                        file.get().write(records);
                    }
                    return records;
                }),
                changed -> table = changed,
                InstantSource.system());
        this.registry = system.systemActorOf(NodeRegistry.create(stored, ports), NodeRegistry.NAME, Props.empty());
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
    public CompletionStage<Outcome> change(String name, Change change) {
        return AskPattern.<NodeRegistry.Message, Outcome>ask(
                registry, replyTo -> new NodeRegistry.Request(name, change, replyTo), CHANGE_LIMIT, system.scheduler());
    }

    @Override
    public CompletionStage<List<NodeStorage>> storage() {
        return StorageReporter.askAll(system);
    }

    /** The {@code host:port} of the nodes that an operator has removed. */
    Set<String> removedAddresses() {
        return table.records().removedAddresses();
    }
}
