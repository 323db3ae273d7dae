package io.spg99.lifecycle.database.children;

import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.WriterLocation;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.gateway.pool.PoolsEvent;
import io.spg99.lifecycle.database.Database.Command;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.FromFreeze;
import io.spg99.lifecycle.database.InternalMessage.Idle;
import io.spg99.lifecycle.database.InternalMessage.PassivationInspected;
import io.spg99.lifecycle.database.InternalMessage.PoolsTerminated;
import io.spg99.lifecycle.database.InternalMessage.Queue;
import io.spg99.lifecycle.database.InternalMessage.Wake;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.model.Profile;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.WriterAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/**
 * The connection pools child of a Database actor, which knows the Gateways that use the database. It is spawned when it
 * is first needed, and is then told the database's current state.
 */
public final class PoolsChild {

    /**
     * The writer of a booting database, once it accepts connections.
     *
     * @param open whether clients may use it
     */
    public record StartingWriter(WriterAddress address, boolean open) {}

    private final DatabaseContext actor;
    private final ChildSpawner spawner;
    private final Supplier<Optional<StartingWriter>> startingWriter;
    private final ActorRef<PoolsEvent> events;
    private final ActorRef<FreezeEvent> freezeEvents;

    private Optional<ActorRef<PoolsCommand>> child = Optional.empty();

    /** @param startingWriter returns the writer of a booting database, once that writer accepts connections */
    public PoolsChild(DatabaseContext actor, ChildSpawner spawner, Supplier<Optional<StartingWriter>> startingWriter) {
        this.actor = actor;
        this.spawner = spawner;
        this.startingWriter = startingWriter;
        this.events = actor.context().messageAdapter(PoolsEvent.class, PoolsChild::toCommand);
        this.freezeEvents = actor.context().messageAdapter(FreezeEvent.class, FromFreeze::new);
    }

    private static Command toCommand(PoolsEvent event) {
        return switch (event) {
            case PoolsEvent.Demand demand -> Wake.INSTANCE;
            case PoolsEvent.Idle idle -> new Idle(idle.generation());
            case PoolsEvent.Queue queue -> new Queue(queue.clients());
            case PoolsEvent.Activity activity -> new PassivationInspected(Optional.of(activity));
        };
    }

    public boolean exists() {
        return child.isPresent();
    }

    /** Does nothing if there is no child. */
    public void tell(PoolsCommand command) {
        child.ifPresent(pools -> pools.tell(command));
    }

    // ---- the writer ---------------------------------------------------------------------------------------------

    /** Lets Gateways connect to a compute. They may not use it yet. */
    public void announce(int generation, WriterAddress compute) {
        tell(new PoolsCommand.WriterComing(generation, location(compute)));
    }

    /**
     * Lets Gateways connect to the starting writer, unless it still needs its first configuration. Such a server may lack
     * the owner role or the database's name, and would refuse each login with a FATAL in the log.
     */
    public void announceWriter(Existing database, WriterAddress writer) {
        if (database.configured() > 0) {
            announce(database.generation(), writer);
        }
    }

    /** Lets Gateways use the writer of the current generation. */
    public void admitWriter(Existing database, WriterAddress writer) {
        admit(database, database.generation(), database.runningProfile(), writer);
    }

    /** Lets Gateways use the candidate of a handoff. */
    public void admitCandidate(Existing database, WriterAddress candidate) {
        Profile profile = database.scaling().preparing().orElse(database.runningProfile());
        admit(database, database.scaling().candidate(), profile, candidate);
    }

    private void admit(Existing database, int generation, Profile profile, WriterAddress writer) {
        spawnIfAbsent(database);
        tell(new PoolsCommand.SetServerConnections(
                actor.services().profiles().apply(profile).serverConnections()));
        tell(new PoolsCommand.WriterReady(generation, location(writer)));
    }

    public static WriterLocation location(WriterAddress writer) {
        return new WriterLocation(writer.host(), writer.port(), writer.socket().map(Path::toString));
    }

    /** Holds new transactions back. An unused database needs this too, because a client may arrive meanwhile. */
    public void freeze(Existing database, Duration limit) {
        spawnIfAbsent(database);
        tell(new PoolsCommand.Freeze(limit, freezeEvents));
    }

    /** Freezes the pools, and tells the actor the message that {@code answered} makes of whether they have drained. */
    public void freezeForSleep(Duration limit, Function<Boolean, Command> answered) {
        CompletionStage<FreezeEvent> answer = child.map(pools -> AskPattern.<PoolsCommand, FreezeEvent>ask(
                        pools,
                        replyTo -> new PoolsCommand.FreezeForSleep(limit, replyTo),
                        limit.plus(actor.timings().activityTimeout()),
                        actor.context().getSystem().scheduler()))
                .orElseGet(() -> CompletableFuture.completedStage(new FreezeEvent.Thawed(0, 0, 0)));
        actor.context().pipeToSelf(answer, (event, failure) -> answered.apply(event instanceof FreezeEvent.Drained));
    }

    // ---- refusing clients ---------------------------------------------------------------------------------------

    /**
     * Refuses the clients that wait now. The pools report their demand only once, so they would otherwise wait in vain.
     * Later clients wake the database.
     */
    public void refuseWaiting(Existing database) {
        refuse(database, "57P03", "was stopped by request while it was starting", "Connect again to start it.");
        tell(PoolsCommand.Admit.INSTANCE);
    }

    /**
     * Refuses all clients until the pools are told to admit them again. They are told the cause only if it is a missing
     * build, because other causes can name the platform's files and addresses.
     */
    public void refuseAfterFailedWake(Existing database, boolean lacksBuild) {
        spawnIfAbsent(database);
        refuse(
                database,
                "58000",
                "cannot be started" + (lacksBuild ? ", because " + missingBuild(database) : ""),
                "Try again in " + actor.timings().errorPause().toSeconds()
                        + " s. The database's last_error, which 'spg99 db show' prints, has the cause.");
    }

    /** Refuses the clients that wait now. Later clients try another wake. */
    public void refuseForLackOfRoom(Existing database, GenerationEvent.AwaitsRoom cause) {
        refuse(
                database,
                "53000",
                "cannot wake, because " + cause.reason(),
                cause.tooLarge()
                        ? "Choose a smaller size with 'spg99 db scale', or ask the operator for a larger compute node."
                        : "Try again later. The operator can add a compute node; 'spg99 nodes' shows the room that is left.");
        tell(PoolsCommand.Admit.INSTANCE);
    }

    /** Refuses all clients until the pools are told to admit them again. */
    public void refuseUnrecoverable(Existing database) {
        spawnIfAbsent(database);
        refuse(
                database,
                "58000",
                "cannot be recovered from object storage",
                "The database's last_error, which 'spg99 db show' prints, has the cause.");
    }

    /** Like {@link #refuseUnrecoverable}, when a missing build is why the seal of a recovery has failed. */
    public void refuseWithoutBuild(Existing database) {
        String command =
                MissingBuildException.command(actor.services().timelines().buildOf(database.made()));
        refuseUntilRepaired(database, missingBuild(database), "run '" + command + "'");
    }

    private String missingBuild(Existing database) {
        return MissingBuildException.cause(actor.services().timelines().buildOf(database.made()));
    }

    /** Refuses all clients of a recovered database until the pools are told to admit them again. */
    public void refuseWithoutGroup(Existing database) {
        SafekeeperGroup group = database.spec().timeline().group();
        refuseUntilRepaired(
                database,
                "Safekeeper group " + group + " is not running",
                "start that group, or run 'spg99 groups recover " + group + "'");
    }

    private void refuseUntilRepaired(Existing database, String cause, String repair) {
        spawnIfAbsent(database);
        refuse(database, "58000", "cannot be started, because " + cause, "The operator must " + repair + ".");
    }

    public void refuseDuringDeletion() {
        tell(new PoolsCommand.Refuse(
                new LeaseEvent.Refused("57P03", "database is being deleted", "Use another database.")));
    }

    private void refuse(Existing database, String sqlState, String what, String hint) {
        String message = "database \"" + database.spec().name() + "\" " + what;
        tell(new PoolsCommand.Refuse(new LeaseEvent.Refused(sqlState, message, hint)));
    }

    // ---- activity -----------------------------------------------------------------------------------------------

    /** Asks for the pools' activity. The result is empty if there is no child or no answer. It never fails. */
    public CompletionStage<Optional<PoolsEvent.Activity>> activity() {
        return child.map(pools -> AskPattern.<PoolsCommand, PoolsEvent.Activity>ask(
                                pools,
                                PoolsCommand.GetActivity::new,
                                actor.timings().activityTimeout(),
                                actor.context().getSystem().scheduler())
                        .handle((activity, failure) -> Optional.ofNullable(activity)))
                .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()));
    }

    /** Sends the result of {@link #activity} to the actor, as the message that {@code inspected} makes of it. */
    public void inspectActivity(Function<Optional<PoolsEvent.Activity>, Command> inspected) {
        actor.context()
                .pipeToSelf(
                        activity(),
                        (activity, failure) -> inspected.apply(activity == null ? Optional.empty() : activity));
    }

    /** Returns true if the pools have reported a lease, a waiting client or a connection. */
    public static boolean isInUse(Optional<PoolsEvent.Activity> activity) {
        return activity.filter(known -> known.leases() > 0 || known.waiting() > 0 || known.connections() > 0)
                .isPresent();
    }

    /** Like {@link #isInUse}, but also true if the pools exist and have not answered. */
    public boolean mayBeInUse(Optional<PoolsEvent.Activity> activity) {
        return isInUse(activity) || (activity.isEmpty() && exists());
    }

    // ---- spawning -----------------------------------------------------------------------------------------------

    public void spawnIfAbsent(Existing database) {
        if (exists()) {
            return;
        }
        child = Optional.of(spawner.spawn("pools", actor.services().pools().apply(events), PoolsTerminated::new));
        tell(new PoolsCommand.Ended(lastEnded(database)));
        tell(new PoolsCommand.SetIdleTimeout(database.spec().tunables().idleTimeout()));
        if (database.lifecycle() == Lifecycle.DELETING) {
            refuseDuringDeletion();
        } else if (database.lifecycle() == Lifecycle.READY
                && !database.scaleState().pastTheWriter()) {
            admitWriter(database, database.writer().orElseThrow());
        } else if (database.lifecycle() == Lifecycle.BOOTING) {
            startingWriter.get().ifPresent(starting -> {
                if (starting.open()) {
                    admitWriter(database, starting.address());
                } else {
                    announceWriter(database, starting.address());
                }
            });
        }
    }

    /** No number is used twice, so all generations before the newest have ended. If none runs, the newest has too. */
    private static int lastEnded(Existing database) {
        if (database.scaleState() == ScaleState.TAKING_OVER) {
            return database.generation();
        }
        return switch (database.lifecycle()) {
            case BOOTING, READY, STOPPING -> database.generation() - 1;
            case ABSENT, CREATING, STOPPED, ERROR, DELETING, DELETED -> database.generation();
        };
    }

    /** Starts {@link DatabaseTimer#RESPAWN_POOLS} if {@code dead} was the current child. */
    public void onTerminated(ActorRef<PoolsCommand> dead) {
        if (child.filter(dead::equals).isPresent()) {
            actor.log()
                    .error("the actor of the connection pools failed: restarting it in {}", ChildSpawner.RESPAWN_AFTER);
            child = Optional.empty();
            actor.timers().start(DatabaseTimer.RESPAWN_POOLS, ChildSpawner.RESPAWN_AFTER);
        }
    }

    /** Replaces a dead child at once only if a writer serves. Otherwise the next use spawns one. */
    public DatabaseStep.Go onRespawnDue(Existing database) {
        return database.lifecycle() == Lifecycle.READY && !database.scaleState().pastTheWriter()
                ? DatabaseStep.act(() -> spawnIfAbsent(database))
                : actor.ignoreStale(DatabaseTimer.RESPAWN_POOLS);
    }
}
