package io.spg99.catalog.access;

import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.base.fair.Requester;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.tenant.Account;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/** Stores the API keys as hashes. A lookup by hash leaks nothing useful through its timing. */
public final class ApiKeyRows {

    /** The time of a key's last use is written at most this often. */
    private static final Duration LAST_USED_STEP = Duration.ofMinutes(1);

    /** An expired key of a sign-in is kept for this long, so that a node whose clock is ahead deletes no valid one. */
    private static final Duration KEPT_AFTER_EXPIRY = Duration.ofHours(1);

    private static final int ID_BYTES = 16;

    private static final String SELECT = "SELECT k.id, k.name, k.scope, k.tenant_id, t.name AS tenant, k.permissions,"
            + " k.created_at, k.expires_at, k.last_used_at, k.database_id, d.name AS database,"
            + " k.sql_access, k.lasting, k.grant_id, k.issuer, k.subject, k.person, k.run"
            + " FROM catalog.api_key k LEFT JOIN catalog.tenant t ON t.id = k.tenant_id"
            + " LEFT JOIN catalog.database d ON d.id = k.database_id ";

    private static final String INSERT = "INSERT INTO catalog.api_key"
            + " (id, account_id, name, hash, scope, tenant_id, permissions, created_at, expires_at, database_id,"
            + " sql_access, lasting, grant_id, issuer, subject, person, run)"
            + " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ";

    private final CatalogSql sql;
    private final Secrets secrets;
    private final Clock clock;

    public ApiKeyRows(CatalogSql sql, Secrets secrets, Clock clock) {
        this.sql = sql;
        this.secrets = secrets;
        this.clock = clock;
    }

    /** Makes {@code apiKey} a global key with all permissions, unless it was revoked. Repeating it is harmless. */
    public CompletionStage<Done> ensure(String name, String apiKey) {
        ApiKey key = ensured(name, apiKey, clock.instant());
        return sql.change(connection -> {
            insert(connection, key, apiKey, "ON CONFLICT DO NOTHING");
            completeEarlierRevocation(connection, apiKey);
        });
    }

    /** Returns the key that {@link #ensure} stores. Its id follows from the secret, so it needs no catalog. */
    public static ApiKey ensured(String name, String apiKey, Instant createdAt) {
        return new ApiKey(
                HexFormat.of().formatHex(Secrets.hash("id of " + apiKey), 0, ID_BYTES),
                name,
                KeyScope.GLOBAL,
                Optional.empty(),
                Optional.empty(),
                EnumSet.allOf(Permission.class),
                createdAt,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** Revokes the key if an earlier release did, which {@code revoked-keys.sql} records as the empty hash. */
    private static void completeEarlierRevocation(Connection connection, String apiKey) throws SQLException {
        update(connection, """
                WITH earlier AS (DELETE FROM catalog.revoked_key WHERE hash = '' RETURNING hash)
                DELETE FROM catalog.api_key WHERE hash = ? AND EXISTS (SELECT FROM earlier)""", Secrets.hash(apiKey));
    }

    /** @param tenant the one tenant that the key sees, with scope {@link KeyScope#TENANT}; empty with other scopes */
    public CompletionStage<NewApiKey> create(
            String name,
            KeyScope scope,
            Optional<Tenant> tenant,
            Set<Permission> permissions,
            Optional<Instant> expiresAt,
            Optional<ApiKey.Limits> limits) {
        if ((scope == KeyScope.TENANT) != tenant.isPresent()) {
            throw new IllegalArgumentException("a tenant belongs to scope tenant alone: scope=" + scope);
        }
        return store(key(name, scope, tenant, permissions, expiresAt, Optional.empty(), limits));
    }

    /** Creates a key for branches of {@code parent}. Its permissions apply only to those branches. */
    public CompletionStage<NewApiKey> createBranchKey(
            String name,
            Tenant tenant,
            DatabaseSpec parent,
            Optional<Instant> expiresAt,
            Optional<ApiKey.Limits> limits) {
        return store(key(
                name,
                KeyScope.BRANCHES,
                Optional.of(tenant),
                Set.of(Permission.CAN_CREATE_DB, Permission.CAN_SCALE, Permission.CAN_DELETE),
                expiresAt,
                Optional.of(new ApiKey.Parent(parent.databaseId(), parent.name())),
                limits));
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
            KeyScope scope,
            Optional<Tenant> tenant,
            Set<Permission> permissions,
            Optional<Instant> expiresAt,
            Optional<ApiKey.Parent> parent,
            Optional<ApiKey.Limits> limits) {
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
                parent,
                limits,
                Optional.empty());
    }

    static void insert(Connection connection, ApiKey key, String secret, String onConflict) throws SQLException {
        update(
                connection,
                INSERT + onConflict,
                key.id(),
                Account.ONLY,
                key.name(),
                Secrets.hash(secret),
                key.scope().word(),
                key.tenantId(),
                key.permissions().stream().map(Permission::word).toList(),
                key.createdAt(),
                key.expiresAt(),
                key.parent().map(ApiKey.Parent::id),
                key.limits().map(limits -> limits.sql().word()),
                key.isLasting(),
                key.signIn().map(ApiKey.SignIn::grantId),
                key.signIn().map(ApiKey.SignIn::issuer),
                key.signIn().map(ApiKey.SignIn::subject),
                key.signIn().map(ApiKey.SignIn::person),
                key.signIn().flatMap(ApiKey.SignIn::run));
    }

    /** Returns the key that a client has sent, or empty if it is unknown or no longer valid. */
    public CompletionStage<Optional<ApiKey>> find(String apiKey) {
        return valid("WHERE k.hash = ?", Secrets.hash(apiKey), Integer.toString(apiKey.hashCode()))
                .thenApply(ApiKeyRows::first);
    }

    /** Does the same by the ID, for a key whose secret was checked earlier. */
    public CompletionStage<Optional<ApiKey>> findValid(String id) {
        return valid("WHERE k.id = ?", id, id).thenApply(ApiKeyRows::first);
    }

    /** Returns those of the ids whose keys are still valid. */
    public CompletionStage<Set<String>> stillValid(Set<String> ids) {
        return valid("WHERE k.id = ANY (?)", ids, "")
                .thenApply(keys -> keys.stream().map(ApiKey::id).collect(Collectors.toSet()));
    }

    private static Optional<ApiKey> first(List<ApiKey> keys) {
        return keys.stream().findFirst();
    }

    /**
     * The keys of a tenant end when its deletion begins. The order of ids keeps two nodes from deadlocking.
     *
     * @param name tells the keys apart in the catalog's queue, where they take turns before their tenants are known
     */
    private CompletionStage<List<ApiKey>> valid(String condition, Object value, String name) {
        String select = SELECT + condition + " AND t.deleting IS NOT TRUE ORDER BY k.id";
        return sql.of(new Requester("unchecked keys", name)).transaction(connection -> {
            Instant now = clock.instant();
            List<ApiKey> found = query(connection, select, ApiKeyRows::key, value).stream()
                    .filter(key ->
                            key.expiresAt().filter(end -> !end.isAfter(now)).isEmpty())
                    .toList();
            for (ApiKey key : found) {
                if (isOld(key.lastUsedAt(), now)) {
                    update(connection, "UPDATE catalog.api_key SET last_used_at = ? WHERE id = ?", now, key.id());
                }
            }
            return found;
        });
    }

    private static boolean isOld(Optional<Instant> lastUsedAt, Instant now) {
        return lastUsedAt
                .filter(last -> last.plus(LAST_USED_STEP).isAfter(now) && !ClusterClock.isAhead(last, now))
                .isEmpty();
    }

    /** Returns the key with this ID, whether it is valid or not. */
    public CompletionStage<Optional<ApiKey>> get(String id) {
        return sql.first(SELECT + "WHERE k.id = ?", ApiKeyRows::key, id);
    }

    /**
     * Lists the keys, oldest first. Only a global key sees the global ones.
     *
     * @param search a part of the name in any case, or a whole ID; empty for all
     */
    public CompletionStage<RowPage<ApiKey>> list(ApiKey reader, String search, int limit, long offset) {
        String filter = "WHERE (? OR k.scope <> 'global') AND (strpos(lower(k.name), lower(?)) > 0 OR k.id = ?)";
        String select = SELECT + filter + " ORDER BY k.created_at, k.id";
        String count = "SELECT count(*) FROM catalog.api_key k " + filter;
        return sql.of(reader.requester())
                .page(select, count, ApiKeyRows::key, limit, offset, reader.scope() == KeyScope.GLOBAL, search, search);
    }

    private static ApiKey key(ResultSet row) throws SQLException {
        String scope = row.getString("scope");
        String parent = row.getString("database");
        return new ApiKey(
                row.getString("id"),
                row.getString("name"),
                KeyScope.parse(scope)
                        .orElseThrow(() -> new IllegalStateException("catalog holds an unknown scope: " + scope)),
                Optional.ofNullable(row.getString("tenant_id")),
                Optional.ofNullable(row.getString("tenant")),
                // A permission that only a newer program knows is ignored.
                Arrays.stream((String[]) row.getArray("permissions").getArray())
                        .flatMap(word -> Permission.parse(word).stream())
                        .collect(Collectors.toSet()),
                row.getTimestamp("created_at").toInstant(),
                Optional.ofNullable(row.getTimestamp("expires_at")).map(Timestamp::toInstant),
                Optional.ofNullable(row.getTimestamp("last_used_at")).map(Timestamp::toInstant),
                Optional.ofNullable(row.getString("database_id")).map(id -> new ApiKey.Parent(id, parent)),
                limits(row),
                signIn(row));
    }

    private static Optional<ApiKey.Limits> limits(ResultSet row) throws SQLException {
        boolean lasting = row.getBoolean("lasting");
        return Optional.ofNullable(row.getString("sql_access"))
                .map(word -> new ApiKey.Limits(SqlAccess.parse(word).orElse(SqlAccess.NONE), lasting));
    }

    private static Optional<ApiKey.SignIn> signIn(ResultSet row) throws SQLException {
        String grant = row.getString("grant_id");
        return grant == null
                ? Optional.empty()
                : Optional.of(new ApiKey.SignIn(
                        grant,
                        row.getString("issuer"),
                        row.getString("subject"),
                        row.getString("person"),
                        Optional.ofNullable(row.getString("run"))));
    }

    /** Deletes the expired keys of sign-ins. A key that somebody has created stays in the list until it is revoked. */
    public CompletionStage<Done> sweep() {
        String delete = """
                DELETE FROM catalog.api_key WHERE id IN (
                    SELECT id FROM catalog.api_key WHERE grant_id IS NOT NULL AND expires_at < ?
                    FOR UPDATE SKIP LOCKED)""";
        return sql.change(connection -> {
            Instant certain = ClockRow.at(connection, clock.instant()).earliest();
            update(connection, delete, certain.minus(KEPT_AFTER_EXPIRY));
        });
    }

    /** Revokes a key from its next request on. That is final: see {@code revoked-keys.sql}. */
    public CompletionStage<Done> revoke(String id) {
        return sql.update("DELETE FROM catalog.api_key WHERE id = ?", id);
    }
}
