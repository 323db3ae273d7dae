package io.spg99.base.time;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The time by which the platform deletes things. It is the cluster's time without its recent gaps. A gap is a period
 * that the platform has not seen pass. A stop and a suspension leave one, and so does a clock that is ahead. Nothing can
 * tell these apart, so a gap counts towards no period until the platform has run for a while.
 *
 * @param gaps those that are still in doubt, oldest first
 */
public record DeletionTime(Instant now, List<Gap> gaps) {

    /** A running platform notes its time at this interval. */
    public static final Duration NOTE_INTERVAL = Duration.ofMinutes(5);

    /** This value postpones no deletion, so it gives the dates as they are stored and shown. */
    public static final DeletionTime BY_DATE = of(Instant.EPOCH);

    /** The platform runs for at least this long before it trusts a gap. */
    public static final Duration SHORTEST_DOUBT = Duration.ofDays(1);

    /** Two notes can be this far apart without a gap, so that a restart leaves none. */
    private static final Duration LONGEST_PAUSE = NOTE_INTERVAL.multipliedBy(2);

    private static final int MOST_GAPS = 200;

    public record Gap(Instant from, Instant to) {

        public Duration length() {
            return Duration.between(from, to);
        }
    }

    public DeletionTime {
        gaps = List.copyOf(gaps);
    }

    /** Returns a time without gaps. */
    public static DeletionTime of(Instant now) {
        return new DeletionTime(now, List.of());
    }

    /** Returns the time when the clock next shows {@code next}. A clock that is set back takes its gap with it. */
    public DeletionTime at(Instant next) {
        List<Gap> kept = new ArrayList<>();
        for (Gap gap : gaps) {
            if (gap.from().isBefore(next)) {
                kept.add(gap.to().isAfter(next) ? new Gap(gap.from(), next) : gap);
            }
        }
        if (next.isAfter(now.plus(LONGEST_PAUSE))) {
            kept.add(new Gap(now, next));
        }
        if (kept.size() > MOST_GAPS) {
            // The time between the two still counts, or a platform that runs only briefly would never delete anything.
            Gap oldest = kept.removeFirst();
            Gap second = kept.getFirst();
            kept.set(0, new Gap(second.from().minus(oldest.length()), second.to()));
        }
        return new DeletionTime(next, kept);
    }

    /**
     * Trusts each gap after which the platform has run for a day, and for as long as the gap itself. A larger error
     * destroys more, so the operator gets more time to notice it.
     *
     * @param longestDoubt limits both
     */
    public DeletionTime trustingOldGaps(Duration longestDoubt) {
        return new DeletionTime(
                now,
                gaps.stream()
                        .filter(gap -> !hasPassed(gap.to(), gap.to().plus(doubtOf(gap, longestDoubt))))
                        .toList());
    }

    /** Returns for how long the platform must run before it trusts this gap. */
    public static Duration doubtOf(Gap gap, Duration longestDoubt) {
        return Collections.min(List.of(Collections.max(List.of(gap.length(), SHORTEST_DOUBT)), longestDoubt));
    }

    /** Returns when a period ends that has begun at {@code since} or later, and that ends at {@code due} by date. */
    public Instant postponed(Instant since, Instant due) {
        Instant end = due;
        for (Gap gap : gaps) {
            if (gap.to().isAfter(since) && gap.from().isBefore(end)) {
                end = end.plus(gap.length());
            }
        }
        return end;
    }

    /** Returns whether the time of {@link #postponed} has come. */
    public boolean hasPassed(Instant since, Instant due) {
        return !postponed(since, due).isAfter(now);
    }

    /** Returns the latest date that is certainly this long ago. */
    public Instant ago(Duration period) {
        Instant start = now.minus(period);
        for (Gap gap : gaps.reversed()) {
            if (gap.to().isAfter(start)) {
                start = start.minus(gap.length());
            }
        }
        return start;
    }

    /** Returns the earliest time that it can really be. It serves for periods whose beginning is not stored. */
    public Instant earliest() {
        return now.minus(gaps.stream().map(Gap::length).reduce(Duration.ZERO, Duration::plus));
    }
}
