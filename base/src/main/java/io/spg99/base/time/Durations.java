package io.spg99.base.time;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and prints durations as people type them. */
public final class Durations {

    public static final String RULE = "must be a duration such as 30s, 5m, 1h30m or 2d, or a number of seconds";

    private static final Pattern FORM = Pattern.compile("(?:(\\d{1,3}) ?(?:y|yrs?|years?) ?)?"
            + "(?:(\\d{1,4}) ?(?:mos?|mons?|months?) ?)?"
            + "(?:(\\d{1,4}) ?(?:w|weeks?) ?)?"
            + "(?:(\\d{1,5}) ?(?:d|days?) ?)?"
            + "(?:(\\d{1,6}) ?(?:h|hrs?|hours?) ?)?"
            + "(?:(\\d{1,6}) ?(?:m|mins?|minutes?) ?)?"
            + "(?:(\\d{1,9}) ?(?:s|secs?|seconds?))?");

    private static final Pattern CAPITAL_M = Pattern.compile("(?:\\+|(?i:in) +)?(\\d+) *M");

    /** The unit of each group of {@link #FORM}. A year has 365 days, and a month has 30. */
    private static final long[] SECONDS = {365 * 24 * 3600, 30 * 24 * 3600, 7 * 24 * 3600, 24 * 3600, 3600, 60, 1};

    /** A longer duration could overflow a count of nanoseconds. */
    private static final Duration LONGEST = Duration.ofDays(100_000);

    private Durations() {}

    /** Reads a number without a unit as seconds. */
    public static Optional<Duration> parse(String text) {
        String form = text.strip();
        return parseWithUnit(form.matches("\\d+") ? form + "s" : form);
    }

    public static Optional<Duration> parseWithUnit(String text) {
        String form = text.strip().toLowerCase(Locale.ROOT);
        return (form.startsWith("p") ? iso(form) : withUnits(form))
                .filter(duration -> !duration.isNegative() && duration.compareTo(LONGEST) <= 0);
    }

    /**
     * Returns a sentence if the text is like {@code 1M}, which is a month in some tools and a minute in others. A
     * retention or an expiry refuses such a text, because the wrong reading deletes data.
     */
    public static Optional<String> ambiguity(String text) {
        Matcher amount = CAPITAL_M.matcher(text.strip());
        return amount.matches()
                ? Optional.of("%1$sM can mean months or minutes, so write '%1$s month%2$s' or '%1$s minute%2$s'"
                        .formatted(amount.group(1), amount.group(1).equals("1") ? "" : "s"))
                : Optional.empty();
    }

    private static Optional<Duration> iso(String form) {
        try {
            return Optional.of(Duration.parse(form));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private static Optional<Duration> withUnits(String form) {
        Matcher parts = FORM.matcher(form);
        if (form.isEmpty() || !parts.matches()) {
            return Optional.empty();
        }
        long seconds = 0;
        for (int unit = 0; unit < SECONDS.length; unit++) {
            String digits = parts.group(unit + 1);
            seconds += digits == null ? 0 : Long.parseLong(digits) * SECONDS[unit];
        }
        return Optional.of(Duration.ofSeconds(seconds));
    }

    /** Returns hours, minutes and seconds without those that are zero, such as {@code 1h30m}. */
    public static String format(Duration duration) {
        long[] parts = {duration.toHours(), duration.toMinutesPart(), duration.toSecondsPart()};
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < parts.length; i++) {
            if (parts[i] > 0) {
                text.append(parts[i]).append("hms".charAt(i));
            }
        }
        return text.isEmpty() ? "0s" : text.toString();
    }
}
