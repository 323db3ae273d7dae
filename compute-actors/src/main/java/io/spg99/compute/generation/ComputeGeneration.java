package io.spg99.compute.generation;

import io.spg99.compute.image.Estate;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.compute.statement.StatementWatch;
import io.spg99.storage.postgres.PostgresProcess;
import io.spg99.storage.readthrough.ReadThroughFigures;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.storage.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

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

    private enum State {
        /** Others start before it. */
        WAITING,
        PREPARING,
        FOLLOWING,
        STARTING,
        CONFIGURING,
        SERVING,
        ENDING
    }

    /** Blocking steps, in order. */
    private enum Step {
        IMAGE,
        FILES,
        WAL,
        LAUNCH,
        TAKE_OVER,
        VERIFY,
        CONFIGURE,
        FAREWELL,
        SAMPLE,
        LOOK,
        MEASURE,
        STATEMENTS,
        UPKEEP,
        LOGINS,
        SETTLE,
        LAST_WAL,
        SWEEP,
        REMOVE
    }

    private enum Timer {
        DEADLINE,
        TICK,
        LOG,
        STATEMENTS,
        CHORES,
        LEAVE,
        IN_LINE,
        PLACE
    }

    /** How often one that waits for its turn says so: its owner gives up after a minute without a word. */
    private static final Duration IN_LINE_INTERVAL = Duration.ofSeconds(5);

    /** One that has much to replay, or waits for a quorum, does not keep others from starting for longer than this. */
    private static final Duration PLACE_LIMIT = Duration.ofSeconds(2);

    /** How often a candidate says how far it is, and a writer what it uses. */
    private static final Duration FOLLOWED_INTERVAL = Duration.ofMillis(100);

    /** Each has a file of its own for its part of a segment at every Safekeeper, and the old ones go with the whole segment. */
    private static final int GENERATIONS_OF_SEGMENT = 500;

    /** What a server logs is told together with what comes in this time after it. */
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(1);

    /** What statements took since the last look is lost if the server crashes. */
    private static final Duration STATEMENTS_INTERVAL = Duration.ofMinutes(1);

    /** Statements of one message: each has up to 1 kB of text. */
    private static final int EXECUTED_AT_ONCE = 50;

    /** The first client is through by then, and nothing needs to be vacuumed sooner. */
    private static final Duration CHORES_LATER = Duration.ofSeconds(1);

    /** After a handoff clients wait for the next writer, which needs the processors more than this one's end. */
    private static final Duration LEAVE_LATER = Duration.ofMillis(500);

    /** While others wait for their start they are put off, so many times at most. */
    private static final int CHORES_PUT_OFF = 60;

    /** After a handoff or a crash the machine has better things to do first than to remove what is left. */
    private static final Duration REMOVE_LATER = Duration.ofSeconds(3);

    @FunctionalInterface
    private interface Work {
        void run() throws Exception;
    }

    /** This actor's own messages. */
    sealed interface Internal extends GenerationCommand.Private {}

    private enum ItsTurn implements Internal {
        INSTANCE
    }

    private enum InLine implements Internal {
        INSTANCE
    }

    private enum LeavePlace implements Internal {
        INSTANCE
    }

    private record StepDone(Step step, Duration took) implements Internal {}

    private record StepFailed(Step step, String reason) implements Internal {}

    private record Prepared(ServerProvisioner.Directory directory, Duration took) implements Internal {}

    private record Launched(PostgresProcess process, int port) implements Internal {}

    private record FarewellReady(FinalCommit farewell) implements Internal {}

    private record Kept(AgentQueries.Logins logins) implements Internal {}

    private record Counted(GenerationEvent.Figures figures) implements Internal {}

    private record Looked(AgentQueries.Statements statements) implements Internal {}

    /** By a step that has more to do. */
    private record LookedLast(List<StatementFigures> executed) implements Internal {}

    private enum LoginsChanged implements Internal {
        INSTANCE
    }

    private record Sampled(Optional<ServerUsage> usage, ReadThroughFigures cache) implements Internal {}

    private enum Tick implements Internal {
        INSTANCE
    }

    /** The server has logged something for its tenant, after all before was taken. */
    private enum HasLogged implements Internal {
        INSTANCE
    }

    private enum LogDue implements Internal {
        INSTANCE
    }

    private enum StatementsDue implements Internal {
        INSTANCE
    }

    private enum ChoresDue implements Internal {
        INSTANCE
    }

    private enum Leave implements Internal {
        INSTANCE
    }

    private enum RemoveNow implements Internal {
        INSTANCE
    }

    private record Removed(boolean orderly) implements Internal {}

    private record Ready(long pid) implements Internal {}

    private record Verified(WriterAddress writer) implements Internal {}

    private record Exited(long pid, int status) implements Internal {}

    private record DeadlinePassed(State state) implements Internal {}

    private final GenerationSpec spec;
    private final ComputeNode node;
    private final ActorRef<GenerationEvent> owner;
    private final TimerScheduler<GenerationCommand> timers;

    /** Steps under way. */
    private final Map<Step, BlockingStep<Internal>> steps = new EnumMap<>(Step.class);

    private final Map<String, Duration> phases = new LinkedHashMap<>();

    /** In the line of starts, and later in that of chores. */
    private Optional<StartQueue.Ticket> place = Optional.empty();

    private State state = State.WAITING;
    private Optional<PostgresProcess> process = Optional.empty();
    /** Completes when all files are there but the WAL; empty as long as there is no directory. */
    private Optional<CompletableFuture<Internal>> files = Optional.empty();

    private Optional<Recovery> recovery = Optional.empty();

    /** What the last writer left; looked for once it is known where this generation begins. */
    private Optional<Prefetch<Estate>> estate = Optional.empty();

    private Optional<WriterAddress> writer = Optional.empty();
    private int port;
    private int attempts;
    private Instant launchedAt;

    /** Why it ends; meaningful in ENDING. */
    private String reason = "";

    /** True if Stop was asked for, and nothing worse happened since. */
    private boolean stopRequested;

    /** True if a candidate goes on where this generation ends. */
    private boolean handedOver;

    private final PollInterval pollInterval = new PollInterval();

    /** As the timer for looks at the server was set; zero before it serves. */
    private Duration lookInterval = Duration.ZERO;

    /** What the server had used at the last look. */
    private Optional<ServerUsage> usage = Optional.empty();

    /** Somebody has used it since its statements were looked at. */
    private boolean usedSinceLook;

    /** Since the last PrepareHandOver. */
    private Optional<FinalCommit> farewell = Optional.empty();

    /** See {@link #doChores}. */
    private boolean choresDue;

    /** How often they were. */
    private int putOff;

    /** The owner has asked for figures meanwhile. */
    private boolean measureLater;

    /** True if logins have changed since the running look at them began. */
    private boolean loginsChanged;

    private final StatementWatch statements;

    /** Ids of statements to be cancelled by the next look. */
    private final Set<String> toCancel = new HashSet<>();

    /** True if somebody wants to look since the running look began. */
    private boolean lookAgain;

    /** Told to the owner, which has not said yet that Gateways know them. */
    private Optional<AgentQueries.Logins> toldLogins = Optional.empty();

    /** WAL that comes in for a candidate; present from FOLLOWING on. */
    private Optional<WalProvider.Following> following = Optional.empty();

    /** Written by the thread that reads PostgreSQL's log. */
    private final AtomicReference<Lsn> replayed = new AtomicReference<>(Lsn.ZERO);

    /** Likewise: where a candidate takes connections that may read. */
    private final AtomicReference<@Nullable WriterAddress> readable = new AtomicReference<>();

    /** End of the newest snapshot heard of; zero before the first. */
    private Lsn snapshot = Lsn.ZERO;

    /** True if PostgreSQL ended by itself while it served. */
    private boolean crashed;

    /** True once the owner knows that it ended. */
    private boolean saidEnded;

    /** Nothing runs any more: what is left is removed now, or a while later. */
    private boolean over;

    /** True once the step REMOVE was started. */
    private boolean removing;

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
        this.statements = new StatementWatch(spec.databaseName());
        this.launchedAt = node.clock().instant();
        // The Gateway's clock may be ahead.
        Instant since = spec.wantedSince().filter(launchedAt::isAfter).orElse(launchedAt);
        if (!inLine || join(node.startQueue(), since)) {
            prepare();
        } else {
            timers.startTimerWithFixedDelay(Timer.IN_LINE, InLine.INSTANCE, Duration.ZERO, IN_LINE_INTERVAL);
        }
    }

    /** @return true if it need not wait for {@link ItsTurn} */
    private boolean join(StartQueue line, Instant since) {
        ActorRef<GenerationCommand> self = getContext().getSelf();
        StartQueue.Ticket taken = line.join(since, () -> self.tell(ItsTurn.INSTANCE));
        place = Optional.of(taken);
        return taken.isAdmitted();
    }

    private Behavior<GenerationCommand> onInLine() {
        if (state == State.WAITING) {
            owner.tell(new GenerationEvent.InLine(spec.generation()));
        }
        return this;
    }

    private Behavior<GenerationCommand> onItsTurn() {
        if (state == State.WAITING) {
            timers.cancel(Timer.IN_LINE);
            phases.put("line", Duration.between(launchedAt, node.clock().instant()));
            prepare();
        } else if (state == State.SERVING && choresDue) {
            doChores();
        }
        return this;
    }

    /** Others may start meanwhile, or instead. */
    private Behavior<GenerationCommand> leavePlace() {
        timers.cancel(Timer.PLACE);
        place.ifPresent(StartQueue.Ticket::release);
        return this;
    }

    private void prepare() {
        become(State.PREPARING, "its turn has come");
        timers.startSingleTimer(Timer.PLACE, LeavePlace.INSTANCE, PLACE_LIMIT);
        Instant began = node.clock().instant();
        start(
                Step.IMAGE,
                () -> new Prepared(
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
        return switch (command) {
            case GenerationCommand.Recover recover -> onRecover(recover);
            case GenerationCommand.TakeOver takeOver -> onTakeOver(takeOver.recovery());
            case GenerationCommand.ShareHot share -> onShareHot();
            case GenerationCommand.PrepareHandOver prepare -> onPrepareHandOver();
            case GenerationCommand.HandOver handOver -> onHandOver();
            case GenerationCommand.SnapshotPublished published -> onSnapshot(published.end());
            case GenerationCommand.Stop stop -> onStop();
            case GenerationCommand.Kill kill -> onKill();
            case ItsTurn its -> onItsTurn();
            case InLine waits -> onInLine();
            case LeavePlace late -> leavePlace();
            case StepDone done -> onStepDone(done);
            case StepFailed failed -> onStepFailed(failed);
            case Prepared done -> onPrepared(done);
            case Launched launched -> onLaunched(launched);
            case Ready ready -> onReady(ready);
            case Verified verified -> onVerified(verified);
            case Exited exited -> onExited(exited);
            case FarewellReady ready -> onFarewellReady(ready);
            case Sampled sampled -> onSampled(sampled);
            case GenerationCommand.Attend attend -> onAttend();
            case GenerationCommand.Measure measure -> onMeasure();
            case Counted counted -> onCounted(counted.figures());
            case GenerationCommand.LookAtStatements look -> onStatements(look.cancel());
            case Looked looked -> onLooked(looked.statements());
            case LookedLast looked -> onExecuted(looked.executed());
            case Kept kept -> onKept(kept.logins());
            case LoginsChanged changed -> onLoginsChanged();
            case GenerationCommand.LoginsKnown known -> onLoginsKnown();
            case GenerationCommand.Look look -> onLook();
            case Tick tick -> onTick();
            case HasLogged hasLogged -> onHasLogged();
            case LogDue due -> onLogDue();
            case ChoresDue now -> onChoresDue();
            case StatementsDue due -> onStatementsDue();
            case Leave now -> onLeave();
            case RemoveNow now -> remove();
            case Removed removed -> onRemoved(removed);
            case DeadlinePassed passed -> onDeadline(passed);
        };
    }

    private Behavior<GenerationCommand> onRecover(GenerationCommand.Recover recover) {
        if (recovery.isEmpty() && (state == State.WAITING || state == State.PREPARING)) {
            recovery = Optional.of(recover.recovery());
            if (state == State.PREPARING) {
                recover(recover.recovery());
            }
        }
        return this;
    }

    private void recover(Recovery from) {
        estate = Optional.of(node.files().prefetchShutdownState(spec, from));
        arm(node.settings().prepareDeadline());
        fetchWhenPossible();
    }

    private void fetchWhenPossible() {
        if (files.isPresent() && recovery.isPresent()) {
            Recovery from = recovery.get();
            CompletableFuture<Internal> laid = files.get();
            Prefetch<Estate> left = estate.orElseThrow();
            runStep(Step.WAL, () -> node.files().fetchWal(spec, from, left, laid));
        }
    }

    /** A candidate has its first WAL: from now on it has no deadline. */
    private void startFollowing() {
        timers.cancel(Timer.DEADLINE);
        become(State.FOLLOWING, "its first WAL is there");
        Recovery from = recovery.orElseThrow();
        following = Optional.of(node.standbyLauncher().follow(spec, from));
        node.files().prewarmStandby(spec);
        start(Step.LAUNCH, () -> {
            int free = node.freePort();
            return new Launched(node.standbyLauncher().launch(spec, from, free, replayed::set, readable::set), free);
        });
        timers.startTimerWithFixedDelay(Timer.TICK, Tick.INSTANCE, FOLLOWED_INTERVAL);
    }

    private Behavior<GenerationCommand> onTakeOver(Recovery end) {
        if (state != State.FOLLOWING || process.isEmpty()) {
            return fail("cannot take over: state=" + state);
        }
        timers.cancel(Timer.TICK);
        become(State.STARTING, "takes over at " + end.end());
        arm(node.settings().startDeadline());
        launchedAt = node.clock().instant();
        Recovery followed = recovery.orElseThrow();
        recovery = Optional.of(end);
        PostgresProcess server = process.get();
        WalProvider.Following incoming = following.orElseThrow();
        runStep(
                Step.TAKE_OVER,
                () -> node.standbyLauncher().takeOver(spec, followed, end, incoming, replayed::get, server));
        return this;
    }

    private Behavior<GenerationCommand> onLook() {
        if (state == State.SERVING && !steps.containsKey(Step.LOOK)) {
            WriterAddress address = writer.orElseThrow();
            runStep(Step.LOOK, () -> node.queries().probe(address));
        }
        return this;
    }

    private Behavior<GenerationCommand> onShareHot() {
        node.files().publishHotBlocks(spec);
        return this;
    }

    private Behavior<GenerationCommand> onPrepareHandOver() {
        if (state == State.SERVING && !steps.containsKey(Step.FAREWELL)) {
            WriterAddress address = writer.orElseThrow();
            Optional<FinalCommit> before = farewell;
            Consumer<WriterAddress> lastLook = lastLook();
            start(Step.FAREWELL, () -> {
                before.ifPresent(FinalCommit::close);
                lastLook.accept(address); // when it hands over, clients wait
                return new FarewellReady(node.queries().prepareFinalCommit(spec, address));
            });
        }
        return this;
    }

    private Behavior<GenerationCommand> onFarewellReady(FarewellReady ready) {
        steps.remove(Step.FAREWELL);
        farewell = Optional.of(ready.farewell());
        if (state == State.ENDING) {
            return proceedToEnd();
        }
        owner.tell(new GenerationEvent.HandOverPrepared(
                spec.generation(), ready.farewell().oldestTransaction()));
        return this;
    }

    private Behavior<GenerationCommand> onTick() {
        if (state == State.FOLLOWING) {
            Optional<String> failure = following.orElseThrow().failure();
            if (failure.isPresent()) {
                return fail(failure.get());
            }
            owner.tell(new GenerationEvent.Followed(
                    spec.generation(),
                    following.orElseThrow().received(),
                    replayed.get(),
                    Optional.ofNullable(readable.get())));
            return this;
        }
        if (state == State.SERVING && !steps.containsKey(Step.SAMPLE)) {
            Lsn known = snapshot;
            WriterAddress address = writer.orElseThrow();
            Optional<ServerUsage> before = usage;
            process.ifPresent(server -> start(Step.SAMPLE, () -> {
                ReadThroughFigures cache = node.files().writeStatus(spec, known);
                node.files().advanceSnapshot(spec, address, known);
                return new Sampled(ServerUsage.ofTree(server.pid(), before), cache);
            }));
        }
        return this;
    }

    private Behavior<GenerationCommand> onHasLogged() {
        timers.startSingleTimer(Timer.LOG, LogDue.INSTANCE, LOG_INTERVAL);
        return this;
    }

    private Behavior<GenerationCommand> onLogDue() {
        tellLog();
        return this;
    }

    private void tellLog() {
        for (List<LogLine> lines = node.logs().take(spec);
                !lines.isEmpty();
                lines = node.logs().take(spec)) {
            owner.tell(new GenerationEvent.Logged(spec.generation(), lines));
        }
    }

    /** Is asked for only when somebody has used the server. */
    private Behavior<GenerationCommand> onMeasure() {
        usedSinceLook = true;
        // It takes a session: where many have just started, that is one of the chores.
        measureLater = choresDue
                && (node.startQueue().hasWaiters() || node.deferredTasks().hasWaiters());
        if (!measureLater) {
            measure();
        }
        return this;
    }

    private void measure() {
        if (state == State.SERVING && !steps.containsKey(Step.MEASURE)) {
            WriterAddress address = writer.orElseThrow();
            start(Step.MEASURE, () -> new Counted(node.queries().measure(spec, address)));
        }
    }

    private Behavior<GenerationCommand> onCounted(GenerationEvent.Figures figures) {
        steps.remove(Step.MEASURE);
        owner.tell(figures);
        return state == State.ENDING ? proceedToEnd() : this;
    }

    /** Each look is a session, which a server that nobody uses would have to begin and end for nothing. */
    private Behavior<GenerationCommand> onStatementsDue() {
        return usedSinceLook ? onStatements(List.of()) : this;
    }

    /** One look at a time; who comes meanwhile is answered by it, and by another one, which cancels what it was to cancel. */
    private Behavior<GenerationCommand> onStatements(List<String> cancel) {
        toCancel.addAll(cancel);
        lookAgain = true;
        if (state == State.SERVING && !steps.containsKey(Step.STATEMENTS)) {
            lookAgain = false;
            usedSinceLook = false;
            List<String> ids = List.copyOf(toCancel);
            toCancel.clear();
            WriterAddress address = writer.orElseThrow();
            start(Step.STATEMENTS, () -> new Looked(node.queries().pollStatements(statements, address, ids)));
        }
        return this;
    }

    private Behavior<GenerationCommand> onLooked(AgentQueries.Statements looked) {
        steps.remove(Step.STATEMENTS);
        onExecuted(looked.executed());
        owner.tell(new GenerationEvent.Running(spec.generation(), looked.running(), looked.cancelled()));
        if (state == State.ENDING) {
            return proceedToEnd();
        }
        return lookAgain ? onStatements(List.of()) : this;
    }

    private Behavior<GenerationCommand> onExecuted(List<StatementFigures> executed) {
        for (int from = 0; from < executed.size(); from += EXECUTED_AT_ONCE) {
            int to = Math.min(executed.size(), from + EXECUTED_AT_ONCE);
            owner.tell(new GenerationEvent.Executed(spec.generation(), executed.subList(from, to)));
        }
        return this;
    }

    /** For a step after which there may be nothing to look at. */
    private Consumer<WriterAddress> lastLook() {
        ActorRef<GenerationCommand> self = getContext().getSelf();
        return address -> self.tell(new LookedLast(node.queries().pollStatementsBeforeStop(statements, address)));
    }

    /** Those who start come first. When they are through, all that have waited for that would be in their clients' way at once. */
    private Behavior<GenerationCommand> onChoresDue() {
        if (state != State.SERVING) {
            return this;
        }
        if (node.startQueue().hasWaiters() && putOff < CHORES_PUT_OFF) {
            putOff++;
            timers.startSingleTimer(Timer.CHORES, ChoresDue.INSTANCE, CHORES_LATER);
        } else if (join(node.deferredTasks(), launchedAt)) {
            doChores();
        }
        return this;
    }

    /** What a start leaves for later: autovacuum, without which the guard lets a held server begin, figures, and a look at logins. */
    private void doChores() {
        choresDue = false;
        timers.startSingleTimer(Timer.PLACE, LeavePlace.INSTANCE, PLACE_LIMIT);
        process.ifPresent(PostgresProcess::startAutovacuum);
        if (measureLater) {
            measureLater = false;
            measure();
        }
        onLoginsChanged();
    }

    /** The look at logins takes longest of the chores; a change of logins may ask for one before their turn. */
    private void upkeepEnded() {
        if (!choresDue) {
            leavePlace();
        }
    }

    /** One look at a time, and the next when everybody knows what the last one has found. */
    private Behavior<GenerationCommand> onLoginsChanged() {
        loginsChanged = true;
        if (state == State.SERVING && !steps.containsKey(Step.UPKEEP) && toldLogins.isEmpty()) {
            loginsChanged = false;
            WriterAddress address = writer.orElseThrow();
            start(Step.UPKEEP, () -> new Kept(node.queries().repairAndReadLogins(spec, address)));
        }
        return this;
    }

    private Behavior<GenerationCommand> onKept(AgentQueries.Logins logins) {
        steps.remove(Step.UPKEEP);
        upkeepEnded();
        if (state == State.ENDING) {
            return proceedToEnd();
        }
        toldLogins = Optional.of(logins);
        owner.tell(new GenerationEvent.Logins(spec.generation(), logins.all()));
        return this;
    }

    private Behavior<GenerationCommand> onLoginsKnown() {
        Optional<AgentQueries.Logins> known = toldLogins;
        toldLogins = Optional.empty();
        if (state == State.SERVING && known.isPresent()) {
            runStep(Step.LOGINS, () -> OwnerLibrary.releaseSessions(known.get().waiting()));
            return loginsChanged ? onLoginsChanged() : this;
        }
        return this;
    }

    /** What the server reads through, and what it says of itself, follows with the next look. */
    private Behavior<GenerationCommand> onSnapshot(Lsn end) {
        boolean newer = end.isAfter(snapshot);
        snapshot = Lsn.max(snapshot, end);
        return newer ? onAttend() : this;
    }

    private Behavior<GenerationCommand> onAttend() {
        if (state == State.SERVING) {
            lookEvery(pollInterval.reset());
        }
        return this;
    }

    private Behavior<GenerationCommand> onSampled(Sampled sampled) {
        steps.remove(Step.SAMPLE);
        if (state == State.ENDING) {
            return proceedToEnd();
        }
        usage = sampled.usage();
        usage.ifPresent(now -> {
            lookEvery(pollInterval.afterSample(now.cpu()));
            owner.tell(new GenerationEvent.Load(
                    spec.generation(),
                    now.cpu(),
                    now.memory(),
                    sampled.cache().misses(),
                    sampled.cache().evictedBlocks()));
        });
        return this;
    }

    private void lookEvery(Duration interval) {
        if (!interval.equals(lookInterval)) {
            lookInterval = interval;
            timers.startTimerWithFixedDelay(Timer.TICK, Tick.INSTANCE, interval);
        }
    }

    private Behavior<GenerationCommand> onHandOver() {
        handedOver = true;
        if (state == State.SERVING && farewell.isPresent()) {
            FinalCommit last = farewell.get();
            stopRequested = true;
            end("handed over");
            runStep(Step.LAST_WAL, last::commit);
            return this;
        }
        return onStop();
    }

    /** Everything is in the quorum: from here on an orderly end would only take time. */
    private Behavior<GenerationCommand> onLastWal() {
        owner.tell(new GenerationEvent.HandedOver(spec.generation()));
        timers.startSingleTimer(Timer.LEAVE, Leave.INSTANCE, LEAVE_LATER);
        return proceedToEnd();
    }

    private Behavior<GenerationCommand> onLeave() {
        process.ifPresent(server -> server.stop(PostgresProcess.Stop.IMMEDIATE, Duration.ZERO));
        return this;
    }

    private Behavior<GenerationCommand> onStop() {
        if (state != State.ENDING) {
            Optional<WriterAddress> serving = state == State.SERVING ? writer : Optional.empty();
            stopRequested = true;
            end("stopped on request");
            Consumer<WriterAddress> lastLook = lastLook();
            serving.ifPresentOrElse(
                    address -> runStep(Step.SETTLE, () -> {
                        lastLook.accept(address);
                        node.queries().settle(spec, address);
                    }),
                    this::stopServer);
        }
        return proceedToEnd();
    }

    private void stopServer() {
        process.ifPresent(
                server -> server.stop(PostgresProcess.Stop.FAST, node.settings().stopDeadline()));
    }

    /** Whether or not it worked: without it sequences go on some values later, as after a crash. */
    private Behavior<GenerationCommand> onSettled() {
        if (stopRequested) {
            stopServer();
        }
        return proceedToEnd();
    }

    private Behavior<GenerationCommand> onKill() {
        return fail("killed on request");
    }

    private Behavior<GenerationCommand> onStepDone(StepDone done) {
        steps.remove(done.step());
        if (done.step() == Step.SETTLE) {
            return onSettled();
        }
        if (done.step() == Step.LAST_WAL) {
            return onLastWal();
        }
        if (done.step() == Step.SWEEP) {
            return onSwept();
        }
        if (state == State.ENDING) {
            return proceedToEnd();
        }
        switch (done.step()) {
            case TAKE_OVER -> phases.put("take_over", done.took());
            case FILES -> phases.put("files", done.took());
            case WAL -> {
                phases.put("wal", done.took());
                if (spec.prepareOnly()) {
                    startFollowing();
                    return this;
                }
                become(State.STARTING, "its WAL is there");
                arm(node.settings().startDeadline());
                launchedAt = node.clock().instant();
                launch();
            }
            case CONFIGURE -> {
                phases.put("configure", done.took());
                serve();
            }
            case LOGINS, LOOK -> {}
            case IMAGE,
                    LAUNCH,
                    VERIFY,
                    FAREWELL,
                    SAMPLE,
                    MEASURE,
                    STATEMENTS,
                    UPKEEP,
                    SETTLE,
                    LAST_WAL,
                    SWEEP,
                    REMOVE -> throw new IllegalStateException("step has an answer of its own: step=" + done.step());
        }
        return this;
    }

    private Behavior<GenerationCommand> onStepFailed(StepFailed failed) {
        steps.remove(failed.step());
        if (failed.step() == Step.REMOVE) {
            getContext().getLog().error("generation could not be removed: reason={}", failed.reason());
            return ended(false, reason + "; what is left could not be removed: " + failed.reason());
        }
        if (failed.step() == Step.SWEEP) {
            getContext().getLog().info("processes may be left, removing all at once: reason={}", failed.reason());
            return remove();
        }
        if (failed.step() == Step.SETTLE) {
            getContext().getLog().info("sequences were not settled: reason={}", failed.reason());
            return onSettled();
        }
        if (failed.step() == Step.LAST_WAL) {
            getContext().getLog().info("stops in order, its last WAL may be missing: reason={}", failed.reason());
            return onSettled();
        }
        if (failed.step() == Step.FAREWELL) {
            getContext().getLog().info("no preparation for a handoff: reason={}", failed.reason());
            owner.tell(new GenerationEvent.HandOverPrepared(spec.generation(), Optional.empty()));
        }
        if (state == State.ENDING) {
            return proceedToEnd(); // it was interrupted
        }
        if (failed.step() == Step.UPKEEP || failed.step() == Step.LOGINS) {
            upkeepEnded();
            getContext().getLog().info("logins may be known late: reason={}", failed.reason());
            return this;
        }
        if (failed.step() == Step.STATEMENTS) {
            getContext().getLog().info("statements are not known now: reason={}", failed.reason());
        }
        if (failed.step() == Step.FAREWELL
                || failed.step() == Step.SAMPLE
                || failed.step() == Step.MEASURE
                || failed.step() == Step.STATEMENTS) {
            return this;
        }
        String what = failed.step().name().toLowerCase(Locale.ROOT);
        return fail("step failed: step=" + what + " reason=" + failed.reason() + serverLog());
    }

    private Behavior<GenerationCommand> onPrepared(Prepared done) {
        steps.remove(Step.IMAGE);
        done.directory().held().ifPresent(this::watch);
        onSnapshot(done.directory().files().end());
        if (state == State.ENDING) {
            return proceedToEnd();
        }
        phases.put("image", done.took());
        port = done.directory().port();
        files = Optional.of(runStep(
                Step.FILES,
                () -> node.files().writeDataFiles(spec, done.directory().files())));
        fetchWhenPossible();
        return this;
    }

    private Behavior<GenerationCommand> onLaunched(Launched launched) {
        steps.remove(Step.LAUNCH);
        port = launched.port();
        PostgresProcess server = launched.process();
        if (!isCurrent(server.pid())) {
            watch(server);
        }
        awaitReady(server);
        return state == State.ENDING ? proceedToEnd() : this;
    }

    private void watch(PostgresProcess server) {
        process = Optional.of(server);
        ActorRef<GenerationCommand> self = getContext().getSelf();
        server.exit().thenAccept(status -> self.tell(new Exited(server.pid(), status)));
        if (state == State.ENDING) {
            server.stop(PostgresProcess.Stop.IMMEDIATE, Duration.ZERO);
        }
    }

    private Behavior<GenerationCommand> onReady(Ready ready) {
        if (state == State.STARTING && isCurrent(ready.pid())) {
            start(Step.VERIFY, () -> {
                node.files().verifyHistory(spec, recovery.orElseThrow());
                return new Verified(node.launcher().address(spec, port));
            });
        }
        return this;
    }

    private Behavior<GenerationCommand> onVerified(Verified verified) {
        steps.remove(Step.VERIFY);
        if (state == State.ENDING) {
            return proceedToEnd();
        }
        phases.put("postgres", Duration.between(launchedAt, node.clock().instant()));
        become(State.CONFIGURING, "recovery ended at " + recovery.orElseThrow().end());
        arm(node.settings().configureDeadline());
        writer = Optional.of(verified.writer());
        owner.tell(new GenerationEvent.Accepting(spec.generation(), verified.writer()));
        boolean beginsSegment = spec.generation() % GENERATIONS_OF_SEGMENT == 0;
        if (spec.configured() == ManagedConfiguration.VERSION && !beginsSegment) {
            serve();
        } else {
            runStep(Step.CONFIGURE, () -> {
                node.queries().configure(spec, verified.writer());
                if (beginsSegment) {
                    node.queries().switchWalSegment(verified.writer());
                }
            });
        }
        return this;
    }

    private void serve() {
        timers.cancel(Timer.DEADLINE);
        lookEvery(PollInterval.ACTIVE);
        timers.startTimerWithFixedDelay(Timer.STATEMENTS, StatementsDue.INSTANCE, STATEMENTS_INTERVAL);
        if (!spec.prepareOnly()) {
            choresDue = true;
            timers.startSingleTimer(Timer.CHORES, ChoresDue.INSTANCE, CHORES_LATER);
        }
        become(State.SERVING, "managed configuration holds");
        ActorRef<GenerationCommand> self = getContext().getSelf();
        node.logs()
                .listen(
                        spec,
                        new ServerLogs.Listener(
                                () -> self.tell(LoginsChanged.INSTANCE), () -> self.tell(HasLogged.INSTANCE)));
        node.files().markServing(spec);
        tellLog();
        owner.tell(new GenerationEvent.Configured(
                spec.generation(),
                ManagedConfiguration.VERSION,
                Collections.unmodifiableMap(new LinkedHashMap<>(phases))));
    }

    private Behavior<GenerationCommand> onExited(Exited exited) {
        if (!isCurrent(exited.pid())) {
            return this;
        }
        PostgresProcess server = process.orElseThrow();
        process = Optional.empty();
        if (state == State.ENDING) {
            if (handedOver) {
                owner.tell(new GenerationEvent.HandedOver(spec.generation()));
            }
            return proceedToEnd();
        }
        boolean starting = state == State.PREPARING || state == State.STARTING;
        if (starting && server.portWasTaken() && attempts < PORT_ATTEMPTS) {
            getContext().getLog().info("port was taken meanwhile, trying another: port={}", port);
            if (state == State.STARTING) {
                launch();
            }
            return this;
        }
        crashed = state == State.SERVING;
        end("PostgreSQL ended by itself: state=" + state + " status=" + exited.status() + " log=" + server.lastError());
        return proceedToEnd();
    }

    private Behavior<GenerationCommand> onDeadline(DeadlinePassed passed) {
        if (passed.state() != state) {
            return this; // of an earlier state
        }
        if (state == State.ENDING) {
            getContext()
                    .getLog()
                    .warn("steps do not end after an interrupt, going on without them: steps={}", steps.keySet());
            boolean settling = steps.containsKey(Step.SETTLE) || steps.containsKey(Step.LAST_WAL);
            steps.clear();
            return settling ? onSettled() : proceedToEnd();
        }
        return fail("deadline passed: state=" + state
                + (state == State.CONFIGURING
                        ? " hint=the first configuration waits for two Safekeepers to follow"
                        : "")
                + serverLog());
    }

    private Behavior<GenerationCommand> onRemoved(Removed removed) {
        steps.remove(Step.REMOVE);
        // Until PostgreSQL is let recover it changes nothing, whatever the control file says that was laid.
        boolean recovered = attempts > 0 || following.isPresent();
        return ended(stopRequested && (removed.orderly() || !recovered), reason);
    }

    private Behavior<GenerationCommand> ended(boolean orderly, String why) {
        if (!saidEnded) {
            sayEnded(orderly, why);
        }
        return Behaviors.stopped();
    }

    private void sayEnded(boolean orderly, String why) {
        saidEnded = true;
        getContext().getLog().info("generation ended: orderly={} reason={}", orderly, why);
        owner.tell(new GenerationEvent.Ended(spec.generation(), orderly, why));
    }

    /** Ends without regard for what runs. */
    private Behavior<GenerationCommand> fail(String why) {
        if (state != State.ENDING || stopRequested) {
            stopRequested = false;
            end(why);
        }
        process.ifPresent(server -> server.stop(PostgresProcess.Stop.IMMEDIATE, Duration.ZERO));
        return proceedToEnd();
    }

    private void end(String why) {
        reason = why;
        become(State.ENDING, why);
        steps.forEach((step, running) -> {
            if (step != Step.REMOVE) {
                running.cancel();
            }
        });
        arm(INTERRUPT_DEADLINE);
    }

    /** Removes everything once nothing runs any more. */
    private Behavior<GenerationCommand> proceedToEnd() {
        if (steps.isEmpty() && process.isEmpty() && !over) {
            over = true;
            tellLog();
            timers.cancel(Timer.DEADLINE);
            timers.cancel(Timer.TICK);
            timers.cancel(Timer.LOG);
            timers.cancel(Timer.STATEMENTS);
            if (handedOver) {
                timers.startSingleTimer(RemoveNow.INSTANCE, REMOVE_LATER);
            } else if (crashed) {
                node.files()
                        .publishHotBlocks(
                                spec); // the next generation looks for what was hot before this one is removed
                runStep(Step.SWEEP, () -> node.cleanup().endProcesses(spec));
            } else {
                remove();
            }
        }
        return this;
    }

    /** Nobody reads from it any more; what is left of it is in nobody's way. */
    private Behavior<GenerationCommand> onSwept() {
        sayEnded(false, reason);
        timers.startSingleTimer(RemoveNow.INSTANCE, REMOVE_LATER);
        return this;
    }

    private Behavior<GenerationCommand> remove() {
        removing = true;
        Optional<WalProvider.Following> incoming = following;
        Optional<FinalCommit> said = farewell;
        start(Step.REMOVE, () -> {
            said.ifPresent(FinalCommit::close);
            incoming.ifPresent(WalProvider.Following::stop);
            return new Removed(node.cleanup().remove(spec, !handedOver));
        });
        return this;
    }

    /** Lets the held server recover, or else starts one. */
    private void launch() {
        attempts++;
        Recovery from = recovery.orElseThrow();
        if (process.isPresent()) {
            node.launcher().recover(process.get(), from);
            awaitReady(process.get());
            return;
        }
        start(Step.LAUNCH, () -> {
            int free = node.freePort();
            return new Launched(node.launcher().launch(spec, from, free), free);
        });
    }

    private void awaitReady(PostgresProcess server) {
        ActorRef<GenerationCommand> self = getContext().getSelf();
        server.ready().thenRun(() -> self.tell(new Ready(server.pid())));
    }

    private CompletableFuture<Internal> runStep(Step step, Work work) {
        Instant began = node.clock().instant();
        return start(step, () -> {
            work.run();
            return new StepDone(step, Duration.between(began, node.clock().instant()));
        });
    }

    private CompletableFuture<Internal> start(Step step, Callable<Internal> work) {
        BlockingStep<Internal> running = BlockingStep.start(node.blocking(), work);
        steps.put(step, running);
        getContext()
                .pipeToSelf(
                        running.done(),
                        (answer, failure) -> answer != null ? answer : new StepFailed(step, describe(failure)));
        return running.done();
    }

    private static String describe(Throwable failure) {
        String message = failure.getMessage();
        return message == null ? failure.getClass().getSimpleName() : message;
    }

    private void arm(Duration deadline) {
        timers.startSingleTimer(Timer.DEADLINE, new DeadlinePassed(state), deadline);
    }

    private void become(State next, String why) {
        getContext().getLog().info("{} -> {}: {}", state, next, why);
        state = next;
        if (state == State.CONFIGURING || state == State.ENDING) {
            leavePlace();
        }
    }

    private boolean isCurrent(long pid) {
        return process.isPresent() && process.get().pid() == pid;
    }

    private String serverLog() {
        return process.map(server -> " log=" + server.lastError()).orElse("");
    }

    /** The owner or the whole system stopped: no time for an orderly end. */
    private Behavior<GenerationCommand> onPostStop() {
        place.ifPresent(StartQueue.Ticket::release);
        if (!removing) {
            steps.values().forEach(BlockingStep::cancel);
            process.ifPresent(PostgresProcess::kill);
            Optional<WalProvider.Following> incoming = following;
            Optional<FinalCommit> said = farewell;
            BlockingStep.start(node.blocking(), () -> {
                said.ifPresent(FinalCommit::close);
                incoming.ifPresent(WalProvider.Following::stop);
                return node.cleanup().remove(spec, false);
            });
        }
        return this;
    }
}
