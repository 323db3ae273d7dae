package io.spg99.client.transfer;

import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * Something about a source that will not carry over as it is.
 *
 * @param kind one word, such as extension, role, collation, encoding, tablespace or unlogged
 * @param message a sentence that says what was found, and what happens to it
 * @param advice a sentence that says what to do; empty if there is nothing to do
 */
public record Finding(Severity severity, String kind, String message, String advice) {

    private static final int NAMES_SHOWN = 10;

    public enum Severity {
        /** The import would fail, so it does not begin. */
        BLOCKER,
        /** The import works, but the application may notice a difference. */
        WARNING,
        NOTE;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns one finding whose message ends with the names, or none if there are no names. */
    public static List<Finding> about(
            Collection<String> names, Severity severity, String kind, String message, String advice) {
        return names.isEmpty()
                ? List.of()
                : List.of(new Finding(severity, kind, message + ": " + some(names) + ".", advice));
    }

    public static String some(Collection<String> names) {
        String first = String.join(", ", names.stream().limit(NAMES_SHOWN).toList());
        return names.size() <= NAMES_SHOWN ? first : "%s and %d more".formatted(first, names.size() - NAMES_SHOWN);
    }

    public boolean blocks() {
        return severity == Severity.BLOCKER;
    }

    public String line() {
        return "%s (%s): %s %s"
                .formatted(severity.word(), kind, message, advice)
                .strip();
    }
}
