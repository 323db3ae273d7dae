package io.spg99.server.registry;

import io.spg99.base.message.MessageBounds;
import io.spg99.compute.capacity.Room;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.control.cluster.ClusterNodes.Change;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.ClusterNodes.NoSuchNode;
import io.spg99.control.cluster.ClusterNodes.Outcome;
import io.spg99.control.cluster.ClusterNodes.Refused;
import io.spg99.control.cluster.NodeCpu;
import io.spg99.control.cluster.NodeRoom;
import io.spg99.server.member.Presence;
import io.spg99.server.member.Presence.Facts;
import io.spg99.server.member.Presence.Stage;
import io.spg99.server.member.SeenMember;
import io.spg99.server.registry.NodeRecords.Entry;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes as a control node lists them, and the rules for changing them. A member's state comes from this node's own
 * view of the cluster. The records add the times, and the nodes that are no members.
 *
 * @param members those that are not down
 * @param loads   the latest report of each member, by its uid
 * @param joined  whether this node is in a cluster; if not, it cannot know which of the others run
 */
record NodeTable(NodeRecords records, List<SeenMember> members, Map<Long, Load> loads, boolean joined) {

    /**
     * What a member reports of itself.
     *
     * @param accepting    whether it takes new databases
     * @param drainedSince when its drain finished, in milliseconds of the epoch; otherwise 0
     * @param obstacle     why its drain cannot finish; null if it can
     * @param room         null if it runs no databases
     * @param refusals     how many of its wakes have given up waiting for room
     * @param cpu          null if it runs no databases, in its first seconds, and from release 0.6.0
     */
    record Load(
            int databases,
            boolean accepting,
            long drainedSince,
            @Nullable String obstacle,
            @Nullable Room room,
            long refusals,
            @Nullable CpuLoad cpu) {
        Load {
            obstacle = obstacle == null ? null : MessageBounds.text(obstacle);
        }
    }

    private record Row(ClusterNode node, Facts facts, Optional<SeenMember> member) {}

    NodeTable {
        members = List.copyOf(members);
        loads = Map.copyOf(loads);
    }

    List<ClusterNode> nodes() {
        return rows().map(Row::node).toList();
    }

    Optional<ClusterNode> node(String name) {
        return row(name).map(Row::node);
    }

    /** @param usualPort for a node whose stored record has no port */
    List<String> gateways(int usualPort) {
        return rows().map(Row::facts)
                .filter(facts -> facts.has(NodeRole.GATEWAY))
                .map(facts -> NodeSettings.Doors.host(facts.address()).orElse("") + ":"
                        + (facts.gatewayPort() == 0 ? usualPort : facts.gatewayPort()))
                .distinct()
                .toList();
    }

    /** Why the change cannot be made; empty if it can. */
    Optional<Outcome> obstacle(String name, Change change) {
        Optional<Row> row = row(name);
        if (row.isEmpty()) {
            return Optional.of(new NoSuchNode());
        }
        if (!joined) {
            return Optional.of(new Refused("this control node is not in a cluster, so it cannot tell which nodes run:"
                    + " start a majority of the control nodes first"));
        }
        Optional<String> reason = switch (change) {
            case DRAIN -> whyNotDrain(row.get());
            case UNDRAIN -> Optional.empty();
            case REMOVE -> row.get().member().map(member -> "is still a member of the cluster: stop it first");
        };
        return reason.map(text -> new Refused("node \"" + name + "\" " + text));
    }

    private Optional<String> whyNotDrain(Row row) {
        if (row.member().filter(member -> !member.named()).isPresent()) {
            return Optional.of("is a part of 'spg99 dev', which cannot be drained: stop its process instead");
        }
        String name = row.node().name();
        if (row.facts().has(NodeRole.COMPUTE)
                && !row.node().drained()
                && members.stream().noneMatch(other -> !other.name().equals(name) && takesDatabases(other))) {
            return Optional.of("cannot be drained, because no other compute node can take its databases:"
                    + " start or undrain another one first");
        }
        return Optional.empty();
    }

    private boolean takesDatabases(SeenMember member) {
        return member.facts().has(NodeRole.COMPUTE)
                && member.stage() == Stage.UP
                && member.reachable()
                && !records.drained(member.name())
                && load(member).map(Load::accepting).orElse(true);
    }

    private Optional<Row> row(String name) {
        return rows().filter(row -> row.node().name().equals(name)).findFirst();
    }

    private Stream<Row> rows() {
        Stream<Row> present =
                members.stream().filter(member -> !isReplaced(member)).map(this::present);
        Stream<Row> absent = records.nodes().entrySet().stream()
                .filter(entry -> entry.getValue().presence().stage() != Stage.REMOVED)
                .filter(entry ->
                        members.stream().noneMatch(member -> member.name().equals(entry.getKey())))
                .map(entry -> absent(entry.getKey(), entry.getValue()));
        return Stream.concat(present, absent)
                .sorted(Comparator.comparing(
                        Row::node, Comparator.comparing(ClusterNode::name).thenComparing(ClusterNode::address)));
    }

    /** A machine can be back at another address before the cluster has given up its earlier run. */
    private boolean isReplaced(SeenMember member) {
        return member.named()
                && !member.reachable()
                && members.stream()
                        .anyMatch(other -> other.reachable() && other.name().equals(member.name()));
    }

    private Row present(SeenMember member) {
        Optional<Entry> entry = records.find(member.name()).filter(found -> member.named());
        boolean drained = entry.filter(Entry::drained).isPresent();
        long since = entry.map(Entry::presence)
                .filter(run -> run.uid() == member.uid() && run.stage() == member.stage())
                .map(Presence::since)
                .orElse(member.since());
        String state;
        if (member.stage() == Stage.LEAVING) {
            state = "leaving";
        } else if (!member.reachable()) {
            state = "unreachable";
            since = member.since();
        } else if (member.stage() == Stage.JOINING) {
            state = "joining";
        } else {
            since = Math.max(since, entry.map(Entry::drainChanged).orElse(0L));
            long drainedSince = load(member).map(Load::drainedSince).orElse(0L);
            if (!drained || !member.facts().drainable()) {
                state = "up";
            } else if (drainedSince == 0) {
                state = "draining";
            } else {
                state = "drained";
                since = Math.max(since, drainedSince);
            }
        }
        Optional<Integer> databases = load(member)
                .filter(load -> member.reachable() && member.facts().has(NodeRole.COMPUTE))
                .map(Load::databases);
        String obstacle =
                state.equals("draining") ? load(member).map(Load::obstacle).orElse(null) : null;
        ClusterNode node = node(member.name(), member.facts(), state, since, drained, databases)
                .withReport(obstacle, room(member).orElse(null), cpu(member).orElse(null));
        return new Row(node, member.facts(), Optional.of(member));
    }

    private Optional<NodeRoom> room(SeenMember member) {
        return load(member)
                .filter(load -> member.reachable())
                .flatMap(load -> Optional.ofNullable(load.room())
                        .map(room -> new NodeRoom(
                                room.size(),
                                room.used(),
                                room.idle(),
                                room.left(),
                                room.waiting(),
                                load.refusals(),
                                takesDatabases(member))));
    }

    private Optional<NodeCpu> cpu(SeenMember member) {
        return load(member)
                .filter(load -> member.reachable())
                .map(Load::cpu)
                .map(cpu -> new NodeCpu(cpu.cpus(), Math.round(100 * cpu.share()) / 100.0, cpu.shortage()));
    }

    private Row absent(String name, Entry entry) {
        Presence run = entry.presence();
        String state = switch (run.stage()) {
            case JOINING, UP -> joined ? "down" : "unreachable";
            case LEAVING, STOPPED -> "stopped";
            case DOWN, REMOVED -> "down";
        };
        ClusterNode node = node(name, run.facts(), state, run.since(), entry.drained(), Optional.empty());
        return new Row(node, run.facts(), Optional.empty());
    }

    private Optional<Load> load(SeenMember member) {
        return Optional.ofNullable(loads.get(member.uid()));
    }

    private static ClusterNode node(
            String name, Facts facts, String state, long since, boolean drained, Optional<Integer> databases) {
        return new ClusterNode(
                name,
                facts.address(),
                facts.roles(),
                facts.version(),
                state,
                Instant.ofEpochMilli(since),
                drained,
                databases.orElse(null),
                facts.zone().isEmpty() ? null : facts.zone(),
                null,
                null,
                null);
    }
}
