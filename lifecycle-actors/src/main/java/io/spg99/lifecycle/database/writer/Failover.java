package io.spg99.lifecycle.database.writer;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.DemandInspected;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.handoff.Takeover;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.usage.ClientDemand;
import java.time.Duration;
import java.util.Optional;

/**
 * Handles a writer that ends although it was not stopped: a start that fails, a serving writer that is lost, and a
 * handoff that loses both computes. A standby takes over through {@link Takeover}. Otherwise {@link Waking} starts the
 * replacement.
 */
public final class Failover {

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final ClientDemand demand;
    private final Handoff handoff;
    private final Takeover takeover;
    private final Boot boot;
    private final Stopping stopping;

    /** The number of writers in a row that were lost soon after they became ready. */
    private int shortLivedWriters;

    private int lastLostGeneration;

    public Failover(
            DatabaseContext actor,
            Computes computes,
            PoolsChild pools,
            ClientDemand demand,
            Handoff handoff,
            Takeover takeover,
            Boot boot,
            Stopping stopping) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.demand = demand;
        this.handoff = handoff;
        this.takeover = takeover;
        this.boot = boot;
        this.stopping = stopping;
    }

    /** Tries again after a back-off, unless a stop was waiting for this start or too many attempts have failed. */
    public DatabaseStep.Go onEndedWhileBooting(Existing database, GenerationEvent.Ended ended) {
        return stopping.cancelBootIfDeferred(database)
                .or(() -> boot.startColdAfter(database, ended))
                .orElseGet(() -> boot.failed(database, ended.reason(), state -> enterError(state, ended.lacksBuild())));
    }

    private void enterError(Existing database, boolean lacksBuild) {
        pools.refuseAfterFailedWake(database, lacksBuild);
        actor.timers().start(DatabaseTimer.ERROR_PAUSE, actor.timings().errorPause());
        stopping.onStopped();
    }

    /** The writer is lost, unless a handoff has told it to end. */
    public DatabaseStep.Go onEndedWhileReady(Existing database, GenerationEvent.Ended ended) {
        return switch (database.scaleState()) {
            case STOPPING_OLD -> resolve(database, handoff.onWriterEnded(database));
            case STARTING_NEW, TAKING_OVER -> actor.ignoreStale(ended);
            case STEADY, PREPARING, FREEZING, DRAINING, SWITCHING, COOLDOWN, FAILED ->
                replace(database, computes.killReason().orElse(ended.reason()));
        };
    }

    /**
     * Gives up a ready writer that is still running. The standby takes over, or the next generation starts if anybody
     * uses the database. Neither waits for the writer's end, because the next promises fence it.
     */
    public DatabaseStep.Go abandon(Existing database, String reason) {
        return database.lifecycle() == Lifecycle.READY && !database.scaleState().pastTheWriter()
                ? DatabaseStep.act(() -> computes.abandonReadyWriter(reason))
                : DatabaseStep.NOTHING;
    }

    private DatabaseStep.Go replace(Existing database, String reason) {
        return takeover.hasStandby() && !stopping.isLeaving()
                ? resolve(database, takeover.begin(database, reason))
                : writerLost(database, reason);
    }

    /** Turns a step of a handoff into one that the actor can perform. {@link DatabaseStep.Lost} becomes a lost writer. */
    public DatabaseStep.Go resolve(Existing database, DatabaseStep step) {
        if (database.lifecycle() != Lifecycle.READY) {
            return actor.ignoreStale(step);
        }
        return switch (step) {
            case DatabaseStep.Lost lost -> {
                computes.abandonWriter();
                yield writerLost(database, handoff.onLost(lost));
            }
            case DatabaseStep.Go go -> go;
        };
    }

    /** Asks the pools for their leases before it revokes them. If there are any, the next generation starts at once. */
    private DatabaseStep.Go writerLost(Existing database, String reason) {
        shortLivedWriters = computes.becameReadyWithin(actor.timings().shortLife()) ? shortLivedWriters + 1 : 0;
        demand.markInterrupted();
        handoff.cancel();
        return DatabaseStep.go(
                "writer lost: " + reason,
                state -> {
                    lastLostGeneration = state.generation();
                    pools.inspectActivity(activity -> new DemandInspected(database.generation(), activity));
                    pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
                    stopping.onStopped();
                },
                stopping.generationEnded(database, false, reason));
    }

    /** Returns how long the next wake must wait, if the last writer was lost soon after its start. */
    Optional<Duration> backOff(Existing database) {
        if (database.generation() != lastLostGeneration) {
            shortLivedWriters = 0;
        }
        return shortLivedWriters > 0 ? Optional.of(actor.timings().backOff(shortLivedWriters)) : Optional.empty();
    }
}
