package io.spg99.lifecycle.actor;

import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.capacity.FullNode;
import io.spg99.lifecycle.database.capacity.RoomWait;
import io.spg99.lifecycle.database.children.ChildSpawner;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.handoff.CandidatePromotion;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.handoff.MoveRequest;
import io.spg99.lifecycle.database.handoff.Moving;
import io.spg99.lifecycle.database.handoff.Takeover;
import io.spg99.lifecycle.database.history.Archiving;
import io.spg99.lifecycle.database.history.Expiry;
import io.spg99.lifecycle.database.history.FreshCheckpoints;
import io.spg99.lifecycle.database.history.HistoryEventHandler;
import io.spg99.lifecycle.database.history.HistoryQuestions;
import io.spg99.lifecycle.database.history.OperationCancellation;
import io.spg99.lifecycle.database.history.Restoration;
import io.spg99.lifecycle.database.history.TimelineSwitch;
import io.spg99.lifecycle.database.history.TrialChecks;
import io.spg99.lifecycle.database.job.JobScheduler;
import io.spg99.lifecycle.database.progress.WriterWatch;
import io.spg99.lifecycle.database.provisioning.Creation;
import io.spg99.lifecycle.database.provisioning.Deletions;
import io.spg99.lifecycle.database.provisioning.Removal;
import io.spg99.lifecycle.database.replica.ReplicasChild;
import io.spg99.lifecycle.database.routing.ComputeEventHandler;
import io.spg99.lifecycle.database.routing.StorageEventHandler;
import io.spg99.lifecycle.database.scaling.Autoscaling;
import io.spg99.lifecycle.database.slot.SlotsChild;
import io.spg99.lifecycle.database.standby.StandbyKeeper;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.status.StateChangePublisher;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineDisposal;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.usage.DatabaseMeter;
import io.spg99.lifecycle.database.usage.SleepMaintenance;
import io.spg99.lifecycle.database.usage.StatementMonitor;
import io.spg99.lifecycle.database.writer.Boot;
import io.spg99.lifecycle.database.writer.Failover;
import io.spg99.lifecycle.database.writer.Passivation;
import io.spg99.lifecycle.database.writer.Reconfiguration;
import io.spg99.lifecycle.database.writer.Renaming;
import io.spg99.lifecycle.database.writer.Restarting;
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.lifecycle.database.writer.Waking;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;

/** The parts of one {@link DatabaseActor}. Each part owns the state that it does not persist. */
final class DatabaseParts {

    final RetryingRequests requests;
    final Computes computes;
    final PoolsChild pools;
    final ClientDemand demand;
    final StorageProgress storage;
    final StatementMonitor statements;
    final CandidatePromotion promotion;
    final Handoff handoff;
    final Takeover takeover;
    final Moving moving;
    final ReplicasChild replicas;
    final Autoscaling autoscaling;
    final DatabaseStatus status;
    final CatalogProjection projection;
    final Boot boot;
    final Passivation passivation;
    final Stopping stopping;
    final Failover failover;
    final WriterWatch watch;
    final StandbyKeeper standby;
    final Waking waking;
    final Restarting restarting;
    final FullNode fullNode;
    final JobScheduler jobs;
    final Creation creation;
    final Removal removal;
    final Deletions deletions;
    final Reconfiguration reconfiguration;
    final Renaming renaming;
    final ComputeEventHandler computeEvents;
    final StorageEventHandler storageEvents;
    final Restoration restoration;
    final HistoryQuestions questions;
    final FreshCheckpoints checkpoints;
    final HistoryEventHandler historyEvents;
    final TrialChecks trials;
    final OperationCancellation cancellation;

    /** Makes the parts in the order of their dependencies. Only the pools refer to a later part, {@link Boot}. */
    DatabaseParts(
            DatabaseContext actor,
            ActorRef<ClusterSharding.ShardCommand> shard,
            DatabaseMeter meter,
            StateChangePublisher stateChanges,
            LongSupplier sequenceNumber) {
        requests = new RetryingRequests(actor);
        ChildSpawner spawner = new ChildSpawner(actor.context());
        QuorumChild quorum = new QuorumChild(actor, spawner, requests);
        computes = new Computes(actor, spawner);
        pools = new PoolsChild(actor, spawner, this::startingWriter);
        SleepMaintenance maintenance = new SleepMaintenance(actor, computes);
        demand = new ClientDemand(actor, computes, pools, maintenance, meter);
        storage = new StorageProgress(actor, computes, quorum);
        SlotsChild slots = new SlotsChild(actor, storage);
        statements = new StatementMonitor(actor, computes);
        MoveRequest moveRequest = new MoveRequest(actor);
        promotion = new CandidatePromotion(actor, computes, pools, quorum);
        handoff = new Handoff(actor, computes, pools, moveRequest, promotion);
        takeover = new Takeover(actor, computes, pools, handoff, promotion);
        moving = new Moving(actor, moveRequest, computes, handoff, demand, storage);
        autoscaling = new Autoscaling(actor, computes, storage, handoff, meter);
        replicas = new ReplicasChild(actor, spawner, computes, quorum, demand, storage);
        status = new DatabaseStatus(
                actor,
                requests,
                pools,
                quorum,
                demand,
                storage,
                autoscaling,
                replicas,
                sequenceNumber,
                this::onAccepting);
        projection = new CatalogProjection(actor, demand, storage, status, stateChanges);
        boot = new Boot(actor, requests, computes, pools, quorum, demand, storage, handoff, meter);
        passivation = new Passivation(actor, pools, storage, shard);
        stopping = new Stopping(
                actor,
                requests,
                computes,
                pools,
                demand,
                storage,
                handoff,
                boot,
                status,
                passivation,
                maintenance,
                meter);
        failover = new Failover(actor, computes, pools, demand, handoff, takeover, boot, stopping);
        watch = new WriterWatch(actor, computes, quorum, demand, failover, projection);
        standby = new StandbyKeeper(actor, computes, demand, storage, takeover, stopping, status, projection);
        creation = new Creation(actor, requests, quorum, pools, status, stopping, demand);
        Archiving archiving = new Archiving(actor, quorum, storage, boot, projection);
        TimelineDisposal disposal = new TimelineDisposal(actor);
        removal = new Removal(
                actor,
                requests,
                computes,
                pools,
                quorum,
                demand,
                handoff,
                boot,
                status,
                creation,
                disposal,
                archiving::uploadEnded);
        deletions = new Deletions(actor, pools, demand, slots, status, stopping, removal);
        TimelineSwitch timelineSwitch = new TimelineSwitch(actor, pools, storage, disposal, creation, () -> {
            boot.forgetTimeline();
            quorum.stop();
            storage.forget();
            slots.stop();
            archiving.forget();
            meter.forgetTimeline();
        });
        restoration = new Restoration(actor, pools, storage, status, stopping, archiving, timelineSwitch, projection);
        questions = new HistoryQuestions(actor, storage, archiving);
        checkpoints = new FreshCheckpoints(actor, computes, storage);
        trials = new TrialChecks(actor, storage);
        historyEvents = new HistoryEventHandler(
                actor,
                stopping,
                archiving,
                restoration,
                trials,
                new Expiry(actor, storage, projection, deletions, disposal));
        cancellation = new OperationCancellation(actor, status, restoration, historyEvents, creation, removal);
        waking = new Waking(
                actor, requests, computes, pools, demand, boot, status, stopping, failover, restoration::holdsWakes);
        restarting = new Restarting(actor, computes, pools, maintenance, status, boot, stopping, failover);
        reconfiguration = new Reconfiguration(actor, computes, pools, handoff, status);
        renaming = new Renaming(actor, stopping, status);
        fullNode = new FullNode(actor, computes, pools, demand, replicas, stopping, moving);
        jobs = new JobScheduler(actor, computes, pools, demand, handoff, stopping);
        computeEvents = new ComputeEventHandler(
                actor,
                computes,
                quorum,
                statements,
                handoff,
                promotion,
                autoscaling,
                boot,
                stopping,
                failover,
                removal,
                demand,
                maintenance,
                meter,
                slots,
                projection,
                new RoomWait(actor, computes, pools, demand, replicas, boot, stopping),
                fullNode);
        storageEvents = new StorageEventHandler(
                actor,
                computes,
                quorum,
                storage,
                handoff,
                promotion,
                projection,
                boot,
                stopping,
                failover,
                creation,
                removal,
                archiving);
    }

    private Optional<PoolsChild.StartingWriter> startingWriter() {
        return boot.startingWriter();
    }

    private void onAccepting(Existing database) {
        projection.onAccepting(database);
    }
}
