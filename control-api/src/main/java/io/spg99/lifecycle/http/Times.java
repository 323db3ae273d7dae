package io.spg99.lifecycle.http;

import io.spg99.lifecycle.model.Durations;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads points in time as people and programs write them, always with the year first. A date means the start of that
 * day. A time without an offset is in UTC.
 */
final class Times {

    static final String RULE = "must be a date like 2026-11-22 or a time like 2026-11-22T09:00:00Z";

    /** A space may stand for the plus of an offset, because a plus in a URL is decoded as a space. */
    private static final Pattern FORM = Pattern.compile("(\\d{4})[-/](\\d{1,2})(?:[-/](\\d{1,2})"
            + "(?:[T ](\\d{1,2})(:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?)"
            + "(?: ?(?:Z|UTC|GMT)| ?([-+ ])(\\d\\d(?::?\\d\\d){0,2}))?)?)?");

    private Times() {}

    static Optional<Instant> parse(String text) {
        Matcher parts = FORM.matcher(text.strip().toUpperCase(Locale.ROOT));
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
            ZoneOffset offset = parts.group(6) == null
                    ? ZoneOffset.UTC
                    : ZoneOffset.of(parts.group(6).replace(' ', '+') + parts.group(7));
            return Optional.of(date.atTime(time).toInstant(offset));
        } catch (DateTimeException e) {
            return Optional.empty();
        }
    }

    /** Also reads {@code now}, and a duration as so long before now. */
    static Optional<Instant> parsePast(String text, Instant now) {
        if (text.strip().equalsIgnoreCase("now")) {
            return Optional.of(now);
        }
        return parse(text).or(() -> Durations.parse(text).map(now::minus));
    }
}
