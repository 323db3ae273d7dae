package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.TEXT;

import io.spg99.catalog.sql.CatalogSql;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Lists the databases that have an enabled subscription, and must therefore stay awake. */
public final class SubscriberRows {

    private final CatalogSql sql;

    public SubscriberRows(CatalogSql sql) {
        this.sql = sql;
    }

    /** Returns the ids of the databases that have an enabled subscription, in their order after {@code afterId}. */
    CompletionStage<List<String>> ids(String afterId, int limit) {
        return sql.query("""
                SELECT id FROM catalog.subscriber JOIN catalog.listed_database ON id = database_id
                WHERE database_id > ? ORDER BY database_id LIMIT ?""", TEXT, afterId, limit);
    }

    /** Returns the name of one of the tenant's databases that has a subscription with a source. */
    public CompletionStage<Optional<String>> firstOf(String tenantId) {
        return sql.first("""
                SELECT name FROM catalog.listed_database
                WHERE tenant_id = ? AND view ->> 'state' <> 'deleting' AND (view -> 'subscriptions' -> 0 IS NOT NULL
                    OR id IN (SELECT database_id FROM catalog.subscriber))
                ORDER BY name LIMIT 1""", TEXT, tenantId);
    }

    /** Returns whether a database has an enabled subscription. */
    public CompletionStage<Boolean> isSubscriber(String databaseId) {
        return sql.ofDatabase(databaseId)
                .first("SELECT database_id FROM catalog.subscriber WHERE database_id = ?", TEXT, databaseId)
                .thenApply(Optional::isPresent);
    }

    public CompletionStage<Done> save(String databaseId, boolean subscribed) {
        String change = subscribed
                ? "INSERT INTO catalog.subscriber SELECT id FROM catalog.database WHERE id = ? ON CONFLICT DO NOTHING"
                : "DELETE FROM catalog.subscriber WHERE database_id = ?";
        return sql.ofDatabase(databaseId).update(change, databaseId);
    }
}
