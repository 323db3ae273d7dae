package io.spg99.catalog.tenant;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;
import static io.spg99.catalog.sql.Queries.updateUnique;

import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.sql.Tallies;
import io.spg99.gateway.login.ScramVerifier;
import io.spg99.lifecycle.setting.Protection;
import io.spg99.settings.Plural;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Stores the tenants and their credentials. */
public final class TenantRows {

    private static final String SELECT =
            "SELECT id, name, pg_user, deleting, created_at FROM catalog.tenant WHERE name IS NOT NULL";

    private final CatalogSql sql;
    private final MasterKey masterKey;
    private final Secrets secrets;
    private final Clock clock;
    private final LoginCache logins;

    public TenantRows(CatalogSql sql, MasterKey masterKey, Secrets secrets, Clock clock, LoginCache logins) {
        this.sql = sql;
        this.masterKey = masterKey;
        this.secrets = secrets;
        this.clock = clock;
        this.logins = logins;
    }

    /** Fails with {@link CatalogConflict} if the name is taken. */
    public CompletionStage<NewTenant> create(String name) {
        return create(name, secrets.login());
    }

    /** @param login a user that no tenant has, and a password of printable ASCII characters */
    public CompletionStage<NewTenant> create(String name, Credentials login) {
        Tenant tenant = new Tenant(secrets.id(), name, login.pgUser(), false, clock.instant());
        String password = login.password();
        return sql.transaction(connection -> {
            AccountPlan.checkRoom(connection, "tenant");
            insert(connection, tenant, password);
            return new NewTenant(tenant, new Credentials(tenant.pgUser(), password));
        });
    }

    private void insert(Connection connection, Tenant tenant, String password) throws SQLException {
        updateUnique(
                connection,
                () -> new CatalogConflict(
                        "a tenant named \"" + tenant.name() + "\" already exists: choose another name"),
                "INSERT INTO catalog.tenant (id, account_id, name, pg_user, sealed_password, verifier, created_at)"
                        + " VALUES (?, ?, ?, ?, ?, ?, ?)",
                tenant.id(),
                Account.ONLY,
                tenant.name(),
                tenant.pgUser(),
                masterKey.seal(connection, password, tenant.id()),
                Secrets.verifier(password, secrets.salt()),
                tenant.createdAt());
    }

    /**
     * Lists the tenants, oldest first.
     *
     * @param only the ID of the only tenant that the caller may see; empty for all
     */
    public CompletionStage<RowPage<Tenant>> list(Optional<String> only, int limit, long offset) {
        String select = SELECT + (only.isPresent() ? " AND id = ?" : "");
        String page = select + " ORDER BY created_at, id LIMIT " + limit + " OFFSET " + offset;
        Object[] values = only.stream().toArray();
        return sql.ofTenant(only.orElse(""))
                .transaction(connection -> new RowPage<>(
                        query(connection, page, TenantRows::tenant, values),
                        only.isPresent()
                                ? query(connection, select, TEXT, values).size()
                                : Tallies.amount(connection, Tallies.TENANTS)));
    }

    /** Lists the tenants whose names contain a text in any case. Short names come first, so an exact match does. */
    public CompletionStage<RowPage<Tenant>> search(Optional<String> only, String text, int limit, long offset) {
        String select = SELECT + " AND strpos(lower(name), lower(?)) > 0 AND ? IN (id, '')";
        return sql.ofTenant(only.orElse(""))
                .page(
                        select + " ORDER BY length(name), name",
                        "SELECT count(*) FROM (" + select + ") found",
                        TenantRows::tenant,
                        limit,
                        offset,
                        text,
                        only.orElse(""));
    }

    /** Finds a tenant by its name, or else by its ID. */
    public CompletionStage<Optional<Tenant>> find(String nameOrId) {
        String select = SELECT + " AND (name = ? OR id = ?) ORDER BY (name = ?) DESC LIMIT 1";
        return sql.ofTenant(nameOrId)
                .read(connection -> first(connection, select, TenantRows::tenant, nameOrId, nameOrId, nameOrId));
    }

    public static Tenant tenant(ResultSet row) throws SQLException {
        return new Tenant(
                row.getString("id"),
                row.getString("name"),
                row.getString("pg_user"),
                row.getBoolean("deleting"),
                row.getTimestamp("created_at").toInstant());
    }

    /** Returns the locale of new databases, by the ID of each of these tenants that has one. */
    public CompletionStage<Map<String, String>> locales(List<String> tenantIds) {
        String select = "SELECT tenant_id, locale FROM catalog.tenant_locale WHERE tenant_id = ANY (?)";
        return sql.ofTenant(tenantIds.stream().findFirst().orElse(""))
                .transaction(connection -> Queries.map(connection, select, row -> row.getString(2), tenantIds));
    }

    /** @param locale empty to leave the choice to the platform again */
    public CompletionStage<Done> setLocale(String tenantId, Optional<String> locale) {
        return sql.ofTenant(tenantId).change(connection -> {
            lock(connection, tenantId);
            update(connection, "DELETE FROM catalog.tenant_locale WHERE tenant_id = ?", tenantId);
            if (locale.isPresent()) {
                update(
                        connection,
                        "INSERT INTO catalog.tenant_locale SELECT id, ? FROM catalog.tenant WHERE id = ?",
                        locale,
                        tenantId);
            }
        });
    }

    /** Returns empty if there is no such tenant. */
    public CompletionStage<Optional<Credentials>> credentials(String tenantId) {
        return sql.ofTenant(tenantId)
                .first(
                        "SELECT pg_user, sealed_password FROM catalog.tenant WHERE id = ?",
                        row -> new Credentials(row.getString(1), masterKey.open(row.getBytes(2), tenantId)),
                        tenantId);
    }

    /**
     * Replaces the password, so that new logins cannot use the old one. Returns empty if there is no such tenant.
     *
     * <p>The salt stays, because the verifiers of the tenant's branches share it. A new salt would add nothing to a
     * password of 192 random bits.
     */
    public CompletionStage<Optional<Credentials>> rotate(String tenantId) {
        String password = secrets.password();
        String rotate = "UPDATE catalog.tenant SET sealed_password = ?, verifier = ? WHERE id = ? RETURNING pg_user";
        return logins.transaction(sql.ofTenant(tenantId), connection -> {
            Optional<ScramVerifier> before = verifier(connection, tenantId);
            if (before.isEmpty()) {
                return Optional.empty();
            }
            byte[] sealed = masterKey.seal(connection, password, tenantId);
            String verifier = before.get().withPassword(password).toStored();
            return first(connection, rotate, TEXT, sealed, verifier, tenantId)
                    .map(user -> new Credentials(user, password));
        });
    }

    /** Returns empty if there is no such tenant. */
    public static Optional<ScramVerifier> verifier(Connection connection, String tenantId) throws SQLException {
        return first(connection, "SELECT verifier FROM catalog.tenant WHERE id = ?", TEXT, tenantId)
                .map(ScramVerifier::parse);
    }

    /**
     * Removes a tenant without databases, or marks one that has some. Nobody can log in to a marked tenant or add a
     * database, and it is removed with its last database. Repeating it is harmless.
     *
     * @return the IDs of the databases that must be deleted now
     */
    public CompletionStage<List<String>> delete(String tenantId, boolean cascade) {
        return logins.transaction(sql.ofTenant(tenantId), connection -> {
            lock(connection, tenantId);
            List<String> databases = databases(connection, tenantId);
            if (!databases.isEmpty() && !cascade) {
                throw new CatalogConflict(
                        "the tenant has " + Plural.of(databases.size(), "database") + ": delete "
                                + (databases.size() == 1 ? "it" : "them") + " first, or use cascade=true",
                        "cascade=true");
            }
            requireNoneProtected(connection, tenantId);
            update(connection, "UPDATE catalog.tenant SET deleting = true WHERE id = ?", tenantId);
            removeIfEmpty(connection, tenantId);
            return databases;
        });
    }

    public static void lock(Connection connection, String tenantId) throws SQLException {
        update(connection, "SELECT FROM catalog.tenant WHERE id = ? FOR UPDATE", tenantId);
    }

    /**
     * Without this lock, the removals of a tenant's last two databases could each see the other, and keep the tenant.
     */
    public static void lockOwnerOf(Connection connection, String databaseId) throws SQLException {
        update(connection, """
                SELECT FROM catalog.tenant WHERE id = (SELECT tenant_id FROM catalog.database WHERE id = ?)
                FOR NO KEY UPDATE""", databaseId);
    }

    private static List<String> databases(Connection connection, String tenantId) throws SQLException {
        return query(connection, "SELECT id FROM catalog.listed_database WHERE tenant_id = ?", TEXT, tenantId);
    }

    private static void requireNoneProtected(Connection connection, String tenantId) throws SQLException {
        List<String> refusals = query(
                connection,
                "SELECT spec ->> 'tenant', name FROM catalog.listed_database WHERE tenant_id = ?"
                        + " AND coalesce(view, spec -> 'tunables') #>> '{more,protected}' = 'true' ORDER BY name LIMIT 1",
                row -> Protection.refusal(row.getString(1), row.getString(2), "deleted"),
                tenantId);
        if (!refusals.isEmpty()) {
            throw new CatalogConflict("nothing was deleted, because the database " + refusals.getFirst());
        }
    }

    /**
     * The last step of a tenant's deletion, once its last database is gone. If hidden databases are left, the tenant is
     * hidden too, and loses only its name and its keys.
     */
    public static void removeIfEmpty(Connection connection, String tenantId) throws SQLException {
        update(connection, """
                DELETE FROM catalog.tenant t WHERE id = ? AND deleting
                AND NOT EXISTS (SELECT FROM catalog.database d WHERE d.tenant_id = t.id)""", tenantId);
        update(connection, """
                WITH hidden AS (
                    UPDATE catalog.tenant t SET name = NULL WHERE id = ? AND deleting AND name IS NOT NULL
                    AND NOT EXISTS (SELECT FROM catalog.listed_database d WHERE d.tenant_id = t.id)
                    RETURNING id),
                grants AS (DELETE FROM catalog.sign_in_grant WHERE tenant_id IN (SELECT id FROM hidden))
                DELETE FROM catalog.api_key WHERE tenant_id IN (SELECT id FROM hidden)""", tenantId);
    }
}
