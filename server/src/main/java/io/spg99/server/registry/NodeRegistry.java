package io.spg99.server.registry;

import io.spg99.base.message.MessagePart;
import io.spg99.base.thread.Repetition;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.ClusterNodes.Outcome;
import io.spg99.server.compute.DrainCheck;
import io.spg99.server.member.MemberSystem;
import io.spg99.server.member.NodeMessage;
import io.spg99.server.member.Presence.Stage;
import io.spg99.server.member.ReplicatedRegistry;
import io.spg99.server.member.SeenMember;
import io.spg99.server.member.StoredCopy;
import io.spg99.server.registry.NodeTable.Load;
import io.spg99.server.settings.NodeRole;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subject of the {@link ReplicatedRegistry} that holds the {@link NodeRecords}. It follows the members, and drains
 * this node when the records say so. It runs on every node. The records are not in the catalog, because they are needed
 * when the catalog is away, and before a drained node could start the system database.
 *
 * <pre>
 * on                          does
 * a member has changed        a control node records that, and sends its copy to a member that is new
 * a tick                      reports to the control nodes, rarely if nothing has changed; a control node corrects
 *                             entries that stay wrong
 * another node's report       notes that node's load, and passes its digest to the registry
 * an operator's request       publishes the change unless it has an obstacle, and answers when it is stored
 * </pre>
 */
final class NodeRegistry implements ReplicatedRegistry.Subject<NodeRecords> {

    /** The actor has this name on every node. */
    static final String NAME = "node-registry";

    private static final Logger MEMBERSHIP = LoggerFactory.getLogger(MemberSystem.LOG_NAME);

    private static final Logger LOG = LoggerFactory.getLogger(NodeRegistry.class);

    /** One message carries at most this many nodes. */
    private static final int MOST_ENTRIES = 100;

    private static final ReplicatedRegistry.Rules<NodeRecords> RULES = new ReplicatedRegistry.Rules<>(
            NodeRecords::merge,
            parts -> NodeRecords.of(parts.stream().flatMap(part -> part.nodes().entrySet().stream())),
            NodeRecords::digest);

    sealed interface Message extends ReplicatedRegistry.SubjectMessage<NodeRecords> {}

    record Request(String name, ClusterNodes.Change change, ActorRef<Outcome> replyTo) implements Message {}

    record Report(long uid, Load load, int digest, ActorRef<ReplicatedRegistry.Message<NodeRecords>> from)
            implements Message, NodeMessage {}

    record Copy(NodeRecords records, ActorRef<ReplicatedRegistry.Message<NodeRecords>> from, MessagePart part)
            implements ReplicatedRegistry.Copy<NodeRecords>, NodeMessage {

        @Override
        public Optional<ActorRef<ReplicatedRegistry.Message<NodeRecords>>> sender() {
            return Optional.of(from);
        }
    }

    private record MemberChanged(ClusterEvent.MemberEvent event) implements Message {}

    private record ReachabilityChanged(ClusterEvent.ReachabilityEvent event) implements Message {}

    /**
     * @param drain     begins or ends the drain of this node
     * @param databases how many are awake on this node
     * @param check     tells how far the drain of this node has come
     * @param accepting whether this node takes new databases
     * @param memory    the ledger of this node, if it runs databases
     * @param store     writes this node's copy, off the actor
     * @param publish   is given the table after each change
     */
    record Ports(
            Consumer<Boolean> drain,
            IntSupplier databases,
            Supplier<DrainCheck.Result> check,
            BooleanSupplier accepting,
            Supplier<Optional<MemoryLedger>> memory,
            Supplier<Optional<CpuLoad>> cpu,
            Function<NodeRecords, CompletionStage<?>> store,
            Consumer<NodeTable> publish,
            InstantSource clock) {}

    private final Ports ports;
    private final Cluster cluster;
    private final SeenMember self;
    private final ReplicatedRegistry<NodeRecords> registry;
    private final ActorContext<ReplicatedRegistry.Message<NodeRecords>> context;

    /** The key of this map and of the next is the member's UID. */
    private final Map<Long, SeenMember> members;

    private final Map<Long, Load> loads;

    private final Repetition repetition = new Repetition();

    /** The last report to the control nodes. It is empty if one of them may lack it. */
    private Optional<Report> reported = Optional.empty();

    /** The entries that contradicted the members at the last tick. */
    private Set<String> contradicting = Set.of();

    /** @param stored what this node's file contains */
    static Behavior<ReplicatedRegistry.Message<NodeRecords>> create(NodeRecords stored, Ports ports) {
        StoredCopy<NodeRecords> file = new StoredCopy<>(
                stored,
                ports.store(),
                failure -> LOG.warn("cannot store the list of nodes, will retry: {}", failure.toString()));
        // These outlive a restart of the actor. Pekko repeats the members one by one, so running ones would look lost.
        Map<Long, SeenMember> members = new HashMap<>();
        Map<Long, Load> loads = new HashMap<>();
        return ReplicatedRegistry.create(RULES, file, registry -> new NodeRegistry(registry, ports, members, loads));
    }

    private NodeRegistry(
            ReplicatedRegistry<NodeRecords> registry,
            Ports ports,
            Map<Long, SeenMember> members,
            Map<Long, Load> loads) {
        this.members = members;
        this.loads = loads;
        this.registry = registry;
        this.context = registry.context();
        this.ports = ports;
        this.cluster = Cluster.get(context.getSystem());
        this.self = SeenMember.of(cluster.selfMember(), true, now()).joining();
        cluster.subscriptions()
                .tell(Subscribe.create(
                        context.messageAdapter(ClusterEvent.MemberEvent.class, MemberChanged::new),
                        ClusterEvent.MemberEvent.class));
        cluster.subscriptions()
                .tell(Subscribe.create(
                        context.messageAdapter(ClusterEvent.ReachabilityEvent.class, ReachabilityChanged::new),
                        ClusterEvent.ReachabilityEvent.class));
        forgetFormerMembers();
        // A failure may have come between a change of the records and its effect on this node.
        ports.drain().accept(records().drained(self.name()));
        ports.publish().accept(table());
    }

    /** A failure may have cost the event of a removal, and Pekko does not repeat that one. */
    private void forgetFormerMembers() {
        Set<Long> present = new HashSet<>();
        cluster.state()
                .getMembers()
                .forEach(member -> present.add(member.uniqueAddress().longUid()));
        members.keySet().retainAll(present);
        loads.keySet().retainAll(present);
    }

    @Override
    public List<ActorRef<ReplicatedRegistry.Message<NodeRecords>>> peers() {
        return peerMembers().map(this::registryOf).toList();
    }

    @Override
    public List<Copy> split(NodeRecords records) {
        return MessagePart.split(
                List.copyOf(records.nodes().entrySet()),
                MOST_ENTRIES,
                (entries, part) -> new Copy(NodeRecords.of(entries.stream()), context.getSelf(), part));
    }

    @Override
    public void onMessage(ReplicatedRegistry.SubjectMessage<NodeRecords> message) {
        switch ((Message) message) {
            case MemberChanged changed -> onMember(changed.event());
            case ReachabilityChanged changed -> onReachability(changed.event());
            case Report report -> onReport(report);
            case Request request -> onRequest(request);
        }
        ports.publish().accept(table());
    }

    private void onMember(ClusterEvent.MemberEvent event) {
        if (cluster.isTerminated()) {
            // Pekko reports all members as removed when this node ends.
            return;
        }
        SeenMember before = members.get(event.member().uniqueAddress().longUid());
        SeenMember member = SeenMember.of(event.member(), before == null || before.reachable(), now());
        logChange(before, member);
        if (member.stage().running()) {
            members.put(member.uid(), member);
        } else {
            members.remove(member.uid());
            loads.remove(member.uid());
        }
        if (self.facts().has(NodeRole.CONTROL)) {
            registry.use(records().seen(member, now()));
            // A node that was drained while it was off must know that before it is up.
            if (before == null && member.stage().running() && isPeer(member)) {
                registry.sendCopy(List.of(registryOf(member)));
            }
        }
        reported = Optional.empty();
        report(false);
    }

    private static void logChange(@Nullable SeenMember before, SeenMember member) {
        if (before == null ? !member.stage().running() : before.stage() == member.stage()) {
            return;
        }
        String change = switch (member.stage()) {
            case JOINING -> "is joining";
            case UP -> "is up";
            case LEAVING -> "is leaving";
            case DOWN, STOPPED, REMOVED ->
                before != null && before.stage() == Stage.LEAVING ? "has left" : "was removed from the cluster";
        };
        logMember(member, change);
    }

    private static void logMember(SeenMember member, String change) {
        MEMBERSHIP.info(
                "node {} {}: address={} version={}",
                member.name(),
                change,
                member.facts().address(),
                member.facts().version());
    }

    private void onReachability(ClusterEvent.ReachabilityEvent event) {
        boolean reachable = event instanceof ClusterEvent.ReachableMember;
        SeenMember known = members.get(event.member().uniqueAddress().longUid());
        if (known != null && known.reachable() != reachable && known.stage() != Stage.LEAVING) {
            logMember(known, reachable ? "is reachable again" : "is unreachable");
        }
        members.computeIfPresent(
                event.member().uniqueAddress().longUid(), (uid, member) -> member.withReachable(reachable, now()));
        reported = Optional.empty();
    }

    /** Another node may see a change a moment earlier, so an entry is wrong only if it contradicts at two ticks. */
    @Override
    public void onTick() {
        if (self.facts().has(NodeRole.CONTROL) && isUp()) {
            Set<String> earlier = contradicting;
            contradicting = records().contradicting(members.values());
            contradicting.stream()
                    .filter(earlier::contains)
                    .forEach(name -> registry.use(records().corrected(name, members.values(), now())));
        }
        report(repetition.onTick());
        ports.publish().accept(table());
    }

    private void onReport(Report report) {
        if (members.containsKey(report.uid())) {
            loads.put(report.uid(), report.load());
        }
        registry.answerDigest(report.digest(), report.from());
    }

    private void onRequest(Request request) {
        String name = request.name();
        NodeTable before = table();
        Optional<Outcome> obstacle = before.obstacle(name, request.change());
        if (obstacle.isPresent()) {
            request.replyTo().tell(obstacle.get());
            return;
        }
        LOG.info("an operator changes a node: node={} change={}", name, request.change());
        registry.publish(
                switch (request.change()) {
                    case DRAIN -> records().withDrained(name, true, now());
                    case UNDRAIN -> records().withDrained(name, false, now());
                    case REMOVE -> records().removed(name, now());
                });
        ClusterNode node = table().node(name).or(() -> before.node(name)).orElseThrow();
        registry.whenStored(
                stored -> request.replyTo().tell(stored ? new ClusterNodes.Changed(node, List.of()) : notStored()));
    }

    private Outcome notStored() {
        return new ClusterNodes.Failed("the change is in effect, but node \"" + self.name()
                + "\" cannot store it: check the disk of its data directory");
    }

    @Override
    public void onChange(NodeRecords before) {
        boolean drained = records().drained(self.name());
        if (drained != before.drained(self.name())) {
            LOG.info(drained ? "this node is drained" : "this node is no longer drained");
            ports.drain().accept(drained);
            report(false);
        }
        ports.publish().accept(table());
    }

    /** @param repeat whether to send a report even if nothing has changed */
    private void report(boolean repeat) {
        DrainCheck.Result drain = records().drained(self.name()) ? ports.check().get() : DrainCheck.Result.PROCEEDING;
        Load last = loads.get(self.uid());
        long drainedSince = 0;
        if (drain.finished()) {
            drainedSince = last == null || last.drainedSince() == 0 ? now() : last.drainedSince();
        }
        Optional<MemoryLedger> memory = ports.memory().get();
        Load load = new Load(
                ports.databases().getAsInt(),
                ports.accepting().getAsBoolean(),
                drainedSince,
                drain.obstacle().orElse(null),
                memory.map(MemoryLedger::room).orElse(null),
                memory.map(MemoryLedger::refusals).orElse(0L),
                ports.cpu().get().orElse(null));
        loads.put(self.uid(), load);
        Report report = new Report(self.uid(), load, registry.digest(), context.getSelf());
        if (!reported.equals(Optional.of(report))) {
            reported = Optional.of(report);
            repetition.onChange();
        } else if (!repeat) {
            return;
        }
        peerMembers()
                .filter(member -> member.facts().has(NodeRole.CONTROL))
                .forEach(member -> registryOf(member).tell(report));
    }

    private Stream<SeenMember> peerMembers() {
        return members.values().stream().filter(this::isPeer);
    }

    private boolean isPeer(SeenMember member) {
        return member.uid() != self.uid()
                && member.reachable()
                && member.facts().drainable();
    }

    private ActorRef<ReplicatedRegistry.Message<NodeRecords>> registryOf(SeenMember member) {
        String system = context.getSystem().name();
        return ActorRefResolver.get(context.getSystem())
                .resolveActorRef("pekko://" + system + "@" + member.facts().address() + "/system/" + NAME);
    }

    private boolean isUp() {
        SeenMember own = members.get(self.uid());
        return own != null && own.stage() == Stage.UP;
    }

    private NodeTable table() {
        boolean joined = members.containsKey(self.uid());
        return new NodeTable(records(), joined ? List.copyOf(members.values()) : List.of(self), loads, joined);
    }

    private NodeRecords records() {
        return registry.records();
    }

    private long now() {
        return ports.clock().millis();
    }
}
