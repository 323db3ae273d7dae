-- The objects that another build of PostgreSQL treats differently: the kind, the name, and the size of an index. Any
-- role can run this. For an upgrade it must run on the old version.
--
-- An object can depend on three things:
--   icu      how ICU orders text and changes its case
--   search   how text search, pg_trgm and ltree split text and change its case. They use the C library in 17, and the
--            default collation from 18 on
--   unicode  PostgreSQL's own tables of Unicode, whose versions differ only in recently assigned letters
WITH RECURSIVE change AS (
    SELECT is_upgrade, icu_changes, datlocprovider = 'i' AS has_icu,
           -- With ICU, or with the LC_CTYPE of the oldest images, an upgrade changes the search for common letters.
           is_upgrade AND (datlocprovider = 'i' OR datlocprovider = 'b' AND datctype = 'C')
               OR icu_changes AND datlocprovider = 'i' AND current_setting('server_version_num')::int >= 180000
               AS search_changes
    FROM pg_database, (VALUES (:is_upgrade, :icu_changes)) AS given (is_upgrade, icu_changes)
    WHERE datname = current_database()
), icu AS (
    SELECT oid, collisdeterministic FROM pg_collation, change WHERE collprovider = 'i' OR collprovider = 'd' AND has_icu
), members AS (
    SELECT classid, objid, extname FROM pg_depend JOIN pg_extension e ON refclassid = e.tableoid AND refobjid = e.oid
    WHERE deptype = 'e'
), parts (container, part, inner_collation) AS (
    SELECT oid, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, 0::oid FROM pg_type
    WHERE typtype = 'd' OR typelem <> 0
    UNION ALL
    SELECT unnest(ARRAY[rngtypid, rngmultitypid]), rngsubtype, rngcollation FROM pg_range
    UNION ALL
    SELECT reltype, atttypid, attcollation FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
    WHERE reltype >= 16384 AND attnum > 0 AND NOT attisdropped
), types (type, holds) AS (
    -- A type can hold 'text', the 'words' of text search, and strings that it compares by 'icu' without being told to.
    SELECT t.oid, holds
    FROM pg_type t LEFT JOIN members ON classid = t.tableoid AND objid = t.oid, change, unnest(CASE
        WHEN t.oid IN ('tsvector'::regtype, 'tsquery'::regtype) THEN ARRAY['text', 'words']
        WHEN t.oid = 'jsonb'::regtype
          OR t.oid >= 16384 AND typlen = -1 AND coalesce(extname, '') !~ '^(cube|intarray|postgis.*|vector)$'
            THEN CASE WHEN has_icu THEN ARRAY['text', 'icu'] ELSE ARRAY['text'] END
        WHEN typcollation <> 0 OR t.oid IN ('json'::regtype, 'xml'::regtype) THEN ARRAY['text'] END) AS holds
    WHERE typtype = 'b' AND typcategory <> 'A'
    UNION
    SELECT container, 'icu' FROM parts WHERE inner_collation IN (SELECT oid FROM icu)
    UNION
    SELECT container, holds FROM types JOIN parts ON part = type
), text_types AS (
    SELECT type FROM types WHERE holds = 'text'
), icu_types AS (
    SELECT type FROM types WHERE holds = 'icu'
), collating_functions AS (
    SELECT oid FROM pg_proc
    WHERE oid >= 16384 AND oid NOT IN (SELECT objid FROM members WHERE classid = 'pg_proc'::regclass)
      AND (prosrc ~* '\mcollate\M(?!\s*"(C|POSIX|default)")' OR prosqlbody::text ~ 'COLLATEEXPR')
), relations AS (
    SELECT c.oid, relkind, relispartition, relreplident, format('%I.%I', nspname, relname) AS name
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    WHERE c.oid >= 16384 AND relpersistence <> 't' AND nspname <> 'pg_toast'
), objects (kind, relation, index, name, tree, classes, collations, columns) AS (
    SELECT 'rebuilt_index', indrelid, oid, name, concat(indexprs::text, indpred::text), indclass, indcollation, indkey
    FROM relations JOIN pg_index ON indexrelid = oid WHERE indisvalid AND relkind = 'i'
    UNION ALL
    SELECT 'partition_bounds', oid, NULL, name, partexprs::text,
           CASE partstrat WHEN 'r' THEN partclass END, partcollation, partattrs
    FROM relations JOIN pg_partitioned_table ON partrelid = oid
    UNION ALL
    SELECT 'generated_column', attrelid, NULL, format('%s.%I', name, attname), adbin::text, NULL, NULL, NULL
    FROM relations r JOIN pg_attribute ON attrelid = r.oid JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
    WHERE attgenerated = 's' AND relkind IN ('r', 'p') AND NOT relispartition
), expressions AS MATERIALIZED (
    SELECT kind, name, index, tree, bool_or(type[1]::oid IN (TABLE text_types)) AS has_text,
           bool_or(type[1]::oid IN (TABLE icu_types)) AS has_icu_type
    FROM objects, regexp_matches(tree, '(?:type|typeid) (\d+)', 'g') AS type GROUP BY kind, name, index, tree
), calls AS MATERIALIZED (
    -- The text of a node has its function and its collations before its first child. GREATEST has no function.
    SELECT kind, name, index, has_text, has_icu_type, substring(node[1] FROM 'funcid (\d+)')::oid AS function,
           string_to_array(substring(node[1] FROM 'inputcollids?(?: \(o)? ([\d ]*\d)'), ' ')::oid[] AS collations
    FROM expressions, regexp_matches(tree, '\{([^{}]*)', 'g') AS node WHERE node[1] ~ ':inputcollid|^JSONEXPR'
), functions AS MATERIALIZED (
    SELECT p.oid AS function, extname, p.oid >= 16384 AND extname IS NULL AND prosrc !~ '^(multi)?range_constructor' AS of_tenant,
           EXISTS (SELECT FROM unnest(proargtypes::oid[] || prorettype) type WHERE type IN (TABLE text_types)) AS on_text,
           EXISTS (SELECT FROM unnest(proargtypes::oid[]) type WHERE type IN (TABLE icu_types)) AS on_icu_type,
           EXISTS (SELECT FROM pg_type t WHERE t.oid = ANY (proargtypes) AND typtype = 'p' AND typname <> 'anyenum') AS on_any_type,
           proargtypes::oid[] && ARRAY['regconfig'::regtype::oid, 'regdictionary'::regtype::oid] AS searches,
           proargtypes[0] IN ('text'::regtype, 'name'::regtype, 'bpchar'::regtype)
               AND proname ~ '^(lower|upper|initcap)$|regex|icn?like' OR prosrc ~ '^textregex' AS uses_letters,
           proname ~ 'normalize|^unicode_' AS uses_unicode,
           -- With a deterministic collation, these compare only bytes.
           p.oid < 16384 AND prosrc ~ ('^((text|bpchar|name|jsonb_)(eq|ne|n?like)|(text|bpchar)(len|octetlen)?|textcat|md5_text'
               || '|hashtext|text_(left|right|reverse|starts_with|substr.*)|split_part|replace_text|[blr]trim1?'
               || '|jsonb?_(object_field|array_element|extract_path|exists|contain|typeof|array_length|numeric|int|float|bool).*)$')
               AS bytewise
    FROM pg_proc p LEFT JOIN members ON classid = p.tableoid AND objid = p.oid
    WHERE p.oid IN (SELECT function FROM calls)
), traits (kind, name, index, icu, search, unicode) AS (
    SELECT kind, name, index,
           collations && ARRAY(SELECT oid FROM icu WHERE NOT collisdeterministic)
               -- Text search ignores the collation of its text.
               OR (bytewise OR searches AND function < 16384) IS NOT TRUE AND (collations && ARRAY(SELECT oid FROM icu)
                   OR on_icu_type OR has_icu_type AND on_any_type IS NOT FALSE)
               OR function IN (TABLE collating_functions)
               -- A function of the tenant can do anything with its text, also through other functions and types.
               OR of_tenant AND gets_text AND (has_icu OR EXISTS (TABLE collating_functions)
                   OR EXISTS (SELECT FROM pg_type WHERE oid >= 16384 AND typcollation IN (SELECT oid FROM icu))
                   OR EXISTS (SELECT FROM pg_range WHERE rngcollation IN (SELECT oid FROM icu))),
           searches OR extname IN ('ltree', 'pg_trgm') OR of_tenant AND gets_text,
           uses_unicode OR extname = 'citext' AND NOT has_icu
               OR uses_letters AND NOT collations && ARRAY(
                   SELECT oid FROM icu UNION ALL SELECT oid FROM pg_collation WHERE collctype IN ('C', 'POSIX'))
    FROM change, calls LEFT JOIN functions USING (function),
        LATERAL (SELECT on_text OR on_any_type AND has_text) AS call (gets_text)
    UNION ALL
    SELECT kind, name, index,
           (key_collation IN (SELECT oid FROM icu) OR atttypid IN (TABLE icu_types) OR opcintype IN (TABLE icu_types))
               -- These operator classes compare bytes.
               AND NOT (extname IS NOT DISTINCT FROM 'pg_trgm' OR class < 16384 AND (
                   opcname ~ '_pattern_ops$' OR amname = 'gin' AND opcintype = 'jsonb'::regtype
                   OR amname = 'hash' AND opcname ~ '^(text|varchar|bpchar|jsonb)_ops$'
                       AND key_collation NOT IN (SELECT oid FROM icu WHERE NOT collisdeterministic))),
           extname = 'pg_trgm' OR extname = 'ltree' AND amname = 'gist',
           extname = 'citext' AND NOT has_icu
    FROM change, objects
        CROSS JOIN unnest(classes::oid[], collations::oid[], columns::int2[]) WITH ORDINALITY
            AS key (class, key_collation, number, position)
        JOIN pg_opclass o ON o.oid = class JOIN pg_am m ON m.oid = opcmethod
        LEFT JOIN members ON classid = o.tableoid AND objid = o.oid
        LEFT JOIN pg_attribute ON attrelid = CASE number WHEN 0 THEN index ELSE relation END
            AND attnum = CASE number WHEN 0 THEN position ELSE number END
), verdicts AS (
    SELECT kind, name, index, bool_or(icu AND icu_changes OR search AND search_changes) AS changes,
           bool_or(is_upgrade AND (search OR unicode)) AS rarely_changes
    FROM traits, change GROUP BY kind, name, index
), stored_words AS (
    SELECT format('%s.%I', name, attname) AS name FROM change, relations JOIN pg_attribute ON attrelid = oid
    WHERE search_changes AND relkind IN ('r', 'p', 'm') AND NOT relispartition AND NOT attisdropped AND attgenerated <> 'v'
      AND atttypid IN (SELECT type FROM types WHERE holds = 'words')
)
SELECT kind, name, NULL::bigint FROM verdicts WHERE changes AND kind <> 'rebuilt_index' AND name NOT IN (TABLE stored_words)
UNION ALL
SELECT kind, name, pg_relation_size(index) FROM verdicts WHERE changes AND kind = 'rebuilt_index'
UNION ALL
SELECT 'affected_index', name, NULL FROM verdicts WHERE changes IS NOT TRUE AND rarely_changes AND kind = 'rebuilt_index'
UNION ALL
SELECT 'stored_words', name, NULL FROM stored_words
UNION ALL
SELECT 'invalid_index', name, NULL FROM change, relations JOIN pg_index ON indexrelid = oid
WHERE is_upgrade AND relkind = 'i' AND NOT indisvalid
UNION ALL
-- PostgreSQL 18 checks the replica identity of each partition, also if their root is published.
SELECT 'published_table', name, NULL FROM change, relations r
WHERE is_upgrade AND relkind = 'r'
  AND oid IN (SELECT coalesce(part.relid::oid, published.relid)
              FROM pg_publication, pg_get_publication_tables(pubname) AS published
                  LEFT JOIN pg_partition_tree(published.relid) AS part ON true
              WHERE pubupdate OR pubdelete)
  AND EXISTS (SELECT FROM pg_attribute
              WHERE attrelid = r.oid AND attgenerated <> '' AND NOT attisdropped AND (relreplident = 'f' OR EXISTS (
                  SELECT FROM pg_index WHERE indrelid = r.oid AND attnum = ANY (indkey[:indnkeyatts - 1])
                      AND CASE relreplident WHEN 'd' THEN indisprimary WHEN 'i' THEN indisreplident END)))
