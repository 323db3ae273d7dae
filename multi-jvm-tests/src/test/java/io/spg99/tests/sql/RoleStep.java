package io.spg99.tests.sql;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The queries of one session in {@link RoleDifferentialIT}.
 *
 * @param crashes whether the database's server is killed before the session ends
 */
record RoleStep(StockRoles.Login login, List<Query> queries, boolean crashes) {

    /** @param onStock differs from {@code sql} only because of a {@link RoleDifference} */
    record Query(String sql, String onStock) {

        static Query of(String sql) {
            return new Query(sql, sql);
        }

        static Query dropRole(String role) {
            return new Query("DROP ROLE " + role, "CALL model.drop_role('" + role + "')");
        }

        static Query withoutEffect(String sql) {
            return new Query(sql, "CALL model.nothing()");
        }

        /** @param frame has {@code %s} where the statements go */
        static Query joined(String frame, List<Query> statements) {
            return new Query(
                    frame.replace("%s", statements.stream().map(Query::sql).collect(Collectors.joining("; "))),
                    frame.replace("%s", statements.stream().map(Query::onStock).collect(Collectors.joining("; "))));
        }
    }

    static RoleStep of(StockRoles.Login login, Query... queries) {
        return new RoleStep(login, List.of(queries), false);
    }

    static RoleStep of(StockRoles.Login login, String... queries) {
        return new RoleStep(login, Arrays.stream(queries).map(Query::of).toList(), false);
    }

    String role() {
        return login.role();
    }

    String database() {
        return login.database();
    }

    boolean contains(String text) {
        return queries.stream().anyMatch(query -> query.sql().contains(text));
    }

    boolean hasSeveralStatements() {
        return contains("BEGIN") || contains("; ");
    }
}
