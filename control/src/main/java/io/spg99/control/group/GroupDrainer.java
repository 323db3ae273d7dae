package io.spg99.control.group;

import io.spg99.base.time.SteadyClock;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.GroupRows;
import io.spg99.catalog.database.ImportRows;
import io.spg99.catalog.database.OperationRows;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogUnavailable;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Empties the Safekeeper groups that are drained or lost, and tells health which groups to expect. It runs on every
 * control node and keeps no progress, because a Database actor ignores a request that it has had already.
 */
public final class GroupDrainer extends AbstractBehavior<GroupDrainer.Message> {

    public sealed interface Message {}

    private enum Tick implements Message {
        INSTANCE
    }

    /** @param rows empty if the catalog did not answer */
    private record Listed(Optional<Map<SafekeeperGroup, GroupRows.Row>> rows) implements Message {}

    private record Ended(Task task, Result result) implements Message {}

    private record Task(SafekeeperGroup group, GroupRows.State state) {}

    /** @param error why a database has stayed, for the first one that did */
    private record Result(boolean wasEmpty, Optional<String> error) {}

    private static final Duration INTERVAL = Duration.ofSeconds(3);

    /** A platform with one group still reads the catalog this often, in case another node has seen a second group. */
    private static final Duration INTERVAL_WITH_ONE_GROUP = Duration.ofMinutes(1);

    /** A move that fails may have paused its clients, so it is not repeated at once. */
    private static final Duration PAUSE_AFTER_ERROR = Duration.ofSeconds(30);

    /** Clients wait while their seal waits for a Pageserver, so only a few databases move at a time. */
    private static final int MOVES_AT_ONCE = 2;

    /** The clients of a lost group are waiting already. */
    private static final int RECOVERIES_AT_ONCE = 16;

    private final OperationRows operations;
    private final MoveOutcomes outcomes;
    private final GroupRows rows;
    private final GroupWatch watch;
    private final GroupPlacement placement;
    private final GroupMover mover;
    private final TimerScheduler<Message> timers;
    private final InstantSource clock;

    private final Set<SafekeeperGroup> running = new HashSet<>();

    /** The groups in which the last attempt found no database. Their Safekeepers may be stopped. */
    private final Set<SafekeeperGroup> empty = new HashSet<>();

    private final Map<SafekeeperGroup, Instant> pausedUntil = new HashMap<>();

    /** Until this time, the catalog is read only if a further group reports. */
    private Instant idleUntil = Instant.MIN;

    public static Behavior<Message> create(
            GroupRows rows,
            DatabaseRows databases,
            ImportRows imports,
            OperationRows operations,
            Histories histories,
            GroupWatch watch) {
        return create(rows, databases, imports, operations, histories, watch, SteadyClock.CLOCK);
    }

    static Behavior<Message> create(
            GroupRows rows,
            DatabaseRows databases,
            ImportRows imports,
            OperationRows operations,
            Histories histories,
            GroupWatch watch,
            InstantSource clock) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers ->
                new GroupDrainer(context, timers, rows, databases, imports, operations, histories, watch, clock)));
    }

    private GroupDrainer(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            GroupRows rows,
            DatabaseRows databases,
            ImportRows imports,
            OperationRows operations,
            Histories histories,
            GroupWatch watch,
            InstantSource clock) {
        super(context);
        context.setLoggerName(GroupDrainer.class);
        this.operations = operations;
        this.outcomes = new MoveOutcomes(databases, operations);
        this.rows = rows;
        this.watch = watch;
        this.placement = new GroupPlacement(rows, watch);
        this.mover = new GroupMover(databases, imports, histories, watch);
        this.timers = timers;
        this.clock = clock;
        context.getSelf().tell(Tick.INSTANCE);
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder().onMessage(Message.class, this::onMessage).build();
    }

    private Behavior<Message> onMessage(Message message) {
        switch (message) {
            case Tick tick -> onTick();
            case Listed listed -> {
                listed.rows().ifPresent(this::onListed);
                timers.startSingleTimer(Tick.INSTANCE, INTERVAL);
            }
            case Ended ended -> onEnded(ended.task(), ended.result());
        }
        return this;
    }

    private void onTick() {
        if (clock.instant().isBefore(idleUntil) && watch.reporting().size() == 1) {
            timers.startSingleTimer(Tick.INSTANCE, INTERVAL);
        } else {
            getContext().pipeToSelf(rows.all(), (all, failure) -> new Listed(Optional.ofNullable(all)));
        }
    }

    private void onListed(Map<SafekeeperGroup, GroupRows.Row> all) {
        Instant now = clock.instant();
        boolean idle = all.isEmpty() || all.equals(Map.of(SafekeeperGroup.FIRST, GroupRows.Row.ACTIVE));
        idleUntil = idle ? now.plus(INTERVAL_WITH_ONE_GROUP) : Instant.MIN;
        pausedUntil.values().removeIf(now::isAfter);
        empty.removeIf(group -> all.getOrDefault(group, GroupRows.Row.ACTIVE).state() == GroupRows.State.ACTIVE);
        watch.expect(
                all.keySet().stream().filter(group -> !empty.contains(group)).collect(Collectors.toSet()));
        all.forEach((group, row) -> {
            Task task = new Task(group, row.state());
            // An operator's request clears the error, and so ends the pause.
            boolean paused = pausedUntil.containsKey(group) && row.lastError().isPresent();
            if (row.state() != GroupRows.State.ACTIVE && !paused && running.add(group)) {
                CompletableFuture<Result> result = new CompletableFuture<>();
                continueAfter("", task, new Result(true, Optional.empty()), result);
                getContext()
                        .pipeToSelf(
                                result.thenCompose(
                                        done -> report(task, row, done).thenApply(stored -> done)),
                                (done, failure) -> new Ended(
                                        task, done == null ? new Result(false, Optional.of(why(failure))) : done));
            }
        });
    }

    private void onEnded(Task task, Result result) {
        running.remove(task.group());
        if (result.wasEmpty()) {
            // If this write fails, the next reader of the record corrects it.
            if (empty.add(task.group())) {
                operations.groupIsEmpty(task.group());
            }
        } else {
            empty.remove(task.group());
        }
        result.error().ifPresent(error -> {
            getContext().getLog().warn("cannot empty Safekeeper group {}, will retry: {}", task.group(), error);
            pausedUntil.put(task.group(), clock.instant().plus(PAUSE_AFTER_ERROR));
        });
    }

    // The methods below run outside the actor.

    /** Moves the next few databases, and so on to the last one. It ends early if an operator changes the state. */
    private void continueAfter(String afterId, Task task, Result soFar, CompletableFuture<Result> result) {
        int most = task.state() == GroupRows.State.LOST ? RECOVERIES_AT_ONCE : MOVES_AT_ONCE;
        rows.all()
                .thenCompose(all ->
                        all.getOrDefault(task.group(), GroupRows.Row.ACTIVE).state() == task.state()
                                ? rows.databases(task.group(), afterId, most)
                                : CompletableFuture.completedStage(List.<DatabaseRow>of()))
                .thenCompose(batch -> moveAll(batch, task).thenAccept(error -> {
                    if (batch.isEmpty()) {
                        result.complete(soFar);
                    } else {
                        Result next = new Result(false, soFar.error().or(() -> error));
                        continueAfter(batch.getLast().spec().databaseId(), task, next, result);
                    }
                }))
                .whenComplete((done, failure) -> Optional.ofNullable(failure).ifPresent(result::completeExceptionally));
    }

    private CompletionStage<Optional<String>> moveAll(List<DatabaseRow> batch, Task task) {
        CompletionStage<Optional<String>> all = CompletableFuture.completedStage(Optional.empty());
        for (DatabaseRow database : batch) {
            all = all.thenCombine(move(database.spec(), task), (first, next) -> first.or(() -> next));
        }
        return all;
    }

    /** Completes with the reason if the database stays. */
    private CompletionStage<Optional<String>> move(DatabaseSpec database, Task task) {
        boolean lost = task.state() == GroupRows.State.LOST;
        return placement
                .forMove()
                .thenCompose(to -> mover.move(database.databaseId(), new GroupMove(task.group(), to, lost)))
                .thenCompose(outcomes::await)
                .handle((reply, failure) -> switch (reply) {
                    case null -> Optional.of(why(failure));
                    case DatabaseReply.Conflict conflict -> Optional.of(conflict.message());
                    case DatabaseReply.Unavailable later -> Optional.of(later.message());
                    default -> Optional.<String>empty();
                })
                .thenApply(error -> error.map(reason -> database.tenant() + "/" + database.name() + ": " + reason));
    }

    /** A lost group that is empty becomes a drained one, so that it can be used again or removed. */
    private CompletionStage<?> report(Task task, GroupRows.Row before, Result result) {
        GroupRows.Row after =
                new GroupRows.Row(result.wasEmpty() ? GroupRows.State.DRAINING : task.state(), result.error());
        return after.equals(before)
                ? CompletableFuture.completedStage(before)
                : rows.report(task.group(), task.state(), after);
    }

    static String why(@Nullable Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause instanceof CatalogConflict || cause instanceof CatalogUnavailable) {
            return String.valueOf(cause.getMessage());
        }
        return cause instanceof TimeoutException
                ? "the catalog or the database did not answer in time"
                : "the move failed: " + cause;
    }
}
