package io.spg99.control.diff;

import io.spg99.postgres.PostgresMajor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The SQL of each object in a dump, without what differs between two dumps of the same schema.
 *
 * @param major the version of the dumped server
 */
public record SchemaDump(SortedMap<Key, String> objects, PostgresMajor major) {

    private static final Pattern SERVER = Pattern.compile("\n-- Dumped from database version (\\d+)");

    /** A literal or a quoted name is matched as a whole, so that the same words inside it stay. */
    private static final Pattern NOT_NULL_NAME =
            Pattern.compile("('[^']*+'|\"[^\"]*+\")|CONSTRAINT (?:\\w++|(?:\"[^\"]*+\")++) (?=NOT NULL)");

    private static final Pattern HEADER = Pattern.compile(
            "\n--\n-- Name: ([^\n]*); Type: ([A-Z ]{1,40}); Schema: ([^\n]{1,63}); Owner: [^\n]{0,63}\n--\n");
    private static final String FOOTER = "\n--\n-- PostgreSQL database dump complete";

    /** pg_dump names these by a phrase, such as "COLUMN orders.note". */
    private static final Set<String> NAMED_BY_PHRASE = Set.of("ACL", "DEFAULT ACL", "COMMENT", "SECURITY LABEL");

    /** @param type as pg_dump calls it, such as TABLE or FK CONSTRAINT */
    public record Key(String type, String name) {

        /** The constraints, defaults and triggers of a table follow it, because their names begin with its name. */
        static final Comparator<Key> ORDER = Comparator.comparing((Key key) -> NAMED_BY_PHRASE.contains(key.type()))
                .thenComparing(Key::name)
                .thenComparing(Key::type);
    }

    /** Returns the SQL of an object without what the other dump's version cannot have, or the empty string. */
    String comparable(Key key, SchemaDump other) {
        String sql = objects.getOrDefault(key, "");
        return major.namesNotNull() && !other.major.namesNotNull() && key.type().endsWith("TABLE")
                ? NOT_NULL_NAME.matcher(sql).replaceAll("$1")
                : sql;
    }

    /** @param owner the database's owner; only other owners of objects are shown */
    static SchemaDump parse(String dump, String owner) {
        int footer = dump.lastIndexOf(FOOTER);
        int end = footer < 0 ? dump.length() : footer;
        // Some objects have the same type and name, such as the default privileges of two roles.
        Map<Key, List<String>> parts = new HashMap<>();
        Matcher header = HEADER.matcher(dump).region(0, end);
        boolean found = header.find();
        while (found) {
            Key key = key(header.group(2), header.group(3), header.group(1));
            int start = header.end();
            found = header.find();
            String sql = dump.substring(start, found ? header.start() : end).strip();
            parts.computeIfAbsent(key, first -> new ArrayList<>()).add(clean(key, sql, owner));
        }
        SortedMap<Key, String> objects = new TreeMap<>(Key.ORDER);
        parts.forEach((key, texts) -> objects.put(key, texts.stream().sorted().collect(Collectors.joining("\n"))));
        Matcher server = SERVER.matcher(dump);
        return new SchemaDump(
                objects,
                PostgresMajor.ofVersion(server.find() ? server.group(1) : "").orElse(PostgresMajor.BUNDLED));
    }

    private static Key key(String type, String schema, String name) {
        if (schema.equals("-")) {
            return new Key(type, name.replaceFirst("^USER MAPPING ", ""));
        }
        return new Key(type, NAMED_BY_PHRASE.contains(type) ? name + " in " + schema : schema + "." + name);
    }

    private static String clean(Key key, String sql, String owner) {
        if (key.type().equals("USER MAPPING")) {
            // The options have the password for another server.
            return sql.replaceFirst("(?s) OPTIONS \\(.*", ";");
        }
        if (key.type().endsWith("ACL") && !sql.contains("SET SESSION AUTHORIZATION")) {
            // pg_dump lists privileges in the order in which they were granted.
            return sql.lines()
                    .sorted(Comparator.comparing((String line) -> !line.contains("REVOKE "))
                            .thenComparing(Comparator.naturalOrder()))
                    .collect(Collectors.joining("\n"));
        }
        int last = sql.lastIndexOf("\nALTER ");
        return last >= 0 && sql.endsWith(" OWNER TO " + owner + ";")
                ? sql.substring(0, last).strip()
                : sql;
    }
}
