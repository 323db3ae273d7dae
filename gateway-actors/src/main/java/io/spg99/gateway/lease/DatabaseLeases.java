package io.spg99.gateway.lease;

import io.spg99.gateway.client.ClientOrigin;

/** Port: how a Gateway reaches a database. Fire and forget; answers come to the command's {@code replyTo}. */
@FunctionalInterface
public interface DatabaseLeases {
    void tell(String databaseId, LeaseCommand command);

    /** Names a client that waits, just before the request that may wake the database. This call wakes nothing. */
    default void nameWaiting(String databaseId, ClientOrigin client) {}

    /** Reports read sessions. The default is for databases that have no replicas. */
    default void demand(String databaseId, ReplicaDemand demand) {
        demand.replyTo().tell(ReplicaRoutes.NONE);
    }

    /** The writer as it is reached from here: another machine has its own files at the same path as a socket of ours. */
    default WriterLocation seen(WriterLocation writer) {
        return writer;
    }
}
