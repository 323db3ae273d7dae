package io.spg99.catalog.role;

import static io.spg99.catalog.sql.Queries.exists;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.query;

import io.spg99.compute.role.SharedRole;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Where a change of a role applies, beside the database in which it is made.
 *
 * @param sharedRoles the names of all shared roles of that database
 * @param shared whether the role is one of them, or a new role would be
 * @param databases the first names of the other databases that have the role
 * @param dropIsShared whether DROP ROLE in that database would also remove the role from the others
 */
public record RoleReach(
        List<String> sharedRoles, boolean shared, List<String> databases, long databaseCount, boolean dropIsShared) {

    private static final int MOST_ROLES = 10_000;
    private static final int MOST_DATABASES = 20;

    /** postgres only lists the roles of other databases, so it does not count for those. */
    private static final String WITH_ROLE =
            "SELECT database_id FROM catalog.database_role r WHERE id = ? AND way <> %d AND %s"
                    .formatted(DatabaseRoleView.number(SharedRole.Way.LISTED), DatabaseRoleView.IS_NOT_HIDDEN);

    private static final String SHARING =
            "SELECT s.id FROM catalog.sharing_database s JOIN catalog.database d USING (tenant_id) WHERE d.id = ?";

    private record Other(String name, long count) {}

    static RoleReach ofNewRole(Connection connection, String databaseId, boolean sharesAll) throws SQLException {
        List<Other> others = sharesAll ? others(connection, databaseId, SHARING, databaseId) : List.of();
        return of(connection, databaseId, sharesAll, others, sharesAll);
    }

    static RoleReach ofRole(Connection connection, String databaseId, String name) throws SQLException {
        Optional<SharedRole> role = first(
                connection,
                DatabaseRoleView.OF_DATABASE + "WHERE name = ? AND " + DatabaseRoleView.IS_NOT_HIDDEN,
                DatabaseRoleView::role,
                databaseId,
                name);
        if (role.isEmpty()) {
            return of(connection, databaseId, false, List.of(), false);
        }
        boolean dropIsShared = role.get().way() == SharedRole.Way.FIRST
                || exists(connection, "SELECT FROM catalog.database WHERE id = ? AND name = 'postgres'", databaseId);
        List<Other> others =
                others(connection, databaseId, WITH_ROLE, role.get().id());
        return of(connection, databaseId, true, others, dropIsShared);
    }

    private static List<Other> others(Connection connection, String databaseId, String ids, String parameter)
            throws SQLException {
        String select = """
            SELECT name, count(*) OVER () FROM catalog.listed_database
            WHERE id <> ? AND state <> 'deleting' AND id IN (%s) ORDER BY name LIMIT %d""".formatted(ids, MOST_DATABASES);
        return query(connection, select, row -> new Other(row.getString(1), row.getLong(2)), databaseId, parameter);
    }

    private static RoleReach of(
            Connection connection, String databaseId, boolean shared, List<Other> others, boolean dropIsShared)
            throws SQLException {
        List<String> names = query(
                connection,
                "SELECT DISTINCT name FROM catalog.database_role r WHERE database_id = ? AND %s ORDER BY 1 LIMIT %d"
                        .formatted(DatabaseRoleView.IS_NOT_HIDDEN, MOST_ROLES),
                row -> row.getString(1),
                databaseId);
        long count = others.isEmpty() ? 0 : others.getFirst().count();
        return new RoleReach(names, shared, others.stream().map(Other::name).toList(), count, dropIsShared);
    }
}
