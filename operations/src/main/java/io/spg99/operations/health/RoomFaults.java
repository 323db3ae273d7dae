package io.spg99.operations.health;

import io.spg99.compute.cpu.CpuLoad;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import io.spg99.control.cluster.ClusterRoom;
import io.spg99.control.cluster.Health.Kind;
import io.spg99.control.cluster.NodeCpu;
import io.spg99.control.cluster.NodeRoom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds that the compute nodes lack memory or CPU time. A starting server is charged more than it will use, so the room changes
 * quickly during a burst of wakes. A fault therefore begins late and ends late. The class is immutable.
 *
 * @param refusals the latest count of refused wakes, by the name of the node
 */
record RoomFaults(Map<Kind, Cause> causes, Map<String, Long> refusals) {

    static final RoomFaults NONE = new RoomFaults(Map.of(), Map.of());

    /** A cause must last this long without a break. A refused wake counts at once, because a client got an error. */
    static final Duration BEGINS_AFTER = Duration.ofSeconds(30);

    /** A bulk load keeps a node busy for minutes, and is no reason to add one. */
    static final Duration SHORTAGE_BEGINS_AFTER = Duration.ofMinutes(5);

    /** A fault ends when its cause has been absent for this long. */
    static final Duration ENDS_AFTER = Duration.ofMinutes(1);

    /** The cluster is nearly full when less than this part of its size is left. */
    private static final double NEARLY_FULL = 0.1;

    private static final String FIX =
            "add a compute node or memory, or shorten idle timeouts; 'spg99 nodes' shows the room of each node,"
                    + " and 'spg99 top --sort memory' the databases that use most";

    private static final Fault SHORTAGE = new Fault(
            Kind.CPU_SHORTAGE,
            null,
            "",
            "databases are short of CPU time, and no compute node has any left",
            "add a compute node or CPUs; 'spg99 nodes' shows the load of each node, and 'spg99 top' the databases that"
                    + " use most");

    /** @param fault as it was at {@code last} */
    private record Cause(Fault fault, Instant first, Instant last, boolean counts) {}

    RoomFaults next(List<ClusterNode> nodes, Instant now) {
        Map<String, Long> counted = new HashMap<>();
        for (ClusterNode node : nodes) {
            NodeRoom room = node.room();
            if (room != null) {
                counted.put(node.name(), room.refusedWakes());
            }
        }
        // A node's first count is ignored, because its refusals may be of any age.
        boolean refused = counted.entrySet().stream()
                .anyMatch(count -> count.getValue() > refusals.getOrDefault(count.getKey(), Long.MAX_VALUE));
        Map<Kind, Cause> next = new EnumMap<>(Kind.class);
        causes.forEach((kind, cause) -> {
            if (cause.counts() && now.isBefore(cause.last().plus(ENDS_AFTER))) {
                next.put(kind, cause);
            }
        });
        List<Fault> found = new ArrayList<>();
        ClusterRoom.of(nodes).ifPresent(room -> found.addAll(find(room, refused)));
        if (lacksCpuTime(nodes)) {
            found.add(SHORTAGE);
        }
        for (Fault fault : found) {
            Cause known = causes.get(fault.kind());
            Instant first = known == null ? now : known.first();
            boolean counts = (known != null && known.counts())
                    || (refused && fault.kind() == Kind.CLUSTER_FULL)
                    || !now.isBefore(
                            first.plus(fault.kind() == Kind.CPU_SHORTAGE ? SHORTAGE_BEGINS_AFTER : BEGINS_AFTER));
            next.put(fault.kind(), new Cause(fault, first, now, counts));
        }
        return new RoomFaults(next, counted);
    }

    /** A cluster that is full is not also reported as nearly full. */
    List<Fault> faults() {
        List<Fault> faults =
                causes.values().stream().filter(Cause::counts).map(Cause::fault).toList();
        boolean full = faults.stream().anyMatch(fault -> fault.kind() == Kind.CLUSTER_FULL);
        return faults.stream()
                .filter(fault -> !full || fault.kind() != Kind.CLUSTER_NEARLY_FULL)
                .toList();
    }

    /** A node that reports no load may have CPU time. */
    private static boolean lacksCpuTime(List<ClusterNode> nodes) {
        List<Optional<NodeCpu>> open = nodes.stream()
                .filter(node -> node.room() != null && node.room().takesDatabases())
                .map(node -> Optional.ofNullable(node.cpu()))
                .toList();
        return open.stream().flatMap(Optional::stream).anyMatch(NodeCpu::shortage)
                && open.stream().allMatch(cpu -> cpu.map(NodeCpu::load).orElse(0.0) >= CpuLoad.ROOMY);
    }

    private static List<Fault> find(ClusterRoom room, boolean refused) {
        List<Fault> faults = new ArrayList<>();
        if (refused || room.waitingWakes() > 0) {
            faults.add(fault(Kind.CLUSTER_FULL, "the cluster is full, so wakes wait for memory or are refused"));
        }
        if (room.unmeasuredNodes() == 0 && room.leftBytes() < room.sizeBytes() * NEARLY_FULL) {
            faults.add(fault(
                    Kind.CLUSTER_NEARLY_FULL,
                    "the cluster is nearly full: %s of %s are left for further databases"
                            .formatted(Disks.size(room.leftBytes()), Disks.size(room.sizeBytes()))));
        }
        if (room.survivesLargestNode() == ClusterRoom.Survival.NO) {
            faults.add(fault(
                    Kind.NO_ROOM_FOR_FAILOVER,
                    "if %s were lost, the other compute nodes would lack %s for its databases"
                            .formatted(room.largestNode(), Disks.size(room.missingBytes()))));
        }
        return faults;
    }

    /** It names no node, so it stays the same problem when another node becomes the largest. */
    private static Fault fault(Kind kind, String message) {
        return new Fault(kind, null, "", message, FIX);
    }
}
