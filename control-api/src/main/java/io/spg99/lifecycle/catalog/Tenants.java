package io.spg99.lifecycle.catalog;

import io.spg99.gateway.login.ScramVerifier;
import io.spg99.lifecycle.model.Protection;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Tenants and their credentials. */
public final class Tenants {

    private static final String COLUMNS = "id, name, pg_user, deleting, created_at";

    static final SealedColumn SEALED =
            new SealedColumn("catalog.tenant", "sealed_password", List.of("id"), List::getFirst);

    private final Sql sql;
    private final MasterKey masterKey;
    private final Secrets secrets;
    private final Clock clock;
    private final TenantLogins logins;

    Tenants(Sql sql, MasterKey masterKey, Secrets secrets, Clock clock, TenantLogins logins) {
        this.sql = sql;
        this.masterKey = masterKey;
        this.secrets = secrets;
        this.clock = clock;
        this.logins = logins;
    }

    /** Fails with {@link CatalogConflict} if the name is taken. */
    public CompletionStage<NewTenant> create(String name) {
        Tenant tenant = new Tenant(secrets.id(), name, secrets.pgUser(), false, clock.instant());
        String password = secrets.password();
        return sql.transaction(connection -> {
            Plan.checkRoom(connection, "tenant");
            insert(connection, tenant, password);
            return new NewTenant(tenant, new Credentials(tenant.pgUser(), password));
        });
    }

    private void insert(Connection connection, Tenant tenant, String password) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO catalog.tenant"
                + " (id, account_id, name, pg_user, sealed_password, verifier, created_at)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)")) {
            insert.setString(1, tenant.id());
            insert.setString(2, Account.ONLY);
            insert.setString(3, tenant.name());
            insert.setString(4, tenant.pgUser());
            insert.setBytes(5, masterKey.seal(connection, password, tenant.id()));
            insert.setString(6, Secrets.verifier(password, secrets.salt()));
            insert.setTimestamp(7, Timestamp.from(tenant.createdAt()));
            insert.executeUpdate();
        } catch (SQLException e) {
            if (Sql.isDuplicate(e)) {
                throw new CatalogConflict(
                        "a tenant named \"" + tenant.name() + "\" already exists: choose another name");
            }
            throw e;
        }
    }

    /**
     * Oldest first.
     *
     * @param only id of the one that may be seen; empty for all
     */
    public CompletionStage<Page<Tenant>> list(Optional<String> only, int limit, long offset) {
        String from = " FROM catalog.tenant WHERE name IS NOT NULL" + (only.isPresent() ? " AND id = ?" : "");
        Object[] values = only.stream().toArray();
        return sql.transaction(connection -> new Page<>(
                Queries.query(
                        connection,
                        "SELECT " + COLUMNS + from + " ORDER BY created_at, id LIMIT " + limit + " OFFSET " + offset,
                        Tenants::tenant,
                        values),
                only.isPresent()
                        ? Queries.query(connection, "SELECT" + from, row -> true, values)
                                .size()
                        : Tallies.amount(connection, Tallies.TENANTS)));
    }

    /** By name, or else by id. */
    public CompletionStage<Optional<Tenant>> find(String nameOrId) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    "SELECT " + COLUMNS + " FROM catalog.tenant WHERE name IS NOT NULL AND (name = ? OR id = ?)"
                            + " ORDER BY (name = ?) DESC LIMIT 1")) {
                select.setString(1, nameOrId);
                select.setString(2, nameOrId);
                select.setString(3, nameOrId);
                try (ResultSet rows = select.executeQuery()) {
                    return rows.next() ? Optional.of(tenant(rows)) : Optional.<Tenant>empty();
                }
            }
        });
    }

    private static Tenant tenant(ResultSet row) throws SQLException {
        return new Tenant(
                row.getString("id"),
                row.getString("name"),
                row.getString("pg_user"),
                row.getBoolean("deleting"),
                instant(row));
    }

    private static Instant instant(ResultSet row) throws SQLException {
        return row.getTimestamp("created_at").toInstant();
    }

    /** Empty if there is no such tenant. */
    public CompletionStage<Optional<Credentials>> credentials(String tenantId) {
        return sql.transaction(connection -> {
            try (PreparedStatement select =
                    connection.prepareStatement("SELECT pg_user, sealed_password FROM catalog.tenant WHERE id = ?")) {
                select.setString(1, tenantId);
                try (ResultSet rows = select.executeQuery()) {
                    return rows.next()
                            ? Optional.of(
                                    new Credentials(rows.getString(1), masterKey.open(rows.getBytes(2), tenantId)))
                            : Optional.<Credentials>empty();
                }
            }
        });
    }

    /**
     * Gives a new password; the old one is void for new logins. Empty if there is no such tenant.
     *
     * <p>The salt stays, because the verifiers of the tenant's branches share it. A new salt would add nothing to a
     * password of 192 random bits.
     */
    public CompletionStage<Optional<Credentials>> rotate(String tenantId) {
        String password = secrets.password();
        return sql.<Optional<Credentials>>transaction(connection -> {
                    Optional<ScramVerifier> before = verifier(connection, tenantId);
                    if (before.isEmpty()) {
                        return Optional.empty();
                    }
                    try (PreparedStatement update = connection.prepareStatement("UPDATE catalog.tenant"
                            + " SET sealed_password = ?, verifier = ? WHERE id = ? RETURNING pg_user")) {
                        update.setBytes(1, masterKey.seal(connection, password, tenantId));
                        update.setString(2, before.get().withPassword(password).toStored());
                        update.setString(3, tenantId);
                        try (ResultSet rows = update.executeQuery()) {
                            return rows.next()
                                    ? Optional.of(new Credentials(rows.getString(1), password))
                                    : Optional.empty();
                        }
                    }
                })
                .whenComplete((done, failure) -> logins.written(failure));
    }

    /** Returns empty if there is no such tenant. */
    static Optional<ScramVerifier> verifier(Connection connection, String tenantId) throws SQLException {
        try (PreparedStatement select =
                connection.prepareStatement("SELECT verifier FROM catalog.tenant WHERE id = ?")) {
            select.setString(1, tenantId);
            try (ResultSet rows = select.executeQuery()) {
                return rows.next() ? Optional.of(ScramVerifier.parse(rows.getString(1))) : Optional.empty();
            }
        }
    }

    /**
     * Removes a tenant without databases, or marks one that has some: nobody can log in to it or add a database any longer,
     * and it goes with the last database. Repeating it is harmless.
     *
     * @return ids of the databases that must be deleted now
     */
    public CompletionStage<List<String>> delete(String tenantId, boolean cascade) {
        return sql.<List<String>>transaction(connection -> {
                    lock(connection, tenantId);
                    List<String> databases = databases(connection, tenantId);
                    if (!databases.isEmpty() && !cascade) {
                        throw new CatalogConflict("the tenant has " + databases.size()
                                + " databases: delete them first, or use cascade=true");
                    }
                    requireNoneProtected(connection, tenantId);
                    update(connection, tenantId, "UPDATE catalog.tenant SET deleting = true WHERE id = ?");
                    removeIfEmpty(connection, tenantId);
                    return databases;
                })
                .whenComplete((done, failure) -> logins.written(failure));
    }

    static void lock(Connection connection, String tenantId) throws SQLException {
        try (PreparedStatement lock =
                connection.prepareStatement("SELECT FROM catalog.tenant WHERE id = ? FOR UPDATE")) {
            lock.setString(1, tenantId);
            lock.execute();
        }
    }

    /** Without this lock, the removals of a tenant's last two databases could each see the other, and keep the tenant. */
    static void lockOwnerOf(Connection connection, String databaseId) throws SQLException {
        try (PreparedStatement lock = connection.prepareStatement("SELECT FROM catalog.tenant"
                + " WHERE id = (SELECT tenant_id FROM catalog.database WHERE id = ?) FOR NO KEY UPDATE")) {
            lock.setString(1, databaseId);
            lock.execute();
        }
    }

    private static List<String> databases(Connection connection, String tenantId) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement(
                "SELECT id FROM catalog.database WHERE tenant_id = ? AND name IS NOT NULL")) {
            select.setString(1, tenantId);
            List<String> ids = new ArrayList<>();
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    ids.add(rows.getString(1));
                }
            }
            return ids;
        }
    }

    private static void requireNoneProtected(Connection connection, String tenantId) throws SQLException {
        List<String> refusals = Queries.query(
                connection,
                "SELECT spec ->> 'tenant', name FROM catalog.database WHERE tenant_id = ? AND name IS NOT NULL"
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
    static void removeIfEmpty(Connection connection, String tenantId) throws SQLException {
        update(
                connection,
                tenantId,
                "DELETE FROM catalog.tenant t WHERE id = ? AND deleting"
                        + " AND NOT EXISTS (SELECT FROM catalog.database d WHERE d.tenant_id = t.id)");
        update(connection, tenantId, """
                WITH hidden AS (
                    UPDATE catalog.tenant t SET name = NULL WHERE id = ? AND deleting AND name IS NOT NULL
                    AND NOT EXISTS (SELECT FROM catalog.database d WHERE d.tenant_id = t.id AND d.name IS NOT NULL)
                    RETURNING id)
                DELETE FROM catalog.api_key WHERE tenant_id IN (SELECT id FROM hidden)""");
    }

    private static void update(Connection connection, String tenantId, String command) throws SQLException {
        try (PreparedStatement update = connection.prepareStatement(command)) {
            update.setString(1, tenantId);
            update.executeUpdate();
        }
    }
}
