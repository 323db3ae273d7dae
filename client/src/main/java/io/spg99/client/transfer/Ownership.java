package io.spg99.client.transfer;

import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;

/**
 * What the owners of a source's objects mean for access. A view and a SECURITY DEFINER function run with the rights of
 * their owner, and a table's owner is exempt from its policies. So giving them to another role can change results.
 *
 * @param owner the owner of the source's database; the new database's owner stands for this role
 * @param separate the roles that must keep their objects, because row security would otherwise give other rows
 * @param definers the roles that own a view or such a function
 */
record Ownership(String owner, Set<String> separate, Set<String> definers) {

    static final String OWNER = "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database()";

    /** A condition that a policy of the table {@code c} limits the database's owner by the name of the user. */
    static final String LIMITS_OWNER_BY_NAME = """
            c.relrowsecurity AND EXISTS (SELECT FROM pg_policy, pg_database d JOIN pg_roles o ON o.oid = datdba
                WHERE polrelid = c.oid AND datname = current_database() AND NOT (rolsuper OR rolbypassrls)
                    AND (c.relforcerowsecurity OR c.relowner <> datdba)
                    AND concat(pg_get_expr(polqual, polrelid), pg_get_expr(polwithcheck, polrelid))
                        ~ '\\m(CURRENT_USER|SESSION_USER|CURRENT_ROLE|USER)\\M')""";

    /**
     * A condition that the database's owner bypasses the policies of the table {@code c}, and that the new owner would
     * not. It needs the array of the mapped roles, whose tables the new owner gets.
     */
    static final String LIMITS_ONLY_NEW_OWNER = """
            c.relrowsecurity AND EXISTS (SELECT FROM pg_database JOIN pg_roles o ON o.oid = datdba
                WHERE datname = current_database() AND (rolsuper OR rolbypassrls) AND (c.relforcerowsecurity
                    OR NOT (pg_has_role(datdba, c.relowner, 'USAGE') OR pg_get_userbyid(c.relowner) = ANY (%s))))
            AND NOT coalesce((SELECT bool_and(polpermissive)
                    AND bool_or(polcmd = '*' AND polroles = '{0}' AND pg_get_expr(polqual, polrelid) = 'true')
                FROM pg_policy WHERE polrelid = c.oid), false)""";

    /** The owner must neither lose the limits that policies put on it, nor pass them on to a view or a function. */
    private static final String SEPARATE = """
            SELECT pg_get_userbyid(owner) FROM definer WHERE reads_forced AND owner IN (TABLE exempt)
            UNION
            SELECT pg_get_userbyid(owner)
            FROM (SELECT owner FROM definer UNION SELECT relowner FROM relation WHERE relrowsecurity) owners, database
            WHERE owner <> datdba AND datdba NOT IN (TABLE exempt)
                AND EXISTS (SELECT FROM relation WHERE relrowsecurity)
            UNION
            SELECT pg_get_userbyid(datdba) FROM database, relation c WHERE\s""" + LIMITS_OWNER_BY_NAME;

    Ownership {
        separate = Set.copyOf(separate);
        definers = Set.copyOf(definers);
    }

    /** A function's text tells only roughly which tables it reads, and a false match merely keeps a role. */
    static Ownership of(Connection source, ImportOptions options) throws SQLException {
        String objects = """
            WITH n AS (SELECT oid FROM pg_namespace n WHERE %s),
            relation AS (SELECT c.* FROM pg_class c JOIN n ON n.oid = relnamespace WHERE %s),
            forced AS (SELECT oid, relname FROM relation WHERE relrowsecurity AND relforcerowsecurity),
            readers AS (SELECT classid, objid FROM pg_depend JOIN forced ON forced.oid = refobjid
                WHERE refclassid = 'pg_class'::regclass),
            definer (owner, reads_forced) AS (
                SELECT relowner, relkind = 'v' AND EXISTS (SELECT FROM pg_rewrite r
                        WHERE ev_class = relation.oid AND ('pg_rewrite'::regclass::oid, r.oid) IN (TABLE readers))
                    FROM relation WHERE relkind IN ('v', 'm')
                UNION ALL
                SELECT proowner, ('pg_proc'::regclass::oid, p.oid) IN (TABLE readers)
                        OR EXISTS (SELECT FROM forced WHERE strpos(lower(prosrc), lower(relname)) > 0)
                    FROM pg_proc p JOIN n ON n.oid = pronamespace WHERE prosecdef AND %s),
            exempt AS (SELECT oid FROM pg_roles WHERE rolsuper OR rolbypassrls),
            database AS (SELECT datdba FROM pg_database WHERE datname = current_database())
            """.formatted(
                        options.copiedSchema(),
                        SmallQueries.outsideExtensions("pg_class", "c.oid"),
                        SmallQueries.outsideExtensions("pg_proc", "p.oid"));
        return new Ownership(
                SmallQueries.text(source, OWNER),
                new HashSet<>(SmallQueries.strings(source, objects + SEPARATE)),
                new HashSet<>(
                        SmallQueries.strings(source, objects + "SELECT DISTINCT pg_get_userbyid(owner) FROM definer")));
    }
}
