package io.spg99.control.cluster;

import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The memory for PostgreSQL servers on all compute nodes that take databases.
 *
 * @param computeNodes how many take databases
 * @param unmeasuredNodes how many of them report no size, and so are missing in the sums
 * @param largestNode  null unless {@code survivesLargestNode} is yes or no
 * @param missingBytes what the other nodes lack for the databases of the largest node; 0 unless the answer is no
 */
@JsonNaming(SnakeCaseStrategy.class)
public record ClusterRoom(
        int computeNodes,
        int unmeasuredNodes,
        long sizeBytes,
        long leftBytes,
        int waitingWakes,
        Survival survivesLargestNode,
        @Nullable String largestNode,
        long missingBytes) {

    /** Whether the databases that are not idle would fit on the other nodes if the largest one were lost. */
    public enum Survival {
        YES,
        NO,
        SINGLE_NODE,
        /** A node reports no size, or no node takes databases. */
        UNKNOWN;

        @JsonValue
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private record Measured(String name, NodeRoom room) {}

    /** Returns empty if no node reports its size. */
    public static Optional<ClusterRoom> of(List<ClusterNode> nodes) {
        List<Measured> all = nodes.stream()
                .flatMap(node -> Stream.ofNullable(node.room()).map(room -> new Measured(node.name(), room)))
                .toList();
        if (all.isEmpty()) {
            return Optional.empty();
        }
        List<Measured> open =
                all.stream().filter(node -> node.room().takesDatabases()).toList();
        int unmeasured = (int) nodes.stream().filter(ClusterRoom::isUnmeasured).count();
        int count = open.size() + unmeasured;
        Optional<Measured> largest = count > 1 && unmeasured == 0 ? largest(open) : Optional.empty();
        long missing = largest.map(lost -> missingWithout(lost, all)).orElse(0L);
        Survival survival;
        if (largest.isPresent()) {
            survival = missing == 0 ? Survival.YES : Survival.NO;
        } else {
            survival = count == 1 ? Survival.SINGLE_NODE : Survival.UNKNOWN;
        }
        return Optional.of(new ClusterRoom(
                count,
                unmeasured,
                sum(open, NodeRoom::sizeBytes),
                sum(open, NodeRoom::leftBytes),
                (int) sum(all, NodeRoom::waitingWakes),
                survival,
                largest.map(Measured::name).orElse(null),
                missing));
    }

    /** Returns true for a compute node that reports no size, because it is still starting. */
    private static boolean isUnmeasured(ClusterNode node) {
        return node.room() == null
                && node.roles().contains("compute")
                && node.state().equals("up");
    }

    private static Optional<Measured> largest(List<Measured> nodes) {
        return nodes.stream()
                .max(Comparator.comparing(
                        Measured::room,
                        Comparator.comparingLong(NodeRoom::sizeBytes).thenComparingLong(NodeRoom::busyBytes)));
    }

    /** The databases of a node that takes no more, as in a drain, will also need room on the remaining nodes. */
    private static long missingWithout(Measured lost, List<Measured> all) {
        long missing = 0;
        for (Measured node : all) {
            NodeRoom room = node.room();
            missing += room.takesDatabases() && !node.equals(lost) ? -room.leftBytes() : room.busyBytes();
        }
        return Math.max(0, missing);
    }

    private static long sum(List<Measured> nodes, ToLongFunction<NodeRoom> figure) {
        return nodes.stream().map(Measured::room).mapToLong(figure).sum();
    }
}
