package io.spg99.catalog.usage;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.queryPlannedEachTime;
import static io.spg99.catalog.sql.Queries.update;
import static io.spg99.catalog.sql.Queries.updateUnique;

import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.tenant.Account;
import io.spg99.catalog.tenant.AccountPlan;
import io.spg99.lifecycle.metrics.MeterStore;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/**
 * Stores by the hour what each database has used, also after its deletion, and compares that with the account's plan.
 */
public final class UsageRows {

    private static final String CU_HOURS = "coalesce(sum(u.cu_seconds), 0) / 3600";
    private static final String SENT = "coalesce(sum(u.sent_bytes), 0)::bigint";

    /**
     * The databases of a report, each with its period. The margin is for usage that is dated after the deletion,
     * because a writer was still stopping or its node's clock differs.
     */
    private static final String REPORTED = """
            (SELECT m.*, asked.since, asked.until
             FROM (SELECT ?::timestamptz AS since, ?::timestamptz AS until, ?::text AS tenant_id) asked, catalog.metered m
             WHERE (asked.tenant_id IS NULL OR m.tenant_id = asked.tenant_id)
                 AND coalesce(m.deleted_at, 'infinity') >= asked.since - interval '1 day') m""";

    /** {@code OFFSET} keeps the planner from joining the rows of all tenants instead. */
    private static final String IN_PERIOD = """
            (SELECT hour, cu_seconds, sent_bytes, stored_bytes, history_bytes FROM catalog.usage
             WHERE database_id = m.id AND hour >= m.since AND hour < m.until OFFSET 0)""";

    /** A size holds until the next one is noted, so the period begins with the last earlier one. */
    private static final String BY_DATABASE = """
            SELECT m.id, m.tenant, m.name, m.deleted_at, sums.* FROM %s, LATERAL (
                WITH earlier AS (
                    SELECT hour, 0, 0, stored_bytes, history_bytes FROM catalog.usage
                    WHERE database_id = m.id AND stored_bytes IS NOT NULL AND hour < m.since ORDER BY hour DESC LIMIT 1
                ), step AS (
                    SELECT *, lead(hour, 1, m.until) OVER (PARTITION BY stored_bytes IS NULL ORDER BY hour) AS until
                    FROM (%s UNION ALL SELECT * FROM earlier WHERE stored_bytes > 0) noted
                ), u AS (
                    SELECT cu_seconds, sent_bytes, coalesce(stored_bytes, 0) AS stored,
                           least(history_bytes, coalesce(stored_bytes, 0)) AS history, (until = m.until)::int AS at_end,
                           extract(epoch FROM until - greatest(hour, m.since)) AS seconds
                    FROM step
                )
                SELECT %s, %s, sum(stored * at_end), sum(stored * seconds) / 3600,
                       sum(history * at_end), sum(history * seconds) / 3600
                FROM u HAVING count(*) > 0
            ) sums
            ORDER BY 5 DESC, 7 DESC, m.tenant, m.name, m.id""".formatted(REPORTED, IN_PERIOD, CU_HOURS, SENT);

    private static final String BY_TIME = """
            SELECT date_trunc(?, u.hour, 'UTC'), %s, %s FROM %s, LATERAL %s u
            WHERE u.cu_seconds > 0 OR u.sent_bytes > 0
            GROUP BY 1 ORDER BY 1""".formatted(CU_HOURS, SENT, REPORTED, IN_PERIOD);

    /** Only changed sizes are stored, so a database that sleeps or does not change adds no rows. */
    private static final String NOTE_STORED = """
            INSERT INTO catalog.usage AS old (database_id, hour, stored_bytes, history_bytes)
            SELECT now.id, ?, now.bytes, now.history
            FROM (SELECT id, coalesce((view ->> 'storage_bytes')::bigint, 0) AS bytes,
                         coalesce((view ->> 'history_bytes')::bigint, 0) AS history
                  FROM catalog.listed_database WHERE id = ANY (?::text[])) now
            LEFT JOIN LATERAL (SELECT u.stored_bytes, u.history_bytes FROM catalog.usage u
                WHERE u.database_id = now.id AND u.stored_bytes IS NOT NULL ORDER BY u.hour DESC LIMIT 1) noted ON true
            WHERE (now.bytes, now.history) <> (coalesce(noted.stored_bytes, 0), coalesce(noted.history_bytes, 0))
            ORDER BY now.id
            ON CONFLICT (database_id, hour)
                DO UPDATE SET stored_bytes = excluded.stored_bytes, history_bytes = excluded.history_bytes""";

    /** No database can have this name or this ID. */
    private static final String REHEARSALS = "(rehearsals)";

    private final CatalogSql sql;
    private final Clock clock;
    private volatile Optional<String> exhausted = Optional.empty();

    public UsageRows(CatalogSql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    /** Records that a database is about to be created. */
    public static void begin(Connection connection, DatabaseSpec spec, Instant now) throws SQLException {
        String insert = "INSERT INTO catalog.metered (id, tenant_id, tenant, name, created_at) VALUES (?, ?, ?, ?, ?)";
        updateUnique(
                connection,
                () -> CatalogConflict.nameTaken(spec.name()),
                insert,
                spec.databaseId(),
                spec.tenantId(),
                spec.tenant(),
                spec.name(),
                now);
    }

    /** Reports show all usage of a database under its latest name. */
    public static void rename(Connection connection, String databaseId, String name) throws SQLException {
        update(connection, "UPDATE catalog.metered SET name = ? WHERE id = ?", name, databaseId);
    }

    /** Records that a database is gone, and stores nothing any more. */
    public static void end(Connection connection, String databaseId, Instant now) throws SQLException {
        update(connection, "UPDATE catalog.metered SET deleted_at = ? WHERE id = ?", now, databaseId);
        update(connection, """
                INSERT INTO catalog.usage (database_id, hour, stored_bytes) VALUES (?, ?, 0)
                ON CONFLICT (database_id, hour) DO UPDATE SET stored_bytes = 0""", databaseId, now.truncatedTo(ChronoUnit.HOURS));
    }

    /** An undeleted database counts again, with the names that it has now. */
    public static void resume(Connection connection, DatabaseSpec spec) throws SQLException {
        String resume = "UPDATE catalog.metered SET deleted_at = NULL, name = ?, tenant = ? WHERE id = ?";
        update(connection, resume, spec.name(), spec.tenant(), spec.databaseId());
    }

    /** All nodes write the rows in the same order, so that they cannot deadlock. */
    static void add(Connection connection, List<MeterStore.Used> used) throws SQLException {
        String add = """
                INSERT INTO catalog.usage AS old (database_id, hour, cu_seconds, sent_bytes) VALUES (?, ?, ?, ?)
                ON CONFLICT (database_id, hour) DO UPDATE SET cu_seconds = old.cu_seconds + excluded.cu_seconds,
                    sent_bytes = old.sent_bytes + excluded.sent_bytes""";
        List<MeterStore.Used> ordered = used.stream()
                .sorted(Comparator.comparing(MeterStore.Used::databaseId).thenComparing(MeterStore.Used::hour))
                .toList();
        batch(connection, add, ordered, one -> List.of(one.databaseId(), one.hour(), one.cuSeconds(), one.sentBytes()));
    }

    /** It reads the views in a second statement, which sees every change whose mark the first has taken. */
    static void noteStored(Connection connection, Instant now) throws SQLException {
        List<String> resized = query(connection, """
                DELETE FROM catalog.resized WHERE id IN (SELECT id FROM catalog.resized FOR UPDATE SKIP LOCKED)
                RETURNING id""", TEXT);
        if (!resized.isEmpty()) {
            update(connection, NOTE_STORED, now.truncatedTo(ChronoUnit.HOURS), resized);
        }
    }

    /** Returns the first moment of the current month. */
    public Instant month() {
        return clock.instant()
                .atOffset(ZoneOffset.UTC)
                .withDayOfMonth(1)
                .truncatedTo(ChronoUnit.DAYS)
                .toInstant();
    }

    /** Checks whether the plan's allowance is used up. */
    CompletionStage<Done> look() {
        String sum = "SELECT " + CU_HOURS + ", " + SENT + " FROM catalog.usage u WHERE u.hour >= ?";
        return sql.change(connection -> {
            AccountPlan plan = AccountPlan.read(connection);
            exhausted = plan.limits().isEmpty()
                    ? Optional.empty()
                    : one(connection, sum, row -> plan.exhausted(row.getDouble(1), row.getLong(2)), month());
        });
    }

    /** Returns why no database may wake now, if that is so. The answer is at most a minute old. */
    public Optional<String> exhausted() {
        return exhausted;
    }

    /** Changes the plan. The change applies on this node at once, and on other nodes within a minute. */
    public CompletionStage<Done> choose(AccountPlan plan) {
        return sql.update("UPDATE catalog.account SET plan = ? WHERE id = ?", plan.word(), Account.ONLY)
                .thenCompose(done -> look());
    }

    /**
     * @param storedBytes the size at the end of the requested period
     * @param storedByteHours the sum over the whole period
     * @param historyBytes the part of {@code storedBytes} that only the history needs
     */
    public record OfDatabase(
            String id,
            String tenant,
            String name,
            Optional<Instant> deletedAt,
            double cuHours,
            long egressBytes,
            long storedBytes,
            double storedByteHours,
            long historyBytes,
            double historyByteHours) {}

    public record OfTime(Instant since, double cuHours, long egressBytes) {}

    /**
     * @param databases the one that has used most comes first
     * @param times hours, or days if the period is long
     */
    public record Usage(List<OfDatabase> databases, List<OfTime> times) {
        public Usage {
            databases = List.copyOf(databases);
            times = List.copyOf(times);
        }
    }

    /** A longer period is shown in days instead of hours. */
    private static final Duration HOURS_SHOWN = Duration.ofDays(2);

    /**
     * @param tenantId the one tenant that the caller may see; empty for all
     * @param from a whole hour, as is {@code to}
     */
    public CompletionStage<Usage> read(Optional<String> tenantId, Instant from, Instant to) {
        String unit = Duration.between(from, to).compareTo(HOURS_SHOWN) > 0 ? "day" : "hour";
        return sql.ofTenant(tenantId.orElse(""))
                .transaction(connection -> new Usage(
                        joinRehearsals(queryPlannedEachTime(
                                connection, BY_DATABASE, UsageRows::ofDatabase, from, to, tenantId)),
                        queryPlannedEachTime(connection, BY_TIME, UsageRows::ofTime, unit, from, to, tenantId)));
    }

    /** Each tenant gets one row for the deleted branches of its rehearsals, of which one command makes hundreds. */
    private static List<OfDatabase> joinRehearsals(List<OfDatabase> databases) {
        Pattern rehearsal = Pattern.compile(RehearsalNames.PATTERN);
        List<OfDatabase> rows = new ArrayList<>();
        Map<String, OfDatabase> joined = new TreeMap<>();
        for (OfDatabase one : databases) {
            if (one.deletedAt().isPresent() && rehearsal.matcher(one.name()).matches()) {
                OfDatabase none =
                        new OfDatabase(REHEARSALS, one.tenant(), REHEARSALS, one.deletedAt(), 0, 0, 0, 0, 0, 0);
                joined.put(one.tenant(), sum(joined.getOrDefault(one.tenant(), none), one));
            } else {
                rows.add(one);
            }
        }
        rows.addAll(joined.values());
        // The sort is stable, so equal rows keep the order of the query.
        rows.sort(Comparator.comparingDouble(OfDatabase::cuHours)
                .thenComparingLong(OfDatabase::storedBytes)
                .reversed());
        return rows;
    }

    private static OfDatabase sum(OfDatabase row, OfDatabase more) {
        return new OfDatabase(
                row.id(),
                row.tenant(),
                row.name(),
                Stream.concat(row.deletedAt().stream(), more.deletedAt().stream())
                        .max(Comparator.naturalOrder()),
                row.cuHours() + more.cuHours(),
                row.egressBytes() + more.egressBytes(),
                row.storedBytes() + more.storedBytes(),
                row.storedByteHours() + more.storedByteHours(),
                row.historyBytes() + more.historyBytes(),
                row.historyByteHours() + more.historyByteHours());
    }

    private static OfDatabase ofDatabase(ResultSet row) throws SQLException {
        return new OfDatabase(
                row.getString(1),
                row.getString(2),
                row.getString(3),
                Optional.ofNullable(row.getTimestamp(4)).map(Timestamp::toInstant),
                row.getDouble(5),
                row.getLong(6),
                row.getLong(7),
                row.getDouble(8),
                row.getLong(9),
                row.getDouble(10));
    }

    private static OfTime ofTime(ResultSet row) throws SQLException {
        return new OfTime(row.getTimestamp(1).toInstant(), row.getDouble(2), row.getLong(3));
    }
}
