-- The tables and functions of pg_cron 1.6. The functions have their caller's rights, and the policies keep roles apart.
-- The extension's owner is not bound by the policies, so it can dump and manage all jobs.

CREATE SEQUENCE cron.jobid_seq;
CREATE SEQUENCE cron.runid_seq;

CREATE TABLE cron.job (
    jobid    bigint  PRIMARY KEY DEFAULT nextval('cron.jobid_seq'),
    schedule text    NOT NULL,
    command  text    NOT NULL,
    -- These two have no effect. They suit a stock server that loads a dump.
    nodename text    NOT NULL DEFAULT 'localhost',
    nodeport int     NOT NULL DEFAULT 5432,
    database text    NOT NULL DEFAULT current_database(),
    username text    NOT NULL DEFAULT current_user,
    active   boolean NOT NULL DEFAULT true,
    jobname  text,
    CONSTRAINT jobname_username_uniq UNIQUE (jobname, username)
);

CREATE TABLE cron.job_run_details (
    jobid          bigint,
    runid          bigint PRIMARY KEY DEFAULT nextval('cron.runid_seq'),
    job_pid        int,
    database       text,
    username       text,
    command        text,
    status         text,
    return_message text,
    start_time     timestamptz,
    end_time       timestamptz
);
CREATE INDEX job_run_details_of_job ON cron.job_run_details (jobid, runid);
CREATE INDEX job_run_details_unfinished ON cron.job_run_details (runid)
    WHERE status IN ('starting', 'running', 'sending', 'connecting');

-- Each job of this database has a row here, which only the agent writes. Dumps omit the table.
CREATE TABLE cron.job_plan (
    jobid        bigint PRIMARY KEY,
    -- The next time was computed for these two. The schedule is null while the job is inactive.
    schedule     text,
    time_zone    text NOT NULL,
    next_at      timestamptz,
    is_interval  boolean NOT NULL
);

-- When each job got its schedule or became active. The agent plans from then on, however late it sees the change.
CREATE TABLE cron.job_change (
    jobid      bigint PRIMARY KEY,
    changed_at timestamptz NOT NULL
);

SELECT pg_extension_config_dump('cron.job', '');
SELECT pg_extension_config_dump('cron.jobid_seq', '');
SELECT pg_extension_config_dump('cron.job_run_details', '');
SELECT pg_extension_config_dump('cron.runid_seq', '');

ALTER TABLE cron.job ENABLE ROW LEVEL SECURITY;
ALTER TABLE cron.job_run_details ENABLE ROW LEVEL SECURITY;
ALTER TABLE cron.job_plan ENABLE ROW LEVEL SECURITY;
ALTER TABLE cron.job_change ENABLE ROW LEVEL SECURITY;
CREATE POLICY cron_job_policy ON cron.job USING (username = current_user);
CREATE POLICY cron_job_run_details_policy ON cron.job_run_details USING (username = current_user);
CREATE POLICY cron_job_plan_policy ON cron.job_plan FOR SELECT USING (jobid IN (SELECT jobid FROM cron.job));

CREATE VIEW cron.job_status WITH (security_invoker) AS
SELECT j.jobid, j.jobname, j.schedule, j.command, j.username, j.active, p.next_at,
    r.runid AS last_runid, r.status AS last_status, r.return_message AS last_message,
    r.start_time AS last_start_time, r.end_time AS last_end_time
FROM cron.job j
    LEFT JOIN cron.job_plan p USING (jobid)
    LEFT JOIN LATERAL (SELECT * FROM cron.job_run_details WHERE jobid = j.jobid ORDER BY runid DESC LIMIT 1) r ON true;

-- As with pg_cron, a role also needs USAGE on the schema.
GRANT SELECT, DELETE, INSERT (schedule, command, database, username, active, jobname),
    UPDATE (schedule, command, database, username, active, jobname) ON cron.job TO PUBLIC;
GRANT SELECT, DELETE ON cron.job_run_details TO PUBLIC;
GRANT SELECT ON cron.job_plan, cron.job_status, cron.runid_seq TO PUBLIC;
GRANT SELECT, USAGE ON cron.jobid_seq TO PUBLIC;

-- Checks

-- A restore can name its source in cron.database_name, so that the source's own jobs stay active under a new name.
CREATE FUNCTION cron.check_database(database text) RETURNS text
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
CREATE FUNCTION cron.check_role(username text) RETURNS text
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
    ELSIF username <> current_user AND row_security_active('cron.job') THEN
        RAISE insufficient_privilege USING MESSAGE = 'only the owner of pg_cron can give a job to another role';
    ELSIF NOT has_database_privilege(wanted.oid, current_database(), 'CONNECT') THEN
        RAISE insufficient_privilege USING
            MESSAGE = format('role "%s" does not have the CONNECT privilege on "%s"', username, current_database());
    END IF;
    RETURN username;
END $$;

-- A row that cannot run here is inserted as inactive, because it comes from a dump that must load. An update is refused.
CREATE FUNCTION cron.check_job() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    activates boolean := NEW.active AND OLD.active IS NOT TRUE;
BEGIN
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
            NEW.database := cron.check_database(NEW.database);
        END IF;
        IF activates OR NEW.schedule IS DISTINCT FROM OLD.schedule THEN
            PERFORM cron.parse_schedule(NEW.schedule);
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

CREATE FUNCTION cron.note_change() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF NEW.active AND (NEW.jobid, NEW.schedule, true) IS DISTINCT FROM (OLD.jobid, OLD.schedule, OLD.active) THEN
        INSERT INTO cron.job_change VALUES (NEW.jobid, clock_timestamp())
        ON CONFLICT (jobid) DO UPDATE SET changed_at = excluded.changed_at;
    END IF;
    RETURN NULL;
END $$;
REVOKE ALL ON FUNCTION cron.note_change FROM PUBLIC;

-- The library spg99_owner sees the SET, and lets the commit wait until the platform knows the next time.
CREATE FUNCTION cron.job_cache_invalidate() RETURNS trigger
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF current_setting('spg99.job_scheduler', true) IS DISTINCT FROM 'on' THEN
        SET LOCAL spg99.jobs_changed = on;
    END IF;
    RETURN NULL;
END $$;

CREATE TRIGGER cron_job_check BEFORE INSERT OR UPDATE ON cron.job FOR EACH ROW EXECUTE FUNCTION cron.check_job();
CREATE TRIGGER cron_job_change AFTER INSERT OR UPDATE ON cron.job FOR EACH ROW EXECUTE FUNCTION cron.note_change();
CREATE TRIGGER cron_job_cache_invalidate AFTER INSERT OR UPDATE OR DELETE OR TRUNCATE ON cron.job
    FOR EACH STATEMENT EXECUTE FUNCTION cron.job_cache_invalidate();
-- A subscription fires only triggers for rows.
CREATE TRIGGER cron_job_replicated AFTER INSERT OR UPDATE OR DELETE ON cron.job
    FOR EACH ROW EXECUTE FUNCTION cron.job_cache_invalidate();

-- Makes the triggers fire with any session_replication_role. ENABLE TRIGGER ALL undoes that, as at the end of a
-- data-only restore, so each poll calls this again.
CREATE FUNCTION cron.enable_triggers_always() RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'cron.job'::regclass AND tgenabled = 'O'
               AND tgname IN ('cron_job_check', 'cron_job_change', 'cron_job_cache_invalidate', 'cron_job_replicated')) THEN
        LOCK cron.job IN SHARE ROW EXCLUSIVE MODE NOWAIT;
        ALTER TABLE cron.job ENABLE ALWAYS TRIGGER cron_job_check, ENABLE ALWAYS TRIGGER cron_job_change,
            ENABLE ALWAYS TRIGGER cron_job_cache_invalidate, ENABLE REPLICA TRIGGER cron_job_replicated;
    END IF;
EXCEPTION WHEN OTHERS THEN
    -- Neither an open transaction nor an event trigger that forbids DDL may stop the jobs.
    NULL;
END $$;
REVOKE ALL ON FUNCTION cron.enable_triggers_always FROM PUBLIC;
SELECT cron.enable_triggers_always();

-- The functions for users

-- A job of the same name and role is replaced, and stays inactive if it was.
CREATE FUNCTION cron.store_job(job_name text, job_schedule text, job_command text, job_role text, is_active boolean)
RETURNS bigint LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    stored bigint;
BEGIN
    IF job_schedule IS NULL OR job_command IS NULL THEN
        RAISE null_value_not_allowed USING
            MESSAGE = format('%s can not be NULL', CASE WHEN job_schedule IS NULL THEN 'schedule' ELSE 'command' END);
    END IF;
    PERFORM cron.parse_schedule(job_schedule), cron.check_role(job_role);
    INSERT INTO cron.job (schedule, command, username, active, jobname)
    VALUES (job_schedule, job_command, job_role, is_active, job_name)
    ON CONFLICT ON CONSTRAINT jobname_username_uniq
        DO UPDATE SET schedule = excluded.schedule, command = excluded.command, database = excluded.database
    RETURNING jobid INTO stored;
    -- A restore that has failed can leave the triggers disabled.
    SET LOCAL spg99.jobs_changed = on;
    RETURN stored;
END $$;

CREATE FUNCTION cron.schedule(schedule text, command text) RETURNS bigint
LANGUAGE sql STRICT SET search_path = pg_catalog, pg_temp AS $$
    SELECT cron.store_job(NULL, schedule, command, current_user, true)
$$;

CREATE FUNCTION cron.schedule(job_name text, schedule text, command text) RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF job_name IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'job_name can not be NULL';
    END IF;
    RETURN cron.store_job(job_name, schedule, command, current_user, true);
END $$;

CREATE FUNCTION cron.schedule_in_database(job_name text, schedule text, command text, database text,
                                          username text DEFAULT NULL, active boolean DEFAULT true) RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF job_name IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'job_name can not be NULL';
    END IF;
    PERFORM cron.check_database(coalesce(database, current_database()));
    RETURN cron.store_job(job_name, schedule, command, coalesce(username, current_user), coalesce(active, true));
END $$;

CREATE FUNCTION cron.alter_job(job_id bigint, schedule text DEFAULT NULL, command text DEFAULT NULL,
                               database text DEFAULT NULL, username text DEFAULT NULL, active boolean DEFAULT NULL)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_variable
BEGIN
    IF job_id IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'job_id can not be NULL';
    ELSIF num_nonnulls(schedule, command, database, username, active) = 0 THEN
        RAISE internal_error USING MESSAGE = 'no updates specified', HINT = 'Name what should change, as in active := false.';
    ELSIF username IS NOT NULL THEN
        PERFORM cron.check_role(username);
    END IF;
    UPDATE cron.job j
    SET schedule = coalesce(schedule, j.schedule), command = coalesce(command, j.command),
        database = coalesce(database, j.database), username = coalesce(username, j.username),
        active = coalesce(active, j.active)
    WHERE j.jobid = job_id;
    IF NOT FOUND THEN
        RAISE internal_error USING MESSAGE = format('Job %s does not exist or you don''t own it', job_id);
    END IF;
    SET LOCAL spg99.jobs_changed = on;
END $$;

-- Migrations catch the errors of these two by pg_cron's SQLSTATE and message.
CREATE FUNCTION cron.unschedule(job_id bigint) RETURNS boolean
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    DELETE FROM cron.job WHERE jobid = job_id;
    IF NOT FOUND THEN
        RAISE internal_error USING MESSAGE = format('could not find valid entry for job %s', job_id);
    END IF;
    RETURN true;
END $$;

CREATE FUNCTION cron.unschedule(job_name text) RETURNS boolean
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    DELETE FROM cron.job WHERE jobname = job_name AND username = current_user;
    IF NOT FOUND THEN
        RAISE internal_error USING MESSAGE = format('could not find valid entry for job ''%s''', job_name);
    END IF;
    RETURN true;
END $$;

REVOKE ALL ON FUNCTION cron.schedule_in_database, cron.alter_job FROM PUBLIC;
