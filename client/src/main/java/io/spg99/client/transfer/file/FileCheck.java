package io.spg99.client.transfer.file;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;

import io.spg99.client.transfer.CommonFindings;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.dump.DumpStatement;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Finds, in the statements of a dump, the objects that will not carry over as they are. */
final class FileCheck {

    private static final Pattern COLLATION = Pattern.compile("COLLATE \"?pg_catalog\"?\\.(?:\"([^\"]+)\"|(\\w+))");

    private static final Pattern WITH_OIDS = Pattern.compile("(?i)\\)\\s*WITH\\s*\\(\\s*oids\\s*=\\s*true");

    private static final List<String> ONLY_FOR_SUPERUSERS = List.of(
            "OPERATOR FAMILY",
            "OPERATOR CLASS",
            "ACCESS METHOD",
            "FOREIGN DATA WRAPPER",
            "TEXT SEARCH PARSER",
            "TEXT SEARCH TEMPLATE");

    private final Set<String> extensions = new TreeSet<>();
    private final Set<String> collations = new TreeSet<>();
    private final Set<String> tablespaces = new TreeSet<>();
    private final Set<String> unlogged = new TreeSet<>();
    private final Set<String> replication = new TreeSet<>();
    private final Set<String> needingSuperuser = new LinkedHashSet<>();
    private final Set<String> withOids = new TreeSet<>();
    private final Set<String> superusers = new TreeSet<>();
    private boolean usesCLibrary;
    private Optional<String> locale = Optional.empty();
    private Optional<String> databaseEncoding = Optional.empty();

    void add(DumpStatement statement) {
        if (statement.startsWith("SET default_tablespace")
                && !statement.value(3).isEmpty()) {
            tablespaces.add(statement.value(3));
        } else if (statement.startsWith("CREATE DATABASE")) {
            option(statement, "TABLESPACE").ifPresent(tablespaces::add);
            databaseEncoding = option(statement, "ENCODING");
            locale = Stream.of("ICU_LOCALE", "BUILTIN_LOCALE", "LC_COLLATE", "LOCALE")
                    .flatMap(name -> option(statement, name).stream())
                    .findFirst();
            usesCLibrary = option(statement, "LOCALE_PROVIDER").orElse("libc").equals("libc");
        } else if ((statement.has(1, "ROLE") || statement.has(1, "USER")) && statement.indexOf("SUPERUSER") > 2) {
            superusers.add(statement.value(2));
        } else if (statement.startsWith("CREATE") && !StatementTreatment.definesPlpgsql(statement)) {
            addObject(statement);
        }
    }

    private static Optional<String> option(DumpStatement statement, String name) {
        // The database's own name can be one of these words.
        return IntStream.range(3, statement.tokens().size())
                .filter(index -> statement.has(index, name))
                .mapToObj(index -> statement.value(statement.has(index + 1, "=") ? index + 2 : index + 1))
                .findFirst();
    }

    private void addObject(DumpStatement statement) {
        StatementTreatment.extension(statement).ifPresent(extensions::add);
        int kind = statement.has(1, "OR REPLACE") ? 3 : 1;
        if (statement.has(kind, "FUNCTION") || statement.has(kind, "PROCEDURE")) {
            if (isForSuperusers(statement)) {
                needingSuperuser.add("function " + statement.writtenName(kind + 1));
            }
            // A body is checked only when it runs.
            return;
        }
        COLLATION
                .matcher(statement.text())
                .results()
                .forEach(name -> collations.add(name.group(name.group(1) == null ? 2 : 1)));
        if (statement.has(1, "TABLE")
                && (statement.contains("WITH OIDS")
                        || WITH_OIDS.matcher(statement.text()).find())) {
            withOids.add(statement.writtenName(2));
        }
        if (statement.has(1, "UNLOGGED TABLE")) {
            unlogged.add(statement.writtenName(3));
        } else if (statement.has(1, "PUBLICATION") || statement.has(1, "SUBSCRIPTION")) {
            replication.add(statement.value(1) + " " + statement.value(2));
        } else if (statement.has(1, "CAST") && statement.contains("WITHOUT FUNCTION")) {
            needingSuperuser.add("cast " + statement.written(2));
        }
        for (String words : ONLY_FOR_SUPERUSERS) {
            if (statement.has(1, words)) {
                needingSuperuser.add(
                        words.toLowerCase(Locale.ROOT) + " " + statement.writtenName(1 + words.split(" ", -1).length));
            }
        }
    }

    /** The name of an untrusted language ends with u. */
    private static boolean isForSuperusers(DumpStatement function) {
        int language = function.indexOf("LANGUAGE");
        return (language > 0 && function.value(language + 1).matches("c|internal|pl\\w+u"))
                || (function.contains("LEAKPROOF") && !function.contains("NOT LEAKPROOF"));
    }

    /** Returns the locale of the dumped database, as the dump spells it. */
    Optional<String> locale() {
        return locale;
    }

    boolean usesCLibrary() {
        return usesCLibrary;
    }

    Set<String> extensions() {
        return Set.copyOf(extensions);
    }

    /** @param fileEncoding the file's encoding, which is also the database's unless the dump says otherwise */
    List<ImportFinding> findings(TargetFacts target, ImportOptions options, String fileEncoding) {
        List<ImportFinding> findings = new ArrayList<>(target.extensions(extensions.stream()
                .filter(name -> !options.excludedExtensions().contains(name))
                .toList()));
        findings.addAll(target.collations(collations));
        findings.addAll(ImportFinding.about(
                needingSuperuser,
                BLOCKER,
                "object",
                "Only a superuser can create these objects",
                "Make a dump without them, or leave their schema out with --exclude-schema."));
        findings.addAll(ImportFinding.about(
                withOids,
                BLOCKER,
                "object",
                "PostgreSQL can no longer create these tables WITH OIDS",
                "Remove that clause."));
        findings.addAll(ImportFinding.about(
                superusers,
                BLOCKER,
                "role",
                "The file gives SUPERUSER to these roles, and no role can have that",
                "Remove that word."));
        findings.addAll(CommonFindings.encoding(databaseEncoding.orElse(fileEncoding)));
        locale.ifPresent(name -> findings.addAll(target.sortOrder(name)));
        findings.addAll(CommonFindings.tablespaces(tablespaces));
        findings.addAll(CommonFindings.unlogged(unlogged));
        findings.addAll(CommonFindings.replication(replication));
        return findings;
    }
}
