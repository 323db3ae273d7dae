package io.spg99.storage.pageserver;

import java.time.Duration;

/**
 * Estimates how long the replay of a timeline's WAL takes, from the times of its last snapshots. A byte of scattered
 * updates can cost a hundred times as much as a byte of a load, so each new snapshot replaces most of what was known.
 *
 * @param fixedSeconds   the part that does not depend on the WAL, such as the start of a server
 * @param secondsPerByte always above zero
 */
public record ReplayCost(double fixedSeconds, double secondsPerByte) {

    /** Applies until a snapshot has been measured. */
    public static final ReplayCost ASSUMED = new ReplayCost(0.5, 1.0 / (32 << 20));

    /** The time of a snapshot with less WAL is mostly its fixed cost. */
    private static final long LITTLE_WAL = 1 << 20;

    /** A small snapshot that takes longer has compacted layers or has waited for the bucket, which a recovery does not. */
    private static final double MOST_FIXED_SECONDS = 5;

    /** The fixed cost explains at most this part of a large snapshot's time. */
    private static final double MOST_FIXED_PART = 0.75;

    private static final double LEAST_SECONDS = 0.001;

    /** Returns the cost after a snapshot of that many bytes of WAL has taken that time. */
    public ReplayCost after(long wal, Duration took) {
        double seconds = Math.max(LEAST_SECONDS, took.toNanos() / 1e9);
        if (wal < LITTLE_WAL) {
            double perByte = Math.min(secondsPerByte, seconds / Math.max(1, wal));
            return new ReplayCost(Math.clamp(seconds - perByte * wal, 0, MOST_FIXED_SECONDS), perByte);
        }
        double fixed = Math.min(fixedSeconds, MOST_FIXED_PART * seconds);
        double measured = (seconds - fixed) / wal;
        // The cost rises at once and falls in steps, so one cheap snapshot among dear ones does not release a writer.
        return new ReplayCost(fixed, Math.max(measured, Math.sqrt(measured * secondsPerByte)));
    }

    /** Returns the cost while a snapshot is unfinished. The snapshot counts once it has taken longer than estimated. */
    public ReplayCost during(long wal, Duration soFar) {
        return wal >= LITTLE_WAL && soFar.compareTo(of(wal)) > 0 ? after(wal, soFar) : this;
    }

    /** Returns the time that a replay of that many bytes of WAL takes. */
    public Duration of(long wal) {
        return Duration.ofMillis(Math.round((fixedSeconds + secondsForWal(wal)) * 1e3));
    }

    /** Returns the part of that time which a newer snapshot would save. */
    public double secondsForWal(long wal) {
        return secondsPerByte * wal;
    }
}
