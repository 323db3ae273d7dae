package io.spg99.gateway.lease;

import io.spg99.gateway.GatewayMessage;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A Gateway's report of its read sessions for one database. It is sent every second, and at once when a session finds no
 * replica. The database answers each report, and forgets it after {@link ReplicaRoutes#VALIDITY}.
 *
 * @param connections the read sessions, without those of health checks and exporters
 * @param active      how many of them need a replica to be awake
 * @param waiting     how many of them wait for a replica, or have waited for a free server connection for some time
 * @param busy        the IDs of the replicas on which transactions are running
 */
public record ReplicaDemand(
        String gateway, int connections, int active, int waiting, List<String> busy, ActorRef<ReplicaRoutes> replyTo)
        implements GatewayMessage {

    public ReplicaDemand {
        busy = List.copyOf(busy);
    }
}
