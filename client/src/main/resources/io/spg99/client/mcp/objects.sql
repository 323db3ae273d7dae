-- The objects of the schema $1, or of all schemas if $1 is empty. Partitions and the members of extensions are left out.
WITH object (rank, catalog, oid, schema, name, definition) AS (
    SELECT 1, c.tableoid, c.oid, c.relnamespace, c.oid::regclass::text,
           (SELECT string_agg(format('%I %s', attname, format_type(atttypid, atttypmod)), ', ' ORDER BY attnum)
            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped)
    FROM pg_class c WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND NOT c.relispartition AND c.relpersistence <> 't'
    UNION ALL
    SELECT 2, t.tableoid, t.oid, t.typnamespace, t.oid::regtype::text,
           (SELECT 'enum ' || string_agg(quote_literal(enumlabel), ', ' ORDER BY enumsortorder)
            FROM pg_enum WHERE enumtypid = t.oid)
    FROM pg_type t WHERE t.typtype = 'e'
    UNION ALL
    SELECT 3, tableoid, oid, extnamespace, extname::text, 'version ' || extversion FROM pg_extension
    UNION ALL
    SELECT 4, tableoid, oid, pronamespace, oid::regprocedure::text, 'returns ' || pg_get_function_result(oid) FROM pg_proc
)
SELECT (pg_identify_object(o.catalog, o.oid, 0)).type, o.name, o.definition
FROM object o JOIN pg_namespace n ON n.oid = o.schema
-- Lower OIDs belong to PostgreSQL and the platform.
WHERE o.oid >= 16384 AND $1::text IN ('', n.nspname)
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = o.catalog AND objid = o.oid AND deptype = 'e')
ORDER BY o.rank, o.name
LIMIT 2000
