package io.spg99.base.time;

import java.time.DateTimeException;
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
 * commands print times, and in the local zone.
 *
 * @param local the zone that the word {@code local} stands for; empty in a server, which does not know its caller's zone
 */
public record Times(Instant now, Optional<ZoneId> local) {

    /** The text has the form of a time, but no single meaning. The message says what to write instead. */
    public static final class Ambiguous extends Exception {

        private Ambiguous(String advice) {
            super(advice);
        }
    }

    private static final Pattern MONTH = Pattern.compile("^\\d{4}[-/]\\d{1,2}(?= [-+A-Z]|Z|UTC|GMT|$)");

    /** No sign may follow the day, or the time in 2026-11-22-14:05 would be read as an offset. */
    private static final Pattern FORM = Pattern.compile(
            "(?:(?<year>\\d{4})[-/](?<month>\\d{1,2})[-/](?<day>\\d{1,2})|(?<word>TODAY|YESTERDAY|TOMORROW))?"
                    + "(?![-+])"
                    + "(?:(?:^|T|,? (?:AT )?)(?<hour>\\d{1,2})(?<rest>:\\d\\d(?::\\d\\d(?:\\.\\d{1,9})?)?)"
                    + "(?: ?(?<half>AM|PM)\\b)?)?(?:(?<=.) ?(?<zone>[-+A-Z][-+:/\\w]*))?");

    /** A date without hyphens, which would otherwise be read as a number of seconds. */
    private static final Pattern COMPACT = Pattern.compile("^(20\\d\\d)(\\d\\d)(\\d\\d)(?= |$)");

    /** Whether the text has the form of a day, without a time and a zone. */
    public static boolean isDay(String text) {
        Matcher parts = parts(text);
        return parts.matches() && parts.group("hour") == null && parts.group("zone") == null;
    }

    /** Returns the duration in a text like {@code 2h}, {@code -2h} or {@code an hour ago}, as {@link Durations} reads it. */
    public static String ago(String text) {
        return span(text, "^-| AGO$");
    }

    /** Returns the duration in a text like {@code 2h}, {@code +2h} or {@code in an hour}, as {@link Durations} reads it. */
    public static String ahead(String text) {
        return span(text, "^(?:\\+|IN )");
    }

    private static Matcher parts(String text) {
        String form = COMPACT.matcher(normalized(text)).replaceFirst("$1-$2-$3");
        return FORM.matcher(MONTH.matcher(form).replaceFirst("$0-1"));
    }

    private static String normalized(String text) {
        return text.strip().replaceAll("\\s+", " ").toUpperCase(Locale.ROOT);
    }

    private static String span(String text, String direction) {
        return normalized(text).replaceFirst(direction, "").replaceFirst("^AN? ", "1 ");
    }

    /**
     * Returns empty if the text is no point in time.
     *
     * @throws Ambiguous if its zone is missing or unknown, or has that time twice or not at all
     */
    public Optional<Instant> parse(String text) throws Ambiguous {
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
        }
    }

    /** The user may have read the time from a clock or from a command's output, and a wrong guess would lose hours. */
    private ZoneId impliedZone(Matcher parts, String text) throws Ambiguous {
        ZoneId zone = local.orElseThrow(() -> new Ambiguous("add a zone"));
        LocalDateTime time = date(parts, zone).atTime(time(parts));
        if (time.toLocalDate().equals(date(parts, ZoneOffset.UTC))
                && zone.getRules().getValidOffsets(time).equals(List.of(ZoneOffset.UTC))) {
            return ZoneOffset.UTC;
        }
        throw new Ambiguous(
                "add a zone, because this machine's is not UTC: '%1$s local' is in %2$s, and '%1$s UTC' is in UTC"
                        .formatted(text, zone));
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
    private ZoneId zone(String name) throws Ambiguous {
        if (name.equals("LOCAL")) {
            return local.orElseThrow(() -> new Ambiguous("name the zone"));
        }
        if (name.matches("Z|UTC|GMT|(?:UTC|GMT)?[-+][\\d:]+")) {
            return ZoneId.of(name);
        }
        return ZoneId.getAvailableZoneIds().stream()
                .filter(id -> id.contains("/") && id.equalsIgnoreCase(name))
                .findFirst()
                .map(ZoneId::of)
                .orElseThrow(() -> new Ambiguous(
                        "write the zone as an offset such as +01:00, a name such as Europe/Berlin, UTC or local"));
    }

    private static Instant instant(LocalDateTime time, ZoneId zone) throws Ambiguous {
        List<ZoneOffset> offsets = zone.getRules().getValidOffsets(time);
        if (offsets.isEmpty()) {
            throw new Ambiguous(
                    "%s skips this time, because its clocks go forward; choose another time".formatted(zone));
        }
        if (offsets.size() > 1) {
            throw new Ambiguous(
                    "%s has this time twice, because its clocks go back; write %s for the first or %s for the second"
                            .formatted(zone, time.atOffset(offsets.getFirst()), time.atOffset(offsets.getLast())));
        }
        return time.toInstant(offsets.getFirst());
    }
}
