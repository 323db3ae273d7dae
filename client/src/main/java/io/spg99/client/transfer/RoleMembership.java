package io.spg99.client.transfer;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** The membership of one role in another, with the options of GRANT. */
record RoleMembership(String role, String member, boolean admin, boolean inherit, boolean set) {

    /** Since version 16, each grant has its own options, and several grantors can make it. */
    static List<RoleMembership> all(Connection source) throws SQLException {
        String options = source.getMetaData().getDatabaseMajorVersion() >= 16
                ? "bool_or(inherit_option), bool_or(set_option)"
                : "bool_or(rolinherit), true";
        return SmallQueries.list(
                source,
                "SELECT pg_get_userbyid(roleid), rolname, bool_or(admin_option), " + options
                        + " FROM pg_auth_members JOIN pg_roles r ON r.oid = member GROUP BY 1, 2 ORDER BY 1, 2",
                row -> new RoleMembership(
                        row.getString(1), row.getString(2), row.getBoolean(3), row.getBoolean(4), row.getBoolean(5)));
    }

    String grant() {
        return "GRANT %s TO %s WITH ADMIN %b, INHERIT %b, SET %b"
                .formatted(Quoting.identifier(role), Quoting.identifier(member), admin, inherit, set);
    }
}
