package io.spg99.compute.generation;

import io.spg99.storage.wal.Lsn;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides how fast a writer's large transactions may write, so that the WAL that is in no snapshot does not grow with
 * the size of a load. The lag counts up to the writer's last checkpoint, because no snapshot can contain later WAL.
 *
 * <p>Each new snapshot gives the Pageserver's speed, and a time by which the next is expected. After that time nothing is
 * slowed, unless the Pageserver says that it is still working.
 *
 * @param bound       the lag in bytes beyond which writes are slowed; zero means never
 * @param snapshot    the end of the newest snapshot; zero before the first sample
 * @param checkpoints those after the snapshot, oldest first
 * @param speed       the bytes of WAL that the Pageserver put into the newest snapshot in a second
 * @param expectedBy  when the Pageserver no longer counts as making progress
 */
record WritePace(long bound, Lsn snapshot, List<Checkpoint> checkpoints, double speed, Instant expectedBy) {

    /** The longest time for which one snapshot counts as progress. */
    static final Duration LONGEST_WAIT = Duration.ofMinutes(2);

    /** Covers the Pageserver's delay before a snapshot, and the start of a redo worker. */
    private static final Duration SHORTEST_WAIT = Duration.ofSeconds(10);

    /** Each second, a writer may write at least this part of the bound, however slow the Pageserver seems. */
    private static final int LEAST_RATE_PARTS = 128;

    /** Until its speed is measured, the Pageserver is taken to replay this part of the bound in a second. */
    private static final int ASSUMED_SPEED_PARTS = 16;

    /** The lag falls fast enough at this share of the Pageserver's speed. */
    private static final double LEAST_SHARE = 0.25;

    /** Bounds the memory during an outage. Without the older ones, the Pageserver only seems faster. */
    private static final int MOST_CHECKPOINTS = 600;

    record Checkpoint(Lsn position, Instant seenAt) {}

    static WritePace of(long bound) {
        return new WritePace(bound, Lsn.ZERO, List.of(), 0, Instant.EPOCH);
    }

    /** Returns the state after a sample of the writer's last checkpoint and of the newest snapshot's end. */
    WritePace after(Instant now, Lsn checkpoint, Lsn newest) {
        boolean known =
                !checkpoints.isEmpty() && checkpoints.getLast().position().equals(checkpoint);
        List<Checkpoint> later = Stream.concat(
                        checkpoints.stream().skip(checkpoints.size() > MOST_CHECKPOINTS ? 1 : 0),
                        known ? Stream.empty() : Stream.of(new Checkpoint(checkpoint, now)))
                .filter(seen -> !seen.position().isBefore(newest))
                .toList();
        if (!newest.isAfter(snapshot)) {
            return new WritePace(bound, snapshot, later, speed, expectedBy);
        }
        // A Pageserver that has caught up slows nothing, unless it has caught up only because the writer was slowed.
        if (snapshot.equals(Lsn.ZERO) || (later.isEmpty() && rate(now) == 0)) {
            return new WritePace(bound, newest, later, 0, Instant.EPOCH);
        }
        // A snapshot ends at the newest checkpoint, so the work on it began just before the next checkpoint.
        Instant began = (later.isEmpty() ? checkpoints.getLast() : later.getFirst()).seenAt();
        double seconds = Math.max(1, Duration.between(began, now).toMillis() / 1e3);
        double measured = newest.minus(snapshot) / seconds;
        double needed = (later.isEmpty() ? bound : later.getLast().position().minus(newest)) / measured;
        long wait = Math.min(LONGEST_WAIT.toSeconds(), SHORTEST_WAIT.toSeconds() + (long) (2 * needed));
        return new WritePace(bound, newest, later, measured, now.plusSeconds(wait));
    }

    /** Returns the state after the Pageserver has said at that time that it is making a snapshot. */
    WritePace withProgressAt(Instant time) {
        Instant until = time.plus(SHORTEST_WAIT);
        double known = speed > 0 ? speed : (double) bound / ASSUMED_SPEED_PARTS;
        return until.isAfter(expectedBy) ? new WritePace(bound, snapshot, checkpoints, known, until) : this;
    }

    /** Returns a state that slows nothing until the next sign of progress. */
    WritePace withoutProgress() {
        return new WritePace(bound, snapshot, checkpoints, speed, Instant.EPOCH);
    }

    /**
     * Returns the allowed bytes of WAL per second, or zero if nothing is slowed. The rate has no limit at the bound,
     * and falls to the Pageserver's speed at one and a half times the bound.
     */
    long rate(Instant now) {
        long lag = lag();
        if (!isBeyondBound() || !now.isBefore(expectedBy)) {
            return 0;
        }
        double share = Math.max(LEAST_SHARE, (2.0 * bound - lag) / (lag - bound));
        return Math.max(Math.ceilDiv(bound, LEAST_RATE_PARTS), (long) (speed * share));
    }

    boolean isBeyondBound() {
        return bound > 0 && lag() > bound;
    }

    private long lag() {
        return checkpoints.isEmpty() ? 0 : checkpoints.getLast().position().minus(snapshot);
    }
}
