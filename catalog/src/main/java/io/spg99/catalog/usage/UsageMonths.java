package io.spg99.catalog.usage;

import static io.spg99.catalog.sql.Queries.FLAG;
import static io.spg99.catalog.sql.Queries.map;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.CatalogSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Keeps each database's sums by month, so that a bill reads one row for a database and not one for each of its hours.
 * Each change of the usage leaves a mark in {@code catalog.unsummed}. A report ignores the sums of a marked database, so
 * its result never depends on how far this work is.
 */
public final class UsageMonths {

    /** One node at a time sums, so that older sums never replace newer ones. The key is "spg99sum" in ASCII. */
    private static final long LOCK = 0x737067393973756dL;

    /** The first sums after an upgrade read all hours of a database, and a statement has only 30 seconds. */
    private static final int MARKS_AT_ONCE = 100;

    /** With a call each minute, this keeps up with 300,000 databases that are used in every hour. */
    private static final int MOST_TRANSACTIONS = 50;

    private static final String TAKE_MARKS = """
            WITH taken AS (
                DELETE FROM catalog.unsummed WHERE ctid = ANY (ARRAY(
                    SELECT ctid FROM catalog.unsummed WHERE hour < ? LIMIT ? FOR UPDATE SKIP LOCKED))
                RETURNING id, hour)
            SELECT id, min(hour) FROM taken GROUP BY id""";

    /** A size also counts in the later months. 32 days after a month's first, it is always the next month. */
    private static final String SUM = """
            INSERT INTO catalog.usage_month
            SELECT m.id, m.since, m.last_hour, sums.*
            FROM (SELECT marked.id, months.*, date_trunc('month', since + interval '32 days', 'UTC') AS until
                  FROM unnest(?::text[], ?::text[]::timestamptz[]) marked (id, hour), LATERAL (
                      SELECT date_trunc('month', hour, 'UTC') AS since, max(hour) AS last_hour FROM catalog.usage
                      WHERE database_id = marked.id AND hour >= date_trunc('month', marked.hour, 'UTC') GROUP BY 1
                  ) months) m, LATERAL (%s) sums
            ON CONFLICT (database_id, month) DO UPDATE
            SET last_hour = excluded.last_hour, cu_seconds = excluded.cu_seconds, sent_bytes = excluded.sent_bytes,
                stored_bytes = excluded.stored_bytes, stored_byte_hours = excluded.stored_byte_hours,
                history_bytes = excluded.history_bytes, history_byte_hours = excluded.history_byte_hours""".formatted(UsageSums.OF_HOURS);

    private UsageMonths() {}

    /** Leaves out the present hour, so that a busy database is summed once an hour. */
    static CompletionStage<Done> catchUp(CatalogSql sql, Instant now) {
        return catchUp(sql, now.truncatedTo(ChronoUnit.HOURS), MOST_TRANSACTIONS);
    }

    private static CompletionStage<Done> catchUp(CatalogSql sql, Instant before, int transactions) {
        return sql.transaction(connection -> sum(connection, before, MARKS_AT_ONCE))
                .thenCompose(found -> found && transactions > 1
                        ? catchUp(sql, before, transactions - 1)
                        : CompletableFuture.completedStage(Done.getInstance()));
    }

    /**
     * Sums the databases of some marks, and returns whether it has found any. It reads the usage in a second statement,
     * which sees every change whose mark the first has taken.
     */
    public static boolean sum(Connection connection, Instant before, int mostMarks) throws SQLException {
        if (!one(connection, "SELECT pg_try_advisory_xact_lock(?)", FLAG, LOCK)) {
            return false;
        }
        Map<String, String> marks = map(
                connection, TAKE_MARKS, row -> row.getTimestamp(2).toInstant().toString(), before, mostMarks);
        if (marks.isEmpty()) {
            return false;
        }
        update(connection, UsageSums.WITHOUT_JIT);
        update(connection, SUM, marks.keySet(), marks.values());
        return true;
    }
}
