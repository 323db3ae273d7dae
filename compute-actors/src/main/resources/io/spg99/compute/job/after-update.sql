-- Dumps leave out what belongs to the extension, and DROP EXTENSION removes it.
ALTER EXTENSION pg_cron ADD SCHEMA cron_internal;
ALTER EXTENSION pg_cron ADD DOMAIN cron_internal.caller;
DO $$
DECLARE
    added regprocedure;
BEGIN
    FOR added IN SELECT oid FROM pg_proc WHERE pronamespace = 'cron_internal'::regnamespace LOOP
        EXECUTE format('ALTER EXTENSION pg_cron ADD FUNCTION %s', added);
    END LOOP;
END $$;
