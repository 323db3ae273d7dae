WITH RECURSIVE unstable (type) AS (
    -- Values of these types contain OIDs or layouts that pg_upgrade does not keep.
    SELECT t.oid FROM pg_catalog.pg_type t JOIN pg_catalog.pg_namespace n ON n.oid = typnamespace
    WHERE typtype = 'c' AND (t.oid < 16384 OR nspname = 'information_schema')
       OR nspname = 'pg_catalog' AND typname ~ '^reg' AND typname NOT IN ('regclass', 'regrole', 'regtype')
    UNION
    SELECT container FROM unstable JOIN (
        SELECT oid, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END FROM pg_catalog.pg_type
        UNION ALL
        SELECT rngtypid, rngsubtype FROM pg_catalog.pg_range
        UNION ALL
        SELECT reltype, atttypid FROM pg_catalog.pg_class c JOIN pg_catalog.pg_attribute ON attrelid = c.oid
        WHERE reltype >= 16384 AND attnum > 0 AND NOT attisdropped
    ) AS types (container, part) ON part = type
), relations AS (
    SELECT c.oid, relkind, nspname, relname, pg_catalog.format('%I.%I', nspname, relname) AS name
    FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = relnamespace
    WHERE c.oid >= 16384 AND relpersistence <> 't'
)
SELECT pg_catalog.format('the column %s.%I has the type %s, whose values an upgrade cannot keep: change its type, for example to text',
                         name, attname, pg_catalog.format_type(atttypid, NULL))
FROM relations JOIN pg_catalog.pg_attribute ON attrelid = oid
WHERE relkind IN ('r', 'm', 'i') AND NOT attisdropped AND atttypid IN (TABLE unstable)
UNION
SELECT pg_catalog.format('the column %s.%I allows NULL, but that of its parent table does not: set it NOT NULL',
                         name, child.attname)
FROM relations JOIN pg_catalog.pg_inherits ON inhrelid = oid
    JOIN pg_catalog.pg_attribute child ON child.attrelid = inhrelid
    JOIN pg_catalog.pg_attribute parent ON parent.attrelid = inhparent AND parent.attname = child.attname
WHERE parent.attnotnull AND NOT child.attnotnull
UNION
SELECT pg_catalog.format('the constraint %I of %s has the name that its column''s NOT NULL gets: validate or rename it',
                         conname, name)
FROM relations JOIN pg_catalog.pg_attribute ON attrelid = oid JOIN pg_catalog.pg_constraint ON conrelid = attrelid
WHERE attnotnull AND contype = 'c' AND NOT convalidated AND conname = pg_catalog.format('%s_%s_not_null', relname, attname)
UNION
SELECT pg_catalog.format('the foreign key %I of %s joins different collations, and one is nondeterministic: give %I the collation %s',
                         conname, name, own.attname, other.attcollation::pg_catalog.regcollation)
FROM relations JOIN pg_catalog.pg_constraint ON conrelid = relations.oid AND contype = 'f' AND conparentid = 0
    CROSS JOIN pg_catalog.generate_subscripts(conkey, 1) AS n
    JOIN pg_catalog.pg_attribute own ON own.attrelid = conrelid AND own.attnum = conkey[n]
    JOIN pg_catalog.pg_attribute other ON other.attrelid = confrelid AND other.attnum = confkey[n]
    JOIN pg_catalog.pg_collation c ON c.oid IN (own.attcollation, other.attcollation) AND NOT collisdeterministic
WHERE own.attcollation NOT IN (0, other.attcollation) AND other.attcollation <> 0
UNION
SELECT 'pg_upgrade skips the tables in the schema binary_upgrade: rename that schema'
FROM relations WHERE nspname = 'binary_upgrade'
UNION
SELECT pg_catalog.format('the view %s uses %s.%s, which PostgreSQL 18 lacks: change or drop the view',
                         name, attrelid::pg_catalog.regclass, attname)
FROM relations JOIN pg_catalog.pg_rewrite rule ON ev_class = relations.oid
    JOIN pg_catalog.pg_depend used ON used.classid = rule.tableoid AND used.objid = rule.oid
    JOIN pg_catalog.pg_attribute ON attrelid = used.refobjid AND attnum = used.refobjsubid
WHERE attrelid < 16384 AND attname ~ '^(wal_(write|sync)(_time)?|op_bytes|parent)$'
ORDER BY 1
LIMIT 200
