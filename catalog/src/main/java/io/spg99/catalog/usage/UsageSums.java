package io.spg99.catalog.usage;

import java.time.Instant;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;

/**
 * The subqueries that sum the usage of the database {@code m.id} from {@code m.since} to {@code m.until}. Each has the
 * six sums of {@code catalog.usage_month} as its columns, and has no row if the database has used and stored nothing.
 */
final class UsageSums {

    /** The planner overrates these subqueries, and compiling them would take longer than a page of a report. */
    static final String WITHOUT_JIT = "SET LOCAL jit = off";

    /** {@code OFFSET} keeps the planner from joining the rows of all tenants instead. */
    static final String HOURS = """
            (SELECT hour, cu_seconds, sent_bytes, stored_bytes, history_bytes FROM catalog.usage
             WHERE database_id = m.id AND hour >= m.since AND hour < m.until OFFSET 0)""";

    /**
     * A size holds until the next one is noted, so the period begins with the last earlier one. With an equal ID, the
     * planner could search for that in the index of all databases' hours.
     */
    static final String OF_HOURS = """
            WITH earlier AS (
                SELECT hour, 0, 0, stored_bytes, history_bytes FROM catalog.usage
                WHERE database_id >= m.id AND (database_id, hour) < (m.id, m.since) AND stored_bytes IS NOT NULL
                ORDER BY database_id DESC, hour DESC LIMIT 1
            ), step AS (
                SELECT *, lead(hour, 1, m.until) OVER (PARTITION BY stored_bytes IS NULL ORDER BY hour) AS until
                FROM (%s UNION ALL SELECT * FROM earlier WHERE stored_bytes > 0) noted
            ), u AS (
                SELECT cu_seconds, sent_bytes, coalesce(stored_bytes, 0) AS stored,
                       least(history_bytes, coalesce(stored_bytes, 0)) AS history, (until = m.until)::int AS at_end,
                       %s AS hours
                FROM step
            )
            SELECT sum(cu_seconds) AS cu_seconds, sum(sent_bytes)::bigint AS sent_bytes,
                   sum(stored * at_end)::bigint AS stored_bytes, sum(stored * hours)::bigint AS stored_byte_hours,
                   sum(history * at_end)::bigint AS history_bytes, sum(history * hours)::bigint AS history_byte_hours
            FROM u HAVING count(*) > 0""".formatted(HOURS, hours("greatest(hour, m.since)", "until"));

    /**
     * Takes the newest month's sums if they are up to date, and have no hour after the period. The sums of an earlier
     * month give only the size. The last {@code OFFSET} lets the server skip the hours' subquery as a whole.
     */
    private static final String OF_MONTH = """
            SELECT sums.*
            FROM (SELECT newest.*, coalesce(last_hour < m.until, true) AND NOT EXISTS (
                      SELECT FROM catalog.unsummed WHERE id = m.id AND hour < m.until) AS usable
                  FROM (SELECT) always LEFT JOIN (
                      SELECT * FROM catalog.usage_month WHERE database_id = m.id AND month <= m.since
                      ORDER BY month DESC LIMIT 1) newest ON true
                  OFFSET 0) k,
            LATERAL (
                SELECT k.cu_seconds, k.sent_bytes, k.stored_bytes, k.stored_byte_hours - k.stored_bytes * %1$s AS stored_byte_hours,
                       k.history_bytes, k.history_byte_hours - k.history_bytes * %1$s AS history_byte_hours
                WHERE k.usable AND k.month = m.since
                UNION ALL
                SELECT 0, 0, k.stored_bytes, k.stored_bytes * %2$s, k.history_bytes, k.history_bytes * %2$s
                WHERE k.usable AND k.month < m.since AND k.stored_bytes > 0
                UNION ALL
                (SELECT * FROM (%3$s) counted WHERE NOT k.usable OFFSET 0)
            ) sums""".formatted(
                    hours("m.until", "date_trunc('month', m.since + interval '32 days', 'UTC')"),
                    hours("m.since", "m.until"),
                    OF_HOURS);

    private UsageSums() {}

    private static String hours(String from, String to) {
        return "(date_part('epoch', %s - %s) / 3600)::bigint".formatted(to, from);
    }

    /** The sums of a month serve a period that begins with that month, and does not go beyond it. */
    static String of(Instant from, Instant to) {
        OffsetDateTime begin = from.atOffset(ZoneOffset.UTC);
        boolean inOneMonth = begin.equals(begin.withDayOfMonth(1).with(LocalTime.MIDNIGHT))
                && !to.isAfter(begin.plusMonths(1).toInstant());
        return inOneMonth ? OF_MONTH : OF_HOURS;
    }
}
