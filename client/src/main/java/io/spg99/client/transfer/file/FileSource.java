package io.spg99.client.transfer.file;

import io.spg99.base.text.Quoting;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.CommonFindings;
import io.spg99.client.transfer.Difference;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.LimitedViews;
import io.spg99.client.transfer.LoadBacklog;
import io.spg99.client.transfer.Restore;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.RowCounts;
import io.spg99.client.transfer.SourceSettings;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.TransferSource;
import io.spg99.client.transfer.TransferTarget;
import io.spg99.client.transfer.dump.BadDump;
import io.spg99.settings.SortOrder;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A dump file of any format. pg_restore loads a custom or directory archive in parallel, unless a statement must be
 * left out that it would run. Everything else is loaded as a script, in one session.
 */
public final class FileSource implements TransferSource {

    private final ScriptFile file;
    private final ImportOptions options;
    private @Nullable DumpContents contents;

    public FileSource(Path path, ImportOptions options, Map<String, String> environment, Progress progress) {
        this.file = new ScriptFile(path, options.excludedSchemas(), environment, progress);
        this.options = options;
    }

    @Override
    public String description() {
        return file.description();
    }

    @Override
    public List<ImportFinding> check(TargetFacts facts) {
        List<ImportFinding> findings = new ArrayList<>(contents().findings(facts));
        FileCheck check = contents().check();
        if (check.usesCLibrary()
                && locale().filter(name -> !name.equals(SortOrder.CODE_POINTS)).isPresent()) {
            findings.addAll(facts.otherLibrary(check.locale().orElseThrow(), List.of()));
        }
        return findings;
    }

    @Override
    public Optional<Integer> version() {
        return contents().serverVersion();
    }

    @Override
    public Optional<String> locale() {
        return contents().check().locale().flatMap(CommonFindings::locale);
    }

    /** Reads the whole file at the first call, so a damaged one is refused before a database exists. */
    private DumpContents contents() {
        if (contents == null) {
            contents = file.inspect(script -> DumpContents.read(script, options));
        }
        return contents;
    }

    @Override
    public Optional<RowCounts> copyInto(TransferTarget target, Progress progress) {
        DumpContents found = contents();
        Roles roles = found.roles();
        SourceSettings settings = found.settings(roles);
        settings.applyBeforeLoad(target, roles);
        found.jobs().ifPresent(jobs -> jobs.beforeLoad(target));
        try {
            createSchemas(target, found.schemasToCreate());
            if (file.isParallelArchive()
                    && !found.stopsPgRestore()
                    && options.excludedSchemas().isEmpty()) {
                new Restore(file.programs(), file.archive(), options).run(target, roles, found.rowBytes(), progress);
            } else {
                load(target, roles, progress);
            }
            close();
            found.jobs().ifPresent(jobs -> jobs.afterLoad(target, roles, progress));
            try (Connection connection = target.connect()) {
                Optional<RowCounts> counts = found.rows().expected(connection);
                LaggingSequences.settle(connection, found.setsSequences(), progress);
                found.database().applyProperties(target, connection, roles);
                settings.apply(target, roles, progress);
                return counts;
            }
        } catch (SQLException e) {
            throw TransferFailure.of("cannot load " + description() + " into " + target.name(), e);
        }
    }

    @Override
    public void finish(TransferTarget target) {
        contents().roles().ownerInheritance().apply(target);
        // The user accepts other rows if the source's owner has bypassed all policies, and so have its views.
        if (!options.accepted().contains(Difference.OTHER_ROWS)) {
            LimitedViews.ofDumpIn(target, options).hideRows(target, file::programs);
        }
    }

    private static void createSchemas(TransferTarget target, Set<String> names) throws SQLException {
        for (String name : names) {
            try (Connection connection = target.connect()) {
                SmallQueries.execute(
                        connection,
                        "CREATE SCHEMA %1$s; GRANT USAGE ON SCHEMA %1$s TO PUBLIC".formatted(Quoting.identifier(name)));
            }
        }
    }

    private void load(TransferTarget target, Roles roles, Progress progress) throws SQLException {
        roles.create(target);
        try (Connection connection = target.endpoint().connect(Map.of("preferQueryMode", "simple"));
                LoadBacklog backlog = new LoadBacklog(target, progress)) {
            ScriptLoader loader = new ScriptLoader(connection, options, backlog);
            file.load(script -> {
                loader.load(script, roles, progress);
                return loader;
            });
            Progress.Step step = progress.step("Mapping roles and refreshing materialized views");
            try (step) {
                roles.map(target, progress);
                loader.finish();
            }
        } catch (BadDump e) {
            throw file.failure(e);
        }
    }

    @Override
    public void close() {
        file.close();
    }
}
