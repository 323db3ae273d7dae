package io.spg99.settings;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.Set;

/** Gives a database's owner the rights of the roles that it administers. The server and the client both need that. */
public final class OwnerRights {

    private static final String NOT_INHERITED = """
            SELECT pg_catalog.quote_ident(rolname) FROM pg_roles
            WHERE (rolname !~ '^pg_' OR (? AND rolname = 'pg_read_all_data'))
              AND pg_has_role(oid, 'MEMBER WITH ADMIN OPTION') AND NOT pg_has_role(oid, 'USAGE')
            ORDER BY rolname""";

    private OwnerRights() {}

    /**
     * Lets the owner inherit from all those roles. Each new role can be the administrator of further ones.
     *
     * @param readAllData whether it also takes {@code pg_read_all_data}, because a table's owner can have revoked its
     *     own rights
     */
    public static void takeAll(Connection owner, boolean readAllData) throws SQLException {
        Set<String> taken = new HashSet<>();
        try (PreparedStatement query = owner.prepareStatement(NOT_INHERITED);
                Statement grant = owner.createStatement()) {
            query.setBoolean(1, readAllData);
            int before;
            do {
                before = taken.size();
                ResultSet roles = query.executeQuery();
                while (roles.next()) {
                    if (taken.add(roles.getString(1))) {
                        grant.execute("GRANT " + roles.getString(1) + " TO CURRENT_USER WITH INHERIT TRUE");
                    }
                }
            } while (taken.size() > before);
        }
    }
}
