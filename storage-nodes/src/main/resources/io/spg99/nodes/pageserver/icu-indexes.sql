-- The indexes whose order may depend on ICU. Rebuilding one too many only costs time, so this also selects those
-- with functions and types of the tenant, which can use any collation inside.
WITH icu_default AS (SELECT FROM pg_database WHERE datname = current_database() AND datlocprovider = 'i'),
    icu AS (SELECT oid FROM pg_collation
            WHERE collprovider = 'i' OR (collprovider = 'd' AND EXISTS (TABLE icu_default)))
SELECT indexrelid::regclass::text
FROM pg_index JOIN pg_class c ON c.oid = indexrelid
WHERE indexrelid >= 16384 AND indisvalid AND c.relkind = 'i' AND c.relpersistence <> 't' AND (
    indcollation::oid[] && ARRAY(SELECT oid FROM icu)
    OR EXISTS (
        SELECT FROM regexp_matches(concat(indexprs::text, indpred::text), ':(\w+) (\d+|\(o[ \d]+\))', 'g') AS field,
            regexp_matches(field[2], '\d+', 'g') AS number
        WHERE CASE WHEN field[1] ~* 'coll' THEN number[1]::oid IN (SELECT oid FROM icu)
                   WHEN field[1] ~ '(funcid|type|typeid)$' THEN number[1]::oid >= 16384 END)
    OR EXISTS (
        SELECT FROM pg_attribute a JOIN pg_type t ON t.oid = a.atttypid
        WHERE a.attrelid = indrelid AND a.attnum = ANY (indkey::int2[]) AND t.oid >= 16384
          AND (t.typtype IN ('c', 'd', 'm', 'r') OR t.typcategory = 'A'))
    -- Types such as jsonb, hstore and citext use the default collation for the strings inside their values.
    OR EXISTS (TABLE icu_default) AND EXISTS (
        SELECT FROM pg_attribute a JOIN pg_am m ON m.oid = c.relam
        WHERE a.attrelid = indexrelid AND a.attnum <= indnkeyatts AND a.attlen = -1
          AND m.amname IN ('btree', 'brin', 'gin') AND a.atttypid NOT IN ('bytea'::regtype, 'numeric'::regtype)
          AND (indcollation[a.attnum - 1] = 0 OR a.atttypid >= 16384)))
