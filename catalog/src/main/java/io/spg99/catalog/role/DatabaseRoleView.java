package io.spg99.catalog.role;

import io.spg99.compute.role.RoleDefinition;
import io.spg99.compute.role.SharedRole;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * Has the parts of queries that read {@code catalog.database_role}, the view with the shared roles of each database.
 */
public final class DatabaseRoleView {

    /** The view has the positions in this list. */
    private static final List<SharedRole.Way> WAYS =
            List.of(SharedRole.Way.FIRST, SharedRole.Way.RECEIVED, SharedRole.Way.EVERYWHERE, SharedRole.Way.LISTED);

    static final String IS_LISTED = "way = " + number(SharedRole.Way.LISTED);

    /** Selects the one role that each name means in a database. A condition can follow. */
    static final String OF_DATABASE = """
            SELECT id, way, everywhere, definition FROM (
                SELECT DISTINCT ON (name) * FROM catalog.database_role WHERE database_id = ?
                ORDER BY name, way, created_at, id) r
            """;

    /** This condition holds if the database's writer has the role, and no role of its own with that name. */
    public static final String IS_NOT_HIDDEN =
            "NOT EXISTS (SELECT FROM catalog.role_state WHERE database_id = r.database_id AND r.name = ANY (hidden))";

    /** This condition on a shared role's definition holds if the role can log in. */
    public static final String CAN_LOG_IN =
            "definition ->> 'login' = 'true' AND starts_with(definition ->> 'password', 'SCRAM-SHA-256$')";

    private DatabaseRoleView() {}

    public static int number(SharedRole.Way way) {
        return WAYS.indexOf(way);
    }

    public static SharedRole.Way way(int number) {
        return WAYS.get(number);
    }

    static SharedRole role(ResultSet row) throws SQLException {
        return new SharedRole(
                row.getString(1), way(row.getInt(2)), row.getBoolean(3), RoleDefinition.parse(row.getString(4)));
    }
}
