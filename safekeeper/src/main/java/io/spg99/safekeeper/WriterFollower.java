package io.spg99.safekeeper;

import io.spg99.base.thread.Delay;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.log.LogFailedException;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.safekeeper.receive.WalReceiver;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperReply;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Runs the receiver that takes a writer's WAL, and reports its positions to the owner that has attached it. It belongs
 * to a {@link TimelineProtocol}, whose thread calls it. Only the methods of the listener run on the receiver's thread.
 */
final class WriterFollower implements WalReceiver.Listener {

    /**
     * @param owner receives the positions
     * @param streaming whether the receiver has a stream from the writer
     */
    private record Attached(
            WalReceiver receiver, TimelineLog log, ActorRef<SafekeeperReply> owner, boolean streaming) {}

    /** The time between two position reports. The writer gets positions at once, on its own connection. */
    private static final Duration REPORT_INTERVAL = Duration.ofMillis(100);

    /** Delays the next report while read replicas wait for it. The actors' timers are too coarse for that. */
    private static final Delay REPORT_FOR_REPLICAS = Delay.ofMillis(10).on(Runnable::run);

    private final TimelineId timeline;
    private final TimelineProtocol.World world;
    private final Runnable wakeReaders;

    /** True from a PROGRESS until the REPORT after it. */
    private final AtomicBoolean progressTold = new AtomicBoolean();

    private @Nullable Attached attached;

    /** Whether read replicas follow the timeline, as the last quorum position said. */
    private boolean hasReplicas;

    /** @param wakeReaders tells the readers of the timeline that it may have more WAL */
    WriterFollower(TimelineId timeline, TimelineProtocol.World world, Runnable wakeReaders) {
        this.timeline = timeline;
        this.world = world;
        this.wakeReaders = wakeReaders;
    }

    boolean isAttached() {
        return attached != null;
    }

    boolean isAttachedTo(int generation) {
        return attached != null && attached.receiver().generation() == generation;
    }

    boolean isStreaming() {
        return attached != null && attached.streaming();
    }

    /** Returns the owner that waits for this receiver's reports, or empty if the receiver was stopped. */
    Optional<ActorRef<SafekeeperReply>> ownerOf(WalReceiver receiver) {
        return Optional.ofNullable(attached)
                .filter(now -> now.receiver() == receiver)
                .map(Attached::owner);
    }

    /** Follows the writer of a generation for which the log is established. A repeated request keeps its receiver. */
    void attach(TimelineLog log, SafekeeperCommand.Attach attach) {
        Attached now = attached;
        if (now != null
                && now.receiver().generation() == attach.generation()
                && now.receiver().writer().equals(attach.writer())) {
            attached = new Attached(now.receiver(), log, attach.replyTo(), now.streaming());
            now.receiver().donors(attach.donors());
        } else {
            stop();
            WalReceiver next = new WalReceiver(
                    new WalReceiver.Self(world.id(), attach.former(), world.identity(), world.group()),
                    log,
                    attach.generation(),
                    attach.writer(),
                    attach.donors(),
                    this,
                    world.connector(),
                    world.threads(),
                    world.maxWal());
            attached = new Attached(next, log, attach.replyTo(), false);
            next.start();
        }
        report();
    }

    void stop() {
        Attached now = attached;
        attached = null;
        world.timers().cancel(TimelineProtocol.Tick.REPORT);
        progressTold.set(false);
        if (now != null) {
            now.receiver().stop();
        }
    }

    @Override
    public void following(WalReceiver source, boolean up) {
        world.self().tell(new TimelineProtocol.StreamChanged(source, up));
    }

    @Override
    public void progress(WalReceiver source) {
        if (progressTold.compareAndSet(false, true)) {
            world.self().tell(TimelineProtocol.Tick.PROGRESS);
        }
    }

    @Override
    public void stranded(WalReceiver source, Lsn at) {
        world.self().tell(new TimelineProtocol.Stranded(source, at));
    }

    @Override
    public void failed(WalReceiver source, LogFailedException reason) {
        world.self().tell(new TimelineProtocol.ReceiverFailed(source, reason));
    }

    /** Notes that a receiver's stream has begun or ended, and returns whether that is news. */
    boolean setStreaming(WalReceiver receiver, boolean up) {
        Attached now = attached;
        if (now == null || now.receiver() != receiver || now.streaming() == up) {
            return false;
        }
        attached = new Attached(receiver, now.log(), now.owner(), up);
        return true;
    }

    void onStranded(WalReceiver receiver, Lsn at) {
        ownerOf(receiver)
                .ifPresent(owner ->
                        owner.tell(new SafekeeperReply.Stranded(world.id(), timeline, receiver.generation(), at)));
    }

    void onQuorumPosition(SafekeeperCommand.QuorumPosition position) {
        hasReplicas = position.replicas();
        Attached now = attached;
        if (now != null && now.receiver().generation() == position.generation()) {
            now.receiver().quorum(position.lsn());
        }
    }

    /** Progress before the next report is not sent, because that would be one message per commit. */
    void onProgress() {
        wakeReaders.run();
        report();
        if (hasReplicas) {
            REPORT_FOR_REPLICAS.run(() -> world.self().tell(TimelineProtocol.Tick.REPORT));
        } else {
            world.timers().startSingleTimer(TimelineProtocol.Tick.REPORT, REPORT_INTERVAL);
        }
    }

    void onReport() {
        progressTold.set(false);
        wakeReaders.run();
        report();
    }

    /** Sends the position to the owner, if there is one. */
    void report() {
        Attached now = attached;
        if (now != null) {
            now.owner().tell(position(now.log()));
        }
    }

    /** Returns the position of the log, with the state of the receiver if one is attached. */
    SafekeeperReply.Position position(TimelineLog open) {
        WalReceiver receiver = attached == null ? null : attached.receiver();
        boolean following = isStreaming();
        Lsn received = receiver == null ? Lsn.ZERO : receiver.received();
        TimelineLog.View view = open.view();
        return new SafekeeperReply.Position(
                world.id(),
                timeline,
                view.promised(),
                view.generation(),
                view.flushed(),
                following,
                following && receiver != null && receiver.isFull(),
                world.source().get(),
                !following || !open.isDiskTight(),
                receiver != null && receiver.isStalled(),
                received.isAfter(view.flushed()) ? received : null);
    }
}
