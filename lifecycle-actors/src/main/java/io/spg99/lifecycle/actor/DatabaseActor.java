package io.spg99.lifecycle.actor;

import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.Database.Command;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.DatabaseTimings;
import io.spg99.lifecycle.database.InternalMessage.Recovered;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseLog;
import io.spg99.lifecycle.database.context.DatabaseTimers;
import io.spg99.lifecycle.database.context.OpenRequests;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.status.StateChangePublisher;
import io.spg99.lifecycle.database.timeline.LagReporter;
import io.spg99.lifecycle.database.usage.DatabaseMeter;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.time.Duration;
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
 * <p>This class has the persistence, and {@link Database} has the protocol. {@link CommandRouter} passes each message to
 * one of the {@link DatabaseParts}.
 *
 * <p>Children are watched. A dead generation counts as ended; pools and quorum are spawned again after a moment. While
 * the journal is unavailable, this actor waits and its children go on. If the journal refuses an event, the actor
 * restarts with a back-off, and its children are stopped.
 */
public final class DatabaseActor extends EventSourcedBehavior<Command, DatabaseEvent, DatabaseState> {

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
            return open.around(new DatabaseActor(context, timers, open, id, journal, shard, services));
        }));
    }

    private DatabaseActor(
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
        // Operators configure the log by this name.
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
