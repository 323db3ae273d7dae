package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.limit.ContentsReport;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.GenerationCleanup.Saved;
import io.spg99.compute.server.Trash;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.WalProvider;
import io.spg99.compute.sql.FinalCommit;
import io.spg99.compute.sql.SleepWork;
import io.spg99.postgres.PostgresProcess;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The end of a generation: stops its server, waits until no step or process runs, removes its files, and sends Ended.
 *
 * <pre>
 * cause                the server gets                        files are removed   Ended is sent
 * Requested, Stop      SETTLE, maintenance, fast shutdown     at once             after the removal
 * Requested, HandOver  LAST_WAL, then an immediate shutdown   after a delay       after the removal
 * Failed               an immediate shutdown                  at once             after the removal
 * Crashed              SWEEP of its remaining processes       after a delay       after SWEEP
 * </pre>
 *
 * Only a generation that serves runs SETTLE, and a HandOver that was not prepared stops the server as Stop does. After
 * a crash Ended is sent early because clients are waiting for the next generation. If HandOver has arrived before the
 * cleanup begins, the last two columns are those of HandOver, whatever the cause. The removal only renames the data
 * directory, and the {@link Trash} deletes it later.
 */
final class Shutdown {

    /** After a handoff, clients wait for the next writer, which needs the CPU more than this server's exit does. */
    private static final Duration STOP_DELAY = Duration.ofMillis(500);

    /** After a handoff or a crash, the next generation needs the machine more than the removal does. */
    private static final Duration REMOVE_DELAY = Duration.ofSeconds(3);

    /** A stop that takes longer than this reports its progress, so that the owner does not kill the server. */
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(2);

    /** Why a generation ends. The only change of cause is from Requested to Failed. */
    sealed interface Cause {

        String reason();

        /** The owner has sent Stop or HandOver. Only this cause can lead to an orderly end. */
        record Requested(String reason) implements Cause {}

        /** The generation was killed, a step failed, a deadline passed, or PostgreSQL exited before it served. */
        record Failed(String reason) implements Cause {}

        /** PostgreSQL exited by itself while it served. */
        record Crashed(String reason) implements Cause {}
    }

    private enum Cleanup {
        NOT_BEGUN,
        /** The postmaster and the steps have ended, and the removal is still to come. */
        PENDING,
        REMOVING,
        FINISHED
    }

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final ComputeNode node;
    private final GenerationServer server;
    private final Standby standby;
    private final StatementPoller statements;
    private final SlotSync slots;
    private final Changes changes;

    /** Present in ENDING. */
    private Optional<Cause> cause = Optional.empty();

    private Cleanup cleanup = Cleanup.NOT_BEGUN;

    /** The result of the last PrepareHandOver that succeeded. */
    private Optional<FinalCommit> finalCommit = Optional.empty();

    /** Whether a candidate continues where this generation ends. HandOver can precede or follow any cause. */
    private boolean hasSuccessor;

    private boolean lacksBuild;
    private boolean failedWarm;
    private boolean endedSent;
    private Optional<ContentsReport> contents = Optional.empty();

    /** When SETTLE began, or when its progress was last reported. */
    private Instant progressReported = Instant.MIN;

    Shutdown(
            GenerationContext context,
            GenerationServer server,
            Standby standby,
            StatementPoller statements,
            SlotSync slots,
            Changes changes) {
        this.context = context;
        this.spec = context.spec();
        this.node = context.node();
        this.server = server;
        this.standby = standby;
        this.statements = statements;
        this.slots = slots;
        this.changes = changes;
    }

    void begin(Cause why) {
        cause = Optional.of(why);
    }

    void onBuildMissing() {
        lacksBuild = true;
    }

    void onWarmStartFailed() {
        failedWarm = true;
    }

    /** Whether the owner has asked for the end, and nothing worse has happened since. */
    boolean isRequested() {
        return cause.orElse(null) instanceof Cause.Requested;
    }

    // A clean stop

    /** Starts the step that prepares a serving generation for its stop. */
    void settle(GenerationSteps.Work lastPollOfJobs) {
        SleepWork work = changes.sleepWork();
        Runnable lastPoll = statements.lastPoll();
        progressReported = context.now();
        Runnable storeSlots = slots.lastStore();
        Runnable progress = () -> context.self().tell(InternalCommand.SettleProgressed.INSTANCE);
        context.steps().run(GenerationStep.SETTLE, () -> {
            lastPoll.run();
            progress.run();
            work.settle(progress);
            progress.run();
            storeSlots.run();
            progress.run();
            lastPollOfJobs.run();
        });
    }

    void onSettleProgressed() {
        if (context.now().isAfter(progressReported.plus(REPORT_INTERVAL))) {
            progressReported = context.now();
            context.owner().tell(new GenerationEvent.Busy(spec.generation()));
        }
    }

    /** The stop continues after a failure. Sequences then skip some values, as they do after a crash. */
    void onSettleFailed(String reason) {
        context.log().info("cannot save the exact state of sequences, so some will skip values: reason={}", reason);
        stopServerCleanly();
    }

    /** Does nothing if the generation has failed meanwhile, because the server is being stopped already. */
    void stopServerCleanly() {
        if (isRequested()) {
            changes.closeSession();
            server.stopFast();
        }
    }

    // A handoff

    /** Does in advance what would otherwise be done while clients wait for the handoff. */
    void prepareHandOver() {
        if (context.canStart(GenerationStep.PREPARE_HANDOVER)) {
            WriterAddress address = server.address();
            Optional<FinalCommit> previous = finalCommit;
            Runnable lastPoll = statements.lastPoll();
            slots.store();
            context.steps().start(GenerationStep.PREPARE_HANDOVER, () -> {
                previous.ifPresent(FinalCommit::close);
                lastPoll.run();
                return new GenerationStepResult.FinalCommitPrepared(
                        node.queries().prepareFinalCommit(spec, address));
            });
        }
    }

    void onFinalCommitPrepared(FinalCommit prepared) {
        finalCommit = Optional.of(prepared);
        if (!context.isEnding()) {
            context.owner()
                    .tell(new GenerationEvent.HandOverPrepared(
                            spec.generation(), prepared.oldestTransaction(), prepared.loses()));
        }
    }

    void onPrepareHandOverFailed(String reason) {
        context.log().info("cannot prepare the writer for a handoff: reason={}", reason);
        context.owner().tell(new GenerationEvent.HandOverPrepared(spec.generation(), Optional.empty(), true));
    }

    void expectSuccessor() {
        hasSuccessor = true;
    }

    boolean isHandOverPrepared() {
        return finalCommit.isPresent();
    }

    void commitLastWal() {
        context.steps().run(GenerationStep.LAST_WAL, finalCommit.orElseThrow()::commit);
    }

    /** The quorum has all WAL, so a clean shutdown would only take time. */
    void onLastWalCommitted() {
        context.owner().tell(new GenerationEvent.HandedOver(spec.generation()));
        context.timers().startSingleTimer(Timer.STOP_AFTER_HANDOVER, STOP_DELAY);
    }

    void onLastWalFailed(String reason) {
        context.log()
                .info(
                        "cannot confirm that the quorum has the last WAL, shutting down cleanly instead: reason={}",
                        reason);
        stopServerCleanly();
    }

    void onServerExited() {
        if (hasSuccessor) {
            context.owner().tell(new GenerationEvent.HandedOver(spec.generation()));
        }
    }

    // The cleanup

    /** Stops waiting for steps that ignore their interrupt. */
    void abandonSteps() {
        Set<GenerationStep> abandoned = context.steps().abandon();
        context.log().warn("steps did not end after an interrupt and are abandoned: steps={}", abandoned);
        if (abandoned.contains(GenerationStep.SETTLE)
                || abandoned.contains(GenerationStep.MAINTAIN_AT_STOP)
                || abandoned.contains(GenerationStep.LAST_WAL)) {
            stopServerCleanly();
        }
    }

    /** Whether the generation is ending, nothing runs any more, and {@link #cleanUp} was not called yet. */
    boolean canCleanUp() {
        return cause.isPresent()
                && cleanup == Cleanup.NOT_BEGUN
                && context.steps().isIdle()
                && server.process().isEmpty();
    }

    void cleanUp() {
        cleanup = Cleanup.PENDING;
        if (hasSuccessor) {
            removeLater();
        } else if (cause.orElseThrow() instanceof Cause.Crashed) {
            // The next generation looks for the list of hot blocks before this one is removed.
            node.files().publishHotBlocks(spec);
            context.steps().run(GenerationStep.SWEEP, () -> node.cleanup().endProcesses(spec));
        } else {
            remove();
        }
    }

    /** No client can read from the crashed server any more, and its files do not hinder the next generation. */
    void onSwept() {
        sendEnded(false, reason());
        removeLater();
    }

    void onSweepFailed(String reason) {
        context.log().info("cannot end all processes of a generation, removing it immediately: reason={}", reason);
        remove();
    }

    void remove() {
        cleanup = Cleanup.REMOVING;
        context.steps().start(GenerationStep.REMOVE, removal(!hasSuccessor));
    }

    /** @param clean whether the server has shut down cleanly, or has never changed its files */
    void onRemoved(boolean clean, Optional<ContentsReport> lastReport) {
        contents = lastReport;
        finish(isRequested() && clean, reason());
    }

    void onRemoveFailed(String failure) {
        context.log().error("generation could not be removed: reason={}", failure);
        finish(false, reason() + "; the cleanup failed: " + failure);
    }

    /** Whether Ended was sent and the removal is over, so that the actor can stop. */
    boolean isFinished() {
        return cleanup == Cleanup.FINISHED;
    }

    /** The actor has stopped. If its owner or the actor system stopped it, there is no time for a clean end. */
    void onActorStopped() {
        if (cleanup == Cleanup.NOT_BEGUN || cleanup == Cleanup.PENDING) {
            context.steps().interrupt();
            server.process().ifPresent(PostgresProcess::kill);
            BlockingStep.start(node.blocking(), removal(false));
        }
    }

    private void removeLater() {
        context.timers().startSingleTimer(Timer.REMOVE, REMOVE_DELAY);
    }

    private Callable<GenerationStepResult> removal(boolean saveShutdownState) {
        Optional<FinalCommit> connection = finalCommit;
        Optional<WalProvider.Following> stream = standby.stream();
        boolean mayHaveProcesses = server.mayHaveLeftProcesses();
        BooleanSupplier conclusion = saveShutdownState && isRequested() ? changes.conclusion() : () -> false;
        Supplier<Optional<ContentsReport>> lastReport = changes.lastReport();
        return () -> {
            Optional<ContentsReport> report = lastReport.get();
            boolean filesEqualWal = conclusion.getAsBoolean();
            connection.ifPresent(FinalCommit::close);
            stream.ifPresent(WalProvider.Following::stop);
            Saved saved = filesEqualWal ? Saved.FILES : Saved.SHUTDOWN_STATE;
            boolean clean = node.cleanup().remove(spec, saveShutdownState ? saved : Saved.NOTHING, mayHaveProcesses);
            standby.releaseHold();
            return new GenerationStepResult.Removed(clean, report);
        };
    }

    private void finish(boolean orderly, String reason) {
        cleanup = Cleanup.FINISHED;
        if (!endedSent) {
            sendEnded(orderly, reason);
        }
    }

    private void sendEnded(boolean orderly, String reason) {
        endedSent = true;
        context.log().info("generation ended: orderly={} reason={}", orderly, reason);
        context.owner()
                .tell(new GenerationEvent.Ended(spec.generation(), orderly, reason, lacksBuild, failedWarm, contents));
    }

    private String reason() {
        return cause.orElseThrow().reason();
    }
}
