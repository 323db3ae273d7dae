-- The indexes whose keys may depend on which characters are letters, or on their case.
WITH members AS (
    SELECT classid, objid, extname IN ('citext', 'ltree', 'pg_trgm') AS uses_letters
    FROM pg_depend JOIN pg_extension e ON refclassid = e.tableoid AND refobjid = e.oid WHERE deptype = 'e'
), functions AS (
    SELECT p.oid FROM pg_proc p LEFT JOIN members ON classid = p.tableoid AND objid = p.oid
    WHERE proargtypes::oid[] && ARRAY['regconfig'::regtype::oid, 'regdictionary'::regtype::oid]
       OR proargtypes[0] IN ('text'::regtype, 'name'::regtype, 'bpchar'::regtype)
          AND proname ~ '^(lower|upper|initcap)$|regex|icn?like|normalize|^unicode_'
       OR prosrc ~ '^textregex'
       -- A function of the tenant can call any of these.
       OR coalesce(uses_letters, p.oid >= 16384)
)
SELECT indexrelid::regclass::text
FROM pg_index JOIN pg_class c ON c.oid = indexrelid
WHERE indexrelid >= 16384 AND indisvalid AND relkind = 'i' AND (
    indclass::oid[] && ARRAY(SELECT objid FROM members WHERE classid = 'pg_opclass'::regclass AND uses_letters)
    OR EXISTS (SELECT FROM regexp_matches(concat(indexprs::text, indpred::text), 'funcid (\d+)', 'g') AS call
               WHERE call[1]::oid IN (TABLE functions)))
ORDER BY 1
