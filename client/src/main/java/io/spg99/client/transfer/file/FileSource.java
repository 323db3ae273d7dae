package io.spg99.client.transfer.file;

import io.spg99.base.text.Quoting;
import io.spg99.client.transfer.Backlog;
import io.spg99.client.transfer.Difference;
import io.spg99.client.transfer.Finding;
import io.spg99.client.transfer.Findings;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.LimitedViews;
import io.spg99.client.transfer.Progress;
import io.spg99.client.transfer.Restore;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.RowCounts;
import io.spg99.client.transfer.Source;
import io.spg99.client.transfer.Sql;
import io.spg99.client.transfer.StoredSettings;
import io.spg99.client.transfer.Target;
import io.spg99.client.transfer.TargetFacts;
import io.spg99.client.transfer.TransferFailure;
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
public final class FileSource implements Source {

    private final ScriptFile file;
    private final ImportOptions options;
    private @Nullable Contents contents;

    public FileSource(Path path, ImportOptions options, Map<String, String> environment, Progress progress) {
        this.file = new ScriptFile(path, options.excludedSchemas(), environment, progress);
        this.options = options;
    }

    @Override
    public String description() {
        return file.description();
    }

    @Override
    public List<Finding> check(TargetFacts facts) {
        List<Finding> findings = new ArrayList<>(contents().findings(facts));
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
        return contents().check().locale().flatMap(Findings::locale);
    }

    /** Reads the whole file at the first call, so a damaged one is refused before a database exists. */
    private Contents contents() {
        if (contents == null) {
            contents = file.inspect(script -> Contents.read(script, options));
        }
        return contents;
    }

    @Override
    public Optional<RowCounts> copyInto(Target target, Progress progress) {
        Contents found = contents();
        Roles roles = found.roles();
        StoredSettings settings = found.settings(roles);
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
    public void finish(Target target) {
        contents().roles().ownerInheritance().apply(target);
        // The user accepts other rows if the source's owner has passed all policies, and so have its views.
        if (!options.accepted().contains(Difference.OTHER_ROWS)) {
            LimitedViews.ofDumpIn(target, options).hideRows(target, file::programs);
        }
    }

    private static void createSchemas(Target target, Set<String> names) throws SQLException {
        for (String name : names) {
            try (Connection connection = target.connect()) {
                Sql.execute(
                        connection,
                        "CREATE SCHEMA %1$s; GRANT USAGE ON SCHEMA %1$s TO PUBLIC".formatted(Quoting.identifier(name)));
            }
        }
    }

    private void load(Target target, Roles roles, Progress progress) throws SQLException {
        roles.create(target);
        try (Connection connection = target.endpoint().connect(Map.of("preferQueryMode", "simple"));
                Backlog backlog = new Backlog(target, progress)) {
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
