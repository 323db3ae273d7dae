package io.spg99.control.cluster;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.control.operation.InstalledBuilds;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Port: the nodes of this platform, as this node sees them. It is asked at each request, and must not block. */
@FunctionalInterface
public interface ClusterNodes {

    /** Returns every node that has joined and was not removed, also if it is stopped or lost. It needs no catalog. */
    List<ClusterNode> all();

    /** Returns the {@code host:port} of each Gateway among {@link #all}, whatever its state. */
    default List<String> gateways() {
        return List.of();
    }

    /** Returns the {@code host:port} of each member, reachable or not, whose program does not know this format. */
    default List<String> membersWithout(StoredFormat format) {
        return List.of();
    }

    /** Completes when the change is stored. A drain goes on after that, and {@link #all} shows its progress. */
    default CompletionStage<Outcome> change(String name, Change change) {
        return completedStage(new Refused("the nodes of this platform cannot be changed"));
    }

    /** What an operator can do to a node. */
    enum Change {
        DRAIN,
        UNDRAIN,
        REMOVE
    }

    sealed interface Outcome {}

    /**
     * @param node     as it is listed now, or as it was listed before its removal
     * @param warnings what a removal leaves for the operator to do
     */
    record Changed(
            @JsonUnwrapped ClusterNode node,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> warnings) implements Outcome {

        public Changed {
            warnings = List.copyOf(warnings);
        }
    }

    record NoSuchNode() implements Outcome {}

    /** @param reason the cause, and what to do */
    record Refused(String reason) implements Outcome {}

    /** The same request may succeed later. */
    record Failed(String reason) implements Outcome {}

    /** Returns an item for each node that uses object storage and answers in time. */
    default CompletionStage<List<NodeStorage>> storage() {
        return completedStage(List.of());
    }

    /** Asks each compute node and Pageserver. One that does not answer in time is left out. */
    default CompletionStage<InstalledBuilds> builds() {
        return completedStage(new InstalledBuilds(List.of()));
    }

    /** Returns an item for each compute node that reports its disk in time. */
    default CompletionStage<List<ComputeDisk>> computeDisks() {
        return completedStage(List.of());
    }

    /**
     * A node's totals since it started. The cache is its Pageserver's. The reads are those of its computes, by where
     * the answer came from. The requests are all that the node sent to object storage.
     */
    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record NodeStorage(
            String name,
            long cacheHits,
            long cacheMisses,
            long cacheBytes,
            long cacheLimitBytes,
            long pageserverReads,
            double pageserverReadSeconds,
            long bucketReads,
            double bucketReadSeconds,
            long bucketRequests) {}

    /**
     * @param name    as in {@code worker_id} of databases; its host if it is not known
     * @param address {@code host:port} at which other nodes reach it
     * @param version of its program
     * @param state   {@code joining}, {@code up}, {@code draining}, {@code drained}, {@code leaving}, {@code stopped}
     *     (it left cleanly), {@code unreachable} or {@code down} (it was lost)
     * @param since   when that state began
     * @param drained whether an operator has drained it; this lasts over restarts
     * @param databases how many are awake on it; null if it is no running compute node, or does not report them
     * @param zone    null if it has none
     * @param drainObstacle why a node that is {@code draining} cannot finish, and what to do; otherwise null
     * @param room    null if it is no running compute node, or does not report its size
     */
    record ClusterNode(
            String name,
            String address,
            List<String> roles,
            String version,
            String state,
            Instant since,
            boolean drained,
            @Nullable Integer databases,
            @Nullable String zone,

            @JsonProperty("drain_obstacle") @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            String drainObstacle,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            NodeRoom room,

            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable
            NodeCpu cpu) {

        public ClusterNode {
            roles = List.copyOf(roles);
        }

        /** Adds what only the running node itself reports. */
        public ClusterNode withReport(@Nullable String obstacle, @Nullable NodeRoom memory, @Nullable NodeCpu load) {
            return new ClusterNode(
                    name, address, roles, version, state, since, drained, databases, zone, obstacle, memory, load);
        }
    }
}
