package io.spg99.client.transfer.file;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.dump.DumpStatement;
import io.spg99.pgwire.SqlSplitter.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds the objects that a dump needs and that its load will not create: the tables of its rows, and what its
 * definitions name in a schema from which something is left out.
 *
 * <p>A dump does not list the members of an extension. So an object is certainly missing only if no extension that
 * stays can have it.
 */
final class MissingObjects {

    /** These extensions create a schema that their CREATE EXTENSION does not name. */
    static final Map<String, String> OWN_SCHEMAS = Map.of("pg_cron", "cron", "pg_net", "net");

    /** A string or a comment, which is skipped, or a name with an optional second part and parenthesis. */
    private static final Pattern WORD =
            Pattern.compile("'[^']*+'|--.*|(?i:(SEQUENCE\\s+NAME|multirange_type_name\\s*=)\\s*)?" + SchemaUse.NAME
                    + "(?:\\." + SchemaUse.NAME + "(\\s*+\\()?)?");

    private static final int DEFINES = 1;
    private static final int FIRST = 2;
    private static final int SECOND = 3;
    private static final int CALL = 4;

    /** @param schema empty if the statement names none */
    private record Name(String schema, String name) {
        @Override
        public String toString() {
            return schema.isEmpty() ? name : schema + "." + name;
        }
    }

    /** The rows of a table have that table as their user. */
    private record Need(Name user, Name object, boolean rows) {
        String text() {
            return rows ? "the rows of " + object + " have no table" : user + " needs " + object;
        }
    }

    private final Set<String> reducedSchemas;
    private final Map<String, String> schemaOfExtension = new HashMap<>();
    private final Set<Name> created = new HashSet<>();
    private final Set<Need> needs = new LinkedHashSet<>();
    private boolean renames;

    MissingObjects(Collection<String> excludedSchemas) {
        this.reducedSchemas = new HashSet<>(excludedSchemas);
    }

    /** Takes a statement that the load does not run. */
    void addLeftOut(DumpStatement statement) {
        if (statement.startsWith("CREATE EXTENSION") && !StatementTreatment.definesPlpgsql(statement)) {
            reducedSchemas.add(schemaOf(statement));
        }
    }

    /** Takes a statement that the load runs. */
    void add(DumpStatement statement) {
        if (statement.startsWith("CREATE EXTENSION")) {
            schemaOfExtension.put(StatementTreatment.extension(statement).orElseThrow(), schemaOf(statement));
        } else if (statement.isCopyFromStdin() || statement.startsWith("INSERT INTO")) {
            qualified(statement, statement.startsWith("COPY") ? 1 : 2)
                    .ifPresent(table -> needs.add(new Need(table, table, true)));
        } else if (statement.startsWith("CREATE")) {
            addCreated(statement);
            addMentions(statement);
        } else if (statement.startsWith("ALTER")) {
            renames |= statement.contains("RENAME TO") || statement.contains("SET SCHEMA");
            if (statement.has(1, "TABLE") && !statement.contains("OWNER TO")) {
                addMentions(statement);
            }
        }
    }

    private static String schemaOf(DumpStatement extension) {
        int schema = extension.indexOf("SCHEMA");
        return OWN_SCHEMAS.getOrDefault(
                StatementTreatment.extension(extension).orElseThrow(),
                schema < 0 ? "public" : extension.value(schema + 1));
    }

    private static Optional<Name> qualified(DumpStatement statement, int index) {
        return statement.has(index + 1, ".")
                ? Optional.of(new Name(statement.value(index), statement.value(index + 2)))
                : Optional.empty();
    }

    /** The keywords before the name count as names without a schema too, which hides no realistic object. */
    private void addCreated(DumpStatement statement) {
        for (int i = 1; statement.is(i, Kind.WORD) || statement.is(i, Kind.QUOTED_NAME); i++) {
            Optional<Name> name = qualified(statement, i);
            if (name.isPresent() || Stream.of("AS", "ON").anyMatch(statement.written(i)::equalsIgnoreCase)) {
                name.ifPresent(created::add);
                return;
            }
            created.add(new Name("", statement.value(i)));
        }
    }

    private void addMentions(DumpStatement statement) {
        if (reducedSchemas.isEmpty()) {
            return;
        }
        List<MatchResult> words = WORD.matcher(withoutStrings(statement))
                .results()
                .filter(word -> word.group(FIRST) != null)
                .toList();
        // In "audit.id", the first part is a table or an alias if the statement has one of that name.
        Set<String> aliases = new HashSet<>();
        words.forEach(word -> aliases.add(SchemaUse.unquoted(word.group(word.group(SECOND) == null ? FIRST : SECOND))));
        Name user = IntStream.range(0, statement.tokens().size())
                .mapToObj(index -> qualified(statement, index))
                .flatMap(Optional::stream)
                .findFirst()
                .orElseGet(() -> new Name("", "line " + statement.line()));
        for (MatchResult word : words) {
            String schema = SchemaUse.unquoted(word.group(FIRST));
            if (word.group(SECOND) == null || !reducedSchemas.contains(schema)) {
                continue;
            }
            Name object = new Name(schema, SchemaUse.unquoted(word.group(SECOND)));
            if (word.group(DEFINES) != null) {
                created.add(object);
            } else if (word.group(CALL) != null || !aliases.contains(schema)) {
                // If the statement's own object has no schema, the first qualified name is the one that it needs.
                needs.add(
                        new Need(user.equals(object) ? new Name("", "line " + statement.line()) : user, object, false));
            }
        }
    }

    /** The body of a function is a string, and is checked only when it runs. */
    private static String withoutStrings(DumpStatement statement) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < statement.tokens().size(); i++) {
            if (!statement.is(i, Kind.STRING)) {
                text.append(statement.has(i, ".") || statement.has(i - 1, ".") ? "" : " ")
                        .append(statement.written(i));
            }
        }
        return text.toString();
    }

    /** @param runsCode whether a statement runs code, which can create any object */
    List<ImportFinding> findings(boolean runsCode) {
        List<Need> certain = new ArrayList<>();
        List<Need> possible = new ArrayList<>();
        boolean onlyPlain = schemaOfExtension.keySet().stream().allMatch(SchemaUse::isPlain);
        for (Need need : needs) {
            String schema = need.object().schema();
            if (isCreated(need.object())) {
                continue;
            }
            boolean mayExist = runsCode || renames || anExtensionMayHave(need);
            if (!mayExist && (onlyPlain || reducedSchemas.contains(schema))) {
                certain.add(need);
            } else if (!mayExist || reducedSchemas.contains(schema)) {
                possible.add(need);
            }
        }
        List<ImportFinding> findings = new ArrayList<>(
                about(certain, BLOCKER, "The file needs objects that it does not create, or that are left out"));
        findings.addAll(about(
                possible,
                WARNING,
                "The check cannot tell whether an extension or code in the file creates these objects"));
        return findings;
    }

    private boolean isCreated(Name object) {
        return created.contains(object)
                || created.contains(new Name("", object.name()))
                || object.schema().startsWith("pg_");
    }

    private boolean anExtensionMayHave(Need need) {
        return schemaOfExtension.entrySet().stream()
                .anyMatch(extension -> extension.getValue().equals(need.object().schema())
                        && !(need.rows() && SchemaUse.isPlain(extension.getKey())));
    }

    private static List<ImportFinding> about(List<Need> needs, ImportFinding.Severity severity, String message) {
        List<String> schemas = needs.stream()
                .map(need -> need.user().schema())
                .filter(schema -> !schema.isEmpty() && !schema.equals("public"))
                .distinct()
                .sorted()
                .toList();
        return ImportFinding.about(
                needs.stream().map(Need::text).toList(),
                severity,
                "object",
                message,
                (severity == BLOCKER ? "Remove" : "If the load fails at one, remove") + " what needs them from the file"
                        + (schemas.isEmpty() ? "." : ", or add --exclude-schema " + String.join(",", schemas) + "."));
    }
}
