package io.spg99.lifecycle.database.children;

import io.spg99.lifecycle.database.DatabaseProblems.Cause;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage.FromQuorum;
import io.spg99.lifecycle.database.InternalMessage.QuorumTerminated;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.RetryingRequests;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.model.Base;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/**
 * The WAL quorum child of a Database actor. It is spawned by the first request to it. The answer to a request arrives
 * through {@link RetryingRequests}.
 */
public final class QuorumChild {

    private static final Duration CONFIRM_LIMIT = Duration.ofSeconds(3);

    private final DatabaseContext actor;
    private final ChildSpawner spawner;
    private final RetryingRequests requests;
    private final ActorRef<QuorumEvent> events;

    private Optional<ActorRef<QuorumCommand>> child = Optional.empty();

    /** Why commits wait, if the quorum says that Safekeepers are full. */
    private Optional<String> full = Optional.empty();

    /** Why commits wait, if a probe of the writer has found that. */
    private Optional<String> stall = Optional.empty();

    public QuorumChild(DatabaseContext actor, ChildSpawner spawner, RetryingRequests requests) {
        this.actor = actor;
        this.spawner = spawner;
        this.requests = requests;
        this.events = actor.context().messageAdapter(QuorumEvent.class, FromQuorum::new);
    }

    /** Asks the Safekeepers to create the timeline. */
    public void create(Base base) {
        requests.ask(
                spawnIfAbsent(base), QuorumCommand.Create::new, actor.timings().prepareTimeout());
    }

    /** Asks the Safekeepers to delete the timeline. */
    public void delete(Base base) {
        requests.ask(
                spawnIfAbsent(base), QuorumCommand.Delete::new, actor.timings().prepareTimeout());
    }

    /** Asks the Safekeepers for their promises to {@code generation}. */
    public void prepare(Existing database, int generation) {
        boolean first = generation == database.timelines().firstGeneration();
        requests.ask(
                spawnIfAbsent(database.made()),
                replyTo -> new QuorumCommand.Prepare(generation, replyTo, events, first),
                actor.timings().prepareTimeout());
    }

    /** Asks the Safekeepers to follow the writer. The timeout is long enough that the boot deadline comes first. */
    public void followWriter(Existing database, WriterAddress writer) {
        Duration timeout = actor.timings().bootDeadline().multipliedBy(2);
        follow(database, database.generation(), writer, timeout);
    }

    /** Asks the Safekeepers to follow the candidate of a handoff. */
    public void followCandidate(Existing database, WriterAddress candidate) {
        Duration timeout = actor.timings().bootDeadline();
        follow(database, database.scaling().candidate(), candidate, timeout);
    }

    private void follow(Existing database, int generation, WriterAddress writer, Duration timeout) {
        requests.ask(
                spawnIfAbsent(database.made()),
                replyTo -> new QuorumCommand.Follow(generation, writer, replyTo, events),
                timeout);
    }

    /** Does nothing if there is no child. */
    public void tell(QuorumCommand command) {
        child.ifPresent(quorum -> quorum.tell(command));
    }

    /** Asks for the quorum position. The result is empty if there is no child, answer or position. It never fails. */
    public CompletionStage<Optional<Lsn>> position() {
        return child.map(quorum -> AskPattern.<QuorumCommand, QuorumReply>ask(
                                quorum,
                                QuorumCommand.GetPositions::new,
                                actor.timings().activityTimeout(),
                                actor.context().getSystem().scheduler())
                        .handle((reply, failure) -> reply instanceof QuorumReply.Positions positions
                                        && !positions.quorum().equals(Lsn.ZERO)
                                ? Optional.of(positions.quorum())
                                : Optional.<Lsn>empty()))
                .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()));
    }

    /** See {@link QuorumCommand.Confirm}. */
    public CompletionStage<Optional<QuorumEvent.Advanced>> confirm(int generation) {
        return child.map(quorum ->
                        confirm(quorum, generation, actor.context().getSystem().scheduler()))
                .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()));
    }

    /** Confirms for another child of the Database actor, which has the quorum from {@link #ref}. */
    public static CompletionStage<Optional<QuorumEvent.Advanced>> confirm(
            ActorRef<QuorumCommand> quorum, int generation, Scheduler scheduler) {
        return AskPattern.ask(
                quorum, replyTo -> new QuorumCommand.Confirm(generation, replyTo), CONFIRM_LIMIT, scheduler);
    }

    public Optional<ActorRef<QuorumCommand>> ref() {
        return child;
    }

    /** Stops the child, whose timeline was replaced. */
    public void stop() {
        child.ifPresent(actor.context()::stop);
        child = Optional.empty();
        full = Optional.empty();
        showWait();
        requests.abandon();
    }

    public void onWaiting(QuorumEvent.Waiting waiting) {
        full = waiting.reason();
        showWait();
        actor.log()
                .warn(
                        "generation={} {}",
                        waiting.generation(),
                        waiting.reason().orElse("commits continue: the Safekeepers accept WAL again"));
    }

    /** See {@link QuorumCommand.Survey}. */
    public void survey(int generation) {
        tell(new QuorumCommand.Survey(generation));
    }

    /** Returns true if that changes {@link #whyCommitsWait}. */
    public boolean setStall(Optional<String> cause) {
        if (cause.equals(stall)) {
            return false;
        }
        stall = cause;
        // The other cause stays as it is, and the actor has cleared it if the writer is gone.
        if (full.isEmpty()) {
            showWait();
            actor.log().warn("{}", cause.orElse("commits wait no longer"));
        }
        return full.isEmpty();
    }

    private void showWait() {
        actor.problems().set(Cause.COMMITS_WAIT, full.or(() -> stall));
    }

    public Optional<String> whyCommitsWait() {
        return actor.problems().sentence(Cause.COMMITS_WAIT);
    }

    /** Returns true if {@code dead} was the current child, and then starts {@link DatabaseTimer#RESPAWN_QUORUM}. */
    public boolean onTerminated(ActorRef<QuorumCommand> dead) {
        if (child.filter(dead::equals).isEmpty()) {
            return false;
        }
        actor.log().error("the actor of the WAL quorum failed: restarting it in {}", ChildSpawner.RESPAWN_AFTER);
        child = Optional.empty();
        full = Optional.empty();
        showWait();
        actor.timers().start(DatabaseTimer.RESPAWN_QUORUM, ChildSpawner.RESPAWN_AFTER);
        return true;
    }

    private ActorRef<QuorumCommand> spawnIfAbsent(Base base) {
        if (child.isEmpty()) {
            child = Optional.of(
                    spawner.spawn("quorum", actor.services().quorum().apply(base.timeline()), QuorumTerminated::new));
        }
        return child.get();
    }
}
