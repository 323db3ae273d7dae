package io.spg99.lifecycle.model;

import java.time.Duration;
import java.util.Optional;

/** Reads durations as people type them: {@code 90s}, {@code 1h30m}, {@code 2 days} or {@code PT5M}. */
public final class Durations {

    private Durations() {}

    /** Returns empty if the text is no duration. A number needs a unit. */
    public static Optional<Duration> parse(String text) {
        return io.spg99.settings.Durations.parseWithUnit(text);
    }
}
