package io.spg99.lifecycle.database.standby;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.ServerProfile;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HandoffTimings;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.MoveKind;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.context.DatabaseStep;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.handoff.Takeover;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.message.Outcome;
import io.spg99.lifecycle.database.status.CatalogProjection;
import io.spg99.lifecycle.database.status.DatabaseStatus;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.database.timeline.TimelineFacts;
import io.spg99.lifecycle.database.usage.ClientDemand;
import io.spg99.lifecycle.database.writer.Stopping;
import io.spg99.lifecycle.metrics.StandbyMetrics;
import io.spg99.lifecycle.view.StandbyView;
import io.spg99.postgres.wal.Lsn;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.quorum.QuorumEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Keeps a standby following while its database is awake and has the setting. The standby is the candidate of
 * {@link Computes}, and {@link Takeover} promotes it when the writer is lost. Only its number is persisted.
 *
 * <pre>
 * event                                       action
 * one is wanted, and none runs                pause; write to the catalog; StandbyStarted; spawn it
 * it has caught up                            offer it for a takeover
 * every second                                check and meter it; tell it how far the timeline is
 * every ten seconds                           writer: ShareWorkingSet, if it was used; look for a better node
 * it ends, lags or is silent                  kill it; the next pause is longer
 * its node is drained, or another is better   kill it
 * none is wanted any more                     kill it
 * the actor recovers, and it still runs       adopt it, and let it take over
 * </pre>
 */
public final class StandbyKeeper {

    /** The standby starts late, because the first clients of a new writer need the machine more. */
    static final Duration FIRST_PAUSE = Duration.ofSeconds(2);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final int CHECKS_PER_ROUND = 10;

    /** A longer time between two checks means that the machine was suspended. */
    private static final Duration LONGEST_METERED = Duration.ofMinutes(1);

    /** From this many failures in a row on, the placement avoids the best node, and users see the reason. */
    private static final int LASTING_FAILURES = 2;

    /** A standby that has avoided the best node tries it again after this many checks. */
    private static final int CHECKS_BEFORE_RETURN = 600;

    /** Says how far the start of the next standby has come. */
    private enum Start {
        NONE,
        PAUSING,
        /** The actor handles no message while it waits for the journal, which is in the catalog's database. */
        AWAITS_CATALOG,
        DUE
    }

    private final DatabaseContext actor;
    private final Computes computes;
    private final ClientDemand demand;
    private final StorageProgress storage;
    private final Takeover takeover;
    private final Stopping stopping;
    private final DatabaseStatus status;
    private final CatalogProjection projection;
    private final StandbyMetrics metrics;

    private Optional<StandbyProgress> running = Optional.empty();
    private Start start = Start.NONE;

    /** The writer to which the failures belong. */
    private int writer;

    private int failures;
    private String lastFailure = "";

    /** Why no standby could start when that was last considered. */
    private Optional<String> obstacle = Optional.empty();

    private boolean avoidsBestNode;

    /** It is true if the last round of checks has found a better node for the running standby. */
    private boolean hasBetterNode;

    private long checks;
    private Instant meteredAt = Instant.MIN;
    private Instant sharedAt = Instant.MIN;

    public StandbyKeeper(
            DatabaseContext actor,
            Computes computes,
            ClientDemand demand,
            StorageProgress storage,
            Takeover takeover,
            Stopping stopping,
            DatabaseStatus status,
            CatalogProjection projection) {
        this.actor = actor;
        this.computes = computes;
        this.demand = demand;
        this.storage = storage;
        this.takeover = takeover;
        this.stopping = stopping;
        this.status = status;
        this.projection = projection;
        this.metrics = actor.services().handoffs().standbys();
    }

    private static boolean isOn(Existing database) {
        return database.lifecycle() == Lifecycle.READY
                && Boolean.parseBoolean(DatabaseSetting.STANDBY.valueIn(
                        database.spec().tunables().more()));
    }

    /** A standby has the writer's settings. With others, its takeover could drop slots after a change was taken back. */
    private boolean isWanted(Existing database) {
        return isOn(database)
                && !database.needsOtherServer()
                && !database.scaleState().hasCandidate()
                && !stopping.isLeaving()
                && !isBeingReplaced(database);
    }

    private boolean isBeingReplaced(Existing database) {
        return TimelineFacts.isBeingReplaced(database, actor.services())
                && !TimelineFacts.isInTrial(database, actor.services());
    }

    /** Runs after each step of the actor. */
    public void proceed(Existing database) {
        boolean takesOver = database.scaleState() == ScaleState.TAKING_OVER;
        running = running.filter(standby -> computes.isCandidate(standby.generation()) && !takesOver);
        if (writer != database.generation()) {
            writer = database.generation();
            failures = 0;
        }
        if (!isWanted(database)) {
            discard();
            start = Start.NONE;
            failures = 0;
            obstacle = failedChange(database);
        } else if (running.isEmpty() && start == Start.NONE) {
            start = Start.PAUSING;
            actor.timers()
                    .start(
                            DatabaseTimer.STANDBY_PAUSE,
                            failures == 0 ? FIRST_PAUSE : timings().retry(failures));
        }
        running.ifPresent(
                standby -> storage.walOfWriter(database).ifPresent(wal -> standby.onQuorum(wal.end(), actor.now())));
        publish(database);
    }

    /** The other reasons for which a database with the setting wants no standby end by themselves. */
    private static Optional<String> failedChange(Existing database) {
        return database.scaling()
                .failure()
                .filter(any ->
                        isOn(database) && database.needsOtherServer() && database.scaleState() == ScaleState.FAILED)
                .map(reason -> "it waits for a change of the server's settings, which has failed: " + reason);
    }

    private HandoffTimings timings() {
        return actor.services().handoffTimings();
    }

    private void publish(Existing database) {
        StandbyView view = running.map(this::describe).orElse(StandbyView.NONE);
        if (isOn(database)) {
            metrics.report(this, view.lag());
        } else {
            metrics.forget(this);
        }
        if (status.setStandby(view, trouble())) {
            projection.project(database);
        }
    }

    private StandbyView describe(StandbyProgress standby) {
        String node = actor.services()
                .relocation()
                .nodeOf(actor.id(), standby.generation())
                .orElse(actor.services().workerId());
        return new StandbyView(
                standby.isFollowing() ? StandbyView.FOLLOWING : StandbyView.STARTING,
                Optional.of(node),
                standby.lag(actor.now()));
    }

    private Optional<String> trouble() {
        boolean keepsFailing = failures >= LASTING_FAILURES
                && running.filter(StandbyProgress::isFollowing).isEmpty();
        return running.flatMap(StandbyProgress::lackOfRoom)
                .or(() -> obstacle.map(
                        reason -> failures == 0 ? reason : reason + "; the last standby has failed: " + lastFailure))
                .or(() -> keepsFailing ? Optional.of(lastFailure) : Optional.empty())
                .or(() -> running.flatMap(StandbyProgress::slowStart))
                .map(reason -> "the database has no standby: " + reason);
    }

    /** The actor must call this when it stops or restarts. */
    public void forgetMetrics() {
        metrics.forget(this);
    }

    // ---- the start -----------------------------------------------------------------------------------------------

    public DatabaseStep.Go onPauseEnded(Existing database) {
        return DatabaseStep.act(() -> {
            if (start == Start.PAUSING && canStart(database)) {
                start = Start.AWAITS_CATALOG;
                projection.project(database);
            } else if (start == Start.PAUSING) {
                start = Start.NONE;
            }
        });
    }

    /** Also notes the {@link #obstacle}. */
    private boolean canStart(Existing database) {
        obstacle = findObstacle(database);
        return isWanted(database) && obstacle.isEmpty();
    }

    private Optional<String> findObstacle(Existing database) {
        if (storage.walOfWriter(database).isEmpty()) {
            return Optional.of("the Safekeepers have not reported the end of the WAL");
        }
        return actor.services()
                        .relocation()
                        .hasOpenNode(actor.id(), database.made().image(), OptionalInt.empty())
                ? Optional.empty()
                : Optional.of("no compute node can run one, because each is drained, has a problem such as a full disk,"
                        + " or lacks the database's build of PostgreSQL");
    }

    public void onProjected(Outcome<?> outcome) {
        if (start == Start.AWAITS_CATALOG && outcome instanceof Outcome.Ok) {
            start = Start.DUE;
            actor.tellSelf(new InternalMessage.Elapsed(DatabaseTimer.STANDBY_START));
        }
    }

    public DatabaseStep.Go onStartDue(Existing database) {
        if (start != Start.DUE) {
            return actor.ignoreStale(DatabaseTimer.STANDBY_START);
        }
        start = Start.NONE;
        if (!canStart(database)) {
            return DatabaseStep.NOTHING;
        }
        int generation = database.nextGeneration();
        QuorumEvent.Advanced wal = storage.walOfWriter(database).orElseThrow();
        return DatabaseStep.go(
                "a standby starts",
                state -> spawn(state, generation, wal),
                new DatabaseEvent.StandbyStarted(generation, actor.now()));
    }

    private void spawn(Existing database, int generation, QuorumEvent.Advanced wal) {
        running = Optional.of(new StandbyProgress(generation, wal.end()));
        avoidsBestNode = failures >= LASTING_FAILURES;
        hasBetterNode = false;
        checks = 0;
        meteredAt = actor.now();
        shareWorkingSet();
        computes.spawnStandby(database, generation, failures);
        computes.tellCandidate(new GenerationCommand.Recover(new Recovery(wal.history(), wal.end(), wal.sources())));
        actor.timers().start(DatabaseTimer.STANDBY_CHECK, CHECK_INTERVAL);
    }

    private void shareWorkingSet() {
        sharedAt = actor.now();
        computes.tellWriter(GenerationCommand.ShareWorkingSet.INSTANCE);
    }

    /**
     * Returns true if the actor's previous incarnation has left a standby, which is this one's candidate now. The writer
     * cannot go on without its actor, so the standby must then take over.
     */
    public boolean adopt(Existing database) {
        int standby = database.scaling().standby();
        boolean isCurrent = database.scaleState() == ScaleState.TAKING_OVER || standby > database.lastWriting();
        if (!isOn(database) || !isCurrent || !computes.adoptCandidate(standby)) {
            return false;
        }
        // The previous incarnation may have been lost before it told the standby.
        computes.setLimits(database.spec().tunables().limits());
        takeover.offerStandby(standby, Duration.ZERO);
        return true;
    }

    // ---- while it follows ----------------------------------------------------------------------------------------

    /** Returns true if this generation is the standby, and is not taking over. */
    public boolean keeps(int generation) {
        return running.filter(standby -> standby.generation() == generation).isPresent();
    }

    /** The generation must be the one that this class {@link #keeps}. */
    public DatabaseStep.Go onEvent(Existing database, GenerationEvent event) {
        StandbyProgress standby = running.orElseThrow();
        return switch (event) {
            case GenerationEvent.Followed followed -> DatabaseStep.act(() -> onFollowed(database, standby, followed));
            case GenerationEvent.AwaitsRoom waits -> DatabaseStep.act(() -> standby.onAwaitsRoom(waits.reason()));
            case GenerationEvent.Ended ended -> onEnded(ended.reason());
            // It serves nobody, so even its log is of no use to the tenant.
            default -> actor.ignoreStale(event);
        };
    }

    private void onFollowed(Existing database, StandbyProgress standby, GenerationEvent.Followed followed) {
        standby.onFollowed(followed, actor.now());
        if (standby.isFollowing()) {
            takeover.offerStandby(
                    standby.generation(), storage.recovery(database).orElse(Duration.ZERO));
        }
    }

    public DatabaseStep.Go onEnded(String reason) {
        return DatabaseStep.act(() -> {
            computes.onCandidateEnded();
            fail(reason);
        });
    }

    /** A drained node asks for each generation that it runs. */
    public void onMove(Existing database, Database.Move move) {
        if (move.kind() == MoveKind.GENERATION && keeps(move.generation())) {
            replace("its node is drained");
            proceed(database);
        }
    }

    public DatabaseStep.Go onCheckDue(Existing database) {
        return DatabaseStep.act(() -> running.ifPresent(standby -> check(database, standby)));
    }

    private void check(Existing database, StandbyProgress standby) {
        checks++;
        meter(database, standby);
        Lsn snapshot = storage.known(database).snapshotEnd().orElse(Lsn.ZERO);
        Optional<String> failure = standby.check(snapshot, timings().prepareLimit(), actor.now());
        if (failure.isPresent()) {
            fail(failure.get());
            return;
        }
        if (standby.followedChecks() >= actor.timings().shortLife().toSeconds()) {
            failures = 0;
        }
        storage.walOfWriter(database)
                .ifPresent(wal ->
                        computes.tellCandidate(new GenerationCommand.TimelineAt(wal.end(), wal.sources(), snapshot)));
        actor.timers().start(DatabaseTimer.STANDBY_CHECK, CHECK_INTERVAL);
        if (checks % CHECKS_PER_ROUND == 0) {
            if (demand.lastUsed().filter(used -> !used.isBefore(sharedAt)).isPresent()) {
                shareWorkingSet();
            }
            reconsiderNode(database, standby);
        }
    }

    private void meter(Existing database, StandbyProgress standby) {
        long millis = Math.clamp(Duration.between(meteredAt, actor.now()).toMillis(), 0, LONGEST_METERED.toMillis());
        meteredAt = actor.now();
        if (standby.lackOfRoom().isEmpty()) {
            actor.services()
                    .meter()
                    .used(actor.id(), millis / 1000.0 * profile(database).cpus(), 0);
        }
    }

    private ServerProfile profile(Existing database) {
        return actor.services().profiles().apply(database.runningProfile());
    }

    private void reconsiderNode(Existing database, StandbyProgress standby) {
        int generation = standby.generation();
        if (standby.lackOfRoom().isPresent()) {
            if (actor.services()
                    .relocation()
                    .hasFreeNodeForStandby(
                            actor.id(), generation, database.made().image(), profile(database))) {
                fail(standby.lackOfRoom().get());
            }
            return;
        }
        boolean hadBetterNode = hasBetterNode;
        hasBetterNode = standby.followedChecks() > (avoidsBestNode ? CHECKS_BEFORE_RETURN : 0)
                && actor.services()
                        .relocation()
                        .hasBetterNodeForStandby(
                                actor.id(), generation, writer, database.made().image(), profile(database));
        // A node that has just joined counts as usable until its first report, and the next standby could not use it.
        if (hadBetterNode && hasBetterNode) {
            failures = 0;
            replace("another node is further from the writer");
        }
    }

    // ---- its end -------------------------------------------------------------------------------------------------

    private void fail(String reason) {
        failures++;
        lastFailure = reason;
        replace(reason);
    }

    /** {@link #proceed} starts the next one. */
    private void replace(String reason) {
        actor.log()
                .info(
                        "the standby is replaced: generation={} reason={}",
                        running.orElseThrow().generation(),
                        reason);
        discard();
    }

    private void discard() {
        if (running.isPresent()) {
            running = Optional.empty();
            computes.abandonCandidate();
        }
    }
}
