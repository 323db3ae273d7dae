package io.spg99.lifecycle.http;

import io.spg99.base.time.Durations;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads points in time as people and programs write them, always with the year first. A date means the start of that
 * day. The server does not know its caller's zone, so a time must have one.
 */
final class Times {

    static final String RULE = "must be a date like 2026-11-22 or a time with a zone like 2026-11-22T09:00:00Z";

    /** A space may stand for the plus of an offset, because a plus in a URL is decoded as a space. */
    private static final Pattern FORM = Pattern.compile("(\\d{4})[-/](\\d{1,2})(?:[-/](\\d{1,2})"
            + "(?:[T ](\\d{1,2})(:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?))?)?"
            + "(?: ?(?:Z|UTC|GMT)|(?<=:\\d\\d|\\.\\d{1,9}) ?([-+ ])(\\d\\d(?::?\\d\\d){0,2}))");

    private static final Pattern DAY = Pattern.compile("\\d{4}(?:[-/]\\d{1,2}){1,2}");

    /** Abbreviations such as CST are not read, because they mean different zones in different countries. */
    private static final Pattern WITH_ZONE =
            Pattern.compile("([-/\\d]{8,10}(?:[Tt ][:.\\d]{4,18})?) ([A-Za-z]+/[-+/\\w]+)");

    private Times() {}

    static Optional<Instant> parse(String text) {
        Matcher zoned = WITH_ZONE.matcher(text.strip());
        return zoned.matches()
                ? withOffset(zoned.group(1) + "Z")
                        .flatMap(asUtc -> inZone(LocalDateTime.ofInstant(asUtc, ZoneOffset.UTC), zoned.group(2)))
                : withOffset(text);
    }

    /** Returns empty for a time that the zone skips or has twice when its clocks change. */
    private static Optional<Instant> inZone(LocalDateTime time, String zone) {
        return ZoneId.getAvailableZoneIds().stream()
                .filter(zone::equalsIgnoreCase)
                .findAny()
                .map(name -> ZoneId.of(name).getRules().getValidOffsets(time))
                .filter(offsets -> offsets.size() == 1)
                .map(offsets -> time.toInstant(offsets.getFirst()));
    }

    private static Optional<Instant> withOffset(String text) {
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

    /** Also reads {@code now}, and how long ago: {@code 2h} or {@code 10 minutes ago}. */
    static Optional<Instant> parsePast(String text, Instant now) {
        String words = text.strip().toLowerCase(Locale.ROOT);
        if (words.equals("now")) {
            return Optional.of(now);
        }
        return parse(text).or(() -> duration(words.replaceFirst(" ago$", "")).map(now::minus));
    }

    /** Reads one end of a listed period. Usage is counted in days of UTC, so a day alone is one. */
    static Optional<Instant> parsePeriodEnd(String text, Instant now) {
        return parsePast(DAY.matcher(text.strip()).matches() ? text.strip() + "Z" : text, now);
    }

    /** Also reads how long from now: {@code 24h} or {@code in 2 days}. */
    static Optional<Instant> parseFuture(String text, Instant now) {
        String words = text.strip().toLowerCase(Locale.ROOT);
        return parse(text).or(() -> duration(words.replaceFirst("^in ", "")).map(now::plus));
    }

    private static Optional<Duration> duration(String words) {
        return Durations.parseWithUnit(words.replaceFirst("^an? ", "1 "));
    }
}
