package io.spg99.operations.health;

import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.StoreReport;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a control node knows without the nodes' reports. An address is the {@code host:port} of a member.
 *
 * @param nodes       all nodes, also stopped and lost ones
 * @param members     the UIDs of the current members
 * @param safekeepers the address of each reachable Safekeeper, by its name, such as {@code sk1} or {@code g2-sk1}
 * @param stores      what the Safekeepers have lately said about their data directories
 * @param pageservers the addresses of the reachable Pageservers
 * @param outdated    those of them that get no work, because their release would delete shared layers
 * @param groups      the Safekeeper groups that should be running
 */
public record ClusterView(
        List<ClusterNode> nodes,
        Set<Long> members,
        Map<String, String> safekeepers,
        List<StoreReport> stores,
        Set<String> pageservers,
        Set<String> outdated,
        List<SafekeeperGroup> groups) {

    /** Returns the names of a group's three Safekeepers. */
    static List<String> membersOf(SafekeeperGroup group) {
        return SafekeeperId.ALL.stream().map(id -> group.qualify(id.value())).toList();
    }
}
