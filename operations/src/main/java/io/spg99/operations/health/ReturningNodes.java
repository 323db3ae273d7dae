package io.spg99.operations.health;

import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.Health.Kind;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nodes that have left the cluster, and have not finished a start since. A node that cannot reach one of the others
 * joins through another, is {@code up} for some seconds, serves nobody, and is removed again.
 */
record ReturningNodes(Set<String> names) {

    static final ReturningNodes NONE = new ReturningNodes(Set.of());

    /** @param ended the nodes whose run has just ended; one that is no longer listed is forgotten */
    ReturningNodes next(List<ClusterNode> nodes, Stream<String> ended) {
        Set<String> listed = nodes.stream().map(ClusterNode::name).collect(Collectors.toSet());
        return new ReturningNodes(
                Stream.concat(names.stream(), ended).filter(listed::contains).collect(Collectors.toUnmodifiableSet()));
    }

    ReturningNodes started(String name) {
        return new ReturningNodes(
                names.stream().filter(other -> !other.equals(name)).collect(Collectors.toUnmodifiableSet()));
    }

    List<Fault> faults(List<ClusterNode> nodes) {
        return nodes.stream()
                .filter(node -> names.contains(node.name()) && Diagnosis.isNeeded(node))
                .map(node -> new Fault(
                        Kind.MEMBER,
                        node.name(),
                        "",
                        "node %s has joined again, but has not finished its start".formatted(node.name()),
                        "if that lasts, read its log, and check that it and all other nodes reach each other in both"
                                + " directions"))
                .toList();
    }
}
