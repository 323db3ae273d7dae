package io.spg99.catalog.usage;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;
import static io.spg99.catalog.sql.Queries.updateUnique;

import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.tenant.Account;
import io.spg99.catalog.tenant.AccountPlan;
import io.spg99.lifecycle.metrics.MeterStore;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Stores by the hour what each database has used, also after its deletion, and compares that with the account's plan.
 */
public final class UsageRows {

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
        String sum = """
                SELECT coalesce(sum(cu_seconds), 0) / 3600, coalesce(sum(sent_bytes), 0)::bigint
                FROM catalog.usage WHERE hour >= ?""";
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

    public UsageReports reports() {
        return new UsageReports(sql);
    }
}
