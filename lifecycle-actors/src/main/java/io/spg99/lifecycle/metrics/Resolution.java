package io.spg99.lifecycle.metrics;

import io.spg99.base.time.Durations;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The range of a metrics query and its step, which is the shortest that gives at most {@link #MAX_POINTS} points.
 *
 * @param range the period up to now
 * @param step the step of the result
 * @param source the step of the stored data that is aggregated
 */
public record Resolution(Duration range, Duration step, Duration source) {

    public static final String RULE = "must be a duration from 15m to 30d, such as 15m, 6h or 7d";

    /** This is more than a chart has columns for. */
    public static final int MAX_POINTS = 360;

    /** How long the steps of 10 seconds are kept. The steps of a minute are kept for the longest range. */
    public static final Duration FINE_KEPT = Duration.ofHours(24);

    static final Duration SHORTEST = Duration.ofMinutes(15);
    public static final Duration LONGEST = Duration.ofDays(30);

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private static final List<Duration> STEPS = List.of(
            MeterBook.STEP,
            Duration.ofSeconds(30),
            MINUTE,
            Duration.ofMinutes(5),
            Duration.ofMinutes(10),
            Duration.ofMinutes(30),
            Duration.ofHours(1),
            Duration.ofHours(2));

    /** Returns nothing if the text is not a valid range. */
    public static Optional<Resolution> parse(String text) {
        return Durations.parseWithUnit(text)
                .filter(range -> range.compareTo(SHORTEST) >= 0 && range.compareTo(LONGEST) <= 0)
                .filter(range -> range.toSecondsPart() == 0 && range.toNanosPart() == 0)
                .map(Resolution::of);
    }

    static Resolution of(Duration range) {
        Duration step = STEPS.stream()
                .filter(one -> range.dividedBy(one) <= MAX_POINTS)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("range is too long: range=" + range));
        return new Resolution(range, step, step.compareTo(MINUTE) < 0 ? MeterBook.STEP : MINUTE);
    }

    /** Returns the end of the current step. */
    public Instant end(Instant now) {
        return floor(now, step).plus(step);
    }

    public Instant begin(Instant end) {
        return end.minus(step.multipliedBy(range.dividedBy(step)));
    }

    /** Returns the beginning of the step that contains {@code at}. */
    public static Instant floor(Instant at, Duration step) {
        return Instant.ofEpochSecond(Math.floorDiv(at.getEpochSecond(), step.toSeconds()) * step.toSeconds());
    }
}
