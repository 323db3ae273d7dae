-- For a database whose LC_CTYPE is C: text search and pg_trgm know ASCII letters only there. DatabaseCtype runs this.
-- lower(), ILIKE, regular expressions, citext and sorting follow the locale C.UTF-8 in either case.

CREATE OR REPLACE FUNCTION spg99.ctype_begin() RETURNS void LANGUAGE c AS '$libdir/spg99_ctype', 'spg99_ctype_begin';
CREATE OR REPLACE FUNCTION spg99.ctype_execute_as(role oid, statement cstring) RETURNS void LANGUAGE c
    AS '$libdir/spg99_ctype', 'spg99_ctype_execute_as';

-- What was computed with the LC_CTYPE that there is: with the statement that makes it anew, and as whom; null where only its owner knows.
CREATE OR REPLACE FUNCTION spg99.ctype_dependents() RETURNS TABLE (object text, role oid, statement text)
    LANGUAGE sql SET search_path = pg_catalog, pg_temp AS
$$
    WITH trigrams AS (
        SELECT d.classid, d.objid FROM pg_depend d JOIN pg_extension e ON d.refobjid = e.oid
        WHERE d.refclassid = 'pg_extension'::regclass AND d.deptype = 'e' AND e.extname = 'pg_trgm'
    ), affected AS (
        -- Text search that does not depend on settings names its configuration; nothing else may be used in an index.
        SELECT oid FROM pg_proc WHERE proargtypes::oid[] && ARRAY['regconfig'::regtype::oid, 'regdictionary'::regtype::oid]
        UNION SELECT objid FROM trigrams WHERE classid = 'pg_proc'::regclass
        -- What a function of somebody's own does is not known.
        UNION SELECT p.oid FROM pg_proc p JOIN pg_language l ON l.oid = p.prolang
        WHERE p.oid >= 16384 AND l.lanname NOT IN ('internal', 'c')
          AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_proc'::regclass AND d.objid = p.oid AND d.deptype = 'e')
    ), expressions AS (
        SELECT 'index' AS kind, indexrelid AS relation, 0 AS part, concat(indexprs::text, indpred::text) AS tree
        FROM pg_index WHERE indexrelid >= 16384
        UNION ALL
        SELECT 'column', adrelid, adnum, adbin::text FROM pg_attrdef JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
        WHERE attgenerated = 's'
        UNION ALL
        SELECT 'partitions', partrelid, 0, partexprs::text FROM pg_partitioned_table
    ), found AS (
        SELECT kind, relation, part FROM expressions, regexp_matches(tree, ':(funcid|opno) (\d+)', 'g') AS call
        WHERE CASE call[1] WHEN 'funcid' THEN call[2]::oid ELSE (SELECT oprcode::oid FROM pg_operator o WHERE o.oid = call[2]::oid) END
              IN (SELECT oid FROM affected)
        UNION
        SELECT 'index', indexrelid, 0 FROM pg_index, unnest(indclass::oid[]) AS class
        WHERE class IN (SELECT objid FROM trigrams WHERE classid = 'pg_opclass'::regclass)
        UNION
        SELECT 'words', attrelid, attnum FROM pg_attribute
        WHERE atttypid = 'tsvector'::regtype AND attrelid >= 16384 AND attnum > 0 AND attgenerated = '' AND NOT attisdropped
    )
    SELECT CASE kind WHEN 'index' THEN 'index ' || c.oid::regclass
                     WHEN 'partitions' THEN 'partitions of ' || c.oid::regclass
                     ELSE format('column %s.%I', c.oid::regclass, a.attname) END,
           c.relowner,
           CASE kind WHEN 'index' THEN format('REINDEX INDEX %s', c.oid::regclass)
                     WHEN 'column' THEN format('ALTER TABLE ONLY %s ALTER COLUMN %I SET EXPRESSION AS (%s)', c.oid::regclass, a.attname,
                        (SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = c.oid AND adnum = a.attnum))
                     WHEN 'words' THEN CASE WHEN c.relkind = 'm' THEN format('REFRESH MATERIALIZED VIEW %s', c.oid::regclass) END END
    FROM found JOIN pg_class c ON c.oid = relation LEFT JOIN pg_attribute a ON a.attrelid = relation AND a.attnum = part AND part > 0
    WHERE c.relpersistence <> 't' AND (c.relkind IN ('r', 'i', 'm') OR kind = 'partitions')
    -- Columns first, whose tables are written anew, and views of them last.
    ORDER BY array_position(ARRAY['column', 'index', 'words', 'partitions'], kind), c.oid, part
$$;

CREATE OR REPLACE FUNCTION spg99.renew_ctype() RETURNS TABLE (object text, outcome text)
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
    -- Other processes would find the old one.
    SET max_parallel_maintenance_workers = 0 SET max_parallel_workers_per_gather = 0 AS
$$
DECLARE
    dependent record;
BEGIN
    IF (SELECT datctype FROM pg_database WHERE datname = current_database()) <> 'C' THEN
        RETURN;
    END IF;
    PERFORM spg99.ctype_begin();
    UPDATE pg_database SET datctype = 'C.UTF-8' WHERE datname = current_database();
    FOR dependent IN SELECT * FROM spg99.ctype_dependents() LOOP
        object := dependent.object;
        IF dependent.statement IS NULL THEN
            outcome := 'as it was: only you know how it is filled';
        ELSE
            PERFORM spg99.ctype_execute_as(dependent.role, textout(dependent.statement));
            outcome := 'made anew';
        END IF;
        RETURN NEXT;
    END LOOP;
END
$$;
COMMENT ON FUNCTION spg99.renew_ctype() IS
    'lets text search and pg_trgm know the letters of Unicode, and makes anew what depends on it; ends all other sessions';

REVOKE ALL ON FUNCTION spg99.ctype_begin(), spg99.ctype_execute_as(oid, cstring), spg99.ctype_dependents(), spg99.renew_ctype()
    FROM PUBLIC;
GRANT EXECUTE ON FUNCTION spg99.renew_ctype() TO pg_database_owner;

-- Members of the extension are no part of a dump.
DO $$
DECLARE
    added regprocedure;
BEGIN
    FOR added IN SELECT oid FROM pg_proc p WHERE pronamespace = 'spg99'::regnamespace AND proname ~ 'ctype'
            AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_proc'::regclass AND d.objid = p.oid AND d.deptype = 'e') LOOP
        EXECUTE format('ALTER EXTENSION spg99 ADD FUNCTION %s', added);
    END LOOP;
END
$$;
