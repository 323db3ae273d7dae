package io.spg99.lifecycle.database.status;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.lifecycle.view.OperationReport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Keeps the records of a database's long operations until the catalog has them. The journal stays the source of truth:
 * an operation runs for as long as the persisted state says so, and the events that end it give its outcome.
 */
public final class OperationTracker {

    /** While the catalog is away, the records of older operations are dropped, and a later report ends them. */
    private static final int MOST_UNREPORTED = 200;

    private final DatabaseContext actor;
    private final Map<String, LongOperation> running = new HashMap<>();
    private final SequencedMap<String, LongOperation> unreported = new LinkedHashMap<>();

    /** The outcomes of running operations that are about to end with events which do not tell the outcome. */
    private final Map<String, State> marked = new HashMap<>();

    /** The running or last branch, restore, move or recovery. */
    private Optional<LongOperation> ofTimeline = Optional.empty();

    /** The catalog may have running operations that this actor does not know. */
    private boolean mayHaveOrphans = true;

    public OperationTracker(DatabaseContext actor) {
        this.actor = actor;
    }

    /** Takes over the operations that the last incarnation of the actor has left. */
    void onRecovered(Existing database) {
        advance(database);
    }

    void onPersisted(Existing after, List<DatabaseEvent> events, String reason) {
        Set<String> ended = new HashSet<>(running.keySet());
        ended.removeAll(advance(after));
        for (String id : ended) {
            LongOperation operation = Objects.requireNonNull(running.remove(id));
            Optional<State> known = Optional.ofNullable(marked.remove(id));
            State outcome = known.orElseGet(() -> outcome(operation, after, events));
            String error = after.lifecycle() == Lifecycle.DELETING && known.isEmpty() ? LongOperation.DELETED : reason;
            note(operation.ended(outcome, Optional.of(error).filter(text -> outcome != State.SUCCEEDED), actor.now()));
        }
    }

    /** Returns the IDs of the operations that run in this state. */
    private List<String> advance(Existing database) {
        List<LongOperation> all = StateOperations.running(database, actor.services());
        for (LongOperation now : all) {
            // The first record of an operation describes it best.
            keep(running.getOrDefault(now.id(), now)
                    .withProgress(now.progress())
                    .withUpgrade(now.upgrade()));
        }
        StateOperations.ofTimeline(database, actor.services())
                .ifPresent(now ->
                        ofTimeline = Optional.ofNullable(running.get(now.id())).or(() -> ofTimeline));
        return all.stream().map(LongOperation::id).toList();
    }

    private static State outcome(LongOperation operation, Existing after, List<DatabaseEvent> events) {
        if (after.lifecycle() == Lifecycle.DELETING) {
            return State.CANCELLED;
        }
        OperationReport.Ended ended = StateOperations.ended(after);
        if (ended.succeeded().contains(operation.id())) {
            return State.SUCCEEDED;
        }
        if (operation.kind() == Kind.RESTORE_POINT || ended.cancelled().contains(operation.id())) {
            return State.CANCELLED;
        }
        // A handoff is abandoned if it is no longer wanted or is tried again, and a stop makes it needless.
        return events.stream()
                        .anyMatch(event -> event instanceof DatabaseEvent.HandoffAbandoned
                                || event instanceof DatabaseEvent.StoppingStarted)
                ? State.CANCELLED
                : State.FAILED;
    }

    /** Says that the next events end this branch or restore point because it has failed. */
    public void markFailed(String operationId) {
        mark(operationId, State.FAILED);
    }

    /** Says that the next events end this branch because a user has cancelled it. */
    public void markCancelled(String operationId) {
        mark(operationId, State.CANCELLED);
    }

    private void mark(String operationId, State outcome) {
        if (running.containsKey(operationId)) {
            marked.put(operationId, outcome);
        }
    }

    public Optional<LongOperation> running(String operationId) {
        return Optional.ofNullable(running.get(operationId));
    }

    public Optional<LongOperation> ofTimeline() {
        return ofTimeline;
    }

    /** Says what the running restore, move or recovery takes from the database. */
    public void setLosses(List<Loss> losses) {
        ofTimeline
                .map(operation -> running.get(operation.id()))
                .ifPresent(operation -> keep(operation.withLosses(losses)));
    }

    /** Says why the running restore, move or recovery is delayed. */
    void setProgress(String reason) {
        ofTimeline
                .map(operation -> running.get(operation.id()))
                .ifPresent(operation -> keep(operation.withProgress(Optional.of(reason))));
    }

    private void keep(LongOperation operation) {
        if (!operation.equals(running.put(operation.id(), operation))) {
            note(operation);
        }
    }

    private void note(LongOperation operation) {
        ofTimeline = ofTimeline.map(last -> last.id().equals(operation.id()) ? operation : last);
        unreported.putLast(operation.id(), operation);
        if (unreported.size() > MOST_UNREPORTED) {
            unreported.pollFirstEntry();
            mayHaveOrphans = true;
        }
    }

    OperationReport report(Existing database) {
        if (mayHaveOrphans) {
            running.values().forEach(operation -> unreported.put(operation.id(), operation));
        }
        return new OperationReport(
                List.copyOf(unreported.values()),
                mayHaveOrphans ? Optional.of(StateOperations.ended(database)) : Optional.empty());
    }

    void onReported(OperationReport report) {
        report.changed().forEach(operation -> unreported.remove(operation.id(), operation));
        mayHaveOrphans &= report.afterStart().isEmpty();
    }
}
