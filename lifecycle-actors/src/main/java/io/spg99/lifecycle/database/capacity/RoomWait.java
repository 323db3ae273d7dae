package io.spg99.lifecycle.database.capacity;

import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.replica.ReplicasChild;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.writer.Boot;
import io.spg99.lifecycle.database.writer.Stopping;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides how long a wake waits for memory on its node. It goes on to another node that has some, and is refused after
 * {@code room-timeout}. Neither counts as a failed start.
 */
public final class RoomWait {

    /** @param last the report after which the generation was killed */
    private record Waiting(int generation, Instant since, Optional<GenerationEvent.AwaitsRoom> last, boolean refused) {}

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final ClientDemand demand;
    private final ReplicasChild replicas;
    private final Boot boot;
    private final Stopping stopping;

    private Optional<Waiting> waiting = Optional.empty();

    public RoomWait(
            DatabaseContext actor,
            Computes computes,
            PoolsChild pools,
            ClientDemand demand,
            ReplicasChild replicas,
            Boot boot,
            Stopping stopping) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.demand = demand;
        this.replicas = replicas;
        this.boot = boot;
        this.stopping = stopping;
    }

    public void onAwaitsRoom(Existing database, GenerationEvent.AwaitsRoom event) {
        if (!boot.isStarting()) {
            return;
        }
        boot.onInLine();
        Instant now = actor.now();
        int generation = event.generation();
        Instant since = of(generation).map(Waiting::since).orElse(now);
        boolean late = !now.isBefore(boot.wantedSince().plus(timeout()));
        boolean patient = now.isBefore(since.plus(MemoryLedger.FREEING_TIME)) && !event.tooLarge();
        boolean moves = !patient && !late && computes.claimRoomElsewhere(database, generation, 0);
        boolean refused = !patient && !moves && (late || event.tooLarge());
        boolean leaves = moves || refused;
        waiting = Optional.of(new Waiting(generation, since, Optional.of(event).filter(any -> leaves), refused));
        if (leaves) {
            boot.kill(event.reason());
        }
    }

    /** Returns the next step if the starting writer has ended because this class killed it. */
    public Optional<DatabaseStep.Go> onEnded(Existing database) {
        return of(database.generation())
                .flatMap(ended -> ended.last()
                        .map(last -> ended.refused()
                                ? refuse(database, last)
                                : boot.startAgain(database, "another node has memory for it")));
    }

    private DatabaseStep.Go refuse(Existing database, GenerationEvent.AwaitsRoom last) {
        boot.forget();
        demand.clearInterrupted();
        replicas.end();
        // Health reads a counted refusal as a full cluster. A size that even an empty cluster refuses must not count.
        if (!last.tooLarge()) {
            actor.services().relocation().countRefusal();
        }
        String refusal = "the wake was refused, because " + last.reason();
        return DatabaseStep.go(
                refusal,
                state -> {
                    pools.refuseForLackOfRoom(state, last);
                    stopping.onStopped();
                },
                stopping.generationEnded(database, false, refusal));
    }

    private Optional<Waiting> of(int generation) {
        return waiting.filter(known -> known.generation() == generation);
    }

    private Duration timeout() {
        return actor.context().getSystem().settings().config().getDuration("spg99.compute.room-timeout");
    }
}
