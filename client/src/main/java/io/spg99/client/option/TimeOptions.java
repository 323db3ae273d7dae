package io.spg99.client.option;

import io.spg99.base.time.Durations;
import io.spg99.base.time.Times;
import io.spg99.client.io.Failure;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * Reads the options that take a point in time, or a duration from now.
 *
 * @param local the zone that the word {@code local} stands for
 */
public record TimeOptions(Instant now, ZoneId local) {

    static final String RULE = "must be a date like 2026-11-22, a time like '2026-11-22 09:00 UTC'";

    /** Counts from {@code now}, in this machine's zone. */
    public static TimeOptions from(Instant now) {
        return new TimeOptions(now, ZoneId.systemDefault());
    }

    /**
     * Returns one end of a listed period, as the API takes it. A date without a time means a day of UTC, because usage
     * is counted in such days.
     */
    public static String past(String option, String text) {
        return past(option, text, Instant.now());
    }

    /** @param now from where a duration counts */
    public static String past(String option, String text, Instant now) {
        return (Times.isDay(text) ? new TimeOptions(now, ZoneOffset.UTC) : from(now))
                .before(option, text)
                .orElseThrow(() ->
                        Failure.wrongCall("%s %s: %s, or how long ago: 10m, 2h, 7d".formatted(option, text, RULE)))
                .toString();
    }

    /** Reads a point in time or a duration from now, and returns it as the API takes it. */
    public static String future(String option, String text) {
        return from(Instant.now()).after(option, text).toString();
    }

    /**
     * Reads a point in time, or a duration before now; empty if the text is neither.
     *
     * @throws Failure if the text is ambiguous
     */
    Optional<Instant> before(String option, String text) {
        return point(option, text).or(() -> duration(Times.ago(text)).map(now::minus));
    }

    /** @throws Failure if the text is neither a point in time nor a duration, or is ambiguous */
    public Instant after(String option, String text) {
        Durations.ambiguity(text).ifPresent(advice -> {
            throw Failure.wrongCall("%s %s: %s".formatted(option, text, advice));
        });
        return point(option, text)
                .or(() -> duration(Times.ahead(text)).map(now::plus))
                .orElseThrow(() ->
                        Failure.wrongCall("%s %s: %s, or a duration: 30m, 12h, 7d".formatted(option, text, RULE)));
    }

    /** A mistyped date such as 20261399 is not a number of seconds. */
    private static Optional<Duration> duration(String text) {
        return Times.isDay(text) ? Optional.empty() : Durations.parse(text);
    }

    private Optional<Instant> point(String option, String text) {
        try {
            return new Times(now, Optional.of(local)).parse(text);
        } catch (Times.Ambiguous e) {
            throw Failure.wrongCall("%s %s: %s".formatted(option, text, e.getMessage()));
        }
    }
}
