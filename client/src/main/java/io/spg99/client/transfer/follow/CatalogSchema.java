package io.spg99.client.transfer.follow;

import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.ImportOptions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;

/**
 * The hashes with which releases up to 1861017e have begun an import. Only the cutover of such an import needs them.
 */
final class CatalogSchema {

    private CatalogSchema() {}

    static SourceSchema of(Connection source, ImportOptions options) throws SQLException {
        Map<String, String> hashes = new TreeMap<>();
        SmallQueries.list(source, query(options), row -> Map.entry(row.getString(1), row.getString(2)))
                .forEach(object -> hashes.put(object.getKey(), object.getValue()));
        return new SourceSchema(hashes);
    }

    /**
     * It reads the catalogs' columns, because functions such as pg_get_viewdef would wait for locks. A table's OID and
     * its columns' numbers reveal one that was dropped and created again, whose rows the subscription would miss.
     */
    private static String query(ImportOptions options) {
        return """
            WITH n AS (SELECT n.oid, n.nspname, n.nspacl FROM pg_namespace n WHERE %s),
            c AS (SELECT c.*, c.oid::regclass::text AS name FROM pg_class c JOIN n ON n.oid = c.relnamespace WHERE %s)
            SELECT object, left(md5(string_agg(definition, ',' ORDER BY definition)), 16) FROM (
                SELECT CASE relkind WHEN 'S' THEN 'sequence ' WHEN 'v' THEN 'view ' WHEN 'm' THEN 'materialized view '
                        WHEN 'c' THEN 'type ' ELSE 'table ' END || name,
                    (CASE relkind WHEN 'r' THEN oid END, relpersistence, relowner, relacl, relrowsecurity,
                        relforcerowsecurity, relpartbound,
                        ARRAY(SELECT (attnum, attname, atttypid, atttypmod, attcollation, attnotnull, attidentity,
                                attacl, (SELECT adbin FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum))
                            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
                            ORDER BY attnum),
                        ARRAY(SELECT inhparent FROM pg_inherits WHERE inhrelid = c.oid ORDER BY inhseqno),
                        ARRAY(SELECT md5(ev_action::text) FROM pg_rewrite WHERE ev_class = c.oid ORDER BY rulename),
                        (SELECT s FROM pg_sequence s WHERE seqrelid = c.oid))::text
                    FROM c WHERE relkind NOT IN ('i', 'I')
                UNION ALL SELECT 'index ' || name, (indrelid, indisunique, indkey, indclass, indexprs, indpred)::text
                    FROM c JOIN pg_index ON indexrelid = c.oid WHERE indisvalid
                UNION ALL SELECT 'constraint ' || conname || coalesce(' of ' || c.name, ''),
                        (contype, conkey, confrelid, confkey, confupdtype, confdeltype, condeferrable, conbin)::text
                    FROM pg_constraint JOIN n ON n.oid = connamespace LEFT JOIN c ON c.oid = conrelid
                UNION ALL SELECT 'trigger ' || tgname || ' of ' || name,
                        (tgfoid, tgtype, tgenabled, tgargs, tgqual)::text
                    FROM c JOIN pg_trigger ON tgrelid = c.oid WHERE NOT tgisinternal
                UNION ALL SELECT 'policy ' || polname || ' of ' || name, (polcmd, polroles, polqual, polwithcheck)::text
                    FROM c JOIN pg_policy ON polrelid = c.oid
                UNION ALL SELECT 'function ' || nspname || '.' || proname,
                        (proargtypes, prorettype, prosrc, proconfig, prosecdef, proacl,
                            to_jsonb(p) -> 'prosqlbody')::text
                    FROM pg_proc p JOIN n ON n.oid = pronamespace WHERE %s
                UNION ALL SELECT 'type ' || nspname || '.' || typname, (typbasetype, typnotnull, typdefault,
                        ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder))::text
                    FROM pg_type t JOIN n ON n.oid = typnamespace WHERE typtype IN ('d', 'e', 'r')
                UNION ALL SELECT 'schema ' || nspname, concat(nspacl) FROM n
                UNION ALL SELECT 'extension ' || extname, '' FROM pg_extension
            ) objects (object, definition) GROUP BY object""".formatted(
                        options.copiedSchema(),
                        SmallQueries.outsideExtensions("pg_class", "c.oid"),
                        SmallQueries.outsideExtensions("pg_proc", "p.oid"));
    }
}
