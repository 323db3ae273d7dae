package io.spg99.lifecycle.database.job;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.job.JobObstacle;
import io.spg99.compute.job.JobReport;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.StopCause;
import io.spg99.lifecycle.database.handoff.Handoff;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.lifecycle.setting.JobSetting;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Decides when a database's writer claims scheduled jobs, and wakes the database for them. Nothing here is persisted: the
 * database has the times of its jobs, and the catalog the earliest of them.
 *
 * <pre>
 * event                                      action
 * the catalog or the timer says it is time   jobs count as due
 * due, asleep                                wait in the node's queue, then wake
 * due, ready, no stop or handoff is near     writer: RunJobs; no idle stop or handoff until it has answered
 * the writer reports                         save the time, set the timer; sleep if only jobs have kept it awake
 * a new writer serves                        listeners listen again; then jobs count as due, if there are any
 * </pre>
 */
public final class JobScheduler {

    /** A stop and a wake would take longer than waiting for a job that is this near. */
    private static final Duration NEAR = Duration.ofSeconds(5);

    /** This is longer than a poll can take. The limit is needed because a message between nodes can be lost. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(40);

    /** The writer is asked again after this time, so no timer is longer. */
    private static final Duration LONGEST_WAIT = Duration.ofHours(1);

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;
    private final ClientDemand demand;
    private final Handoff handoff;
    private final Stopping stopping;
    private final JobWake wake;
    private final JobTime time;
    private final JobEvents events;

    /** Whether this incarnation of the actor has reason to think that the database has jobs. */
    private boolean hasJobs;

    /** Since when the writer should have been asked. */
    private Optional<Instant> due = Optional.empty();

    private long orders;
    private boolean awaitsAnswer;

    /** Completes when the clients that wait for notifications listen on the current writer. No run starts before. */
    private CompletableFuture<?> listeners = CompletableFuture.completedFuture(true);

    /** The last report of the current writer. */
    private Optional<JobReport> last = Optional.empty();

    public JobScheduler(
            DatabaseContext actor,
            Computes computes,
            PoolsChild pools,
            ClientDemand demand,
            Handoff handoff,
            Stopping stopping) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
        this.demand = demand;
        this.handoff = handoff;
        this.stopping = stopping;
        this.wake = new JobWake(actor);
        this.time = new JobTime(actor);
        this.events = new JobEvents(actor);
    }

    /** The next job is due by the catalog's time. */
    public void onDue(Instant since) {
        time.forget();
        markDue(since);
    }

    private void markDue(Instant since) {
        hasJobs = true;
        due = due.or(() -> Optional.of(since));
    }

    /** The next job's time has come, or the writer has not answered. */
    public void onTimer() {
        awaitsAnswer = false;
        markDue(actor.now());
    }

    public void onPersisted(Existing before, Existing after, List<DatabaseEvent> persisted) {
        for (DatabaseEvent event : persisted) {
            if (event instanceof DatabaseEvent.StoppingStarted stop) {
                onStopping(stop.cause());
            } else if (event instanceof DatabaseEvent.GenerationEnded ended) {
                // The candidate of a handoff may have served too.
                onWriterEnded(after.nextGeneration() - 1, ended.orderly());
                demand.clearOnlyJobs();
            } else if (event instanceof DatabaseEvent.TakeoverStarted) {
                onWriterEnded(after.generation(), false);
            } else if (event instanceof DatabaseEvent.TimelineReplaced replaced) {
                time.onWriterEnded(replaced.lastGeneration(), false);
            } else if (event instanceof DatabaseEvent.WakeFailed) {
                wake.release();
            } else if (event instanceof DatabaseEvent.GenerationReady
                    || event instanceof DatabaseEvent.WriterSwitched) {
                onNewWriter();
            }
        }
        if (isOn(after) && !isOn(before)) {
            lookIfCatalogHasJobs();
        }
    }

    private void onNewWriter() {
        listeners = Outcome.attempt(
                        () -> actor.services().scheduler().awaitListeners().apply(actor.id()))
                .toCompletableFuture();
        if (!listeners.isDone()) {
            ActorRef<Database.Command> self = actor.context().getSelf();
            listeners.whenComplete((any, failure) -> self.tell(new InternalMessage.Elapsed(DatabaseTimer.JOB_WAKE)));
        }
        if (hasJobs) {
            awaitsAnswer = false;
            markDue(actor.now());
        }
    }

    /** The catalog's next round would do this too, up to a minute later. */
    private void lookIfCatalogHasJobs() {
        ActorRef<Database.Command> self = actor.context().getSelf();
        Outcome.attempt(() -> actor.services().catalog().hasJobs(List.of(actor.id())))
                .thenAccept(has -> {
                    if (has) {
                        self.tell(new InternalMessage.Elapsed(DatabaseTimer.JOBS_ON));
                    }
                });
    }

    /** After a stop, only the catalog's time wakes the database. So a job in seconds does not undo a request at once. */
    private void onStopping(StopCause cause) {
        actor.timers().cancel(DatabaseTimer.JOBS);
        due = due.filter(any -> cause != StopCause.REQUESTED);
    }

    /** The jobs of a lost writer do not wait for the catalog's next round. */
    private void onWriterEnded(int generation, boolean orderly) {
        time.onWriterEnded(generation, orderly && running().isEmpty() && !awaitsAnswer);
        if (!orderly && !causes().isEmpty()) {
            markDue(actor.now());
        }
        last = Optional.empty();
        awaitsAnswer = false;
        actor.timers().cancel(DatabaseTimer.JOBS);
        wake.release();
        demand.onJobs(List.of());
    }

    /** @param writer the sender, which can be a candidate that has just taken over */
    public void onReport(Existing database, GenerationEvent.Jobs event, ActorRef<GenerationCommand> writer) {
        JobReport report = event.report();
        boolean on = isOn(database);
        time.save(event).thenRun(() -> {
            if (event.awaited()) {
                writer.tell(new GenerationCommand.JobsSaved(event.number(), on));
            }
        });
        actor.services().scheduler().count(report);
        events.onReport(database.spec(), report);
        last = Optional.of(report);
        hasJobs = report.next().isPresent() || !report.running().isEmpty();
        if (awaitsAnswer && event.answers() == orders) {
            awaitsAnswer = false;
            wake.onJobsStarted();
        }
        if (!awaitsAnswer) {
            actor.timers().cancel(DatabaseTimer.JOBS);
            report.claimIn()
                    .filter(any -> on && database.lifecycle() != Lifecycle.STOPPING)
                    .ifPresent(this::claimIn);
        }
        update(database);
    }

    private void claimIn(Duration delay) {
        if (delay.isPositive()) {
            actor.timers().start(DatabaseTimer.JOBS, delay.compareTo(LONGEST_WAIT) < 0 ? delay : LONGEST_WAIT);
        } else {
            markDue(actor.now());
        }
    }

    /** Runs after each step of the actor. */
    public void proceed(Existing database) {
        if (hasJobs) {
            update(database);
        }
    }

    private void update(Existing database) {
        if (!isOn(database) || database.isHidden()) {
            due = Optional.empty();
        }
        handoff.onJobs(busyJob());
        boolean held = stopping.isLeaving()
                || (TimelineFacts.isBeingReplaced(database, actor.services())
                        && !TimelineFacts.isInTrial(database, actor.services()));
        if (due.isPresent() && !held && database.isAsleep()) {
            wakeInTurn(database, due.get());
        } else {
            wake.withdraw();
        }
        if (due.isPresent()
                && !held
                && database.lifecycle() == Lifecycle.READY
                && !awaitsAnswer
                && listeners.isDone()
                && !handoff.isImminent(database)) {
            due = Optional.empty();
            awaitsAnswer = true;
            orders++;
            computes.tellWriter(
                    new GenerationCommand.RunJobs(orders, database.jobsOnSince().orElse(database.createdAt())));
            actor.timers().start(DatabaseTimer.JOBS, ANSWER_LIMIT);
        }
        handoff.onJobs(busyJob());
        boolean keptAwake = demand.hasJobs();
        demand.onJobs(isOn(database) ? causes() : runningCauses());
        if (keptAwake && !demand.hasJobs() && demand.isOnlyForJobs()) {
            pools.tell(PoolsCommand.ReportIfIdle.INSTANCE);
        }
    }

    private void wakeInTurn(Existing database, Instant since) {
        Optional<String> exhausted = actor.services().meter().exhausted();
        if (exhausted.isPresent()) {
            due = Optional.empty();
            wake.withdraw();
            events.onObstacle(database.spec(), "the database may not wake: " + exhausted.get());
            time.saveObstacle(Optional.of(JobObstacle.QUOTA));
        } else if (wake.begin(database.spec().tenant(), since)) {
            due = Optional.empty();
            demand.markOnlyJobs();
            actor.tellSelf(InternalMessage.Wake.INSTANCE);
        }
    }

    private List<String> running() {
        return last.map(JobReport::running).orElse(List.of());
    }

    private Optional<String> busyJob() {
        return running().stream()
                .findFirst()
                .or(() -> Optional.of("a scheduled job").filter(any -> awaitsAnswer));
    }

    private List<String> runningCauses() {
        List<String> causes = new ArrayList<>();
        running().forEach(job -> causes.add(job + " is running"));
        if (causes.isEmpty() && (awaitsAnswer || (due.isPresent() && !listeners.isDone()))) {
            causes.add("a scheduled job is due");
        }
        return causes;
    }

    /** Returns a sentence for each job that keeps the database awake. */
    private List<String> causes() {
        List<String> causes = runningCauses();
        last.flatMap(JobReport::interval).ifPresent(job -> causes.add(job + " has a schedule in seconds"));
        boolean near = last.flatMap(JobReport::claimIn)
                .filter(delay -> delay.compareTo(NEAR) < 0)
                .isPresent();
        if (causes.isEmpty() && near) {
            causes.add("a scheduled job is due");
        }
        return causes;
    }

    private static boolean isOn(Existing database) {
        return JobSetting.isOn(database.spec().tunables().more());
    }

    /** Lets the node wake the next database for its jobs. The actor must call this when it stops or restarts. */
    public void releaseWake() {
        wake.release();
    }
}
