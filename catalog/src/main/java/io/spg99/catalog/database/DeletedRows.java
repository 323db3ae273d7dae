package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;
import static io.spg99.catalog.sql.Queries.updateUnique;

import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.LabelFilter;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.catalog.tenant.AccountPlan;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.catalog.tenant.MaintenanceDatabases;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.catalog.usage.UsageRows;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.settings.Labels;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;

/**
 * The deleted databases whose data is kept. Their rows have no name. Neither has the row of a deleted tenant that has
 * only such databases left. The first view of a deletion hides a row. An undelete begins here, because the catalog
 * keeps names unique and checks the plan.
 */
public final class DeletedRows {

    private static final String NEWEST_FIRST = " ORDER BY (d.view ->> 'deleted_at')::timestamptz DESC, d.id";

    /**
     * Selects deleted databases. An empty part selects all.
     *
     * @param tenantId the one tenant that the caller may see
     * @param tenant an ID, or a name, which means every tenant that has it or was deleted with it
     * @param database a name or an ID
     * @param search a part of {@code tenant/database}, in any case
     * @param parent an ID, or a name, which means the database that has it now, or else those that had it
     */
    public record Filter(
            Optional<String> tenantId,
            Optional<String> tenant,
            Optional<String> database,
            Optional<String> search,
            Optional<String> parent) {}

    private final CatalogSql sql;
    private final LoginCache logins;

    public DeletedRows(CatalogSql sql, LoginCache logins) {
        this.sql = sql;
        this.logins = logins;
    }

    /** Locks a database's row, and returns the time of the deletion that its view has. */
    static Optional<String> lockDeletedAt(Connection connection, String databaseId) throws SQLException {
        String select = "SELECT view ->> 'deleted_at' FROM catalog.database WHERE id = ? FOR NO KEY UPDATE";
        return first(connection, select, TEXT, databaseId);
    }

    /** Hides a database, which looks like a removal to users. The caller has locked the tenant. */
    static void hide(Connection connection, String databaseId, Instant now) throws SQLException {
        String hide = "UPDATE catalog.database SET name = NULL WHERE id = ? RETURNING tenant_id";
        String tenantId = one(connection, hide, TEXT, databaseId);
        update(connection, "DELETE FROM catalog.sign_in_grant WHERE database_id = ?", databaseId);
        update(connection, "DELETE FROM catalog.api_key WHERE database_id = ?", databaseId);
        update(connection, "DELETE FROM catalog.sql_login WHERE database_id = ?", databaseId);
        TenantRows.removeIfEmpty(connection, tenantId);
        UsageRows.end(connection, databaseId, now);
        OperationRows.cancelThoseOfOthers(connection, databaseId);
    }

    /** Lists the databases that can be undeleted, the last deleted first. */
    public CompletionStage<RowPage<DatabaseRow>> list(Filter filter, int limit, long offset) {
        return list(filter, Labels.NONE, limit, offset);
    }

    /** Lists only those that have all these labels. */
    public CompletionStage<RowPage<DatabaseRow>> list(Filter filter, Labels labels, int limit, long offset) {
        SqlConditions wanted = LabelFilter.addTo(new SqlConditions(), labels)
                .and("d.name IS NULL AND d.view ->> 'purge_at' IS NOT NULL")
                .andIfPresent("d.tenant_id = ?", filter.tenantId())
                .andIfPresent("? IN (d.spec ->> 'tenant', d.tenant_id)", filter.tenant())
                .andIfPresent("? IN (d.spec ->> 'name', d.id)", filter.database())
                .andIfPresent(
                        "strpos(lower(concat(d.spec ->> 'tenant', '/', d.spec ->> 'name')), lower(?)) > 0",
                        filter.search())
                .andIfPresent("""
                        coalesce((SELECT id FROM catalog.database WHERE tenant_id = d.tenant_id AND name = ?), ?)
                        IN (d.spec #>> '{from,source,databaseId}', d.spec #>> '{from,source,databaseName}')""", filter.parent());
        String select = DatabaseRow.SELECT + wanted.where() + NEWEST_FIRST;
        String count = "SELECT count(*) FROM catalog.database d" + wanted.where();
        return sql.ofTenant(filter.tenantId().orElse(""))
                .page(select, count, DatabaseRow::read, limit, offset, wanted.values());
    }

    /** Returns the IDs of a tenant's hidden databases. */
    public CompletionStage<List<String>> of(String tenantId) {
        return sql.ofTenant(tenantId)
                .query("SELECT id FROM catalog.database WHERE tenant_id = ? AND name IS NULL", TEXT, tenantId);
    }

    /** Returns the storage that a tenant's deleted databases take, without those whose purge has begun. */
    public CompletionStage<Long> keptBytes(String tenantId) {
        return sql.ofTenant(tenantId)
                .one(
                        "SELECT coalesce(sum((view ->> 'storage_bytes')::bigint), 0) FROM catalog.database"
                                + " WHERE tenant_id = ? AND name IS NULL AND view ->> 'purge_at' IS NOT NULL",
                        Queries.NUMBER,
                        tenantId);
    }

    /** Returns the hidden tenant with this name or ID whose database was deleted last. */
    public CompletionStage<Optional<Tenant>> tenant(String nameOrId) {
        String select = """
                SELECT t.id, d.spec ->> 'tenant' AS name, t.pg_user, true AS deleting, t.created_at
                FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id
                WHERE t.name IS NULL AND d.name IS NULL AND ? IN (d.spec ->> 'tenant', t.id)""";
        return sql.ofTenant(nameOrId).first(select + NEWEST_FIRST + " LIMIT 1", TenantRows::tenant, nameOrId);
    }

    /**
     * Lists a hidden database again, and its tenant if that is hidden too. The database's actor must be told next;
     * until its view shows that, the {@link Reconciler} does so too. Fails with {@link CatalogConflict} or {@link
     * CatalogLimit}.
     *
     * @param deleted the row as the caller has seen it when it checked its rights
     * @param names has the names that the database and its tenant get
     */
    public CompletionStage<Done> undelete(DatabaseRow deleted, DatabaseSpec names) {
        return logins.change(sql.ofTenant(names.tenantId()), connection -> {
            if (!MaintenanceDatabases.NAMES.contains(names.name())) {
                AccountPlan.checkRoom(connection, "database");
            }
            if (deleted.deleting()) {
                AccountPlan.checkRoom(connection, "tenant");
            }
            TenantRows.lock(connection, names.tenantId());
            requireUnchanged(connection, deleted);
            ErasureRows.requireNotErased(connection, deleted.id());
            if (deleted.deleting()) {
                undeleteTenant(connection, names);
            }
            name(connection, names);
            RepeatedDeletions.afterUndelete(connection, names);
            update(
                    connection,
                    "UPDATE catalog.role_state SET dropped_by = NULL WHERE database_id = ?",
                    names.databaseId());
            UsageRows.resume(connection, names);
        });
    }

    private static void requireUnchanged(Connection connection, DatabaseRow seen) throws SQLException {
        String select = DatabaseRow.SELECT + "WHERE d.id = ? AND d.view ->> 'purge_at' IS NOT NULL FOR UPDATE OF d";
        boolean same = query(connection, select, DatabaseRow::read, seen.spec().databaseId()).stream()
                .anyMatch(now -> now.hidden()
                        && now.deleting() == seen.deleting()
                        && now.spec().tenant().equals(seen.spec().tenant())
                        && now.deletedAt().equals(seen.deletedAt()));
        if (!same) {
            throw new CatalogConflict("another request has just changed the database or its tenant: try again");
        }
    }

    private static void undeleteTenant(Connection connection, DatabaseSpec names) throws SQLException {
        Supplier<CatalogConflict> taken = () -> new CatalogConflict(
                "the database's tenant was deleted, and another tenant has the name \"" + names.tenant()
                        + "\" now: give the deleted one a free name in field \"tenant\"",
                "tenant");
        String undelete = "UPDATE catalog.tenant SET name = ?, deleting = false WHERE id = ? AND name IS NULL";
        if (updateUnique(connection, taken, undelete, names.tenant(), names.tenantId()) == 0) {
            throw new CatalogConflict("the tenant is still being deleted: try again when it is gone");
        }
        update(
                connection,
                "UPDATE catalog.database SET spec = jsonb_set(spec, '{tenant}', to_jsonb(?::text)) WHERE tenant_id = ?",
                names.tenant(),
                names.tenantId());
    }

    private static void name(Connection connection, DatabaseSpec names) throws SQLException {
        Supplier<CatalogConflict> taken = () -> new CatalogConflict(
                "another database has the name \"" + names.name()
                        + "\" now: give the deleted one a free name in field \"name\"",
                "name");
        updateUnique(connection, taken, """
                UPDATE catalog.database SET name = ?, spec = jsonb_set(spec, '{name}', to_jsonb(?::text))
                WHERE id = ?""", names.name(), names.name(), names.databaseId());
    }
}
