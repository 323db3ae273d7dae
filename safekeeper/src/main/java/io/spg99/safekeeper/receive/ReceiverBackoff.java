package io.spg99.safekeeper.receive;

import io.spg99.base.thread.Delay;
import java.time.Duration;

/** The pause before the next attempt. It doubles with each attempt, until one succeeds. */
final class ReceiverBackoff {

    static final Duration FIRST = Duration.ofMillis(50);
    static final Duration LAST = Duration.ofSeconds(2);

    private int attempts;

    Duration next() {
        return Delay.doubled(FIRST, LAST, ++attempts);
    }

    void reset() {
        attempts = 0;
    }
}
