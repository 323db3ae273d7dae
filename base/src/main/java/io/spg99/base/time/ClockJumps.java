package io.spg99.base.time;

import java.time.Duration;
import java.time.InstantSource;

/** Notices when a clock has been set. Thread-safe. */
public final class ClockJumps {
    private final InstantSource clock;
    private Duration lead;

    public ClockJumps(InstantSource clock) {
        this.clock = clock;
        this.lead = leadOf(clock);
    }

    /** Returns whether the clock has jumped, in either direction, since the last call. */
    public synchronized boolean hasJumped() {
        Duration before = lead;
        lead = leadOf(clock);
        return !ClusterClock.agree(before, lead);
    }

    private static Duration leadOf(InstantSource clock) {
        return Duration.between(SteadyClock.CLOCK.instant(), clock.instant());
    }
}
