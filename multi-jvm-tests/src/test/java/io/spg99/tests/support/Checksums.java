package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Describes a database so that a source and its copy can be compared. The connection must be in auto-commit mode. */
public final class Checksums {

    private static final String OWN = "n.nspname !~ '^(pg_|spg99$|information_schema$)'";

    private static final String RELATIONS = """
            SELECT c.* FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            WHERE %s AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e')""".formatted(OWN);

    /** One line for each object. Version 17 has added the privilege MAINTAIN, and 18 constraints for NOT NULL. */
    private static final String SCHEMA = """
            WITH r AS (%s), s AS (SELECT * FROM pg_namespace n WHERE %s AND nspname <> 'public'),
            f AS (SELECT p.* FROM pg_proc p JOIN s ON s.oid = pronamespace
                WHERE NOT EXISTS (SELECT FROM pg_depend WHERE objid = p.oid AND deptype IN ('e', 'i'))),
            acl (object, acl, owner) AS (
                SELECT oid::regclass::text, relacl, relowner FROM r
                UNION ALL SELECT r.oid::regclass || '.' || attname, attacl, relowner
                    FROM r JOIN pg_attribute ON attrelid = r.oid
                UNION ALL SELECT nspname::text, nspacl, nspowner FROM s
                UNION ALL SELECT oid::regprocedure::text, coalesce(proacl, acldefault('f', proowner)), proowner FROM f
                UNION ALL SELECT 'large object ' || oid, lomacl, lomowner FROM pg_largeobject_metadata
                UNION ALL SELECT concat_ws(' ', 'default', defaclrole::regrole, defaclnamespace::regnamespace,
                    defaclobjtype), defaclacl, 0 FROM pg_default_acl)
            SELECT concat_ws(' ', 'relation', oid::regclass, relkind, relowner::regrole, relrowsecurity,
                relforcerowsecurity, pg_get_expr(relpartbound, oid), obj_description(oid, 'pg_class')) FROM r
            UNION ALL SELECT concat_ws(' ', 'column', r.oid::regclass, attname, format_type(atttypid, atttypmod),
                    attnotnull, attidentity, attgenerated, attcollation::regcollation, pg_get_expr(adbin, adrelid),
                    col_description(r.oid, attnum))
                FROM r JOIN pg_attribute ON attrelid = r.oid AND attnum > 0 AND NOT attisdropped
                LEFT JOIN pg_attrdef ON adrelid = r.oid AND adnum = attnum WHERE relkind NOT IN ('i', 'I')
            UNION ALL SELECT pg_get_indexdef(oid) FROM r WHERE relkind IN ('i', 'I')
            UNION ALL SELECT concat_ws(' ', 'constraint', conname, pg_get_constraintdef(k.oid))
                FROM pg_constraint k JOIN s ON s.oid = connamespace WHERE contype <> 'n'
            UNION ALL SELECT pg_get_triggerdef(oid) FROM pg_trigger WHERE NOT tgisinternal
            UNION ALL SELECT concat_ws(' ', 'event trigger', evtname, evtenabled) FROM pg_event_trigger
            UNION ALL SELECT concat_ws(' ', 'policy', tablename, policyname, roles, cmd, qual) FROM pg_policies
            UNION ALL SELECT concat_ws(' ', 'function', oid::regprocedure, proowner::regrole, prosecdef, prosrc) FROM f
            UNION ALL SELECT concat_ws(' ', 'type', t.oid::regtype, typtype, typowner::regrole,
                    ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder))
                FROM pg_type t JOIN s ON s.oid = typnamespace WHERE typtype IN ('d', 'e', 'r')
            UNION ALL SELECT concat_ws(' ', 'schema', nspname, nspowner::regrole, obj_description(oid, 'pg_namespace'))
                FROM s
            UNION ALL SELECT concat_ws(' ', 'extension', extname, nspname)
                FROM pg_extension JOIN s ON s.oid = extnamespace
            UNION ALL SELECT concat_ws(' ', 'statistics', stxname, stxowner::regrole) FROM pg_statistic_ext
            UNION ALL SELECT concat_ws(' ', 'sequence', schemaname, sequencename, increment_by, last_value)
                FROM pg_sequences
            UNION ALL SELECT concat_ws(' ', 'large object', oid, lomowner::regrole,
                obj_description(oid, 'pg_largeobject')) FROM pg_largeobject_metadata
            UNION ALL SELECT concat_ws(' ', 'privilege', object, privilege_type, grantee::regrole, grantor::regrole,
                is_grantable) FROM acl, aclexplode(acl) WHERE grantee <> owner AND privilege_type <> 'MAINTAIN'
            """.formatted(RELATIONS, OWN);

    private Checksums() {}

    /** Returns the row count and a checksum of each table and materialized view, and one of the large objects. */
    public static Map<String, String> of(Connection connection) throws SQLException {
        Map<String, String> sums = new TreeMap<>();
        try (Statement statement = begin(connection)) {
            for (String table :
                    lines(statement, "SELECT oid::regclass FROM (" + RELATIONS + ") r WHERE relforcerowsecurity")) {
                statement.execute("ALTER TABLE " + table + " NO FORCE ROW LEVEL SECURITY");
            }
            for (String table : lines(
                    statement,
                    "SELECT oid::regclass FROM (" + RELATIONS
                            + ") r WHERE relkind IN ('r', 'p', 'm') AND NOT relispartition")) {
                sums.put(table, checksum(statement, table + " t", "t::text"));
            }
            sums.put("large objects", checksum(statement, "pg_largeobject_metadata", "oid || md5(lo_get(oid))"));
        } finally {
            end(connection);
        }
        return sums;
    }

    private static String checksum(Statement statement, String rows, String text) throws SQLException {
        return lines(
                        statement,
                        ("SELECT count(*) || ' ' || coalesce(sum(('x' || left(md5(convert_to(%s,"
                                        + " 'UTF8')), 15))::bit(60)::bigint), 0) FROM %s")
                                .formatted(text, rows))
                .getFirst();
    }

    /**
     * Returns the objects with their owners, comments and privileges. The roles that an import maps are called OWNER.
     */
    public static List<String> schema(Connection connection) throws SQLException {
        try (Statement statement = begin(connection)) {
            return lines(statement, SCHEMA).stream()
                    .map(line -> line.replaceAll("\\b(postgres|supabase_admin|tnt_[a-z0-9]{10})\\b", "OWNER"))
                    .sorted()
                    .toList();
        } finally {
            end(connection);
        }
    }

    /** Fails with the lines of {@link #schema} that only one of the databases has. */
    public static void assertSameSchema(Connection source, Connection copy) throws SQLException {
        List<String> missing = new ArrayList<>(schema(source));
        List<String> unexpected = new ArrayList<>();
        for (String line : schema(copy)) {
            if (!missing.remove(line)) {
                unexpected.add(line);
            }
        }
        assertTrue(missing.isEmpty() && unexpected.isEmpty(), "missing: " + missing + "\nunexpected: " + unexpected);
    }

    private static Statement begin(Connection connection) throws SQLException {
        connection.setAutoCommit(false);
        Statement statement = connection.createStatement();
        statement.execute("SET TRANSACTION READ WRITE; SET LOCAL search_path = pg_catalog; SET LOCAL timezone = 'UTC'");
        return statement;
    }

    private static void end(Connection connection) throws SQLException {
        connection.rollback();
        connection.setAutoCommit(true);
    }

    private static List<String> lines(Statement statement, String query) throws SQLException {
        return FirstColumn.strings(statement.getConnection(), query);
    }
}
