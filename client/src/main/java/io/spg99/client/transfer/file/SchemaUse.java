package io.spg99.client.transfer.file;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.dump.DumpStatement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the schemas that a dump needs and does not create, such as those of Supabase's services. */
final class SchemaUse {

    private static final Set<String> ALWAYS_THERE = Set.of("public", "information_schema", "spg99");
    static final String NAME = "(\"(?:[^\"]|\"\")++\"|[\\p{L}_][\\p{L}\\w$]*+)";

    /** A string, which is skipped, or a schema before a name that cannot be a column: a call, or a table. */
    private static final Pattern USE = Pattern.compile("'[^']*+'|--.*|(?i:\\bREFERENCES\\s+)" + NAME
            + "\\.|(?<![\\w.\"])" + NAME + "\\." + NAME + "\\s*+\\(|\"[^\"]*+\"");

    private final Set<String> created = new HashSet<>();
    private final Set<String> used = new TreeSet<>();
    private final Set<String> ofExtensions = new TreeSet<>();

    /** Whether a statement runs code, which can create any schema. */
    private boolean runsCode;

    void add(DumpStatement statement) {
        StatementTreatment.extension(statement)
                .map(MissingObjects.OWN_SCHEMAS::get)
                .ifPresent(created::add);
        if (statement.startsWith("CREATE SCHEMA")) {
            int name = statement.has(2, "IF NOT EXISTS") ? 5 : 2;
            created.add(statement.value(statement.has(name, "AUTHORIZATION") ? name + 1 : name));
        } else if (statement.startsWith("ALTER SCHEMA") && statement.has(3, "RENAME TO")) {
            created.add(statement.value(5));
        } else if (statement.startsWith("CREATE EXTENSION") && statement.contains("SCHEMA")) {
            ofExtensions.add(statement.value(statement.indexOf("SCHEMA") + 1));
        } else if (isDefinition(statement)) {
            USE.matcher(statement.text())
                    .results()
                    .flatMap(found -> Stream.of(found.group(1), found.group(2)))
                    .filter(Objects::nonNull)
                    .map(SchemaUse::unquoted)
                    .forEach(used::add);
            int on = statement.indexOf("ON");
            if (statement.contains("TRIGGER") || statement.has(1, "POLICY")) {
                Optional.of(statement.value(on + 1))
                        .filter(name -> statement.has(on + 2, "."))
                        .ifPresent(used::add);
            }
        }
        runsCode |= statement.startsWith("DO")
                || statement.startsWith("CALL")
                || (statement.startsWith("SELECT") && !statement.has(1, "pg_catalog ."));
    }

    /** Returns what a match of {@link #NAME} stands for. */
    static String unquoted(String name) {
        return name.startsWith("\"")
                ? name.substring(1, name.length() - 1).replace("\"\"", "\"")
                : name.toLowerCase(Locale.ROOT);
    }

    /** Whether this extension is known to create neither a schema nor a table. */
    static boolean isPlain(String extension) {
        return TargetFacts.CONTRIB.contains(extension) || extension.matches("plpgsql|vector");
    }

    boolean runsCode() {
        return runsCode;
    }

    /** The body of a function is checked only when it runs. */
    private static boolean isDefinition(DumpStatement statement) {
        int kind = statement.has(1, "OR REPLACE") ? 3 : 1;
        return (statement.startsWith("CREATE") || statement.startsWith("ALTER TABLE"))
                && !statement.has(kind, "FUNCTION")
                && !statement.has(kind, "PROCEDURE");
    }

    private boolean isMissing(String schema) {
        return !created.contains(schema) && !ALWAYS_THERE.contains(schema) && !schema.startsWith("pg_");
    }

    /** Returns the schemas into which the dump puts extensions, and which it does not create. */
    Set<String> ofExtensionsOnly() {
        return ofExtensions.stream().filter(this::isMissing).collect(Collectors.toCollection(TreeSet::new));
    }

    /** @param extensions those that the dump creates; one outside PostgreSQL's own can bring a schema */
    List<ImportFinding> findings(List<String> extensions) {
        boolean certain = !runsCode && extensions.stream().allMatch(SchemaUse::isPlain);
        List<ImportFinding> findings = new ArrayList<>(ImportFinding.about(
                used.stream()
                        .filter(name -> isMissing(name) && !ofExtensions.contains(name))
                        .toList(),
                certain ? BLOCKER : WARNING,
                "schema",
                "The file uses these schemas, but does not create them, or they are excluded",
                "Make a dump that includes them. With Supabase's command, add --schema public,auth."));
        findings.addAll(ImportFinding.about(
                ofExtensionsOnly(), NOTE, "schema", "These schemas are created for the file's extensions", ""));
        return findings;
    }
}
