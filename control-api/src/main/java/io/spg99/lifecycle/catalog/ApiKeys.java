package io.spg99.lifecycle.catalog;

import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/** API keys. Only hashes are stored: a lookup by hash leaks nothing useful through its timing. */
public final class ApiKeys {

    /** A key in use is written to no more often than this. */
    private static final Duration LAST_USED_STEP = Duration.ofMinutes(1);

    private static final int ID_BYTES = 16;

    private static final String SELECT = "SELECT k.id, k.name, k.scope, k.tenant_id, t.name AS tenant, k.permissions,"
            + " k.created_at, k.expires_at, k.last_used_at, k.database_id, d.name AS database"
            + " FROM catalog.api_key k LEFT JOIN catalog.tenant t ON t.id = k.tenant_id"
            + " LEFT JOIN catalog.database d ON d.id = k.database_id ";

    private final Sql sql;
    private final Secrets secrets;
    private final Clock clock;

    ApiKeys(Sql sql, Secrets secrets, Clock clock) {
        this.sql = sql;
        this.secrets = secrets;
        this.clock = clock;
    }

    /** Makes {@code apiKey} a global key with all permissions, unless it was revoked. Repeating it is harmless. */
    public CompletionStage<Done> ensure(String name, String apiKey) {
        ApiKey key = ensured(name, apiKey, clock.instant());
        return sql.transaction(connection -> {
            insert(connection, key, apiKey, "ON CONFLICT DO NOTHING");
            completeEarlierRevocation(connection, apiKey);
            return Done.getInstance();
        });
    }

    /** Returns the key that {@link #ensure} stores. Its id follows from the secret, so it needs no catalog. */
    public static ApiKey ensured(String name, String apiKey, Instant createdAt) {
        return new ApiKey(
                HexFormat.of().formatHex(Secrets.hash("id of " + apiKey), 0, ID_BYTES),
                name,
                Scope.GLOBAL,
                Optional.empty(),
                Optional.empty(),
                EnumSet.allOf(Permission.class),
                createdAt,
                Optional.empty(),
                Optional.empty());
    }

    /** Revokes the key if an earlier release did, which {@code revoked-keys.sql} records as the empty hash. */
    private static void completeEarlierRevocation(Connection connection, String apiKey) throws SQLException {
        try (PreparedStatement delete = connection.prepareStatement("""
                WITH earlier AS (DELETE FROM catalog.revoked_key WHERE hash = '' RETURNING hash)
                DELETE FROM catalog.api_key WHERE hash = ? AND EXISTS (SELECT FROM earlier)""")) {
            delete.setBytes(1, Secrets.hash(apiKey));
            delete.executeUpdate();
        }
    }

    /** @param tenant the one that it sees, with scope {@link Scope#TENANT}; empty with the others */
    public CompletionStage<NewApiKey> create(
            String name,
            Scope scope,
            Optional<Tenant> tenant,
            Set<Permission> permissions,
            Optional<Instant> expiresAt) {
        if ((scope == Scope.TENANT) != tenant.isPresent()) {
            throw new IllegalArgumentException("a tenant belongs to scope tenant alone: scope=" + scope);
        }
        return store(key(name, scope, tenant, permissions, expiresAt, Optional.empty()));
    }

    /** Creates a key for branches of {@code parent}. Its permissions apply only to those branches. */
    public CompletionStage<NewApiKey> createBranchKey(
            String name, Tenant tenant, DatabaseSpec parent, Optional<Instant> expiresAt) {
        return store(key(
                name,
                Scope.BRANCHES,
                Optional.of(tenant),
                Set.of(Permission.CAN_CREATE_DB, Permission.CAN_SCALE, Permission.CAN_DELETE),
                expiresAt,
                Optional.of(new ApiKey.Parent(parent.databaseId(), parent.name()))));
    }

    private CompletionStage<NewApiKey> store(ApiKey key) {
        String secret = secrets.apiKey();
        return sql.transaction(connection -> {
            insert(connection, key, secret, "");
            return new NewApiKey(key, secret);
        });
    }

    private ApiKey key(
            String name,
            Scope scope,
            Optional<Tenant> tenant,
            Set<Permission> permissions,
            Optional<Instant> expiresAt,
            Optional<ApiKey.Parent> parent) {
        return new ApiKey(
                secrets.id(),
                name,
                scope,
                tenant.map(Tenant::id),
                tenant.map(Tenant::name),
                permissions,
                clock.instant(),
                expiresAt,
                Optional.empty(),
                parent);
    }

    private static void insert(Connection connection, ApiKey key, String secret, String onConflict)
            throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO catalog.api_key"
                + " (id, account_id, name, hash, scope, tenant_id, permissions, created_at, expires_at, database_id)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?) " + onConflict)) {
            insert.setString(1, key.id());
            insert.setString(2, Account.ONLY);
            insert.setString(3, key.name());
            insert.setBytes(4, Secrets.hash(secret));
            insert.setString(5, key.scope().word());
            insert.setString(6, key.tenantId().orElse(null));
            insert.setArray(
                    7,
                    connection.createArrayOf(
                            "text",
                            key.permissions().stream().map(Permission::word).toArray()));
            insert.setTimestamp(8, Timestamp.from(key.createdAt()));
            insert.setTimestamp(9, key.expiresAt().map(Timestamp::from).orElse(null));
            insert.setString(10, key.parent().map(ApiKey.Parent::id).orElse(null));
            insert.executeUpdate();
        }
    }

    /** The key that a client has sent. Empty if there is none such, or none any longer. */
    public CompletionStage<Optional<ApiKey>> find(String apiKey) {
        byte[] hash = Secrets.hash(apiKey);
        return valid("WHERE k.hash = ?", select -> select.setBytes(1, hash)).thenApply(ApiKeys::first);
    }

    /** The same of one that has proved itself before and is known by its id since. */
    public CompletionStage<Optional<ApiKey>> findValid(String id) {
        return valid("WHERE k.id = ?", select -> select.setString(1, id)).thenApply(ApiKeys::first);
    }

    /** Returns those of the ids whose keys are still valid. */
    public CompletionStage<Set<String>> stillValid(Set<String> ids) {
        return valid(
                        "WHERE k.id = ANY (?)",
                        select -> select.setArray(1, select.getConnection().createArrayOf("text", ids.toArray())))
                .thenApply(keys -> keys.stream().map(ApiKey::id).collect(Collectors.toSet()));
    }

    private static Optional<ApiKey> first(List<ApiKey> keys) {
        return keys.stream().findFirst();
    }

    private interface Parameters {
        void set(PreparedStatement select) throws SQLException;
    }

    /** The keys of a tenant end when its deletion begins. The order of ids keeps two nodes from deadlocking. */
    private CompletionStage<List<ApiKey>> valid(String condition, Parameters parameters) {
        return sql.transaction(connection -> {
            Instant now = clock.instant();
            try (PreparedStatement select =
                    connection.prepareStatement(SELECT + condition + " AND t.deleting IS NOT TRUE ORDER BY k.id")) {
                parameters.set(select);
                List<ApiKey> found = keys(select).stream()
                        .filter(key ->
                                key.expiresAt().filter(end -> !end.isAfter(now)).isEmpty())
                        .toList();
                for (ApiKey key : found) {
                    if (isOld(key.lastUsedAt(), now)) {
                        used(connection, key.id(), now);
                    }
                }
                return found;
            }
        });
    }

    private static boolean isOld(Optional<Instant> lastUsedAt, Instant now) {
        return lastUsedAt.filter(last -> last.plus(LAST_USED_STEP).isAfter(now)).isEmpty();
    }

    private static void used(Connection connection, String id, Instant now) throws SQLException {
        try (PreparedStatement update =
                connection.prepareStatement("UPDATE catalog.api_key SET last_used_at = ? WHERE id = ?")) {
            update.setTimestamp(1, Timestamp.from(now));
            update.setString(2, id);
            update.executeUpdate();
        }
    }

    /** One of those that there are, valid or not. */
    public CompletionStage<Optional<ApiKey>> get(String id) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(SELECT + "WHERE k.id = ?")) {
                select.setString(1, id);
                return keys(select).stream().findFirst();
            }
        });
    }

    /** Oldest first; without the global ones for a key that is not global itself. */
    public CompletionStage<Page<ApiKey>> list(ApiKey reader, int limit, long offset) {
        String filter = "WHERE (? OR k.scope <> 'global')";
        return sql.transaction(connection -> {
            try (PreparedStatement count =
                            connection.prepareStatement("SELECT count(*) FROM catalog.api_key k " + filter);
                    PreparedStatement select = connection.prepareStatement(
                            SELECT + filter + " ORDER BY k.created_at, k.id LIMIT ? OFFSET ?")) {
                count.setBoolean(1, reader.scope() == Scope.GLOBAL);
                select.setBoolean(1, reader.scope() == Scope.GLOBAL);
                select.setInt(2, limit);
                select.setLong(3, offset);
                try (ResultSet total = count.executeQuery()) {
                    total.next();
                    return new Page<>(keys(select), total.getLong(1));
                }
            }
        });
    }

    private static List<ApiKey> keys(PreparedStatement select) throws SQLException {
        List<ApiKey> keys = new ArrayList<>();
        try (ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                keys.add(key(rows));
            }
        }
        return keys;
    }

    private static ApiKey key(ResultSet row) throws SQLException {
        String scope = row.getString("scope");
        String parent = row.getString("database");
        return new ApiKey(
                row.getString("id"),
                row.getString("name"),
                Scope.parse(scope)
                        .orElseThrow(() -> new IllegalStateException("catalog holds an unknown scope: " + scope)),
                Optional.ofNullable(row.getString("tenant_id")),
                Optional.ofNullable(row.getString("tenant")),
                // What a newer program may have given is nothing that this one can allow.
                Arrays.stream((String[]) row.getArray("permissions").getArray())
                        .flatMap(word -> Permission.parse(word).stream())
                        .collect(Collectors.toSet()),
                row.getTimestamp("created_at").toInstant(),
                Optional.ofNullable(row.getTimestamp("expires_at")).map(Timestamp::toInstant),
                Optional.ofNullable(row.getTimestamp("last_used_at")).map(Timestamp::toInstant),
                Optional.ofNullable(row.getString("database_id")).map(id -> new ApiKey.Parent(id, parent)));
    }

    /** Takes effect with the next request that brings the key, and is final: see {@code revoked-keys.sql}. */
    public CompletionStage<Done> revoke(String id) {
        return sql.transaction(connection -> {
            try (PreparedStatement delete = connection.prepareStatement("DELETE FROM catalog.api_key WHERE id = ?")) {
                delete.setString(1, id);
                delete.executeUpdate();
                return Done.getInstance();
            }
        });
    }
}
