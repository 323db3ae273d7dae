package io.spg99.lifecycle.database.replica;

import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.InternalMessage.ReplicaStatus;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.ChildSpawner;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.lifecycle.view.ReadersView;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.quorum.QuorumCommand;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/**
 * The {@link Replicas} child of a Database actor. It exists only while replicas are wanted. The writer stays awake for
 * that time, because a replica needs its records of running transactions, and read sessions fall back to it.
 */
public final class ReplicasChild {

    /** @param connects whether the replicas may connect to other servers, which is fixed at their start */
    private record Child(ActorRef<Replicas.Command> ref, Replicas.Facts told, boolean connects) {}

    private final DatabaseContext actor;
    private final ChildSpawner spawner;
    private final Computes computes;
    private final QuorumChild quorum;
    private final ClientDemand demand;
    private final StorageProgress storage;

    private Optional<Child> child = Optional.empty();
    private Optional<ReplicaStatus> status = Optional.empty();

    public ReplicasChild(
            DatabaseContext actor,
            ChildSpawner spawner,
            Computes computes,
            QuorumChild quorum,
            ClientDemand demand,
            StorageProgress storage) {
        this.actor = actor;
        this.spawner = spawner;
        this.computes = computes;
        this.quorum = quorum;
        this.demand = demand;
        this.storage = storage;
    }

    /** Only a session that waits wakes the database. A report of earlier activity must not undo a stop. */
    public void onDemand(Existing database, ReplicaDemand report) {
        if (report.active() > 0) {
            demand.markUsed();
        }
        if (child.isPresent()) {
            child.get().ref().tell(new Replicas.FromGateway(report));
        } else if (!mayRun(database)) {
            report.replyTo().tell(ReplicaRoutes.NONE);
        } else if (report.waiting() > 0 || (report.active() > 0 && database.lifecycle() == Lifecycle.READY)) {
            spawn(database, report);
        } else {
            report.replyTo().tell(new ReplicaRoutes(List.of(), true));
        }
    }

    /** If replicas may not run, the sessions ask for the writer, and get it or a refusal with the reason. */
    private boolean mayRun(Existing database) {
        boolean hasOrGetsWriter = switch (database.lifecycle()) {
            case BOOTING, READY -> true;
            case STOPPING, STOPPED -> actor.services().meter().exhausted().isEmpty();
            case ABSENT, CREATING, ERROR, DELETING, DELETED -> false;
        };
        return hasOrGetsWriter
                && most(database) > 0
                && actor.services().replicas().isPresent();
    }

    private void spawn(Existing database, ReplicaDemand first) {
        Replicas.Facts facts = facts(database);
        DatabaseServices all = actor.services();
        Replicas.Services services = new Replicas.Services(
                all.replicas().orElseThrow(), all.meter(), all.catalog(), actor.timings(), all.clock());
        ActorRef<ReplicaStatus> self = actor.context().getSelf().narrow();
        Behavior<Replicas.Command> replicas = Replicas.create(actor.id(), services, facts, first, self);
        ActorRef<Replicas.Command> ref = spawner.spawn("replicas", replicas, InternalMessage.ReplicasTerminated::new);
        child = Optional.of(new Child(ref, facts, OutgoingConnections.areAllowed(database.spec())));
        demand.onReplicas(first.connections());
        quorum.tell(new QuorumCommand.HasReplicas(true));
        if (database.lifecycle() == Lifecycle.STOPPING || database.lifecycle() == Lifecycle.STOPPED) {
            actor.tellSelf(InternalMessage.Wake.INSTANCE);
        }
    }

    /** Replicas outlive a writer that is lost, and then ask for the next one. */
    public void onPersisted(DatabaseState state, List<DatabaseEvent> events) {
        if (child.isEmpty()) {
            return;
        }
        if (!(state instanceof Existing database)
                || events.stream().anyMatch(ReplicasChild::endsReplicas)
                || child.get().connects() != OutgoingConnections.areAllowed(database.spec())) {
            end();
            return;
        }
        update(database);
        if (events.stream().anyMatch(DatabaseEvent.GenerationEnded.class::isInstance)) {
            actor.tellSelf(InternalMessage.Wake.INSTANCE);
        }
    }

    /** Stops the replicas, which then ask for no other writer. The next read session that waits starts them again. */
    public void end() {
        child.ifPresent(running -> {
            actor.context().stop(running.ref());
            forget();
        });
    }

    /** Unlike {@link #end}, this lets a transaction finish that has just begun. */
    public void retireUnused() {
        child.ifPresent(running -> running.ref().tell(Replicas.SleepWanted.INSTANCE));
    }

    private static boolean endsReplicas(DatabaseEvent event) {
        return event instanceof DatabaseEvent.StoppingStarted
                || event instanceof DatabaseEvent.WakeFailed
                || event instanceof DatabaseEvent.DatabaseRenamed
                || event instanceof DatabaseEvent.TimelineReplaced
                || event instanceof DatabaseEvent.DatabaseHidden
                || event instanceof DatabaseEvent.DeletionStarted;
    }

    /** Tells the child what has changed. */
    public void update(Existing database) {
        child.ifPresent(running -> {
            Replicas.Facts facts = facts(database);
            if (!facts.equals(running.told())) {
                running.ref().tell(facts);
                child = Optional.of(new Child(running.ref(), facts, running.connects()));
                // The quorum's actor may be a new one.
                quorum.tell(new QuorumCommand.HasReplicas(true));
            }
        });
    }

    private Replicas.Facts facts(Existing database) {
        boolean ready = database.lifecycle() == Lifecycle.READY
                && !database.scaleState().pastTheWriter();
        return new Replicas.Facts(
                most(database),
                database.spec().tunables().idleTimeout(),
                ready ? Optional.of(computes.describeWriter(database)) : Optional.empty(),
                quorum.ref(),
                storage.walSources(),
                storage.known(database).snapshotEnd().orElse(Lsn.ZERO));
    }

    private static int most(Existing database) {
        return database.spec().tunables().readers().replicas();
    }

    /** @param project updates the catalog's copy of the view, which need not follow every change of the lag */
    public void onStatus(ReplicaStatus reported, Runnable project) {
        if (isChild(reported.from())) {
            int before = status.map(ReplicaStatus::running).orElse(0);
            Optional<String> troubleBefore = trouble();
            status = Optional.of(reported);
            actor.loads().onReplicas(reported.heldBack());
            demand.onReplicas(reported.connections());
            if (reported.running() != before || !reported.trouble().equals(troubleBefore)) {
                project.run();
            }
        }
    }

    public void onTerminated(ActorRef<?> dead) {
        if (isChild(dead)) {
            forget();
        }
    }

    private boolean isChild(ActorRef<?> ref) {
        return child.filter(running -> running.ref().equals(ref)).isPresent();
    }

    private void forget() {
        child = Optional.empty();
        status = Optional.empty();
        actor.loads().onReplicas(Optional.empty());
        demand.onReplicasEnded();
        quorum.tell(new QuorumCommand.HasReplicas(false));
    }

    public ReadersView addTo(ReadersView view) {
        return status.map(known ->
                        view.withReplicas(known.running(), known.lag().map(lag -> lag.toMillis() / 1000.0)))
                .orElse(view);
    }

    /** Returns why replicas keep failing, if they do. */
    public Optional<String> trouble() {
        return status.flatMap(ReplicaStatus::trouble);
    }
}
