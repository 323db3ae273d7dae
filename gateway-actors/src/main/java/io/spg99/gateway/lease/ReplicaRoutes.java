package io.spg99.gateway.lease;

import io.spg99.gateway.GatewayMessage;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The replicas of a database, in answer to a {@link ReplicaDemand} and at each change. Each list replaces the one before.
 * A Gateway closes its connections to a replica that is not listed.
 *
 * @param starting a replica will be usable soon, so sessions wait for it instead of using the writer
 */
public record ReplicaRoutes(List<Replica> replicas, boolean starting) implements GatewayMessage {

    /** A Gateway begins no transaction on a replica after this time without a new list. */
    public static final Duration VALIDITY = Duration.ofSeconds(5);

    /** Sends all read sessions to the writer. */
    public static final ReplicaRoutes NONE = new ReplicaRoutes(List.of(), false);

    /**
     * @param id                identifies one run of PostgreSQL, and is never used again
     * @param serverConnections how many connections this Gateway may open to it
     * @param usable            whether new transactions may begin there; running ones go on in any case
     */
    public record Replica(String id, WriterLocation location, int serverConnections, boolean usable) {}

    public ReplicaRoutes {
        replicas = List.copyOf(replicas);
    }

    ReplicaRoutes withLocations(UnaryOperator<WriterLocation> change) {
        return new ReplicaRoutes(
                replicas.stream()
                        .map(replica -> new Replica(
                                replica.id(),
                                change.apply(replica.location()),
                                replica.serverConnections(),
                                replica.usable()))
                        .toList(),
                starting);
    }
}
