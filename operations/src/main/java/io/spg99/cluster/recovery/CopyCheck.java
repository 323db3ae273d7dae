package io.spg99.cluster.recovery;

import io.spg99.cluster.input.UserError;
import io.spg99.cluster.recovery.Assessment.Verdict;
import io.spg99.storage.backup.CopyPass;
import io.spg99.storage.backup.CopyPass.Checked;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** What {@code spg99 recover --check} does, for a pass of {@code spg99 backup copy}, which has no keys. Blocks. */
record CopyCheck(Site site, TimelineId platform, Consumer<String> say) implements CopyPass.Check {

    @Override
    public Checked run(ObjectStore copy) throws IOException {
        say.accept("Checking that the copy can be recovered …");
        Recoveries system = site.recoveries(copy, platform);
        try (Workspace workspace = Workspace.open(site, copy);
                CatalogReader reader = new CatalogReader(site.settings())) {
            DatabaseCheck check = new DatabaseCheck(copy, workspace, false, true);
            Survey survey = Survey.take(system, copy, workspace, reader, Optional.empty(), check);
            List<Assessment> databases = check.checkAll(survey.databases());
            int recovery = system.latestRecovery();
            return new Checked(
                    new Report(survey, databases, Map.of()).problems(),
                    ids(databases, true),
                    ids(databases, false),
                    survey.databases().stream()
                            .flatMap(entry -> entry.stored().stream())
                            .flatMap(stored -> stored.inUse(recovery).stream())
                            .collect(Collectors.toSet()));
        } catch (UserError e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static Set<String> ids(List<Assessment> databases, boolean lost) {
        return databases.stream()
                .filter(database -> lost == (database.verdict() == Verdict.LOST))
                .map(database -> database.owner().databaseId())
                .collect(Collectors.toSet());
    }
}
