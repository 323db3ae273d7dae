-- The agent runs this file, the extension's functions and after-update.sql in one transaction, as a superuser.
-- The owner may have lost the right to create a schema, but all else is done with its rights. None of its code runs.
DO $$
DECLARE
    owner_name name := (SELECT pg_get_userbyid(extowner) FROM pg_extension WHERE extname = 'pg_cron');
BEGIN
    EXECUTE format('CREATE SCHEMA cron_internal AUTHORIZATION %I', owner_name);
    PERFORM set_config('role', owner_name, true);
END $$;
SET LOCAL check_function_bodies = off;
