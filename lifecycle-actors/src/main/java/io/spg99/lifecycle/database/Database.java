package io.spg99.lifecycle.database;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.gateway.lease.ReplicaRoutes;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.database.DatabaseState.Absent;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.DatabaseState.Gone;
import io.spg99.lifecycle.database.InternalMessage.Answered;
import io.spg99.lifecycle.database.InternalMessage.DeleteInspected;
import io.spg99.lifecycle.database.InternalMessage.DeletionReserved;
import io.spg99.lifecycle.database.InternalMessage.DemandInspected;
import io.spg99.lifecycle.database.InternalMessage.Elapsed;
import io.spg99.lifecycle.database.InternalMessage.FromFreeze;
import io.spg99.lifecycle.database.InternalMessage.FromGeneration;
import io.spg99.lifecycle.database.InternalMessage.FromHistory;
import io.spg99.lifecycle.database.InternalMessage.FromPageserver;
import io.spg99.lifecycle.database.InternalMessage.FromQuorum;
import io.spg99.lifecycle.database.InternalMessage.GenerationTerminated;
import io.spg99.lifecycle.database.InternalMessage.HandoffElapsed;
import io.spg99.lifecycle.database.InternalMessage.Idle;
import io.spg99.lifecycle.database.InternalMessage.Inspected;
import io.spg99.lifecycle.database.InternalMessage.PassivationInspected;
import io.spg99.lifecycle.database.InternalMessage.PoolsTerminated;
import io.spg99.lifecycle.database.InternalMessage.Proceed;
import io.spg99.lifecycle.database.InternalMessage.Projected;
import io.spg99.lifecycle.database.InternalMessage.Queue;
import io.spg99.lifecycle.database.InternalMessage.QuorumTerminated;
import io.spg99.lifecycle.database.InternalMessage.Recovered;
import io.spg99.lifecycle.database.InternalMessage.ReplicaStatus;
import io.spg99.lifecycle.database.InternalMessage.ReplicasTerminated;
import io.spg99.lifecycle.database.InternalMessage.Wake;
import io.spg99.lifecycle.database.capacity.FullNode;
import io.spg99.lifecycle.database.capacity.RoomWait;
import io.spg99.lifecycle.database.children.ChildSpawner;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.children.QuorumChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseLog;
import io.spg99.lifecycle.database.context.DatabaseTimers;
import io.spg99.lifecycle.database.context.OpenRequests;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.context.Step;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.DatabaseDeleted;
import io.spg99.lifecycle.database.history.Archiving;
import io.spg99.lifecycle.database.history.Expiry;
import io.spg99.lifecycle.database.history.HistoryEventHandler;
import io.spg99.lifecycle.database.history.HistoryQuestions;
import io.spg99.lifecycle.database.history.Restoration;
import io.spg99.lifecycle.database.history.TimelineSwitch;
import io.spg99.lifecycle.database.message.Timer;
import io.spg99.lifecycle.database.provisioning.Creation;
import io.spg99.lifecycle.database.provisioning.Deletions;
import io.spg99.lifecycle.database.provisioning.Removal;
import io.spg99.lifecycle.database.replica.ReplicasChild;
import io.spg99.lifecycle.database.routing.ComputeEventHandler;
import io.spg99.lifecycle.database.routing.StorageEventHandler;
import io.spg99.lifecycle.database.scaling.Autoscaling;
import io.spg99.lifecycle.database.scaling.Handoff;
import io.spg99.lifecycle.database.scaling.MoveRequest;
import io.spg99.lifecycle.database.scaling.Moving;
import io.spg99.lifecycle.database.slot.SlotsChild;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.status.StateChangePublisher;
import io.spg99.lifecycle.database.timeline.LagReporter;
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
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.lifecycle.database.writer.Waking;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.storage.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EffectBuilder;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;

/**
 * The actor of one database. Cluster sharding runs one per database id, on the nodes with role {@code compute}. Its
 * children are the generation that writes, the pools that know its clients, and its WAL quorum.
 *
 * <p>{@link Lifecycle} has its states and transitions. An event is normally persisted before it is acted on. A wake
 * is the exception, to save time: it spawns the generation and asks for promises while {@code GenerationStarting} is
 * written, and admits clients before {@code GenerationReady} is. The next promises are requested after a stop, with no
 * event. docs/internals/lifecycle.md says why this is safe.
 *
 * <p>After a restart the actor continues from its journal. It resumes a creation or deletion, and treats a writer as
 * lost: that writer died with the actor, or cannot reach a quorum once the next generation has its promises. If the
 * previous incarnation stopped its writer for a handoff and the candidate still runs, this one promotes the candidate.
 *
 * <pre>
 * wake    GenerationStarting(g) -> generation spawned, quorum Prepare(g) -> Recover -> Accepting -> quorum Follow(g)
 *         and, once Configured, pools WriterReady (before that WriterComing, so that Gateways connect meanwhile)
 *         -> Following -> GenerationReady(g)
 * sleep   pools Idle -> generation Maintain -> Maintained -> stop
 * stop    StoppingStarted -> pools WriterGone -> generation Stop -> Ended -> quorum Release(g) -> GenerationEnded
 * restore RestoreStarted -> seal -> stop -> the old timeline archived -> TimelineReplaced -> quorum Create -> wake
 * delete  StoppingStarted, DatabaseHidden -> generation killed -> GenerationEnded -> the catalog hides it -> WAL archived
 * purge   DeletionStarted -> generation killed -> quorum Delete -> object storage -> catalog -> DatabaseDeleted
 * </pre>
 *
 * <p>This class routes each message to the part that handles it, and performs the {@link Step} that the part returns.
 * Each part owns the state that it does not persist. {@link #makeParts} lists them. The commands of other actors are
 * nested here, because their class names travel between nodes. The rest of the protocol is {@link InternalMessage}.
 *
 * <p>Children are watched. A dead generation counts as ended; pools and quorum are spawned again after a moment. While
 * the journal is unavailable, this actor waits and its children go on. If the journal refuses an event, the actor
 * restarts with a back-off, and its children are stopped.
 */
public final class Database extends EventSourcedBehavior<Database.Command, DatabaseEvent, DatabaseState> {

    public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, JournalChoice.ENTITY_TYPE);

    public sealed interface Command permits Request, FromGateway, FromReaders, Move, Leave, InternalMessage {}

    /** A command that is sent once and gets exactly one answer, even if the actor stops or restarts first. */
    public sealed interface Request extends Command {
        ActorRef<?> replyTo();
    }

    public sealed interface LifecycleRequest extends Request {
        @Override
        ActorRef<DatabaseReply> replyTo();
    }

    public sealed interface HistoryRequest extends Request {
        @Override
        ActorRef<HistoryReply> replyTo();
    }

    /** Creates the database; answered when its timeline exists. Repeating it is harmless. */
    public record Create(DatabaseSpec spec, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    public record Describe(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

    /**
     * Asks for the statements that the database's sessions are running, without waking it.
     *
     * @param cancel the id of a statement to cancel
     */
    public record Look(Optional<String> cancel, ActorRef<StatementsSeen> replyTo)
            implements Request, LifecycleMessage {}

    /**
     * Wakes the database, also out of {@code error}; answered at once.
     *
     * @param subscribed whether the reason is an enabled subscription
     */
    public record Start(boolean subscribed, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {
        public Start(ActorRef<DatabaseReply> replyTo) {
            this(false, replyTo);
        }
    }

    /** Stops the writer, or cancels its start; answered at once. */
    public record Stop(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

    /** Ends all sessions, also the pooled ones that outlive a stop, and stops the writer; answered at once. */
    public record Disconnect(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

    /** @param size empty to leave it as it is */
    public record Change(Tunables tunables, Optional<Profile> size, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Databases#rename}. */
    public record Rename(String from, String to, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** Gives the next writer another profile, and replaces one that runs by a handoff; answered at once. */
    public record Scale(Profile profile, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /**
     * @param force also while client connections are active
     * @param purge the data is not kept; an earlier release sends no such field, and keeps no data
     * @param dropped SQL asks, so the data is kept for the {@linkplain DeletionPolicy#shortPeriod short period}
     */
    public record Delete(boolean force, boolean purge, boolean dropped, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {

        public Delete(boolean force, boolean purge, ActorRef<DatabaseReply> replyTo) {
            this(force, purge, false, replyTo);
        }

        public Delete(boolean force, ActorRef<DatabaseReply> replyTo) {
            this(force, false, replyTo);
        }
    }

    /** See {@link Databases#undelete}. */
    public record Undelete(String name, String tenant, Instant deletedAt, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Histories#locate}. */
    public record Locate(Moment moment, ActorRef<HistoryReply> replyTo) implements HistoryRequest, LifecycleMessage {}

    /** See {@link Histories#show}. */
    public record ShowHistory(Optional<Lsn> before, int limit, ActorRef<HistoryReply> replyTo)
            implements HistoryRequest, LifecycleMessage {}

    /** See {@link Histories#points}. */
    public record Points(PointRequest request, ActorRef<HistoryReply> replyTo)
            implements HistoryRequest, LifecycleMessage {}

    /** See {@link Histories#restore}. */
    public record Restore(Copy from, List<String> extensions, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {

        public Restore {
            // An earlier release sends no list.
            extensions = List.copyOf(Objects.requireNonNullElse(extensions, List.of()));
        }

        public Restore(Copy from, ActorRef<DatabaseReply> replyTo) {
            this(from, List.of(), replyTo);
        }
    }

    /** See {@link Histories#move}. */
    public record ChangeGroup(GroupMove move, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** A Gateway's lease command, which the actor passes on to the pools. */
    public record FromGateway(
            @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
            @JsonSubTypes({
                @JsonSubTypes.Type(value = LeaseCommand.Acquire.class, name = "acquire"),
                @JsonSubTypes.Type(value = LeaseCommand.Renew.class, name = "renew"),
                @JsonSubTypes.Type(value = LeaseCommand.Draining.class, name = "draining"),
                @JsonSubTypes.Type(value = LeaseCommand.Unanswered.class, name = "unanswered"),
                @JsonSubTypes.Type(value = LeaseCommand.Release.class, name = "release")
            })
            LeaseCommand command)
            implements Command, LifecycleMessage {}

    /** A Gateway's report of its read sessions. */
    public record FromReaders(ReplicaDemand demand) implements Command, LifecycleMessage {}

    /**
     * Prepares the database to leave the sender's node. The sender repeats this for as long as it wants the move.
     * Answer: {@link Movable}, or none while the database is not ready for it.
     *
     * @param generation for {@link MoveKind#GENERATION}, the one to move; otherwise 0
     * @param urgent     whether the writer moves even if that ends open transactions
     */
    public record Move(MoveKind kind, int generation, boolean urgent, ActorRef<Movable> replyTo)
            implements Command, LifecycleMessage {}

    /**
     * Sharding may now move the actor, or the generation is no longer in use.
     *
     * @param stays says instead that no other node can run the writer, so the sender should not wait for it
     * @param lacksRoom whether it stays because no other node has memory for it
     */
    public record Movable(String databaseId, int generation, boolean stays, boolean lacksRoom)
            implements LifecycleMessage {

        public Movable(String databaseId, int generation, boolean stays) {
            this(databaseId, generation, stays, false);
        }

        public Movable(String databaseId, int generation) {
            this(databaseId, generation, false);
        }
    }

    /** Sharding's stop message: stops the writer cleanly, and then the actor. */
    public enum Leave implements Command {
        INSTANCE
    }

    private final ActorRef<ClusterSharding.ShardCommand> shard;
    private final DatabaseContext actor;
    private final JournalChoice journal;
    private final DatabaseMeter meter;
    private final LagReporter lag;
    private final StateChangePublisher stateChanges;

    // These parts are replaced at every recovery.
    private RetryingRequests requests;
    private Computes computes;
    private PoolsChild pools;
    private ClientDemand demand;
    private StorageProgress storage;
    private StatementMonitor statements;
    private Handoff handoff;
    private Moving moving;
    private ReplicasChild replicas;
    private Autoscaling autoscaling;
    private DatabaseStatus status;
    private CatalogProjection projection;
    private Boot boot;
    private Passivation passivation;
    private Stopping stopping;
    private Failover failover;
    private Waking waking;
    private FullNode fullNode;
    private Creation creation;
    private Removal removal;
    private Deletions deletions;
    private Reconfiguration reconfiguration;
    private Renaming renaming;
    private ComputeEventHandler computeEvents;
    private StorageEventHandler storageEvents;
    private Restoration restoration;
    private HistoryQuestions questions;
    private HistoryEventHandler historyEvents;

    /** False until {@link Recovered} has been handled. All other commands are stashed until then. */
    private boolean recovered;

    public static Behavior<Command> create(
            String databaseId, ActorRef<ClusterSharding.ShardCommand> shard, DatabaseServices services) {
        return create(databaseId, new JournalChoice.Durable(databaseId), shard, services);
    }

    /**
     * Creates the actor of the system database. That database contains the journal, so its own events are kept only in
     * memory. The caller reads its initial state from its timeline.
     *
     * @param shard      is asked to passivate the actor when the database is unused; it need not answer
     * @param generation the highest generation that the Safekeepers have promised
     */
    public static Behavior<Command> ofJournal(
            DatabaseSpec spec,
            Base base,
            int generation,
            ActorRef<ClusterSharding.ShardCommand> shard,
            DatabaseServices services) {
        DatabaseState known =
                Existing.known(spec, base, generation, services.clock().instant());
        return create(spec.databaseId(), new JournalChoice.InMemory(UUID.randomUUID(), known), shard, services);
    }

    private static Behavior<Command> create(
            String id, JournalChoice journal, ActorRef<ClusterSharding.ShardCommand> shard, DatabaseServices services) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            OpenRequests open = new OpenRequests();
            return open.around(new Database(context, timers, open, id, journal, shard, services));
        }));
    }

    private Database(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            OpenRequests open,
            String id,
            JournalChoice journal,
            ActorRef<ClusterSharding.ShardCommand> shard,
            DatabaseServices services) {
        super(
                journal.key(),
                SupervisorStrategy.restartWithBackoff(Duration.ofMillis(200), Duration.ofSeconds(10), 0.2));
        context.setLoggerName(Database.class);
        DatabaseTimings timings =
                journal instanceof JournalChoice.InMemory ? services.timings().inHurry() : services.timings();
        this.actor = new DatabaseContext(
                id,
                context,
                new DatabaseTimers(context, timers),
                new DatabaseLog(id, context::getLog),
                open,
                services,
                timings);
        this.journal = journal;
        this.shard = shard;
        this.meter = new DatabaseMeter(id, services.meter());
        this.lag = new LagReporter(services);
        this.stateChanges = new StateChangePublisher(id, services.catalog(), services.clock(), actor.log()::info);
        makeParts();
    }

    /** Makes the parts in the order of their dependencies. Only the pools refer to a later part, {@link Boot}. */
    private void makeParts() {
        requests = new RetryingRequests(actor);
        ChildSpawner spawner = new ChildSpawner(actor.context());
        QuorumChild quorum = new QuorumChild(actor, spawner, requests);
        computes = new Computes(actor, spawner);
        pools = new PoolsChild(actor, spawner, () -> boot.startingWriter());
        SleepMaintenance maintenance = new SleepMaintenance(actor, computes);
        demand = new ClientDemand(actor, computes, pools, maintenance, meter);
        storage = new StorageProgress(actor, computes, quorum);
        SlotsChild slots = new SlotsChild(actor, storage);
        statements = new StatementMonitor(actor, computes);
        MoveRequest moveRequest = new MoveRequest(actor);
        handoff = new Handoff(actor, computes, pools, quorum, moveRequest);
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
                () -> lastSequenceNumber(actor.context()));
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
        failover = new Failover(actor, computes, pools, demand, handoff, boot, stopping);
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
        historyEvents = new HistoryEventHandler(
                actor, stopping, archiving, restoration, new Expiry(actor, storage, projection, deletions, disposal));
        waking = new Waking(
                actor, requests, computes, pools, demand, boot, status, stopping, failover, restoration::holdsWakes);
        reconfiguration = new Reconfiguration(actor, computes, pools, handoff, status);
        renaming = new Renaming(actor, stopping, status);
        fullNode = new FullNode(actor, computes, pools, demand, replicas, stopping, moving);
        computeEvents = new ComputeEventHandler(
                actor,
                computes,
                quorum,
                statements,
                handoff,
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
                projection,
                boot,
                stopping,
                failover,
                creation,
                removal,
                archiving);
    }

    @Override
    public DatabaseState emptyState() {
        return journal.initial();
    }

    @Override
    public String journalPluginId() {
        return journal instanceof JournalChoice.InMemory ? "pekko.persistence.journal.inmem" : super.journalPluginId();
    }

    @Override
    public String snapshotPluginId() {
        return journal instanceof JournalChoice.InMemory
                ? "pekko.persistence.no-snapshot-store"
                : super.snapshotPluginId();
    }

    @Override
    public EventHandler<DatabaseState, DatabaseEvent> eventHandler() {
        return DatabaseState::transition;
    }

    @Override
    public RetentionCriteria retentionCriteria() {
        return journal instanceof JournalChoice.InMemory
                ? RetentionCriteria.disabled()
                : RetentionCriteria.snapshotEvery(actor.timings().snapshotEvery(), 2)
                        .withDeleteEventsOnSnapshot();
    }

    @Override
    public SignalHandler<DatabaseState> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(RecoveryCompleted.instance(), state -> onRecoveryCompleted())
                .onSignal(PreRestart.instance(), this::onPreRestart)
                .onSignal(PostStop.instance(), this::onPostStop)
                .build();
    }

    private void onPreRestart(DatabaseState state) {
        lag.clear();
        actor.openRequests().takeBegun().forEach(request -> answerAtOnce(state, request));
        recovered = false;
    }

    /** Before the end of the recovery, {@code state} is incomplete. {@link OpenRequests} then refuses the requests. */
    private void onPostStop(DatabaseState state) {
        lag.clear();
        if (recovered) {
            actor.openRequests().takeAll().forEach(request -> answerAtOnce(state, request));
        }
    }

    /** Answers a request that the actor cannot finish. A request that only reads gets what is known already. */
    private void answerAtOnce(DatabaseState state, Request request) {
        if (request instanceof Describe describe && state instanceof Existing) {
            describe.replyTo().tell(status.describe(state));
        } else if (request instanceof ShowHistory show && state instanceof Existing database) {
            CompletionStage<Void> unused =
                    questions.listArchived(database, show).thenAccept(show.replyTo()::tell);
        } else {
            OpenRequests.refuse(request);
        }
    }

    /** Starts from fresh parts: after a journal failure this object lives on, but its children and timers do not. */
    private void onRecoveryCompleted() {
        makeParts();
        actor.timers().cancelAll();
        actor.tellSelf(Recovered.INSTANCE);
    }

    @Override
    public CommandHandler<Command, DatabaseEvent, DatabaseState> commandHandler() {
        return (state, command) -> recovered || command instanceof Recovered
                ? handle(state, command)
                : Effect().stash();
    }

    private Effect<DatabaseEvent, DatabaseState> handle(DatabaseState state, Command command) {
        if (command instanceof Request request && !actor.openRequests().begin(request)) {
            return ignoreStale(request);
        }
        return switch (state) {
            case Absent absent -> onWithoutDatabase(absent, command);
            case Gone gone -> onWithoutDatabase(gone, command);
            case Existing database -> database.isHidden() ? onHidden(database, command) : onExisting(database, command);
        };
    }

    /** Handles a command when the database does not exist yet, or has been deleted. */
    private Effect<DatabaseEvent, DatabaseState> onWithoutDatabase(DatabaseState nothing, Command command) {
        return switch (command) {
            case Create create ->
                nothing instanceof Absent
                        ? onFirstCreate(create)
                        : answer(create.replyTo(), new DatabaseReply.Conflict("the database was deleted"));
            case Delete delete ->
                nothing instanceof Absent
                        ? onDeleteBeforeCreate(delete)
                        : answer(delete.replyTo(), new DatabaseReply.NotFound());
            case Undelete undelete -> answer(undelete.replyTo(), new DatabaseReply.NotFound());
            case Describe describe -> answer(describe.replyTo(), new DatabaseReply.NotFound());
            case Look look -> answer(look.replyTo(), StatementsSeen.ASLEEP);
            case Start start -> answer(start.replyTo(), new DatabaseReply.NotFound());
            case Stop stop -> answer(stop.replyTo(), new DatabaseReply.NotFound());
            case Disconnect disconnect -> answer(disconnect.replyTo(), new DatabaseReply.NotFound());
            case Change change -> answer(change.replyTo(), new DatabaseReply.NotFound());
            case Rename rename -> answer(rename.replyTo(), new DatabaseReply.NotFound());
            case Scale scale -> answer(scale.replyTo(), new DatabaseReply.NotFound());
            case Locate locate -> answer(locate.replyTo(), new HistoryReply.NotFound());
            case Points points -> answer(points.replyTo(), new HistoryReply.NotFound());
            case ShowHistory show -> answer(show.replyTo(), new HistoryReply.NotFound());
            case Restore restore -> answer(restore.replyTo(), new DatabaseReply.NotFound());
            case ChangeGroup change -> answer(change.replyTo(), new DatabaseReply.NotFound());
            case Inspected inspected -> runNow(() -> status.onInspected(nothing, inspected));
            case DeleteInspected inspected -> answer(inspected.request().replyTo(), new DatabaseReply.NotFound());
            case DeletionReserved reserved ->
                runNow(() ->
                        reserved.replyTo().ifPresent(replyTo -> actor.answer(replyTo, new DatabaseReply.NotFound())));
            case FromGateway lease -> runNow(() -> ClientDemand.onLeaseWithoutDatabase(lease.command()));
            case FromReaders readers -> runNow(() -> readers.demand().replyTo().tell(ReplicaRoutes.NONE));
            case Move move -> runNow(() -> move.replyTo().tell(new Movable(actor.id(), move.generation())));
            case Leave leave -> Effect().stop();
            case Recovered signal -> onRecoveredWithoutDatabase();
            case Elapsed elapsed -> onElapsedWithoutDatabase(elapsed);
            case PassivationInspected inspected -> Effect().none();
            case Wake wake -> ignoreStale(command);
            case Idle idle -> ignoreStale(command);
            case Queue queue -> ignoreStale(command);
            case FromGeneration event -> ignoreStale(command);
            case FromQuorum event -> ignoreStale(command);
            case FromPageserver reply -> ignoreStale(command);
            case FromHistory event -> ignoreStale(command);
            case FromFreeze event -> ignoreStale(command);
            case Proceed proceed -> ignoreStale(command);
            case HandoffElapsed elapsed -> ignoreStale(command);
            case GenerationTerminated dead -> ignoreStale(command);
            case PoolsTerminated dead -> ignoreStale(command);
            case ReplicasTerminated dead -> ignoreStale(command);
            case ReplicaStatus reported -> ignoreStale(command);
            case QuorumTerminated dead -> ignoreStale(command);
            case Answered<?> answered -> ignoreStale(command);
            case Projected projected -> ignoreStale(command);
            case DemandInspected inspected -> ignoreStale(command);
        };
    }

    /** A hidden database refuses its users. Its WAL is still archived, and it can still leave its Safekeeper group. */
    private Effect<DatabaseEvent, DatabaseState> onHidden(Existing database, Command command) {
        return switch (command) {
            case Describe describe -> onExisting(database, command);
            case Delete delete -> onExisting(database, command);
            case Undelete undelete -> onExisting(database, command);
            case ChangeGroup change -> onExisting(database, command);
            case LifecycleRequest other -> answer(other.replyTo(), new DatabaseReply.Conflict(Deletions.BEING_DELETED));
            case Points points -> answer(points.replyTo(), new HistoryReply.Conflict(Deletions.BEING_DELETED));
            case FromGateway lease -> runNow(() -> deletions.onLease(database, lease.command()));
            case FromReaders readers -> runNow(() -> readers.demand().replyTo().tell(ReplicaRoutes.NONE));
            default -> onExisting(database, command);
        };
    }

    private Effect<DatabaseEvent, DatabaseState> onExisting(Existing database, Command command) {
        return switch (command) {
            case Create create -> perform(database, creation.onCreateAgain(database, create.replyTo()));
            case Describe describe -> runNow(() -> status.onDescribe(describe.replyTo()));
            case Look look -> runNow(() -> statements.onLook(database, look));
            case Start start -> perform(database, waking.onStart(database, start.subscribed(), start.replyTo()));
            case Stop stop -> perform(database, stopping.onStop(database, stop.replyTo()));
            case Disconnect disconnect -> perform(database, stopping.onDisconnect(database, disconnect.replyTo()));
            case Change change -> perform(database, reconfiguration.onChange(database, change));
            case Rename rename -> perform(database, renaming.onRename(database, rename));
            case Scale scale -> perform(database, reconfiguration.onScale(database, scale));
            case Delete delete -> perform(database, deletions.onDelete(database, delete));
            case Undelete undelete -> perform(database, deletions.onUndelete(database, undelete));
            case Locate locate -> runNow(() -> questions.onLocate(database, locate));
            case Points points -> perform(database, historyEvents.onPoints(database, points));
            case ShowHistory show -> runNow(() -> questions.onShow(database, show));
            case Restore restore -> perform(database, restoration.onRestore(database, restore));
            case ChangeGroup change ->
                perform(
                        database,
                        database.lifecycle() == Lifecycle.DELETING
                                ? removal.onChangeGroup(database, change)
                                : restoration.onChangeGroup(database, change));
            case FromGateway lease ->
                runNow(() -> {
                    demand.onLease(database, lease.command());
                    fullNode.reportUse(database);
                });
            case FromReaders readers ->
                runNow(() -> {
                    replicas.onDemand(database, readers.demand());
                    fullNode.reportUse(database);
                });
            case Move move -> runNow(() -> moving.onMove(database, move));
            case Leave leave -> onLeave(database);
            case Recovered signal -> onRecovered(database);
            case Wake wake -> perform(database, waking.onWake(database));
            case Idle idle -> perform(database, fullNode.onIdle(database, idle));
            case Queue queue -> runNow(() -> autoscaling.onQueue(queue.clients()));
            case FromGeneration event -> perform(database, computeEvents.onEvent(database, event.event()));
            case FromQuorum event -> perform(database, storageEvents.onQuorum(database, event.event()));
            case FromPageserver reply -> perform(database, storageEvents.onPageserver(database, reply.reply()));
            case FromHistory event -> perform(database, historyEvents.onEvent(database, event.event()));
            case FromFreeze event -> onFreeze(database, event.event());
            case Proceed proceed -> onProceed(database);
            case HandoffElapsed elapsed -> performHandoff(database, handoff.onTimer(database, elapsed.timer()));
            case GenerationTerminated dead ->
                perform(database, computeEvents.onTerminated(database, dead.generation()));
            case PoolsTerminated dead -> runNow(() -> pools.onTerminated(dead.dead()));
            case ReplicasTerminated dead ->
                runNow(() -> {
                    replicas.onTerminated(dead.dead());
                    fullNode.onReplicasEnded(database);
                });
            case ReplicaStatus reported ->
                runNow(() -> replicas.onStatus(reported, () -> projection.project(database)));
            case QuorumTerminated dead -> perform(database, storageEvents.onQuorumTerminated(database, dead.dead()));
            case Answered<?> answered -> onAnswered(database, answered);
            case Projected projected -> perform(database, projection.onProjected(database, projected.outcome()));
            case Inspected inspected -> runNow(() -> status.onInspected(database, inspected));
            case DeleteInspected inspected -> perform(database, deletions.onInspected(database, inspected));
            case DeletionReserved reserved -> perform(database, deletions.onReserved(database, reserved));
            case DemandInspected inspected -> perform(database, waking.onDemandInspected(database, inspected));
            case PassivationInspected inspected -> perform(database, passivation.onInspected(database, inspected));
            case Elapsed elapsed -> onElapsed(database, elapsed.timer());
        };
    }

    // ---- creation and deletion ---------------------------------------------------------------------------------

    private Effect<DatabaseEvent, DatabaseState> onFirstCreate(Create create) {
        return persist(new Absent(), "created", new DatabaseCreated(create.spec(), actor.now()))
                .thenRun((DatabaseState state) -> creation.begin((Existing) state, create.replyTo()));
    }

    /** Persists the deletion of a database that has no events, so that a late Create cannot create it. */
    private Effect<DatabaseEvent, DatabaseState> onDeleteBeforeCreate(Delete delete) {
        return persist(new Absent(), "deleted before it was created", new DatabaseDeleted(actor.now()))
                .thenRun((DatabaseState state) -> {
                    // If this fails, the Reconciler finds the row.
                    requests.ask(() -> actor.services().catalog().remove(actor.id()));
                    actor.answer(delete.replyTo(), new DatabaseReply.NotFound());
                    passivation.passivate();
                });
    }

    private Effect<DatabaseEvent, DatabaseState> onRemoved(Existing database) {
        return persist(database, "all its data was removed", new DatabaseDeleted(actor.now()))
                .thenRun(() -> actor.log().forgetName(database.spec()))
                .thenRun(passivation::passivate);
    }

    // ---- recovery ----------------------------------------------------------------------------------------------

    private Effect<DatabaseEvent, DatabaseState> onRecoveredWithoutDatabase() {
        recovered = true;
        passivation.schedule();
        return Effect().unstashAll();
    }

    private Effect<DatabaseEvent, DatabaseState> onRecovered(Existing database) {
        recovered = true;
        actor.log().name(database);
        projection.onRecovered(database);
        historyEvents.proceedLater();
        if (database.scaleState() == ScaleState.STOPPING_OLD
                && computes.adoptCandidate(database.scaling().candidate())) {
            return perform(database, failover.resolve(database, handoff.onAdopted(database)))
                    .thenUnstashAll();
        }
        if (database.lifecycle() == Lifecycle.READY) {
            demand.markLostWithActor(database.generation());
        }
        return switch (database.lifecycle()) {
            case CREATING -> {
                creation.resume(database);
                yield Effect().unstashAll();
            }
            case DELETING -> {
                removal.resume(database);
                yield Effect().unstashAll();
            }
            case BOOTING, READY, STOPPING ->
                persist(
                                database,
                                "the node that ran the database was lost",
                                stopping.generationEnded(database, false, "the actor that owned the writer was lost"))
                        .thenRun((DatabaseState state) -> stopping.onStopped())
                        .thenUnstashAll();
            case ABSENT, STOPPED, ERROR, DELETED -> {
                if (database.hasStarted()) {
                    boot.mayHaveSkipped(database);
                }
                stopping.onStopped();
                yield Effect().unstashAll();
            }
        };
    }

    // ---- messages that concern more than one part --------------------------------------------------------------

    /** A handoff that begins here sends Leave again when the old writer has stopped, or when it has failed. */
    private Effect<DatabaseEvent, DatabaseState> onLeave(Existing database) {
        if (handoff.awaitsLeave()) {
            return performHandoff(database, handoff.onLeave());
        }
        historyEvents.onLeave(database);
        if (handoff.isLeftToNextActor()) {
            return Effect().stop();
        }
        Optional<Step.Go> stop = stopping.onLeave(database);
        if (stop.isPresent()) {
            return perform(database, stop.get());
        }
        return historyEvents.staysToArchive(database)
                ? Effect().none()
                : Effect().stop();
    }

    /** Leaving the node, a restore and a handoff freeze the pools. */
    private Effect<DatabaseEvent, DatabaseState> onFreeze(Existing database, FreezeEvent event) {
        if (restoration.isDraining(database)) {
            restoration.onDrained();
            historyEvents.proceedLater();
        }
        return stopping.isDraining(database)
                ? perform(database, stopping.onDrained(database))
                : performHandoff(database, handoff.onFreeze(database, event));
    }

    /** A deferred stop comes before the next step of a handoff. */
    private Effect<DatabaseEvent, DatabaseState> onProceed(Existing database) {
        Optional<Step.Go> stop = stopping.stopIfDue(database);
        if (stop.isPresent()) {
            return perform(database, stop.get());
        }
        return stopping.isLeaving()
                ? ignoreStale(Proceed.INSTANCE)
                : performHandoff(database, handoff.proceed(database));
    }

    private Effect<DatabaseEvent, DatabaseState> onAnswered(Existing database, Answered<?> answered) {
        if (requests.isStale(answered)) {
            return ignoreStale(answered);
        }
        return switch (database.lifecycle()) {
            case CREATING -> perform(database, creation.onAnswered(database, answered.outcome(), removal::begin));
            case BOOTING -> perform(database, boot.onQuorum(database, answered.outcome()));
            case DELETING ->
                removal.onAnswered(database, answered.outcome())
                        ? onRemoved(database)
                        : Effect().none();
            case READY ->
                handoff.awaitsQuorum()
                        ? performHandoff(database, handoff.onQuorum(database, answered.outcome()))
                        : perform(database, storageEvents.onFollowedAgain(answered.outcome()));
            case STOPPED, ERROR ->
                runNow(() -> {
                    boot.onAheadAnswered(database, answered.outcome());
                    historyEvents.proceedLater();
                });
            case ABSENT, STOPPING, DELETED -> ignoreStale(answered);
        };
    }

    private Effect<DatabaseEvent, DatabaseState> onElapsedWithoutDatabase(Elapsed elapsed) {
        return elapsed.timer() == Timer.PASSIVATE ? runNow(passivation::passivate) : ignoreStale(elapsed);
    }

    private Effect<DatabaseEvent, DatabaseState> onElapsed(Existing database, Timer timer) {
        return switch (timer) {
            case RETRY -> onRetry(database);
            case BOOT_DEADLINE ->
                database.lifecycle() == Lifecycle.BOOTING ? perform(database, boot.onDeadline()) : ignoreStale(timer);
            case FOLLOW -> runNow(() -> boot.onFollowNow(database));
            case MAINTENANCE_SILENCE -> perform(database, stopping.onMaintained(database));
            case STOP_DEADLINE -> perform(database, stopping.onDeadline(database));
            case KILL_DEADLINE -> runNow(computes::onKillDeadline);
            case LEAVE_DRAINED -> perform(database, stopping.onDrained(database));
            case LEAVE_DEADLINE, LAST_UPLOAD -> stopping.isLeaving() ? Effect().stop() : ignoreStale(timer);
            case ERROR_PAUSE -> runNow(() -> pools.tell(PoolsCommand.Admit.INSTANCE));
            case PASSIVATE -> runNow(passivation::onDue);
            case CHECK_PAGESERVER -> runNow(() -> storage.onCheckDue(database));
            case RESPAWN_POOLS -> perform(database, pools.onRespawnDue(database));
            case RESPAWN_QUORUM -> runNow(() -> storageEvents.askQuorumAgain(database));
            case ARCHIVE, FIND_END, CATCH_UP_DEADLINE, RESTORE_PAUSE, RESTORE_DEADLINE, RESTORE_ANSWER, EXPIRY ->
                perform(database, historyEvents.onElapsed(database, timer));
            case POINT_PAUSE, POINT_ANSWER, RECORD_ARCHIVE ->
                perform(database, historyEvents.onElapsed(database, timer));
            case TELL_WAKE -> runNow(() -> projection.publish(database));
            case PROJECT -> runNow(() -> projection.project(database));
        };
    }

    private Effect<DatabaseEvent, DatabaseState> onRetry(Existing database) {
        return switch (database.lifecycle()) {
            case CREATING -> runNow(() -> creation.resume(database));
            case DELETING -> runNow(() -> removal.resume(database));
            case STOPPED -> perform(database, waking.onRetryWhileStopped(database));
            case BOOTING -> perform(database, waking.onRetryWhileBooting(database));
            case ABSENT, READY, STOPPING, ERROR, DELETED -> ignoreStale(Timer.RETRY);
        };
    }

    // ---- effects -----------------------------------------------------------------------------------------------

    private Effect<DatabaseEvent, DatabaseState> performHandoff(Existing database, Step step) {
        return perform(database, failover.resolve(database, step));
    }

    private EffectBuilder<DatabaseEvent, DatabaseState> perform(Existing database, Step.Go step) {
        if (step.events().isEmpty()) {
            step.then().accept(database);
            lag.update(database, storage);
            replicas.update(database);
            projection.removeEndedTrouble(database);
            return Effect().none();
        }
        return persist(database, step.reason(), step.events().toArray(DatabaseEvent[]::new))
                .thenRun((DatabaseState state) -> {
                    step.then().accept((Existing) state);
                    projection.removeEndedTrouble((Existing) state);
                });
    }

    private EffectBuilder<DatabaseEvent, DatabaseState> persist(
            DatabaseState before, String reason, DatabaseEvent... events) {
        List<DatabaseEvent> all = List.of(events);
        return Effect().persist(all).thenRun((DatabaseState after) -> {
            actor.log().name(after);
            replicas.onPersisted(after, all);
            projection.onPersisted(before, after, all, reason);
            lag.update(after, storage);
            historyEvents.proceedLater();
        });
    }

    private <R> Effect<DatabaseEvent, DatabaseState> answer(ActorRef<R> replyTo, R reply) {
        return runNow(() -> actor.answer(replyTo, reply));
    }

    private Effect<DatabaseEvent, DatabaseState> runNow(Runnable action) {
        action.run();
        return Effect().none();
    }

    private Effect<DatabaseEvent, DatabaseState> ignoreStale(Object message) {
        return runNow(() -> actor.ignoreStale(message));
    }
}
