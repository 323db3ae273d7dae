package io.spg99.client.transfer.server;

import static io.spg99.client.transfer.ImportFinding.Severity.BLOCKER;
import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.SourceJobs;
import io.spg99.client.transfer.TransferTarget;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The jobs that the source's server keeps for the imported database in another one. The real pg_cron exists in only one
 * database of a server, which is usually postgres. No dump of the imported database has these jobs.
 *
 * @param rows the jobs, each as a JSON object with the columns of cron.job
 */
public record CentralJobs(List<String> rows, List<ImportFinding> findings) {

    private static final CentralJobs NONE = new CentralJobs(List.of(), List.of());

    private static final String INSUFFICIENT_PRIVILEGE = "42501";

    /**
     * People create a schema cron for foreign tables that reach the jobs. The extension cannot be created beside it.
     */
    private static final String TAKEN_SCHEMAS =
            "SELECT nspname FROM pg_namespace WHERE nspname IN ('cron', 'cron_internal') ORDER BY 1";

    /** Old versions of pg_cron lack the column jobname. */
    private static final String READ = """
            SELECT to_jsonb(j)::text, schedule, coalesce(to_jsonb(j) ->> 'jobname', 'job ' || jobid), active
            FROM cron.job j WHERE database = ? ORDER BY jobid""";

    private static final String INSERT = """
            INSERT INTO cron.job (schedule, command, username, active, jobname)
            SELECT schedule, command, username, active, jobname FROM jsonb_populate_record(NULL::cron.job, ?::jsonb)
            RETURNING jobid""";

    private record Job(String row, String schedule, String name, boolean active) {}

    public static CentralJobs of(Connection source, Endpoint endpoint, ImportOptions options) throws SQLException {
        Optional<String> home = SourceJobs.areCopied(options) ? home(source) : Optional.empty();
        String database = SmallQueries.text(source, "SELECT current_database()");
        if (home.isEmpty()
                || home.get().equals(database)
                || SmallQueries.number(
                                source, "SELECT count(*) FROM pg_extension WHERE extname = ?", SourceJobs.EXTENSION)
                        > 0) {
            return NONE;
        }
        List<String> taken = SmallQueries.strings(source, TAKEN_SCHEMAS);
        try (Connection central = endpoint.with("dbname", home.get()).connect()) {
            return read(central, home.get(), database, taken);
        } catch (SQLException | TransferFailure e) {
            String cause = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            return new CentralJobs(List.of(), List.of(incomplete(home.get(), "they cannot be read (" + cause + ")")));
        }
    }

    /**
     * Returns empty if the server has not loaded pg_cron. Without pg_read_all_settings, its default is the best guess.
     */
    private static Optional<String> home(Connection source) throws SQLException {
        try {
            return Optional.of(SmallQueries.text(source, "SELECT concat(current_setting('cron.database_name', true))"))
                    .filter(name -> !name.isEmpty());
        } catch (SQLException e) {
            if (INSUFFICIENT_PRIVILEGE.equals(e.getSQLState())) {
                return Optional.of("postgres");
            }
            throw e;
        }
    }

    private static CentralJobs read(Connection central, String home, String database, List<String> takenSchemas)
            throws SQLException {
        if (SmallQueries.number(central, "SELECT count(to_regclass('cron.job'))") == 0) {
            return NONE;
        }
        SmallQueries.execute(central, "SET row_security = on");
        List<Job> jobs = SmallQueries.list(
                central,
                READ,
                row -> new Job(row.getString(1), row.getString(2), row.getString(3), row.getBoolean(4)),
                database);
        if (!takenSchemas.isEmpty()) {
            return new CentralJobs(
                    List.of(),
                    ImportFinding.about(
                            jobs.stream().map(Job::name).toList(),
                            BLOCKER,
                            "job",
                            "The database has its own schema %s, which pg_cron needs, so these jobs would stay behind in %s"
                                    .formatted(takenSchemas.getFirst(), home),
                            "Rename that schema at the source, or leave the jobs out with --exclude-extension pg_cron."));
        }
        List<ImportFinding> findings = new ArrayList<>(ImportFinding.about(
                jobs.stream().map(Job::name).toList(),
                NOTE,
                "job",
                "The source keeps these jobs in its database %s, and they arrive without their past runs"
                        .formatted(home),
                ""));
        findings.addAll(SourceJobs.aboutSchedules(
                jobs.stream().filter(Job::active).map(Job::schedule).toList()));
        if (SmallQueries.number(central, "SELECT row_security_active('cron.job')::int") > 0) {
            findings.add(incomplete(home, "the user can see only its own"));
        }
        return new CentralJobs(jobs.stream().map(Job::row).toList(), findings);
    }

    private static ImportFinding incomplete(String home, String cause) {
        return new ImportFinding(
                WARNING,
                "job",
                "Jobs of pg_cron in the source's database %s may be missing, because %s.".formatted(home, cause),
                "Import as a user that can read all of cron.job there, or schedule them again.");
    }

    /** Gives the target these jobs and no others. They get new IDs, and are off like all jobs of an import. */
    public void load(TransferTarget target, Roles roles, Progress progress) {
        if (rows.isEmpty()) {
            return;
        }
        try (Connection connection = target.connect()) {
            connection.setAutoCommit(false);
            SmallQueries.execute(
                    connection,
                    "CREATE EXTENSION IF NOT EXISTS %s; DELETE FROM cron.job".formatted(SourceJobs.EXTENSION));
            for (String row : rows) {
                SmallQueries.strings(connection, INSERT, row);
            }
            connection.commit();
        } catch (SQLException e) {
            throw TransferFailure.of("cannot create the source's jobs; --exclude-extension pg_cron leaves them out", e);
        }
        SourceJobs.adapt(target, roles, progress);
    }
}
