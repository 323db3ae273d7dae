package io.spg99.catalog.role;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.map;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.compute.role.RoleCatalog.Applied;
import io.spg99.compute.role.RoleCatalog.Change;
import io.spg99.compute.role.RoleCatalog.Changes;
import io.spg99.compute.role.RoleCatalog.OutdatedLogin;
import io.spg99.compute.role.RoleCatalog.Status;
import io.spg99.compute.role.RoleCatalog.Wanted;
import io.spg99.compute.role.RoleDefinition;
import io.spg99.compute.role.SharedRole;
import io.spg99.compute.role.SharingLevel;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.Done;

/** The shared roles of each database, and the changes that the databases' agents report. */
public final class SharedRoleRows {

    /**
     * {@code postgres} lists at most this many of the roles that other databases have shared. Their own databases have
     * them all.
     */
    private static final int MOST_LISTED = 2000;

    /** The condition that the database {@code d} shares all its roles while it has {@code shared_roles}. */
    private static final String IS_SOURCE =
            "(d.name IN ('postgres', 'template1') OR d.name IN (SELECT name FROM catalog.first_database WHERE tenant_id = d.tenant_id))";

    private static final String STATUS = """
            SELECT d.id, sharing.id IS NOT NULL, %s, coalesce(s.from_branch, false),
                   coalesce(d.view, d.spec -> 'tunables') #>> '{more,sql_managed}' = 'true',
                   EXISTS (SELECT FROM catalog.branch_password WHERE database_id = d.id),
                   (SELECT coalesce(md5(string_agg(concat(id, ' ', version, ' ', way), ' ' ORDER BY id, way)), '')
                    FROM catalog.database_role WHERE database_id = d.id),
                   coalesce(s.version, ''), coalesce(s.timeline, ''), CASE WHEN s.owner_is_new THEN s.owner_id END,
                   EXISTS (SELECT FROM catalog.unshared_owner WHERE database_id = d.id),
                   EXISTS (SELECT FROM catalog.outdated_login WHERE database_id = d.id)
            FROM catalog.database d LEFT JOIN catalog.sharing_database sharing ON sharing.id = d.id
                 LEFT JOIN catalog.role_state s ON s.database_id = d.id
            WHERE d.id = ANY (?)""".formatted(IS_SOURCE);

    private static final String ADD = """
            INSERT INTO catalog.shared_role AS old (id, tenant_id, name, definition, everywhere)
            SELECT ?, tenant_id, ?, ?::jsonb, ? FROM catalog.database WHERE id = ?
            ON CONFLICT (id) DO UPDATE SET everywhere = old.everywhere OR excluded.everywhere, version = old.version + 1""";

    private static final String APPLIED = """
            INSERT INTO catalog.role_state AS old (database_id, timeline, version, hidden, own, owner_id)
            SELECT id, ?, ?, ?, ?::jsonb, ? FROM catalog.database WHERE id = ?
            ON CONFLICT (database_id) DO UPDATE
            SET timeline = excluded.timeline, version = excluded.version, hidden = excluded.hidden, own = excluded.own,
                owner_id = excluded.owner_id, owner_is_new = false""";

    private static final String IS_APPLIED = """
            SELECT hidden = ?, timeline = ? AND version = ? AND own = ?::jsonb AND owner_id IS NOT DISTINCT FROM ?
                AND NOT owner_is_new
            FROM catalog.role_state WHERE database_id = ?""";

    private final CatalogSql sql;
    private final LoginCache logins;

    public SharedRoleRows(CatalogSql sql, LoginCache logins) {
        this.sql = sql;
        this.logins = logins;
    }

    public CompletionStage<Map<String, Status>> status(Collection<String> databaseIds) {
        return sql.ofDatabases(databaseIds)
                .transaction(connection -> map(connection, STATUS, SharedRoleRows::status, databaseIds));
    }

    private static Optional<Status> status(Connection connection, String databaseId) throws SQLException {
        return first(connection, STATUS, SharedRoleRows::status, List.of(databaseId));
    }

    private static Status status(ResultSet row) throws SQLException {
        boolean on = row.getBoolean(2);
        boolean isolated = row.getBoolean(6);
        boolean mayGive = !isolated && !row.getBoolean(4);
        boolean keepsOwn = mayGive && (on || row.getBoolean(5));
        String version = row.getString(7);
        SharingLevel sharing = mayGive && on && row.getBoolean(3)
                ? SharingLevel.ALL
                : !version.isEmpty()
                        ? SharingLevel.SOME
                        : keepsOwn || on || row.getBoolean(11) ? SharingLevel.REPORTS : SharingLevel.NOTHING;
        return new Status(
                sharing,
                keepsOwn,
                isolated,
                version,
                row.getString(8),
                row.getString(9),
                Optional.ofNullable(row.getString(10)),
                row.getBoolean(12));
    }

    /** The status is read first, so a change in between makes the database look outdated, and never current. */
    public CompletionStage<Optional<Wanted>> wanted(String databaseId) {
        String select =
                "(%1$s WHERE NOT %3$s ORDER BY created_at, id) UNION ALL (%1$s WHERE %3$s ORDER BY created_at, id LIMIT %2$d)"
                        .formatted(DatabaseRoleView.OF_DATABASE, MOST_LISTED, DatabaseRoleView.IS_LISTED);
        return sql.ofDatabase(databaseId).transaction(connection -> {
            Optional<Status> status = status(connection, databaseId);
            List<SharedRole> roles =
                    status.filter(found -> !found.version().isEmpty()).isPresent()
                            ? query(connection, select, DatabaseRoleView::role, databaseId, databaseId)
                            : List.of();
            List<OutdatedLogin> outdated =
                    status.filter(Status::hasOutdatedLogins).isPresent()
                            ? OutdatedLogins.of(connection, databaseId)
                            : List.of();
            return status.map(found -> new Wanted(found, roles, outdated));
        });
    }

    public CompletionStage<Done> replaced(String databaseId, Collection<Long> outdatedLogins) {
        return sql.ofDatabase(databaseId)
                .change(connection -> OutdatedLogins.markReplaced(connection, databaseId, outdatedLogins));
    }

    /** Returns whether a role of the database that is not shared can log in. */
    public CompletionStage<Boolean> hasOwnLogins(String databaseId) {
        return sql.ofDatabase(databaseId)
                .transaction(connection ->
                        exists(connection, "SELECT FROM catalog.login WHERE database_id = ?", databaseId));
    }

    public CompletionStage<Set<String>> known(Collection<String> roleIds) {
        return sql.query("SELECT id FROM catalog.shared_role WHERE id = ANY (?)", TEXT, roleIds)
                .thenApply(Set::copyOf);
    }

    /** A branch with a password of its own changes nothing, whatever its agent reports. */
    public CompletionStage<Done> change(String databaseId, Changes changes) {
        return logins.change(sql.ofDatabase(databaseId), connection -> {
            // The changes of one tenant take turns, so that those of several roles cannot deadlock.
            TenantRows.lockOwnerOf(connection, databaseId);
            Optional<Status> status = status(connection, databaseId).filter(found -> !found.isolated());
            if (status.isEmpty()) {
                return;
            }
            add(connection, databaseId, changes.added(), status.get().sharing() == SharingLevel.ALL);
            List<String> touched = Stream.concat(changes.changed().stream().map(Change::id), changes.dropped().stream())
                    .toList();
            Map<String, Login> before = loginsById(connection, touched);
            for (Change change : changes.changed()) {
                merge(connection, change.id(), role -> role.merge(change.before(), change.after()));
            }
            update(
                    connection,
                    "UPDATE catalog.shared_role SET name = NULL, definition = '{}' WHERE id = ANY (?)",
                    changes.dropped());
            update(
                    connection,
                    "DELETE FROM catalog.role_share WHERE role_id = ANY (?) AND NOT starts_with(role_id, database_id || '/')",
                    changes.dropped());
            followInCopies(connection, before, loginsById(connection, touched));
            removeUnused(connection, changes.dropped());
            leave(connection, databaseId, changes.left());
        });
    }

    private static Map<String, Login> loginsById(Connection connection, List<String> roleIds) throws SQLException {
        return loginsById(
                connection,
                "SELECT id, definition FROM catalog.shared_role WHERE id = ANY (?) AND " + DatabaseRoleView.CAN_LOG_IN,
                roleIds);
    }

    /** @param roles selects the ID and the definition of roles that can log in */
    private static Map<String, Login> loginsById(Connection connection, String roles, Object value)
            throws SQLException {
        String select = """
                SELECT definition ->> 'name', definition ->> 'password',
                    CASE WHEN until < '9999-01-01' THEN floor(greatest(extract(epoch FROM until), 0))::bigint END, id
                FROM (%s) r, LATERAL (SELECT (definition ->> 'valid_until')::timestamp AS until) validity""".formatted(roles);
        Queries.Reader<Map.Entry<String, Login>> login = row -> Map.entry(
                row.getString(4),
                new Login(row.getString(1), row.getString(2), Optional.ofNullable(row.getObject(3, Long.class))));
        return query(connection, select, login, value).stream()
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** A copy that was made before a role was shared has it as a role of its own. */
    private static void followInCopies(Connection connection, Map<String, Login> before, Map<String, Login> after)
            throws SQLException {
        for (Map.Entry<String, Login> role : before.entrySet()) {
            Login now = after.get(role.getKey());
            if (!role.getValue().equals(now)) {
                OutdatedLogins.followInCopies(
                        connection,
                        role.getKey().split("/", -1)[0],
                        List.of(role.getValue()),
                        now == null ? Map.of() : Map.of(now.role(), now));
            }
        }
    }

    private static void add(
            Connection connection, String databaseId, Map<String, RoleDefinition> roles, boolean everywhere)
            throws SQLException {
        batch(
                connection,
                ADD,
                roles.entrySet(),
                role -> List.of(
                        role.getKey(), role.getValue().name(), role.getValue().json(), everywhere, databaseId));
        share(connection, databaseId, roles.keySet());
        update(
                connection,
                "DELETE FROM catalog.login WHERE database_id = ? AND role = ANY (?)",
                databaseId,
                roles.values().stream().map(RoleDefinition::name).toList());
    }

    static void merge(Connection connection, String id, UnaryOperator<RoleDefinition> change) throws SQLException {
        Optional<RoleDefinition> before = first(
                connection,
                "SELECT definition FROM catalog.shared_role WHERE id = ? AND name IS NOT NULL FOR NO KEY UPDATE",
                row -> RoleDefinition.parse(row.getString(1)),
                id);
        Optional<RoleDefinition> after = before.map(change);
        if (!after.equals(before)) {
            update(
                    connection,
                    "UPDATE catalog.shared_role SET name = ?, definition = ?::jsonb, version = version + 1 WHERE id = ?",
                    after.map(RoleDefinition::name),
                    after.map(RoleDefinition::json),
                    id);
        }
    }

    static void share(Connection connection, String databaseId, Collection<String> roleIds) throws SQLException {
        update(connection, """
                INSERT INTO catalog.role_share SELECT d.id, r.id
                FROM catalog.database d JOIN catalog.shared_role r USING (tenant_id)
                WHERE d.id = ? AND r.id = ANY (?) AND r.name IS NOT NULL
                    AND NOT EXISTS (SELECT FROM catalog.branch_password WHERE database_id = d.id)
                ON CONFLICT DO NOTHING""", databaseId, roleIds);
    }

    private static void leave(Connection connection, String databaseId, Collection<String> roleIds)
            throws SQLException {
        update(
                connection,
                "DELETE FROM catalog.role_share WHERE database_id = ? AND role_id = ANY (?)",
                databaseId,
                roleIds);
        removeUnused(connection, roleIds);
    }

    private static void removeUnused(Connection connection, Collection<String> roleIds) throws SQLException {
        update(connection, """
                DELETE FROM catalog.shared_role r WHERE id = ANY (?) AND (name IS NULL OR NOT everywhere)
                AND NOT EXISTS (SELECT FROM catalog.role_share WHERE role_id = r.id)""", roleIds);
    }

    /** Removes the roles that only this database has, and the plain names that no other one of its name needs. */
    public static void beforePurge(Connection connection, String databaseId) throws SQLException {
        leave(
                connection,
                databaseId,
                query(connection, "SELECT role_id FROM catalog.role_share WHERE database_id = ?", TEXT, databaseId));
        update(connection, """
                DELETE FROM catalog.plain_name p USING catalog.database d
                WHERE d.id = ? AND p.tenant_id = d.tenant_id AND p.database = d.spec ->> 'name'
                AND NOT EXISTS (SELECT FROM catalog.database
                                WHERE tenant_id = d.tenant_id AND name = p.database AND id <> d.id)""", databaseId);
    }

    /** Most wakes report what the catalog has already, and those only read. */
    public CompletionStage<?> applied(String databaseId, Applied applied) {
        ObjectNode roles = ApiJson.MAPPER.createObjectNode();
        applied.own().forEach((key, role) -> roles.set(key, ApiJson.MAPPER.valueToTree(role.fields())));
        String own = roles.toString();
        record Stored(boolean sameHidden, boolean sameOtherwise) {}
        return sql.ofDatabase(databaseId)
                .transaction(connection -> {
                    Stored stored = first(
                                    connection,
                                    IS_APPLIED,
                                    row -> new Stored(row.getBoolean(1), row.getBoolean(2)),
                                    applied.hidden(),
                                    applied.timeline(),
                                    applied.version(),
                                    own,
                                    applied.owner(),
                                    databaseId)
                            .orElse(new Stored(
                                    applied.hidden().isEmpty(),
                                    applied.version().isEmpty() && roles.isEmpty()));
                    if (!stored.sameHidden() || !stored.sameOtherwise()) {
                        update(
                                connection,
                                APPLIED,
                                applied.timeline(),
                                applied.version(),
                                applied.hidden(),
                                own,
                                applied.owner(),
                                databaseId);
                    }
                    storeUnsharedOwner(connection, databaseId, applied.unsharedOwner());
                    return !stored.sameHidden();
                })
                .thenAccept(changesLogins -> {
                    if (changesLogins) {
                        logins.written(null);
                    }
                });
    }

    private static void storeUnsharedOwner(Connection connection, String databaseId, Optional<String> name)
            throws SQLException {
        if (first(connection, "SELECT name FROM catalog.unshared_owner WHERE database_id = ?", TEXT, databaseId)
                .equals(name)) {
            return;
        }
        update(connection, "DELETE FROM catalog.unshared_owner WHERE database_id = ?", databaseId);
        if (name.isPresent()) {
            update(
                    connection,
                    "INSERT INTO catalog.unshared_owner SELECT id, ? FROM catalog.database WHERE id = ? ON CONFLICT DO NOTHING",
                    name.get(),
                    databaseId);
        }
    }

    /** Returns the owner's name for each of these databases that one of its own roles owns, by the database's ID. */
    public CompletionStage<Map<String, String>> unsharedOwners(Collection<String> databaseIds) {
        return sql.ofDatabases(databaseIds)
                .transaction(connection -> map(
                        connection,
                        "SELECT database_id, name FROM catalog.unshared_owner WHERE database_id = ANY (?)",
                        row -> row.getString(2),
                        databaseIds));
    }

    /** Gives a database these roles of its tenant. Its agent must be told next. */
    public CompletionStage<Done> share(String databaseId, Collection<String> roleIds) {
        return logins.change(sql.ofDatabase(databaseId), connection -> share(connection, databaseId, roleIds));
    }

    /** Takes back what {@link #share} has done. */
    public CompletionStage<Done> unshare(String databaseId, Collection<String> roleIds) {
        return logins.change(sql.ofDatabase(databaseId), connection -> leave(connection, databaseId, roleIds));
    }

    /** Returns the shared roles that have these names in the database. */
    public CompletionStage<List<SharedRole>> named(String databaseId, Collection<String> names) {
        return sql.ofDatabase(databaseId)
                .query(
                        DatabaseRoleView.OF_DATABASE + "WHERE name = ANY (?) AND " + DatabaseRoleView.IS_NOT_HIDDEN,
                        DatabaseRoleView::role,
                        databaseId,
                        names);
    }

    public CompletionStage<Optional<SharedRole>> named(String databaseId, String name) {
        return named(databaseId, List.of(name))
                .thenApply(found -> found.stream().findFirst());
    }

    /**
     * Returns the shared roles that can log in to the database by their IDs, or empty if it is a branch that shares
     * none.
     */
    public CompletionStage<Optional<Map<String, Login>>> logins(String databaseId) {
        return sql.ofDatabase(databaseId).transaction(connection -> logins(connection, databaseId));
    }

    static Optional<Map<String, Login>> logins(Connection connection, String databaseId) throws SQLException {
        if (exists(connection, "SELECT FROM catalog.branch_password WHERE database_id = ?", databaseId)) {
            return Optional.empty();
        }
        String roles = DatabaseRoleView.OF_DATABASE + "WHERE NOT " + DatabaseRoleView.IS_LISTED + " AND "
                + DatabaseRoleView.IS_NOT_HIDDEN + " AND " + DatabaseRoleView.CAN_LOG_IN;
        return Optional.of(loginsById(connection, roles, databaseId));
    }

    /** Returns the shared role that owns each of these databases, by the database's ID. */
    public CompletionStage<Map<String, SharedRole>> owners(Collection<String> databaseIds) {
        String select = """
                SELECT s.database_id, r.id, r.everywhere, r.name
                FROM catalog.role_state s JOIN catalog.shared_role r ON r.id = s.owner_id
                WHERE s.database_id = ANY (?) AND r.name IS NOT NULL""";
        return sql.ofDatabases(databaseIds)
                .transaction(connection -> map(
                        connection,
                        select,
                        row -> new SharedRole(
                                row.getString(2),
                                SharedRole.Way.RECEIVED,
                                row.getBoolean(3),
                                new RoleDefinition(Map.of("name", row.getString(4)))),
                        databaseIds));
    }

    /** @param role empty for a role that the database would create */
    public CompletionStage<RoleReach> reach(String databaseId, Optional<String> role) {
        return sql.ofDatabase(databaseId).transaction(connection -> {
            if (role.isPresent()) {
                return RoleReach.ofRole(connection, databaseId, role.get());
            }
            Optional<SharingLevel> sharing = status(connection, databaseId).map(Status::sharing);
            return RoleReach.ofNewRole(connection, databaseId, sharing.equals(Optional.of(SharingLevel.ALL)));
        });
    }

    /** Returns the names of the first ten databases that the role owns. */
    public CompletionStage<List<String>> ownedBy(String roleId) {
        return sql.query("""
                SELECT name FROM catalog.role_state JOIN catalog.listed_database ON id = database_id
                WHERE owner_id = ? AND state <> 'deleting' ORDER BY name LIMIT 10""", TEXT, roleId);
    }

    public CompletionStage<Boolean> isIn(String databaseId, String roleId) {
        return sql.ofDatabase(databaseId)
                .transaction(connection -> exists(
                        connection,
                        "SELECT FROM catalog.database_role WHERE database_id = ? AND id = ?",
                        databaseId,
                        roleId));
    }

    /** Makes the tenant's database of this name share its roles as {@code postgres} does. It must not exist yet. */
    public CompletionStage<Done> nameFirstDatabase(String tenantId, String name) {
        return sql.ofTenant(tenantId).update("INSERT INTO catalog.first_database VALUES (?, ?)", tenantId, name);
    }

    /** Returns whether the database shares all its roles while it has {@code shared_roles}. */
    public CompletionStage<Boolean> isSource(String databaseId) {
        return sql.ofDatabase(databaseId)
                .transaction(connection -> exists(
                        connection, "SELECT FROM catalog.database d WHERE d.id = ? AND " + IS_SOURCE, databaseId));
    }

    public CompletionStage<Boolean> hasPostgres(String tenantUser) {
        return sql.ofTenant(tenantUser).transaction(connection -> exists(connection, """
        SELECT FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id
        WHERE t.pg_user = ? AND d.name = 'postgres' AND d.state <> 'creating'""", tenantUser));
    }

    /**
     * Returns whether a shared role that the database lacks has this name. The database's server checks the roles that
     * it has.
     */
    public CompletionStage<Boolean> isNameTakenElsewhere(DatabaseSpec database, String name) {
        return sql.ofTenant(database.tenantId())
                .transaction(connection -> exists(connection, """
        SELECT FROM catalog.shared_role r WHERE tenant_id = ? AND name = ?
        AND NOT EXISTS (SELECT FROM catalog.database_role WHERE database_id = ? AND id = r.id)""", database.tenantId(), name, database.databaseId()));
    }

    /** Returns the names of the roles that a database with {@code shared_roles} would get, and this one lacks. */
    public CompletionStage<List<String>> notYetIn(DatabaseSpec database) {
        return sql.ofTenant(database.tenantId()).query("""
                SELECT name FROM catalog.shared_role r WHERE tenant_id = ? AND everywhere AND name IS NOT NULL
                AND NOT EXISTS (SELECT FROM catalog.role_share WHERE database_id = ? AND role_id = r.id)
                ORDER BY name""", TEXT, database.tenantId(), database.databaseId());
    }

    /** Returns the names of the roles that the database has only because of {@code shared_roles}. */
    public CompletionStage<List<String>> givenBySetting(String databaseId) {
        return sql.ofDatabase(databaseId)
                .query(
                        "SELECT definition ->> 'name' FROM (%sWHERE way >= %d AND %s) r ORDER BY 1"
                                .formatted(
                                        DatabaseRoleView.OF_DATABASE,
                                        DatabaseRoleView.number(SharedRole.Way.EVERYWHERE),
                                        DatabaseRoleView.IS_NOT_HIDDEN),
                        TEXT,
                        databaseId);
    }

    /** Returns whether the holder of a branch's password may have made the database's roles. */
    public CompletionStage<Boolean> isFromBranch(String databaseId) {
        return sql.ofDatabase(databaseId).transaction(connection -> exists(connection, """
                SELECT FROM catalog.role_state WHERE database_id = ? AND from_branch
                UNION ALL SELECT FROM catalog.branch_password WHERE database_id = ?""", databaseId, databaseId));
    }

    /** Notes who has dropped a database by SQL. One without a row has no roles that a successor could get. */
    public CompletionStage<Done> dropped(String databaseId, Optional<String> roleId) {
        return sql.ofDatabase(databaseId)
                .update(
                        "UPDATE catalog.role_state SET dropped_by = ? WHERE database_id = ?",
                        roleId.orElse(""),
                        databaseId);
    }

    /** Returns the ID of the database whose own role has this name and this verifier. */
    public CompletionStage<Optional<String>> homeOf(String tenantUser, String role, String verifierSha256) {
        return sql.ofTenant(tenantUser).first("""
                SELECT d.id FROM catalog.login l JOIN catalog.listed_database d ON d.id = l.database_id
                     JOIN catalog.tenant t ON t.id = d.tenant_id
                WHERE t.pg_user = ? AND l.role = ? AND encode(sha256(convert_to(l.verifier, 'UTF8')), 'hex') = ?
                ORDER BY l.created_at, d.id LIMIT 1""", TEXT, tenantUser, role, verifierSha256);
    }

    /** Returns the shared role with this name and this verifier. */
    public CompletionStage<Optional<SharedRole>> proved(String tenantUser, String role, String verifierSha256) {
        return sql.ofTenant(tenantUser)
                .first(
                        """
                SELECT r.id, %d, r.everywhere, r.definition FROM catalog.shared_role r JOIN catalog.tenant t ON t.id = r.tenant_id
                WHERE t.pg_user = ? AND r.name = ?
                    AND encode(sha256(convert_to(r.definition ->> 'password', 'UTF8')), 'hex') = ?
                ORDER BY r.created_at, r.id LIMIT 1""".formatted(DatabaseRoleView.number(SharedRole.Way.RECEIVED)),
                        DatabaseRoleView::role,
                        tenantUser,
                        role,
                        verifierSha256);
    }
}
