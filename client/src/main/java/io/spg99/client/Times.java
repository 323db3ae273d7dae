package io.spg99.client;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads points in time as people type them. The year comes first, because 01/02/2026 has two meanings. A date means the
 * start of that day. A time without an offset is in UTC, as are all times that the commands print.
 */
final class Times {

    private static final String RULE = "must be a date like 2026-11-22, a time like '2026-11-22 09:00' (UTC)";

    private static final Pattern FORM = Pattern.compile("(\\d{4})[-/](\\d{1,2})(?:[-/](\\d{1,2})"
            + "(?:[T ](\\d{1,2})(:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?)"
            + "(?: ?(?:Z|UTC|GMT|([-+]\\d\\d(?::?\\d\\d){0,2})))?)?)?");

    /** A date without hyphens, which would otherwise be read as a number of seconds. */
    private static final Pattern COMPACT = Pattern.compile("^(20\\d\\d)(\\d\\d)(\\d\\d)$");

    private Times() {}

    /** Returns, as the API takes it, a point in time or so long before now. */
    static String past(String option, String text) {
        Instant now = Instant.now();
        return point(text, now)
                .or(() -> span(text.strip().replaceFirst("(?i)^-| ago$", "")).map(now::minus))
                .orElseThrow(() ->
                        Failure.wrongCall("%s %s: %s, or how long ago: 10m, 2h, 7d".formatted(option, text, RULE)))
                .toString();
    }

    /** Returns, as the API takes it, a point in time or so long after now. */
    static String future(String option, String text) {
        Instant now = Instant.now();
        return point(text, now)
                .or(() ->
                        span(text.strip().replaceFirst("(?i)^(?:\\+|in )", "")).map(now::plus))
                .orElseThrow(
                        () -> Failure.wrongCall("%s %s: %s, or a duration: 30m, 12h, 7d".formatted(option, text, RULE)))
                .toString();
    }

    private static Optional<Duration> span(String text) {
        return COMPACT.matcher(text).matches() ? Optional.empty() : Durations.parse(text);
    }

    private static Optional<Instant> point(String text, Instant now) {
        Instant today = now.truncatedTo(ChronoUnit.DAYS);
        String word = text.strip().toUpperCase(Locale.ROOT);
        return switch (word) {
            case "NOW" -> Optional.of(now);
            case "TODAY" -> Optional.of(today);
            case "YESTERDAY" -> Optional.of(today.minus(1, ChronoUnit.DAYS));
            case "TOMORROW" -> Optional.of(today.plus(1, ChronoUnit.DAYS));
            default -> written(COMPACT.matcher(word).replaceFirst("$1-$2-$3"));
        };
    }

    private static Optional<Instant> written(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            LocalDate date = LocalDate.of(
                    Integer.parseInt(parts.group(1)),
                    Integer.parseInt(parts.group(2)),
                    parts.group(3) == null ? 1 : Integer.parseInt(parts.group(3)));
            LocalTime time = parts.group(4) == null
                    ? LocalTime.MIDNIGHT
                    : LocalTime.parse("00" + parts.group(5)).withHour(Integer.parseInt(parts.group(4)));
            ZoneOffset offset = parts.group(6) == null ? ZoneOffset.UTC : ZoneOffset.of(parts.group(6));
            return Optional.of(date.atTime(time).toInstant(offset));
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }
}
