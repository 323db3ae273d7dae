package io.spg99.client.transfer;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.settings.SortOrder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The steps of an import, for any kind of source. */
public final class Import {

    /**
     * @param compared whether the source knew its row counts, which were then equal
     * @param checksums whether its checksums were equal too
     */
    public record Result(int tables, long rows, boolean compared, boolean checksums) {}

    private Import() {}

    /**
     * Changes nothing. Returns the most serious findings first. Without a locale, the database gets that of the source.
     */
    public static List<ImportFinding> check(TransferSource source, Optional<String> locale, int major) {
        return sorted(
                source.check(TargetFacts.assumed(locale.or(source::locale).orElse(SortOrder.CODE_POINTS), major)));
    }

    /** Returns a blocker if an import must not create a database of the platform's name. */
    public static List<ImportFinding> checkName(ImportPlatform platform) {
        try {
            platform.find().ifPresent(existing -> TransferTarget.requireReplaceable(platform, existing));
            return List.of();
        } catch (TransferFailure e) {
            return List.of(new ImportFinding(ImportFinding.Severity.BLOCKER, "name", e.getMessage() + ".", ""));
        }
    }

    /** Creates the database, fills it, and opens it to applications. */
    public static Result run(TransferSource source, ImportPlatform platform, ImportOptions options, Progress progress) {
        requirePossible(source, platform, progress);
        source.prepare(progress);
        try (TransferTarget target =
                TransferTarget.create(platform, source.description(), source.locale(), source.version(), progress)) {
            try {
                Result result = copy(source, target, options, progress);
                source.finish(target);
                target.finish();
                return result;
            } catch (RuntimeException e) {
                target.fail(String.valueOf(e.getMessage()));
                progress.say(("The import has failed, so %s stays closed to applications. Run the command"
                                + " again to start over, or remove the database with 'spg99 db delete %s'.")
                        .formatted(target.name(), target.name()));
                throw e;
            }
        }
    }

    /** Fails if the name is taken or the source has a blocker. It changes nothing. */
    public static void requirePossible(TransferSource source, ImportPlatform platform, Progress progress) {
        platform.find().ifPresent(existing -> TransferTarget.requireReplaceable(platform, existing));
        List<ImportFinding> findings = check(source, Optional.empty(), platform.versionFor(source.version()));
        if (findings.stream().anyMatch(ImportFinding::blocks)) {
            show(findings, progress);
        }
    }

    /** Fills the target from a prepared source, analyzes it, and compares the contents. The mark stays. */
    public static Result copy(TransferSource source, TransferTarget target, ImportOptions options, Progress progress) {
        try (Connection connection = target.connect()) {
            show(sorted(source.check(TargetFacts.of(connection))), progress);
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the extensions of " + target.name(), e);
        }
        Optional<RowCounts> expected = source.copyInto(target, progress);
        Checksum method = expected.map(RowCounts::method).orElse(Checksum.NONE);
        RowCounts actual = Analysis.run(target, options, method, progress);
        expected.ifPresent(counts -> requireEqual(counts, actual));
        try (Connection connection = target.connect()) {
            FunctionPaths.takeBack(connection, progress);
        } catch (SQLException e) {
            throw TransferFailure.of("cannot reset the search_path of the functions", e);
        }
        return new Result(actual.tableCount(), actual.rows(), expected.isPresent(), method != Checksum.NONE);
    }

    private static void requireEqual(RowCounts expected, RowCounts actual) {
        List<String> differences = expected.differences(actual);
        if (!differences.isEmpty()) {
            throw new TransferFailure("the row counts differ: " + ImportFinding.some(differences));
        }
        List<String> changed = expected.otherValues(actual);
        if (!changed.isEmpty()) {
            throw new TransferFailure(("the row counts are equal, but the values differ from the source's in %s. A"
                            + " generated column may have another result here. '--verify counts' accepts that")
                    .formatted(ImportFinding.some(changed)));
        }
    }

    private static List<ImportFinding> sorted(List<ImportFinding> findings) {
        return findings.stream()
                .sorted(Comparator.comparing(ImportFinding::severity))
                .toList();
    }

    /** @throws TransferFailure if a finding is a blocker */
    private static void show(List<ImportFinding> findings, Progress progress) {
        findings.forEach(finding -> progress.say(finding.line()));
        Optional<ImportFinding> blocker =
                findings.stream().filter(ImportFinding::blocks).findFirst();
        if (blocker.isPresent()) {
            throw new TransferFailure("nothing was copied. %s %s"
                    .formatted(blocker.get().message(), blocker.get().advice())
                    .strip());
        }
    }
}
