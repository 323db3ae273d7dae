package io.spg99.tests.support;

/** The SQL of a scheduled job that inserts its due times, and of the checks on them. */
public final class TickJob {

    public static final String RUNS = "SELECT count(*) FROM tick";
    public static final String REPEATED = "SELECT count(*) - count(DISTINCT due) FROM tick";

    /** Counts the due times of a job for every second that have no row, no failed run, and no late run. */
    public static final String UNEXPLAINED = """
            SELECT count(*) FROM generate_series((SELECT min(due) FROM tick), (SELECT max(due) FROM tick), '1 s') t
            WHERE t NOT IN (TABLE tick) AND NOT EXISTS (
                SELECT FROM cron.job_run_details WHERE start_time >= t AND (
                    t >= substring(return_message FROM 'late run for all times since (.*)')::timestamptz
                    OR (status = 'failed' AND start_time < t + interval '1 s')))""";

    private TickJob() {}

    public static String create(String schedule) {
        return """
                CREATE EXTENSION pg_cron;
                CREATE TABLE tick (due timestamptz);
                SELECT cron.schedule('tick', '%s', $$INSERT INTO tick SELECT current_setting('cron.due_at')::timestamptz$$)""".formatted(schedule);
    }
}
