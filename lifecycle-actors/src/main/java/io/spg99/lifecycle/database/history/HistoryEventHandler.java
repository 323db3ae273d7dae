package io.spg99.lifecycle.database.history;

import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.writer.Stopping;
import java.util.Optional;

/**
 * Passes the messages about a database's history to the parts that they concern. After each of them, and after every
 * persisted event, it lets those parts take their next step.
 */
public final class HistoryEventHandler {

    private final DatabaseContext actor;
    private final Stopping stopping;
    private final Archiving archiving;
    private final Restoration restoration;
    private final TrialChecks trials;
    private final Expiry expiry;
    private final RestorePoints points;
    private final ScheduledPoints schedule;

    public HistoryEventHandler(
            DatabaseContext actor,
            Stopping stopping,
            Archiving archiving,
            Restoration restoration,
            TrialChecks trials,
            Expiry expiry) {
        this.actor = actor;
        this.stopping = stopping;
        this.archiving = archiving;
        this.restoration = restoration;
        this.trials = trials;
        this.expiry = expiry;
        this.points = new RestorePoints(actor, restoration.operations());
        this.schedule =
                new ScheduledPoints(actor, restoration.storage(), expiry.projection(), restoration.operations());
    }

    /** Lets the parts look at the state after the current message. */
    public void proceedLater() {
        actor.tellSelf(new InternalMessage.FromHistory(HistoryEvent.Proceed.INSTANCE));
    }

    public void onProjected(Outcome<?> outcome) {
        if (outcome instanceof Outcome.Ok && schedule.onCatalogWritten()) {
            proceedLater();
        }
    }

    RestorePoints points() {
        return points;
    }

    public DatabaseStep.Go onPoints(Existing database, Database.Points command) {
        return points.onRequest(database, command.request(), command.point(), command.replyTo());
    }

    public DatabaseStep.Go onEvent(Existing database, HistoryEvent event) {
        if (database.lifecycle() == Lifecycle.DELETING) {
            return DatabaseStep.act(() -> onDeleting(database));
        }
        if (!(event instanceof HistoryEvent.Proceed)) {
            proceedLater();
        }
        return switch (event) {
            case HistoryEvent.Proceed proceed -> proceed(database);
            case HistoryEvent.Confirmed confirmed -> DatabaseStep.act(() -> archiving.onConfirmed(database, confirmed));
            case HistoryEvent.CommitsChecked checked ->
                DatabaseStep.act(() -> archiving.onCommitsChecked(database, checked));
            case HistoryEvent.Archived archived -> archiving.onArchived(database, archived);
            case HistoryEvent.SealEnded ended -> restoration.onSealEnded(database, ended);
            case HistoryEvent.CheckSealEnded ended -> DatabaseStep.act(() -> trials.onSealEnded(ended));
            case HistoryEvent.PointSealEnded ended -> points.onSealEnded(database, ended);
            case HistoryEvent.ScheduleCompared compared ->
                DatabaseStep.act(() -> schedule.onCompared(database, compared));
            case HistoryEvent.ScheduledSealEnded ended -> DatabaseStep.act(() -> schedule.onSealEnded(ended));
            case HistoryEvent.MoveProbed probed -> restoration.onMoveProbed(database, probed);
            case HistoryEvent.Collected collected -> expiry.onCollected(database, collected);
            case HistoryEvent.FormerDeleted deleted -> expiry.onFormerDeleted(database, deleted);
        };
    }

    /** A step that persists something ends the round, and its events begin the next. */
    private DatabaseStep.Go proceed(Existing database) {
        archiving.watchDeadlines(database);
        if (stopping.isLeaving()) {
            return database.isAsleep() ? DatabaseStep.NOTHING : archiving.proceed(database, false);
        }
        Optional<DatabaseStep.Go> deletion = expiry.deleteIfExpired(database);
        if (deletion.isPresent()) {
            return deletion.get();
        }
        Optional<DatabaseStep.Go> snapshot = restoration.storage().proceed(database);
        if (snapshot.isPresent()) {
            return snapshot.get();
        }
        expiry.proceed(database, trials.runningTimeline(), schedule.holdsHistory(database));
        // This comes second, so that it finds every point for which the expiry has set no timer.
        Optional<DatabaseStep.Go> ofPoints = points.proceed(database).or(() -> schedule.proceed(database));
        if (ofPoints.isPresent()) {
            return ofPoints.get();
        }
        DatabaseStep.Go restore = restoration.proceed(database);
        if (!restore.events().isEmpty() || !hasQuorum(database)) {
            return restore;
        }
        restore.then().accept(database);
        return archiving.proceed(database, restoration.holdsWakes(database));
    }

    private boolean hasQuorum(Existing database) {
        return database.lifecycle() != Lifecycle.CREATING && !TimelineFacts.needsRecovery(database, actor.services());
    }

    public DatabaseStep.Go onElapsed(Existing database, DatabaseTimer timer) {
        proceedLater();
        if (database.lifecycle() == Lifecycle.DELETING) {
            return DatabaseStep.NOTHING;
        }
        return switch (timer) {
            case ARCHIVE -> DatabaseStep.act(() -> archiving.onUploadDue(database));
            case RECORD_ARCHIVE -> DatabaseStep.act(() -> archiving.onRecordDue(database));
            case FIND_END ->
                DatabaseStep.act(() -> archiving.onSearchDue(database, !stopping.isLeaving() && hasQuorum(database)));
            case RESTORE_DEADLINE -> restoration.onDeadline(database);
            case MAX_PAUSE -> restoration.onMaxPause(database);
            case RESTORE_ANSWER -> DatabaseStep.act(() -> restoration.answer(database));
            case POINT_ANSWER -> DatabaseStep.act(() -> points.answerCreators(database));
            default -> DatabaseStep.NOTHING; // The other timers only end a wait.
        };
    }

    /** The next incarnation of the actor continues a restore, and the seals of restore points. */
    public void onLeave(Existing database) {
        restoration.answer(database);
        points.answerCreators(database);
        archiving.flush(database);
    }

    /** Returns true if the actor, which could now stop, stays to archive the last WAL of its writer. */
    public boolean staysToArchive(Existing database) {
        return archiving.finish(database);
    }

    private void onDeleting(Existing database) {
        archiving.forget();
        archiving.giveUp(database);
        points.answerCreators(database);
        restoration.answer(new DatabaseReply.Conflict("the database is being deleted"));
    }
}
