package io.spg99.client;

import io.spg99.base.time.Durations;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads points in time as people type them. The year comes first, because 01/02/2026 has two meanings. A date means the
 * start of that day, and a time of day means today. A time without a zone must mean the same in UTC, in which the
 * commands print times, and on this machine's clock.
 *
 * @param local the zone that the word {@code local} stands for
 */
record Times(Instant now, ZoneId local) {

    static final String RULE = "must be a date like 2026-11-22, a time like '2026-11-22 09:00 UTC'";

    private static final Pattern MONTH = Pattern.compile("^\\d{4}[-/]\\d{1,2}(?= [-+A-Z]|$)");

    /** No sign may follow the day, or the time in 2026-11-22-14:05 would be read as an offset. */
    private static final Pattern FORM = Pattern.compile(
            "(?:(?<year>\\d{4})[-/](?<month>\\d{1,2})[-/](?<day>\\d{1,2})|(?<word>TODAY|YESTERDAY|TOMORROW))?"
                    + "(?![-+])"
                    + "(?:(?:^|T|,? (?:AT )?)(?<hour>\\d{1,2})(?<rest>:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?)"
                    + "(?: ?(?<half>AM|PM)\\b)?)?(?:(?<=.) ?(?<zone>[-+A-Z][-+:/\\w]*))?");

    /** A date without hyphens, which would otherwise be read as a number of seconds. */
    private static final Pattern COMPACT = Pattern.compile("^(20\\d\\d)(\\d\\d)(\\d\\d)(?= |$)");

    /** Counts from {@code now}, in this machine's zone. */
    static Times from(Instant now) {
        return new Times(now, ZoneId.systemDefault());
    }

    /** Returns, as the API takes it, one end of a listed period. Usage is counted in days of UTC, so a day alone is one. */
    static String past(String option, String text) {
        Matcher parts = parts(text);
        boolean isDay = parts.matches() && parts.group("hour") == null && parts.group("zone") == null;
        return (isDay ? new Times(Instant.now(), ZoneOffset.UTC) : from(Instant.now()))
                .before(option, text)
                .orElseThrow(() ->
                        Failure.wrongCall("%s %s: %s, or how long ago: 10m, 2h, 7d".formatted(option, text, RULE)))
                .toString();
    }

    /** Returns, as the API takes it, a point in time or so long after now. */
    static String future(String option, String text) {
        return from(Instant.now()).after(option, text).toString();
    }

    /**
     * Reads a point in time or so long before now; empty if the text is neither.
     *
     * @throws Failure if its zone is missing or unknown, or has that time twice or not at all
     */
    Optional<Instant> before(String option, String text) {
        return point(option, text).or(() -> span(text, "^-| AGO$").map(now::minus));
    }

    /** @throws Failure if the text is neither a point in time nor a duration, or is ambiguous */
    Instant after(String option, String text) {
        Durations.ambiguity(text).ifPresent(advice -> {
            throw Failure.wrongCall("%s %s: %s".formatted(option, text, advice));
        });
        return point(option, text)
                .or(() -> span(text, "^(?:\\+|IN )").map(now::plus))
                .orElseThrow(() ->
                        Failure.wrongCall("%s %s: %s, or a duration: 30m, 12h, 7d".formatted(option, text, RULE)));
    }

    private static Matcher parts(String text) {
        String form = COMPACT.matcher(normalized(text)).replaceFirst("$1-$2-$3");
        return FORM.matcher(MONTH.matcher(form).replaceFirst("$0-1"));
    }

    private static String normalized(String text) {
        return text.strip().replaceAll("\\s+", " ").toUpperCase(Locale.ROOT);
    }

    private static Optional<Duration> span(String text, String direction) {
        String span = normalized(text).replaceFirst(direction, "").replaceFirst("^AN? ", "1 ");
        return COMPACT.matcher(span).matches() ? Optional.empty() : Durations.parse(span);
    }

    private Optional<Instant> point(String option, String text) {
        if (normalized(text).equals("NOW")) {
            return Optional.of(now);
        }
        Matcher parts = parts(text);
        if (text.isBlank() || !parts.matches()) {
            return Optional.empty();
        }
        try {
            ZoneId zone = parts.group("zone") == null ? impliedZone(parts, text.strip()) : zone(parts.group("zone"));
            return Optional.of(instant(date(parts, zone).atTime(time(parts)), zone));
        } catch (DateTimeException e) {
            return Optional.empty();
        } catch (Failure e) {
            throw e.about(option + " " + text);
        }
    }

    /** The user may have read the time from a clock or from a command's output, and a wrong guess would lose hours. */
    private ZoneId impliedZone(Matcher parts, String text) {
        LocalDateTime time = date(parts, local).atTime(time(parts));
        if (time.toLocalDate().equals(date(parts, ZoneOffset.UTC))
                && local.getRules().getValidOffsets(time).equals(List.of(ZoneOffset.UTC))) {
            return ZoneOffset.UTC;
        }
        throw Failure.wrongCall(
                "add a zone, because this machine's is not UTC: '%1$s local' is in %2$s, and '%1$s UTC' is in UTC"
                        .formatted(text, local));
    }

    private LocalDate date(Matcher parts, ZoneId zone) {
        if (parts.group("year") != null) {
            return LocalDate.of(
                    Integer.parseInt(parts.group("year")),
                    Integer.parseInt(parts.group("month")),
                    Integer.parseInt(parts.group("day")));
        }
        LocalDate today = LocalDate.ofInstant(now, zone);
        return switch (String.valueOf(parts.group("word"))) {
            case "YESTERDAY" -> today.minusDays(1);
            case "TOMORROW" -> today.plusDays(1);
            default -> today;
        };
    }

    private static LocalTime time(Matcher parts) {
        if (parts.group("hour") == null) {
            return LocalTime.MIDNIGHT;
        }
        int hour = Integer.parseInt(parts.group("hour"));
        if (parts.group("half") != null) {
            if (hour < 1 || hour > 12) {
                throw new DateTimeException("a 12-hour clock has no hour " + hour);
            }
            hour = hour % 12 + (parts.group("half").equals("PM") ? 12 : 0);
        }
        return LocalTime.parse("00" + parts.group("rest")).withHour(hour);
    }

    /** Abbreviations are refused: CST and IST have several meanings, and people write CET in the summer too. */
    private ZoneId zone(String name) {
        if (name.equals("LOCAL")) {
            return local;
        }
        if (name.matches("Z|UTC|GMT|(?:UTC|GMT)?[-+][\\d:]+")) {
            return ZoneId.of(name);
        }
        return ZoneId.getAvailableZoneIds().stream()
                .filter(id -> id.contains("/") && id.equalsIgnoreCase(name))
                .findFirst()
                .map(ZoneId::of)
                .orElseThrow(() -> Failure.wrongCall(
                        "write the zone as an offset such as +01:00, a name such as Europe/Berlin, UTC or local"));
    }

    private static Instant instant(LocalDateTime time, ZoneId zone) {
        List<ZoneOffset> offsets = zone.getRules().getValidOffsets(time);
        if (offsets.isEmpty()) {
            throw Failure.wrongCall(
                    "%s skips this time, because its clocks go forward; choose another time".formatted(zone));
        }
        if (offsets.size() > 1) {
            throw Failure.wrongCall(
                    "%s has this time twice, because its clocks go back; write %s for the first or %s for the second"
                            .formatted(zone, time.atOffset(offsets.getFirst()), time.atOffset(offsets.getLast())));
        }
        return time.toInstant(offsets.getFirst());
    }
}
