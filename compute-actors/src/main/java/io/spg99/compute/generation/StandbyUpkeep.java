package io.spg99.compute.generation;

import io.spg99.compute.slot.StandbySlots;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.storage.wal.Lsn;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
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

    /** A server that has not answered for this long counts as frozen. */
    private static final Duration SILENCE_LIMIT = Duration.ofSeconds(20);

    /** A logical slot is stored only when its creation has ended, and then needs the WAL from that creation's start. */
    private static final long KEEPER_DISTANCE = 128 << 20;

    private final GenerationContext context;
    private final Follower follower;
    private final FollowerSession session = new FollowerSession();
    private final StandbySlots slots;

    // The step POLL_REPLAY writes these three.
    private volatile Lsn replayed = Lsn.ZERO;
    private volatile long answeredNanos;
    private volatile boolean lacksWalOfSlot;

    private Lsn published = Lsn.ZERO;
    private long keptNanos = System.nanoTime() - INTERVAL.toNanos();
    private long prewarmedNanos = System.nanoTime() - PREWARM_INTERVAL.toNanos();
    private CompletableFuture<?> lastSwitch = CompletableFuture.completedFuture(true);

    StandbyUpkeep(GenerationContext context, Follower follower) {
        this.context = context;
        this.follower = follower;
        this.slots = new StandbySlots(context.spec().logical(), KEEPER_DISTANCE);
    }

    /** Returns the end of the last record that was replayed, or zero until the server has answered. */
    Lsn replayed() {
        return replayed;
    }

    Optional<String> failure() {
        if (lacksWalOfSlot) {
            return Optional.of("it has removed WAL that a new logical slot needs");
        }
        return !replayed.equals(Lsn.ZERO) && hasPassed(SILENCE_LIMIT, answeredNanos)
                ? Optional.of("PostgreSQL does not respond: limit=" + SILENCE_LIMIT)
                : Optional.empty();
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
        if (isDue || !follows || follower.received().isAfter(replayed)) {
            follower.readableAt().ifPresent(server -> poll(server, isDue));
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

    private void poll(WriterAddress server, boolean movesSlots) {
        if (context.steps().isRunning(Step.POLL_REPLAY)) {
            return;
        }
        context.steps().run(Step.POLL_REPLAY, Follower.THREADS, () -> {
            try (Statement statement = session.statement(server)) {
                try (ResultSet row = statement.executeQuery("SELECT pg_last_wal_replay_lsn()")) {
                    row.next();
                    answeredNanos = System.nanoTime();
                    replayed = Lsn.parse(row.getString(1));
                }
                if (movesSlots && !slots.advance(statement, replayed)) {
                    lacksWalOfSlot = true;
                }
            }
        });
    }

    private void keepSnapshot() {
        if (!context.steps().isRunning(Step.KEEP_SNAPSHOT)) {
            Lsn newest = published;
            Lsn position = replayed;
            lastSwitch = context.steps().run(Step.KEEP_SNAPSHOT, Follower.THREADS, () -> {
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
        try {
            session.close();
        } catch (SQLException e) {
            context.log().debug("the session in the standby is gone already", e);
        }
    }
}
