package io.spg99.client.transfer;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/**
 * Something about a source that will not carry over as it is.
 *
 * @param kind one word, such as extension, role, collation, encoding, tablespace or unlogged
 * @param message a sentence that says what was found, and what happens to it
 * @param advice a sentence that says what to do; empty if there is nothing to do
 * @param difference what the user can accept, so that this blocker becomes a warning
 */
public record ImportFinding(
        Severity severity, String kind, String message, String advice, Optional<Difference> difference) {

    private static final int NAMES_SHOWN = 10;

    public enum Severity {
        /** The import would fail or give a wrong result, so it does not begin. */
        BLOCKER,
        /** The import works, but the application may notice a difference. */
        WARNING,
        NOTE;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public ImportFinding(Severity severity, String kind, String message, String advice) {
        this(severity, kind, message, advice, Optional.empty());
    }

    /** Returns a blocker that {@code --accept} removes. */
    public static ImportFinding of(Difference difference, String kind, String message, String advice) {
        return new ImportFinding(Severity.BLOCKER, kind, message, advice, Optional.of(difference));
    }

    /** Returns such a blocker whose message ends with the names, or none if there are no names. */
    public static List<ImportFinding> about(
            Collection<String> names, Difference difference, String kind, String message, String advice) {
        return names.isEmpty() ? List.of() : List.of(of(difference, kind, message + ": " + some(names) + ".", advice));
    }

    /** Returns a warning if the user has accepted this blocker, and otherwise adds how to do that. */
    ImportFinding judged(Set<Difference> accepted) {
        return difference
                .map(found -> accepted.contains(found)
                        ? new ImportFinding(Severity.WARNING, kind, message, advice)
                        : new ImportFinding(
                                severity,
                                kind,
                                message,
                                "%s To import it as it is, add --accept %s.".formatted(advice, found.word())))
                .orElse(this);
    }

    /** Returns one finding whose message ends with the names, or none if there are no names. */
    public static List<ImportFinding> about(
            Collection<String> names, Severity severity, String kind, String message, String advice) {
        return names.isEmpty()
                ? List.of()
                : List.of(new ImportFinding(severity, kind, message + ": " + some(names) + ".", advice));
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
