package io.spg99.compute.generation;

import com.typesafe.config.Config;
import io.spg99.compute.disk.DiskShare;
import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.log.SlowedWrites;
import io.spg99.compute.pace.Pacing;
import io.spg99.compute.pace.SnapshotProgress;
import io.spg99.compute.pace.WritePace;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.OomScore;
import io.spg99.compute.server.ServerLogs;
import io.spg99.compute.server.ServerUsage;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.sql.KeptSession;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import io.spg99.snapshot.readthrough.RelationFile;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Reports a server's load, statistics and log to the generation's owner, and probes the server on request. Each sample
 * also sets the pace of the server's writes, and asks for a snapshot if a recovery would take long, or if changed
 * blocks keep the cache above its limit.
 */
final class ServerMonitor {

    /** Log lines that arrive within this time after the first one are forwarded together. */
    private static final Duration LOG_DELAY = Duration.ofSeconds(1);

    /** Covers the time from the preparation of a handoff to the end of the Gateways' freeze, and one more sample. */
    private static final Duration HANDOVER_TIME = Duration.ofMillis(1500);

    /** A checkpoint syncs nothing and is not spread over time, so it takes seconds at most. */
    private static final int SAMPLES_OF_A_CHECKPOINT = 30;

    /** The interval of checkpoints while statements lack room on the disk. */
    private static final Duration CHECKPOINTS_FOR_DISK = Duration.ofSeconds(5);

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final ComputeNode node;
    private final GenerationServer server;
    private final ContentsMeter contents;
    private final OomScore oomScore;
    private final PollInterval pollInterval = new PollInterval();

    /** The interval of the running sample timer; zero before the generation serves. */
    private Duration sampleInterval = Duration.ZERO;

    /** The previous sample. */
    private Optional<ServerUsage> usage = Optional.empty();

    private ReadThroughFigures cache = ReadThroughFigures.NONE;

    private SnapshotProgress progress = SnapshotProgress.NONE;

    private Optional<SnapshotPlan> lastPlan = Optional.empty();

    /** The server's {@code max_wal_size} in MB, or zero if a failure has left that unknown. */
    private int maxWalSize;

    /** Until then, small transactions do not wait for snapshots. */
    private Instant sparesSmallUntil = Instant.EPOCH;

    /** It is true if a checkpoint was begun for the cache since the newest snapshot. */
    private boolean checkpointed;

    /** It is true if the owner waits for the end of the running checkpoint. */
    private boolean checkpointAwaited;

    /** The samples in a row in which a checkpoint was running, and none had ended. */
    private int checkpointSamples;

    private Instant nextCheckpointForDisk = Instant.EPOCH;

    private final SlowedWrites slowed = new SlowedWrites();
    private Pacing pacing;

    ServerMonitor(GenerationContext context, GenerationServer server, ContentsMeter contents, Config config) {
        this.contents = contents;
        this.pacing = Pacing.of(WritePace.of(
                config.getDuration("spg99.compute.recovery-bound"),
                config.getBytes("spg99.compute.slow-writes-at-lag")));
        this.context = context;
        this.spec = context.spec();
        this.node = context.node();
        this.server = server;
        this.oomScore = new OomScore(spec.databaseId(), spec.profile().need());
        this.maxWalSize = spec.profile().maxWalSizeMb();
    }

    void start() {
        sampleEvery(PollInterval.ACTIVE);
    }

    /** Forwards the rest of the log and cancels the timers. */
    void stop() {
        slowed.rest(context.now()).ifPresent(this::log);
        forwardLog();
        context.timers().cancel(Timer.SAMPLE);
        context.timers().cancel(Timer.FORWARD_LOG);
    }

    /** The next sample switches the read-through cache and the status file to the new snapshot. */
    void onSnapshot(GenerationCommand.SnapshotPublished published) {
        Lsn end = published.end();
        Optional<ReplayCost> cost = published.progress();
        if (cost.isPresent()) {
            lastPlan = published.plan();
        }
        if (end.isAfter(progress.snapshot())) {
            checkpointed = false;
            sampleOften();
        } else if (cost.isPresent()) {
            sampleOften();
        }
        progress = progress.after(context.now(), end, cost);
        node.diskShare(spec).ifPresent(share -> share.onSnapshot(progress.snapshot()));
    }

    /** A handoff needs a moment without running transactions, and a session that waits after its commit is one. */
    void onHandOverExpected() {
        if (pacing.slows()) {
            sparesSmallUntil = context.now().plus(HANDOVER_TIME);
            sample();
        }
    }

    /** Returns true if the server has used CPU time or has had clients in the last seconds. */
    boolean isActive() {
        return sampleInterval.equals(PollInterval.ACTIVE);
    }

    /** Returns to the short interval, even if the server was idle in the last samples. */
    void sampleOften() {
        if (context.isServing()) {
            sampleEvery(pollInterval.reset());
        }
    }

    void sample() {
        if (context.canStart(GenerationStep.SAMPLE)) {
            SnapshotProgress heard = progress;
            Lsn newest = heard.snapshot();
            WriterAddress address = server.address();
            Optional<ServerUsage> previous = usage;
            Pacing before = pacing;
            Instant now = context.now();
            // Every wake and every request of the API would wait for a slowed system database.
            boolean maySlow = heard.isAdvancing(now) && !spec.databaseId().equals(GenerationSpec.SYSTEM_DATABASE_ID);
            boolean sparesSmall = now.isBefore(sparesSmallUntil);
            server.process()
                    .ifPresent(process -> context.steps().start(GenerationStep.SAMPLE, () -> {
                        Pacing paced = before.apply(
                                node.files().run().pgdata(spec),
                                heard,
                                () -> maySlow && node.files().canMakeSnapshots(spec),
                                sparesSmall);
                        ReadThroughFigures figures = node.files().writeStatus(spec, newest);
                        node.files().advanceSnapshot(spec, address, newest);
                        return new GenerationStepResult.Sampled(
                                oomScore.follow(process.pid(), ServerUsage.ofTree(process.pid(), previous)),
                                figures,
                                paced,
                                node.files().evictedNearShare(spec),
                                contents.sample());
                    }));
        }
    }

    void onSampled(GenerationStepResult.Sampled sampled) {
        if (context.isEnding()) {
            return;
        }
        boolean hasCheckpointed = !sampled.pacing().checkpoint().equals(pacing.checkpoint());
        pacing = sampled.pacing();
        slowed.onSample(context.now(), pacing.waited()).ifPresent(this::log);
        usage = sampled.usage();
        cache = sampled.cache();
        adjustMaxWalSize();
        WritePace pace = pacing.pace();
        // Beyond that bound a snapshot is due anyway.
        boolean cacheIsFull = !pace.isBeyondLagBound() && node.files().needsSnapshotAfter(spec, progress.snapshot());
        // Scattered updates change many blocks with too little WAL for PostgreSQL to make a checkpoint by itself.
        if (pace.needsCheckpoint(plan()) || (cacheIsFull && !checkpointed)) {
            checkpointed |= startCheckpoint() && cacheIsFull;
        }
        checkpointSamples =
                context.steps().isRunning(GenerationStep.CHECKPOINT) && !hasCheckpointed ? checkpointSamples + 1 : 0;
        boolean wantsSnapshot = needsSnapshotForDisk()
                || pace.needsSnapshot(plan())
                || (cacheIsFull && checkpointed && !context.steps().isRunning(GenerationStep.CHECKPOINT));
        usage.ifPresent(now -> {
            // A slowed server may use almost no CPU, and its rate must be renewed.
            sampleEvery(
                    pacing.slows() || lacksDisk() || context.steps().isRunning(GenerationStep.CHECKPOINT)
                            ? pollInterval.reset()
                            : pollInterval.afterSample(now.cpu()));
            context.owner()
                    .tell(new GenerationEvent.Load(
                            spec.generation(),
                            now.cpu(),
                            now.memory(),
                            cache.misses(),
                            sampled.evictedNearShare(),
                            wantsSnapshot,
                            Optional.of(pace.lag().recovery()),
                            pacing.checkpoint(),
                            checkpointSamples > SAMPLES_OF_A_CHECKPOINT,
                            pacing.walEnd(),
                            localDiskBytes(),
                            heldBack().or(pacing::reason),
                            node.cpu().withheld(node.files().run().pgdata(spec)),
                            Optional.of(sampled.contents())));
        });
    }

    /** Returns the bytes that the server takes on the node's disk. */
    private long localDiskBytes() {
        return cache.residentBlocks() * RelationFile.BLOCK
                + node.diskShare(spec).map(DiskShare::bytesBesideCache).orElse(0L);
    }

    /** Returns why the node lets the server use less than it wants. Health may show this, so it has no tenant's text. */
    private Optional<String> heldBack() {
        return lacksDisk()
                ? Optional.of("its writes wait or fail, because its node's disk is nearly full")
                : node.cpu().heldBack(node.files().run().pgdata(spec));
    }

    private boolean lacksDisk() {
        return node.diskShare(spec).filter(DiskShare::isHeldBack).isPresent();
    }

    /** A server that waits for room writes too little WAL for the checkpoint and the snapshot that would free some. */
    private boolean needsSnapshotForDisk() {
        if (lacksDisk() && !context.now().isBefore(nextCheckpointForDisk) && startCheckpoint()) {
            nextCheckpointForDisk = context.now().plus(CHECKPOINTS_FOR_DISK);
        }
        return node.diskShare(spec).filter(DiskShare::needsSnapshot).isPresent();
    }

    /** The Safekeepers need many checkpoints while snapshots fail, to stay near their limit. So a plan soon expires. */
    private Optional<SnapshotPlan> plan() {
        return lastPlan.filter(known -> progress.isAdvancing(context.now()));
    }

    /** Returns false if the previous one has not ended. */
    private boolean startCheckpoint() {
        if (!context.canStart(GenerationStep.CHECKPOINT)) {
            return false;
        }
        WriterAddress address = server.address();
        context.steps().run(GenerationStep.CHECKPOINT, () -> node.queries().checkpoint(address));
        return true;
    }

    /** This cannot wait for the agent's next checkpoint, because PostgreSQL's own ones may make that needless. */
    private void adjustMaxWalSize() {
        int wanted = WritePace.maxWalSizeFor(spec.profile().maxWalSizeMb(), maxWalSize, plan());
        if (wanted != maxWalSize && context.canStart(GenerationStep.SET_MAX_WAL_SIZE)) {
            WriterAddress address = server.address();
            maxWalSize = wanted;
            context.steps()
                    .run(GenerationStep.SET_MAX_WAL_SIZE, () -> node.queries().setMaxWalSize(address, wanted));
        }
    }

    /** The next sample tries again. */
    void onMaxWalSizeFailed() {
        maxWalSize = 0;
    }

    /** A checkpoint that is running already is recent enough. */
    void onCheckpointWanted() {
        checkpointAwaited = startCheckpoint() || context.steps().isRunning(GenerationStep.CHECKPOINT);
    }

    void onCheckpointEnded() {
        if (checkpointAwaited) {
            checkpointAwaited = false;
            context.owner().tell(new GenerationEvent.Checkpointed(spec.generation()));
        }
    }

    /** The next sample tries again. */
    void onCheckpointFailed() {
        checkpointed = false;
        onCheckpointEnded();
    }

    /** Reads the server's statistics for the owner. */
    void measure() {
        if (context.canStart(GenerationStep.MEASURE)) {
            KeptSession session = server.session();
            context.steps()
                    .start(
                            GenerationStep.MEASURE,
                            () -> new GenerationStepResult.Measured(ServerStatistics.read(
                                    spec, session, node.files().cacheFigures(spec))));
        }
    }

    void onLogAvailable() {
        context.timers().startSingleTimer(Timer.FORWARD_LOG, LOG_DELAY);
    }

    void forwardLog() {
        ServerLogs logs = node.logs();
        for (List<LogLine> lines = logs.take(spec); !lines.isEmpty(); lines = logs.take(spec)) {
            context.owner().tell(new GenerationEvent.Logged(spec.generation(), lines));
        }
    }

    private void log(LogLine line) {
        context.owner().tell(new GenerationEvent.Logged(spec.generation(), List.of(line)));
    }

    private void sampleEvery(Duration interval) {
        if (!interval.equals(sampleInterval)) {
            sampleInterval = interval;
            context.timers().startTimerWithFixedDelay(Timer.SAMPLE, interval);
        }
    }
}
