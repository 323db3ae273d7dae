package io.spg99.gateway.session;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The parameters of a session that differ from PostgreSQL's initial values. It is immutable. Names are in lower case
 * unless PostgreSQL has spelled them otherwise, and values are as {@code set_config} takes them.
 */
public final class SessionSettings {

    public static final SessionSettings NONE = new SessionSettings(Map.of());

    /** The parameters on which the meaning of a prepared text depends: its encoding, and how literals are read. */
    private static final Set<String> PARSING = Set.of(
            "client_encoding",
            "datestyle",
            "intervalstyle",
            "timezone",
            "standard_conforming_strings",
            "backslash_quote",
            "transform_null_equals",
            "xmloption",
            "lc_monetary",
            "array_nulls");

    /** Setting this parameter waits until a replica has replayed the WAL up to its value. */
    public static final String MIN_LSN = "spg99.min_lsn";

    public static final String APPLICATION_NAME = "application_name";

    private static final String ROLE = "role";

    /** The owner may set and reset these, but a role that it has switched to may not. */
    private static final Set<String> OF_THE_OWNER = Set.of("session_replication_role", "log_min_duration_statement");

    /**
     * Marks a parameter that no module has defined and that was once set. PostgreSQL then shows it as '', and not as
     * absent.
     */
    static final String EMPTIED = "\0";

    /** Setting this to a list of such parameters makes the server connection forget them. */
    private static final String FORGET = "spg99.forget";

    /**
     * One step from one session's settings to another's.
     *
     * @param name the parameter
     * @param call the function call for a SELECT
     */
    public record Change(String name, String call) {
        /** Whether this step sets the role, which decides the client's rights. Nothing else may run if it fails. */
        public boolean decidesRights() {
            return name.equals(ROLE);
        }
    }

    private final Map<String, String> values;
    private final int hash;
    private final long bytes;
    private final String parsing;

    private SessionSettings(Map<String, String> values) {
        this.values = values;
        hash = values.hashCode();
        bytes = bytes(values);
        parsing = values.entrySet().stream()
                .filter(entry -> PARSING.contains(entry.getKey()))
                .map(entry -> entry.getKey() + '=' + entry.getValue())
                .collect(Collectors.joining("\0"));
    }

    public static SessionSettings of(Map<String, String> values) {
        Map<String, String> sorted = new TreeMap<>();
        values.forEach((name, value) -> sorted.put(folded(name), value));
        return sorted.isEmpty() ? NONE : new SessionSettings(sorted);
    }

    /** Roughly the heap that these settings take. */
    public long bytes() {
        return bytes;
    }

    /** Roughly the heap that a map takes, at two bytes for each character. */
    public static long bytes(Map<String, String> values) {
        long sum = 0;
        for (Map.Entry<String, String> entry : values.entrySet()) {
            sum += SessionMemory.ENTRY_BYTES
                    + 2L * (entry.getKey().length() + entry.getValue().length());
        }
        return sum;
    }

    /** Folds a parameter's name as PostgreSQL does, which ignores the case of ASCII letters only. */
    static String folded(String name) {
        StringBuilder folded = new StringBuilder(name);
        for (int i = 0; i < folded.length(); i++) {
            char c = folded.charAt(i);
            if (c >= 'A' && c <= 'Z') {
                folded.setCharAt(i, (char) (c | 0x20));
            }
        }
        return folded.toString();
    }

    /** Returns the statement that sets {@link #MIN_LSN}. A SELECT would wait with a snapshot, which can block replay. */
    String minLsnStatement() {
        String value = values.get(MIN_LSN);
        return value == null ? "RESET " + MIN_LSN : "SET " + MIN_LSN + " = " + literal(value);
    }

    public Optional<String> get(String name) {
        return Optional.ofNullable(values.get(name));
    }

    boolean has(String name) {
        return values.containsKey(name);
    }

    public SessionSettings without(String name) {
        Map<String, String> left = new TreeMap<>(values);
        left.remove(name);
        return of(left);
    }

    /**
     * Returns these settings in the server's spelling. A value that equals the one in {@code asked} is replaced by the
     * one in {@code told}, such as {@code 8MB} by {@code 8192}.
     */
    public SessionSettings spelled(SessionSettings asked, SessionSettings told) {
        Map<String, String> spelled = new TreeMap<>(values);
        spelled.replaceAll(
                (name, value) -> value.equals(asked.values.get(name)) ? told.values.getOrDefault(name, value) : value);
        return of(spelled);
    }

    /** Returns these settings, with those of the base added where these have none. */
    public SessionSettings over(SessionSettings base) {
        if (base.values.isEmpty()) {
            return this;
        }
        Map<String, String> merged = new TreeMap<>(base.values);
        merged.putAll(values);
        return new SessionSettings(merged);
    }

    /** Returns a key of the settings that affect parsing. Equal texts with equal keys have the same meaning. */
    public String parsing() {
        return parsing;
    }

    /**
     * Returns the calls that turn these settings into the wanted ones. The role is reset first and set last, because it
     * may lack the right for the other calls.
     */
    public List<Change> changesTo(SessionSettings wanted) {
        if (equals(wanted)) {
            return List.of();
        }
        List<Change> changes = new ArrayList<>();
        String role = wanted.values.get(ROLE);
        boolean roleChanges = !java.util.Objects.equals(values.get(ROLE), role);
        boolean asOwner = OF_THE_OWNER.stream()
                .anyMatch(name -> !java.util.Objects.equals(values.get(name), wanted.values.get(name)));
        if (asOwner) {
            // A reset would not do, because the default may be another role, too.
            changes.add(change(ROLE, literal("none")));
        } else if (roleChanges && values.containsKey(ROLE)) {
            changes.add(change(ROLE, "NULL"));
        }
        List<String> forgotten = new ArrayList<>();
        values.forEach((name, value) -> {
            if (!wanted.values.containsKey(name) && !name.equals(ROLE)) {
                if (!value.equals(EMPTIED)) {
                    changes.add(change(name, "NULL"));
                }
                if (name.indexOf('.') > 0) {
                    forgotten.add(name);
                }
            }
        });
        if (!forgotten.isEmpty()) {
            changes.add(change(FORGET, literal(String.join(",", forgotten))));
        }
        wanted.values.forEach((name, value) -> {
            if (!name.equals(ROLE) && !value.equals(values.get(name))) {
                changes.add(value.equals(EMPTIED) ? emptied(name) : change(name, literal(value)));
            }
        });
        if (asOwner || (roleChanges && role != null)) {
            changes.add(change(ROLE, role == null ? "NULL" : literal(role)));
        }
        return changes;
    }

    /** The parameter reads as '' again when the transaction has ended. */
    private Change emptied(String name) {
        return values.containsKey(name)
                ? change(name, "NULL")
                : new Change(name, "pg_catalog.set_config(" + literal(name) + ", '', true)");
    }

    /** Returns the change that gives a parameter its value in these settings, whatever the server has now. */
    public Change restored(String name) {
        String value = values.get(name);
        return change(name, value == null ? "NULL" : literal(value));
    }

    private static Change change(String name, String value) {
        return new Change(name, call(name, value));
    }

    private static String call(String name, String value) {
        return "pg_catalog.set_config(" + literal(name) + ", " + value + ", false)";
    }

    /** Quotes a value in ASCII only, so that it means the same in every client encoding and with every setting. */
    static String literal(String value) {
        StringBuilder out = new StringBuilder(value.length() + 8).append("E'");
        value.codePoints().forEach(c -> {
            if (c == '\'' || c == '\\') {
                out.append('\\').append((char) c);
            } else if (c >= ' ' && c < 0x7f) {
                out.append((char) c);
            } else {
                out.append("\\U").append(HexFormat.of().withUpperCase().toHexDigits(c));
            }
        });
        return out.append('\'').toString();
    }

    @Override
    public boolean equals(Object other) {
        return this == other
                || (other instanceof SessionSettings settings
                        && hash == settings.hash
                        && values.equals(settings.values));
    }

    @Override
    public int hashCode() {
        return hash;
    }

    @Override
    public String toString() {
        return values.keySet().toString();
    }
}
