package io.spg99.lifecycle.database.status;

import io.spg99.lifecycle.database.DatabaseCatalog;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.StorageState;
import io.spg99.lifecycle.view.FeedReport;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.StateChange;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes each state change of a database to the log and to the catalog's event feed. The feed receives the changes
 * in order, normally in one transaction with the view. After a crash or a failed write, the stored view therefore shows
 * which changes of the state the feed lacks, and the next write adds them. Other changes are not repeated.
 */
public final class StateChangePublisher {

    /** For callbacks on other threads, which may not use the actor's logger. */
    private static final Logger LOG = LoggerFactory.getLogger(StateChangePublisher.class);

    /** The reason of a change that is published again, because the journal does not keep reasons. */
    private static final String REPORTED_LATE = "reported late, after an interruption";

    /** This bounds the memory while the catalog refuses a view. */
    private static final int MOST_DOUBTED = 64;

    private final String id;
    private final DatabaseCatalog catalog;
    private final Clock clock;
    private final Consumer<String> log;

    /** The changes that were logged but not sent to the catalog yet. */
    private final List<StateChange> noted = new ArrayList<>();

    /** The write of the last change. The next write waits for it. */
    private CompletionStage<Done> announced = CompletableFuture.completedStage(Done.getInstance());

    /** Changes of the state that the feed may lack, because no write with them is known to have succeeded. */
    private List<StateChange> doubted = List.of();

    public StateChangePublisher(String id, DatabaseCatalog catalog, Clock clock, Consumer<String> log) {
        this.id = id;
        this.catalog = catalog;
        this.clock = clock;
        this.log = log;
    }

    /**
     * Logs the changes from one state to another. {@link #announce} sends them to the catalog.
     *
     * @param events the events that led from {@code before} to {@code after}
     * @param operation the branch, restore, move or recovery that ran before or runs after them
     */
    void note(
            DatabaseState before,
            DatabaseState after,
            List<DatabaseEvent> events,
            String reason,
            Optional<LongOperation> operation) {
        if (events.stream().anyMatch(DatabaseEvent.TimelineReplaced.class::isInstance)) {
            operation.ifPresent(replacing -> replacing
                    .losses()
                    .forEach(loss -> note(
                            before, after, "loss", loss.kind(), "lost", loss.message(), Optional.of(replacing.id()))));
        }
        if (before instanceof Existing from && after instanceof Existing to) {
            noteStorage(from, to);
        }
        noteState(before, after, reason, operation.map(LongOperation::id));
        if (before instanceof Existing from && after instanceof Existing to && from.scaleState() != to.scaleState()) {
            noteScale(from, events, reason);
            if (from.scaleState() == ScaleState.TAKING_OVER && to.generation() > from.generation()) {
                note(
                        from,
                        to,
                        "takeover",
                        "generation " + from.generation(),
                        "generation " + to.generation(),
                        reason,
                        Optional.empty());
            }
        }
    }

    private void noteStorage(Existing before, Existing after) {
        StorageState from = before.measures()
                .size()
                .map(size -> size.stateUnder(before.storageLimit()))
                .orElse(StorageState.OK);
        Optional<Long> limit = after.storageLimit();
        after.measures()
                .size()
                .filter(size -> size.stateUnder(limit) != from)
                .ifPresent(size -> note(
                        before,
                        after,
                        "storage",
                        from.word(),
                        size.stateUnder(limit).word(),
                        size.describeUnder(limit),
                        Optional.empty()));
    }

    private void noteState(DatabaseState before, DatabaseState after, String reason, Optional<String> operationId) {
        Lifecycle from = shown(before);
        Lifecycle to = shown(after);
        if (from == to) {
            if (before.lifecycle() != after.lifecycle()) {
                log.accept("hidden: " + before.lifecycle().word() + " -> "
                        + after.lifecycle().word() + ", " + reason);
            }
            return;
        }
        if (to == Lifecycle.DELETED && from != Lifecycle.DELETING && after instanceof Existing) {
            note(before, after, "state", from.word(), Lifecycle.DELETING.word(), reason, operationId);
            from = Lifecycle.DELETING;
        }
        note(before, after, "state", from.word(), to.word(), reason, operationId);
    }

    /** The feed shows a deletion that keeps the data like any other, and nothing of what follows it. */
    private static Lifecycle shown(DatabaseState state) {
        if (state instanceof Existing database && database.isHidden()) {
            return database.deletedAt().isPresent() ? Lifecycle.DELETED : Lifecycle.DELETING;
        }
        return state.lifecycle();
    }

    /** Notes each scale state that the events pass through. */
    private void noteScale(Existing before, List<DatabaseEvent> events, String reason) {
        Existing at = before;
        for (DatabaseEvent event : events) {
            if (DatabaseState.transition(at, event) instanceof Existing next) {
                ScaleState to = next.scaleState().shown();
                if (to != at.scaleState().shown()) {
                    String from = at.scaleState().shown().name();
                    Optional<String> handoff = Optional.of(StateOperations.handoffId(to.hasCandidate() ? next : at));
                    note(at, next, "scale_state", from, to.name(), reason, handoff);
                }
                at = next;
            }
        }
    }

    private void note(
            DatabaseState before,
            DatabaseState after,
            String kind,
            String from,
            String to,
            String reason,
            Optional<String> operationId) {
        log.accept(from + " -> " + to + ", " + reason);
        if ((after instanceof Existing ? after : before) instanceof Existing database) {
            DatabaseSpec spec = database.spec();
            noted.add(new StateChange(
                    clock.instant(),
                    kind,
                    spec.databaseId(),
                    spec.tenant(),
                    spec.name(),
                    from,
                    to,
                    reason,
                    operationId));
        }
    }

    /** Notes that the last steps to this state may have been lost with an earlier actor. */
    void onRecovered(Existing database) {
        doubted = lastSteps(database);
    }

    /** The last write of a view has succeeded. */
    void onWritten() {
        doubted = List.of();
    }

    boolean hasUnsent() {
        return !noted.isEmpty();
    }

    /** Runs the write of a view after the earlier writes, and gives it every change that was not sent yet. */
    CompletionStage<Done> announceWith(Existing database, Function<FeedReport, CompletionStage<Done>> write) {
        FeedReport report = take(database);
        CompletionStage<Done> written = announced.thenCompose(done -> write.apply(report));
        announced = written.exceptionally(failure -> Done.getInstance());
        return written;
    }

    private FeedReport take(Existing database) {
        // A reader of the feed must no longer find a database that the feed calls deleted, so that change follows the
        // view.
        if (database.deletedAt().isPresent()) {
            return FeedReport.NONE;
        }
        FeedReport report = new FeedReport(doubted, noted);
        List<StateChange> sent = Stream.concat(doubted.stream(), noted.stream())
                .filter(change -> change.kind().equals("state"))
                .toList();
        doubted = sent.subList(Math.max(0, sent.size() - MOST_DOUBTED), sent.size());
        noted.clear();
        return report;
    }

    /** Returns the changes by which a wake or an orderly stop leads to the database's state. */
    private List<StateChange> lastSteps(Existing database) {
        List<Lifecycle> path = switch (shown(database)) {
            case BOOTING -> List.of(Lifecycle.STOPPED, Lifecycle.BOOTING);
            case READY -> List.of(Lifecycle.STOPPED, Lifecycle.BOOTING, Lifecycle.READY);
            case STOPPING -> List.of(Lifecycle.READY, Lifecycle.STOPPING);
            case STOPPED ->
                database.lastError().isEmpty()
                        ? List.of(Lifecycle.READY, Lifecycle.STOPPING, Lifecycle.STOPPED)
                        : List.of(Lifecycle.READY, Lifecycle.STOPPED);
            case ABSENT, CREATING, ERROR, DELETING, DELETED -> List.of();
        };
        DatabaseSpec spec = database.spec();
        return IntStream.range(1, path.size())
                .mapToObj(step -> new StateChange(
                        clock.instant(),
                        "state",
                        spec.databaseId(),
                        spec.tenant(),
                        spec.name(),
                        path.get(step - 1).word(),
                        path.get(step).word(),
                        REPORTED_LATE,
                        Optional.empty()))
                .toList();
    }

    /** Sends the catalog every change that was noted since the last call. */
    void announce() {
        noted.forEach(this::announce);
        noted.clear();
    }

    private void announce(StateChange change) {
        announced = announced.thenCompose(done -> catalog.announce(change)).exceptionally(failure -> {
            LOG.warn("database={} cannot publish an event: {}", id, failure.toString());
            return Done.getInstance();
        });
    }
}
