package io.spg99.client.transfer.follow;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.SourceJobs;
import io.spg99.client.transfer.TransferTarget;
import io.spg99.client.transfer.server.CentralJobs;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/** Gives a database the jobs of pg_cron that its source has at the cutover, in the ways of the first copy. */
final class JobRenewal {

    private static final String HAS_EXTENSION = "SELECT count(*) FROM pg_extension WHERE extname = ?";

    private JobRenewal() {}

    static void run(
            SourceLink link,
            TransferTarget target,
            Connection here,
            ImportOptions options,
            Roles roles,
            Progress progress)
            throws SQLException {
        if (!SourceJobs.areCopied(options)) {
            return;
        }
        boolean hasArrived = SmallQueries.number(here, HAS_EXTENSION, SourceJobs.EXTENSION) > 0;
        if (SmallQueries.number(link.source(), HAS_EXTENSION, SourceJobs.EXTENSION) == 0) {
            renewCentral(
                    CentralJobs.of(link.source(), link.endpoint(), options), hasArrived, here, target, roles, progress);
        } else if (hasArrived) {
            // The tables of an extension that was left out need not be readable.
            ImportOptions ofJobs = new ImportOptions(
                    1,
                    options.excludedSchemas(),
                    SmallQueries.strings(
                            link.source(), "SELECT extname FROM pg_extension WHERE extname <> ?", SourceJobs.EXTENSION),
                    true,
                    Set.of());
            SourceJobs jobs = SourceJobs.of(link.source(), ofJobs)
                    .orElseThrow(
                            () -> new TransferFailure(
                                    "the source's user cannot read all jobs of pg_cron: give the cutover one that can in --from"));
            jobs.beforeLoad(target);
            // Only a new session has the setting that the load needs.
            try (Connection loading = target.connect()) {
                new UnfollowedRows(link.source(), loading, options).renewJobs();
            }
            jobs.afterLoad(target, roles, progress);
        }
    }

    private static void renewCentral(
            CentralJobs jobs,
            boolean hasArrived,
            Connection here,
            TransferTarget target,
            Roles roles,
            Progress progress)
            throws SQLException {
        if (hasArrived && !jobs.rows().isEmpty()) {
            jobs.load(target, roles, progress);
        } else if (hasArrived && jobs.findings().isEmpty()) {
            SmallQueries.inTransaction(here, List.of("DELETE FROM cron.job"));
        } else if (!jobs.rows().isEmpty()) {
            // Nothing tells whether the import has excluded the extension.
            progress.say("warning (job): The import has copied no jobs of pg_cron, so those that the source keeps for"
                    + " this database stay there.");
        } else {
            jobs.findings().forEach(finding -> progress.say(finding.line()));
        }
    }
}
