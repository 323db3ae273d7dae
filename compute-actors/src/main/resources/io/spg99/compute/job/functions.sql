-- The functions for users. Those of pg_cron know their caller, but write with the rights of the extension's owner. A function
-- in SQL can do only one of the two, so each of ours passes its caller to a function of the same name in cron_internal.
-- That schema is separate, because users revoke all privileges in the schema cron and grant only what pg_cron needs.
--
-- Our code calls no function of the schema cron. A role with CREATE there could add one that makes the call ambiguous.

-- The owner's default privileges may have granted CREATE.
DO $$
DECLARE
    other text;
BEGIN
    FOR other IN SELECT CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END FROM pg_namespace, aclexplode(nspacl)
                 WHERE nspname = 'cron_internal' AND privilege_type = 'CREATE' AND grantee <> nspowner LOOP
        EXECUTE 'REVOKE CREATE ON SCHEMA cron_internal FROM ' || other;
    END LOOP;
END $$;
GRANT USAGE ON SCHEMA cron_internal TO PUBLIC;

-- A role can make a value of this type only from its own name, and cannot store one.
CREATE DOMAIN cron_internal.caller AS name CHECK (VALUE IS NOT DISTINCT FROM current_user);
REVOKE ALL ON DOMAIN cron_internal.caller FROM PUBLIC;

-- Returns the search_path for users' triggers. It is the owner's default, because the triggers have the owner's rights.
-- A statement that runs with it may use only those operators and functions of pg_catalog whose types match exactly.
CREATE FUNCTION cron_internal.trigger_path() RETURNS text LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT concat_ws(', ', 'pg_catalog', nullif(coalesce((
        SELECT substring(setting FROM '=(.*)') FROM pg_db_role_setting, unnest(setconfig) setting
        WHERE starts_with(setting, 'search_path=')
            AND setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = current_user))
            AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
        ORDER BY setrole DESC, setdatabase DESC LIMIT 1), '"$user", public'), ''), 'pg_temp')
$$;

-- Any role can call the functions of this schema, so they check the privileges of the function that they stand for.
-- Returns whether the caller has the owner's rights.
CREATE FUNCTION cron_internal.check_caller(caller name, called regprocedure, job_role text DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    is_owner boolean := pg_has_role(caller, current_user, 'USAGE');
BEGIN
    IF (has_schema_privilege(caller, 'cron', 'USAGE') AND has_function_privilege(caller, called, 'EXECUTE')) IS NOT TRUE THEN
        RAISE insufficient_privilege USING MESSAGE = format('permission denied for function %s', called);
    ELSIF job_role <> caller::text AND NOT is_owner THEN
        RAISE insufficient_privilege USING MESSAGE = 'only the owner of pg_cron can give a job to another role';
    END IF;
    RETURN is_owner;
END $$;

-- A job of the same name and role is replaced, and stays inactive if it was.
CREATE FUNCTION cron_internal.store_job(job_name text, job_schedule text, job_command text, job_role text, is_active boolean)
RETURNS bigint LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    stored bigint;
BEGIN
    IF job_schedule IS NULL OR job_command IS NULL THEN
        RAISE null_value_not_allowed USING
            MESSAGE = format('%s can not be NULL', CASE WHEN job_schedule IS NULL THEN 'schedule' ELSE 'command' END);
    END IF;
    PERFORM cron_internal.parse_schedule(job_schedule), cron_internal.check_role(job_role);
    PERFORM set_config('search_path', cron_internal.trigger_path(), true);
    INSERT INTO cron.job (schedule, command, username, active, jobname)
    VALUES (job_schedule, job_command, job_role, is_active, job_name)
    ON CONFLICT ON CONSTRAINT jobname_username_uniq
        DO UPDATE SET schedule = excluded.schedule, command = excluded.command, database = excluded.database
    RETURNING jobid INTO stored;
    -- A restore that has failed can leave the triggers disabled.
    SET LOCAL spg99.jobs_changed = on;
    RETURN stored;
END $$;

CREATE OR REPLACE FUNCTION cron.schedule(schedule text, command text) RETURNS bigint
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN cron_internal.schedule(current_user::cron_internal.caller, schedule, command);
END $$;

CREATE FUNCTION cron_internal.schedule(caller cron_internal.caller, schedule text, command text) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM cron_internal.check_caller(caller::name, 'cron.schedule(text, text)'::regprocedure);
    RETURN cron_internal.store_job(NULL::text, schedule, command, caller::text, true);
END $$;

CREATE OR REPLACE FUNCTION cron.schedule(job_name text, schedule text, command text) RETURNS bigint
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN cron_internal.schedule(current_user::cron_internal.caller, job_name, schedule, command);
END $$;

CREATE FUNCTION cron_internal.schedule(caller cron_internal.caller, job_name text, schedule text, command text) RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM cron_internal.check_caller(caller::name, 'cron.schedule(text, text, text)'::regprocedure);
    IF job_name IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'job_name can not be NULL';
    END IF;
    RETURN cron_internal.store_job(job_name, schedule, command, caller::text, true);
END $$;

CREATE OR REPLACE FUNCTION cron.schedule_in_database(job_name text, schedule text, command text, database text,
    username text DEFAULT NULL, active boolean DEFAULT true)
RETURNS bigint LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN cron_internal.schedule_in_database(
        current_user::cron_internal.caller, job_name, schedule, command, database, username, active);
END $$;

CREATE FUNCTION cron_internal.schedule_in_database(caller cron_internal.caller, job_name text, schedule text, command text,
    database text, username text, active boolean)
RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM cron_internal.check_caller(
        caller::name, 'cron.schedule_in_database(text, text, text, text, text, boolean)'::regprocedure, username);
    IF job_name IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'job_name can not be NULL';
    END IF;
    PERFORM cron_internal.check_database(coalesce(database, current_database()::text));
    RETURN cron_internal.store_job(job_name, schedule, command, coalesce(username, caller::text), coalesce(active, true));
END $$;

CREATE OR REPLACE FUNCTION cron.alter_job(job_id bigint, schedule text DEFAULT NULL, command text DEFAULT NULL,
    database text DEFAULT NULL, username text DEFAULT NULL, active boolean DEFAULT NULL)
RETURNS void LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM cron_internal.alter_job(current_user::cron_internal.caller, job_id, schedule, command, database, username, active);
END $$;

CREATE FUNCTION cron_internal.alter_job(caller cron_internal.caller, job_id bigint, schedule text, command text,
    database text, username text, active boolean)
RETURNS void LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_variable
DECLARE
    is_owner boolean := cron_internal.check_caller(
        caller::name, 'cron.alter_job(bigint, text, text, text, text, boolean)'::regprocedure, username);
BEGIN
    IF job_id IS NULL THEN
        RAISE null_value_not_allowed USING MESSAGE = 'job_id can not be NULL';
    ELSIF num_nonnulls(schedule, command, database, username, active) = 0 THEN
        RAISE internal_error USING MESSAGE = 'no updates specified', HINT = 'Name what should change, as in active := false.';
    ELSIF username IS NOT NULL THEN
        PERFORM cron_internal.check_role(username);
    END IF;
    PERFORM set_config('search_path', cron_internal.trigger_path(), true);
    UPDATE cron.job j
    SET schedule = coalesce(schedule, j.schedule), command = coalesce(command, j.command),
        database = coalesce(database, j.database), username = coalesce(username, j.username),
        active = coalesce(active, j.active)
    WHERE j.jobid = job_id AND (is_owner OR j.username = caller::text);
    IF NOT FOUND THEN
        RAISE 'Job % does not exist or you don''t own it', job_id USING ERRCODE = 'internal_error';
    END IF;
    SET LOCAL spg99.jobs_changed = on;
END $$;

-- Migrations catch the errors of these two by pg_cron's SQLSTATE and message.
CREATE OR REPLACE FUNCTION cron.unschedule(job_id bigint) RETURNS boolean
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN cron_internal.unschedule(current_user::cron_internal.caller, job_id);
END $$;

CREATE FUNCTION cron_internal.unschedule(caller cron_internal.caller, job_id bigint) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    job_role text;
BEGIN
    PERFORM cron_internal.check_caller(caller::name, 'cron.unschedule(bigint)'::regprocedure);
    SELECT username INTO job_role FROM cron.job WHERE jobid = job_id FOR UPDATE;
    IF NOT FOUND THEN
        RAISE internal_error USING MESSAGE = format('could not find valid entry for job %s', job_id);
    ELSIF job_role <> caller::text AND NOT has_table_privilege(caller::name, 'cron.job', 'DELETE') THEN
        RAISE insufficient_privilege USING MESSAGE = 'permission denied for table job';
    END IF;
    PERFORM set_config('search_path', cron_internal.trigger_path(), true);
    DELETE FROM cron.job WHERE jobid = job_id;
    RETURN true;
END $$;

CREATE OR REPLACE FUNCTION cron.unschedule(job_name text) RETURNS boolean
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RETURN cron_internal.unschedule(current_user::cron_internal.caller, job_name);
END $$;

CREATE FUNCTION cron_internal.unschedule(caller cron_internal.caller, job_name text) RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM cron_internal.check_caller(caller::name, 'cron.unschedule(text)'::regprocedure);
    PERFORM set_config('search_path', cron_internal.trigger_path(), true);
    DELETE FROM cron.job WHERE jobname = job_name AND username = caller::text;
    IF NOT FOUND THEN
        RAISE 'could not find valid entry for job ''%''', job_name USING ERRCODE = 'internal_error';
    END IF;
    RETURN true;
END $$;

-- The owner's default privileges may have left these out.
GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA cron_internal TO PUBLIC;
