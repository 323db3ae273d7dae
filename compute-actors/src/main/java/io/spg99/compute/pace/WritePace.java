package io.spg99.compute.pace;

import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides how fast a writer may write, and when it needs a checkpoint or a snapshot, so that a recovery stays short. A
 * bound of zero is switched off. Rates are in bytes of WAL per second, and zero means that nothing is slowed.
 *
 * <p>The lag falls only when a snapshot is published. If a writer is as fast as the Pageserver, the lag therefore
 * doubles during each snapshot, and the estimate swings between about 0.75 and 1.5 times the bound.
 *
 * @param timeBound the estimated time of a recovery beyond which all transactions are slowed
 * @param lagBound  the bytes up to the last checkpoint beyond which large transactions are slowed
 * @param heldSamples for how many more samples a writer that has outrun the Pageserver keeps a rate
 */
public record WritePace(Duration timeBound, long lagBound, ReplayLag lag, int heldSamples) {

    /** WAL that takes this part of the time bound is worth a checkpoint and a snapshot. */
    private static final double WORTH_A_SNAPSHOT = 1.0 / 3;

    /** Without a plan, a snapshot may begin at any time, so this much WAL gets a checkpoint. Less never does for its size. */
    private static final long MUCH_WAL = 4 << 20;

    /** At this multiple of the time bound, a writer has the Pageserver's speed. */
    private static final double EVEN = 1.25;

    /** The rate approaches zero at this multiple. The rest up to twice the bound is left for errors of the estimate. */
    private static final double CEILING = 1.75;

    /** A writer that still wants more than its rate needs a snapshot again within this many samples. */
    private static final int SAMPLES_BEFORE_RELEASE = 6;

    /** Writers keep this share of the Pageserver's speed, so that no commit waits for a whole snapshot. */
    private static final double LEAST_SHARE = 0.05;

    /** A long backlog falls fast enough at this share. */
    private static final double BACKLOG_SHARE = 0.25;

    /** A backlog of this many time bounds, as after an outage, gets that share. */
    private static final double LONG_BACKLOG = 10;

    /** Each second, the lag bound allows at least this part of itself, however slow the Pageserver seems. */
    private static final int LEAST_RATE_PARTS = 128;

    /** About this much time passes between two snapshots, until the next checkpoint is reported. */
    private static final double BETWEEN_SNAPSHOTS_SECONDS = 2;

    public static WritePace of(Duration timeBound, long lagBound) {
        return new WritePace(timeBound, lagBound, ReplayLag.NONE, 0);
    }

    /** Returns the state after a sample. */
    WritePace after(ReplayLag sampled) {
        // A release after each snapshot would make the writer alternate between full speed and almost none.
        boolean outruns =
                heldSamples > 0 ? isWorthASnapshot(sampled.secondsForWal()) : multipleOfBound(sampled) >= EVEN;
        int held = outruns ? SAMPLES_BEFORE_RELEASE : Math.max(0, heldSamples - 1);
        return new WritePace(timeBound, lagBound, sampled, held);
    }

    /** Returns the rate for all transactions together. It has no limit at the time bound, and then falls. */
    long rateForAll() {
        boolean holding = heldSamples > 0;
        double multiple = multipleOfBound(lag);
        if (!holding && multiple <= 1) {
            return 0;
        }
        double share = (CEILING - multiple) / (CEILING - EVEN) * (holding ? 1 : (EVEN - 1) / (multiple - 1));
        double least = Math.clamp(BACKLOG_SHARE * multiple / LONG_BACKLOG, LEAST_SHARE, BACKLOG_SHARE);
        return (long) Math.ceil(Math.max(least, share) / lag.cost().cautiousPerByte());
    }

    /** Returns the rate for large transactions, which get only what the small ones leave of it. */
    long rateForLarge() {
        long forAll = rateForAll();
        if (!isBeyondLagBound()) {
            return forAll;
        }
        ReplayCost cost = lag.cost().cautious();
        long bytes = lag.beforeCheckpoint();
        double speed = lagBound / (BETWEEN_SNAPSHOTS_SECONDS + cost.fixedSeconds() + cost.secondsForWal(lagBound));
        double share = Math.max(BACKLOG_SHARE, (2.0 * lagBound - bytes) / (bytes - lagBound));
        long forLag = Math.max(Math.ceilDiv(lagBound, LEAST_RATE_PARTS), (long) (speed * share));
        return forAll == 0 ? forLag : Math.min(forAll, forLag);
    }

    public boolean isBeyondLagBound() {
        return lagBound > 0 && lag.beforeCheckpoint() > lagBound;
    }

    /** No snapshot can contain the WAL after the last checkpoint, so slowing the writer would not shorten its replay. */
    public boolean needsCheckpoint(Optional<SnapshotPlan> plan) {
        return isWorthASnapshot(lag.cost().secondsForWal(lag.afterCheckpoint()))
                || plan.map(this::endsGap).orElse(timeBound.isPositive() && lag.afterCheckpoint() >= MUCH_WAL);
    }

    private boolean endsGap(SnapshotPlan plan) {
        long usable = lag.beforeCheckpoint();
        return !plan.running()
                && usable < plan.gap()
                && usable + lag.afterCheckpoint() >= Math.max(plan.gap(), MUCH_WAL);
    }

    /**
     * WAL that is slow to replay needs a snapshot before its size makes one due. A slowed writer also asks while one is
     * running: it may write no WAL for seconds, and without the answers it would be released.
     */
    public boolean needsSnapshot(Optional<SnapshotPlan> plan) {
        return (plan.filter(SnapshotPlan::running).isEmpty() || rateForLarge() > 0)
                && lag.beforeCheckpoint() > 0
                && isWorthASnapshot(lag.secondsForWal());
    }

    private boolean isWorthASnapshot(double seconds) {
        return timeBound.isPositive() && seconds > WORTH_A_SNAPSHOT * boundSeconds();
    }

    /** Slower writes do not lower the fixed cost, so that alone never reaches the bound. */
    private double multipleOfBound(ReplayLag of) {
        double bound = boundSeconds();
        double forWal = of.secondsForWal();
        return timeBound.isPositive() ? (Math.min(of.cost().fixedSeconds(), bound / 2) + forWal) / bound : 0;
    }

    private double boundSeconds() {
        return timeBound.toNanos() / 1e9;
    }

    /**
     * PostgreSQL must not make checkpoints of its own within a long gap. Every process reads a change of the setting, so
     * the value is rounded, and does not fall while snapshots are costly.
     */
    public static int maxWalSizeFor(int ofProfile, int present, Optional<SnapshotPlan> plan) {
        if (plan.filter(SnapshotPlan::costly).isEmpty()) {
            return ofProfile;
        }
        int least = Math.max(ofProfile, present);
        long gapMb = plan.orElseThrow().gap() >> 20;
        return gapMb <= ofProfile ? least : Math.clamp(4 * Long.highestOneBit(gapMb - 1), least, 1 << 20);
    }
}
