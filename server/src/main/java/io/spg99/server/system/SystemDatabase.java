package io.spg99.server.system;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.thread.Blocking;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.actor.DatabaseActor;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseServices;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.sharding.ShardedDatabases;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperDirectory;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.StashBuffer;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.typed.ClusterSingleton;
import org.apache.pekko.cluster.typed.ClusterSingletonSettings;
import org.apache.pekko.cluster.typed.SingletonActor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the database that holds the journal and the catalog. It is an ordinary database with a {@link Database} actor.
 * But that actor cannot recover from the journal, so this one asks the Safekeepers and object storage:
 *
 * <pre>
 * two Safekeepers are there -> its beginning is read, or decided -> they are told to begin it, if they never were
 *                           -> the highest number they have promised -> the Database actor
 * </pre>
 *
 * <p>This actor is a cluster singleton. If two run for a moment, the Safekeepers' promises let only one of them write.
 */
public final class SystemDatabase {

    /** The name of the database and of its owner. */
    public static final String NAME = RecoveryRecords.DATABASE_NAME;

    /** The id in logs and directory names. */
    public static final String ID = RecoveryRecords.DATABASE_ID;

    private static final Logger LOG = LoggerFactory.getLogger(SystemDatabase.class);

    private static final String ACTOR = "system-database";

    private static final Duration POSITION_LIMIT = Duration.ofMillis(500);

    private static final Duration CREATE_LIMIT = Duration.ofSeconds(15);

    /** This many messages for the database can wait while its state is being recovered. */
    private static final int MOST_STASHED = 1000;

    private static final SupervisorStrategy AGAIN =
            SupervisorStrategy.restartWithBackoff(Duration.ofMillis(100), Duration.ofSeconds(5), 0.1);

    /** Each probe starts a server process. */
    private static final Duration LOOK_EVERY = Duration.ofSeconds(5);

    private static final Duration RELEASE_AGAIN = Duration.ofMinutes(10);

    private static final Database.Command LOOK = new Database.FromGateway(new LeaseCommand.Unanswered(ID));

    private sealed interface Message {}

    private record Word(Database.Command command) implements Message {}

    private record Found(Base base, boolean created) implements Message {}

    private record Begun(Base base) implements Message {}

    private record Promised(Base base, int generation) implements Message {}

    /**
     * Triggers a probe, also while nobody writes, so that a hang is over before a wake or a takeover needs the journal.
     */
    private enum Look implements Message {
        INSTANCE
    }

    private enum Release implements Message {
        INSTANCE
    }

    private record Released(Optional<Throwable> failure) implements Message {}

    private record Failed(String step, Throwable reason) implements Message {}

    /** The start is repeated while the Safekeepers or the bucket are away. Health names those, and not this actor. */
    private static final class NotYetException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        NotYetException(Failed failed) {
            super("the system database cannot start yet, failed step: " + failed.step(), failed.reason());
        }
    }

    /**
     * The system database needs these services beside those of every database.
     *
     * @param quorum completes when two Safekeepers can be reached
     * @param blocking runs the work that blocks
     */
    public record Surroundings(
            SystemTimeline timeline,
            SystemTimeline.NewBase bases,
            SafekeeperDirectory safekeepers,
            CompletionStage<?> quorum,
            Executor blocking) {}

    private final ActorContext<Message> context;
    private final TimerScheduler<Message> timers;
    private final StashBuffer<Message> stash;
    private final DatabaseServices services;
    private final Surroundings surroundings;

    private SystemDatabase(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            StashBuffer<Message> stash,
            DatabaseServices services,
            Surroundings surroundings) {
        this.context = context;
        this.timers = timers;
        this.stash = stash;
        this.services = services;
        this.surroundings = surroundings;
    }

    /** Called on each node that may host the database. The returned ref reaches the single running actor. */
    public static ActorRef<Database.Command> start(
            ActorSystem<?> system, DatabaseServices services, Surroundings surroundings) {
        Behavior<Message> retrying = Behaviors.supervise(Behaviors.<Message>setup(context ->
                        Behaviors.withTimers(timers -> Behaviors.withStash(
                                MOST_STASHED,
                                stash ->
                                        new SystemDatabase(context, timers, stash, services, surroundings).finding()))))
                .onFailure(NotYetException.class, AGAIN);
        Behavior<Message> behavior = Supervisor.of(system).supervise(retrying, ACTOR, OnFailure.RESTART_UNTIL_DONE);
        return ClusterSingleton.get(system)
                .init(SingletonActor.of(
                                Behaviors.transformMessages(
                                        Database.Command.class,
                                        behavior,
                                        match -> match.match(Database.Command.class, Word::new)),
                                ACTOR)
                        .withStopMessage(Database.Leave.INSTANCE)
                        .withSettings(ClusterSingletonSettings.create(system).withRole(ShardedDatabases.ROLE)));
    }

    /** Returns a proxy, for a node that cannot host the system database. */
    public static ActorRef<Database.Command> proxy(ActorSystem<?> system) {
        return ClusterSingleton.get(system)
                .init(SingletonActor.of(Behaviors.<Database.Command>empty(), ACTOR)
                        .withStopMessage(Database.Leave.INSTANCE)
                        .withSettings(ClusterSingletonSettings.create(system).withRole(ShardedDatabases.ROLE)));
    }

    private Behavior<Message> finding() {
        pipe(
                "finding its timeline",
                surroundings
                        .quorum()
                        .thenCompose(there -> blocking(() -> {
                            Base base = surroundings.timeline().base(surroundings.bases());
                            return new Found(base, surroundings.timeline().isCreated());
                        })));
        return Behaviors.receive(Message.class)
                .onMessage(Word.class, this::onEarlyWord)
                .onMessage(Found.class, found -> {
                    if (found.created()) {
                        askPromised(found.base());
                    } else {
                        begin(found.base());
                    }
                    return Behaviors.same();
                })
                .onMessage(Begun.class, begun -> {
                    askPromised(begun.base());
                    return Behaviors.same();
                })
                .onMessage(Promised.class, this::onPromised)
                .onMessage(Failed.class, failed -> {
                    throw new NotYetException(failed);
                })
                .build();
    }

    private Behavior<Message> onEarlyWord(Word word) {
        if (word.command() instanceof Database.Leave) {
            return Behaviors.stopped();
        }
        // A sender that gets no reply asks again.
        if (!stash.isFull()) {
            stash.stash(word);
        }
        return Behaviors.same();
    }

    private void begin(Base base) {
        ActorRef<QuorumCommand> quorum =
                context.spawnAnonymous(services.quorum().apply(base.timeline()));
        CompletionStage<QuorumReply> created = AskPattern.ask(
                quorum,
                QuorumCommand.Create::new,
                CREATE_LIMIT,
                context.getSystem().scheduler());
        pipe(
                "creating its timeline",
                created.thenCompose(reply -> blocking(() -> {
                    if (!(reply instanceof QuorumReply.Created)) {
                        throw new IOException("the Safekeepers did not create the timeline: " + reply);
                    }
                    surroundings.timeline().setCreated();
                    return new Begun(base);
                })));
    }

    /** Not all Safekeepers need to answer. A number that is too low is refused, and the next attempt is higher. */
    private void askPromised(Base base) {
        List<CompletableFuture<Integer>> answers = surroundings.safekeepers().reachable().values().stream()
                .map(safekeeper -> promised(safekeeper, base.timeline()))
                .toList();
        pipe(
                "asking the Safekeepers for their promised generation",
                CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                        .thenApply(all -> new Promised(
                                base,
                                answers.stream()
                                        .mapToInt(CompletableFuture::resultNow)
                                        .max()
                                        .orElse(TimelineBase.CREATION))));
    }

    private CompletableFuture<Integer> promised(ActorRef<SafekeeperCommand> safekeeper, TimelineBase timeline) {
        return AskPattern.<SafekeeperCommand, SafekeeperReply>ask(
                        safekeeper,
                        replyTo -> new SafekeeperCommand.GetPosition(timeline.timeline(), replyTo),
                        POSITION_LIMIT,
                        context.getSystem().scheduler())
                .handle((reply, failure) -> reply instanceof SafekeeperReply.Position position
                        ? Math.max(TimelineBase.CREATION, position.promised())
                        : TimelineBase.CREATION)
                .toCompletableFuture();
    }

    private Behavior<Message> onPromised(Promised promised) {
        LOG.info("the system database starts after generation {}", promised.generation());
        Tunables tunables = new Tunables(IdleTimeout.NEVER, false, Profile.L1, Profile.L1, PoolMode.SESSION)
                .with(new Retention(Duration.ZERO, Optional.empty()));
        DatabaseSpec spec = new DatabaseSpec(
                ID,
                NAME,
                ID,
                NAME,
                NAME,
                Profile.L1,
                promised.base().timeline().timeline().value(),
                tunables,
                Optional.empty(),
                Optional.empty());
        ActorRef<Database.Command> database = context.spawn(
                DatabaseActor.ofJournal(
                        spec,
                        promised.base(),
                        promised.generation(),
                        context.spawnAnonymous(Behaviors.ignore()),
                        services),
                ID);
        context.watch(database);
        timers.startTimerWithFixedDelay(Look.INSTANCE, LOOK_EVERY);
        releaseFormerTimelines();
        return stash.unstashAll(running(database, false));
    }

    /**
     * Only now are the timelines from before a recovery of no further use: until the Safekeepers have the new one,
     * another attempt at recovery would start from them. {@link TimelineDeletion} keeps them for another day.
     */
    private void releaseFormerTimelines() {
        context.pipeToSelf(
                blocking(surroundings.timeline()::formerTimelines)
                        .thenCompose(former -> CompletableFuture.allOf(former.stream()
                                .map(timeline ->
                                        services.timelines().delete(timeline).toCompletableFuture())
                                .toArray(CompletableFuture[]::new))),
                (done, failure) -> new Released(Optional.ofNullable(failure)));
    }

    private Behavior<Message> onReleased(Released released) {
        released.failure().ifPresent(reason -> {
            LOG.warn("cannot delete the system database's former timelines yet: {}", reason.toString());
            timers.startSingleTimer(Release.INSTANCE, RELEASE_AGAIN);
        });
        return Behaviors.same();
    }

    private Behavior<Message> running(ActorRef<Database.Command> database, boolean leaving) {
        return Behaviors.receive(Message.class)
                .onMessage(Released.class, this::onReleased)
                .onMessage(Release.class, release -> {
                    releaseFormerTimelines();
                    return Behaviors.same();
                })
                .onMessage(Look.class, look -> {
                    database.tell(LOOK);
                    return Behaviors.same();
                })
                .onMessage(Word.class, word -> {
                    database.tell(word.command());
                    return word.command() instanceof Database.Leave ? running(database, true) : Behaviors.same();
                })
                .onSignal(Terminated.class, dead -> {
                    if (leaving) {
                        return Behaviors.stopped();
                    }
                    throw new IllegalStateException("the system database's actor has stopped: restarting it");
                })
                .build();
    }

    private <T> CompletionStage<T> blocking(Callable<T> step) {
        return Blocking.run(surroundings.blocking(), step);
    }

    private void pipe(String step, CompletionStage<? extends Message> outcome) {
        context.pipeToSelf(outcome, (message, failure) -> failure == null ? message : new Failed(step, failure));
    }
}
