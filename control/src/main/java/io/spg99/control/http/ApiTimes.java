package io.spg99.control.http;

import io.spg99.base.time.Durations;
import io.spg99.base.time.Times;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the times in a request. A time needs a zone, and a duration needs a unit. */
public final class ApiTimes {

    static final String RULE = "must be a date like 2026-11-22 or a time with a zone like 2026-11-22T09:00:00Z";

    /** A space may stand for the plus of an offset, because a plus in a URL is decoded as a space. */
    private static final Pattern DECODED_PLUS =
            Pattern.compile("(?<=:\\d\\d|\\.\\d{1,9})  ?(?=\\d\\d(?::?\\d\\d){0,2}$)");

    private static final Pattern DAY = Pattern.compile("\\d{4}(?:[-/]\\d{1,2}){1,2}");

    private ApiTimes() {}

    /** Also reads how long ago: {@code 2h} or {@code 10 minutes ago}. */
    public static Optional<Instant> parsePast(String text, Instant now) {
        return point(text, now)
                .or(() -> Durations.parseWithUnit(Times.ago(text)).map(now::minus));
    }

    /**
     * Reads one end of a listed period. A date without a time means a day of UTC, because usage is counted in such
     * days.
     */
    static Optional<Instant> parsePeriodEnd(String text, Instant now) {
        return parsePast(DAY.matcher(text.strip()).matches() ? text.strip() + "Z" : text, now);
    }

    /** Also reads how long from now: {@code 24h} or {@code in 2 days}. */
    static Optional<Instant> parseFuture(String text, Instant now) {
        return point(text, now)
                .or(() -> Durations.parseWithUnit(Times.ahead(text)).map(now::plus));
    }

    private static Optional<Instant> point(String text, Instant now) {
        try {
            return new Times(now, Optional.empty())
                    .parse(DECODED_PLUS.matcher(text.strip()).replaceFirst("+"));
        } catch (Times.Ambiguous e) {
            return Optional.empty();
        }
    }
}
