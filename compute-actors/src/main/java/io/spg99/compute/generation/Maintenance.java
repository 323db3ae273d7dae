package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.sql.OverdueMaintenance;
import java.time.Duration;

/** Runs a generation's {@link OverdueMaintenance}, while the database is idle or as a part of its stop. */
final class Maintenance {

    /** How long maintenance may prolong a stop. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(3);

    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);

    private final GenerationContext context;
    private final GenerationServer server;
    private final Changes changes;

    /** Whether the coming stop includes maintenance. */
    private boolean wantedAtStop;

    Maintenance(GenerationContext context, GenerationServer server, Changes changes) {
        this.context = context;
        this.server = server;
        this.changes = changes;
    }

    void startWhileIdle() {
        if (context.canStart(GenerationStep.MAINTAIN)) {
            start(GenerationStep.MAINTAIN, changes.sleepWork()::maintainWhileIdle, OverdueMaintenance.LIMIT);
            context.timers().startTimerWithFixedDelay(Timer.REPORT_MAINTENANCE, REPORT_INTERVAL);
        }
    }

    void report() {
        context.owner().tell(new GenerationEvent.Busy(context.spec().generation()));
    }

    /** The owner lets the database sleep, whether the work is done, was interrupted or has failed. */
    void onEndedWhileIdle() {
        context.timers().cancel(Timer.REPORT_MAINTENANCE);
        if (!context.steps().isRunning(GenerationStep.MAINTAIN_AT_STOP)) {
            context.timers().cancel(Timer.MAINTENANCE_LIMIT);
        }
        if (context.isServing()) {
            context.owner().tell(new GenerationEvent.Maintained(context.spec().generation()));
        }
    }

    void requestAtStop() {
        wantedAtStop = true;
    }

    /** Returns false, and starts nothing, unless maintenance is wanted at this stop. */
    boolean startAtStop() {
        if (!wantedAtStop || server.process().isEmpty()) {
            return false;
        }
        start(GenerationStep.MAINTAIN_AT_STOP, changes.sleepWork()::maintainAtStop, STOP_LIMIT);
        return true;
    }

    /** Ends the work that is running, because a client or a handoff needs the server or the time is up. */
    void interrupt() {
        wantedAtStop = false;
        changes.closeSession();
        context.steps().interrupt(GenerationStep.MAINTAIN);
        context.steps().interrupt(GenerationStep.MAINTAIN_AT_STOP);
    }

    private void start(GenerationStep step, GenerationSteps.Work work, Duration limit) {
        context.steps().run(step, work);
        context.timers().startSingleTimer(Timer.MAINTENANCE_LIMIT, limit);
    }
}
