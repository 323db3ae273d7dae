-- An extension that release 0.4.0 has created has these functions in the schema cron. Each now passes its call on.
DO $$
DECLARE
    f pg_proc;
BEGIN
    FOR f IN SELECT * FROM pg_proc WHERE pronamespace = 'cron_internal'::regnamespace AND proname IN (
        'refuse_schedule', 'field_values', 'parse_schedule', 'time_zone', 'next_time', 'check_database', 'check_role',
        'store_job', 'enable_triggers_always', 'can_run', 'plan_jobs', 'record_run', 'fail_lost_runs', 'claim_runs')
    LOOP
        EXECUTE format($sql$
            CREATE OR REPLACE FUNCTION cron.%1$I(%2$s) RETURNS %3$s LANGUAGE sql %4$s %5$s SET search_path = pg_catalog, pg_temp
            AS 'SELECT * FROM cron_internal.%1$I(%6$s)'$sql$,
            f.proname, pg_get_function_arguments(f.oid), pg_get_function_result(f.oid),
            CASE WHEN f.proisstrict THEN 'STRICT' END, CASE WHEN f.provolatile = 's' THEN 'STABLE' END,
            (SELECT string_agg('$' || n::text, ', ' ORDER BY n) FROM generate_series(1, f.pronargs) n));
    END LOOP;
END $$;
