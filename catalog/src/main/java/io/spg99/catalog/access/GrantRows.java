package io.spg99.catalog.access;

import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.fair.Requester;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogLimit;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.lifecycle.model.ApiJson;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Stores the grants. A change or a deletion revokes the grant's keys in the same transaction. */
public final class GrantRows {

    /** Anybody can try to sign in, so all sign-ins together get one turn in the catalog's queue. */
    static final Requester SIGN_INS = Requester.of("sign-ins");

    /** Each sign-in of a person reads all grants of the provider. */
    static final int MOST_GRANTS = 1_000;

    /** The advisory lock that lets one change run at a time: "spg99gra" in ASCII. */
    private static final long LOCK = 0x7370673939677261L;

    private static final String SELECT = "SELECT g.*, t.name AS tenant, d.name AS database FROM catalog.sign_in_grant g"
            + " LEFT JOIN catalog.tenant t ON t.id = g.tenant_id LEFT JOIN catalog.database d ON d.id = g.database_id ";

    private static final String UPSERT = """
            INSERT INTO catalog.sign_in_grant VALUES (?, ?, ?, ?, ?::jsonb, ?, ?, ?, ?, ?, ?, ?, ?)
            ON CONFLICT (id) DO UPDATE SET
                (revision, provider, claims, scope, tenant_id, database_id, permissions, sql_access, lasting, key_seconds)
                = (excluded.revision, excluded.provider, excluded.claims, excluded.scope, excluded.tenant_id,
                   excluded.database_id, excluded.permissions, excluded.sql_access, excluded.lasting,
                   excluded.key_seconds)""";

    public record Stored(Grant grant, boolean isNew) {}

    private final CatalogSql sql;
    private final Secrets secrets;
    private final Clock clock;
    private final LoginCache directory;

    public GrantRows(CatalogSql sql, Secrets secrets, Clock clock, LoginCache directory) {
        this.sql = sql;
        this.secrets = secrets;
        this.clock = clock;
        this.directory = directory;
    }

    /** Fails with a {@link CatalogConflict} if the name is taken. */
    public CompletionStage<Grant> create(String name, Grant.Terms terms) {
        return sql.transaction(connection -> {
            if (lock(connection, name, terms).isPresent()) {
                throw new CatalogConflict("a grant with this name exists: choose another name, or change that grant");
            }
            return add(connection, name, terms);
        });
    }

    /** Creates or replaces a grant. Its keys stay only if nothing changes. */
    public CompletionStage<Stored> put(String name, Grant.Terms terms) {
        return revoking(sql.transaction(connection -> {
            Optional<Grant> found = lock(connection, name, terms);
            if (found.isEmpty()) {
                return new Stored(add(connection, name, terms), true);
            }
            Grant old = found.get();
            if (old.terms().equals(terms)) {
                return new Stored(old, false);
            }
            Grant changed = new Grant(old.id(), secrets.id(), name, terms, old.createdAt());
            store(connection, changed);
            revokeKeys(connection, old);
            return new Stored(changed, false);
        }));
    }

    /** Returns the grant that was deleted. */
    public CompletionStage<Optional<Grant>> delete(String name) {
        return revoking(sql.transaction(connection -> {
            update(connection, "SELECT pg_advisory_xact_lock(?)", LOCK);
            Optional<Grant> found = find(connection, name);
            if (found.isPresent()) {
                update(connection, "DELETE FROM catalog.sign_in_grant WHERE name = ?", name);
                revokeKeys(connection, found.get());
            }
            return found;
        }));
    }

    /**
     * Revokes the keys of the grants that must admit nobody, and returns the names of those grants. People who have
     * matched one can no longer choose it. Nothing is written unless there is something to revoke.
     */
    public CompletionStage<List<String>> revokeKeysOf(Predicate<Grant> refused) {
        return sql.transaction(connection -> {
            update(connection, "SELECT pg_advisory_xact_lock(?)", LOCK);
            List<Grant> grants = query(connection, SELECT + "ORDER BY g.name", GrantRows::grant).stream()
                    .filter(refused)
                    .toList();
            for (Grant grant : grants) {
                revokeKeys(connection, grant);
                for (String table : List.of("browser_key", "grant_choice")) {
                    String forget = " SET revisions = array_remove(revisions, ?) WHERE ? = ANY (revisions)";
                    update(connection, "UPDATE catalog." + table + forget, grant.revision(), grant.revision());
                }
            }
            return grants.stream().map(Grant::name).toList();
        });
    }

    /** Completes when no Gateway has a login of the revoked keys in its cache. */
    private <T> CompletionStage<T> revoking(CompletionStage<T> change) {
        return change.thenCompose(result -> directory.expiredEverywhere().thenApply(done -> result));
    }

    /**
     * The update of the grant's row has waited for the sign-ins that had locked it, so this statement sees their keys.
     */
    private static void revokeKeys(Connection connection, Grant grant) throws SQLException {
        update(connection, "DELETE FROM catalog.api_key WHERE grant_id = ?", grant.id());
    }

    private static Optional<Grant> lock(Connection connection, String name, Grant.Terms terms) throws SQLException {
        update(connection, "SELECT pg_advisory_xact_lock(?)", LOCK);
        if (!lockScope(connection, terms)) {
            throw new CatalogConflict("the grant's tenant or database is being deleted");
        }
        return find(connection, name);
    }

    /**
     * Keeps the grant's database and tenant until the transaction ends, in the order in which their deletion locks
     * them.
     *
     * @return false if one of them is gone
     */
    static boolean lockScope(Connection connection, Grant.Terms terms) throws SQLException {
        String database = "SELECT FROM catalog.listed_database WHERE id = ? FOR KEY SHARE";
        String tenant = "SELECT FROM catalog.tenant WHERE id = ? AND deleting IS NOT TRUE FOR KEY SHARE";
        return (terms.parent().isEmpty()
                        || exists(connection, database, terms.parent().get().id()))
                && (terms.tenantId().isEmpty() || exists(connection, tenant, terms.tenantId()));
    }

    private Grant add(Connection connection, String name, Grant.Terms terms) throws SQLException {
        if (one(connection, "SELECT count(*) FROM catalog.sign_in_grant", Queries.NUMBER) >= MOST_GRANTS) {
            throw new CatalogLimit("the platform has reached the limit of " + MOST_GRANTS + " grants: delete some");
        }
        Grant grant = new Grant(
                secrets.id(), secrets.id(), name, terms, clock.instant().truncatedTo(ChronoUnit.MILLIS));
        store(connection, grant);
        return grant;
    }

    private static void store(Connection connection, Grant grant) throws SQLException {
        Grant.Terms terms = grant.terms();
        update(
                connection,
                UPSERT,
                grant.id(),
                grant.revision(),
                grant.name(),
                terms.provider(),
                ApiJson.write(terms.claims()),
                terms.scope().word(),
                terms.tenantId(),
                terms.parent().map(ApiKey.Parent::id),
                terms.permissions().stream().map(Permission::word).toList(),
                terms.limits().sql().word(),
                terms.limits().lasting(),
                terms.keyLifetime().toSeconds(),
                grant.createdAt());
    }

    public CompletionStage<Optional<Grant>> find(String name) {
        return sql.of(SIGN_INS).transaction(connection -> find(connection, name));
    }

    private static Optional<Grant> find(Connection connection, String name) throws SQLException {
        return first(connection, SELECT + "WHERE g.name = ?", GrantRows::grant, name);
    }

    /** Returns those of the revisions that are still current. */
    static List<Grant> current(Connection connection, List<String> revisions) throws SQLException {
        return query(connection, SELECT + "WHERE g.revision = ANY (?) ORDER BY g.name", GrantRows::grant, revisions);
    }

    /** Returns the grants that a token of this provider can match, by name. */
    public CompletionStage<List<Grant>> of(String provider) {
        String select = SELECT + "WHERE g.provider = ? AND t.deleting IS NOT TRUE ORDER BY g.name";
        return sql.of(SIGN_INS).query(select, GrantRows::grant, provider);
    }

    /** Lists grants by name. Only a global key sees the global ones. */
    public CompletionStage<RowPage<Grant>> list(ApiKey reader, int limit, long offset) {
        String filter = "WHERE (? OR g.scope <> 'global')";
        return sql.of(reader.requester())
                .page(
                        SELECT + filter + " ORDER BY g.name",
                        "SELECT count(*) FROM catalog.sign_in_grant g " + filter,
                        GrantRows::grant,
                        limit,
                        offset,
                        reader.scope() == KeyScope.GLOBAL);
    }

    private static Grant grant(ResultSet row) throws SQLException {
        Map<String, String> claims = new HashMap<>();
        ApiJson.read(row.getString("claims"), JsonNode.class)
                .forEachEntry((name, value) -> claims.put(name, value.asText()));
        String parent = row.getString("database");
        return new Grant(
                row.getString("id"),
                row.getString("revision"),
                row.getString("name"),
                new Grant.Terms(
                        row.getString("provider"),
                        claims,
                        KeyScope.parse(row.getString("scope")).orElseThrow(),
                        Optional.ofNullable(row.getString("tenant_id")),
                        Optional.ofNullable(row.getString("tenant")),
                        Optional.ofNullable(row.getString("database_id")).map(id -> new ApiKey.Parent(id, parent)),
                        Arrays.stream((String[]) row.getArray("permissions").getArray())
                                .flatMap(word -> Permission.parse(word).stream())
                                .collect(Collectors.toSet()),
                        new ApiKey.Limits(
                                SqlAccess.parse(row.getString("sql_access")).orElse(SqlAccess.NONE),
                                row.getBoolean("lasting")),
                        Duration.ofSeconds(row.getInt("key_seconds"))),
                row.getTimestamp("created_at").toInstant());
    }
}
