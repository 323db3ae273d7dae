package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HandoffTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The messages that a Database actor gets from its timers, its children and its own parts. They never leave the node.
 * This file is beside {@link Database.Command} because Java keeps a sealed hierarchy in one package.
 */
public sealed interface InternalMessage extends Database.Command {

    /** The journal has been read. The actor now cleans up after its previous incarnation. */
    enum Recovered implements InternalMessage {
        INSTANCE
    }

    /** A client wants a writer, or a deferred wake is due. */
    enum Wake implements InternalMessage {
        INSTANCE
    }

    record Idle(int generation) implements InternalMessage {}

    /**
     * The pools have answered the freeze that precedes a sleep.
     *
     * @param since   when the freeze was asked for
     * @param reason  why the database sleeps, for the log
     * @param drained whether all Gateways have said that no transaction runs
     */
    record FrozenForSleep(int generation, Instant since, String reason, boolean drained) implements InternalMessage {}

    /** @param clients the number of clients that wait for a server connection */
    record Queue(int clients) implements InternalMessage {}

    record FromGeneration(GenerationEvent event) implements InternalMessage {}

    record FromQuorum(QuorumEvent event) implements InternalMessage {}

    record FromPageserver(PageserverReply reply) implements InternalMessage {}

    record FromHistory(HistoryEvent event) implements InternalMessage {}

    record FromFreeze(FreezeEvent event) implements InternalMessage {}

    /** A handoff or a deferred stop may have a step to take. */
    enum Proceed implements InternalMessage {
        INSTANCE
    }

    record HandoffElapsed(HandoffTimer timer) implements InternalMessage {}

    record GenerationTerminated(int generation) implements InternalMessage {}

    record PoolsTerminated(ActorRef<PoolsCommand> dead) implements InternalMessage {}

    record ReplicasTerminated(ActorRef<?> dead) implements InternalMessage {}

    /**
     * @param lag         the largest lag; empty if no replica is running
     * @param connections the number of read sessions
     * @param trouble     why replicas keep failing
     * @param heldBack    why one of them gets less than it wants
     */
    record ReplicaStatus(
            ActorRef<?> from,
            int running,
            Optional<Duration> lag,
            int connections,
            Optional<String> trouble,
            Optional<String> heldBack)
            implements InternalMessage {}

    record QuorumTerminated(ActorRef<QuorumCommand> dead) implements InternalMessage {}

    /** The answer to request number {@code request}, or the failure to get one in time. */
    record Answered<T>(long request, Outcome<T> outcome) implements InternalMessage {}

    record Projected(Outcome<Done> outcome) implements InternalMessage {}

    record Inspected(ActorRef<DatabaseReply> replyTo, Optional<PoolsEvent.Activity> activity, Optional<Lsn> end)
            implements InternalMessage {}

    record DeleteInspected(Database.Delete request, Optional<PoolsEvent.Activity> activity)
            implements InternalMessage {}

    /** The pools' activity just after {@code generation} was lost, or while the quorum was unreachable. */
    record DemandInspected(int generation, Optional<PoolsEvent.Activity> activity) implements InternalMessage {}

    record PassivationInspected(Optional<PoolsEvent.Activity> activity) implements InternalMessage {}

    record Elapsed(DatabaseTimer timer) implements InternalMessage {}
}
