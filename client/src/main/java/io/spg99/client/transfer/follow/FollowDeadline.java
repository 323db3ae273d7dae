package io.spg99.client.transfer.follow;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.locks.LockSupport;

/** @param began a reading of {@link System#nanoTime} */
record FollowDeadline(long began, Duration limit) {

    static FollowDeadline after(Duration limit) {
        return new FollowDeadline(System.nanoTime(), limit);
    }

    static FollowDeadline never() {
        return after(ChronoUnit.FOREVER.getDuration());
    }

    boolean hasPassed() {
        return !left().isPositive();
    }

    void await() {
        while (!hasPassed()) {
            LockSupport.parkNanos(left().toNanos());
        }
    }

    private Duration left() {
        return limit.minusNanos(System.nanoTime() - began);
    }
}
