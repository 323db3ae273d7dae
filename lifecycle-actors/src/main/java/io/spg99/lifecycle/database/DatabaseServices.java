package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.placement.Relocation;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.autoscale.AutoscalerSettings;
import io.spg99.lifecycle.metrics.ColdStarts;
import io.spg99.lifecycle.metrics.HandoffMetrics;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.model.Profile;
import io.spg99.storage.pageserver.PageserverDirectory;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Clock;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/**
 * The services and settings that the Database actors of one node use.
 *
 * @param quorum     the WAL quorum of one timeline
 * @param generation one run of a compute; it must leave no process behind, however its actor is stopped
 * @param pools      tracks the Gateways that use the database
 * @param pageservers finds the Pageserver that makes a timeline's snapshots
 * @param profiles   gives the resources of each profile
 * @param enforced   whether cgroups enforce the CPU and memory of a profile
 * @param workerId   name of this node, as users see it
 * @param relocation finds generations on other nodes
 * @param replicas   empty if the databases can have no read replicas
 */
public record DatabaseServices(
        Function<TimelineBase, Behavior<QuorumCommand>> quorum,
        BiFunction<GenerationSpec, ActorRef<GenerationEvent>, Behavior<GenerationCommand>> generation,
        Function<ActorRef<PoolsEvent>, Behavior<PoolsCommand>> pools,
        TimelineStore timelines,
        PageserverDirectory pageservers,
        DatabaseCatalog catalog,
        ColdStarts coldStarts,
        HandoffMetrics handoffs,
        Meter meter,
        Function<Profile, io.spg99.compute.spec.ServerProfile> profiles,
        boolean enforced,
        String workerId,
        DatabaseTimings timings,
        HandoffTimings handoffTimings,
        AutoscalerSettings autoscaler,
        Clock clock,
        HistoryServices historyServices,
        Relocation relocation,
        Optional<ReplicaServices> replicas,
        SchedulerServices scheduler) {

    /** Returns these services with another catalog, and with other counters of starts and usage. */
    public DatabaseServices with(DatabaseCatalog otherCatalog, ColdStarts otherStarts, Meter otherMeter) {
        return with(otherCatalog, otherStarts, otherMeter, historyServices, replicas, scheduler);
    }

    public DatabaseServices with(HistoryServices otherHistory) {
        return with(catalog, coldStarts, meter, otherHistory, replicas, scheduler);
    }

    public DatabaseServices with(ReplicaServices otherReplicas) {
        return with(catalog, coldStarts, meter, historyServices, Optional.of(otherReplicas), scheduler);
    }

    public DatabaseServices with(SchedulerServices otherScheduler) {
        return with(catalog, coldStarts, meter, historyServices, replicas, otherScheduler);
    }

    private DatabaseServices with(
            DatabaseCatalog otherCatalog,
            ColdStarts otherStarts,
            Meter otherMeter,
            HistoryServices otherHistory,
            Optional<ReplicaServices> otherReplicas,
            SchedulerServices otherScheduler) {
        return new DatabaseServices(
                quorum,
                generation,
                pools,
                timelines,
                pageservers,
                otherCatalog,
                otherStarts,
                handoffs,
                otherMeter,
                profiles,
                enforced,
                workerId,
                timings,
                handoffTimings,
                autoscaler,
                clock,
                otherHistory,
                relocation,
                otherReplicas,
                otherScheduler);
    }

    /** Returns how often the platform was recovered from its bucket. */
    public int recovery() {
        return historyServices.recovery();
    }
}
