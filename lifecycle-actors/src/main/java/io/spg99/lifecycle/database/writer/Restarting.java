package io.spg99.lifecycle.database.writer;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database.Restart;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.handoff.MoveRequest;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.usage.SleepMaintenance;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Replaces a writer on request.
 *
 * <pre>
 * transactions finish, new ones wait -> pools WriterGone, writer Stop -> Ended, or {@link Failover#abandon}
 *     -> the standby takes over, or the next generation starts -> answer
 * </pre>
 *
 * The database stays {@code ready} while its writer stops, because {@code StoppingStarted} would end the standby. Nothing
 * of a restart is persisted. Instead a request stays open until a later generation serves or starts, so its sender
 * repeats it if the actor ends before that.
 */
public final class Restarting {

    /** A healthy server has saved its sequences and flushed its WAL long before this, and a hanging one never does. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(3);

    private static final String REASON = "a restart was requested";

    private enum Stage {
        NONE,
        DRAINING,
        STOPPING
    }

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final SleepMaintenance maintenance;
    private final DatabaseStatus status;
    private final Boot boot;
    private final Stopping stopping;
    private final Failover failover;

    private final List<Restart> open = new ArrayList<>();

    /** How far the end of {@link #writer} has come. That end goes on even if no request is open any more. */
    private Stage stage = Stage.NONE;

    private int writer;

    public Restarting(
            DatabaseContext actor,
            Computes computes,
            PoolsChild pools,
            SleepMaintenance maintenance,
            DatabaseStatus status,
            Boot boot,
            Stopping stopping,
            Failover failover) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.maintenance = maintenance;
        this.status = status;
        this.boot = boot;
        this.stopping = stopping;
        this.failover = failover;
    }

    public DatabaseStep.Go onRestart(Restart request) {
        return DatabaseStep.act(() -> {
            // A restart must cure a server whose local files are damaged.
            actor.discardDirectories(request.generation());
            open.add(request);
        });
    }

    /** The stop is the later request, so it wins and the database stays asleep. */
    public void onStopRequested() {
        open.forEach(request -> actor.answer(
                request.replyTo(), new DatabaseReply.Conflict("the database was stopped during its restart")));
        open.clear();
    }

    /** Runs after each step of the actor. */
    public void proceed(Existing database) {
        if (stage != Stage.NONE && !computes.isWriter(writer)) {
            stage = Stage.NONE;
            actor.timers().cancel(DatabaseTimer.RESTART_DRAINED);
            actor.timers().cancel(DatabaseTimer.RESTART_DEADLINE);
        }
        open.removeIf(request -> {
            Optional<DatabaseReply> reply = outcome(database, request);
            reply.ifPresent(decided -> actor.answer(request.replyTo(), decided));
            return reply.isPresent();
        });
        if (open.isEmpty() || stage != Stage.NONE || stopping.isLeaving()) {
            return;
        }
        if (database.isAsleep()) {
            actor.tellSelf(new InternalMessage.Elapsed(DatabaseTimer.RESTART_START));
        } else if (!database.scaleState().pastTheWriter()) {
            drain(database);
        }
    }

    private Optional<DatabaseReply> outcome(Existing database, Restart request) {
        Lifecycle state = database.lifecycle();
        if (state == Lifecycle.DELETING || database.isHidden()) {
            return Optional.of(new DatabaseReply.Conflict("the database is being deleted"));
        }
        if (TimelineFacts.isBeingReplaced(database, actor.services())
                && !TimelineFacts.isInTrial(database, actor.services())) {
            return Optional.of(new DatabaseReply.Conflict(
                    "the database is being restored or moved, which replaces its writer anyway"));
        }
        if (state == Lifecycle.CREATING) {
            return Optional.of(new DatabaseReply.Conflict("the database is still being created"));
        }
        boolean hasNewWriter = state == Lifecycle.BOOTING
                || (state == Lifecycle.READY && database.generation() > request.generation());
        return hasNewWriter && !stopping.isLeaving() ? Optional.of(status.accepted(database)) : Optional.empty();
    }

    private void drain(Existing database) {
        writer = database.generation();
        actor.discardDirectories(writer);
        stage = Stage.DRAINING;
        maintenance.interrupt();
        if (stopping.canDrain(database) && !database.scaleState().frozen()) {
            pools.freeze(database, MoveRequest.LEAVE_DRAIN.plus(STOP_LIMIT));
            actor.timers().start(DatabaseTimer.RESTART_DRAINED, MoveRequest.LEAVE_DRAIN);
        } else {
            onDrained(database);
        }
    }

    /** The running transactions have finished, or their time is up. */
    public void onDrained(Existing database) {
        if (stage != Stage.DRAINING) {
            return;
        }
        stage = Stage.STOPPING;
        actor.timers().cancel(DatabaseTimer.RESTART_DRAINED);
        actor.timers().start(DatabaseTimer.RESTART_DEADLINE, STOP_LIMIT);
        if (isStopping(database)) {
            pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.WRITER_LOST));
            computes.tellWriter(GenerationCommand.Stop.INSTANCE);
        }
    }

    /** Returns false if a stop or a handoff has taken charge of the writer. */
    private boolean isStopping(Existing database) {
        return stage == Stage.STOPPING
                && database.lifecycle() == Lifecycle.READY
                && !database.scaleState().pastTheWriter();
    }

    /** Returns true if the writer has stopped cleanly for the restart. */
    public boolean awaits(Existing database, GenerationEvent.Ended ended) {
        return isStopping(database) && ended.generation() == writer && ended.orderly();
    }

    /**
     * A clean stop is no error, and leaves no doubt about the scheduled jobs.
     *
     * @param asLost handles the end of a ready writer
     */
    public DatabaseStep.Go onEnded(
            Existing database, GenerationEvent.Ended ended, Function<GenerationEvent, DatabaseStep.Go> asLost) {
        avoidBackOff();
        DatabaseStep.Go step = asLost.apply(new GenerationEvent.Ended(writer, true, REASON));
        return step.events().stream().anyMatch(DatabaseEvent.GenerationEnded.class::isInstance)
                ? DatabaseStep.go(REASON, step.then(), stopping.generationEnded(database, true, ended.reason()))
                : step;
    }

    public DatabaseStep.Go onDeadline(Existing database) {
        if (isStopping(database)) {
            avoidBackOff();
            return failover.abandon(
                    database, REASON + ", and the writer did not stop within " + STOP_LIMIT.toSeconds() + " s");
        }
        return stage == Stage.STOPPING && database.lifecycle() == Lifecycle.STOPPING
                ? DatabaseStep.act(computes::killWriter)
                : actor.ignoreStale(DatabaseTimer.RESTART_DEADLINE);
    }

    /** A writer that is restarted soon after its start must not count as an early crash. */
    private void avoidBackOff() {
        computes.clearReady();
    }

    /** Like a start on request, this waits for no back-off, and ends the refusal of clients after a failed wake. */
    public DatabaseStep.Go onStartDue(Existing database) {
        return !open.isEmpty() && database.isAsleep() && !stopping.isLeaving()
                ? boot.start(database, REASON).andThen(state -> pools.tell(PoolsCommand.Admit.INSTANCE))
                : actor.ignoreStale(DatabaseTimer.RESTART_START);
    }
}
