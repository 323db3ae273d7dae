package io.spg99.settings;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The libraries that a database preloads. The canonical text is sorted, so equal sets have equal texts. */
public record LibraryNames() implements ValueType {

    public static final String NONE = "none";

    /** The path of the operator's list, from which a database chooses. */
    public static final String ALLOWED = "spg99.compute.preload-libraries";

    private static final int MOST = 16;

    /** Guides tell people to preload these, but they work here without that. The real pg_cron must never be loaded. */
    private static final Set<String> NEEDLESS =
            Set.of("pg_cron", "pg_stat_statements", "hypopg", "pg_repack", "wal2json");

    public static List<String> names(String value) {
        return value.equals(NONE) ? List.of() : List.of(value.split(", "));
    }

    /** Returns why a database cannot have this library, or empty if it can. */
    public static Optional<String> obstacle(String name, List<String> allowed) {
        if (name.equals("pg_partman_bgw")) {
            return Optional.of("pg_partman_bgw cannot run in a database that sleeps: leave it out, and schedule"
                    + " run_maintenance_proc with pg_cron");
        }
        return allowed.contains(name)
                ? Optional.empty()
                : Optional.of("the library %s is not in the operator's list %s, which has: %s"
                        .formatted(name, ALLOWED, format(allowed)));
    }

    private static String format(List<String> names) {
        return names.isEmpty() ? NONE : String.join(", ", names);
    }

    @Override
    public String placeholder() {
        return "LIST";
    }

    @Override
    public String rule() {
        return "none, or up to %d names of libraries without paths, such as auto_explain, pgaudit".formatted(MOST);
    }

    /** Also takes the value of {@code shared_preload_libraries} as a postgresql.conf has it. */
    @Override
    public Optional<String> parse(String text) {
        List<String> given = Stream.of(text.toLowerCase(Locale.ROOT).split("[,'\"\\s]+"))
                .filter(word -> !word.isEmpty())
                .map(word -> word.replaceAll("^\\$libdir/|\\.so$", ""))
                .distinct()
                .sorted()
                .toList();
        if (given.equals(List.of(NONE))) {
            return Optional.of(NONE);
        }
        // An unset variable in a script must not turn an audit off.
        boolean valid = !given.isEmpty()
                && given.size() <= MOST
                && given.stream().allMatch(name -> name.matches("[a-z0-9_][a-z0-9_-]{0,62}") && !name.equals(NONE));
        return valid
                ? Optional.of(format(
                        given.stream().filter(name -> !NEEDLESS.contains(name)).toList()))
                : Optional.empty();
    }

    @Override
    public Optional<String> join(List<String> items) {
        return Optional.of(format(items));
    }

    @Override
    public Optional<List<String>> json(String value) {
        return Optional.of(names(value));
    }
}
