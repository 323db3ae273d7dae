-- The checks of a job, and the functions of the triggers on cron.job.

-- A restore can name its source in cron.database_name, so that the source's own jobs stay active under a new name.
CREATE FUNCTION cron_internal.check_database(database text) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF database = current_database() OR database = current_setting('cron.database_name', true) THEN
        RETURN current_database();
    END IF;
    RAISE feature_not_supported USING
        MESSAGE = format('a job of database "%s" cannot run in database "%s"', current_database(), database),
        HINT = 'Each database has its own server. Create the extension pg_cron in that database, and schedule the job there. '
            'To run a restored job here, set its column "database" in cron.job to current_database().';
END $$;

-- The agent checks this again before each run, with SQL that the extension's owner cannot replace.
CREATE FUNCTION cron_internal.check_role(username text) RETURNS text
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    wanted pg_roles := (SELECT r FROM pg_roles r WHERE rolname::text = username);
    extension_owner oid := (SELECT extowner FROM pg_extension WHERE extname = 'pg_cron');
BEGIN
    IF wanted.oid IS NULL THEN
        RAISE undefined_object USING MESSAGE = format('role "%s" does not exist', username);
    ELSIF wanted.rolsuper OR starts_with(username, 'spg99_') THEN
        RAISE insufficient_privilege USING MESSAGE = format('a job cannot run as the platform''s role "%s"', username);
    ELSIF NOT wanted.rolcanlogin THEN
        RAISE insufficient_privilege USING MESSAGE = format('role "%s" can not log in', username),
            HINT = 'A job runs in a session of its role, so that role needs LOGIN. It needs no password.';
    ELSIF NOT pg_has_role(extension_owner, wanted.oid, 'SET') THEN
        RAISE insufficient_privilege USING
            MESSAGE = format('the owner of pg_cron cannot become role "%s", so it cannot start its jobs', username),
            HINT = format(CASE WHEN pg_has_role(wanted.oid, extension_owner, 'MEMBER')
                THEN 'Create the extension as %1$I, or give that role all objects of %2$s with REASSIGN OWNED BY %2$s TO %1$I.'
                ELSE 'Run GRANT %I TO %s WITH SET TRUE.' END, username, extension_owner::regrole);
    ELSIF NOT has_database_privilege(wanted.oid, current_database(), 'CONNECT') THEN
        RAISE insufficient_privilege USING
            MESSAGE = format('role "%s" does not have the CONNECT privilege on "%s"', username, current_database());
    END IF;
    RETURN username;
END $$;

-- A row that cannot run here is inserted as inactive, because it comes from a dump that must load. An update is refused.
-- The function has its owner's rights, so a role that may write to the table needs no other grant.
CREATE OR REPLACE FUNCTION cron.check_job() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    activates boolean;
BEGIN
    -- A role could make this the trigger of its own table, whose types would run its code with the owner's rights.
    IF TG_RELID <> 'cron.job'::regclass THEN
        RAISE insufficient_privilege USING MESSAGE = 'cron.check_job can only be a trigger of cron.job';
    END IF;
    activates := NEW.active AND OLD.active IS NOT TRUE;
    IF octet_length(NEW.command) > 1048576 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'the command of a job can have at most 1 MiB',
            HINT = 'Put the SQL into a procedure, and schedule a CALL.';
    END IF;
    -- The database was renamed or copied since the job was made.
    IF NEW.database = OLD.database AND EXISTS (SELECT FROM cron.job_plan WHERE jobid = OLD.jobid) THEN
        NEW.database := current_database();
    END IF;
    BEGIN
        IF activates OR NEW.database IS DISTINCT FROM OLD.database THEN
            NEW.database := cron_internal.check_database(NEW.database);
        END IF;
        IF activates OR NEW.schedule IS DISTINCT FROM OLD.schedule THEN
            PERFORM cron_internal.parse_schedule(NEW.schedule);
        END IF;
    EXCEPTION WHEN feature_not_supported OR invalid_parameter_value THEN
        IF TG_OP = 'UPDATE' THEN
            RAISE;
        ELSIF NEW.active THEN
            RAISE WARNING 'job % is stored as inactive: %', NEW.jobid, SQLERRM;
        END IF;
        NEW.active := false;
    END;
    RETURN NEW;
END $$;

CREATE OR REPLACE FUNCTION cron.note_change() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    -- A role with EXECUTE could make this the trigger of its own table.
    IF TG_RELID <> 'cron.job'::regclass THEN
        RETURN NULL;
    ELSIF NEW.active AND (NEW.jobid, NEW.schedule, true) IS DISTINCT FROM (OLD.jobid, OLD.schedule, OLD.active) THEN
        INSERT INTO cron.job_change VALUES (NEW.jobid, clock_timestamp())
        ON CONFLICT (jobid) DO UPDATE SET changed_at = excluded.changed_at;
    END IF;
    RETURN NULL;
END $$;

-- The library spg99_owner sees the SET, and lets the commit wait until the platform knows the next time.
CREATE OR REPLACE FUNCTION cron.job_cache_invalidate() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF current_setting('spg99.job_scheduler', true) IS DISTINCT FROM 'on' THEN
        SET LOCAL spg99.jobs_changed = on;
    END IF;
    RETURN NULL;
END $$;

-- Makes the triggers fire with any session_replication_role. ENABLE TRIGGER ALL undoes that, as at the end of a
-- data-only restore, so each poll calls this again.
CREATE FUNCTION cron_internal.enable_triggers_always() RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'cron.job'::regclass AND tgenabled = 'O'
               AND tgname IN ('cron_job_check', 'cron_job_change', 'cron_job_cache_invalidate', 'cron_job_replicated')) THEN
        LOCK cron.job IN SHARE ROW EXCLUSIVE MODE NOWAIT;
        ALTER TABLE cron.job ENABLE ALWAYS TRIGGER cron_job_check, ENABLE ALWAYS TRIGGER cron_job_change,
            ENABLE ALWAYS TRIGGER cron_job_cache_invalidate, ENABLE REPLICA TRIGGER cron_job_replicated;
    END IF;
EXCEPTION WHEN OTHERS OR assert_failure THEN
    -- Neither an open transaction nor an event trigger that forbids DDL may stop the jobs.
    NULL;
END $$;
