package io.spg99.compute.generation;

import static io.spg99.compute.generation.GenerationState.CONFIGURING;
import static io.spg99.compute.generation.GenerationState.ENDING;
import static io.spg99.compute.generation.GenerationState.FOLLOWING;
import static io.spg99.compute.generation.GenerationState.PREPARING;
import static io.spg99.compute.generation.GenerationState.SERVING;
import static io.spg99.compute.generation.GenerationState.STARTING;
import static io.spg99.compute.generation.GenerationState.WAITING;

import io.spg99.compute.generation.InternalCommand.StepEnded;
import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.generation.Shutdown.Cause;
import io.spg99.compute.image.Estate;
import io.spg99.storage.postgres.PostgresProcess;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * One generation: starts PostgreSQL over a timeline, watches it, and removes every trace of it.
 * Owned by the Database actor, which spawns it and is told {@link GenerationEvent}s; the last one is always Ended, and the
 * actor stops by itself then. It never fails: what goes wrong is the reason in Ended.
 *
 * <pre>
 * state        it happens                          next         it does
 * WAITING      its turn has come                   PREPARING    make a directory
 * PREPARING    directory begun                     PREPARING    lay its files
 * PREPARING    directory begun, Recover known      PREPARING    fetch WAL meanwhile
 * PREPARING    files and WAL are there             STARTING     let the held server recover, or start PostgreSQL
 * STARTING     port was taken meanwhile            STARTING     start PostgreSQL on another port
 * STARTING     ready, TLI == g, ended at R         CONFIGURING  owner: Accepting; managed configuration
 * CONFIGURING  configuration holds                 SERVING      owner: Configured
 * PREPARING    WAL is there, a candidate         FOLLOWING    start PostgreSQL as a standby, let WAL come in
 * FOLLOWING    TakeOver                          STARTING     the rest of the WAL, then promote
 * any          Stop                                ENDING       fast shutdown
 * SERVING      HandOver                            ENDING       the last WAL to the quorum, immediate shutdown
 * any          Kill, step failed, deadline passed  ENDING       immediate shutdown
 * any          PostgreSQL ended by itself          ENDING       -
 * ENDING       steps and PostgreSQL have ended     ENDING       remove processes and files
 * ENDING       removed                             (stopped)    owner: Ended
 *
 * One that crashed while it served says Ended as soon as none of its processes is left: somebody waits for the next generation.
 * Its files are removed a while later.
 * </pre>
 */
public final class ComputeGeneration extends AbstractBehavior<GenerationCommand> {

    /** Ports tried before a start is given up: each one was free a moment before. */
    private static final int PORT_ATTEMPTS = 5;

    /** How long an interrupted step may take to end before its files are removed under it. */
    private static final Duration INTERRUPT_DEADLINE = Duration.ofSeconds(5);

    /** How often one that waits for its turn says so: its owner gives up after a minute without a word. */
    private static final Duration IN_LINE_INTERVAL = Duration.ofSeconds(5);

    /** Each has a file of its own for its part of a segment at every Safekeeper, and the old ones go with the whole segment. */
    private static final int GENERATIONS_OF_SEGMENT = 500;

    private static final String DEADLINE = "deadline";

    private final GenerationSpec spec;
    private final ComputeNode node;
    private final ActorRef<GenerationEvent> owner;
    private final TimerScheduler<GenerationCommand> timers;

    private final Steps steps;

    private final Map<String, Duration> phases = new LinkedHashMap<>();

    private final GenerationServer server;
    private final Admission admission;
    private final ServerMonitor monitor;
    private final StatementMonitor statements;
    private final LoginSync logins;
    private final DeferredTasks deferredTasks;
    private final Standby standby;
    private final Shutdown shutdown;
    private GenerationState state = WAITING;
    /** Completes when all files are there but the WAL; empty as long as there is no directory. */
    private Optional<CompletableFuture<StepResult>> files = Optional.empty();

    private Optional<Recovery> recovery = Optional.empty();

    /** What the last writer left; looked for once it is known where this generation begins. */
    private Optional<Prefetch<Estate>> estate = Optional.empty();

    private int port;
    private int attempts;
    private Instant launchedAt;

    /** Starts when its turn has come; a candidate, which nobody waits for, at once. */
    public static Behavior<GenerationCommand> create(
            GenerationSpec spec, ComputeNode node, ActorRef<GenerationEvent> owner) {
        return create(spec, node, owner, !spec.prepareOnly());
    }

    /** Starts at once: those that wait for their turn may need it. */
    public static Behavior<GenerationCommand> createUrgent(
            GenerationSpec spec, ComputeNode node, ActorRef<GenerationEvent> owner) {
        return create(spec, node, owner, false);
    }

    private static Behavior<GenerationCommand> create(
            GenerationSpec spec, ComputeNode node, ActorRef<GenerationEvent> owner, boolean inLine) {
        Map<String, String> mdc = Map.of(
                "database", spec.databaseId(),
                "timeline", spec.base().timeline().value(),
                "generation", Integer.toString(spec.generation()));
        return Behaviors.withMdc(
                GenerationCommand.class,
                mdc,
                Behaviors.setup(context -> Behaviors.withTimers(
                        timers -> new ComputeGeneration(context, timers, spec, node, owner, inLine))));
    }

    private ComputeGeneration(
            ActorContext<GenerationCommand> context,
            TimerScheduler<GenerationCommand> timers,
            GenerationSpec spec,
            ComputeNode node,
            ActorRef<GenerationEvent> owner,
            boolean inLine) {
        super(context);
        context.setLoggerName(ComputeGeneration.class);
        this.timers = timers;
        this.spec = spec;
        this.node = node;
        this.owner = owner;
        this.steps = new Steps(context, node.blocking(), node.clock());
        GenerationContext shared = new GenerationContext(
                spec, node, owner, context.getSelf(), timers, steps, () -> state, context::getLog);

        this.server = new GenerationServer(shared);
        this.admission = new Admission(shared);
        this.monitor = new ServerMonitor(shared, server);
        this.statements = new StatementMonitor(shared, server);
        this.logins = new LoginSync(shared, server);
        this.deferredTasks = new DeferredTasks(shared, admission, server, monitor, logins);
        this.standby = new Standby(shared);
        this.shutdown = new Shutdown(shared, server, standby, statements);
        this.launchedAt = node.clock().instant();
        // The Gateway's clock may be ahead.
        Instant since = spec.wantedSince().filter(launchedAt::isAfter).orElse(launchedAt);
        if (!inLine || admission.request(node.startQueue(), since)) {
            prepare();
        } else {
            timers.startTimerWithFixedDelay(Timer.REPORT_QUEUED, Timer.REPORT_QUEUED, Duration.ZERO, IN_LINE_INTERVAL);
        }
    }

    private void onInLine() {
        if (state == WAITING) {
            owner.tell(new GenerationEvent.InLine(spec.generation()));
        }
    }

    private void onAdmitted() {
        if (state == WAITING) {
            timers.cancel(Timer.REPORT_QUEUED);
            phases.put("line", Duration.between(launchedAt, node.clock().instant()));
            prepare();
        } else {
            deferredTasks.onAdmitted();
        }
    }

    private void prepare() {
        become(PREPARING, "its turn has come");
        admission.limitHoldTime();
        Instant began = node.clock().instant();
        steps.start(
                Step.IMAGE,
                () -> new StepResult.Provisioned(
                        node.provisioner().provision(spec, node::freePort),
                        Duration.between(began, node.clock().instant())));
        recovery.ifPresent(this::recover);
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
            case GenerationCommand.Recover recover -> onRecover(recover);
            case GenerationCommand.TakeOver takeOver -> onTakeOver(takeOver.recovery());
            case GenerationCommand.ShareHot share -> node.files().publishHotBlocks(spec);
            case GenerationCommand.SnapshotPublished published -> monitor.onSnapshot(published.end());
            case GenerationCommand.Attend attend -> monitor.sampleOften();
            case GenerationCommand.Look look -> monitor.probe();
            case GenerationCommand.Measure measure -> onMeasure();
            case GenerationCommand.LookAtStatements look -> statements.poll(look.cancel());
            case GenerationCommand.LoginsKnown known -> logins.onAcknowledged();
            case GenerationCommand.PrepareHandOver prepare -> shutdown.prepareHandOver();
            case GenerationCommand.HandOver handOver -> onHandOver();
            case GenerationCommand.Stop stop -> onStop();
            case GenerationCommand.Kill kill -> fail("killed on request");
            case InternalCommand.Admitted admitted -> onAdmitted();
            case InternalCommand.ServerReady ready -> onReady(ready);
            case InternalCommand.ServerExited exited -> onExited(exited);
            case InternalCommand.LoginsChanged changed -> logins.sync();
            case InternalCommand.LogAvailable available -> monitor.onLogAvailable();
            case InternalCommand.LastStatements last -> statements.report(last.executed());
            case InternalCommand.DeadlinePassed passed -> onDeadline(passed.state());
            case StepEnded ended -> onStepEnded(ended.step(), ended.result());
            case Timer timer -> onTimer(timer);
        }
        cleanUpIfIdle();
        return shutdown.isFinished() ? Behaviors.stopped() : this;
    }

    private void onTimer(Timer timer) {
        switch (timer) {
            case REPORT_QUEUED -> onInLine();
            case RELEASE_TICKET -> admission.release();
            case REPORT_REPLAY -> reportReplay();
            case SAMPLE -> monitor.sample();
            case FORWARD_LOG -> monitor.forwardLog();
            case POLL_STATEMENTS -> statements.pollIfUsed();
            case DEFERRED_TASKS -> deferredTasks.onDue(launchedAt);
            case STOP_AFTER_HANDOVER -> server.stopImmediately();
            case REMOVE -> shutdown.remove();
        }
    }

    private void onStepEnded(Step step, StepResult result) {
        steps.ended(step);
        switch (result) {
            case StepResult.Done done -> onStepDone(step, done.took());
            case StepResult.Failed failed -> onStepFailed(step, failed.reason());
            case StepResult.Provisioned provisioned -> onPrepared(provisioned);
            case StepResult.Launched launched -> onLaunched(launched);
            case StepResult.Verified verified -> onVerified(verified);
            case StepResult.Sampled sampled -> monitor.onSampled(sampled);
            case StepResult.Measured measured -> owner.tell(measured.figures());
            case StepResult.StatementsPolled polled -> statements.onPolled(polled.statements());
            case StepResult.LoginsRead read -> onLoginsRead(read.logins());
            case StepResult.FinalCommitPrepared prepared -> shutdown.onFinalCommitPrepared(prepared.finalCommit());
            case StepResult.Removed removed -> onRemoved(removed.clean());
        }
    }

    private void onStepDone(Step step, Duration took) {
        switch (step) {
            case FILES -> phases.put("files", took);
            case WAL -> onWalFetched(took);
            case TAKE_OVER -> phases.put("take_over", took);
            case CONFIGURE -> onConfigured(took);
            case PROBE, RELEASE_SESSIONS -> {}
            case SETTLE -> shutdown.stopServerCleanly();
            case LAST_WAL -> shutdown.onLastWalCommitted();
            case SWEEP -> shutdown.onSwept();
            case IMAGE, LAUNCH, VERIFY, PREPARE_HANDOVER, SAMPLE, MEASURE, STATEMENTS, READ_LOGINS, REMOVE ->
                throw new IllegalStateException("step has an answer of its own: step=" + step);
        }
    }

    /** The failure policy of each step. Only the steps of the start and the probe are fatal. */
    private void onStepFailed(Step step, String reason) {
        switch (step) {
            case IMAGE, FILES, WAL, LAUNCH, TAKE_OVER, VERIFY, CONFIGURE, PROBE -> onFatalStepFailed(step, reason);
            case SAMPLE, MEASURE -> {} // The next timer or request tries again.
            case STATEMENTS -> statements.onPollFailed(reason);
            case READ_LOGINS, RELEASE_SESSIONS -> onLoginStepFailed(reason);
            case PREPARE_HANDOVER -> shutdown.onPrepareHandOverFailed(reason);
            case SETTLE -> shutdown.onSettleFailed(reason);
            case LAST_WAL -> shutdown.onLastWalFailed(reason);
            case SWEEP -> shutdown.onSweepFailed(reason);
            case REMOVE -> shutdown.onRemoveFailed(reason);
        }
    }

    private void onRecover(GenerationCommand.Recover recover) {
        if (recovery.isEmpty() && (state == WAITING || state == PREPARING)) {
            recovery = Optional.of(recover.recovery());
            if (state == PREPARING) {
                recover(recover.recovery());
            }
        }
    }

    private void recover(Recovery from) {
        estate = Optional.of(node.files().prefetchShutdownState(spec, from));
        arm(node.settings().prepareDeadline());
        fetchWhenPossible();
    }

    private void fetchWhenPossible() {
        if (files.isPresent() && recovery.isPresent()) {
            Recovery from = recovery.get();
            CompletableFuture<StepResult> laid = files.get();
            Prefetch<Estate> left = estate.orElseThrow();
            steps.run(Step.WAL, () -> node.files().fetchWal(spec, from, left, laid));
        }
    }

    /** A candidate has its first WAL: from now on it has no deadline. */
    private void startFollowing() {
        timers.cancel(DEADLINE);
        become(FOLLOWING, "its first WAL is there");
        standby.start(recovery.orElseThrow());
    }

    private void onTakeOver(Recovery end) {
        if (state != FOLLOWING || server.process().isEmpty()) {
            fail("cannot take over: state=" + state);
            return;
        }
        standby.stopReporting();
        become(STARTING, "takes over at " + end.end());
        arm(node.settings().startDeadline());
        launchedAt = node.clock().instant();
        recovery = Optional.of(end);
        standby.takeOver(end, server.process().orElseThrow());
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

    private void onHandOver() {
        shutdown.expectSuccessor();
        if (state == SERVING && shutdown.isHandOverPrepared()) {
            end(new Cause.Requested("handed over"));
            shutdown.commitLastWal();
        } else {
            onStop();
        }
    }

    private void onStop() {
        if (state == ENDING) {
            return;
        }
        boolean wasServing = state == SERVING;
        end(new Cause.Requested("stopped on request"));
        if (wasServing) {
            shutdown.settle();
        } else {
            server.stopFast();
        }
    }

    private void onPrepared(StepResult.Provisioned done) {
        done.directory().held().ifPresent(server::watch);
        monitor.onSnapshot(done.directory().files().end());
        if (state == ENDING) {
            return;
        }
        phases.put("image", done.took());
        port = done.directory().port();
        files = Optional.of(steps.run(
                Step.FILES,
                () -> node.files().writeDataFiles(spec, done.directory().files())));
        fetchWhenPossible();
    }

    private void onLaunched(StepResult.Launched launched) {
        port = launched.port();
        PostgresProcess running = launched.process();
        if (!server.isCurrent(running.pid())) {
            server.watch(running);
        }
        awaitReady(running);
    }

    private void onReady(InternalCommand.ServerReady ready) {
        if (state == STARTING && server.isCurrent(ready.pid())) {
            steps.start(Step.VERIFY, () -> {
                node.files().verifyHistory(spec, recovery.orElseThrow());
                return new StepResult.Verified(node.launcher().address(spec, port));
            });
        }
    }

    private void onVerified(StepResult.Verified verified) {
        if (state == ENDING) {
            return;
        }
        phases.put("postgres", Duration.between(launchedAt, node.clock().instant()));
        become(CONFIGURING, "recovery ended at " + recovery.orElseThrow().end());
        arm(node.settings().configureDeadline());
        server.acceptsAt(verified.writer());
        owner.tell(new GenerationEvent.Accepting(spec.generation(), verified.writer()));
        boolean beginsSegment = spec.generation() % GENERATIONS_OF_SEGMENT == 0;
        if (spec.configured() == ManagedConfiguration.VERSION && !beginsSegment) {
            serve();
        } else {
            steps.run(Step.CONFIGURE, () -> {
                node.queries().configure(spec, verified.writer());
                if (beginsSegment) {
                    node.queries().switchWalSegment(verified.writer());
                }
            });
        }
    }

    private void serve() {
        timers.cancel(DEADLINE);
        monitor.start();
        statements.start();
        if (!spec.prepareOnly()) {
            deferredTasks.schedule();
        }
        become(SERVING, "managed configuration holds");
        ActorRef<GenerationCommand> self = getContext().getSelf();
        node.logs()
                .listen(
                        spec,
                        new ServerLogs.Listener(
                                () -> self.tell(InternalCommand.LoginsChanged.INSTANCE),
                                () -> self.tell(InternalCommand.LogAvailable.INSTANCE)));
        node.files().markServing(spec);
        monitor.forwardLog();
        owner.tell(new GenerationEvent.Configured(
                spec.generation(),
                ManagedConfiguration.VERSION,
                Collections.unmodifiableMap(new LinkedHashMap<>(phases))));
    }

    private void onExited(InternalCommand.ServerExited exited) {
        if (!server.isCurrent(exited.pid())) {
            return;
        }
        PostgresProcess running = server.exited();
        if (state == ENDING) {
            shutdown.onServerExited();
            return;
        }
        boolean starting = state == PREPARING || state == STARTING;
        if (starting && running.portWasTaken() && attempts < PORT_ATTEMPTS) {
            getContext().getLog().info("port was taken meanwhile, trying another: port={}", port);
            if (state == STARTING) {
                launch();
            }
            return;
        }
        String reason = "PostgreSQL ended by itself: state=" + state + " status=" + exited.status() + " log="
                + running.lastError();
        end(state == SERVING ? new Cause.Crashed(reason) : new Cause.Failed(reason));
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
        become(ENDING, cause.reason());
        steps.interrupt();
        arm(INTERRUPT_DEADLINE);
    }

    /** Runs after every message, and begins the cleanup once the last step and the server have ended. */
    private void cleanUpIfIdle() {
        if (shutdown.canCleanUp()) {
            monitor.stop();
            timers.cancel(DEADLINE);
            standby.stopReporting();
            statements.stop();
            shutdown.cleanUp();
        }
    }

    /** Lets the held server recover, or else starts one. */
    private void launch() {
        attempts++;
        Recovery from = recovery.orElseThrow();
        if (server.process().isPresent()) {
            node.launcher().recover(server.process().get(), from);
            awaitReady(server.process().get());
            return;
        }
        steps.start(Step.LAUNCH, () -> {
            int free = node.freePort();
            return new StepResult.Launched(node.launcher().launch(spec, from, free), free);
        });
    }

    private void awaitReady(PostgresProcess running) {
        ActorRef<GenerationCommand> self = getContext().getSelf();
        running.ready().thenRun(() -> self.tell(new InternalCommand.ServerReady(running.pid())));
    }

    private void arm(Duration deadline) {
        timers.startSingleTimer(DEADLINE, new InternalCommand.DeadlinePassed(state), deadline);
    }

    private void become(GenerationState next, String why) {
        getContext().getLog().info("{} -> {}: {}", state, next, why);
        state = next;
        if (state == CONFIGURING || state == ENDING) {
            admission.release();
        }
    }

    private Behavior<GenerationCommand> onPostStop() {
        admission.release();
        shutdown.onActorStopped();
        return this;
    }

    private void reportReplay() {
        if (state == FOLLOWING) {
            standby.failure().ifPresentOrElse(this::fail, standby::report);
        }
    }

    private void onWalFetched(Duration took) {
        if (state == ENDING) {
            return;
        }
        phases.put("wal", took);
        if (spec.prepareOnly()) {
            startFollowing();
            return;
        }
        become(STARTING, "its WAL is there");
        arm(node.settings().startDeadline());
        launchedAt = node.clock().instant();
        launch();
    }

    private void onConfigured(Duration took) {
        if (state != ENDING) {
            phases.put("configure", took);
            serve();
        }
    }

    private void onFatalStepFailed(Step step, String why) {
        if (state != ENDING) {
            String name = step.toString().toLowerCase(Locale.ROOT);
            fail("step failed: step=" + name + " reason=" + why + server.lastErrorSuffix());
        }
    }

    private void onLoginStepFailed(String reason) {
        if (state != ENDING) {
            deferredTasks.onLoginStepEnded();
            getContext().getLog().info("logins may be known late: reason={}", reason);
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

    private void onRemoved(boolean shutDownCleanly) {
        // A server that was never told to recover has changed nothing, whatever its control file says.
        boolean recovered = attempts > 0 || standby.stream().isPresent();
        shutdown.onRemoved(shutDownCleanly || !recovered);
    }
}
