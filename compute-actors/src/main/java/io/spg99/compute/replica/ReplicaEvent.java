package io.spg99.compute.replica;

import io.spg99.base.message.MessageBounds;
import io.spg99.compute.ComputeMessage;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.log.LogLine;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WriterAddress;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/** What a {@link Replica} reports to its owner, which may be on another node. */
public sealed interface ReplicaEvent extends ComputeMessage {

    String id();

    /**
     * The first event. The replica is starting, and takes commands.
     *
     * @param awaitsTransaction it keeps up with the WAL, but admits no session until a transaction with more than 64
     *     subtransactions has ended. It repeats this event every second meanwhile.
     */
    record Begun(String id, ActorRef<Replica.Command> replica, boolean awaitsTransaction) implements ReplicaEvent {}

    /**
     * The server has answered a query. The first report comes when it has all commits from before its start.
     *
     * @param heldBack why its node lets it use less than it wants
     */
    record Replayed(String id, WriterAddress address, Lsn received, Lsn replayed, Optional<String> heldBack)
            implements ReplicaEvent {

        public Replayed {
            heldBack = heldBack.map(reason -> MessageBounds.text(reason, GenerationEvent.Load.HELD_BACK_BYTES));
        }
    }

    /** The replica's node is full. This comes only after a {@link Replica.Renew} that had a time of last use. */
    record SleepWanted(String id) implements ReplicaEvent {}

    /** Lines for the tenant's log. */
    record Logged(String id, List<LogLine> lines) implements ReplicaEvent {

        public Logged {
            lines = List.copyOf(lines);
        }
    }

    /**
     * The replica has ended by itself.
     *
     * @param lacksRoom its node had no memory for it
     */
    record Failed(String id, String reason, boolean lacksRoom) implements ReplicaEvent {

        public Failed {
            reason = MessageBounds.text(reason);
        }
    }
}
