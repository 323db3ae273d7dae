package io.spg99.compute.generation;

import io.spg99.compute.server.Follower;
import io.spg99.compute.server.GenerationFiles;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * What a database's standby needs beyond a candidate, because it follows for days. It switches to newer snapshots as a
 * replica does, lets PostgreSQL remove old WAL, and fetches the blocks that the writer uses.
 */
final class StandbyUpkeep {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The writer stores its prewarm list about as often. */
    private static final Duration PREWARM_INTERVAL = Duration.ofSeconds(10);

    private final GenerationContext context;
    private final Follower follower;
    private final StandbyMonitor monitor;

    private Lsn published = Lsn.ZERO;
    private long keptNanos = System.nanoTime() - INTERVAL.toNanos();
    private long prewarmedNanos = System.nanoTime() - PREWARM_INTERVAL.toNanos();
    private CompletableFuture<?> lastSwitch = CompletableFuture.completedFuture(true);

    StandbyUpkeep(GenerationContext context, Follower follower) {
        this.context = context;
        this.follower = follower;
        this.monitor = new StandbyMonitor(context.spec().logical());
    }

    Lsn replayed() {
        return monitor.replayed();
    }

    Optional<String> failure() {
        return monitor.failure();
    }

    /** Returns true if the snapshot is a new one. */
    boolean onSnapshot(Lsn end) {
        boolean isNew = end.isAfter(published);
        published = Lsn.max(published, end);
        return isNew;
    }

    /** Starts the work that is due. During a takeover, only the position matters. */
    void proceed() {
        boolean follows = context.state().get() == GenerationState.FOLLOWING;
        boolean isDue = follows && hasPassed(INTERVAL, keptNanos);
        if (isDue || !follows || follower.received().isAfter(replayed())) {
            poll(isDue);
        }
        if (isDue) {
            keptNanos = System.nanoTime();
            keepSnapshot();
        }
        if (follows && hasPassed(PREWARM_INTERVAL, prewarmedNanos)) {
            prewarmedNanos = System.nanoTime();
            context.node().files().fetchWorkingSet(context.spec());
        }
    }

    private static boolean hasPassed(Duration time, long sinceNanos) {
        return System.nanoTime() - sinceNanos >= time.toNanos();
    }

    private void poll(boolean movesSlots) {
        GenerationSteps steps = context.steps();
        if (steps.isRunning(GenerationStep.POLL_REPLAY)) {
            return;
        }
        Optional<WriterAddress> server = follower.readableAt();
        if (server.isPresent()) {
            steps.run(GenerationStep.POLL_REPLAY, Follower.THREADS, () -> monitor.poll(server.get(), movesSlots));
        } else if (follower.refusesSessions()) {
            steps.run(
                    GenerationStep.POLL_REPLAY,
                    Follower.THREADS,
                    () -> follower.replayedWhileRefusing().ifPresent(monitor::onAnswer));
        }
    }

    private void keepSnapshot() {
        if (!context.steps().isRunning(GenerationStep.KEEP_SNAPSHOT)) {
            Lsn newest = published;
            Lsn position = replayed();
            lastSwitch = context.steps().run(GenerationStep.KEEP_SNAPSHOT, Follower.THREADS, () -> {
                follower.measure();
                follower.renewHold();
                follower.advanceSnapshot(newest, position);
            });
        }
    }

    /**
     * Lets the promoted server pin and switch snapshots as any writer does. A switch that still runs must end first, or
     * it could undo one of the writer. The hold is left to expire, because a collector that lists pins and holds at
     * different moments could otherwise miss both.
     */
    void passSnapshotToGeneration() {
        GenerationFiles files = context.node().files();
        GenerationSpec spec = context.spec();
        lastSwitch.whenComplete((result, failure) -> files.pinSnapshot(spec));
    }

    /** Does not block. */
    void stop() {
        monitor.close();
    }
}
