package io.spg99.lifecycle.database.usage;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import java.time.Duration;
import java.util.Optional;

/**
 * Has the writer vacuum and analyze overdue tables before the database sleeps. An idle database stays {@code ready}
 * meanwhile, so a client that returns needs no wake. That client also ends the work.
 */
public final class SleepMaintenance {

    /** A writer that is at work reports every few seconds. */
    private static final Duration SILENCE_LIMIT = Duration.ofSeconds(10);

    /** @param idleTimeout the timeout that had passed when the work began */
    private record Run(int generation, Duration idleTimeout) {}

    private final DatabaseContext actor;
    private final Computes computes;

    /** Present while the database waits for its writer's maintenance in order to sleep. */
    private Optional<Run> run = Optional.empty();

    /** Whether the current stop may still be doing maintenance. */
    private boolean atStop;

    public SleepMaintenance(DatabaseContext actor, Computes computes) {
        this.actor = actor;
        this.computes = computes;
    }

    public void start(Existing database) {
        run = Optional.of(
                new Run(database.generation(), database.spec().tunables().idleTimeout()));
        computes.tellWriter(GenerationCommand.Maintain.INSTANCE);
        keepWaiting();
    }

    public boolean isRunning(Existing database) {
        return run.filter(current -> current.generation() == database.generation())
                .isPresent();
    }

    public void keepWaiting() {
        actor.timers().start(DatabaseTimer.MAINTENANCE_SILENCE, SILENCE_LIMIT);
    }

    /** Stops waiting, and returns whether the reason to sleep still holds. */
    public boolean finish(Existing database) {
        Run expected = new Run(database.generation(), database.spec().tunables().idleTimeout());
        boolean stillIdle = run.filter(expected::equals).isPresent();
        forget();
        return stillIdle;
    }

    /**
     * Some databases are always stopped on request and never become idle. And a server connection reports its last
     * changes only when the stop ends it. Call this before the writer gets Stop.
     */
    public void includeInStop() {
        atStop = true;
        computes.tellWriter(GenerationCommand.MaintainAtStop.INSTANCE);
    }

    /** A client needs the database. */
    public void interrupt() {
        if (run.isPresent() || atStop) {
            computes.tellWriter(GenerationCommand.EndMaintenance.INSTANCE);
            forget();
        }
    }

    public void forget() {
        run = Optional.empty();
        atStop = false;
        actor.timers().cancel(DatabaseTimer.MAINTENANCE_SILENCE);
    }
}
