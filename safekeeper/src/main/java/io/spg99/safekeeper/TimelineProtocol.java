package io.spg99.safekeeper;

import io.spg99.base.thread.Threads;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.safekeeper.log.LineageCuts;
import io.spg99.safekeeper.log.LogFailedException;
import io.spg99.safekeeper.log.SupersededException;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.safekeeper.log.WalDisk;
import io.spg99.safekeeper.receive.WalReceiver;
import io.spg99.safekeeper.serve.ServedTimeline;
import io.spg99.storage.replication.ReplicationConnection;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * Makes every decision of a {@link SafekeeperTimeline}, apart from the actor, so that a simulation can run it. It takes
 * the commands for one timeline strictly in order, and answers what the log has made durable. One thread calls it, which
 * it may block for the length of a sync. {@link PeerFetch} and {@link WriterFollower} have threads of their own, so that
 * a promise never waits for them.
 *
 * <pre>
 * unknown   Create, Restore   -> open;  everything else is answered UnknownTimeline
 * open      Promise           stops receiver and fetch first; what they still append is refused by the log (W2)
 *           Establish         at once if nothing is missing, else by a fetch; repeated ones join it
 *           Attach            a receiver until Detach or a higher promise
 *           Delete            -> unknown, and stopped a while later
 * failed    everything        answered Failed, until opened anew after a while (W7)
 * </pre>
 */
public final class TimelineProtocol {

    public sealed interface Message {}

    /** A command from outside. */
    public record Told(SafekeeperCommand command) implements Message {}

    /** Makes the actor check whether the timeline is still in use. */
    enum CheckUse implements Message {
        INSTANCE
    }

    enum Tick implements Message {
        /** Something moved since the last report. */
        PROGRESS,
        REPORT,
        REOPEN,
        /** Generations have ended, so the unused space in their segment files can be freed. */
        TIDY,
        /** No request for the deleted timeline has arrived for a while. */
        FORGET
    }

    record Fetched(PeerFetch.Job job, @Nullable Throwable trouble) implements Message {}

    record StreamChanged(WalReceiver receiver, boolean up) implements Message {}

    record Stranded(WalReceiver receiver, Lsn at) implements Message {}

    record ReceiverFailed(WalReceiver receiver, LogFailedException reason) implements Message {}

    /** The timeline's disk. */
    public interface Disks {

        /** Returns null if the timeline was never begun here. */
        @Nullable
        WalDisk existing() throws IOException;

        WalDisk create(int segmentSize) throws IOException;

        void delete() throws IOException;
    }

    /**
     * What the protocol uses of its Safekeeper, or of the simulation.
     *
     * @param id     the ID of the store, which every answer names
     * @param stores returns the stores that hold the seats, as far as this one knows
     * @param source returns the address at which this Safekeeper serves WAL
     * @param served the WAL server's timelines, in which the protocol enters its own
     * @param maxWal bytes of WAL at which no more is taken from a writer, see {@link TimelineLog#isFull}
     * @param self   other threads send messages for {@link #onMessage} here
     * @param log    returns a logger that only the caller's thread may use
     */
    public record World(
            SafekeeperId id,
            Supplier<List<SafekeeperId>> stores,
            TlsIdentity identity,
            Supplier<WalSource> source,
            Disks disks,
            Map<TimelineId, ServedTimeline> served,
            ReplicationConnection.Connector connector,
            long maxWal,
            Threads threads,
            ActorRef<Message> self,
            TimerScheduler<Message> timers,
            Supplier<Logger> log,
            SafekeeperGroup group,
            LineageCuts cuts) {}

    /** A disk that failed is not tried again at once. */
    private static final Duration REOPEN_AFTER = Duration.ofSeconds(2);

    /** The delay from a start or a stop until space is freed, so that neither competes with that for the disk. */
    private static final Duration TIDY_AFTER = Duration.ofSeconds(5);

    private static final Duration FORGET_AFTER = Duration.ofMinutes(1);

    private final TimelineId timeline;
    private final World world;
    private final SafekeeperId id;
    private final TimerScheduler<Message> timers;
    private final PeerFetch fetch;
    private final WriterFollower follower;

    /** Null while the timeline is unknown here or failed. */
    private @Nullable TimelineLog log;

    private @Nullable ServedTimeline served;

    /** Why the disk cannot be used; null while it can. */
    private @Nullable String failure;

    /** The last owner that was promised a generation in this run; null before. */
    private @Nullable ActorRef<SafekeeperReply> promisee;

    /** The quorum position at which an earlier instance closed the timeline. It applies only to the first opening. */
    private Lsn closedAtQuorum;

    /** Opens what is on the disk. */
    public TimelineProtocol(TimelineId timeline, World world) {
        this(timeline, world, Lsn.ZERO, Optional.empty());
    }

    /** Opens a timeline that an earlier instance has closed, and continues with what that one knew. */
    TimelineProtocol(TimelineId timeline, World world, Lsn quorum, Optional<ActorRef<SafekeeperReply>> promisee) {
        this.closedAtQuorum = quorum;
        this.promisee = promisee.orElse(null);
        this.timeline = timeline;
        this.world = world;
        this.id = world.id();
        this.timers = world.timers();
        this.fetch = new PeerFetch(timeline, world);
        this.follower = new WriterFollower(timeline, world, this::changed);
        open();
        closedAtQuorum = Lsn.ZERO;
    }

    /** @return false once the timeline is no longer needed */
    public boolean onMessage(Message message) {
        switch (message) {
            case Told told -> onCommand(told.command());
            case Tick tick -> {
                return onTick(tick);
            }
            case CheckUse check -> {}
            case Fetched fetched -> onFetched(fetched);
            case StreamChanged changed -> onStreamChanged(changed);
            case Stranded stranded -> follower.onStranded(stranded.receiver(), stranded.at());
            case ReceiverFailed failed -> onReceiverFailed(failed);
        }
        return true;
    }

    /** Whether the disk has failed and was not reopened yet. */
    boolean hasFailed() {
        return failure != null;
    }

    /** Whether the timeline is neither open nor failed: it was deleted, or never created here. */
    boolean isUnknown() {
        return log == null && failure == null;
    }

    /** Whether the timeline is open, and has no writer, no reader and no work left. */
    boolean isIdle() {
        return served != null
                && !served.hasStreams()
                && !follower.isAttached()
                && !fetch.isRunning()
                && !timers.isTimerActive(Tick.TIDY);
    }

    /** Returns up to where clients may read. No file has this, and no owner repeats it for a sleeping database. */
    Lsn quorumPosition() {
        return served == null ? Lsn.ZERO : served.quorum();
    }

    Optional<ActorRef<SafekeeperReply>> promisee() {
        return Optional.ofNullable(promisee);
    }

    private Logger logger() {
        return world.log().get();
    }

    private void onCommand(SafekeeperCommand command) {
        act(command);
        noteUse();
    }

    private void noteUse() {
        ServedTimeline serving = served;
        if (serving != null) {
            serving.used(world.threads().nanoTime(), follower.isAttached(), follower.isStreaming());
        }
    }

    private void act(SafekeeperCommand command) {
        switch (command) {
            case SafekeeperCommand.Create create -> onCreate(create);
            case SafekeeperCommand.Restore restore -> onRestore(restore);
            case SafekeeperCommand.Promise promise -> onPromise(promise);
            case SafekeeperCommand.Establish establish -> onEstablish(establish);
            case SafekeeperCommand.Attach attach -> onAttach(attach);
            case SafekeeperCommand.Detach detach -> onDetach(detach);
            case SafekeeperCommand.QuorumPosition position -> onQuorumPosition(position);
            case SafekeeperCommand.Trim trim -> onTrim(trim);
            case SafekeeperCommand.GetPosition get -> onGetPosition(get);
            case SafekeeperCommand.Delete delete -> onDelete(delete);
            case SafekeeperCommand.Private own -> {}
        }
    }

    private boolean onTick(Tick tick) {
        switch (tick) {
            case PROGRESS -> follower.onProgress();
            case REPORT -> follower.onReport();
            case REOPEN -> open();
            case TIDY -> onTidy();
            case FORGET -> {
                return log != null || failure != null;
            }
        }
        return true;
    }

    /** Plans to free space. A quick series of generations does not postpone that. */
    private void tidySoon() {
        if (!timers.isTimerActive(Tick.TIDY)) {
            timers.startSingleTimer(Tick.TIDY, TIDY_AFTER);
        }
    }

    private void onTidy() {
        TimelineLog open = log;
        if (open == null) {
            return;
        }
        if (fetch.isRunning()) {
            tidySoon();
            return;
        }
        try {
            open.tidy(!follower.isAttached());
        } catch (IOException e) {
            trouble(open.view().promised(), e);
        }
    }

    // Opening and failing

    private void open() {
        try {
            WalDisk disk = world.disks().existing();
            TimelineLog found = disk == null ? null : TimelineLog.open(disk);
            failure = null;
            if (found != null) {
                opened(found);
            }
        } catch (IOException e) {
            fail(e);
        }
    }

    private void opened(TimelineLog opened) {
        log = opened;
        ServedTimeline next = new ServedTimeline(opened);
        next.used(world.threads().nanoTime(), false, false);
        next.quorum(closedAtQuorum);
        served = next;
        world.served().put(timeline, next);
        tidySoon();
        TimelineLog.View view = opened.view();
        // Thousands of timelines may sleep, so only one that had a writer is worth a line.
        logger().atLevel(opened.wasSearched() ? Level.INFO : Level.DEBUG)
                .log(
                        "timeline={} safekeeper={} open: promised={} generation={} flushed={}",
                        timeline,
                        id,
                        view.promised(),
                        view.generation(),
                        view.flushed());
    }

    private String fail(Throwable trouble) {
        String reason = String.valueOf(trouble.getMessage());
        if (!reason.equals(failure)) {
            logger().error("timeline={} safekeeper={} failed and will be reopened later: {}", timeline, id, reason);
        }
        follower.stop();
        fetch.stop(new SafekeeperReply.Failed(id, timeline, reason));
        closeLog();
        failure = reason;
        timers.startSingleTimer(Tick.REOPEN, REOPEN_AFTER);
        return reason;
    }

    private void closeLog() {
        world.served().remove(timeline);
        if (served != null) {
            served.withdraw();
        }
        served = null;
        TimelineLog open = log;
        log = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                logger().warn("timeline={} safekeeper={} cannot close: {}", timeline, id, e.toString());
            }
        }
    }

    /** Returns the log, or replies to the sender why there is none. */
    private @Nullable TimelineLog logOrAnswer(ActorRef<SafekeeperReply> asker) {
        String reason = failure;
        if (reason != null) {
            asker.tell(new SafekeeperReply.Failed(id, timeline, reason));
        } else if (log == null) {
            asker.tell(new SafekeeperReply.UnknownTimeline(id, timeline));
        }
        return log;
    }

    private SafekeeperReply trouble(int generation, IOException trouble) {
        if (trouble instanceof SupersededException superseded) {
            return new SafekeeperReply.Refused(id, timeline, generation, superseded.promised(), superseded.taken());
        }
        TimelineLog open = log;
        if (open == null || open.failed()) {
            return new SafekeeperReply.Failed(id, timeline, fail(trouble));
        }
        logger().warn("timeline={} safekeeper={} cannot: {}", timeline, id, trouble.getMessage());
        return new SafekeeperReply.Failed(id, timeline, String.valueOf(trouble.getMessage()));
    }

    // Beginning and end

    private void onCreate(SafekeeperCommand.Create create) {
        ActorRef<SafekeeperReply> asker = create.replyTo();
        if (failure != null) {
            logOrAnswer(asker);
            return;
        }
        try {
            TimelineLog open = log;
            if (open == null) {
                TimelineBase base = create.base();
                opened(TimelineLog.create(world.disks().create(base.segmentSize()), base));
            } else if (open.base().systemIdentifier() != create.base().systemIdentifier()) {
                asker.tell(new SafekeeperReply.Failed(id, timeline, "a different timeline with that id exists"));
                return;
            }
            asker.tell(new SafekeeperReply.Created(id, timeline));
        } catch (IOException e) {
            asker.tell(trouble(TimelineBase.CREATION, e));
        }
    }

    private void onRestore(SafekeeperCommand.Restore restore) {
        ActorRef<SafekeeperReply> asker = restore.replyTo();
        if (failure != null) {
            logOrAnswer(asker);
            return;
        }
        try {
            TimelineLog open = log;
            if (open == null) {
                TimelineBase base = restore.base();
                opened(TimelineLog.restore(
                        world.disks().create(base.segmentSize()), base, restore.generation(), restore.ownerToken()));
                logger().warn("timeline={} safekeeper={} was missing here, and is refilled", timeline, id);
            } else {
                if (restore.had()) {
                    open.disown();
                }
                if (open.isRestored() && !open.isEstablished(restore.generation())) {
                    makeWay(open, restore.generation());
                    open.promise(restore.generation(), restore.ownerToken(), true);
                }
            }
            asker.tell(new SafekeeperReply.Restored(id, timeline, world.source().get()));
        } catch (IOException e) {
            asker.tell(trouble(restore.generation(), e));
        }
    }

    private void onDelete(SafekeeperCommand.Delete delete) {
        follower.stop();
        fetch.stop(new SafekeeperReply.UnknownTimeline(id, timeline));
        closeLog();
        try {
            world.disks().delete();
            logger().info("timeline={} safekeeper={} deleted", timeline, id);
            failure = null;
            timers.cancel(Tick.REOPEN);
            // The actor stays for a while, so that messages in flight still get a reply.
            timers.startSingleTimer(Tick.FORGET, FORGET_AFTER);
            delete.replyTo().tell(new SafekeeperReply.Deleted(id, timeline));
        } catch (IOException e) {
            delete.replyTo().tell(new SafekeeperReply.Failed(id, timeline, fail(e)));
        }
    }

    // Promise and establish

    private void onPromise(SafekeeperCommand.Promise promise) {
        ActorRef<SafekeeperReply> asker = promise.replyTo();
        TimelineLog open = logOrAnswer(asker);
        if (open == null) {
            return;
        }
        if (open.isRestored()) {
            // Its promise and WAL were lost, so it has no vote until they are restored.
            asker.tell(new SafekeeperReply.UnknownTimeline(id, timeline));
            return;
        }
        // Every wake needs a promise, so only one that cuts a writer off is worth a line.
        Level level = follower.isStreaming() ? Level.INFO : Level.DEBUG;
        makeWay(open, promise.generation());
        try {
            // A lineage that was stored uncut may be too long for the answer.
            open.cutLineage(world.cuts().onlyUrgent());
            int before = open.view().promised();
            TimelineLog.View view = open.promise(promise.generation(), promise.ownerToken(), promise.won());
            if (before != view.promised()) {
                tidySoon();
                tellSuperseded(asker, before, view.promised());
                logger().atLevel(level)
                        .log(
                                "timeline={} safekeeper={} promised {} -> {}, flushed={}",
                                timeline,
                                id,
                                before,
                                view.promised(),
                                view.flushed());
            }
            asker.tell(new SafekeeperReply.Promised(
                    id,
                    timeline,
                    promise.generation(),
                    view.established(),
                    view.history(),
                    view.flushed(),
                    view.horizon(),
                    world.source().get(),
                    world.stores().get()));
        } catch (IOException e) {
            asker.tell(trouble(promise.generation(), e));
        }
    }

    /**
     * An owner that prepared a generation in advance would otherwise admit clients before it learns that it is
     * superseded.
     */
    private void tellSuperseded(ActorRef<SafekeeperReply> next, int before, int promised) {
        ActorRef<SafekeeperReply> last = promisee;
        promisee = next;
        if (last != null && !last.equals(next)) {
            last.tell(new SafekeeperReply.Refused(id, timeline, before, promised, false));
        }
    }

    /** Stops any receiver or fetch of a lower generation, before {@code generation} is promised (W2). */
    private void makeWay(TimelineLog open, int generation) {
        if (generation > open.view().promised()) {
            follower.stop();
            fetch.stop(new SafekeeperReply.Refused(id, timeline, fetch.generation(), generation, false));
        }
    }

    private void onEstablish(SafekeeperCommand.Establish establish) {
        ActorRef<SafekeeperReply> asker = establish.replyTo();
        TimelineLog open = logOrAnswer(asker);
        if (open == null) {
            return;
        }
        if (fetch.join(establish)) {
            return;
        }
        fetch.stop(new SafekeeperReply.Failed(id, timeline, "superseded by another request to establish a generation"));
        try {
            Lsn from = open.establish(
                    establish.generation(),
                    establish.ownerToken(),
                    establish.history(),
                    establish.end(),
                    establish.horizon());
            if (from.equals(establish.end())) {
                if (establish.unused()) {
                    open.voteAsEstablished(establish.generation());
                }
                asker.tell(new SafekeeperReply.Established(id, timeline, establish.generation(), establish.end()));
            } else {
                startFetch(open, establish, from);
            }
        } catch (IOException e) {
            asker.tell(trouble(establish.generation(), e));
        }
    }

    private void startFetch(TimelineLog open, SafekeeperCommand.Establish establish, Lsn from) {
        logger().info(
                        "timeline={} safekeeper={} fetches {}..{} for generation={}",
                        timeline,
                        id,
                        from,
                        establish.end(),
                        establish.generation());
        // The timer that the promise has started may have fired already, and the next promise may be months away.
        tidySoon();
        fetch.start(open, establish, from);
    }

    private void onFetched(Fetched fetched) {
        PeerFetch.Job job = fetched.job();
        if (!fetch.finish(job)) {
            return;
        }
        Throwable trouble = fetched.trouble();
        SafekeeperReply reply;
        if (trouble == null) {
            changed();
            reply = new SafekeeperReply.Established(id, timeline, job.generation(), job.end());
        } else {
            reply = trouble(job.generation(), trouble instanceof IOException io ? io : new IOException(trouble));
        }
        job.answer(reply);
    }

    // Following a writer

    private void onAttach(SafekeeperCommand.Attach attach) {
        ActorRef<SafekeeperReply> asker = attach.replyTo();
        TimelineLog open = logOrAnswer(asker);
        if (open == null) {
            return;
        }
        if (!attach.isFor(id)) {
            // The sender does not know yet which directory holds the ID. The name in the reply tells it.
            asker.tell(follower.position(open));
            return;
        }
        int promised = open.view().promised();
        if (attach.generation() != promised) {
            asker.tell(new SafekeeperReply.Refused(id, timeline, attach.generation(), promised, false));
            return;
        }
        if (!open.isEstablished(attach.generation())) {
            asker.tell(
                    new SafekeeperReply.Failed(id, timeline, "not established for generation " + attach.generation()));
            return;
        }
        follower.attach(open, attach);
    }

    private void onDetach(SafekeeperCommand.Detach detach) {
        detach.replyTo().tell(new SafekeeperReply.Detached(id, timeline, detach.generation()));
        if (!follower.isAttachedTo(detach.generation())) {
            return;
        }
        follower.stop();
        TimelineLog open = log;
        if (open != null) {
            try {
                open.rest();
                changed();
                tidySoon();
            } catch (IOException e) {
                trouble(detach.generation(), e);
            }
        }
    }

    private void onStreamChanged(StreamChanged changed) {
        if (follower.setStreaming(changed.receiver(), changed.up())) {
            noteUse();
            follower.report();
        }
    }

    private void onReceiverFailed(ReceiverFailed failed) {
        Optional<ActorRef<SafekeeperReply>> owner = follower.ownerOf(failed.receiver());
        if (owner.isPresent()) {
            String reason = fail(failed.reason());
            owner.get().tell(new SafekeeperReply.Failed(id, timeline, reason));
        }
    }

    private void changed() {
        ServedTimeline serving = served;
        if (serving != null) {
            serving.changed();
        }
    }

    private void onGetPosition(SafekeeperCommand.GetPosition get) {
        TimelineLog open = logOrAnswer(get.replyTo());
        if (open != null) {
            get.replyTo().tell(follower.position(open));
        }
    }

    private void onQuorumPosition(SafekeeperCommand.QuorumPosition position) {
        TimelineLog open = log;
        ServedTimeline serving = served;
        if (open != null
                && serving != null
                && position.generation() == open.view().promised()
                && open.isEstablished(position.generation())) {
            serving.quorum(position.lsn());
            follower.onQuorumPosition(position);
        }
    }

    private void onTrim(SafekeeperCommand.Trim trim) {
        TimelineLog open = log;
        if (open == null || trim.generation() != open.view().promised()) {
            return;
        }
        try {
            Lsn before = open.view().horizon();
            Lsn after = open.trim(trim.generation(), trim.horizon());
            if (after.isAfter(before)) {
                open.cutLineage(world.cuts());
                logger().info("timeline={} safekeeper={} removed WAL {}..{}", timeline, id, before, after);
            }
        } catch (IOException e) {
            trouble(trim.generation(), e);
        }
    }

    /** Closes the timeline because the Safekeeper stops. A log that followed a writer saves its position first. */
    public void stop() {
        boolean attached = follower.isAttached();
        follower.stop();
        fetch.stop(new SafekeeperReply.Failed(id, timeline, "the Safekeeper is stopping"));
        TimelineLog open = log;
        if (open != null && attached) {
            try {
                open.rest();
            } catch (IOException e) {
                logger().warn(
                                "timeline={} safekeeper={} cannot save its state at shutdown: {}",
                                timeline,
                                id,
                                e.getMessage());
            }
        }
        closeLog();
    }
}
