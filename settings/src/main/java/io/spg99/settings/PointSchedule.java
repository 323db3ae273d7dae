package io.spg99.settings;

import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.temporal.IsoFields;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The setting {@code point_schedule}, and its rules of keeping. It says for how many of the last days, weeks and months
 * the state at their end is kept. Every period ends at a midnight in UTC, and a week ends after Sunday.
 */
public record PointSchedule(int daily, int weekly, int monthly) {

    /** The most periods of all three kinds together. */
    public static final int MOST = 100;

    public static final String NONE = "none";

    /** The prefix of the name of a point that has the state at the end of a day. The date follows it. */
    public static final String END_OF = "end-of-";

    private static final Pattern PART = Pattern.compile("(daily|weekly|monthly)=(\\d{1,3})");

    /**
     * Consecutive periods of one kind.
     *
     * @param period {@code day}, {@code week} or {@code month}
     * @param first a name of ISO 8601, such as 2027-01-31, 2027-W04 or 2027-01
     */
    public record Periods(String period, String first, String last) {

        /** Whether this is the last day of one of the periods. */
        public boolean endWith(LocalDate day) {
            Instant end = day.plusDays(1).atStartOfDay().toInstant(ZoneOffset.UTC);
            return Stream.of(Kind.values())
                    .filter(kind ->
                            kind.period.equals(period) && kind.end(end, 0).equals(end))
                    .map(kind -> kind.nameOfPeriodBefore(end))
                    .anyMatch(name -> first.compareTo(name) <= 0 && name.compareTo(last) <= 0);
        }
    }

    private enum Kind {
        DAILY("day", ChronoUnit.DAYS),
        WEEKLY("week", ChronoUnit.WEEKS),
        MONTHLY("month", ChronoUnit.MONTHS);

        private final String period;
        private final ChronoUnit unit;

        Kind(String period, ChronoUnit unit) {
            this.period = period;
            this.unit = unit;
        }

        /** Returns the last end of a period up to this time, moved by a number of periods. */
        Instant end(Instant time, int later) {
            LocalDate day = LocalDate.ofInstant(time, ZoneOffset.UTC);
            LocalDate first = switch (this) {
                case DAILY -> day;
                case WEEKLY -> day.with(DayOfWeek.MONDAY);
                case MONTHLY -> day.withDayOfMonth(1);
            };
            return first.plus(later, unit).atStartOfDay().toInstant(ZoneOffset.UTC);
        }

        Instant firstEndFrom(Instant time) {
            return end(time.minusNanos(1), 1);
        }

        String nameOfPeriodBefore(Instant end) {
            LocalDate day = LocalDate.ofInstant(end, ZoneOffset.UTC).minusDays(1);
            return switch (this) {
                case DAILY -> day.toString();
                case WEEKLY ->
                    String.format(
                            Locale.ROOT,
                            "%d-W%02d",
                            day.get(IsoFields.WEEK_BASED_YEAR),
                            day.get(IsoFields.WEEK_OF_WEEK_BASED_YEAR));
                case MONTHLY -> YearMonth.from(day).toString();
            };
        }
    }

    /** @param settings the canonical values of a database's settings, by their names */
    public static PointSchedule in(Map<String, String> settings) {
        return of(DatabaseSetting.POINT_SCHEDULE.valueIn(settings));
    }

    /** @throws IllegalArgumentException if {@link Type#parse} would refuse the text */
    public static PointSchedule of(String text) {
        return parse(text).orElseThrow(() -> new IllegalArgumentException("this is no schedule: text=" + text));
    }

    private static Optional<PointSchedule> parse(String text) {
        String plain = text.strip().toLowerCase(Locale.ROOT);
        if (plain.equals(NONE) || plain.equals("off")) {
            return Optional.of(new PointSchedule(0, 0, 0));
        }
        Map<Kind, Integer> counts = new EnumMap<>(Kind.class);
        for (String part : plain.replaceAll(" ?= ?", "=").split("[,\\s]+", -1)) {
            Matcher words = PART.matcher(part);
            if (!words.matches()
                    || counts.put(
                                    Kind.valueOf(words.group(1).toUpperCase(Locale.ROOT)),
                                    Integer.valueOf(words.group(2)))
                            != null) {
                return Optional.empty();
            }
        }
        return Optional.of(new PointSchedule(
                        counts.getOrDefault(Kind.DAILY, 0),
                        counts.getOrDefault(Kind.WEEKLY, 0),
                        counts.getOrDefault(Kind.MONTHLY, 0)))
                .filter(schedule -> schedule.daily + schedule.weekly + schedule.monthly <= MOST);
    }

    @Override
    public String toString() {
        return keepsNothing()
                ? NONE
                : kinds().map(kind -> kind.name().toLowerCase(Locale.ROOT) + "=" + count(kind))
                        .collect(Collectors.joining(","));
    }

    public boolean keepsNothing() {
        return kinds().findAny().isEmpty();
    }

    /** Returns the name of the day that has ended last at this time. */
    public static String lastDay(Instant time) {
        return Kind.DAILY.nameOfPeriodBefore(time);
    }

    /** Returns when the first period ends after this time. The schedule must keep something. */
    public Instant firstEndAfter(Instant time) {
        return kinds().map(kind -> kind.end(time, 1))
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** Returns the ends of the periods that are kept at this time, oldest first. */
    public List<Instant> keptEnds(Instant now) {
        return kinds().flatMap(kind -> Stream.iterate(0, back -> back < count(kind), back -> back + 1)
                        .map(back -> kind.end(now, -back)))
                .distinct()
                .sorted()
                .toList();
    }

    /**
     * Returns the time from which none of the periods that end from {@code first} to {@code last} is kept. It is empty
     * if no period of the schedule ends in that range.
     */
    public Optional<Instant> keptUntil(Instant first, Instant last) {
        return kinds().filter(kind -> !kind.end(last, 0).isBefore(first))
                .map(kind -> kind.end(last, count(kind)))
                .max(Comparator.naturalOrder());
    }

    /** Returns the periods that are kept now, and that end from {@code first} to {@code last}. */
    public List<Periods> keptPeriods(Instant first, Instant last, Instant now) {
        return kinds().flatMap(kind -> {
                    Instant oldest = kind.end(now, 1 - count(kind));
                    Instant from = oldest.isAfter(first) ? oldest : kind.firstEndFrom(first);
                    Instant to = kind.end(last.isAfter(now) ? now : last, 0);
                    return from.isAfter(to)
                            ? Stream.<Periods>empty()
                            : Stream.of(new Periods(
                                    kind.period, kind.nameOfPeriodBefore(from), kind.nameOfPeriodBefore(to)));
                })
                .toList();
    }

    private Stream<Kind> kinds() {
        return Stream.of(Kind.values()).filter(kind -> count(kind) > 0);
    }

    private int count(Kind kind) {
        return switch (kind) {
            case DAILY -> daily;
            case WEEKLY -> weekly;
            case MONTHLY -> monthly;
        };
    }

    /** The value spells its units out, because {@code 12m} means minutes in all other settings. */
    public record Type() implements ValueType {
        @Override
        public String placeholder() {
            return "SCHEDULE";
        }

        @Override
        public String rule() {
            return "none, or counts like daily=7,weekly=4,monthly=12, with each word once and a sum of at most " + MOST;
        }

        @Override
        public Optional<String> parse(String text) {
            return PointSchedule.parse(text).map(PointSchedule::toString);
        }

        @Override
        public Optional<String> join(List<String> items) {
            return Optional.of(items.isEmpty() ? NONE : String.join(",", items));
        }

        /** One smaller count deletes points, even if another count grows. */
        @Override
        public boolean isLower(String value, String other) {
            return Stream.of(Kind.values())
                    .anyMatch(kind -> of(value).count(kind) < of(other).count(kind));
        }
    }
}
