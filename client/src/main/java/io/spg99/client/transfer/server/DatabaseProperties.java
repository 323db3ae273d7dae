package io.spg99.client.transfer.server;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.TransferTarget;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** The comment and the privileges of the database itself, which pg_restore leaves out in an existing database. */
record DatabaseProperties(Optional<String> comment, List<Grant> grants) {

    /** A cutover finds the privileges that the first copy has granted. */
    private static final String GRANTEES = """
            SELECT DISTINCT grantee::regrole FROM pg_database, aclexplode(datacl)
            WHERE datname = current_database() AND grantor = datdba AND grantee NOT IN (0, datdba)""";

    /** @param role empty for PUBLIC */
    record Grant(Optional<String> role, String privilege, boolean grantable) {}

    static DatabaseProperties of(Connection source) throws SQLException {
        String database = " WHERE datname = current_database()";
        return new DatabaseProperties(
                Optional.of(SmallQueries.text(
                                source,
                                "SELECT coalesce(shobj_description(oid, 'pg_database'), '') FROM pg_database"
                                        + database))
                        .filter(text -> !text.isEmpty()),
                SmallQueries.list(
                        source,
                        "SELECT (SELECT rolname FROM pg_roles WHERE oid = grantee), privilege_type, is_grantable"
                                + " FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba)))" + database
                                + " ORDER BY 1, 2, 3",
                        row -> new Grant(Optional.ofNullable(row.getString(1)), row.getString(2), row.getBoolean(3))));
    }

    void apply(TransferTarget target, Roles roles) {
        String database = "DATABASE " + Quoting.identifier(target.endpoint().database());
        try (Connection connection = target.connect()) {
            connection.setAutoCommit(false);
            if (comment.isPresent()) {
                SmallQueries.execute(connection, "COMMENT ON " + database + " IS " + Quoting.literal(comment.get()));
            }
            SmallQueries.execute(connection, "REVOKE ALL ON " + database + " FROM PUBLIC");
            for (String role : SmallQueries.strings(connection, GRANTEES)) {
                SmallQueries.execute(connection, "REVOKE ALL ON " + database + " FROM " + role + " CASCADE");
            }
            for (Grant grant : grants) {
                if (grant.role().map(roles::isKept).orElse(true)) {
                    SmallQueries.execute(
                            connection,
                            "GRANT %s ON %s TO %s%s"
                                    .formatted(
                                            grant.privilege(),
                                            database,
                                            grant.role()
                                                    .map(Quoting::identifier)
                                                    .orElse("PUBLIC"),
                                            grant.grantable() ? " WITH GRANT OPTION" : ""));
                }
            }
            connection.commit();
        } catch (SQLException e) {
            throw TransferFailure.of("cannot copy the comment and the privileges of the database", e);
        }
    }
}
