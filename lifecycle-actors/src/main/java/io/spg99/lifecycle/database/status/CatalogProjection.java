package io.spg99.lifecycle.database.status;

import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.Projected;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.GenerationStarting;
import io.spg99.lifecycle.database.event.DatabaseEvent.StoppingStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineMeasured;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.StopCause;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.OperationReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Keeps the catalog's copy of a database up to date. A write that fails is repeated until it succeeds. The copy may
 * lag, so a caller that needs the current state asks the actor.
 */
public final class CatalogProjection {

    /**
     * The longest time for which the catalog is not told that a client has woken its database. Most wakes are over
     * sooner. The catalog's commits would take CPU time from the start for which the client is waiting.
     */
    private static final Duration MAX_WAKE_DELAY = Duration.ofMillis(200);

    /** The delay before a failed write is repeated. */
    private static final Duration RETRY_AFTER = Duration.ofSeconds(2);

    private final DatabaseContext actor;
    private final ClientDemand demand;
    private final StorageProgress storage;
    private final DatabaseStatus status;
    private final StateChangePublisher stateChanges;
    private final OperationTracker operations;

    /** A write is in progress. There is at most one. */
    private boolean writing;

    /** What that write says about the long operations. */
    private OperationReport report = OperationReport.NONE;

    /** The view has changed since that write began. */
    private boolean writeAgain;

    /** The measures of a running database are to be persisted once the catalog has answered. */
    private boolean measuresDue;

    /** The {@link DatabaseStatus#trouble} of the last view that was written. */
    private Optional<String> trouble = Optional.empty();

    public CatalogProjection(
            DatabaseContext actor,
            ClientDemand demand,
            StorageProgress storage,
            DatabaseStatus status,
            StateChangePublisher stateChanges) {
        this.actor = actor;
        this.demand = demand;
        this.storage = storage;
        this.status = status;
        this.stateChanges = stateChanges;
        this.operations = status.operations();
    }

    public void onRecovered(Existing database) {
        operations.onRecovered(database);
        stateChanges.onRecovered(database);
        project(database);
    }

    public void onPersisted(DatabaseState before, DatabaseState after, List<DatabaseEvent> events, String reason) {
        Optional<LongOperation> earlier = operations.ofTimeline();
        if (after instanceof Existing database) {
            operations.onPersisted(database, events, reason);
        }
        Optional<LongOperation> operation =
                operations.ofTimeline().filter(now -> now.endedAt().isEmpty() || !earlier.equals(Optional.of(now)));
        stateChanges.note(before, after, events, reason, operation);
        if (isWakeByClient(before, after)) {
            actor.timers().start(DatabaseTimer.PUBLISH, MAX_WAKE_DELAY);
        } else if (before instanceof Existing from && isSoonOutdated(from, events.getLast())) {
            // After a crash, only a row in that state would make an actor announce the end of the start.
            if (after.lifecycle() != Lifecycle.BOOTING) {
                stateChanges.announce();
            }
            actor.timers().start(DatabaseTimer.PUBLISH, MAX_WAKE_DELAY);
        } else if (isUnawaited(before, after, events)) {
            publishSoon(after);
        } else {
            publish(after);
        }
    }

    /**
     * Returns true for the beginning of a sleep, and for the measures that follow a stop. Lists ask the actor of a
     * database whose row says {@code ready}, and a row that lacks the last measures is still due for the Reconciler.
     */
    private static boolean isUnawaited(DatabaseState before, DatabaseState after, List<DatabaseEvent> events) {
        if (events.size() > 1 || !(before instanceof Existing from && after instanceof Existing to)) {
            return false;
        }
        if (events.getFirst() instanceof StoppingStarted stop) {
            return stop.cause() == StopCause.IDLE && from.scaleState() == to.scaleState();
        }
        return events.getFirst() instanceof TimelineMeasured && to.lifecycle() == Lifecycle.STOPPED && !to.isHidden();
    }

    private void publishSoon(DatabaseState state) {
        Duration delay = actor.services().catalog().batchingDelay();
        if (delay.isZero()) {
            publish(state);
        } else if (!actor.timers().isActive(DatabaseTimer.PUBLISH)) {
            actor.timers().start(DatabaseTimer.PUBLISH, delay);
        }
    }

    private boolean isWakeByClient(DatabaseState before, DatabaseState after) {
        return before.lifecycle() == Lifecycle.STOPPED
                && after.lifecycle() == Lifecycle.BOOTING
                && demand.wantedSince().isPresent();
    }

    /**
     * Returns true if the next step will soon replace the view after this event. A sealed branch lacks only its timeline,
     * and a template's copy then wakes at once. Its creator stores the view in its answer, and would wait for ours first.
     */
    private boolean isSoonOutdated(Existing before, DatabaseEvent event) {
        if (before.hasStarted() || before.timelines().replacedAt().isPresent()) {
            return false;
        }
        Optional<Copy> from = before.spec().from();
        if (event instanceof BaseMade) {
            // Only the catalog keeps the losses that the seal has found.
            return from.isPresent()
                    && operations.ofTimeline().stream()
                            .allMatch(operation -> operation.losses().isEmpty());
        }
        return from.flatMap(Copy::template).isPresent()
                && (event instanceof TimelineCreated || event instanceof GenerationStarting);
    }

    /** Sends the catalog the state changes that it has not received yet, and the current view. */
    public void publish(DatabaseState state) {
        actor.timers().cancel(DatabaseTimer.PUBLISH);
        if (state instanceof Existing database) {
            project(database);
        } else {
            stateChanges.announce();
        }
    }

    /**
     * Sends the events that are held back, because the caller of a request stores the view in its answer. After a crash,
     * that view would hide that the feed lacks them.
     */
    public void onAccepting(Existing database) {
        if (stateChanges.hasUnsent() && actor.timers().isActive(DatabaseTimer.PUBLISH)) {
            publish(database);
        }
    }

    /** Sends what has been held back, without waiting for the answer, because the actor stops. */
    public void flush(Existing database) {
        if (writeAgain || actor.timers().isActive(DatabaseTimer.PUBLISH)) {
            write(database);
        }
    }

    /** Writes the view again if an error has ended, or a problem has begun. No event records either. */
    public void removeEndedTrouble(Existing database) {
        if ((trouble.isPresent() || actor.problems().mostSerious().isPresent())
                && !trouble.equals(status.trouble(database))) {
            project(database);
        }
    }

    /** Writes the current view with the state changes that have led to it, now or after the write that is in progress. */
    public void project(Existing database) {
        if (writing) {
            writeAgain = true;
            return;
        }
        writing = true;
        writeAgain = false;
        actor.timers().cancel(DatabaseTimer.PUBLISH);
        actor.context().pipeToSelf(write(database), (done, failure) -> new Projected(Outcome.of(done, failure)));
    }

    private CompletionStage<Done> write(Existing database) {
        OperationReport reported = operations.report(database);
        report = reported;
        trouble = status.trouble(database);
        DatabaseCatalog catalog = actor.services().catalog();
        return Outcome.attempt(() -> {
            DatabaseView view = status.view(database);
            long sequence = status.sequenceNumber();
            return stateChanges.announceWith(database, feed -> catalog.project(view, sequence, reported, feed));
        });
    }

    public DatabaseStep.Go onProjected(Existing database, Outcome<Done> outcome) {
        writing = false;
        switch (outcome) {
            case Outcome.Ok<Done> ok -> {
                operations.onReported(report);
                stateChanges.onWritten();
                if (writeAgain) {
                    project(database);
                } else if (database.isHidden()) {
                    stateChanges.announce();
                } else if (measuresDue
                        && database.lifecycle() == Lifecycle.READY
                        && !database.scaleState().frozen()) {
                    return persistMeasures(database);
                }
            }
            case Outcome.Failed<Done> failed -> {
                actor.log()
                        .warn(
                                "cannot write to the catalog, will retry: again_in={} reason={}",
                                RETRY_AFTER,
                                failed.reason());
                actor.timers().start(DatabaseTimer.PROJECT, RETRY_AFTER);
            }
        }
        return DatabaseStep.NOTHING;
    }

    /**
     * Persists new measures, unless clients would wait for that: the next report or the generation's end then persists
     * them. A running database must not wait for an unavailable journal. It therefore persists them only after a
     * successful write to the catalog, which is in the same database as the journal.
     */
    public DatabaseStep.Go onMeasured(Existing database) {
        return switch (database.lifecycle()) {
            case STOPPED, ERROR -> persistMeasures(database);
            case READY -> DatabaseStep.act(() -> persistAfterProjection(database));
            case ABSENT, CREATING, BOOTING, STOPPING, DELETING, DELETED -> DatabaseStep.NOTHING;
        };
    }

    /** The event is published when the new state is persisted. The end of a generation does that anyway. */
    public void onStorageStateChanged(Existing database) {
        if (database.lifecycle() == Lifecycle.READY) {
            persistAfterProjection(database);
        }
    }

    private void persistAfterProjection(Existing database) {
        measuresDue = true;
        project(database);
    }

    private DatabaseStep.Go persistMeasures(Existing database) {
        measuresDue = false;
        Measures known = storage.known(database);
        return known.equals(database.measures())
                ? DatabaseStep.NOTHING
                : DatabaseStep.go("measured", state -> {}, new TimelineMeasured(known, demand.lastUsed(), actor.now()));
    }
}
