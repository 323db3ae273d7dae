package io.spg99.gateway.lease;

import io.spg99.gateway.client.ClientOrigin;

/** Port: sends a Gateway's commands to a database, without waiting. Answers go to the command's {@code replyTo}. */
@FunctionalInterface
public interface DatabaseLeases {
    void tell(String databaseId, LeaseCommand command);

    /** Names a client that waits, just before the request that may wake the database. This call wakes nothing. */
    default void nameWaiting(String databaseId, ClientOrigin client) {}

    /** Reports read sessions. The default is for databases that have no replicas. */
    default void demand(String databaseId, ReplicaDemand demand) {
        demand.replyTo().tell(ReplicaRoutes.NONE);
    }

    /**
     * Returns the writer's location as seen from here. The socket of a writer on another machine is left out, because
     * this machine may have its own file at that path.
     */
    default WriterLocation seen(WriterLocation writer) {
        return writer;
    }
}
