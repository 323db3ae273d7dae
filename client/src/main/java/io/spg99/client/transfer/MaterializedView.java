package io.spg99.client.transfer;

import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** A materialized view of a new database. Its name and its owner's are written as in SQL. */
public record MaterializedView(String name, String owner, boolean isFilled) {

    /** A condition that the user can read the relation {@code c}. */
    public static final String READABLE =
            "has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')";

    /** A condition that forced policies apply to the owner of the relation {@code c}. */
    public static final String OWNER_IS_LIMITED =
            "c.relowner NOT IN (SELECT oid FROM pg_roles WHERE rolsuper OR rolbypassrls)"
                    + " AND EXISTS (SELECT FROM pg_class WHERE relrowsecurity AND relforcerowsecurity)";

    /** A view can refer to itself. */
    private static final String IN_ORDER = """
            WITH RECURSIVE reads AS (
                SELECT DISTINCT ev_class AS reader, refobjid AS input FROM pg_rewrite r JOIN pg_depend ON objid = r.oid
                WHERE classid = 'pg_rewrite'::regclass AND refclassid = 'pg_class'::regclass AND ev_type = '1'),
            needs (matview, input) AS (
                SELECT oid, oid FROM pg_class WHERE relkind = 'm'
                UNION SELECT matview, reads.input FROM needs JOIN reads ON reader = needs.input)
            SELECT oid::regclass::text, relowner::regrole::text, relispopulated FROM pg_class JOIN needs ON matview = oid
            GROUP BY oid, relowner, relispopulated ORDER BY count(*), 1""";

    /** The database's event triggers must not see the refresh, and its timeouts must not end it. */
    private static final String SESSION = "SET session_replication_role = replica; SET statement_timeout = 0;"
            + " SET lock_timeout = 0; SET transaction_timeout = 0; ";

    /** Returns each view after all that it reads. */
    public static List<MaterializedView> inOrder(Connection target) throws SQLException {
        return SmallQueries.list(
                target, IN_ORDER, row -> new MaterializedView(row.getString(1), row.getString(2), row.getBoolean(3)));
    }

    /** Returns the names of the source's views that have been filled, and that meet a condition on {@code c}. */
    public static List<String> filled(Connection source, ImportOptions options, String condition) throws SQLException {
        return SourceCheck.relations(source, options, "c.relkind = 'm' AND c.relispopulated AND " + condition);
    }

    /** psql refreshes the view, because PgJDBC would replace the database's time zone and date style. */
    public void refresh(ClientPrograms programs, Endpoint target) {
        programs.query(target, SESSION + "REFRESH MATERIALIZED VIEW " + name, 1);
    }

    /** Also works if the user does not inherit from the owner, and replaces the statistics, which quote rows. */
    public void refreshAsOwner(ClientPrograms programs, Endpoint target) {
        programs.query(
                target,
                SESSION + "SET ROLE %s; REFRESH MATERIALIZED VIEW %2$s; ANALYZE %2$s".formatted(owner, name),
                1);
    }
}
