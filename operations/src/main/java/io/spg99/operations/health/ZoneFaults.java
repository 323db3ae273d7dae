package io.spg99.operations.health;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.spg99.control.cluster.ClusterFigures.SafekeeperFigures;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Finds the zones whose loss would stop commits or the whole cluster. Nodes that are off count where they were. */
final class ZoneFaults {

    private static final String CONTROL = "control";

    private ZoneFaults() {}

    /** Finds nothing in a cluster that sets no zone. */
    static List<Fault> find(List<ClusterNode> nodes, List<SafekeeperFigures> safekeepers) {
        if (nodes.stream().allMatch(node -> node.zone() == null)) {
            return List.of();
        }
        List<Fault> faults = new ArrayList<>();
        safekeepers.stream()
                .collect(groupingBy(SafekeeperFigures::group, TreeMap::new, toList()))
                .forEach((group, members) -> ofGroup(group, members, nodes).forEach(faults::add));
        ofControlNodes(nodes).forEach(faults::add);
        ofNodesWithoutZone(nodes).forEach(faults::add);
        return faults;
    }

    private static Stream<Fault> ofGroup(int group, List<SafekeeperFigures> members, List<ClusterNode> nodes) {
        return byZone(members, member -> zoneOf(member, nodes))
                .filter(zone -> zone.getValue().size() >= SafekeeperId.QUORUM)
                .map(zone -> new Fault(
                        Kind.ZONE,
                        null,
                        "group " + group,
                        "zone %s has %d of the 3 Safekeepers of group %d (%s), so its loss would stop the group's commits"
                                .formatted(
                                        zone.getKey(),
                                        zone.getValue().size(),
                                        group,
                                        zone.getValue().stream()
                                                .map(member -> member.id() + " on " + member.node())
                                                .collect(joining(", "))),
                        "replace Safekeepers, one at a time, until the three are in three zones"));
    }

    /**
     * A zone with half of the control nodes is a fault too, because the other half may lose the tie, and cannot form
     * the cluster again.
     */
    private static Stream<Fault> ofControlNodes(List<ClusterNode> nodes) {
        List<ClusterNode> controls =
                nodes.stream().filter(node -> node.roles().contains(CONTROL)).toList();
        return byZone(controls, node -> Optional.ofNullable(node.zone()))
                .filter(zone -> zone.getValue().size() * 2 >= controls.size())
                .map(zone -> new Fault(
                        Kind.ZONE,
                        null,
                        "control nodes in " + zone.getKey(),
                        "zone %s has %d of %d control nodes (%s), so its loss could stop the cluster"
                                .formatted(
                                        zone.getKey(),
                                        zone.getValue().size(),
                                        controls.size(),
                                        zone.getValue().stream()
                                                .map(ClusterNode::name)
                                                .collect(joining(", "))),
                        "run one control node in each of three zones"));
    }

    /** The other two checks would pass over such a node silently. */
    private static Stream<Fault> ofNodesWithoutZone(List<ClusterNode> nodes) {
        return nodes.stream()
                .filter(node -> node.zone() == null)
                .filter(node -> node.roles().contains(CONTROL) || node.roles().contains("safekeeper"))
                .map(node -> new Fault(
                        Kind.ZONE,
                        node.name(),
                        "",
                        "node %s has no zone, although other nodes have one".formatted(node.name()),
                        "set spg99.node.zone in its file, and restart it"));
    }

    private static Optional<String> zoneOf(SafekeeperFigures safekeeper, List<ClusterNode> nodes) {
        return nodes.stream()
                .filter(node -> Objects.equals(node.name(), safekeeper.node()))
                .findFirst()
                .map(ClusterNode::zone);
    }

    private static <T> Stream<Map.Entry<String, List<T>>> byZone(List<T> items, Function<T, Optional<String>> zoneOf) {
        Map<String, List<T>> zones = new TreeMap<>();
        for (T item : items) {
            zoneOf.apply(item)
                    .ifPresent(zone ->
                            zones.computeIfAbsent(zone, _ -> new ArrayList<>()).add(item));
        }
        return zones.entrySet().stream();
    }
}
