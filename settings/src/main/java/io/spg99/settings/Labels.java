package io.spg99.settings;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The labels of a database, or those that a filter asks for. Their text, such as {@code plan=pro,ring=canary}, is
 * stored. No name or value has a character that separates pairs, or that a spreadsheet would run.
 */
public record Labels(SortedMap<String, String> pairs) {

    public static final int MOST = 16;

    /** The form of a name and of a value, as a regular expression. */
    public static final String WORD = "[A-Za-z0-9][A-Za-z0-9_.:/@-]{0,62}";

    private static final Pattern WORD_PATTERN = Pattern.compile(WORD);
    private static final String WORD_RULE = "use 1 to 63 of A-Z a-z 0-9 _ . : / @ -, and begin with a letter or digit";

    static final String NONE_TEXT = "none";

    public static final Labels NONE = new Labels(new TreeMap<>());

    /** Its message names the cause, and can follow a colon. */
    public static final class Invalid extends IllegalArgumentException {
        private static final long serialVersionUID = 1;

        Invalid(String message) {
            super(message);
        }

        public String reason() {
            return String.valueOf(getMessage());
        }
    }

    /** @throws Invalid if a name or a value breaks the rule, or if there are too many */
    public Labels {
        pairs.forEach(Labels::check);
        if (pairs.size() > MOST) {
            throw new Invalid("a database can have %d labels, and these would be %d".formatted(MOST, pairs.size()));
        }
        pairs = Collections.unmodifiableSortedMap(new TreeMap<>(pairs));
    }

    /** Returns the labels among a database's stored settings. */
    public static Labels in(Map<String, String> more) {
        return parse(DatabaseSetting.LABELS.valueIn(more));
    }

    /**
     * Reads pairs with commas or line ends between them, or {@code none}.
     *
     * @throws Invalid also for a blank text, which may be an unset variable
     */
    public static Labels parse(String text) {
        return text.strip().equalsIgnoreCase(NONE_TEXT) ? NONE : parsePairs(text);
    }

    /** The same without {@code none}, which as a filter would select every database. */
    public static Labels parsePairs(String text) {
        SortedMap<String, String> pairs = new TreeMap<>();
        for (String item : text.split("[,\n]", -1)) {
            String[] parts = item.split("=", 2);
            if (parts.length < 2) {
                throw new Invalid("%s is not a label: write NAME=VALUE, as in plan=pro".formatted(quoted(item)));
            }
            String name = parts[0].strip();
            String value = parts[1].strip();
            check(name, value);
            String earlier = pairs.put(name, value);
            if (earlier != null && !earlier.equals(value)) {
                throw new Invalid(
                        "a label has one value, but %s is given as %s and %s".formatted(name, earlier, value));
            }
        }
        return new Labels(pairs);
    }

    /** @throws Invalid if no label can have this name */
    public static void checkName(String name) {
        if (!WORD_PATTERN.matcher(name).matches()) {
            throw new Invalid("%s cannot be the name of a label: %s".formatted(quoted(name), WORD_RULE));
        }
    }

    static void check(String name, String value) {
        checkName(name);
        if (value.isEmpty()) {
            throw new Invalid("the label %s has no value".formatted(name));
        }
        if (!WORD_PATTERN.matcher(value).matches()) {
            throw new Invalid("%s cannot be the value of the label %s: %s".formatted(quoted(value), name, WORD_RULE));
        }
    }

    private static String quoted(String text) {
        String shown = text.length() > 70 ? text.substring(0, 70) + "…" : text;
        return "'" + shown.replaceAll("[\\p{Cc}\\p{Cs}]", "?") + "'";
    }

    public boolean isEmpty() {
        return pairs.isEmpty();
    }

    public boolean includes(Labels wanted) {
        return pairs.entrySet().containsAll(wanted.pairs.entrySet());
    }

    /** Returns each label as {@code name=value}. */
    public List<String> items() {
        return pairs.entrySet().stream()
                .map(pair -> pair.getKey() + "=" + pair.getValue())
                .toList();
    }

    public String text() {
        return isEmpty() ? NONE_TEXT : String.join(",", items());
    }

    /** The type of the setting. A request names all labels, or a {@link #change} of some. */
    public record Type() implements ValueType {

        /** No text of labels begins with this. */
        private static final String CHANGE = "+";

        /**
         * Returns the text of a request that keeps the labels that it does not name.
         *
         * @param values an empty one removes its label
         * @throws Invalid if a name or a value breaks the rule
         */
        public static String change(Map<String, Optional<String>> values) {
            values.forEach((name, value) -> value.ifPresentOrElse(text -> check(name, text), () -> checkName(name)));
            List<String> items = values.entrySet().stream()
                    .map(pair -> pair.getKey() + "=" + pair.getValue().orElse(""))
                    .toList();
            return CHANGE + String.join(",", items);
        }

        /** @throws Invalid if the database would have too many labels */
        public static String after(String before, String requested) {
            if (!requested.startsWith(CHANGE)) {
                return requested;
            }
            SortedMap<String, String> pairs = new TreeMap<>(Labels.parse(before).pairs());
            for (String item : requested.substring(CHANGE.length()).split(",", -1)) {
                String[] parts = item.split("=", 2);
                if (parts.length == 2) {
                    pairs.compute(parts[0], (_, _) -> parts[1].isEmpty() ? null : parts[1]);
                }
            }
            return new Labels(pairs).text();
        }

        @Override
        public String placeholder() {
            return "NAME=VALUE";
        }

        @Override
        public String rule() {
            return "up to %d pairs such as plan=pro,ring=canary, or none".formatted(MOST);
        }

        @Override
        public String rule(String text) {
            try {
                Labels.parse(text);
                return rule();
            } catch (Invalid e) {
                return rule() + " (" + e.reason() + ")";
            }
        }

        @Override
        public Optional<String> parse(String text) {
            try {
                return Optional.of(Labels.parse(text).text());
            } catch (Invalid e) {
                return Optional.empty();
            }
        }

        @Override
        public Optional<String> join(List<String> items) {
            return Optional.of(items.isEmpty() ? NONE_TEXT : String.join(",", items));
        }

        @Override
        public Optional<Map<String, String>> json(String value) {
            return Optional.of(Labels.parse(value).pairs());
        }
    }
}
