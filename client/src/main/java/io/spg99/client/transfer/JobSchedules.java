package io.spg99.client.transfer;

import java.time.Month;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Tells which schedules the platform's pg_cron accepts. The check of an import has no database to ask, so this repeats
 * the rules of schedules.sql. {@code ImportedSchedulesTest} compares the two.
 */
final class JobSchedules {

    private static final int LONGEST = 1000;

    private static final int LAST_DAY = 32;

    private static final Pattern SPACE = Pattern.compile("[\\s\\u00a0]+");
    private static final Pattern NAME = Pattern.compile("@(hourly|daily|midnight|weekly|monthly|yearly|annually)");
    private static final Pattern SECONDS = Pattern.compile("(\\d{1,9}) ?seconds?");
    private static final Pattern ITEM =
            Pattern.compile("(?:[*]|(\\d{1,9}|[a-z]+)(?:-(\\d{1,9}|[a-z]+))?)(?:/(\\d{1,9}))?");

    private enum Field {
        MINUTE(0, 59, ""),
        HOUR(0, 23, ""),
        DAY(1, 31, ""),
        MONTH(1, 12, "january february march april may june july august september october november december"),
        WEEKDAY(0, 7, "sunday monday tuesday wednesday thursday friday saturday");

        private final int low;
        private final int high;
        private final String names;

        Field(int low, int high, String names) {
            this.low = low;
            this.high = high;
            this.names = names;
        }

        /** Returns the values that the text allows, or none if it is invalid. */
        Set<Integer> valuesOf(String text) {
            Set<Integer> all = new HashSet<>();
            for (String item : text.split(",", -1)) {
                List<Integer> some = this == DAY && item.equals("$") ? List.of(LAST_DAY) : rangeOf(item);
                if (some.isEmpty()) {
                    return Set.of();
                }
                all.addAll(some);
            }
            return all;
        }

        private List<Integer> rangeOf(String item) {
            Matcher parts = ITEM.matcher(item);
            if (!parts.matches()) {
                return List.of();
            }
            int from = parts.group(1) == null ? low : number(parts.group(1));
            int to = parts.group(2) == null ? high : number(parts.group(2));
            int step = parts.group(3) == null ? 1 : Integer.parseInt(parts.group(3));
            if (parts.group(1) != null && parts.group(2) == null && parts.group(3) == null) {
                to = from;
            } else if (this == WEEKDAY && from > 0 && to == 0) {
                to = high;
            }
            int last = to;
            return from < low || last > high || step == 0
                    ? List.of()
                    : IntStream.iterate(from, n -> n <= last, n -> n + step)
                            .boxed()
                            .toList();
        }

        /** Returns -1 for an unknown name. */
        private int number(String word) {
            if (Character.isDigit(word.charAt(0))) {
                return Integer.parseInt(word);
            }
            List<String> known = List.of(names.split(" ", -1));
            return IntStream.range(0, known.size())
                    .filter(place -> word.length() >= 3 && known.get(place).startsWith(word))
                    .map(place -> low + place)
                    .findFirst()
                    .orElse(-1);
        }
    }

    private JobSchedules() {}

    static boolean isAccepted(String schedule) {
        if (schedule.length() > LONGEST) {
            return false;
        }
        String written =
                SPACE.matcher(schedule.toLowerCase(Locale.ROOT)).replaceAll(" ").trim();
        Matcher seconds = SECONDS.matcher(written);
        if (seconds.matches()) {
            int count = Integer.parseInt(seconds.group(1));
            return count >= 1 && count <= 59;
        }
        String[] fields = written.split(" ", -1);
        return NAME.matcher(written).matches() || (fields.length == 5 && isEverDue(fields));
    }

    private static boolean isEverDue(String[] fields) {
        Set<Integer> days = Field.DAY.valuesOf(fields[2]);
        Set<Integer> months = Field.MONTH.valuesOf(fields[3]);
        boolean eitherDay = !fields[2].startsWith("*") && !fields[4].startsWith("*");
        return !Field.MINUTE.valuesOf(fields[0]).isEmpty()
                && !Field.HOUR.valuesOf(fields[1]).isEmpty()
                && !Field.WEEKDAY.valuesOf(fields[4]).isEmpty()
                && months.stream()
                        .anyMatch(month -> days.stream()
                                .anyMatch(day -> eitherDay
                                        || day == LAST_DAY
                                        || day <= Month.of(month).maxLength()));
    }
}
