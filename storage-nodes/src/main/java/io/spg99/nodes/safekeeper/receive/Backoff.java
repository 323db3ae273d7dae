package io.spg99.nodes.safekeeper.receive;

import io.spg99.storage.thread.Delay;
import java.time.Duration;

/** How long to wait before the next attempt: doubles with each, until something has gone well. */
final class Backoff {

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
