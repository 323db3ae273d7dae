package io.spg99.compute.replica;

import io.spg99.compute.ComputeMessage;
import io.spg99.compute.capacity.NoRoomException;
import io.spg99.compute.generation.BlockingStep;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.Follower;
import io.spg99.compute.spec.Recovery;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent of one read replica. A {@link ReplicaHost} spawns it, and it reports to its owner. It is never restarted:
 * after any failure it stops, and the owner starts another replica. However it stops, its server and files are removed.
 *
 * <pre>
 * event                                    action
 * spawned                                  send Begun; start the server, and wait until it has caught up
 * started, then every 100 ms               ask the server how far it has replayed; send Replayed
 * Renew                                    extend the lease; maintain the snapshot; send Logged
 * Renew, while it admits no session        the same; send Begun again if it keeps up
 * Follow                                   continue with the WAL of that generation
 * it is unused, and its node is full       send SleepWanted
 * the server, its WAL or its hold fails    send Failed; stop
 * Stop, the owner is gone, the lease ends  stop
 * </pre>
 */
public final class Replica extends AbstractBehavior<Replica.Command> {

    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** The owner renews every second. The lease ends a replica whose Begun or Stop was lost between nodes. */
    private static final Duration LEASE = Duration.ofSeconds(30);

    public sealed interface Command {}

    /**
     * @param end      the quorum position
     * @param sources  the Safekeepers that serve the WAL, best first
     * @param snapshot the end of the newest snapshot
     * @param lastUsed when a session last needed a replica; empty if it must not stop early
     */
    public record Renew(Lsn end, List<WalSource> sources, Lsn snapshot, Optional<Instant> lastUsed)
            implements Command, ComputeMessage {

        public Renew {
            sources = List.copyOf(sources);
        }
    }

    /** A later generation is the writer now. If this message is lost, the replica lags until it is replaced. */
    public record Follow(Recovery later) implements Command, ComputeMessage {}

    public enum Stop implements Command, ComputeMessage {
        INSTANCE
    }

    private enum Poll implements Command {
        INSTANCE
    }

    private record Started(WriterAddress address) implements Command {}

    private record Polled(Lsn replayed) implements Command {}

    /** @param quorum the quorum position before the server was asked */
    private record Refused(Lsn replayed, Lsn quorum) implements Command {}

    private enum StepDone implements Command {
        INSTANCE
    }

    private record StepFailed(Step step, Throwable cause) implements Command {}

    private enum Step {
        START,
        POLL,
        FOLLOW,
        MAINTAIN
    }

    private final ReplicaHost.Begin begin;
    private final TimerScheduler<Command> timers;
    private final Executor blocking;
    private final ReplicaServer server;
    private final ReplayMonitor monitor = new ReplayMonitor();

    /** The latest step of each kind. */
    private final Map<Step, BlockingStep<Command>> steps = new EnumMap<>(Step.class);

    /** Present once the server has caught up. */
    private Optional<WriterAddress> address = Optional.empty();

    private Lsn replayed = Lsn.ZERO;

    static Behavior<Command> create(ReplicaHost.Begin begin, ComputeNode node) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new Replica(context, timers, begin, node)));
    }

    private Replica(
            ActorContext<Command> context, TimerScheduler<Command> timers, ReplicaHost.Begin begin, ComputeNode node) {
        super(context);
        this.begin = begin;
        this.timers = timers;
        this.blocking = node.blocking();
        this.server = new ReplicaServer(node, begin.id(), begin.writer());
        context.watchWith(begin.owner(), Stop.INSTANCE);
        timers.startSingleTimer(Stop.INSTANCE, LEASE);
        begin.owner().tell(new ReplicaEvent.Begun(begin.id(), context.getSelf(), false));
        runUnlessRunning(Step.START, () -> {
            WriterAddress started = server.start(begin.from(), begin.maxStandbyDelay());
            monitor.awaitReplay(started, begin.from().end());
            return new Started(started);
        });
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Command.class, this::onCommand)
                .onSignal(PostStop.class, signal -> onPostStop())
                .build();
    }

    private Behavior<Command> onCommand(Command command) {
        return switch (command) {
            case Renew renew -> onRenew(renew);
            case Follow follow -> onFollow(follow.later());
            case Stop stop -> Behaviors.stopped();
            case Started started -> onStarted(started.address());
            case Poll poll -> onPoll();
            case Polled polled -> onPolled(polled.replayed());
            case Refused refused -> onRefused(refused);
            case StepDone done -> this;
            case StepFailed failed -> onStepFailed(failed);
        };
    }

    private Behavior<Command> onStarted(WriterAddress started) {
        address = Optional.of(started);
        server.offerMemory(() -> begin.owner().tell(new ReplicaEvent.SleepWanted(begin.id())));
        timers.startTimerWithFixedDelay(Poll.INSTANCE, POLL_INTERVAL);
        return onPoll();
    }

    private Behavior<Command> onPoll() {
        Optional<String> failure = server.failure();
        if (failure.isPresent()) {
            return fail(failure.get(), false);
        }
        WriterAddress serving = address.orElseThrow();
        runUnlessRunning(Step.POLL, () -> new Polled(monitor.replayed(serving)));
        return this;
    }

    private Behavior<Command> onPolled(Lsn position) {
        replayed = position;
        begin.owner()
                .tell(new ReplicaEvent.Replayed(
                        begin.id(), address.orElseThrow(), server.received(), replayed, server.heldBack()));
        return this;
    }

    private Behavior<Command> onRenew(Renew renew) {
        timers.startSingleTimer(Stop.INSTANCE, LEASE);
        server.expect(renew.end(), renew.sources());
        forwardLog();
        Lsn position = replayed;
        if (address.isPresent()) {
            server.lastUsed(renew.lastUsed());
            maintain(renew, position);
        } else if (server.refusesSessions()) {
            maintain(renew, position);
            runUnlessRunning(
                    Step.POLL,
                    () -> server.replayedWhileRefusing()
                            .<Command>map(end -> new Refused(end, renew.end()))
                            .orElse(StepDone.INSTANCE));
        }
        return this;
    }

    private void maintain(Renew renew, Lsn position) {
        runUnlessRunning(Step.MAINTAIN, () -> {
            server.measure();
            server.renewHold();
            server.advanceSnapshot(renew.snapshot(), position);
            return StepDone.INSTANCE;
        });
    }

    /** A server that has stopped replaying would miss the end of the transaction, so the owner must not wait for it. */
    private Behavior<Command> onRefused(Refused refused) {
        Optional<String> failure = server.failure();
        if (failure.isPresent()) {
            return fail(failure.get(), false);
        }
        if (refused.replayed().isAfter(replayed) || !refused.replayed().isBefore(refused.quorum())) {
            begin.owner().tell(new ReplicaEvent.Begun(begin.id(), getContext().getSelf(), true));
        }
        replayed = Lsn.max(replayed, refused.replayed());
        return this;
    }

    private Behavior<Command> onFollow(Recovery later) {
        if (address.isPresent()) {
            runUnlessRunning(Step.FOLLOW, () -> {
                server.follow(later);
                return StepDone.INSTANCE;
            });
        }
        return this;
    }

    /** If the other steps keep failing, the owner notices silence or lag, or the hold expires. */
    private Behavior<Command> onStepFailed(StepFailed failed) {
        if (failed.step() == Step.START) {
            return failed.cause() instanceof NoRoomException refusal
                    ? fail("the start failed: " + refusal.getMessage(), true)
                    : fail("the start failed: " + failed.cause(), false);
        }
        LOG.info(
                "a step of a replica failed: database={} replica={} step={} reason={}",
                begin.writer().databaseId(),
                begin.id(),
                failed.step(),
                failed.cause().toString());
        return this;
    }

    private Behavior<Command> fail(String reason, boolean lacksRoom) {
        forwardLog();
        begin.owner().tell(new ReplicaEvent.Failed(begin.id(), reason, lacksRoom));
        return Behaviors.stopped();
    }

    private void forwardLog() {
        for (List<LogLine> lines = server.takeLog(); !lines.isEmpty(); lines = server.takeLog()) {
            begin.owner().tell(new ReplicaEvent.Logged(begin.id(), lines));
        }
    }

    private void runUnlessRunning(Step step, Callable<Command> work) {
        BlockingStep<Command> last = steps.get(step);
        if (last == null || last.done().isDone()) {
            BlockingStep<Command> next = BlockingStep.start(Follower.THREADS, work);
            steps.put(step, next);
            getContext()
                    .pipeToSelf(
                            next.done(), (result, failure) -> result != null ? result : new StepFailed(step, failure));
        }
    }

    private Behavior<Command> onPostStop() {
        server.kill();
        steps.values().forEach(BlockingStep::cancel);
        CompletableFuture<?>[] running =
                steps.values().stream().map(BlockingStep::done).toArray(CompletableFuture<?>[]::new);
        var _ = CompletableFuture.allOf(running).whenCompleteAsync((ended, failure) -> remove(), blocking);
        return this;
    }

    /** Runs on another thread, when no step is running any more. */
    private void remove() {
        try (monitor) {
            server.remove();
        } catch (Exception e) {
            LOG.warn(
                    "cannot remove all of a replica: database={} replica={} reason={}",
                    begin.writer().databaseId(),
                    begin.id(),
                    e.toString());
        }
    }
}
