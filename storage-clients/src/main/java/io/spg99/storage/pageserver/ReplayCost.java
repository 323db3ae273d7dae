package io.spg99.storage.pageserver;

import java.time.Duration;

/**
 * Estimates how long the replay of a timeline's WAL takes, from the times of its last snapshots. A byte of scattered
 * updates can cost a hundred times as much as a byte of a load, so each new snapshot replaces most of what was known.
 *
 * @param fixedSeconds   the part that does not depend on the WAL, such as the start of a server
 * @param secondsPerByte always above zero
 * @param lateSeconds    the delay of the running or the last snapshot that is not charged to its WAL
 * @param cautiousPerByte the cost for which a writer is slowed. It is higher while the true cost is uncertain
 */
public record ReplayCost(double fixedSeconds, double secondsPerByte, double lateSeconds, double cautiousPerByte) {

    /** Applies until a snapshot has been measured. */
    public static final ReplayCost ASSUMED = new ReplayCost(0.5, 1.0 / (32 << 20));

    /** The time of a snapshot with less WAL is mostly its fixed cost. */
    private static final long LITTLE_WAL = 1 << 20;

    /** A small snapshot that takes longer has compacted layers or has waited for the bucket, which a recovery does not. */
    private static final double MOST_FIXED_SECONDS = 5;

    /** The fixed cost explains at most this part of a large snapshot's time. */
    private static final double MOST_FIXED_PART = 0.75;

    private static final double LEAST_SECONDS = 0.001;

    /** A snapshot that takes twice its estimate and this much more has another kind of WAL, or a slower Pageserver. */
    private static final Duration FAR_LONGER = Duration.ofSeconds(1);

    /** The cost of such a snapshot is not known before it ends, and a writer could be far beyond its bound by then. */
    private static final int CAUTION = 5;

    /** A snapshot with more WAL is one of a load, whose time varies but never grows a hundredfold. */
    private static final long MUCH_WAL = 32 << 20;

    public ReplayCost(double fixedSeconds, double secondsPerByte) {
        this(fixedSeconds, secondsPerByte, 0, secondsPerByte);
    }

    /** Returns the cost after a snapshot of that many bytes of WAL has taken that time. */
    public ReplayCost after(long wal, Duration took) {
        double seconds = Math.max(LEAST_SECONDS, took.toNanos() / 1e9);
        if (wal < LITTLE_WAL) {
            double perByte = Math.min(secondsPerByte, seconds / Math.max(1, wal));
            return new ReplayCost(Math.clamp(seconds - perByte * wal, 0, MOST_FIXED_SECONDS), perByte);
        }
        double fixed = Math.min(fixedSeconds, MOST_FIXED_PART * seconds);
        double measured = (seconds - fixed) / wal;
        if (isFarLonger(wal, took)) {
            // One snapshot cannot tell costlier WAL from a slower Pageserver, whose fixed cost has risen too.
            return new ReplayCost(fixed, measured / 2, (seconds - fixed) / 2, measured);
        }
        // The cost rises at once and falls in steps, so one cheap snapshot among costly ones does not release a writer.
        return new ReplayCost(fixed, Math.max(measured, Math.sqrt(measured * secondsPerByte)));
    }

    /** Returns the cost while a snapshot is unfinished. Only its end shows how much of a delay is due to its WAL. */
    public ReplayCost during(long wal, Duration soFar) {
        if (wal < LITTLE_WAL || soFar.compareTo(of(wal)) <= 0) {
            return this;
        }
        double least = Math.max(cautiousPerByte, after(wal, soFar).cautiousPerByte);
        double late = lateSeconds + soFar.minus(of(wal)).toNanos() / 1e9;
        return new ReplayCost(fixedSeconds, secondsPerByte, late, isFarLonger(wal, soFar) ? CAUTION * least : least);
    }

    private boolean isFarLonger(long wal, Duration time) {
        return wal <= MUCH_WAL && time.compareTo(of(wal).multipliedBy(2).plus(FAR_LONGER)) > 0;
    }

    /** Returns the time that a replay of that many bytes of WAL takes. */
    public Duration of(long wal) {
        return Duration.ofMillis(Math.round((fixedSeconds + lateSeconds + secondsForWal(wal)) * 1e3));
    }

    /**
     * Returns the cost for a writer whose present work no snapshot has measured. A low cost needs no caution, because
     * the first snapshot is then late within seconds.
     */
    public ReplayCost outdated() {
        double cautious = secondsPerByte > ASSUMED.secondsPerByte ? CAUTION * secondsPerByte : secondsPerByte;
        return new ReplayCost(fixedSeconds, secondsPerByte, lateSeconds, Math.max(cautiousPerByte, cautious));
    }

    /** Returns the cost for which a writer is slowed. */
    public ReplayCost cautious() {
        return new ReplayCost(fixedSeconds, cautiousPerByte);
    }

    /** Returns the part of that time which a newer snapshot would save. */
    public double secondsForWal(long wal) {
        return secondsPerByte * wal;
    }
}
