package io.spg99.settings;

import io.spg99.base.time.Durations;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The values that a setting can have. Code passes a value around as its canonical text, such as {@code 1h30m} or
 * {@code none}, so it can compare, store and show the value without knowing the type.
 */
public interface ValueType {

    String NEVER = "never";

    /** Stands for the value in a help page. */
    String placeholder();

    /** Follows "must be" in an error message. */
    String rule();

    /** Follows "must be" in the message about {@code text}. It adds the cause if the rule alone does not show it. */
    default String rule(String text) {
        return rule();
    }

    /** Returns the canonical form of a text that has no space around it, or empty if the text breaks the rule. */
    Optional<String> parse(String text);

    /** Returns the text that a list in a file or a request stands for, or empty if the type takes no list. */
    default Optional<String> join(List<String> items) {
        return Optional.empty();
    }

    /** Returns the string, boolean, number, list or map that the API shows for a value. Empty is JSON's null. */
    default Optional<?> json(String value) {
        return Optional.of(value);
    }

    /**
     * Returns the value that {@code null} stands for in a request. Without one, {@code null} changes nothing, because
     * many programs write it for each field that they do not set.
     */
    default Optional<String> nullValue() {
        return Optional.empty();
    }

    /** A type without an order counts each change as lower, so that no change passes a guard unchecked. */
    default boolean isLower(String value, String other) {
        return !value.equals(other);
    }

    record Flag() implements ValueType {
        @Override
        public String placeholder() {
            return "on|off";
        }

        @Override
        public String rule() {
            return "on or off";
        }

        @Override
        public Optional<String> parse(String text) {
            return switch (text.toLowerCase(Locale.ROOT)) {
                case "true", "yes", "on" -> Optional.of("true");
                case "false", "no", "off" -> Optional.of("false");
                default -> Optional.empty();
            };
        }

        @Override
        public Optional<Boolean> json(String value) {
            return Optional.of(Boolean.valueOf(value));
        }

        @Override
        public boolean isLower(String value, String other) {
            return value.equals("false") && other.equals("true");
        }
    }

    record Choice(String placeholder, List<String> words) implements ValueType {
        public static final Choice PROFILE = new Choice("PROFILE", List.of("L1", "L2", "L3", "L4", "L5"));

        Choice(List<String> words) {
            this(String.join("|", words), words);
        }

        @Override
        public String rule() {
            return "one of " + String.join(", ", words);
        }

        @Override
        public Optional<String> parse(String text) {
            return words.stream().filter(text::equalsIgnoreCase).findFirst();
        }
    }

    record Count(int most) implements ValueType {
        @Override
        public String placeholder() {
            return "N";
        }

        @Override
        public String rule() {
            return "a whole number from 0 to " + most;
        }

        @Override
        public Optional<String> parse(String text) {
            return text.matches("\\d{1,9}")
                    ? json(text).filter(count -> count <= most).map(String::valueOf)
                    : Optional.empty();
        }

        @Override
        public Optional<Integer> json(String value) {
            return Optional.of(Integer.valueOf(value));
        }
    }

    record Timeout() implements ValueType {
        public static final Duration MIN = Duration.ofSeconds(1);
        public static final Duration MAX = Duration.ofDays(365);

        @Override
        public String placeholder() {
            return "TIME";
        }

        @Override
        public String rule() {
            return "never, a duration like 30s, 5m or 1h30m, or a number of seconds, from 1 second to 365 days";
        }

        @Override
        public Optional<String> parse(String text) {
            return text.equalsIgnoreCase(NEVER)
                    ? Optional.of(NEVER)
                    : Durations.parse(text)
                            .filter(time -> time.compareTo(MIN) >= 0 && time.compareTo(MAX) <= 0)
                            .map(Durations::format);
        }
    }

    /** How long data is kept. A number needs a unit, because 7 read as seconds would delete a week of history. */
    record Period() implements ValueType {
        public static final Duration MAX = Duration.ofDays(35);

        public static String format(Duration time) {
            if (time.isZero()) {
                return "0";
            }
            return time.equals(Duration.ofDays(time.toDays())) ? time.toDays() + "d" : Durations.format(time);
        }

        @Override
        public String placeholder() {
            return "TIME";
        }

        @Override
        public String rule() {
            return "0, or a duration with a unit such as 12h or 7d, of at most 35 days";
        }

        @Override
        public String rule(String text) {
            return rule()
                    + Durations.ambiguity(text).map(advice -> "; " + advice).orElse("");
        }

        @Override
        public Optional<String> parse(String text) {
            return Durations.parseWithUnit(text.equals("0") ? "0s" : text)
                    .filter(time -> Durations.ambiguity(text).isEmpty())
                    .filter(time -> time.compareTo(MAX) <= 0 && time.toNanosPart() == 0)
                    .map(Period::format);
        }

        @Override
        public boolean isLower(String value, String other) {
            return Durations.parse(value)
                            .orElseThrow()
                            .compareTo(Durations.parse(other).orElseThrow())
                    < 0;
        }
    }

    /** The API and the command line also read forms such as "2d", each with its own clock and time zone. */
    record Expiry() implements ValueType {
        public static Optional<Instant> time(String value) {
            return value.equalsIgnoreCase(NEVER) ? Optional.empty() : Optional.of(Instant.parse(value));
        }

        @Override
        public String placeholder() {
            return "TIME";
        }

        @Override
        public String rule() {
            return "never, or a future date with time and zone, such as 2099-12-31T09:00:00Z";
        }

        @Override
        public String rule(String text) {
            return rule()
                    + Durations.ambiguity(text).map(advice -> "; " + advice).orElse("");
        }

        @Override
        public Optional<String> parse(String text) {
            try {
                Optional<Instant> time = time(text);
                return time.isEmpty()
                        ? Optional.of(NEVER)
                        : time.filter(Instant.now()::isBefore).map(Instant::toString);
            } catch (DateTimeParseException e) {
                return Optional.empty();
            }
        }

        @Override
        public Optional<String> nullValue() {
            return Optional.of(NEVER);
        }

        @Override
        public Optional<String> json(String value) {
            return time(value).map(Instant::toString);
        }

        @Override
        public boolean isLower(String value, String other) {
            return time(value).orElse(Instant.MAX).isBefore(time(other).orElse(Instant.MAX));
        }
    }

    /** Only the server checks the single ranges, because it has the Gateway's parser. */
    record Addresses() implements ValueType {
        public static final String ANY = "any";

        public static String format(List<String> ranges) {
            return ranges.isEmpty() ? ANY : String.join(", ", ranges);
        }

        public static List<String> ranges(String value) {
            return value.equals(ANY) ? List.of() : List.of(value.split("[,\\s]+"));
        }

        @Override
        public String placeholder() {
            return "LIST";
        }

        @Override
        public String rule() {
            return "a list of IP addresses or CIDR ranges, or any";
        }

        @Override
        public Optional<String> parse(String text) {
            // An unset variable in a script must not open the database to everyone.
            return text.matches("[,\\s]*") ? Optional.empty() : Optional.of(format(ranges(text)));
        }

        @Override
        public Optional<String> join(List<String> items) {
            return Optional.of(format(items));
        }

        @Override
        public Optional<String> nullValue() {
            return Optional.of(ANY);
        }

        @Override
        public Optional<List<String>> json(String value) {
            return Optional.of(ranges(value));
        }
    }
}
