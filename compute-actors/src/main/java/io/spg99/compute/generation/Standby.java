package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.server.Follower;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.WalProvider;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a candidate as a PostgreSQL standby: it replays the writer's WAL and reports its progress until it takes over.
 * A database's standby is such a candidate, and {@link StandbyUpkeep} lets it follow for any length of time.
 */
final class Standby {

    private static final Logger LOG = LoggerFactory.getLogger(Standby.class);

    private static final Duration REPORT_INTERVAL = Duration.ofMillis(100);

    /** A database's standby repeats a report only at every tenth tick, because it may be idle for days. */
    private static final int TICKS_PER_REPETITION = 10;

    private final GenerationContext context;
    private final GenerationSpec spec;
    private final ComputeNode node;
    private final Follower follower;
    private final StandbyUpkeep upkeep;

    /** Where the stream began. It is present from FOLLOWING on, and so never if the generation is no candidate. */
    private Optional<Recovery> from = Optional.empty();

    private Optional<GenerationEvent.Followed> reported = Optional.empty();
    private long ticks;

    Standby(GenerationContext context) {
        this.context = context;
        this.spec = context.spec();
        this.node = context.node();
        this.follower = new Follower(node, spec);
        this.upkeep = new StandbyUpkeep(context, follower);
    }

    Follower follower() {
        return follower;
    }

    /** Starts the WAL stream and the server. The directory has all WAL up to the end of {@code fetched}. */
    void start(Recovery fetched) {
        from = Optional.of(fetched);
        follower.stream(fetched);
        node.files().prewarmStandby(spec);
        context.steps().start(GenerationStep.LAUNCH, () -> {
            int port = node.freePort();
            return new GenerationStepResult.Launched(follower.launch(fetched, port, Map.of()), port);
        });
        context.timers().startTimerWithFixedDelay(Timer.REPORT_REPLAY, REPORT_INTERVAL);
    }

    /** The WAL stream, if one was ever started. */
    Optional<WalProvider.Following> stream() {
        return follower.wal();
    }

    /** Returns why the candidate cannot go on, if that is so. */
    Optional<String> failure() {
        return follower.failure().or(upkeep::failure).or(this::tooMuchWal);
    }

    /** Only a session can move the slots that keep a standby's WAL. The next standby begins at a newer snapshot. */
    private Optional<String> tooMuchWal() {
        return from.filter(any -> spec.standby() && follower.refusesSessions())
                .filter(start -> follower.received().minus(start.end()) >> 20
                        >= spec.profile().cacheLimitMb())
                .map(any -> "its WAL exceeds the cache limit of its profile, and cannot be removed while a transaction"
                        + " with more than 64 subtransactions is open");
    }

    /** Returns true if the snapshot is a new one. */
    boolean onTimelineAt(GenerationCommand.TimelineAt timeline) {
        follower.expect(timeline.end(), timeline.sources());
        return upkeep.onSnapshot(timeline.snapshot());
    }

    void report() {
        if (spec.standby()) {
            upkeep.proceed();
        }
        // The owner of a standby compares the position with snapshots, so it needs the exact one.
        Lsn replayed = spec.standby() ? upkeep.replayed() : follower.logged();
        GenerationEvent.Followed now =
                new GenerationEvent.Followed(spec.generation(), follower.received(), replayed, follower.readableAt());
        boolean isQuiet = spec.standby() && context.state().get() == GenerationState.FOLLOWING;
        if (++ticks % TICKS_PER_REPETITION == 0 || !isQuiet || !reported.equals(Optional.of(now))) {
            reported = Optional.of(now);
            context.owner().tell(now);
        }
    }

    void stopReporting() {
        context.timers().cancel(Timer.REPORT_REPLAY);
        closeSession();
    }

    void closeSession() {
        upkeep.stop();
    }

    /** Starts the step that replays the WAL up to exactly {@code end} and promotes the server. */
    void takeOver(Recovery end, PostgresProcess process) {
        Recovery followed = from.orElseThrow();
        BooleanSupplier hasAll =
                () -> follower.logged().equals(end.end()) || !upkeep.replayed().isBefore(end.end());
        // The owner of a standby waits for as long as the reports show progress.
        if (spec.standby()) {
            report();
        } else {
            stopReporting();
        }
        context.steps()
                .run(
                        GenerationStep.TAKE_OVER,
                        () -> node.standbyLauncher().takeOver(spec, followed, end, follower, hasAll, process));
    }

    void onPromoted() {
        if (spec.standby()) {
            stopReporting();
            upkeep.passSnapshotToGeneration();
        }
    }

    /** Does not block. A hold that stays expires by itself. */
    void releaseHold() {
        if (spec.standby()) {
            Follower.THREADS.execute(() -> {
                try {
                    follower.releaseHold();
                } catch (IOException e) {
                    LOG.info(
                            "a standby's hold stays until it expires: database={} reason={}",
                            spec.databaseId(),
                            e.toString());
                }
            });
        }
    }
}
