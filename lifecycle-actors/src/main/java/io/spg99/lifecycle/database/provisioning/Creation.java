package io.spg99.lifecycle.database.provisioning;

import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.TimelineStore;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.event.DatabaseEvent.BaseMade;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineBegun;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.message.SealResult;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.database.timeline.Seals;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.view.StateChange;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.quorum.QuorumReply;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Creates a database: first its base image or, for a branch, its seal, and then its timeline on the Safekeepers. The
 * catalog gets the logins of a sealed timeline in between. An actor that recovers continues with the rest.
 */
public final class Creation {

    /** The most callers that may wait for a creation at the same time: one API request and its repetitions. */
    private static final int MAX_CALLERS = 16;

    private record LoginsPublished() {}

    private final DatabaseContext actor;
    private final RetryingRequests requests;
    private final QuorumChild quorum;
    private final PoolsChild pools;
    private final DatabaseStatus status;
    private final Stopping stopping;
    private final ClientDemand demand;

    /** The callers that wait for the end of the creation. */
    private final List<ActorRef<DatabaseReply>> callers = new ArrayList<>();

    public Creation(
            DatabaseContext actor,
            RetryingRequests requests,
            QuorumChild quorum,
            PoolsChild pools,
            DatabaseStatus status,
            Stopping stopping,
            ClientDemand demand) {
        this.actor = actor;
        this.requests = requests;
        this.quorum = quorum;
        this.pools = pools;
        this.status = status;
        this.stopping = stopping;
        this.demand = demand;
    }

    /** Begins once {@code DatabaseCreated} is persisted. */
    public void begin(Existing database, ActorRef<DatabaseReply> replyTo) {
        addCaller(replyTo);
        resume(database);
    }

    public DatabaseStep.Go onCreateAgain(Existing database, ActorRef<DatabaseReply> replyTo) {
        return switch (database.lifecycle()) {
            case CREATING -> DatabaseStep.act(() -> addCaller(replyTo));
            case DELETING -> actor.reply(replyTo, new DatabaseReply.Conflict("the database is being deleted"));
            case ABSENT, STOPPED, BOOTING, READY, STOPPING, ERROR, DELETED ->
                actor.reply(replyTo, status.accepted(database));
        };
    }

    private void addCaller(ActorRef<DatabaseReply> caller) {
        if (callers.size() < MAX_CALLERS) {
            callers.add(caller);
        } else {
            actor.answer(
                    caller,
                    new DatabaseReply.Unavailable(
                            "too many requests are waiting for this database to be created: try again in a moment"));
        }
    }

    void answerCallers(DatabaseReply reply) {
        callers.forEach(caller -> actor.answer(caller, reply));
        callers.clear();
    }

    /** Requests the first thing that is missing. */
    public void resume(Existing database) {
        if (TimelineFacts.needsRecovery(database, actor.services())) {
            return; // The recovery replaces the timeline, and then calls this method.
        }
        TimelineId timeline = Timelines.afterRecovery(
                database.spec().timeline(), actor.services().recovery());
        Optional<Copy> from = database.spec().from();
        if (database.base().isPresent() && hasOtherLogins(database)) {
            requests.ask(() -> Seals.publishLogins(actor, database).thenApply(done -> new LoginsPublished()));
        } else if (database.base().isPresent()) {
            if (isRecoveredIntoFurtherGroup(database) && !mayHaveQuorum(database)) {
                pools.refuseWithoutGroup(database);
            }
            quorum.create(database.made());
        } else if (from.isPresent()) {
            Optional<String> parent = Optional.of(from.get().source().databaseId());
            requests.ask(() -> Seals.withSharedLogins(actor, SealPlans.branch(database, timeline, from.get()), parent)
                    .thenCompose(request -> Seals.make(actor, request, parent)));
        } else {
            TimelineStore store = actor.services().timelines();
            requests.ask(() -> database.spec()
                    .build()
                    .map(build -> store.make(timeline, build))
                    .orElseGet(() -> store.make(timeline)));
        }
    }

    /** Only an operator brings such a group back after a recovery, so clients should not wait for it. */
    private static boolean isRecoveredIntoFurtherGroup(Existing database) {
        List<Timelines.Former> former = database.timelines().former();
        return !database.spec().timeline().group().isFirst()
                && !former.isEmpty()
                && former.getLast().replacement().kind() == Replacement.Kind.RECOVERY;
    }

    private boolean mayHaveQuorum(Existing database) {
        return requests.lastFailure().isEmpty()
                && actor.services()
                        .historyServices()
                        .isRunning()
                        .test(database.spec().timeline().group());
    }

    /** @param abandon deletes a branch that can never be created, for the given reason */
    public DatabaseStep.Go onAnswered(
            Existing database, Outcome<?> outcome, Function<String, DatabaseStep.Go> abandon) {
        Instant now = actor.now();
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof Base base) {
            int recovery = actor.services().recovery();
            String id = base.timeline().timeline().value();
            TimelineBegun begun = new TimelineBegun(
                    id, recovery, Optional.empty(), Optional.empty(), Measures.NONE, now, Optional.empty());
            // On a platform that was never recovered, the base says all about the timeline.
            return new DatabaseStep.Go(
                    "base image ready",
                    recovery == 0 ? List.of(BaseMade.of(base, now)) : List.of(begun, BaseMade.of(base, now)),
                    this::onBaseMade);
        }
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof SealResult.Made made) {
            return onSealed(database, made);
        }
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof LoginsPublished) {
            return DatabaseStep.act(() -> quorum.create(database.made()));
        }
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof SealResult.Refused refused) {
            String reason = StateChange.BRANCH_FAILED + refused.reason();
            answerCallers(new DatabaseReply.Conflict(reason));
            status.operations().markFailed(database.spec().databaseId());
            return abandon.apply(reason);
        }
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof QuorumReply.Created) {
            String reason = database.timelines().replacedAt().isPresent() ? "timeline restored" : "timeline created";
            return DatabaseStep.go(reason, this::onCreated, new TimelineCreated(now));
        }
        return DatabaseStep.act(() -> requests.retry("creation", Outcome.why(outcome)));
    }

    /** @param abandon as for {@link #onAnswered} */
    public DatabaseStep.Go cancelBranch(Existing database, Function<String, DatabaseStep.Go> abandon) {
        String reason = "the branch was cancelled";
        status.operations().markCancelled(database.spec().databaseId());
        DatabaseStep.Go removal = abandon.apply(reason);
        return new DatabaseStep.Go(reason, removal.events(), state -> {
            answerCallers(new DatabaseReply.Conflict(reason));
            removal.then().accept(state);
        });
    }

    private DatabaseStep.Go onSealed(Existing database, SealResult.Made made) {
        Sealed sealed = made.sealed();
        status.operations()
                .setLosses(Preflight.check(HistoryAction.BRANCH, PreflightFact.ofEffects(sealed))
                        .losses());
        Instant now = actor.now();
        Optional<Instant> at =
                database.spec().from().flatMap(from -> from.source().at()).or(sealed::lastCommitAt);
        Measures measures =
                SealPlans.measures(sealed, now).with(new Measures.Live(sealed.storedBytes(), sealed.sharedBytes()));
        Lsn cut =
                database.spec().from().map(from -> from.source().lsnOf(sealed)).orElse(sealed.cut());
        return DatabaseStep.go(
                "branched at " + cut,
                this::onBaseMade,
                new TimelineBegun(
                        sealed.base().timeline().value(),
                        actor.services().recovery(),
                        Optional.of(cut),
                        at,
                        measures,
                        now,
                        made.broughtBack()),
                BaseMade.of(SealPlans.base(sealed), now));
    }

    private void onBaseMade(Existing database) {
        requests.clearFailures();
        resume(database);
    }

    /** Returns true for a restore, a reset, and a branch that has kept its passwords or whose script may have set some. */
    private static boolean hasOtherLogins(Existing database) {
        return database.timelines().former().isEmpty()
                ? database.spec()
                        .from()
                        .filter(from ->
                                from.keepPasswords() || from.preparation().isPresent())
                        .isPresent()
                : switch (database.timelines().former().getLast().replacement().kind()) {
                    case RESTORE, RESET -> true;
                    case RECOVERY, MOVE, UPGRADE -> false;
                };
    }

    /** A writer sends all logins again. That repairs a seal that has not stored them, and a late write of old ones. */
    private void onCreated(Existing database) {
        if (isRecoveredIntoFurtherGroup(database)) {
            pools.tell(PoolsCommand.Admit.INSTANCE);
        }
        if (hasOtherLogins(database)) {
            demand.deferWake();
        }
        answerCallers(status.acceptedWithOperation(database));
        stopping.onStopped();
    }
}
