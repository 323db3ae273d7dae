package io.spg99.catalog.role;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;
import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.stream.Collectors.partitioningBy;
import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import io.spg99.catalog.access.TemporaryLoginRows;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.compute.sql.LoginScope;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The catalog's copy of the logins that owners have created, by database. The Gateways check passwords against it. */
public final class RoleLogins {

    /** A new verifier from a writer was set in that database. One from a seal has come with the copied data. */
    private enum Sender {
        WRITER,
        SEAL
    }

    private static final String COLUMNS = "role, verifier, extract(epoch FROM valid_until)::bigint";

    private static final String READ_ALL = "SELECT " + COLUMNS + " FROM catalog.login WHERE database_id = ?";

    private static final String READ_WITH_PARKED =
            READ_ALL + " UNION ALL SELECT " + COLUMNS + " FROM catalog.parked_login WHERE database_id = ?";

    private static final String PARK_OTHERS = """
            WITH removed AS (DELETE FROM catalog.login WHERE database_id = ? AND role <> ALL (?) RETURNING *)
            INSERT INTO catalog.parked_login SELECT database_id, role, verifier, valid_until FROM removed
            ON CONFLICT (database_id, role) DO UPDATE SET verifier = excluded.verifier, valid_until = excluded.valid_until""";

    private static final String READ = READ_ALL + " AND role = ANY (?)";

    /** A database that is being deleted may be gone already. */
    private static final String WRITE = """
            INSERT INTO catalog.login AS old (database_id, role, verifier, valid_until, own_verifier)
            SELECT d.id, sent.role, sent.verifier, to_timestamp(sent.valid_until), CASE WHEN ? THEN sent.verifier END
            FROM catalog.database d, unnest(?, ?, ?) sent (role, verifier, valid_until) WHERE d.id = ?
            ON CONFLICT (database_id, role)
                DO UPDATE SET verifier = excluded.verifier, valid_until = excluded.valid_until,
                    own_verifier = coalesce(nullif(excluded.own_verifier, old.verifier), old.own_verifier)""";

    private static final String REMEMBER_OWN = """
            INSERT INTO catalog.own_password
            SELECT database_id, sha256(convert_to(verifier, 'UTF8')) FROM catalog.login
            WHERE database_id = ? AND role = ANY (?) AND verifier = own_verifier ON CONFLICT DO NOTHING""";

    /** An undo can bring back a password that was set in the database earlier, and a reset must keep that one too. */
    private static final String RECOGNISE_OWN = """
            UPDATE catalog.login l SET own_verifier = verifier WHERE database_id = ? AND role = ANY (?)
            AND EXISTS (SELECT FROM catalog.own_password
                        WHERE database_id = l.database_id AND sha256 = sha256(convert_to(l.verifier, 'UTF8')))""";

    private static final String ONCE_OWN = """
            SELECT verifier FROM unnest(?) verifier JOIN catalog.own_password ON sha256 = sha256(convert_to(verifier, 'UTF8'))
            WHERE database_id = ?""";

    private static final String FORGET_OLDEST = """
            DELETE FROM catalog.own_password WHERE (database_id, sha256) IN (
                SELECT database_id, sha256 FROM catalog.own_password WHERE database_id = ?
                ORDER BY set_at DESC OFFSET 1000)""";

    private static final Logger LOG = LoggerFactory.getLogger(RoleLogins.class);

    private final CatalogSql sql;
    private final LoginCache cache;

    public RoleLogins(CatalogSql sql, LoginCache cache) {
        this.sql = sql;
        this.cache = cache;
    }

    /**
     * Makes these the only logins in the scope. Rows that are right are only read, because each wake sends them again.
     */
    public CompletionStage<Done> write(String databaseId, LoginScope scope, List<Login> logins) {
        return save(databaseId, connection -> {
                    List<Login> before = new ArrayList<>(removeOthers(connection, databaseId, scope, logins));
                    List<Login> different =
                            OutdatedLogins.without(connection, databaseId, different(connection, databaseId, logins));
                    before.addAll(stored(connection, databaseId, different));
                    int written = upsert(connection, databaseId, different, Sender.WRITER);
                    // A session has named these roles, so an undo must not bring their earlier logins back.
                    unpark(connection, databaseId, scope.roles());
                    OutdatedLogins.followInCopies(
                            connection,
                            databaseId,
                            before,
                            different.stream().collect(toMap(Login::role, login -> login)));
                    return !before.isEmpty() || written > 0;
                })
                .thenApply(changed -> Done.getInstance());
    }

    /**
     * Gives a new branch or a reset the logins of its seal. A password that was set in the database itself follows its
     * present login, which may have changed during the seal. One that is outdated in the source's files follows the
     * source's present login. The stage completes when every Gateway checks passwords against the new logins.
     */
    public CompletionStage<Done> replace(String databaseId, String sourceId, List<Login> sealed) {
        return saveForAllGateways(databaseId, connection -> {
            List<String> verifiers = sealed.stream().map(Login::verifier).toList();
            Set<String> own = Set.copyOf(query(connection, ONCE_OWN, TEXT, verifiers, databaseId));
            Map<Boolean, List<Login>> byOrigin =
                    sealed.stream().collect(partitioningBy(login -> own.contains(login.verifier())));
            List<Login> inherited = byOrigin.getOrDefault(false, List.of());
            List<Login> current = OutdatedLogins.withoutReplaced(connection, sourceId, inherited);
            List<Login> logins = new ArrayList<>(OutdatedLogins.without(connection, databaseId, current));
            if (current.size() < inherited.size()) {
                Set<Login> outdated = new HashSet<>(inherited);
                current.forEach(outdated::remove);
                logins.addAll(follow(connection, databaseId, List.copyOf(outdated), withShared(connection, sourceId)));
            }
            logins.addAll(present(connection, databaseId, byOrigin.getOrDefault(true, List.of())));
            return parkOthers(connection, databaseId, logins);
        });
    }

    /** Keeps the present logins through a restore. Repeating it is harmless. */
    public CompletionStage<Done> keep(String databaseId, List<Login> sealed) {
        return saveForAllGateways(
                databaseId, connection -> parkOthers(connection, databaseId, present(connection, databaseId, sealed)));
    }

    /** Returns the database's present logins of these roles, and notes each sealed login that differs as outdated. */
    private static List<Login> present(Connection connection, String databaseId, List<Login> sealed)
            throws SQLException {
        if (sealed.isEmpty()) {
            return sealed;
        }
        return follow(
                connection,
                databaseId,
                sealed,
                query(connection, READ_WITH_PARKED, RoleLogins::login, databaseId, databaseId));
    }

    private static Collection<Login> withShared(Connection connection, String databaseId) throws SQLException {
        Map<String, Login> byRole = new HashMap<>();
        SharedRoleRows.logins(connection, databaseId)
                .ifPresent(shared -> shared.values().forEach(login -> byRole.put(login.role(), login)));
        query(connection, READ_ALL, RoleLogins::login, databaseId).forEach(login -> byRole.put(login.role(), login));
        return byRole.values();
    }

    /** Does the same as {@link #present} with the given logins. */
    private static List<Login> follow(
            Connection connection, String databaseId, List<Login> sealed, Collection<Login> logins)
            throws SQLException {
        Set<String> roles = Set.copyOf(roles(sealed));
        Set<Login> present =
                logins.stream().filter(login -> roles.contains(login.role())).collect(toSet());
        OutdatedLogins.add(
                connection,
                databaseId,
                sealed.stream().filter(login -> !present.contains(login)).toList());
        return List.copyOf(present);
    }

    /** Makes these the only logins. Returns whether anything has changed. */
    private static boolean parkOthers(Connection connection, String databaseId, List<Login> logins)
            throws SQLException {
        int parked = update(connection, PARK_OTHERS, databaseId, roles(logins));
        int ended = TemporaryLoginRows.endThoseOfRoles(connection, databaseId);
        return parked + ended + upsert(connection, databaseId, different(connection, databaseId, logins), Sender.SEAL)
                > 0;
    }

    private CompletionStage<Done> saveForAllGateways(String databaseId, CatalogSql.Work<Boolean> change) {
        return save(databaseId, change)
                .thenCompose(changed -> changed ? cache.expiredEverywhere() : completedStage(Done.getInstance()));
    }

    /** @param change returns whether any login has changed */
    private CompletionStage<Boolean> save(String databaseId, CatalogSql.Work<Boolean> change) {
        return sql.ofDatabase(databaseId).transaction(change).whenComplete((changed, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "cannot save the logins of roles for the Gateways: database={} reason={}",
                        databaseId,
                        failure.toString());
            }
            if (failure != null || changed) {
                cache.written(failure);
            }
        });
    }

    /** Also returns the logins that an undo would give back. */
    public CompletionStage<List<Login>> readWithParked(String databaseId) {
        return sql.ofDatabase(databaseId).query(READ_WITH_PARKED, RoleLogins::login, databaseId, databaseId);
    }

    public CompletionStage<List<Login>> read(String databaseId) {
        return sql.ofDatabase(databaseId).query(READ_ALL, RoleLogins::login, databaseId);
    }

    /** Returns the logins whose passwords were set in the database itself, oldest first. */
    public CompletionStage<List<Login>> readOwn(String databaseId) {
        return sql.ofDatabase(databaseId)
                .query(
                        READ_ALL + " AND verifier = own_verifier ORDER BY created_at, role",
                        RoleLogins::login,
                        databaseId);
    }

    private static Login login(ResultSet row) throws SQLException {
        return new Login(row.getString(1), row.getString(2), Optional.ofNullable(row.getObject(3, Long.class)));
    }

    private static List<Login> removeOthers(
            Connection connection, String databaseId, LoginScope scope, List<Login> logins) throws SQLException {
        SqlConditions others =
                new SqlConditions().and("database_id = ? AND role <> ALL (?)", databaseId, roles(logins));
        if (scope.roles().isEmpty()) {
            others.and("role COLLATE \"C\" > ?", scope.after())
                    .andIfPresent("role COLLATE \"C\" <= ?", scope.through());
        } else {
            others.and("role = ANY (?)", scope.roles());
        }
        return query(
                connection,
                "DELETE FROM catalog.login" + others.where() + " RETURNING " + COLUMNS,
                RoleLogins::login,
                others.values());
    }

    /** Returns the logins that the catalog lacks, or has with other values. */
    private static List<Login> different(Connection connection, String databaseId, List<Login> logins)
            throws SQLException {
        Set<Login> stored = new HashSet<>(stored(connection, databaseId, logins));
        return logins.stream().filter(login -> !stored.contains(login)).toList();
    }

    /** Returns what the catalog has for the roles of these logins. */
    private static List<Login> stored(Connection connection, String databaseId, List<Login> logins)
            throws SQLException {
        return logins.isEmpty() ? logins : query(connection, READ, RoleLogins::login, databaseId, roles(logins));
    }

    private static int upsert(Connection connection, String databaseId, List<Login> logins, Sender sender)
            throws SQLException {
        if (logins.isEmpty()) {
            return 0;
        }
        List<String> verifiers = logins.stream().map(Login::verifier).toList();
        Array ends = connection.createArrayOf(
                "int8",
                logins.stream().map(login -> login.validUntil().orElse(null)).toArray());
        int written = update(connection, WRITE, sender == Sender.WRITER, roles(logins), verifiers, ends, databaseId);
        update(connection, sender == Sender.WRITER ? REMEMBER_OWN : RECOGNISE_OWN, databaseId, roles(logins));
        update(connection, FORGET_OLDEST, databaseId);
        unpark(connection, databaseId, roles(logins));
        return written;
    }

    private static void unpark(Connection connection, String databaseId, List<String> roles) throws SQLException {
        if (!roles.isEmpty()) {
            update(
                    connection,
                    "DELETE FROM catalog.parked_login WHERE database_id = ? AND role = ANY (?)",
                    databaseId,
                    roles);
        }
    }

    private static List<String> roles(List<Login> logins) {
        return logins.stream().map(Login::role).toList();
    }
}
