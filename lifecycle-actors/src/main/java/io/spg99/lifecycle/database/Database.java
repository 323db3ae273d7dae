package io.spg99.lifecycle.database;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.spg99.gateway.client.ClientOrigin;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.ReplicaDemand;
import io.spg99.lifecycle.LifecycleMessage;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.Recovered;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseLog;
import io.spg99.lifecycle.database.context.DatabaseTimers;
import io.spg99.lifecycle.database.context.OpenRequests;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.status.StateChangePublisher;
import io.spg99.lifecycle.database.timeline.LagReporter;
import io.spg99.lifecycle.database.usage.DatabaseMeter;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.storage.message.MessageBounds;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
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
 * It promotes a standby that still runs in the same way.
 *
 * <pre>
 * wake    GenerationStarting(g) -> generation spawned, quorum Prepare(g) -> Recover -> Accepting -> quorum Follow(g)
 *         and, once Configured, pools WriterReady (before that WriterComing, so that Gateways connect meanwhile)
 *         -> Following -> GenerationReady(g)
 * sleep   pools Idle -> generation Maintain -> Maintained -> pools freeze -> stop
 * stop    StoppingStarted -> pools WriterGone -> generation Stop -> Ended -> quorum Release(g) -> GenerationEnded
 * restore RestoreStarted -> seal -> stop -> the old timeline archived -> TimelineReplaced -> quorum Create -> wake
 * delete  StoppingStarted, DatabaseHidden -> generation killed -> GenerationEnded -> the catalog hides it -> WAL archived
 * purge   DeletionStarted -> generation killed -> quorum Delete -> object storage -> catalog -> DatabaseDeleted
 * </pre>
 *
 * <p>This class has the protocol and the persistence. {@link CommandRouter} passes each message to one of the
 * {@link DatabaseParts}. The commands of other actors are nested here, because their class names travel between nodes.
 * The rest of the protocol is {@link InternalMessage}.
 *
 * <p>Children are watched. A dead generation counts as ended; pools and quorum are spawned again after a moment. While
 * the journal is unavailable, this actor waits and its children go on. If the journal refuses an event, the actor
 * restarts with a back-off, and its children are stopped.
 */
public final class Database extends EventSourcedBehavior<Database.Command, DatabaseEvent, DatabaseState> {

    public static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, JournalChoice.ENTITY_TYPE);

    public sealed interface Command
            permits Request, FromGateway, FromReaders, ClientWaits, Move, Leave, InternalMessage {}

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
    public record Look(Optional<String> cancel, ActorRef<StatementsSeen> replyTo) implements Request, LifecycleMessage {

        /** No statement has a longer ID, so a shortened one cancels nothing. */
        private static final int ID_BYTES = 64;

        public Look {
            cancel = cancel.map(id -> MessageBounds.text(id, ID_BYTES));
        }
    }

    /**
     * Wakes the database, also out of {@code error}; answered at once.
     *
     * @param subscribed whether the reason is an enabled subscription
     */
    public record Start(boolean subscribed, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** The catalog's time of the next scheduled job has come; answered at once. */
    public record JobsDue(Instant since, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** Stops the writer, or cancels its start; answered at once. */
    public record Stop(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Databases#restart}. */
    public record Restart(int generation, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Databases#sleepIfUnused}; answered at once. */
    public record SleepIfUnused(ActorRef<DatabaseReply> replyTo) implements LifecycleRequest, LifecycleMessage {}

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
     * @param purge the data is not kept
     * @param dropped SQL asks, so the data is kept for the {@linkplain DeletionPolicy#shortPeriod short period}
     * @param sentAt when the request was first sent, if this is a repetition, which must not undo a later undelete
     */
    public record Delete(
            boolean force, boolean purge, boolean dropped, Optional<Instant> sentAt, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Databases#undelete}. */
    public record Undelete(String name, String tenant, Instant deletedAt, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Histories#locate}. */
    public record Locate(Moment moment, ActorRef<HistoryReply> replyTo) implements HistoryRequest, LifecycleMessage {}

    /** See {@link Histories#show}. */
    public record ShowHistory(Optional<Lsn> before, int limit, ActorRef<HistoryReply> replyTo)
            implements HistoryRequest, LifecycleMessage {}

    /**
     * See {@link Histories#points}.
     *
     * @param point the ID of the point that is to be created or deleted, which makes a repetition harmless
     */
    public record Points(PointRequest request, Optional<TimelineId> point, ActorRef<HistoryReply> replyTo)
            implements HistoryRequest, LifecycleMessage {}

    /** See {@link Histories#trial}. */
    public record Try(String id, Optional<String> build, ActorRef<HistoryReply> replyTo)
            implements HistoryRequest, LifecycleMessage {}

    /**
     * See {@link Histories#restore}.
     *
     * @param timeline the ID of the new timeline, apart from its group; the actor recognizes a repetition by it
     */
    public record Restore(Copy from, List<String> extensions, TimelineId timeline, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {

        /** The list only allows an early refusal. The seal checks all extensions. */
        private static final int MOST_EXTENSIONS = 1000;

        public Restore {
            extensions = MessageBounds.first(extensions, MOST_EXTENSIONS);
        }
    }

    /**
     * See {@link Histories#move}.
     *
     * @param timeline as in {@link Restore}
     */
    public record ChangeGroup(GroupMove move, TimelineId timeline, ActorRef<DatabaseReply> replyTo)
            implements LifecycleRequest, LifecycleMessage {}

    /** See {@link Histories#cancel}. */
    public record Cancel(String operationId, ActorRef<DatabaseReply> replyTo)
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

    /** Names the client for the event of the wake that may follow. */
    public record ClientWaits(ClientOrigin client) implements Command, LifecycleMessage {}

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

        public Movable(String databaseId, int generation) {
            this(databaseId, generation, false, false);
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

    /** It is replaced at every recovery, together with the parts. */
    private CommandRouter router;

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
        DatabaseLog log = new DatabaseLog(id, context::getLog);
        this.actor = new DatabaseContext(
                id,
                context,
                new DatabaseTimers(context, timers),
                log,
                open,
                services,
                timings,
                services.historyServices().lags().problems().reporter(id),
                services.historyServices().lags().loads().reporter(id));
        this.journal = journal;
        this.shard = shard;
        this.meter = new DatabaseMeter(id, services.meter());
        this.lag = new LagReporter(services);
        this.stateChanges = new StateChangePublisher(id, services.catalog(), services.clock(), actor.log()::info);
        router = newRouter();
    }

    private CommandRouter newRouter() {
        DatabaseParts parts =
                new DatabaseParts(actor, shard, meter, stateChanges, () -> lastSequenceNumber(actor.context()));
        return new CommandRouter(actor, parts, lag, Effect());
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
        actor.problems().clear();
        actor.loads().clear();
        lag.clear();
        router.parts().jobs.releaseWake();
        router.parts().standby.forgetMetrics();
        actor.openRequests().takeBegun().forEach(request -> router.answerAtOnce(state, request));
        recovered = false;
    }

    /** Before the end of the recovery, {@code state} is incomplete. {@link OpenRequests} then refuses the requests. */
    private void onPostStop(DatabaseState state) {
        actor.problems().clear();
        actor.loads().clear();
        lag.clear();
        router.parts().jobs.releaseWake();
        router.parts().standby.forgetMetrics();
        if (recovered) {
            actor.openRequests().takeAll().forEach(request -> router.answerAtOnce(state, request));
        }
    }

    /** Starts from fresh parts: after a journal failure this object lives on, but its children and timers do not. */
    private void onRecoveryCompleted() {
        router = newRouter();
        actor.timers().cancelAll();
        actor.tellSelf(Recovered.INSTANCE);
    }

    @Override
    public CommandHandler<Command, DatabaseEvent, DatabaseState> commandHandler() {
        return (state, command) -> {
            recovered |= command instanceof Recovered;
            return recovered ? router.handle(state, command) : Effect().stash();
        };
    }
}
