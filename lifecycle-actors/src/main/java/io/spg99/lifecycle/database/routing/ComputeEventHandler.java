package io.spg99.lifecycle.database.routing;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.capacity.FullNode;
import io.spg99.lifecycle.database.capacity.RoomWait;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.handoff.CandidatePromotion;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.provisioning.Removal;
import io.spg99.lifecycle.database.scaling.Autoscaling;
import io.spg99.lifecycle.database.slot.SlotsChild;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.usage.DatabaseMeter;
import io.spg99.lifecycle.database.usage.SleepMaintenance;
import io.spg99.lifecycle.database.usage.StatementMonitor;
import io.spg99.lifecycle.database.writer.Boot;
import io.spg99.lifecycle.database.writer.Failover;
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.storage.quorum.QuorumCommand;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;

/** Passes each event of a database's writer or candidate to the part of the actor that it concerns. */
public record ComputeEventHandler(
        DatabaseContext actor,
        Computes computes,
        QuorumChild quorum,
        StatementMonitor statements,
        Handoff handoff,
        CandidatePromotion promotion,
        Autoscaling autoscaling,
        Boot boot,
        Stopping stopping,
        Failover failover,
        Removal removal,
        ClientDemand demand,
        SleepMaintenance maintenance,
        DatabaseMeter meter,
        SlotsChild slots,
        CatalogProjection projection,
        RoomWait roomWait,
        FullNode fullNode) {

    public DatabaseStep.Go onEvent(Existing database, GenerationEvent event) {
        // Log lines and statement statistics are kept even if their generation is no longer a child.
        if (event instanceof GenerationEvent.Logged logged) {
            return DatabaseStep.act(() -> {
                actor.services().catalog().logged(actor.id(), logged.lines());
                autoscaling.onLogged(logged);
            });
        }
        if (event instanceof GenerationEvent.Executed executed) {
            return DatabaseStep.act(() -> statements.save(executed.statements()));
        }
        if (event instanceof GenerationEvent.Configured configured) {
            slots.onConfigured(database, configured.version());
        }
        if (computes.isCandidate(event.generation())) {
            return onCandidateEvent(database, event);
        }
        if (!computes.isWriter(event.generation())) {
            return actor.ignoreStale(event);
        }
        return boot.isEarly(event) ? DatabaseStep.NOTHING : onWriterEvent(database, event);
    }

    /** A compute whose actor has terminated counts as ended. */
    public DatabaseStep.Go onTerminated(Existing database, int generation) {
        if (computes.isCandidate(generation)) {
            return onCandidateEnded(database, "the compute's actor stopped unexpectedly");
        }
        if (!computes.isWriter(generation)) {
            return DatabaseStep.NOTHING; // This is the usual case: it has reported Ended before.
        }
        return onWriterEnded(
                database, new GenerationEvent.Ended(generation, false, "the compute's actor stopped unexpectedly"));
    }

    private DatabaseStep.Go onWriterEvent(Existing database, GenerationEvent event) {
        return switch (event) {
            case GenerationEvent.InLine queued -> DatabaseStep.act(boot::onInLine);
            case GenerationEvent.AwaitsRoom waits -> DatabaseStep.act(() -> roomWait.onAwaitsRoom(database, waits));
            case GenerationEvent.SleepWanted wanted -> DatabaseStep.act(fullNode::onSleepWanted);
            case GenerationEvent.MoveWanted wanted -> DatabaseStep.act(() -> fullNode.onMoveWanted(database, wanted));
            case GenerationEvent.Accepting accepting -> boot.onAccepting(database, accepting);
            case GenerationEvent.Configured configured -> boot.onConfigured(database, configured);
            case GenerationEvent.HandOverPrepared ready ->
                failover.resolve(database, handoff.onHandOverPrepared(database, ready));
            case GenerationEvent.HandedOver over -> failover.resolve(database, handoff.onWriterEnded(database));
            case GenerationEvent.Load load -> onLoad(database, load);
            case GenerationEvent.Busy busy -> DatabaseStep.act(() -> stopping.onWriterBusy(database));
            case GenerationEvent.Maintained maintained -> stopping.onMaintained(database);
            case GenerationEvent.Figures figures -> DatabaseStep.act(() -> meter.figures(figures));
            case GenerationEvent.Logins logins ->
                DatabaseStep.act(() -> saveLogins(database, logins, computes.writerRef()));
            case GenerationEvent.Slots reported -> onSlots(database, reported);
            case GenerationEvent.Running running -> DatabaseStep.act(() -> statements.onRunning(running));
            case GenerationEvent.Ended ended -> onWriterEnded(database, ended);
            case GenerationEvent.Logged logged -> actor.ignoreStale(logged);
            case GenerationEvent.Executed executed -> actor.ignoreStale(executed);
            case GenerationEvent.Probed probed -> DatabaseStep.NOTHING;
            case GenerationEvent.Followed followed -> actor.ignoreStale(followed);
            case GenerationEvent.Checkpointed checkpointed -> actor.ignoreStale(checkpointed);
            case GenerationEvent.Jobs jobs -> actor.ignoreStale(jobs);
        };
    }

    private DatabaseStep.Go onSlots(Existing database, GenerationEvent.Slots reported) {
        return slots.onReport(database, reported.report()) ? projection.onMeasured(database) : DatabaseStep.NOTHING;
    }

    /** Maintenance uses all the CPU that it gets, which is no reason to scale an idle database up. */
    private DatabaseStep.Go onLoad(Existing database, GenerationEvent.Load load) {
        demand.onWriterReported(database);
        fullNode.reportUse(database);
        return maintenance.isRunning(database)
                ? DatabaseStep.act(() -> autoscaling.meterLoad(database, load))
                : autoscaling.onLoad(database, load);
    }

    /** A statement that changed a role or a subscription waits, so the writer is answered even if a write fails. */
    private void saveLogins(
            Existing database, GenerationEvent.Logins logins, Optional<ActorRef<GenerationCommand>> sender) {
        if (slots.onSubscriptions(database, logins.subscriptions())) {
            // The deletion of a tenant looks for subscriptions in the catalog.
            projection.project(database);
        }
        // A report that crosses a stop must not make the Reconciler undo that stop.
        CompletionStage<Done> subscribed = database.lifecycle() == Lifecycle.STOPPING
                ? CompletableFuture.completedStage(Done.getInstance())
                : demand.onSubscribed(logins.subscribed());
        CompletionStage<Boolean> saved = Outcome.attempt(() -> actor.services()
                        .catalog()
                        .logins(database.spec().databaseId(), logins.scope(), logins.logins()))
                .thenCompose(written -> subscribed)
                .handle((done, failure) -> failure == null);
        awaitListeners(logins)
                .handle((done, failure) -> Done.getInstance())
                .thenCompose(listening -> saved)
                .thenAccept(isSaved -> sender.ifPresent(writer -> writer.tell(logins.answer(isSaved))));
    }

    /** The first answer starts the workers of subscriptions, whose triggers can send notifications. */
    private CompletionStage<?> awaitListeners(GenerationEvent.Logins logins) {
        return logins.subscribed() && logins.batch() == 1
                ? Outcome.attempt(
                        () -> actor.services().scheduler().awaitListeners().apply(actor.id()))
                : CompletableFuture.completedStage(Done.getInstance());
    }

    private DatabaseStep.Go onWriterEnded(Existing database, GenerationEvent.Ended ended) {
        computes.onWriterEnded();
        statements.onWriterEnded();
        actor.timers().cancel(DatabaseTimer.STOP_DEADLINE);
        actor.timers().cancel(DatabaseTimer.KILL_DEADLINE);
        quorum.tell(new QuorumCommand.Release(ended.generation()));
        return switch (database.lifecycle()) {
            case BOOTING -> roomWait.onEnded(database).orElseGet(() -> failover.onEndedWhileBooting(database, ended));
            case READY -> failover.onEndedWhileReady(database, ended);
            case STOPPING -> stopping.onWriterStopped(database, ended);
            case DELETING -> DatabaseStep.act(() -> removal.resume(database));
            case ABSENT, CREATING, STOPPED, ERROR, DELETED -> actor.ignoreStale(ended);
        };
    }

    private DatabaseStep.Go onCandidateEvent(Existing database, GenerationEvent event) {
        return switch (event) {
            case GenerationEvent.Followed followed ->
                failover.resolve(database, handoff.onFollowed(database, followed));
            case GenerationEvent.Accepting accepting ->
                failover.resolve(database, promotion.onAccepting(database, accepting));
            case GenerationEvent.Configured configured ->
                failover.resolve(database, promotion.onConfigured(database, configured));
            case GenerationEvent.Ended ended -> onCandidateEnded(database, ended.reason());
            case GenerationEvent.AwaitsRoom waits -> failover.resolve(database, handoff.onAwaitsRoom(database, waits));
            case GenerationEvent.SleepWanted wanted -> actor.ignoreStale(wanted);
            case GenerationEvent.MoveWanted wanted -> actor.ignoreStale(wanted);
            case GenerationEvent.InLine queued -> actor.ignoreStale(queued);
            case GenerationEvent.HandOverPrepared ready -> actor.ignoreStale(ready);
            case GenerationEvent.HandedOver over -> actor.ignoreStale(over);
            case GenerationEvent.Load load -> actor.ignoreStale(load);
            case GenerationEvent.Probed probed -> actor.ignoreStale(probed);
            case GenerationEvent.Busy busy -> actor.ignoreStale(busy);
            case GenerationEvent.Maintained maintained -> actor.ignoreStale(maintained);
            case GenerationEvent.Checkpointed checkpointed -> actor.ignoreStale(checkpointed);
            case GenerationEvent.Jobs jobs -> actor.ignoreStale(jobs);
            case GenerationEvent.Figures figures -> actor.ignoreStale(figures);
            // A candidate sends logins only after it has taken over.
            case GenerationEvent.Logins logins ->
                DatabaseStep.act(() -> saveLogins(database, logins, computes.candidateRef()));
            case GenerationEvent.Slots reported -> onSlots(database, reported);
            case GenerationEvent.Running running -> actor.ignoreStale(running);
            case GenerationEvent.Logged logged -> actor.ignoreStale(logged);
            case GenerationEvent.Executed executed -> actor.ignoreStale(executed);
        };
    }

    private DatabaseStep.Go onCandidateEnded(Existing database, String reason) {
        computes.onCandidateEnded();
        return failover.resolve(database, handoff.onCandidateEnded(database, reason));
    }
}
