package io.spg99.compute.pace;

import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** A writer with the real rules of its pace, and a model of a Pageserver. Times are in seconds, and sizes in bytes. */
final class PaceSimulation {

    static final double BOUND = 30;
    static final long MIB = 1 << 20;

    private static final int STEPS_PER_SECOND = 4;
    private static final double STEP = 1.0 / STEPS_PER_SECOND;
    private static final double DELAY = 1.5;
    private static final long WAL_FOR_SNAPSHOT = 8 * MIB;
    private static final long START = MIB;

    /**
     * What the clients do.
     *
     * @param wanted the WAL that they would write in a second
     * @param speed  the WAL of this kind that the Pageserver replays in a second
     */
    record Work(double wanted, double speed, boolean large) {}

    /**
     * The extremes of one period.
     *
     * @param recovery    the true time, which the estimate should be close to
     * @param written     for each second
     * @param slowedPart  of the time in which the clients wrote less than they wanted
     * @param largestRate the most that the clients wrote in one second
     */
    record Seen(double estimate, double recovery, long lag, double written, double slowedPart, double largestRate) {}

    /** @param cost the time that the replay of all WAL up to here takes */
    private record Position(long bytes, double cost) {}

    private final RandomGenerator random;
    private final double fixed;
    private final long betweenCheckpoints;

    private WritePace pace;
    private SnapshotProgress heard = SnapshotProgress.NONE.after(Instant.EPOCH, new Lsn(START), Optional.empty());
    private Optional<SnapshotPlan> plan = Optional.empty();

    /** The checkpoint that the last sample has seen. */
    private long reported = START;

    private long rate;
    private long steps;

    private Position end = new Position(START, 0);
    private Position checkpoint = end;
    private Position snapshot = end;

    private ReplayCost cost = ReplayCost.ASSUMED;
    private long triedUpTo = START;
    private Optional<Double> dueAt = Optional.empty();
    private Optional<Position> target = Optional.empty();
    private double needed;
    private double worked;
    private boolean frozen;

    /** @param fixed the time of a snapshot without WAL */
    PaceSimulation(RandomGenerator random, double fixed, long betweenCheckpoints, long lagBound) {
        this.random = random;
        this.fixed = fixed;
        this.betweenCheckpoints = betweenCheckpoints;
        this.pace = WritePace.of(Duration.ofSeconds((long) BOUND), lagBound);
    }

    void setFrozen(boolean frozen) {
        this.frozen = frozen;
    }

    Seen run(Work work, int seconds) {
        double estimate = 0;
        double recovery = 0;
        double largestRate = 0;
        long lag = 0;
        long began = end.bytes();
        int slowed = 0;
        for (int second = 0; second < seconds; second++) {
            double allowed = rate == 0 ? work.wanted() : Math.min(work.wanted(), (double) rate);
            for (int step = 0; step < STEPS_PER_SECOND; step++) {
                steps++;
                write((long) (allowed * STEP), work);
                replay();
                recovery = Math.max(recovery, fixed + end.cost() - snapshot.cost());
                lag = Math.max(lag, end.bytes() - snapshot.bytes());
            }
            sample(work);
            advance();
            estimate = Math.max(estimate, pace.lag().recovery().toMillis() / 1e3);
            largestRate = Math.max(largestRate, allowed);
            slowed += allowed < work.wanted() ? 1 : 0;
        }
        return new Seen(
                estimate,
                recovery,
                lag,
                (double) (end.bytes() - began) / seconds,
                (double) slowed / seconds,
                largestRate);
    }

    private void write(long bytes, Work work) {
        end = new Position(end.bytes() + bytes, end.cost() + bytes / work.speed());
        if (end.bytes() - checkpoint.bytes() >= betweenCheckpoints) {
            checkpoint = end;
        }
    }

    /** The agent's sample. It comes before the Pageserver's answer, so it has the news of the previous second. */
    private void sample(Work work) {
        pace = pace.after(heard.lag(new Lsn(checkpoint.bytes()), new Lsn(end.bytes())));
        reported = checkpoint.bytes();
        plan = plan.filter(known -> heard.isAdvancing(now()));
        rate = !heard.isAdvancing(now()) ? 0 : work.large() ? pace.rateForLarge() : pace.rateForAll();
        if (pace.needsCheckpoint(plan)) {
            checkpoint = end;
        }
    }

    private void advance() {
        boolean enough = reported > triedUpTo && reported - snapshot.bytes() >= WAL_FOR_SNAPSHOT;
        if (target.isEmpty() && (enough || (pace.needsSnapshot(plan) && dueAt.isEmpty()))) {
            dueAt = Optional.of(steps * STEP + (enough ? 0 : DELAY));
        }
        if (!frozen) {
            report(target.isPresent() ? cost.during(triedUpTo - snapshot.bytes(), duration(worked)) : cost);
        }
    }

    private void replay() {
        if (frozen) {
            return;
        }
        if (dueAt.filter(time -> steps * STEP >= time).isPresent()) {
            dueAt = Optional.empty();
            triedUpTo = end.bytes();
            target = Optional.of(checkpoint).filter(last -> last.bytes() > snapshot.bytes());
            needed = (fixed + checkpoint.cost() - snapshot.cost()) * random.nextDouble(0.92, 1.08);
            worked = 0;
        } else if (target.isPresent()) {
            worked += STEP;
            if (worked >= needed) {
                cost = cost.after(target.get().bytes() - snapshot.bytes(), duration(needed));
                snapshot = target.get();
                target = Optional.empty();
                report(cost);
            }
        }
    }

    private void report(ReplayCost told) {
        heard = heard.after(now(), new Lsn(snapshot.bytes()), Optional.of(told));
        plan = Optional.of(new SnapshotPlan(WAL_FOR_SNAPSHOT, false, target.isPresent()));
    }

    private Instant now() {
        return Instant.ofEpochSecond(1_800_000_000).plus(duration(steps * STEP));
    }

    private static Duration duration(double seconds) {
        return Duration.ofNanos((long) (seconds * 1e9));
    }
}
