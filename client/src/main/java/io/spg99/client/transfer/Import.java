package io.spg99.client.transfer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The steps of an import, for any kind of source. */
public final class Import {

    /** @param compared whether the source knew its row counts, which were then equal */
    public record Result(int tables, long rows, boolean compared) {}

    private Import() {}

    /** Changes nothing. Returns the most serious findings first. */
    public static List<Finding> check(Source source) {
        return sorted(source.check(TargetFacts.assumed()));
    }

    /** The same, for a new database with this setting {@code locale}. */
    public static List<Finding> check(Source source, String locale) {
        return sorted(source.check(TargetFacts.assumed(locale)));
    }

    /** Creates the database, fills it, and opens it to applications. */
    public static Result run(Source source, Platform platform, ImportOptions options, Progress progress) {
        requirePossible(source, platform, progress);
        source.prepare(progress);
        try (Target target = Target.create(platform, source.description(), progress)) {
            try {
                Result result = copy(source, target, options, progress);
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
    public static void requirePossible(Source source, Platform platform, Progress progress) {
        platform.find().ifPresent(existing -> Target.requireReplaceable(platform, existing));
        List<Finding> findings = check(source);
        if (findings.stream().anyMatch(Finding::blocks)) {
            show(findings, progress);
        }
    }

    /** Fills the target from a prepared source, analyzes it, and compares the row counts. The mark stays. */
    public static Result copy(Source source, Target target, ImportOptions options, Progress progress) {
        try (Connection connection = target.connect()) {
            show(sorted(source.check(TargetFacts.of(connection))), progress);
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the extensions of " + target.name(), e);
        }
        Optional<RowCounts> expected = source.copyInto(target, progress);
        RowCounts actual = Analysis.run(target, options, progress);
        List<String> differences =
                expected.map(counts -> counts.differences(actual)).orElse(List.of());
        if (!differences.isEmpty()) {
            throw new TransferFailure("the row counts differ: " + Finding.some(differences));
        }
        return new Result(actual.tableCount(), actual.rows(), expected.isPresent());
    }

    private static List<Finding> sorted(List<Finding> findings) {
        return findings.stream().sorted(Comparator.comparing(Finding::severity)).toList();
    }

    /** @throws TransferFailure if a finding is a blocker */
    private static void show(List<Finding> findings, Progress progress) {
        findings.forEach(finding -> progress.say(finding.line()));
        Optional<Finding> blocker = findings.stream().filter(Finding::blocks).findFirst();
        if (blocker.isPresent()) {
            throw new TransferFailure("nothing was copied. " + blocker.get().message());
        }
    }
}
