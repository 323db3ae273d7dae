package io.spg99.client.transfer;

import static io.spg99.client.transfer.ImportFinding.Severity.NOTE;
import static io.spg99.client.transfer.ImportFinding.Severity.WARNING;

import io.spg99.base.text.Quoting;
import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The jobs of a source that has pg_cron. The dump carries them, but each names a database and a role, and both can have
 * other names here.
 *
 * @param database the source's name, which a plain dump has only with --create
 * @param named the databases that its active jobs name
 * @param fromPlatform whether the source ran on SPG99, where a branch's jobs can still name its parent
 */
public record SourceJobs(Optional<String> database, Set<String> named, boolean fromPlatform) {

    public static final String EXTENSION = "pg_cron";

    /** The comment of the platform's own pg_cron contains this word. */
    public static final String PLATFORM = "SPG99";

    /** The names of the roles that have jobs, and whether each exists. */
    private static final String JOB_ROLES = """
            SELECT DISTINCT username, rolname IS NOT NULL FROM cron.job LEFT JOIN pg_roles ON rolname::text = username
            WHERE username <> current_user ORDER BY 1""";

    /** Two roles can have jobs of the same name, but one role cannot. */
    private static final String GIVE_TO_OWNER = """
            UPDATE cron.job j SET username = current_user, jobname = CASE
                WHEN EXISTS (SELECT FROM cron.job WHERE username = current_user AND jobname = j.jobname)
                THEN format('%s (%s)', jobname, jobid) ELSE jobname END
            WHERE username = ? RETURNING jobid""";

    private static final String WITHOUT_LOGIN = """
            SELECT DISTINCT username FROM cron.job
            WHERE active AND username NOT IN (SELECT rolname::text FROM pg_roles WHERE rolcanlogin) ORDER BY 1""";

    private static final String INACTIVE =
            "SELECT coalesce(jobname, 'job ' || jobid) FROM cron.job WHERE NOT active ORDER BY jobid";

    public SourceJobs {
        named = Set.copyOf(named);
    }

    /** Returns empty if no jobs are copied. {@link SourceCheck} reports a table that the user cannot read. */
    public static Optional<SourceJobs> of(Connection source, ImportOptions options) throws SQLException {
        List<String> comment = SmallQueries.strings(
                source,
                "SELECT concat(obj_description(oid, 'pg_extension')) FROM pg_extension WHERE extname = ?",
                EXTENSION);
        if (comment.isEmpty()
                || !areCopied(options)
                || !SourceCheck.unreadableOfExtensions(source, options).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new SourceJobs(
                Optional.of(SmallQueries.text(source, "SELECT current_database()")),
                new HashSet<>(SmallQueries.strings(source, "SELECT DISTINCT database FROM cron.job WHERE active")),
                comment.getFirst().contains(PLATFORM)));
    }

    public static boolean areCopied(ImportOptions options) {
        return !options.excludedExtensions().contains(EXTENSION)
                && !options.excludedSchemas().contains("cron");
    }

    /** Returns the name under which the source's own jobs arrive. */
    Optional<String> ownName() {
        return (database.isEmpty() || fromPlatform) && named.size() == 1
                ? named.stream().findFirst()
                : database;
    }

    /** Names the schedules that the real pg_cron accepts and ours does not. */
    public static List<ImportFinding> aboutSchedules(Collection<String> schedules) {
        return ImportFinding.about(
                schedules.stream()
                        .filter(SourceJobs::isUnsupported)
                        .distinct()
                        .sorted()
                        .toList(),
                WARNING,
                "job",
                "Jobs with these schedules arrive inactive",
                "Correct them with cron.alter_job, whose error says what is wrong.");
    }

    public static boolean isUnsupported(String schedule) {
        return !JobSchedules.isAccepted(schedule);
    }

    /** Does the same for a source that has the extension. */
    public static List<ImportFinding> aboutSchedules(Connection source) throws SQLException {
        return aboutSchedules(SmallQueries.strings(source, "SELECT DISTINCT schedule FROM cron.job WHERE active"));
    }

    public List<ImportFinding> findings() {
        List<ImportFinding> findings = new ArrayList<>();
        if (database.isEmpty()) {
            findings.addAll(ImportFinding.about(
                    ownName().stream().toList(),
                    NOTE,
                    "job",
                    "The file does not name its database, so it counts as the one that all its jobs name",
                    ""));
        }
        Set<String> others = new TreeSet<>(named);
        ownName().ifPresent(others::remove);
        findings.addAll(ImportFinding.about(
                others,
                WARNING,
                "job",
                "A job runs only in the database that has it, so the jobs of these databases arrive inactive",
                database.isEmpty()
                        ? "A dump that is made with --create or -Fc tells which of them are the source's own."
                        : "Schedule them in those databases."));
        return findings;
    }

    /** Makes the extension treat the source's own jobs as those of the new database. Call it before the load. */
    public void beforeLoad(TransferTarget target) {
        try (Connection connection = target.connect()) {
            SmallQueries.execute(
                    connection,
                    alter(target, "SET") + " TO " + Quoting.literal(ownName().orElse("")));
        } catch (SQLException e) {
            throw TransferFailure.of("cannot prepare " + target.name() + " for the source's jobs", e);
        }
    }

    public void afterLoad(TransferTarget target, Roles roles, Progress progress) {
        adapt(target, roles, progress);
    }

    /** Gives the jobs of replaced roles to the owner, and names the jobs that will not run. */
    public static void adapt(TransferTarget target, Roles roles, Progress progress) {
        try (Connection connection = target.connect()) {
            SmallQueries.execute(connection, alter(target, "RESET"));
            record JobRole(String name, boolean exists) {}
            for (JobRole role :
                    SmallQueries.list(connection, JOB_ROLES, row -> new JobRole(row.getString(1), row.getBoolean(2)))) {
                // A dump without owners names an administrator only in its jobs.
                if (roles.isMapped(role.name())
                        || (!role.exists()
                                && Roles.named(List.of(role.name()), List.of()).isMapped(role.name()))) {
                    SmallQueries.strings(connection, GIVE_TO_OWNER, role.name());
                }
            }
            List<ImportFinding> findings = new ArrayList<>(ImportFinding.about(
                    SmallQueries.strings(connection, WITHOUT_LOGIN),
                    WARNING,
                    "job",
                    "These roles have jobs, which will fail until the role exists and has LOGIN",
                    "Use CREATE ROLE or ALTER ROLE. A job needs no password."));
            findings.addAll(
                    ImportFinding.about(
                            SmallQueries.strings(connection, INACTIVE),
                            NOTE,
                            "job",
                            "These jobs are inactive",
                            "They were inactive at the source, belong to another database, or have a schedule such as @reboot."));
            findings.forEach(finding -> progress.say(finding.line()));
        } catch (SQLException e) {
            throw TransferFailure.of("cannot give the jobs of the source's administrators to the owner", e);
        }
    }

    private static String alter(TransferTarget target, String action) {
        return "ALTER DATABASE %s %s cron.database_name"
                .formatted(Quoting.identifier(target.endpoint().database()), action);
    }
}
