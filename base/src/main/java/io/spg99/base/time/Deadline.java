package io.spg99.base.time;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * The time by which several steps must be over. Each step passes it on, so a slow step shortens the later ones and
 * does not prolong the whole.
 *
 * @param nanos on the clock of {@link System#nanoTime}
 */
public record Deadline(long nanos) {

    public static Deadline in(Duration time) {
        return new Deadline(System.nanoTime() + time.toNanos());
    }

    /** Returns an earlier deadline, which leaves {@code share} for the later steps. */
    public Deadline before(Duration share) {
        return new Deadline(nanos - share.toNanos());
    }

    /** Returns this deadline, or one in {@code time} if that is sooner. */
    public Deadline atMost(Duration time) {
        Deadline other = in(time);
        return other.nanos - nanos < 0 ? other : this;
    }

    /** Blocks until it has passed. */
    public void await() {
        while (!left().isZero()) {
            LockSupport.parkNanos(left().toNanos());
        }
    }

    /** Returns zero when the deadline has passed. */
    public Duration left() {
        return Duration.ofNanos(Math.max(0, nanos - System.nanoTime()));
    }
}
