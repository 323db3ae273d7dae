package io.spg99.lifecycle.database.routing;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.handoff.CandidatePromotion;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.history.Archiving;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.provisioning.Creation;
import io.spg99.lifecycle.database.provisioning.Removal;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.writer.Boot;
import io.spg99.lifecycle.database.writer.Failover;
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Passes the events of a database's quorum and Pageserver to the parts of the actor that they concern, and recovers
 * from the death of the quorum's actor.
 */
public record StorageEventHandler(
        DatabaseContext actor,
        Computes computes,
        QuorumChild quorum,
        StorageProgress storage,
        Handoff handoff,
        CandidatePromotion promotion,
        CatalogProjection projection,
        Boot boot,
        Stopping stopping,
        Failover failover,
        Creation creation,
        Removal removal,
        Archiving archiving) {

    public DatabaseStep.Go onQuorum(Existing database, QuorumEvent event) {
        return switch (event) {
            case QuorumEvent.Chosen chosen -> boot.onChosen(chosen);
            case QuorumEvent.Unfollowable unfollowable -> onUnfollowable(database, unfollowable);
            case QuorumEvent.Waiting waiting -> onWaiting(database, waiting);
            case QuorumEvent.Advanced advanced -> onAdvanced(database, advanced);
            case QuorumEvent.Missing missing -> DatabaseStep.NOTHING;
            case QuorumEvent.Surveyed surveyed -> DatabaseStep.NOTHING;
        };
    }

    public DatabaseStep.Go onPageserver(Existing database, PageserverReply reply) {
        if (!reply.timeline().equals(database.spec().timeline())) {
            return actor.ignoreStale(reply);
        }
        return switch (reply) {
            case PageserverReply.Snapshot snapshot -> onSnapshot(database, snapshot);
            case PageserverReply.Progress progress -> DatabaseStep.act(() -> storage.onProgress(database, progress));
            case PageserverReply.Forgotten forgotten -> actor.ignoreStale(forgotten);
        };
    }

    /** While a writer waits for the next snapshot, the Pageserver repeats its newest one each second. */
    private DatabaseStep.Go onSnapshot(Existing database, PageserverReply.Snapshot snapshot) {
        Measures before = storage.known(database);
        storage.onSnapshot(database, snapshot);
        boolean repeated = database.lifecycle() == Lifecycle.READY
                && before.equals(storage.known(database))
                && before.snapshotEnd().equals(database.measures().snapshotEnd());
        return repeated ? DatabaseStep.NOTHING : projection.onMeasured(database);
    }

    private DatabaseStep.Go onAdvanced(Existing database, QuorumEvent.Advanced advanced) {
        if (database.lifecycle() == Lifecycle.DELETING
                || advanced.generation() < database.timelines().firstGeneration()) {
            return actor.ignoreStale(advanced);
        }
        storage.onAdvanced(database, advanced);
        boolean hasNewNote = storage.noteBackdating(database);
        archiving.onAdvanced(database, advanced);
        handoff.onAdvanced(database, advanced);
        if (!stopping.isLeaving()) {
            boot.prepareAhead(database, advanced);
        }
        storage.tellPageserverIfWorthwhile(database, advanced);
        return advanced.over() || hasNewNote ? projection.onMeasured(database) : DatabaseStep.NOTHING;
    }

    private DatabaseStep.Go onWaiting(Existing database, QuorumEvent.Waiting waiting) {
        quorum.onWaiting(waiting);
        return DatabaseStep.act(() -> projection.project(database));
    }

    /** Kills a writer whose commits would wait for ever. The next generation has every commit that it acknowledged. */
    private DatabaseStep.Go onUnfollowable(Existing database, QuorumEvent.Unfollowable unfollowable) {
        if (boot.loseAhead(unfollowable.generation())) {
            return DatabaseStep.NOTHING;
        }
        if (unfollowable.generation() != database.generation()) {
            return actor.ignoreStale(unfollowable);
        }
        return switch (database.lifecycle()) {
            case BOOTING ->
                boot.isStarting()
                        ? DatabaseStep.act(() -> boot.kill(unfollowable.reason()))
                        : actor.ignoreStale(unfollowable);
            case READY -> DatabaseStep.act(() -> computes.killReadyWriter(unfollowable.reason()));
            case ABSENT, CREATING, STOPPED, STOPPING, ERROR, DELETING, DELETED -> actor.ignoreStale(unfollowable);
        };
    }

    // ---- the death of the quorum's actor ------------------------------------------------------------------------

    public DatabaseStep.Go onQuorumTerminated(Existing database, ActorRef<QuorumCommand> dead) {
        if (!quorum.onTerminated(dead)) {
            return DatabaseStep.NOTHING;
        }
        boot.onQuorumLost();
        if (boot.needsQuorum()) {
            return DatabaseStep.act(() -> boot.kill("the actor of the WAL quorum failed during the start"));
        }
        if (database.scaleState().promotes()) {
            return failover.resolve(
                    database,
                    new DatabaseStep.Lost("the actor of the WAL quorum failed while the candidate took over"));
        }
        return DatabaseStep.NOTHING;
    }

    /** Sends a new quorum actor the request that the dead one was working on. */
    public void askQuorumAgain(Existing database) {
        switch (database.lifecycle()) {
            case CREATING -> creation.resume(database);
            case BOOTING -> boot.onFollowNow(database);
            case READY -> {
                if (!promotion.awaitsQuorum()) {
                    quorum.followWriter(database, database.writer().orElseThrow());
                }
            }
            case DELETING -> {
                if (!computes.hasWriter()) {
                    removal.resume(database);
                }
            }
            case ABSENT, STOPPED, STOPPING, ERROR, DELETED -> {}
        }
    }

    /** A new quorum actor that knows nothing of this generation cannot follow it. The writer is then replaced. */
    public DatabaseStep.Go onFollowedAgain(Outcome<?> outcome) {
        if (outcome instanceof Outcome.Ok<?> ok && ok.value() instanceof QuorumReply.Following) {
            return actor.ignoreStale(outcome);
        }
        return DatabaseStep.act(() -> computes.killReadyWriter(
                "the actor of the WAL quorum failed, and its replacement cannot follow the writer: "
                        + Outcome.why(outcome)));
    }
}
