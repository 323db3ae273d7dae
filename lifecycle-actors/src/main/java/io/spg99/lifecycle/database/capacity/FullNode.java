package io.spg99.lifecycle.database.capacity;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database.Move;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.Idle;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.MoveKind;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.handoff.Moving;
import io.spg99.lifecycle.database.replica.ReplicasChild;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.writer.Stopping;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Answers a writer's node that is full or short of CPU time: an idle database sleeps early, and a busy one moves if
 * another node has room.
 */
public final class FullNode {

    /** The pools answer at once. A later report of theirs is that of the idle timeout. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

    private record Told(int generation, Optional<Instant> lastUsed) {}

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final ClientDemand demand;
    private final ReplicasChild replicas;
    private final Stopping stopping;
    private final Moving moving;

    private Optional<Told> told = Optional.empty();
    private Instant sleepWanted = Instant.MIN;

    /** The writer that is being moved for lack of memory; 0 if there is none. */
    private int moved;

    /** When the current writer first reported its load. */
    private Instant servingSince = Instant.MIN;

    public FullNode(
            DatabaseContext actor,
            Computes computes,
            PoolsChild pools,
            ClientDemand demand,
            ReplicasChild replicas,
            Stopping stopping,
            Moving moving) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.demand = demand;
        this.replicas = replicas;
        this.stopping = stopping;
        this.moving = moving;
    }

    /** Tells the writer's node when the database was last used, if that has changed. */
    public void reportUse(Existing database) {
        currentUse(database).filter(now -> !told.equals(Optional.of(now))).ifPresent(this::tell);
    }

    private Optional<Told> currentUse(Existing database) {
        int generation = database.generation();
        if (database.lifecycle() != Lifecycle.READY
                || !actor.services().relocation().countsMemory(actor.id(), generation)) {
            return Optional.empty();
        }
        if (told.filter(last -> last.generation() == generation).isEmpty()) {
            servingSince = actor.now();
        }
        boolean staysAwake =
                database.spec().tunables().idleTimeout().isZero() || demand.isSubscribed() || demand.hasJobs();
        // The client that has woken the database may have asked long before it could begin.
        Instant used = demand.lastUsed().filter(servingSince::isBefore).orElse(servingSince);
        return Optional.of(new Told(generation, staysAwake ? Optional.empty() : Optional.of(used)));
    }

    private void tell(Told use) {
        told = Optional.of(use);
        computes.tellWriter(new GenerationCommand.LastUsed(use.lastUsed()));
    }

    /** Only the pools know whether a client is busy at this moment. */
    public void onSleepWanted() {
        sleepWanted = actor.now();
        replicas.retireUnused();
        pools.tell(PoolsCommand.ReportIfIdle.INSTANCE);
    }

    /**
     * The node assumes that a writer which has not stopped is in use, so it must be told the time of the last use
     * again.
     */
    public void onReplicasEnded(Existing database) {
        currentUse(database).ifPresent(this::tell);
    }

    public DatabaseStep.Go onIdle(Existing database, Idle idle) {
        return sleepWanted.isAfter(actor.now().minus(ANSWER_LIMIT))
                ? stopping.stopEarly(database, idle)
                : stopping.onIdle(database, idle);
    }

    public void onMoveWanted(Existing database, GenerationEvent.MoveWanted wanted) {
        wanted.target()
                .ifPresentOrElse(
                        target -> moving.onCpuShortage(database, target, wanted.bytes()),
                        () -> onOutgrown(database, wanted));
    }

    /** A handoff does not end transactions. The move waits for the cooldown, so that no writer goes back and forth. */
    private void onOutgrown(Existing database, GenerationEvent.MoveWanted wanted) {
        int generation = wanted.generation();
        if (database.scaleState() == ScaleState.STEADY) {
            moved = computes.claimRoomElsewhere(database, generation, wanted.bytes()) ? generation : 0;
            if (moved == generation) {
                actor.log()
                        .info(
                                "the servers of its node have outgrown the node's memory, so generation={} moves",
                                generation);
            }
        }
        if (moved == generation) {
            Move move = new Move(
                    MoveKind.GENERATION,
                    generation,
                    false,
                    actor.context().getSystem().ignoreRef());
            moving.onMove(database, move);
        }
    }
}
