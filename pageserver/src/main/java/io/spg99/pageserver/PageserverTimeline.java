package io.spg99.pageserver;

import io.spg99.base.fair.Requester;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.SnapshotMaker;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Makes the snapshots of one timeline, at the times that its {@link SnapshotSchedule} gives. It is a child of
 * {@link Pageserver}, which stops it. Its loss does no harm, because the next Advance tells everything again.
 *
 * <pre>
 * state     on                  does, then
 * resting   Advance             tells the schedule; names the newest snapshot to a new asker
 *           the time has come   a worker makes the snapshot                                   -> working
 *           Forget              answers, stops
 * working   Advance             tells the schedule
 *           done                tells the askers; plans the next snapshot                     -> resting
 *           failed              plans another attempt                                         -> resting
 *           Forget              interrupts the worker; answers when it has ended
 * </pre>
 *
 * The times of the snapshots give the timeline's {@link ReplayCost}.
 *
 * <p>In any state, the Advance of a running writer gets Progress, unless the last worker has failed or the present one
 * stands still.
 *
 * <p>In any state, a seal that would replay much WAL gets a snapshot at once, or after the running one. It waits only
 * while a worker advances with this timeline.
 *
 * <p>In any state, a worker deletes what no snapshot needs once the retention time has passed since a snapshot was made,
 * and again as long as there is more. If the database sleeps by then, the parent stops this actor.
 */
final class PageserverTimeline extends AbstractBehavior<PageserverTimeline.Message> {

    sealed interface Message {}

    record Told(PageserverCommand command) implements Message {}

    private enum Due implements Message {
        INSTANCE
    }

    /** Seals wait, so the worker's progress must be checked. */
    private enum CheckSeals implements Message {
        INSTANCE
    }

    /** The objects that a snapshot has replaced are old enough to be deleted. */
    private enum Old implements Message {
        INSTANCE
    }

    private record Done(Lsn triedUpTo, SnapshotMaker.Result result) implements Message {}

    /** A snapshot of the WAL between two positions, which is in the queue or is being made. */
    private record Working(RedoRun<SnapshotMaker.Result> run, RedoPool.Watch watch, Lsn from, Lsn upTo) {}

    /** @param more whether more will be old enough later */
    private record Collected(boolean more) implements Message {}

    private record NotCollected(String reason) implements Message {}

    private record Failed(String reason) implements Message {}

    /** A writer that has had no snapshot for this long may have begun other work. */
    private static final Duration COST_LIFETIME = Duration.ofMinutes(2);

    private static final Duration SEAL_CHECK = Duration.ofSeconds(1);

    /**
     * A worker also fetches and archives the WAL after the last checkpoint. If there is much of it, this many bytes count as
     * one that is replayed. Otherwise the start of a load would make a little WAL before it seem very slow to replay.
     */
    private static final int FETCHED_PER_REPLAYED = 4;

    private final TimelineId timeline;
    private final PageserverSettings settings;
    private final SnapshotMaker maker;
    private final RedoPools workers;
    private final Clock clock;
    private final TimerScheduler<Message> timers;
    private final ActorRef<PageserverCommand> parent;
    private final WaitingSeals seals = new WaitingSeals();
    private final SnapshotAskers askers = new SnapshotAskers();
    private final SnapshotSpacing spacing;
    private final SnapshotSchedule schedule;
    private final SnapshotCollection<Message> collection;

    private long commands;
    private Optional<Working> working = Optional.empty();

    private ReplayCost replayCost = ReplayCost.ASSUMED;

    /** Until then, {@link #replayCost} describes the work of the running writer. */
    private Instant costCurrentUntil = Instant.EPOCH;

    /** The last worker has failed, so a running one is no sign of progress. */
    private boolean failing;

    private Optional<ActorRef<PageserverReply>> forgetting = Optional.empty();

    static Behavior<Message> create(
            TimelineId timeline,
            PageserverSettings settings,
            SnapshotMaker maker,
            RedoPools workers,
            Clock clock,
            ActorRef<PageserverCommand> parent) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new PageserverTimeline(context, timers, timeline, settings, maker, workers, clock, parent)));
    }

    private PageserverTimeline(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            TimelineId timeline,
            PageserverSettings settings,
            SnapshotMaker maker,
            RedoPools workers,
            Clock clock,
            ActorRef<PageserverCommand> parent) {
        super(context);
        this.parent = parent;
        context.setLoggerName(PageserverTimeline.class);
        this.timers = timers;
        this.timeline = timeline;
        this.settings = settings;
        this.maker = maker;
        this.workers = workers;
        this.clock = clock;
        this.spacing = new SnapshotSpacing(settings.walForSnapshot(), settings.maxWalForSnapshot());
        this.schedule = new SnapshotSchedule(settings, clock.instant());
        this.collection = new SnapshotCollection<>(
                () -> maker.collect(timeline),
                workers.forLong(),
                timers,
                Old.INSTANCE,
                settings.retention().plus(settings.delay()));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(Message.class, this::onMessage)
                .onSignal(PostStop.class, stop -> onPostStop())
                .build();
    }

    private Behavior<Message> onMessage(Message message) {
        return switch (message) {
            case Told told -> onCommand(told.command());
            case Due due -> onDue();
            case CheckSeals check -> serveSeals(true);
            case Old old -> onOld();
            case Done done -> onDone(done);
            case Collected collected -> onCollected(collected.more());
            case NotCollected failed -> onNotCollected(failed);
            case Failed failed -> onFailed(failed);
        };
    }

    private Behavior<Message> onCommand(PageserverCommand command) {
        commands++;
        return switch (command) {
            case Pageserver.CatchUp seal -> onCatchUp(seal);
            case PageserverCommand.Private ignored -> this;
            case PageserverCommand.Advance advance -> onAdvance(advance);
            case PageserverCommand.Forget forget -> onForget(forget);
        };
    }

    private Behavior<Message> onAdvance(PageserverCommand.Advance advance) {
        if (forgetting.isPresent()) {
            return this;
        }
        askers.add(advance.replyTo(), schedule.isRequest(advance));
        schedule.onAdvance(advance, clock.instant()).ifPresent(this::setTimer);
        if (!advance.over() && !advance.booting() && isAdvancing()) {
            reportProgress();
        }
        return this;
    }

    private Behavior<Message> onCatchUp(Pageserver.CatchUp seal) {
        seals.add(seal);
        return serveSeals(false);
    }

    /** @param late a snapshot that is still in the queue now waits for those of other timelines */
    private Behavior<Message> serveSeals(boolean late) {
        working.map(Working::upTo).ifPresent(seals::releasePassed);
        Optional<RedoJob> job = seals.next(replayCost, schedule.snapshotEnd(), schedule.triedUpTo());
        boolean canAdvance = schedule.latest().isPresent()
                && forgetting.isEmpty()
                && isAdvancing()
                && working.map(work -> !late || work.watch().hasBegun()).orElseGet(workers.forLong()::hasIdleWorker);
        if (job.isEmpty() || !canAdvance) {
            seals.releaseAll();
            return this;
        }
        if (working.isEmpty()) {
            start(job.get().with(schedule.hasWriterEnded()), workers.forLong());
        }
        timers.startSingleTimer(CheckSeals.INSTANCE, CheckSeals.INSTANCE, SEAL_CHECK);
        return this;
    }

    /** A timeline without work counts too, or a writer would be released between any two snapshots. */
    private boolean isAdvancing() {
        return !failing && working.map(work -> work.watch().isAdvancing()).orElse(true);
    }

    private void reportProgress() {
        ReplayCost cost = working.map(work -> replayCost.during(
                        work.upTo().minus(work.from()), work.watch().worked()))
                .orElse(replayCost);
        ReplayCost told = clock.instant().isBefore(costCurrentUntil) ? cost : cost.outdated();
        SnapshotPlan plan = schedule.planForWriter(clock.instant());
        schedule.latest()
                .ifPresent(advance -> advance.replyTo()
                        .tell(new PageserverReply.Progress(
                                timeline, told, advance.checkpoint().map(named -> plan))));
    }

    private void setTimer(Instant time) {
        Duration wait = Duration.between(clock.instant(), time);
        timers.startSingleTimer(Due.INSTANCE, Due.INSTANCE, wait.isNegative() ? Duration.ZERO : wait);
    }

    private Behavior<Message> onDue() {
        if (working.isPresent() || schedule.latest().isEmpty() || forgetting.isPresent()) {
            return this;
        }
        RedoJob job = schedule.job();
        long wal = job.end().minus(Lsn.min(job.end(), schedule.snapshotEnd()));
        start(job, workers.forReplay(replayCost.secondsForWal(wal), !job.ended() && wal >= settings.walForSnapshot()));
        return this;
    }

    private void start(RedoJob job, RedoPool pool) {
        timers.cancel(Due.INSTANCE);
        schedule.onStarted();
        Lsn from = Lsn.min(job.end(), schedule.snapshotEnd());
        RedoPool.Watch watch =
                pool.watch(() -> new RedoProgress.Server(maker.serverCpu(timeline), maker.fetchedBlocks(timeline)));
        RedoRun<SnapshotMaker.Result> run = new RedoRun<>(() -> watch.call(() -> maker.advance(job)));
        working = Optional.of(new Working(run, watch, from, job.end()));
        pool.execute(requester(), run);
        getContext()
                .pipeToSelf(
                        run.result(),
                        (result, failure) ->
                                failure == null ? new Done(job.end(), result) : new Failed(describe(failure)));
    }

    private Requester requester() {
        return new Requester(
                schedule.latest().map(PageserverCommand.Advance::tenant).orElse(timeline.value()), timeline.value());
    }

    private Behavior<Message> onOld() {
        if (collection.isRunning() || forgetting.isPresent()) {
            return this;
        }
        getContext()
                .pipeToSelf(
                        collection.start(requester()),
                        (more, failure) -> failure == null ? new Collected(more) : new NotCollected(describe(failure)));
        return this;
    }

    private Behavior<Message> onCollected(boolean more) {
        collection.onEnded();
        if (forgetting.isPresent()) {
            return forget();
        }
        if (more) {
            collection.plan();
        } else if (isUnused()) {
            parent.tell(new Pageserver.Unused(timeline, getContext().getSelf(), commands));
        }
        return this;
    }

    private boolean isUnused() {
        return schedule.hasWriterEnded() && schedule.isResting() && !collection.isPlanned();
    }

    private Behavior<Message> onNotCollected(NotCollected failed) {
        getContext()
                .getLog()
                .warn(
                        "timeline={} what no snapshot needs could not be deleted, is tried again later: {}",
                        timeline,
                        failed.reason());
        return onCollected(true);
    }

    private static String describe(Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return cause instanceof IOException ? String.valueOf(cause.getMessage()) : cause.toString();
    }

    private Behavior<Message> onDone(Done done) {
        Working work = working.orElseThrow();
        Optional<Lsn> reached = done.result().newest().map(Manifest::end).filter(end -> end.isAfter(work.from()));
        if (reached.isPresent()) {
            long replayed = reached.get().minus(work.from());
            long fetched = work.upTo().minus(work.from());
            replayCost = replayCost.after(
                    Math.max(replayed, fetched / FETCHED_PER_REPLAYED),
                    work.watch().worked());
            costCurrentUntil =
                    schedule.hasWriterEnded() ? Instant.EPOCH : clock.instant().plus(COST_LIFETIME);
        }
        failing = false;
        working = Optional.empty();
        long measured =
                done.result().cost().map(cost -> spacing.gap(cost, replayCost)).orElse(settings.walForSnapshot());
        Lsn newestEnd = done.result().newest().map(Manifest::end).orElse(Lsn.ZERO);
        schedule.onDone(done.triedUpTo(), newestEnd, measured, clock.instant());
        if (forgetting.isPresent()) {
            return forget();
        }
        done.result().newest().ifPresent(newest -> tell(newest, done.result()));
        if (reached.isPresent()) {
            reportProgress();
        }
        serveSeals(false);
        schedule.planNext(clock.instant()).ifPresent(this::setTimer);
        return this;
    }

    private void tell(Manifest newest, SnapshotMaker.Result result) {
        PageserverReply.Snapshot next = new PageserverReply.Snapshot(
                timeline,
                newest.end(),
                newest.walStart(),
                result.storedBytes(),
                result.liveBytes(),
                newest.sharedBytes());
        if (askers.announce(next)) {
            collection.plan();
        }
    }

    private Behavior<Message> onFailed(Failed failed) {
        failing = true;
        seals.releaseAll();
        working = Optional.empty();
        if (forgetting.isPresent()) {
            return forget();
        }
        getContext()
                .getLog()
                .warn(
                        "timeline={} no snapshot could be made, is tried again after {}: {}",
                        timeline,
                        settings.retryAfter(),
                        failed.reason());
        setTimer(schedule.onFailed(clock.instant()));
        return this;
    }

    private Behavior<Message> onForget(PageserverCommand.Forget forget) {
        forgetting = Optional.of(forget.replyTo());
        timers.cancelAll();
        seals.releaseAll();
        working.map(Working::run).ifPresent(RedoRun::cancel);
        collection.interrupt();
        return forget();
    }

    private Behavior<Message> forget() {
        if (working.isPresent() || collection.isRunning()) {
            return this;
        }
        workers.forShort().execute(requester(), () -> maker.forget(timeline));
        forgetting.ifPresent(asker -> asker.tell(new PageserverReply.Forgotten(timeline)));
        return Behaviors.stopped();
    }

    private Behavior<Message> onPostStop() {
        working.map(Working::run).ifPresent(RedoRun::cancel);
        collection.interrupt();
        return this;
    }
}
