-- The tables that autovacuum would process now, by its formulas and with each table's storage parameters.
-- Tables that must be frozen come first, the oldest first. Then small tables come before large ones, so that one large
-- table cannot keep the others from being processed.
WITH tables AS MATERIALIZED (
    SELECT c.oid, c.relkind, c.relpersistence, c.relpages, c.reltuples,
        greatest(c.reltuples, 0) AS row_count,
        age(c.relfrozenxid) AS xid_age,
        mxid_age(c.relminmxid) AS multixact_age,
        pg_stat_get_mod_since_analyze(c.oid) AS changed_rows,
        -- A TOAST table without parameters has those of its main table.
        CASE WHEN coalesce(c.reloptions, main.reloptions) IS NOT NULL THEN (
            SELECT jsonb_object_agg(option_name, option_value)
            FROM pg_options_to_table(coalesce(c.reloptions, main.reloptions))) END AS options
    FROM pg_class c LEFT JOIN pg_class main ON main.reltoastrelid = c.oid AND main.reloptions IS NOT NULL
    WHERE c.relkind IN ('r', 'm', 't') AND c.relpersistence <> 't'
        -- The formulas are costly, and no threshold is negative. So they skip a table without changes, unless its age
        -- or its missing statistics could matter.
        AND (pg_stat_get_mod_since_analyze(c.oid) + pg_stat_get_dead_tuples(c.oid) + pg_stat_get_ins_since_vacuum(c.oid) > 0
            OR age(c.relfrozenxid) > ?::bigint OR mxid_age(c.relminmxid) > ?::bigint
            OR c.reloptions IS NOT NULL OR main.reloptions IS NOT NULL
            -- A table that is older than the last complete check has lost no counts since.
            OR (c.reltuples < 0 AND c.relkind <> 't' AND age(c.xmin) <= coalesce(age(xid(?::xid8)), 2147483647)))
        -- A prepared transaction keeps these locks for any length of time.
        AND c.oid NOT IN (
            SELECT relation FROM pg_lock_status()
            WHERE pid IS NULL AND relation IS NOT NULL
                AND mode NOT IN ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock'))
), limits AS (
    SELECT *,
        -- An unlogged table is empty after a sleep.
        relpersistence = 'p' AND coalesce((options ->> 'autovacuum_enabled')::boolean, true) AS enabled,
        coalesce((options ->> 'autovacuum_vacuum_threshold')::float8,
                (SELECT current_setting('autovacuum_vacuum_threshold')::float8))
            + row_count * coalesce((options ->> 'autovacuum_vacuum_scale_factor')::float8,
                (SELECT current_setting('autovacuum_vacuum_scale_factor')::float8)) AS dead_limit,
        nullif(coalesce((options ->> 'autovacuum_vacuum_insert_threshold')::float8,
                (SELECT current_setting('autovacuum_vacuum_insert_threshold')::float8)), -1)
            + row_count * coalesce((options ->> 'autovacuum_vacuum_insert_scale_factor')::float8,
                (SELECT current_setting('autovacuum_vacuum_insert_scale_factor')::float8)) AS inserted_limit,
        coalesce((options ->> 'autovacuum_analyze_threshold')::float8,
                (SELECT current_setting('autovacuum_analyze_threshold')::float8))
            + row_count * coalesce((options ->> 'autovacuum_analyze_scale_factor')::float8,
                (SELECT current_setting('autovacuum_analyze_scale_factor')::float8)) AS changed_limit
    FROM tables
), overdue AS (
    SELECT oid, relpages, xid_age,
        xid_age > least(?::bigint, (options ->> 'autovacuum_freeze_max_age')::float8)
            OR multixact_age > least(?::bigint, (options ->> 'autovacuum_multixact_freeze_max_age')::float8)
            AS needs_freeze,
        enabled AND (pg_stat_get_dead_tuples(oid) > dead_limit
            OR coalesce(pg_stat_get_ins_since_vacuum(oid) > inserted_limit, false)) AS needs_vacuum,
        CASE
            WHEN NOT enabled OR relkind = 't' OR oid = 'pg_statistic'::regclass THEN false
            WHEN changed_rows > changed_limit THEN true
            -- A crash or a handoff loses the counts. The planner assumes 10 pages for a table that was never analyzed.
            WHEN reltuples < 0 AND changed_rows = 0 THEN coalesce(pg_relation_size(oid) > 10 * 8192, false)
            ELSE false
        END AS needs_analyze
    FROM limits
)
SELECT oid::regclass::text, needs_freeze, needs_vacuum, needs_analyze
FROM overdue
WHERE needs_freeze OR needs_vacuum OR needs_analyze
ORDER BY CASE WHEN needs_freeze THEN xid_age END DESC NULLS LAST, relpages, oid
LIMIT 20000
