package io.spg99.compute.generation;

import static io.spg99.compute.generation.GenerationState.CONFIGURING;
import static io.spg99.compute.generation.GenerationState.ENDING;
import static io.spg99.compute.generation.GenerationState.FOLLOWING;
import static io.spg99.compute.generation.GenerationState.PREPARING;
import static io.spg99.compute.generation.GenerationState.SERVING;
import static io.spg99.compute.generation.GenerationState.STARTING;
import static io.spg99.compute.generation.GenerationState.WAITING;

import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.generation.InternalCommand.StepEnded;
import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.generation.Shutdown.Cause;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.ServerLogs;
import io.spg99.compute.slot.SlotLimits;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.sql.AgentQueries;
import io.spg99.postgres.LogNames;
import io.spg99.postgres.PostgresProcess;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The actor of one generation: it starts PostgreSQL over a timeline, monitors it, and removes every trace of it.
 *
 * <p>The Database actor spawns and owns it, and receives its {@link GenerationEvent}s. The last event is always Ended,
 * and the actor then stops by itself. The actor never fails: it reports an error as the reason in Ended.
 *
 * <pre>
 * state        event                               next         action
 * WAITING      the node has memory for it          WAITING      join the start queue
 * WAITING      admitted by the start queue         PREPARING    create the directory
 * PREPARING    directory created                   PREPARING    write the data files
 * PREPARING    directory created, Recover known    PREPARING    fetch the WAL in parallel
 * PREPARING    files and WAL written               STARTING     let the held server recover, or start PostgreSQL
 * PREPARING    the same, for a candidate           FOLLOWING    start PostgreSQL as a standby, stream WAL
 * FOLLOWING    a standby's memory is wanted        ENDING       immediate shutdown
 * FOLLOWING    TakeOver                            STARTING     fetch the rest of the WAL, then promote
 * STARTING     port taken by another process       STARTING     start PostgreSQL on another port
 * STARTING     ready, TLI and end of WAL verified  CONFIGURING  send Accepting; apply the managed configuration
 * CONFIGURING  configuration applied               SERVING      send Configured
 * any          Stop                                ENDING       fast shutdown
 * SERVING      HandOver                            ENDING       last WAL to the quorum, then immediate shutdown
 * any          Kill, step failed, deadline passed  ENDING       immediate shutdown
 * any          PostgreSQL exited by itself         ENDING       -
 * ENDING       steps and PostgreSQL have ended     ENDING       remove processes and files
 * ENDING       removed                             (stopped)    send Ended (after a crash it was sent earlier)
 * </pre>
 *
 * This class routes the messages and makes every transition, in {@link #become}. Its parts do the work, each with its
 * own state: {@link ServerMemory} throughout; {@link Startup} and {@link Standby} before the generation serves; {@link ServerMonitor}, {@link CommitProbes},
 * {@link StatementPoller}, {@link LoginSync}, {@link SlotSync}, {@link LimitSync}, {@link JobRunner},
 * {@link DeferredTasks} and {@link Maintenance} while it serves; {@link Shutdown} at its end. {@link Changes} knows which of
 * their work is needless.
 */
public final class ComputeGeneration extends AbstractBehavior<GenerationCommand> {

    /** A queued generation reports this often that it waits. Its owner gives up after a minute without a message. */
    private static final Duration QUEUED_INTERVAL = Duration.ofSeconds(5);

    /** An interrupted step may take this long to end, before its files are removed regardless. */
    private static final Duration INTERRUPT_DEADLINE = Duration.ofSeconds(5);

    /** The key of the timer for {@link InternalCommand.DeadlinePassed}. A new deadline replaces the previous one. */
    private static final String DEADLINE = "deadline";

    private final GenerationSpec spec;
    private final ComputeNode node;
    private final ActorRef<GenerationEvent> owner;
    private final TimerScheduler<GenerationCommand> timers;

    private final GenerationSteps steps;
    private final GenerationServer server;
    private final Admission admission;
    private final ServerMemory memory;
    private final ServerMonitor monitor;
    private final CommitProbes probes;
    private final StatementPoller statements;
    private final LoginSync logins;
    private final Changes changes;
    private final JobRunner jobs;
    private final SlotSync slots;
    private final LimitSync limits;
    private final DeferredTasks deferredTasks;
    private final Maintenance maintenance;
    private final Standby standby;
    private final Shutdown shutdown;
    private final Startup startup;

    /** The generation was first wanted at this time. It is empty if it bypasses the start queue. */
    private final Optional<Instant> queuedSince;

    private GenerationState state = WAITING;

    /** The generation waits for memory, and then in the node's start queue. A candidate bypasses that queue. */
    public static Behavior<GenerationCommand> create(
            GenerationSpec spec, ComputeNode node, ActorRef<GenerationEvent> owner) {
        return create(spec, node, owner, spec.urgency());
    }

    /** The generation starts at once, because the generations that wait may depend on it. */
    public static Behavior<GenerationCommand> createUrgent(
            GenerationSpec spec, ComputeNode node, ActorRef<GenerationEvent> owner) {
        return create(spec, node, owner, Urgency.ALWAYS);
    }

    private static Behavior<GenerationCommand> create(
            GenerationSpec spec, ComputeNode node, ActorRef<GenerationEvent> owner, Urgency urgency) {
        // The Database actor may be on another node.
        LogNames.put(spec.databaseId(), spec.tenant(), spec.databaseName());
        Map<String, String> mdc = Map.of(
                "database", spec.databaseId(),
                "timeline", spec.base().timeline().value(),
                "generation", Integer.toString(spec.generation()));
        return Behaviors.withMdc(
                GenerationCommand.class,
                mdc,
                Behaviors.setup(context -> Behaviors.withTimers(
                        timers -> new ComputeGeneration(context, timers, spec, node, owner, urgency))));
    }

    private ComputeGeneration(
            ActorContext<GenerationCommand> context,
            TimerScheduler<GenerationCommand> timers,
            GenerationSpec spec,
            ComputeNode node,
            ActorRef<GenerationEvent> owner,
            Urgency urgency) {
        super(context);
        context.setLoggerName(ComputeGeneration.class);
        this.timers = timers;
        this.spec = spec;
        this.node = node;
        this.owner = owner;
        this.steps = new GenerationSteps(context, node.blocking(), node.clock());
        GenerationContext shared = new GenerationContext(
                spec, node, owner, context.getSelf(), timers, steps, () -> state, context::getLog);
        this.server = new GenerationServer(shared);
        this.admission = new Admission(shared);
        ContentsMeter contents = new ContentsMeter(spec, node);
        this.monitor = new ServerMonitor(
                shared, server, contents, context.getSystem().settings().config());
        this.probes = new CommitProbes(shared, server);
        this.statements = new StatementPoller(shared, server);
        this.logins = new LoginSync(shared, server);
        this.changes = new Changes(shared, server, logins, contents);
        this.jobs = new JobRunner(shared, server);
        this.slots = new SlotSync(shared, server);
        this.limits = new LimitSync(shared);
        this.deferredTasks = new DeferredTasks(shared, admission, server, monitor, logins);
        this.maintenance = new Maintenance(shared, server, changes);
        this.standby = new Standby(shared);
        this.shutdown = new Shutdown(shared, server, standby, statements, slots, changes);
        this.startup = new Startup(
                shared,
                server,
                standby.follower(),
                LineageChunking.of(context.getSystem().settings().config()));

        // The Gateway's clock may be ahead of this node's.
        Instant now = startup.launchedAt();
        Instant since = spec.wantedSince().filter(now::isAfter).orElse(now);
        this.queuedSince = Optional.of(since).filter(any -> urgency != Urgency.ALWAYS && !spec.prepareOnly());
        node.cpu().onStart(spec.databaseId());
        this.memory = new ServerMemory(shared, urgency, since);
        if (memory.isAdmittedOrWaits()) {
            joinStartQueue();
        }
    }

    private void joinStartQueue() {
        if (queuedSince.isEmpty() || admission.requestStart(queuedSince.get())) {
            prepare();
        } else {
            timers.startTimerWithFixedDelay(Timer.REPORT_QUEUED, Timer.REPORT_QUEUED, Duration.ZERO, QUEUED_INTERVAL);
        }
    }

    @Override
    public Receive<GenerationCommand> createReceive() {
        return newReceiveBuilder()
                .onMessage(GenerationCommand.class, this::onCommand)
                .onSignal(PostStop.class, signal -> onPostStop())
                .build();
    }

    private Behavior<GenerationCommand> onCommand(GenerationCommand command) {
        switch (command) {
            case GenerationCommand.Recover recover -> onRecover(recover.recovery());
            case GenerationCommand.TakeOver takeOver -> onTakeOver(takeOver.recovery());
            case GenerationCommand.ShareHot share -> node.files().publishHotBlocks(spec);
            case GenerationCommand.ShareWorkingSet share -> node.files().publishWorkingSet(spec);
            case GenerationCommand.TimelineAt timeline -> onTimelineAt(timeline);
            case GenerationCommand.SnapshotPublished published -> monitor.onSnapshot(published);
            case GenerationCommand.Checkpoint checkpoint -> monitor.onCheckpointWanted();
            case GenerationCommand.SetLimits set -> limits.set(set.limits());
            case GenerationCommand.LastUsed used -> memory.onLastUsed(used.when());
            case GenerationCommand.Stay stay -> memory.onStay();
            case GenerationCommand.CustomerWaits waits -> admission.raise();
            case GenerationCommand.Attend attend -> monitor.sampleOften();
            case GenerationCommand.Probe probe -> probes.onRequest();
            case GenerationCommand.Measure measure -> onMeasure();
            case GenerationCommand.LookAtStatements look -> statements.poll(look.cancel());
            case GenerationCommand.LoginsSaved saved -> logins.onSaved(saved);
            case GenerationCommand.RunJobs order -> jobs.onOrder(order);
            case GenerationCommand.JobsSaved saved -> jobs.onSaved(saved);
            case GenerationCommand.PrepareHandOver prepare -> onPrepareHandOver();
            case GenerationCommand.Maintain maintain -> maintenance.startWhileIdle();
            case GenerationCommand.MaintainAtStop maintain -> maintenance.requestAtStop();
            case GenerationCommand.EndMaintenance end -> maintenance.interrupt();
            case GenerationCommand.HandOver handOver -> onHandOver();
            case GenerationCommand.Stop stop -> onStop();
            case GenerationCommand.Kill kill -> fail("killed on request");
            case InternalCommand.RoomFound found -> onRoomFound();
            case InternalCommand.MemoryWanted wanted -> onMemoryWanted();
            case InternalCommand.Admitted admitted -> onAdmitted();
            case InternalCommand.ServerReady ready -> onServerReady(ready.pid());
            case InternalCommand.ServerExited exited -> onServerExited(exited);
            case InternalCommand.LoginsChanged changed -> logins.sync();
            case InternalCommand.JobsChanged changed -> jobs.poll();
            case InternalCommand.SlotRequested requested -> slots.onRequest(requested.request());
            case InternalCommand.LogAvailable available -> monitor.onLogAvailable();
            case InternalCommand.LastStatements last -> statements.report(last.executed());
            case InternalCommand.SettleProgressed progressed -> onSettleProgressed();
            case InternalCommand.DeadlinePassed passed -> onDeadline(passed.state());
            case StepEnded ended -> onStepEnded(ended.step(), ended.result());
            case Timer timer -> onTimer(timer);
        }
        cleanUpIfIdle();
        return shutdown.isFinished() ? Behaviors.stopped() : this;
    }

    private void onTimer(Timer timer) {
        switch (timer) {
            case REPORT_NO_ROOM -> memory.reportNoRoom();
            case REPORT_QUEUED -> reportQueued();
            case RELEASE_TICKET -> admission.release();
            case REPORT_REPLAY -> reportReplay();
            case SAMPLE -> monitor.sample();
            case FORWARD_LOG -> monitor.forwardLog();
            case POLL_STATEMENTS -> statements.pollIfUsed();
            case DEFERRED_TASKS -> deferredTasks.onDue(startup.launchedAt());
            case SYNC_LOGINS -> logins.onTimer();
            case JOB_POLL_LIMIT -> steps.interrupt(GenerationStep.POLL_JOBS);
            case REPEAT_JOB_REPORT -> jobs.poll();
            case RECORD_JOB_PROCESSES -> jobs.recordProcesses();
            case STORE_SLOTS -> slots.store();
            case REPORT_MAINTENANCE -> maintenance.report();
            case MAINTENANCE_LIMIT -> maintenance.interrupt();
            case STOP_AFTER_HANDOVER -> server.stopImmediately();
            case REMOVE -> shutdown.remove();
        }
    }

    private void onStepEnded(GenerationStep step, GenerationStepResult result) {
        steps.ended(step);
        switch (result) {
            case GenerationStepResult.Done done -> onStepDone(step, done.took());
            case GenerationStepResult.Failed failed -> {
                if (failed.lacksBuild()) {
                    shutdown.onBuildMissing();
                }
                onStepFailed(step, failed.reason());
            }
            case GenerationStepResult.Provisioned provisioned -> onProvisioned(provisioned);
            case GenerationStepResult.Launched launched -> startup.onLaunched(launched);
            case GenerationStepResult.Verified verified -> onVerified(verified.writer());
            case GenerationStepResult.Configured configured -> {
                startup.onConfigured(configured);
                onConfigured(configured.took());
            }
            case GenerationStepResult.Sampled sampled -> onSampled(sampled);
            case GenerationStepResult.Measured measured -> owner.tell(measured.figures());
            case GenerationStepResult.StatementsPolled polled -> statements.onPolled(polled.statements());
            case GenerationStepResult.LoginsRead read -> onLoginsRead(read.logins());
            case GenerationStepResult.JobsPolled polled -> jobs.onPolled(polled);
            case GenerationStepResult.FinalCommitPrepared prepared ->
                shutdown.onFinalCommitPrepared(prepared.finalCommit());
            case GenerationStepResult.Removed removed -> onRemoved(removed);
        }
    }

    private void onStepDone(GenerationStep step, Duration took) {
        switch (step) {
            case FILES -> startup.recordPhase("files", took);
            case WAL -> onWalFetched(took);
            case TAKE_OVER -> startup.recordPhase("take_over", took);
            case PROBE_COMMITS -> probes.onEnded();
            case REPORT_PROBE, POLL_REPLAY, SET_MAX_WAL_SIZE, RESUME_BACKENDS -> {}
            case KEEP_SNAPSHOT -> standby.follower().usage().ifPresent(memory::onSampled);
            case CHECKPOINT -> monitor.onCheckpointEnded();
            case RELEASE_SESSIONS -> logins.onSessionsReleased();
            case STORE_SLOTS -> slots.onStored();
            case FETCH_OLDER_WAL -> slots.onWalFetched();
            case WRITE_LIMITS -> limits.sync();
            case MAINTAIN -> maintenance.onEndedWhileIdle();
            case SETTLE -> onSettled();
            case MAINTAIN_AT_STOP -> shutdown.stopServerCleanly();
            case LAST_WAL -> shutdown.onLastWalCommitted();
            case SWEEP -> shutdown.onSwept();
            case IMAGE,
                    LAUNCH,
                    VERIFY,
                    CONFIGURE,
                    PREPARE_HANDOVER,
                    SAMPLE,
                    MEASURE,
                    STATEMENTS,
                    READ_LOGINS,
                    POLL_JOBS,
                    REMOVE -> throw new IllegalStateException("step has an answer of its own: step=" + step);
        }
    }

    /** The failure policy of each step. Only the steps of the start, the probe and the limits are fatal. */
    private void onStepFailed(GenerationStep step, String reason) {
        switch (step) {
            case IMAGE, FILES, WAL, LAUNCH, TAKE_OVER, VERIFY, CONFIGURE, WRITE_LIMITS ->
                onFatalStepFailed(step, reason);
            case SAMPLE,
                    MEASURE,
                    PROBE_COMMITS,
                    REPORT_PROBE,
                    RESUME_BACKENDS -> {} // The next timer or request tries again.
            case POLL_REPLAY, KEEP_SNAPSHOT -> onUpkeepFailed(step, reason);
            case CHECKPOINT -> monitor.onCheckpointFailed();
            case SET_MAX_WAL_SIZE -> {
                server.resumeBackends();
                monitor.onMaxWalSizeFailed();
            }
            case STATEMENTS -> statements.onPollFailed(reason);
            case READ_LOGINS, RELEASE_SESSIONS -> onLoginStepFailed(reason);
            case POLL_JOBS -> jobs.onPollFailed();
            case STORE_SLOTS, FETCH_OLDER_WAL -> slots.onFailed(step, reason);
            case PREPARE_HANDOVER -> shutdown.onPrepareHandOverFailed(reason);
            case MAINTAIN, MAINTAIN_AT_STOP -> onMaintenanceFailed(step, reason);
            case SETTLE -> shutdown.onSettleFailed(reason);
            case LAST_WAL -> shutdown.onLastWalFailed(reason);
            case SWEEP -> shutdown.onSweepFailed(reason);
            case REMOVE -> shutdown.onRemoveFailed(reason);
        }
    }

    // Starting

    private void onRoomFound() {
        if (state == WAITING) {
            startup.endPhase("line");
            joinStartQueue();
        }
    }

    private void reportQueued() {
        if (state == WAITING) {
            owner.tell(new GenerationEvent.InLine(spec.generation()));
        }
    }

    private void onAdmitted() {
        if (state == WAITING) {
            timers.cancel(Timer.REPORT_QUEUED);
            startup.endPhase("line");
            prepare();
        } else {
            deferredTasks.onAdmitted();
        }
    }

    private void prepare() {
        become(PREPARING, "admitted from the start queue");
        admission.limitHoldTime();
        startup.provision(admission.mayTakeSpare());
        if (startup.hasRecovery()) {
            recover();
        }
    }

    private void onRecover(Recovery recovery) {
        if (!startup.hasRecovery() && (state == WAITING || state == PREPARING)) {
            startup.recoverTo(recovery);
            if (state == PREPARING) {
                recover();
            }
        }
    }

    private void recover() {
        setDeadline(node.settings().prepareDeadline());
        startup.onRecoveryKnown(admission.mayTakeSpare());
    }

    private void onProvisioned(GenerationStepResult.Provisioned provisioned) {
        provisioned.directory().held().ifPresent(server::watch);
        monitor.onSnapshot(new GenerationCommand.SnapshotPublished(
                provisioned.directory().files().end()));
        if (state != ENDING) {
            startup.onProvisioned(provisioned);
        }
    }

    private void onWalFetched(Duration took) {
        if (state == ENDING) {
            return;
        }
        startup.recordPhase("wal", took);
        if (spec.prepareOnly()) {
            // A candidate may follow for any length of time.
            timers.cancel(DEADLINE);
            become(FOLLOWING, "its initial WAL was fetched");
            standby.start(startup.recovery());
        } else {
            become(STARTING, "its WAL was fetched");
            setDeadline(node.settings().startDeadline());
            startup.launch();
        }
    }

    private void reportReplay() {
        if (state == FOLLOWING) {
            standby.failure().ifPresentOrElse(this::fail, standby::report);
        } else if (state == STARTING && spec.standby()) {
            standby.report();
        }
    }

    /** The monitor must know the newest snapshot, or the promoted server would take its first one for that. */
    private void onTimelineAt(GenerationCommand.TimelineAt timeline) {
        if (standby.onTimelineAt(timeline)) {
            monitor.onSnapshot(new GenerationCommand.SnapshotPublished(timeline.snapshot()));
        }
    }

    /** If these steps keep failing, the server counts as frozen, or its hold expires. */
    private void onUpkeepFailed(GenerationStep step, String reason) {
        if (state == FOLLOWING) {
            getContext().getLog().info("a step of the standby failed: step={} reason={}", step, reason);
        }
    }

    private void onMemoryWanted() {
        if (state == WAITING || state == PREPARING || state == FOLLOWING) {
            fail("another server needs its memory");
        }
    }

    private void onTakeOver(Recovery end) {
        if (state != FOLLOWING || server.process().isEmpty()) {
            fail("cannot take over: state=" + state);
            return;
        }
        Optional<String> failure = standby.failure().filter(any -> spec.standby());
        if (failure.isPresent()) {
            fail(failure.get());
            return;
        }
        memory.onTakeOver();
        become(STARTING, "takes over at " + end.end());
        setDeadline(node.settings().startDeadline());
        startup.beginTakeOver(end);
        standby.takeOver(end, server.process().orElseThrow());
    }

    private void onServerReady(long pid) {
        if (state == STARTING && server.isCurrent(pid)) {
            startup.verify();
        }
    }

    private void onVerified(WriterAddress writer) {
        if (state == ENDING) {
            return;
        }
        startup.endPhase("postgres");
        standby.onPromoted();
        become(CONFIGURING, "recovery ended at " + startup.recovery().end());
        setDeadline(node.settings().configureDeadline());
        server.acceptsAt(writer);
        owner.tell(new GenerationEvent.Accepting(
                spec.generation(), writer, !server.roles().isCurrent()));
        if (startup.serveIfConfigured()) {
            serve();
        } else {
            startup.configure();
        }
    }

    private void onConfigured(Duration took) {
        if (state != ENDING) {
            startup.recordPhase("configure", took);
            serve();
        }
    }

    // Serving

    private void serve() {
        timers.cancel(DEADLINE);
        changes.onServing(startup.recovery());
        monitor.start();
        memory.onServing();
        statements.start();
        if (spec.logical()) {
            slots.start(
                    startup.recovery(),
                    SlotLimits.of(getContext().getSystem().settings().config()));
        }
        // A lost writer had no time to repair the owner's login, so a standby needs the tasks of a wake.
        if (spec.prepareOnly() && !spec.standby()) {
            logins.syncLater();
        } else {
            deferredTasks.schedule();
        }
        become(SERVING, "managed configuration applied");
        limits.sync();
        ActorRef<GenerationCommand> self = getContext().getSelf();
        ServerLogs.Listener listener = new ServerLogs.Listener(
                () -> self.tell(InternalCommand.LoginsChanged.INSTANCE),
                () -> self.tell(InternalCommand.JobsChanged.INSTANCE),
                () -> self.tell(InternalCommand.LogAvailable.INSTANCE),
                request -> self.tell(new InternalCommand.SlotRequested(request)));
        node.logs().listen(spec, listener);
        node.files().markServing(spec);
        node.kept().countWake(spec, startup.isWarm());
        monitor.forwardLog();
        owner.tell(new GenerationEvent.Configured(spec.generation(), startup.configuredVersion(), startup.phases()));
    }

    private void onSampled(GenerationStepResult.Sampled sampled) {
        sampled.usage().ifPresent(memory::onSampled);
        monitor.onSampled(sampled);
        if (monitor.isActive()) {
            admission.noteUse();
        }
    }

    /** The owner asks for statistics only when a client has used the server. */
    private void onMeasure() {
        statements.markUsed();
        deferredTasks.measureNowOrLater();
    }

    private void onLoginsRead(AgentQueries.Logins read) {
        deferredTasks.onLoginStepEnded();
        logins.onRead(read);
    }

    private void onLoginStepFailed(String reason) {
        if (state != ENDING) {
            deferredTasks.onLoginStepEnded();
            server.resumeBackends();
            logins.onFailed(reason);
        }
    }

    /** The tables that remain are processed before the next sleep, or by autovacuum. */
    private void onMaintenanceFailed(GenerationStep step, String reason) {
        getContext().getLog().info("maintenance has ended early: reason={}", reason);
        onStepDone(step, Duration.ZERO);
    }

    private void onPrepareHandOver() {
        maintenance.interrupt();
        monitor.onHandOverExpected();
        shutdown.prepareHandOver();
    }

    // Ending

    private void onStop() {
        if (state == ENDING) {
            return;
        }
        boolean wasServing = state == SERVING;
        end(new Cause.Requested("stopped on request"));
        if (wasServing) {
            shutdown.settle(jobs.lastPoll());
        } else {
            server.stopFast();
        }
    }

    /** A database may have any number of sequences, so the deadline applies to each part of the work. */
    private void onSettleProgressed() {
        if (shutdown.isRequested() && steps.isRunning(GenerationStep.SETTLE)) {
            setDeadline(INTERRUPT_DEADLINE);
            shutdown.onSettleProgressed();
        }
    }

    private void onSettled() {
        if (shutdown.isRequested() && maintenance.startAtStop()) {
            setDeadline(INTERRUPT_DEADLINE);
        } else {
            shutdown.stopServerCleanly();
        }
    }

    private void onHandOver() {
        shutdown.expectSuccessor();
        // A move that cannot wait for a job must end its session, which only a stop does.
        if (state == SERVING && shutdown.isHandOverPrepared() && !jobs.isBusy()) {
            end(new Cause.Requested("handed over"));
            shutdown.commitLastWal();
        } else {
            onStop();
        }
    }

    private void onServerExited(InternalCommand.ServerExited exit) {
        if (!server.isCurrent(exit.pid())) {
            return;
        }
        PostgresProcess process = server.exited(exit.status());
        if (state == ENDING) {
            shutdown.onServerExited();
        } else if ((state == PREPARING || state == STARTING) && startup.canTryAnotherPort(process)) {
            startup.tryAnotherPort();
        } else {
            String reason = "PostgreSQL exited unexpectedly: state=" + state + " status=" + exit.status() + " cause="
                    + process.causeOfExit();
            end(state == SERVING ? new Cause.Crashed(reason) : new Cause.Failed(reason));
        }
    }

    private void onDeadline(GenerationState setIn) {
        if (setIn != state) {
            return; // The deadline belongs to an earlier state.
        }
        if (state == ENDING) {
            shutdown.abandonSteps();
            return;
        }
        String hint = state == CONFIGURING ? " hint=the first configuration waits for two Safekeepers to follow" : "";
        fail("deadline passed: state=" + state + hint + server.lastErrorSuffix());
    }

    /** In ENDING a failure is expected, because the step was interrupted. */
    private void onFatalStepFailed(GenerationStep step, String reason) {
        if (state != ENDING) {
            String name = step.toString().toLowerCase(Locale.ROOT);
            fail("step failed: step=" + name + " reason=" + reason + server.lastErrorSuffix());
        }
    }

    /** Ends the generation at once. A failure overrides a requested stop, but not an earlier failure or crash. */
    private void fail(String reason) {
        if (state != ENDING || shutdown.isRequested()) {
            end(new Cause.Failed(reason));
        }
        server.stopImmediately();
    }

    private void end(Cause cause) {
        shutdown.begin(cause);
        if (cause instanceof Cause.Failed && startup.isWarm() && (state == PREPARING || state == STARTING)) {
            shutdown.onWarmStartFailed();
        }
        memory.onEnding(cause instanceof Cause.Requested);
        become(ENDING, cause.reason());
        server.closeRoles();
        standby.stopReporting();
        steps.interrupt();
        setDeadline(INTERRUPT_DEADLINE);
    }

    /** Runs after every message, and begins the cleanup once the last step and the server have ended. */
    private void cleanUpIfIdle() {
        if (shutdown.canCleanUp()) {
            memory.release();
            monitor.stop();
            timers.cancel(DEADLINE);
            statements.stop();
            shutdown.cleanUp();
        }
    }

    private void onRemoved(GenerationStepResult.Removed removed) {
        // A server that was never told to recover has changed nothing, whatever its control file says.
        boolean recovered = startup.hasLaunched() || standby.stream().isPresent();
        shutdown.onRemoved(removed.clean() || !recovered, removed.contents());
    }

    private Behavior<GenerationCommand> onPostStop() {
        memory.release();
        server.closeRoles();
        standby.closeSession();
        admission.release();
        shutdown.onActorStopped();
        return this;
    }

    // The state and its deadline

    private void become(GenerationState next, String reason) {
        getContext().getLog().info("{} -> {}: {}", state, next, reason);
        state = next;
        if (state == CONFIGURING) {
            admission.onAccepting();
        } else if (state == ENDING) {
            admission.release();
        }
    }

    private void setDeadline(Duration limit) {
        timers.startSingleTimer(DEADLINE, new InternalCommand.DeadlinePassed(state), limit);
    }
}
