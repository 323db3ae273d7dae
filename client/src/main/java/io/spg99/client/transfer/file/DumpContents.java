package io.spg99.client.transfer.file;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.transfer.Difference;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.SourceJobs;
import io.spg99.client.transfer.SourceSettings;
import io.spg99.client.transfer.SourceSettings.Setting;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.dump.BadDump;
import io.spg99.client.transfer.dump.DumpScript;
import io.spg99.client.transfer.dump.DumpStatement;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What one pass over a dump finds. Its size depends on the number of objects, not on the number of rows. */
final class DumpContents {

    private final DumpScript script;
    private final ImportOptions options;
    private final FileCheck check = new FileCheck();
    private final FileRows rows = new FileRows();
    private final DatabaseStatements database = new DatabaseStatements();
    private final Set<String> namedRoles = new TreeSet<>();
    private final Set<String> definedRoles = new TreeSet<>();
    private final PolicyRoles policyRoles = new PolicyRoles();
    private final ForcedPolicies forcedPolicies = new ForcedPolicies();
    private final SchemaUse schemas = new SchemaUse();
    private final MoneyText money = new MoneyText();
    private final FileJobs jobs = new FileJobs();
    private final MissingObjects missing;
    private boolean hasObjects;
    private boolean hasDatabase;
    private boolean stopsPgRestore;
    private boolean setsSequences;

    /** Only a file in UTF-16 is searched for such letters. */
    private boolean hasLettersOutsideAscii;

    private long rowBytes;

    private DumpContents(DumpScript script, ImportOptions options) {
        this.script = script;
        this.options = options;
        this.missing = new MissingObjects(options.excludedSchemas());
    }

    static DumpContents read(DumpScript script, ImportOptions options) throws IOException {
        DumpContents contents = new DumpContents(script, options);
        Optional<DumpStatement> next = script.next();
        if (next.isEmpty()) {
            throw new BadDump("the file has no SQL statements");
        }
        for (; next.isPresent(); next = script.next()) {
            contents.add(next.get());
        }
        return contents;
    }

    private void add(DumpStatement statement) throws IOException {
        StatementTreatment treatment = StatementTreatment.of(statement, options);
        switch (treatment) {
            case COPY -> addCopy(statement);
            case INSERT -> rows.addInsert(statement);
            case SETTING -> database.addSetting(statement);
            case OF_DATABASE -> database.addProperty(statement);
            case RUN -> addObject(statement);
            case LEAVE_OUT -> {
                hasDatabase |= statement.startsWith("CREATE DATABASE");
                if (statement.startsWith("ALTER DATABASE") && statement.has(3, "OWNER TO")) {
                    database.setOwner(statement.value(5));
                }
            }
            case PRIVILEGE, LAST -> {}
        }
        if (treatment != StatementTreatment.LEAVE_OUT) {
            namedRoles.addAll(NamedRoles.in(statement));
            schemas.add(statement);
            missing.add(statement);
        } else {
            missing.addLeftOut(statement);
        }
        hasLettersOutsideAscii |=
                script.text().utf16() && statement.text().chars().anyMatch(letter -> letter > 127);
        check.add(statement);
        jobs.add(statement);
        stopsPgRestore |= StatementTreatment.stopsPgRestore(statement);
    }

    private void addCopy(DumpStatement statement) throws IOException {
        MoneyText.Sample sample = money.sampleOf(statement);
        FileJobs.Rows jobRows = jobs.rowsOf(statement);
        rows.addCopy(statement, script.copyRows((bytes, offset, length) -> {
            rowBytes += length;
            hasLettersOutsideAscii |= script.text().utf16()
                    && IntStream.range(offset, offset + length).anyMatch(i -> bytes[i] < 0);
            sample.write(bytes, offset, length);
            jobRows.write(bytes, offset, length);
        }));
        sample.examine();
    }

    private void addObject(DumpStatement statement) {
        rows.addOther(statement);
        money.addObject(statement);
        policyRoles.add(statement);
        forcedPolicies.add(statement);
        setsSequences |= statement.startsWith("SELECT pg_catalog . setval");
        hasObjects |= statement.startsWith("CREATE");
        if (statement.startsWith("CREATE ROLE")
                || (statement.startsWith("CREATE USER") && !statement.has(2, "MAPPING"))) {
            definedRoles.add(statement.value(2));
        }
    }

    /** Returns the roles that must exist before the dump is loaded. */
    Roles roles() {
        List<String> undefined =
                namedRoles.stream().filter(role -> !definedRoles.contains(role)).toList();
        if (database.exportedRoles().isPresent()) {
            return database.exportedRoles().get().with(undefined);
        }
        return Roles.named(undefined, policyRoles.withheld(database.owner()));
    }

    /** Returns the settings to store. Supabase's schema for extensions is on the path of its databases. */
    SourceSettings settings(Roles roles) {
        return database.settings(roles)
                .over(
                        schemas.ofExtensionsOnly().contains("extensions")
                                ? List.of(new Setting(Optional.empty(), "search_path", "\"$user\", public, extensions"))
                                : List.of());
    }

    /** Returns the schemas into which the file puts extensions without creating them. */
    Set<String> schemasToCreate() {
        return schemas.ofExtensionsOnly();
    }

    Optional<SourceJobs> jobs() {
        return jobs.found(options);
    }

    FileCheck check() {
        return check;
    }

    FileRows rows() {
        return rows;
    }

    long rowBytes() {
        return rowBytes;
    }

    DatabaseStatements database() {
        return database;
    }

    boolean stopsPgRestore() {
        return stopsPgRestore;
    }

    /** Whether the file states the values of the source's sequences, as pg_dump does. */
    boolean setsSequences() {
        return setsSequences;
    }

    Optional<Integer> serverVersion() {
        return script.serverVersion();
    }

    List<ImportFinding> findings(TargetFacts target) {
        List<ImportFinding> findings =
                new ArrayList<>(check.findings(target, options, script.text().encoding()));
        Roles roles = roles();
        findings.addAll(roles.findings());
        findings.addAll(settings(roles).findings(roles, target));
        findings.addAll(schemas.findings(check.extensions().stream()
                .filter(name -> !options.excludedExtensions().contains(name))
                .toList()));
        if (hasObjects) {
            findings.addAll(missing.findings(schemas.runsCode()));
        }
        findings.addAll(money.findings(database.moneyLocale(), target));
        jobs().ifPresent(found -> {
            findings.addAll(found.findings());
            findings.addAll(jobs.aboutSchedules());
        });
        serverVersion()
                .filter(major -> major > target.major())
                .ifPresent(major -> findings.add(new ImportFinding(
                        WARNING,
                        "version",
                        "The dump is from PostgreSQL %d, and the import fails if it uses what version %d lacks."
                                .formatted(major, target.major()),
                        major <= MajorVersions.NEWEST_SOURCE ? MajorVersions.howToImportInto(major) : "")));
        findings.addAll(ImportFinding.about(
                namedRoles.stream()
                        .filter(role -> roles.isKept(role) && !definedRoles.contains(role))
                        .filter(role -> database.exportedRoles().isEmpty())
                        .toList(),
                WARNING,
                "role",
                "A dump has no passwords, memberships or attributes such as BYPASSRLS, so these roles arrive without them",
                "Add them with ALTER ROLE and GRANT, or import from the server's DSN."));
        findings.addAll(ImportFinding.about(
                Stream.concat(
                                options.excludedSchemas().stream()
                                        .filter(name -> !script.schemas().contains(name)),
                                options.excludedExtensions().stream()
                                        .filter(name -> !check.extensions().contains(name)))
                        .toList(),
                WARNING,
                "option",
                "The file has no schemas or extensions with these excluded names",
                "Check their spelling. A schema is recognized by the comments that pg_dump writes."));
        // The owner of an export has had the limits that the new one gets.
        if (database.exportedRoles().isEmpty()) {
            findings.addAll(forcedPolicies.findings(database.owner()));
        }
        addFindingsAboutFile(findings);
        return options.judge(findings);
    }

    private void addFindingsAboutFile(List<ImportFinding> findings) {
        if (!hasObjects && !rows.isEmpty()) {
            findings.add(new ImportFinding(
                    BLOCKER,
                    "file",
                    "The file has rows, but creates no tables, and an import fills a new database.",
                    "Make the dump without --data-only."));
        }
        if (script.lacksLastComment()) {
            findings.add(ImportFinding.of(
                    Difference.UNFINISHED_FILE,
                    "file",
                    "The file ends after a whole statement, but without pg_dump's last comment, so it may be truncated.",
                    "If nobody has edited it, copy it again, or make a new dump."));
        }
        script.earlyHeader()
                .ifPresent(line -> findings.add(ImportFinding.of(
                        Difference.UNFINISHED_FILE,
                        "file",
                        ("A second dump begins on line %d. The one before it ends after a whole statement, but without"
                                        + " pg_dump's last comment, so it may be incomplete.")
                                .formatted(line),
                        "If nobody has edited that part, copy it again, or make a new dump.")));
        if (!hasDatabase) {
            findings.add(new ImportFinding(
                    NOTE,
                    "setting",
                    "The file does not describe its database, so its settings and sort order are unknown.",
                    "A dump that is made with --create or -Fc has them."));
        }
        if (!rows.areKnown()) {
            findings.add(new ImportFinding(
                    NOTE,
                    "file",
                    "The file changes rows in ways that pg_dump does not, so row counts are not compared.",
                    ""));
        }
        if (hasLettersOutsideAscii) {
            findings.add(ImportFinding.of(
                    Difference.GARBLED_TEXT,
                    "encoding",
                    "The file is in UTF-16. Windows PowerShell's > writes that, and it garbles letters outside ASCII.",
                    "Make the dump with pg_dump -f FILE."));
        }
    }
}
