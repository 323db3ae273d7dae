package io.spg99.nodes.pageserver;

import io.spg99.storage.fair.Requester;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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
 * Decides when one timeline gets its next snapshot. Child of {@link Pageserver}, which ends it; gives up nothing when it is
 * lost, as the next Advance tells everything again.
 *
 * <pre>
 * state     on                                    does, then
 * resting   Advance, over                         waits a little: a start may be going on there   -> due
 *           Advance, a checkpoint after the gap   does not wait                                   -> due
 *           Advance, the same as before           waits a little; names the newest snapshot       -> due
 *           Advance, less than that               waits for the snapshot's age                    -> due
 *           Forget                                answers, stops
 * due       the time has come                     a worker makes the snapshot                     -> working
 * working   Advance                               is remembered
 *           done                                  tells who asked; looks at what was remembered   -> resting
 *           failed                                tries again after a while                       -> due
 *           Forget                                interrupts the worker; answers when it has ended
 * </pre>
 *
 * {@link SnapshotSpacing} gives the gap, and the writer makes its checkpoint there. A writer that follows no
 * {@link SnapshotPlan} has the least gap. The times of the snapshots give the timeline's {@link ReplayCost}.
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

    /** What was replaced is old. */
    private enum Old implements Message {
        INSTANCE
    }

    private record Done(Lsn triedUpTo, SnapshotMaker.Result result) implements Message {}

    /** A snapshot of the WAL between two positions, which is in the queue or is being made. */
    private record Working(RedoRun<SnapshotMaker.Result> run, RedoPool.Watch watch, Lsn from, Lsn upTo) {}

    /** @param more will be old later */
    private record Collected(boolean more) implements Message {}

    private record NotCollected(String reason) implements Message {}

    private record Failed(String reason) implements Message {}

    /** Who is told of snapshots; a database has one actor, and another after it has moved. */
    private static final int MOST_ASKERS = 4;

    /** A writer that has had no snapshot for this long may have begun other work. */
    private static final Duration COST_LIFETIME = Duration.ofMinutes(2);

    /** A writer has this long to make the checkpoint of a plan and to report it. */
    private static final Duration CHECKPOINT_TIME = Duration.ofSeconds(5);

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
    private long commands;

    /** What was told last. */
    private Optional<PageserverCommand.Advance> latest = Optional.empty();

    private final Set<ActorRef<PageserverReply>> askers = new HashSet<>();

    /** Up to where snapshots were made or tried in vain for want of a checkpoint; zero before the first. */
    private Lsn triedUpTo = Lsn.ZERO;

    /** Stands in for {@link #triedUpTo} while that is zero, as after a restart of the Pageserver during a load. */
    private Lsn firstTold = Lsn.ZERO;

    private ReportedCheckpoints checkpoints = ReportedCheckpoints.NONE;

    /** The bytes of WAL that pay for the next snapshot. */
    private long gap;

    /** Something other than the amount of WAL has made the next snapshot due, so somebody may be waiting for it. */
    private boolean required;

    /** The newest snapshot known of. */
    private Optional<PageserverReply.Snapshot> snapshot = Optional.empty();

    /** When WAL came after {@link #triedUpTo}. */
    private Instant since;

    /** The position told last was told twice: commits or a full cache wait for a snapshot. */
    private boolean awaited;

    /** When the timer comes, if there is one. */
    private Instant due = Instant.EPOCH;

    /** Starts postpone the next snapshot until then at most. Otherwise each of a series would replay all the earlier ones. */
    private Optional<Instant> postponedUntil = Optional.empty();

    /** Work that failed is not tried again before. */
    private Instant pause = Instant.EPOCH;

    private Optional<Working> working = Optional.empty();

    private ReplayCost replayCost = ReplayCost.ASSUMED;

    /** Until then, {@link #replayCost} describes the work of the running writer. */
    private Instant costCurrentUntil = Instant.EPOCH;

    /** The last worker has failed, so a running one is no sign of progress. */
    private boolean failing;

    private Optional<RedoRun<Boolean>> collecting = Optional.empty();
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
        this.since = clock.instant();
        this.gap = settings.walForSnapshot();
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
        if (latest.isEmpty()) {
            firstTold = advance.end();
        }
        if (askers.size() == MOST_ASKERS) {
            askers.clear();
        }
        awaited = latest.filter(known -> known.end().equals(advance.end()) && !known.booting() && !advance.booting())
                .filter(known -> !bringsCheckpoint(advance, known))
                .isPresent();
        if (askers.add(advance.replyTo()) || awaited) {
            // The database may have missed the answer.
            snapshot.ifPresent(known -> advance.replyTo().tell(known));
        }
        boolean anew =
                latest.filter(known -> known.booting() != advance.booting()).isPresent();
        // Positions only grow; one that comes late says nothing new.
        if (latest.filter(known -> known.end().isAfter(advance.end())).isEmpty()) {
            if (latest.filter(known -> known.end().isAfter(triedUpTo)).isEmpty()) {
                since = clock.instant();
            }
            latest = Optional.of(advance);
            checkpoints = advance.checkpoint()
                    .map(last -> checkpoints.after(last, advance.end()))
                    .orElse(ReportedCheckpoints.NONE);
        }
        plan(anew);
        if (!advance.over() && !advance.booting() && isAdvancing()) {
            reportProgress();
        }
        return this;
    }

    /** The database repeats a position to report a new checkpoint before it. Any other repetition is a request. */
    private static boolean bringsCheckpoint(PageserverCommand.Advance advance, PageserverCommand.Advance known) {
        Optional<Lsn> usable = advance.checkpoint().filter(last -> last.isBefore(advance.end()));
        return usable.isPresent() && !usable.equals(known.checkpoint());
    }

    private Behavior<Message> onCatchUp(Pageserver.CatchUp seal) {
        seals.add(seal);
        return serveSeals(false);
    }

    /** @param late a snapshot that is still in the queue now waits for those of other timelines */
    private Behavior<Message> serveSeals(boolean late) {
        working.map(Working::upTo).ifPresent(seals::releasePassed);
        Optional<RedoJob> job =
                seals.next(replayCost, latest.map(this::snapshotEnd).orElse(Lsn.ZERO), triedUpTo);
        boolean canAdvance = latest.isPresent()
                && forgetting.isEmpty()
                && isAdvancing()
                && working.map(work -> !late || work.watch().hasBegun()).orElseGet(workers.forLong()::hasIdleWorker);
        if (job.isEmpty() || !canAdvance) {
            seals.releaseAll();
            return this;
        }
        if (working.isEmpty()) {
            start(job.get().with(latest.orElseThrow().over()), workers.forLong());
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
        SnapshotPlan plan = new SnapshotPlan(currentGap(), gap > settings.walForSnapshot(), working.isPresent());
        latest.ifPresent(advance -> advance.replyTo()
                .tell(new PageserverReply.Progress(
                        timeline, told, advance.checkpoint().map(named -> plan))));
    }

    private long currentGap() {
        return clock.instant().isBefore(since.plus(SnapshotSpacing.LONGEST_WAIT)) ? gap : settings.walForSnapshot();
    }

    /** Returns whether a checkpoint that no worker has seen lies beyond the gap, and two Safekeepers have it. */
    private boolean endsGap(PageserverCommand.Advance advance) {
        Lsn least = Lsn.max(triedUpTo, snapshotEnd(advance).plus(currentGap()));
        return !checkpoints.usable().isBefore(least);
    }

    /**
     * Sets the time for the next snapshot, if there is anything to be made one of.
     *
     * @param anew even if it was set already: a start has begun, or is over
     */
    private void plan(boolean anew) {
        if (latest.isEmpty() || !latest.get().end().isAfter(triedUpTo)) {
            return;
        }
        PageserverCommand.Advance next = latest.get();
        required |= next.over() || awaited || anew;
        if (working.isPresent()) {
            return;
        }
        boolean much =
                next.end().minus(triedUpTo.equals(Lsn.ZERO) ? firstTold : triedUpTo) >= settings.walForSnapshot();
        boolean enough = next.checkpoint().isPresent() ? endsGap(next) : much;
        Duration age = much ? SnapshotSpacing.LONGEST_WAIT.plus(CHECKPOINT_TIME) : settings.mostAge();
        Instant now = clock.instant();
        boolean soon = required || enough;
        // A writer that goes on writing is not starting, and a delay would only lengthen its recovery.
        Duration delay = enough && !next.over() && !anew ? Duration.ZERO : settings.delay();
        Instant wanted = next.booting()
                ? now.plus(settings.bootLimit())
                : soon ? now.plus(delay) : since.plus(Collections.min(List.of(age, settings.mostAge())));
        if (anew && postponedUntil.isEmpty()) {
            postponedUntil = Optional.of(now.plus(settings.bootLimit()));
        }
        schedule(postponedUntil.filter(wanted::isAfter).orElse(wanted), anew);
    }

    /** Not later than it was set already, unless it is set anew: a busy writer is told of every second. */
    private void schedule(Instant wanted, boolean anew) {
        Instant time = wanted.isBefore(pause) ? pause : wanted;
        if (anew || !timers.isTimerActive(Due.INSTANCE) || time.isBefore(due)) {
            due = time;
            Duration wait = Duration.between(clock.instant(), time);
            timers.startSingleTimer(Due.INSTANCE, Due.INSTANCE, wait.isNegative() ? Duration.ZERO : wait);
        }
    }

    private Behavior<Message> onDue() {
        if (working.isPresent() || latest.isEmpty() || forgetting.isPresent()) {
            return this;
        }
        PageserverCommand.Advance next = latest.get();
        RedoJob job = new RedoJob(
                next.base(), next.image(), next.history(), next.end(), next.sources(), !required, next.over());
        long wal = job.end().minus(Lsn.min(job.end(), snapshotEnd(next)));
        start(job, workers.forReplay(replayCost.secondsForWal(wal), !next.over() && wal >= settings.walForSnapshot()));
        return this;
    }

    private void start(RedoJob job, RedoPool pool) {
        timers.cancel(Due.INSTANCE);
        postponedUntil = Optional.empty();
        Lsn from = Lsn.min(job.end(), snapshotEnd(latest.orElseThrow()));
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
        return new Requester(latest.map(PageserverCommand.Advance::tenant).orElse(timeline.value()), timeline.value());
    }

    /** The database knows the snapshots from before this actor's start, and those of other Pageservers. */
    private Lsn snapshotEnd(PageserverCommand.Advance advance) {
        return Lsn.max(snapshot.map(PageserverReply.Snapshot::end).orElse(Lsn.ZERO), advance.snapshot());
    }

    private Behavior<Message> onOld() {
        if (collecting.isPresent() || forgetting.isPresent()) {
            return this;
        }
        RedoRun<Boolean> run = new RedoRun<>(() -> maker.collect(timeline));
        collecting = Optional.of(run);
        workers.forLong().execute(requester(), run);
        getContext()
                .pipeToSelf(
                        run.result(),
                        (more, failure) -> failure == null ? new Collected(more) : new NotCollected(describe(failure)));
        return this;
    }

    private Behavior<Message> onCollected(boolean more) {
        collecting = Optional.empty();
        if (forgetting.isPresent()) {
            return forget();
        }
        if (more) {
            collectLater();
        } else if (isUnused()) {
            parent.tell(new Pageserver.Unused(timeline, getContext().getSelf(), commands));
        }
        return this;
    }

    private boolean isUnused() {
        return latest.filter(PageserverCommand.Advance::over).isPresent()
                && working.isEmpty()
                && !timers.isTimerActive(Due.INSTANCE)
                && !timers.isTimerActive(Old.INSTANCE);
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

    private void collectLater() {
        if (!timers.isTimerActive(Old.INSTANCE)) {
            timers.startSingleTimer(
                    Old.INSTANCE, Old.INSTANCE, settings.retention().plus(settings.delay()));
        }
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
            boolean ended = latest.filter(PageserverCommand.Advance::over).isPresent();
            costCurrentUntil = ended ? Instant.EPOCH : clock.instant().plus(COST_LIFETIME);
        }
        failing = false;
        working = Optional.empty();
        long measured = done.result()
                .cost()
                .map(cost -> settings.spacing().gap(cost, replayCost))
                .orElse(settings.walForSnapshot());
        // The gap falls in steps, because a snapshot that a seal has cut short says little about the writer's work.
        gap = Math.max(measured, gap / 2);
        triedUpTo = Lsn.max(triedUpTo, done.triedUpTo());
        since = clock.instant();
        required = false;
        if (forgetting.isPresent()) {
            return forget();
        }
        done.result().newest().ifPresent(newest -> tell(newest, done.result()));
        if (reached.isPresent()) {
            reportProgress();
        }
        serveSeals(false);
        plan(false);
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
        boolean old = snapshot.filter(known -> known.equals(next) || known.end().isAfter(next.end()))
                .isPresent();
        if (!old) {
            snapshot = Optional.of(next);
            askers.forEach(asker -> asker.tell(next));
            collectLater();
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
        pause = clock.instant().plus(settings.retryAfter());
        schedule(pause, true);
        return this;
    }

    private Behavior<Message> onForget(PageserverCommand.Forget forget) {
        forgetting = Optional.of(forget.replyTo());
        timers.cancelAll();
        seals.releaseAll();
        working.map(Working::run).ifPresent(RedoRun::cancel);
        collecting.ifPresent(RedoRun::cancel);
        return forget();
    }

    private Behavior<Message> forget() {
        if (working.isPresent() || collecting.isPresent()) {
            return this;
        }
        workers.forShort().execute(requester(), () -> maker.forget(timeline));
        forgetting.ifPresent(asker -> asker.tell(new PageserverReply.Forgotten(timeline)));
        return Behaviors.stopped();
    }

    private Behavior<Message> onPostStop() {
        working.map(Working::run).ifPresent(RedoRun::cancel);
        collecting.ifPresent(RedoRun::cancel);
        return this;
    }
}
