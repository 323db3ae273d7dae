package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.update;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Keeps a repeated purge or drop from reaching another database of the same name. Each record is written before the
 * first request has any effect, so a lost answer cannot get in between.
 */
public final class RepeatedDeletions {

    private final CatalogSql sql;

    public RepeatedDeletions(CatalogSql sql) {
        this.sql = sql;
    }

    /** From now on, only its ID purges a database of the same name that was deleted before this one. */
    public CompletionStage<Done> beforePurge(String databaseId) {
        return sql.ofDatabase(databaseId).change(connection -> beforePurge(connection, databaseId));
    }

    static void beforePurge(Connection connection, String databaseId) throws SQLException {
        update(connection, """
                INSERT INTO catalog.purge_needs_id
                SELECT earlier.id, false FROM catalog.database purged JOIN catalog.database earlier
                    ON earlier.spec ->> 'tenant' = purged.spec ->> 'tenant' AND earlier.spec ->> 'name' = purged.spec ->> 'name'
                WHERE purged.id = ? AND earlier.name IS NULL AND earlier.id <> purged.id
                    AND (earlier.view ->> 'deleted_at')::timestamptz <= coalesce((purged.view ->> 'deleted_at')::timestamptz, 'infinity')
                    AND NOT EXISTS (SELECT FROM catalog.purge_needs_id WHERE database_id = earlier.id)
                FOR KEY SHARE OF earlier ON CONFLICT DO NOTHING""", databaseId);
    }

    /** From now on, only its ID purges another deleted tenant of the same name. */
    public CompletionStage<Done> beforePurge(Tenant tenant) {
        return sql.ofTenant(tenant.id()).update("""
                    INSERT INTO catalog.purge_needs_id
                    SELECT id, true FROM catalog.database WHERE name IS NULL AND spec ->> 'tenant' = ? AND tenant_id <> ?
                    FOR KEY SHARE ON CONFLICT (database_id) DO UPDATE SET whole_tenant = true""", tenant.name(), tenant.id());
    }

    /** Returns those of these deleted databases that a purge by name does not reach. */
    public CompletionStage<List<String>> purgeNeedsId(List<String> databaseIds) {
        return sql.ofDatabases(databaseIds)
                .query(
                        "SELECT database_id FROM catalog.purge_needs_id WHERE database_id = ANY (?)",
                        Queries.TEXT,
                        databaseIds);
    }

    public CompletionStage<Boolean> purgeNeedsId(Tenant deleted) {
        return sql.ofTenant(deleted.id())
                .transaction(connection -> Queries.exists(
                        connection,
                        "SELECT FROM catalog.purge_needs_id JOIN catalog.database ON id = database_id"
                                + " WHERE whole_tenant AND tenant_id = ? LIMIT 1",
                        deleted.id()));
    }

    /** The next deletion of an undeleted database is the last one of its name. */
    static void afterUndelete(Connection connection, DatabaseSpec database) throws SQLException {
        update(connection, "DELETE FROM catalog.purge_needs_id WHERE database_id = ?", database.databaseId());
    }

    /** Returns the ID of the database that the first attempt of this {@code DROP DATABASE} has found. */
    public CompletionStage<String> beforeDrop(String requestId, String databaseId) {
        Instant now = ClusterClock.now();
        return sql.ofDatabase(databaseId)
                .one("""
                WITH old AS (DELETE FROM catalog.sql_drop WHERE request_id IN (
                    SELECT request_id FROM catalog.sql_drop WHERE begun_at < ? FOR UPDATE SKIP LOCKED))
                INSERT INTO catalog.sql_drop VALUES (?, ?, ?)
                ON CONFLICT (request_id) DO UPDATE SET begun_at = excluded.begun_at RETURNING database_id""", Queries.TEXT, now.minus(Duration.ofDays(1)), requestId, databaseId, now);
    }
}
