package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Port: the nodes of this platform, as the one that is asked sees them. Asked at each request; must not block. */
@FunctionalInterface
public interface ClusterNodes {

    List<ClusterNode> all();

    /** One item for each node that uses object storage and answers in time. */
    default CompletionStage<List<NodeStorage>> storage() {
        return CompletableFuture.completedStage(List.of());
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
     * @param state   {@code joining}, {@code up}, {@code leaving}, {@code unreachable} or {@code down}
     */
    record ClusterNode(String name, String address, List<String> roles, String version, String state) {
        public ClusterNode {
            roles = List.copyOf(roles);
        }
    }
}
