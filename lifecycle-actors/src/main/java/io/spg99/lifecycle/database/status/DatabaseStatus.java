package io.spg99.lifecycle.database.status;

import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.Inspected;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.replica.ReplicasChild;
import io.spg99.lifecycle.database.scaling.Autoscaling;
import io.spg99.lifecycle.database.slot.SlotViews;
import io.spg99.lifecycle.database.timeline.HistoryPlan;
import io.spg99.lifecycle.database.timeline.PointPlan;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.Deletion;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.HistoryView;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.PreparedView;
import io.spg99.lifecycle.view.ReadersView;
import io.spg99.lifecycle.view.StandbyView;
import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Builds the view of a database that users see, from its persisted state and from what the other parts of its actor
 * know.
 */
public final class DatabaseStatus {

    private final DatabaseContext actor;
    private final RetryingRequests requests;
    private final PoolsChild pools;
    private final QuorumChild quorum;
    private final ClientDemand demand;
    private final StorageProgress storage;
    private final Autoscaling autoscaling;
    private final ReplicasChild replicas;
    private final LongSupplier sequenceNumber;
    private final Consumer<Existing> onAccepting;
    private final OperationTracker operations;

    /** The number of client connections, as the pools last reported it. */
    private int connections;

    /** Why a restore or a recovery is delayed. */
    private Optional<String> restoreTrouble = Optional.empty();

    private StandbyView standby = StandbyView.NONE;

    public DatabaseStatus(
            DatabaseContext actor,
            RetryingRequests requests,
            PoolsChild pools,
            QuorumChild quorum,
            ClientDemand demand,
            StorageProgress storage,
            Autoscaling autoscaling,
            ReplicasChild replicas,
            LongSupplier sequenceNumber,
            Consumer<Existing> onAccepting) {
        this.actor = actor;
        this.requests = requests;
        this.pools = pools;
        this.quorum = quorum;
        this.demand = demand;
        this.storage = storage;
        this.autoscaling = autoscaling;
        this.replicas = replicas;
        this.sequenceNumber = sequenceNumber;
        this.onAccepting = onAccepting;
        this.operations = new OperationTracker(actor);
    }

    /** Asks the pools and the quorum for current values. {@link #onInspected} then replies. */
    public void onDescribe(ActorRef<DatabaseReply> replyTo) {
        CompletionStage<Optional<Lsn>> end = quorum.position();
        actor.context()
                .pipeToSelf(
                        pools.activity().thenCombine(end, (activity, lsn) -> new Inspected(replyTo, activity, lsn)),
                        (inspected, failure) -> inspected == null
                                ? new Inspected(replyTo, Optional.empty(), Optional.empty())
                                : inspected);
    }

    public void onInspected(DatabaseState state, Inspected inspected) {
        connections = inspected.activity().map(PoolsEvent.Activity::connections).orElse(0);
        inspected.end().ifPresent(storage::onWalEnd);
        actor.answer(inspected.replyTo(), describe(state));
    }

    /** Describes the database with the last known values. */
    public DatabaseReply describe(DatabaseState state) {
        return state instanceof Existing database
                ? new DatabaseReply.Described(
                        view(database),
                        Optional.of(
                                actor.services().historyServices().deletions().periodOf(database)),
                        storage.recovery(database),
                        demand.jobs(),
                        actor.loads().load(actor.now()))
                : new DatabaseReply.NotFound();
    }

    public DatabaseReply accepted(Existing database) {
        onAccepting.accept(database);
        return new DatabaseReply.Accepted(view(database), sequenceNumber(), Optional.empty());
    }

    /** Returns the reply to a request for a branch, a restore or a move, with the record of that operation. */
    public DatabaseReply acceptedWithOperation(Existing database) {
        return new DatabaseReply.Accepted(view(database), sequenceNumber(), operations.ofTimeline());
    }

    /** Returns the reply for the restore or move that makes this timeline, or has made it under an earlier actor. */
    public DatabaseReply acceptedWithOperation(Existing database, String timelineId) {
        Optional<LongOperation> operation = operations
                .ofTimeline()
                .filter(known -> known.id().equals(timelineId))
                .or(() -> StateOperations.thatMade(database, timelineId));
        return new DatabaseReply.Accepted(view(database), sequenceNumber(), operation);
    }

    public OperationTracker operations() {
        return operations;
    }

    /** Returns {@code step}, followed by the reply that the request was accepted, with the state after the step. */
    public DatabaseStep.Go acceptAfter(DatabaseStep.Go step, ActorRef<DatabaseReply> replyTo) {
        return step.andThen(state -> actor.answer(replyTo, accepted(state)));
    }

    public DatabaseView view(Existing database) {
        LiveStatus live = new LiveStatus(
                storage.reported(),
                demand.lastUsed(),
                connections + demand.readSessions(),
                demand.isWakeDeferred(),
                trouble(database),
                autoscaling.lastDecision(),
                storage.changes().shown(database));
        String worker = actor.nodeOf(database.generation());
        return live.view(database, worker, actor.services().enforced(), history(database), readers(database));
    }

    /** Returns what delays the database at present. A database without a writer has no commits that could wait. */
    Optional<String> trouble(Existing database) {
        return quorum.whyCommitsWait()
                .filter(reason -> !database.isAsleep())
                .or(requests::lastFailure)
                .or(() -> restoreTrouble)
                .or(actor.problems()::mostSerious)
                .or(replicas::trouble);
    }

    private ReadersView readers(Existing database) {
        return replicas.addTo(ReadersView.of(database.spec().tunables().readers()))
                .withStandby(database.lifecycle() == Lifecycle.READY ? standby : StandbyView.NONE)
                .withSlots(SlotViews.of(database, storage.known(database)))
                .withSubscriptions(subscriptions(database));
    }

    /** Returns the names of the subscriptions that have a source. */
    public List<String> subscriptions(Existing database) {
        return storage.known(database).subscriptions().orElse(List.of());
    }

    /** Returns true if the catalog's copy is out of date now. That copy need not follow every change of the lag. */
    public boolean setStandby(StandbyView view, Optional<String> trouble) {
        boolean changed = !view.state().equals(standby.state())
                || !view.node().equals(standby.node())
                || !trouble.equals(actor.problems().sentence(DatabaseProblems.Cause.STANDBY_MISSING));
        standby = view;
        actor.problems().set(DatabaseProblems.Cause.STANDBY_MISSING, trouble);
        return changed;
    }

    public void setRestoreTrouble(Optional<String> reason) {
        restoreTrouble = reason;
        reason.ifPresent(operations::setProgress);
    }

    private HistoryView history(Existing database) {
        Measures known = storage.known(database);
        HistoryPlan plan = new HistoryPlan(database, known);
        Optional<LocatedMoment> parent = database.spec().from().map(Copy::source);
        boolean restoring = TimelineFacts.isBeingReplaced(database, actor.services());
        boolean complete = TimelineFacts.isFullyArchived(database, known);
        boolean purging = database.lifecycle() == Lifecycle.DELETING;
        boolean hasWork = restoring
                || (purging && database.isHidden())
                || (database.isAsleep() && !complete)
                || storage.lacksLastSnapshot(database);
        return new HistoryView(
                parent.map(LocatedMoment::databaseName),
                parent.map(LocatedMoment::databaseId),
                database.base().isPresent() ? database.timelines().branchedAt() : parent.flatMap(LocatedMoment::at),
                database.timelines().branchedLsn().map(Lsn::toString),
                database.spec().tunables().retention().formatHistory(),
                plan.expiresAt(),
                known.archive().map(Measures.Archive::at),
                known.archive().map(archive -> archive.end().toString()),
                complete
                        ? 0
                        : storage.unarchivedSince()
                                .map(since ->
                                        Duration.between(since, actor.now()).toSeconds())
                                .orElse(0L),
                plan.historyBytes(),
                restoring,
                hasWork ? Optional.of(database.createdAt()) : database.base().flatMap(base -> plan.nextExpiry()),
                plan.liveBytes(),
                database.timelines().broughtBack(),
                database.spec()
                        .build()
                        .filter(chosen -> database.base().isEmpty())
                        .or(() -> database.begin().map(actor.services().timelines()::buildOf)),
                database.spec().preparation().map(PreparedView::of),
                database.deletedAt(),
                database.hiddenBy().filter(last -> !purging).map(Deletion::purgeAt),
                new PointPlan(database).dueAt().filter(due -> !purging));
    }

    /** Returns the number of the last persisted event, by which the catalog orders views. */
    long sequenceNumber() {
        return sequenceNumber.getAsLong();
    }
}
