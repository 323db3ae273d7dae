package io.spg99.gateway.lease;

import io.spg99.base.message.MessageBounds;
import io.spg99.gateway.GatewayMessage;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** What a database tells a Gateway; see {@link LeaseCommand}. */
public sealed interface LeaseEvent extends GatewayMessage {

    /**
     * A writer is starting at this location, or is preparing to replace the current one. This gives no right to use it.
     * A Gateway may connect and log in, but must pass nothing between the server and a client before {@link Granted}
     * for the same generation. This event may be lost, and is never withdrawn: a generation that fails is followed by
     * another one, or by {@link Refused}.
     */
    record Coming(int generation, WriterLocation writer) implements LeaseEvent {}

    /**
     * Grants a lease. It is sent again when the Gateway's share changes.
     *
     * @param ttl the lease expires unless the Gateway renews it within this time
     * @param serverConnections how many connections this Gateway may open to the writer
     */
    record Granted(int generation, WriterLocation writer, Duration ttl, int serverConnections) implements LeaseEvent {}

    /**
     * No transaction may begin, and running ones continue.
     *
     * @param freeze larger than that of any earlier freeze of this lease
     * @param limit after this time the Gateway resumes, even without a message
     * @param askedBy receives the reports of the draining; if it is empty, the database does. Messages to a database
     *     that is moving would reach it only on its next node
     * @param allDrained nothing has run on any Gateway since the last freeze, so listeners can take their last
     *     notifications
     */
    record Frozen(
            int generation,
            int freeze,
            Duration limit,
            Optional<ActorRef<LeaseCommand.Draining>> askedBy,
            boolean allDrained)
            implements LeaseEvent {}

    /** Transactions may begin again. This ends the freeze of this number and all earlier ones. */
    record Resumed(int generation, int freeze) implements LeaseEvent {}

    /** Why a writer may not be used any longer. */
    enum Reason {
        /** The compute died or was lost; a new generation follows. */
        WRITER_LOST,
        /** The writer was stopped on request. The next Acquire wakes the database again. */
        STOPPED,
        /** The database is deleted, or its owner has terminated its sessions. All sessions end. */
        DELETED
    }

    record Revoked(int generation, Reason reason) implements LeaseEvent {}

    /**
     * There will be no writer, for example because the database is deleted or in error. The client gets the three
     * fields unchanged.
     */
    record Refused(String sqlState, String message, String hint) implements LeaseEvent {
        public Refused {
            message = MessageBounds.text(message);
            hint = MessageBounds.text(hint);
        }
    }
}
