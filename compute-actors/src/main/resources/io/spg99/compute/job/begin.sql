\echo Use "CREATE EXTENSION pg_cron" to load this file. \quit

DO $$
BEGIN
    IF NOT (SELECT rolcanlogin FROM pg_roles WHERE rolname = current_user) THEN
        RAISE insufficient_privilege USING
            MESSAGE = format('role "%s" cannot own pg_cron, because it can not log in', current_user),
            HINT = 'The platform starts jobs in a session of the extension''s owner. Run RESET ROLE first, or give the role LOGIN.';
    END IF;
END $$;

CREATE SCHEMA cron;
CREATE SCHEMA cron_internal;
