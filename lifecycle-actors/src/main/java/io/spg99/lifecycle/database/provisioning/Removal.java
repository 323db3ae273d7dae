package io.spg99.lifecycle.database.provisioning;

import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.TimelineStore;
import io.spg99.lifecycle.database.Timelines;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.event.DatabaseEvent.DeletionStarted;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.timeline.TimelineDisposal;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.writer.Boot;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.quorum.QuorumReply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * Purges a database: it kills the writer, and then removes the data. Its progress is not persisted, so an actor that
 * recovers repeats every removal.
 */
public final class Removal {

    /** The places that hold data of a database, in the order in which it is removed. */
    private enum Part {
        FORMER_TIMELINES,
        SAFEKEEPERS,
        OBJECTS,
        CATALOG
    }

    private final DatabaseContext actor;
    private final RetryingRequests requests;
    private final Computes computes;
    private final PoolsChild pools;
    private final QuorumChild quorum;
    private final ClientDemand demand;
    private final Handoff handoff;
    private final Boot boot;
    private final DatabaseStatus status;
    private final Creation creation;
    private final TimelineDisposal disposal;

    /** Completes when no upload of WAL can store another object. */
    private final Supplier<CompletionStage<Done>> uploadEnded;

    private Part part = Part.FORMER_TIMELINES;

    /** How many former timelines are gone. */
    private int deletedFormer;

    /** An operator has declared the database's Safekeeper group lost, so the deletion does not wait for it. */
    private boolean groupLost;

    public Removal(
            DatabaseContext actor,
            RetryingRequests requests,
            Computes computes,
            PoolsChild pools,
            QuorumChild quorum,
            ClientDemand demand,
            Handoff handoff,
            Boot boot,
            DatabaseStatus status,
            Creation creation,
            TimelineDisposal disposal,
            Supplier<CompletionStage<Done>> uploadEnded) {
        this.actor = actor;
        this.requests = requests;
        this.computes = computes;
        this.pools = pools;
        this.quorum = quorum;
        this.demand = demand;
        this.handoff = handoff;
        this.boot = boot;
        this.status = status;
        this.creation = creation;
        this.disposal = disposal;
        this.uploadEnded = uploadEnded;
    }

    /** A database that is being deleted leaves its group without a move. */
    public DatabaseStep.Go onChangeGroup(Existing database, Database.ChangeGroup change) {
        groupLost |= change.move().lost()
                && change.move().from().equals(database.spec().timeline().group());
        return actor.reply(change.replyTo(), status.accepted(database));
    }

    public DatabaseStep.Go begin(String reason) {
        return DatabaseStep.go(
                reason,
                state -> {
                    cancelOtherWork();
                    pools.tell(new PoolsCommand.WriterGone(LeaseEvent.Reason.DELETED));
                    pools.refuseDuringDeletion();
                    if (computes.hasWriter()) {
                        computes.killWriter();
                    } else {
                        resume(state);
                    }
                },
                new DeletionStarted(actor.now()));
    }

    private void cancelOtherWork() {
        boot.forgetAll();
        demand.clearDeferredWake();
        requests.clearFailures();
        requests.abandon();
        List.of(
                        DatabaseTimer.RETRY,
                        DatabaseTimer.BOOT_DEADLINE,
                        DatabaseTimer.STOP_DEADLINE,
                        DatabaseTimer.ERROR_PAUSE,
                        DatabaseTimer.PASSIVATE)
                .forEach(actor.timers()::cancel);
        handoff.cancel();
        creation.answerCallers(new DatabaseReply.Conflict("the database is being deleted"));
    }

    /** Removes the first part that is still there. The writer must have ended. */
    public void resume(Existing database) {
        if (part == Part.FORMER_TIMELINES) {
            actor.discardDirectories(database.generation());
        }
        switch (part) {
            case FORMER_TIMELINES ->
                database.timelines().former().stream()
                        .skip(deletedFormer)
                        .findFirst()
                        .ifPresentOrElse(
                                former -> requests.ask(() -> disposal.delete(
                                        former.base().toBase(),
                                        groupLost
                                                ? SafekeeperGroup.FIRST
                                                : database.spec().timeline().group())),
                                () -> next(database));
            case SAFEKEEPERS -> database.begin().ifPresentOrElse(quorum::delete, () -> next(database));
            case OBJECTS -> requests.ask(() -> deleteObjects(database));
            case CATALOG ->
                requests.ask(
                        () -> actor.services().catalog().remove(database.spec().databaseId(), allTimelines(database)));
        }
    }

    private List<TimelineId> allTimelines(Existing database) {
        Stream<TimelineId> former = database.timelines().former().stream()
                .map(one -> new TimelineId(one.base().timelineId()));
        return Stream.concat(former, presentTimelines(database).stream()).toList();
    }

    /** Also returns the timelines whose seals may have begun. */
    private Set<TimelineId> presentTimelines(Existing database) {
        TimelineId current = database.spec().timeline();
        Set<TimelineId> all = new LinkedHashSet<>();
        database.timelines().restoring().ifPresent(restore -> all.add(new TimelineId(restore.timelineId())));
        database.timelines().abandoned().forEach(id -> all.add(new TimelineId(id)));
        database.timelines().points().forEach(point -> all.add(point.timeline()));
        if (database.timelines().recovery() < actor.services().recovery()) {
            all.add(Timelines.afterRecovery(current, actor.services().recovery()));
        }
        all.add(current);
        return all;
    }

    private CompletionStage<Done> deleteObjects(Existing database) {
        TimelineStore timelines = actor.services().timelines();
        CompletionStage<Done> deleted = uploadEnded.get();
        for (TimelineId timeline : presentTimelines(database)) {
            deleted = deleted.thenCompose(done -> timelines.delete(timeline));
        }
        return deleted;
    }

    /** Returns true if nothing is left. Otherwise it retries, or continues with the next part. */
    public boolean onAnswered(Existing database, Outcome<?> outcome) {
        boolean failed = !(outcome instanceof Outcome.Ok<?> ok) || ok.value() instanceof QuorumReply.Unavailable;
        if (failed && !(groupLost && part == Part.SAFEKEEPERS)) {
            requests.retry("deletion", Outcome.why(outcome));
            return false;
        }
        if (part == Part.CATALOG) {
            return true;
        }
        next(database);
        return false;
    }

    private void next(Existing database) {
        requests.clearFailures();
        if (part == Part.FORMER_TIMELINES
                && ++deletedFormer < database.timelines().former().size()) {
            resume(database);
            return;
        }
        part = switch (part) {
            case FORMER_TIMELINES -> Part.SAFEKEEPERS;
            case SAFEKEEPERS -> Part.OBJECTS;
            case OBJECTS, CATALOG -> Part.CATALOG;
        };
        resume(database);
    }
}
