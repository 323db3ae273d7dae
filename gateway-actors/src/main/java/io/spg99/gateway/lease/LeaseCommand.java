package io.spg99.gateway.lease;

import io.spg99.gateway.GatewayMessage;
import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What a Gateway asks of a database.
 *
 * <pre>
 * Acquire (wakes the database)  -> Coming, when one starts (perhaps) ; Granted, when there is a writer | Refused
 * Renew, every third of the ttl -> nothing | Revoked
 * Release                       -> nothing
 * Unanswered                    -> nothing, or Revoked: a writer that answers nobody is replaced
 *                                  Revoked, at any time: the writer is gone, close its sessions
 *                                  Frozen, at any time     -> Draining, at once and at every change, until Resumed,
 *                                                             the limit, or another generation
 * </pre>
 *
 * A lease belongs to one Gateway and one generation. A Gateway that wants the next generation acquires again.
 */
public sealed interface LeaseCommand extends GatewayMessage {

    /** The name of the sending Gateway. It is unique in the cluster, and changes with each start. */
    String gateway();

    /**
     * @param onlyIfAwake whether a sleeping database refuses the request instead of waking
     * @param since when the first client began to wait, if that is known; databases start in this order
     */
    record Acquire(String gateway, boolean onlyIfAwake, Optional<Instant> since, ActorRef<LeaseEvent> replyTo)
            implements LeaseCommand {}

    /**
     * Renews the lease. A database that has forgotten it creates it again, if the generation is still its writer.
     *
     * @param connections client connections that count as activity (not those of metrics exporters and health checks)
     * @param waiting clients that have waited for a server connection for longer than it takes to open one
     * @param idle how many of the connections ask for nothing and hold nothing: they do not keep the database awake
     * @param replyTo told {@link LeaseEvent.Revoked} if the generation is not the writer any longer
     */
    record Renew(String gateway, int generation, int connections, int waiting, int idle, ActorRef<LeaseEvent> replyTo)
            implements LeaseCommand {}

    /**
     * Reports during a freeze what still uses the writer.
     *
     * @param freeze number of the freeze
     * @param running the number of running transactions
     * @param pinned sessions that hold something that only their server connection has
     * @param listens whether a listener waits for the message that all Gateways have drained; false from release 0.6.0
     */
    record Draining(String gateway, int generation, int freeze, int running, int pinned, boolean listens)
            implements LeaseCommand {}

    /**
     * The Gateway could not connect to the leased writer. The database should check whether that writer still answers.
     */
    record Unanswered(String gateway) implements LeaseCommand {}

    /**
     * Returns a lease. With {@link #ANY_GENERATION}, it returns any lease, and also withdraws an Acquire that has no
     * answer yet.
     */
    record Release(String gateway, int generation) implements LeaseCommand {
        public static final int ANY_GENERATION = 0;
    }
}
