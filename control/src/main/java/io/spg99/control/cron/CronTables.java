package io.spg99.control.cron;

import io.spg99.catalog.sql.RowPage;
import io.spg99.control.job.OwnerSession;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Optional;

/** Reads the scheduled jobs of a database from the tables of the extension pg_cron. */
public final class CronTables {

    /** With 500 rows, this keeps a result within the session's buffer. */
    private static final int TEXT_LENGTH = 2000;

    private static final int NAME_LENGTH = 200;

    /** Only the extension's owner sees all jobs. */
    private static final String BECOME_OWNER = """
            SELECT set_config('role', pg_get_userbyid(extowner), false) FROM pg_extension
            WHERE extname = 'pg_cron' AND pg_has_role(extowner, 'SET')""";

    /** The year of a time that a user has written into a table need not fit into an answer. */
    private static final String TIME = "CASE WHEN %1$s BETWEEN '0001-01-02' AND '9999-12-30' THEN %1$s END";

    public record Run(
            long id,
            Optional<String> status,
            Optional<String> message,
            Optional<Instant> startedAt,
            Optional<Instant> endedAt) {}

    public record Job(
            long id,
            Optional<String> name,
            String schedule,
            String command,
            String role,
            boolean active,
            Optional<Instant> nextAt,
            Optional<Run> lastRun) {}

    private final OwnerSession session;

    private CronTables(OwnerSession session) {
        this.session = session;
    }

    /** Returns empty if the database lacks the extension. */
    public static Optional<CronTables> of(OwnerSession session) throws SQLException {
        if (!session.hasRows("SELECT 1 FROM pg_extension WHERE extname = 'pg_cron'")) {
            return Optional.empty();
        }
        session.execute("SET row_security = on");
        session.execute(BECOME_OWNER);
        return Optional.of(new CronTables(session));
    }

    /** Returns the zone in which the schedules are read. */
    public static String timeZone(OwnerSession session) throws SQLException {
        return session.texts("SELECT coalesce(nullif(current_setting('cron.timezone', true), ''), 'GMT')")
                .getFirst();
    }

    public RowPage<Job> jobs(int limit, long offset) throws SQLException {
        String columns = String.join(
                ", ",
                "jobid",
                cut("jobname", NAME_LENGTH),
                cut("schedule", NAME_LENGTH),
                cut("command", TEXT_LENGTH),
                cut("username", NAME_LENGTH),
                "active",
                TIME.formatted("next_at"),
                runColumns("last_runid", "last_status", "last_message", "last_start_time", "last_end_time"));
        List<Job> jobs = session.list(
                "SELECT " + columns + " FROM cron.job_status ORDER BY jobid LIMIT ? OFFSET ?",
                row -> new Job(
                        row.getLong(1),
                        Optional.ofNullable(row.getString(2)),
                        row.getString(3),
                        row.getString(4),
                        row.getString(5),
                        row.getBoolean(6),
                        time(row, 7),
                        row.getObject(8) == null ? Optional.empty() : Optional.of(run(row, 8))),
                limit,
                offset);
        return new RowPage<>(
                jobs,
                session.list("SELECT count(*) FROM cron.job", row -> row.getLong(1))
                        .getFirst());
    }

    /** Returns the newest runs with an ID below {@code before}. A job that was unscheduled keeps its runs. */
    public List<Run> runs(long job, long before, int limit) throws SQLException {
        return session.list(
                "SELECT " + runColumns("runid", "status", "return_message", "start_time", "end_time")
                        + " FROM cron.job_run_details WHERE jobid = ? AND runid < ? ORDER BY runid DESC LIMIT ?",
                row -> run(row, 1),
                job,
                before,
                limit);
    }

    /** Whether the job exists or has left runs. */
    public boolean knows(long job) throws SQLException {
        return session.hasRows(
                "SELECT 1 FROM cron.job WHERE jobid = ?"
                        + " UNION ALL SELECT 1 FROM cron.job_run_details WHERE jobid = ? LIMIT 1",
                job,
                job);
    }

    private static String runColumns(String id, String status, String message, String start, String end) {
        return String.join(
                ", ",
                id,
                cut(status, NAME_LENGTH),
                cut(message, TEXT_LENGTH),
                TIME.formatted(start),
                TIME.formatted(end));
    }

    private static String cut(String column, int length) {
        return "left(%1$s, %2$s) || CASE WHEN length(%1$s) > %2$s THEN '…' ELSE '' END".formatted(column, length);
    }

    private static Run run(ResultSet row, int first) throws SQLException {
        return new Run(
                row.getLong(first),
                Optional.ofNullable(row.getString(first + 1)),
                Optional.ofNullable(row.getString(first + 2)),
                time(row, first + 3),
                time(row, first + 4));
    }

    private static Optional<Instant> time(ResultSet row, int column) throws SQLException {
        return Optional.ofNullable(row.getObject(column, OffsetDateTime.class)).map(OffsetDateTime::toInstant);
    }
}
