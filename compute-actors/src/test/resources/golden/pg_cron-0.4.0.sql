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

-- The meaning of schedules. These functions read no table.

CREATE FUNCTION cron.refuse_schedule(schedule text, reason text) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    RAISE invalid_parameter_value USING
        MESSAGE = format('invalid schedule: %s: %s', left(schedule, 200), reason),
        HINT = 'Write minute, hour, day of month, month and day of week, as in ''30 3 * * 6'', '
            'or an interval from ''1 second'' to ''59 seconds''.';
END $$;

-- Returns the values that one field allows. The last day of a month is 32, and Sunday is 0.
CREATE FUNCTION cron.field_values(schedule text, field text, label text, low int, high int, names text[]) RETURNS int[]
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    item text;
    parts text[];
    bounds int[];
    step int;
    allowed int[] := '{}';
BEGIN
    FOREACH item IN ARRAY string_to_array(field, ',') LOOP
        IF item = '$' AND label = 'day of month' THEN
            allowed := allowed || 32;
            CONTINUE;
        END IF;
        parts := regexp_match(item, '^(?:[*]|([0-9]{1,9}|[a-z]+)(?:-([0-9]{1,9}|[a-z]+))?)(?:/([0-9]{1,9}))?$');
        IF parts IS NULL THEN
            PERFORM cron.refuse_schedule(schedule, format('the %s "%s" is no number, range or step', label, left(item, 40)));
        END IF;
        step := coalesce(parts[3]::int, 1);
        bounds := ARRAY[low, high];
        FOR i IN 1..2 LOOP
            CONTINUE WHEN parts[i] IS NULL;
            bounds[i] := CASE WHEN parts[i] ~ '^[0-9]' THEN parts[i]::int ELSE
                (SELECT low + place - 1 FROM unnest(names) WITH ORDINALITY named (word, place)
                 WHERE length(parts[i]) >= 3 AND starts_with(word, parts[i])) END;
            IF bounds[i] IS NULL OR bounds[i] NOT BETWEEN low AND high THEN
                PERFORM cron.refuse_schedule(
                    schedule, format('the %s "%s" is not between %s and %s', label, left(parts[i], 40), low, high));
            END IF;
        END LOOP;
        IF parts[1] IS NOT NULL AND parts[2] IS NULL AND parts[3] IS NULL THEN
            bounds[2] := bounds[1];
        ELSIF label = 'day of week' AND bounds[1] > 0 AND bounds[2] = 0 THEN
            bounds[2] := 7; -- as in FRI-SUN
        END IF;
        IF step = 0 THEN
            PERFORM cron.refuse_schedule(schedule, format('the %s "%s" has a step of 0', label, item));
        ELSIF bounds[1] > bounds[2] THEN
            PERFORM cron.refuse_schedule(schedule, format('the %s "%s" ends before it begins', label, item));
        END IF;
        allowed := allowed || ARRAY(
            SELECT CASE WHEN label = 'day of week' THEN n % 7 ELSE n END FROM generate_series(bounds[1], bounds[2], step) n);
    END LOOP;
    RETURN ARRAY(SELECT DISTINCT n FROM unnest(allowed) n ORDER BY 1);
END $$;

-- Returns either seconds or the five fields. If either_day is true, a day must match only one of its two fields.
CREATE FUNCTION cron.parse_schedule(schedule text, OUT seconds int, OUT minutes int[], OUT hours int[], OUT days int[],
                                    OUT months int[], OUT weekdays int[], OUT either_day boolean)
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    written text;
    fields text[];
BEGIN
    IF length(schedule) > 1000 THEN
        PERFORM cron.refuse_schedule(schedule, 'it has more than 1000 characters');
    END IF;
    written := btrim(regexp_replace(lower(schedule COLLATE "C"), '[[:space:]' || chr(160) || ']+', ' ', 'g'));
    IF written ~ '^[0-9]{1,9} ?seconds?$' THEN
        seconds := substring(written FROM '^[0-9]+');
        IF seconds NOT BETWEEN 1 AND 59 THEN
            PERFORM cron.refuse_schedule(schedule, 'the seconds are not between 1 and 59');
        END IF;
        RETURN;
    ELSIF written IN ('@reboot', '@restart') THEN
        RAISE feature_not_supported USING
            MESSAGE = format('the schedule %s is not supported', written),
            HINT = 'The server starts at each wake of the database. Choose a time, such as ''@hourly''.';
    END IF;
    fields := string_to_array(CASE written
        WHEN '@hourly' THEN '0 * * * *'
        WHEN '@daily' THEN '0 0 * * *'
        WHEN '@midnight' THEN '0 0 * * *'
        WHEN '@weekly' THEN '0 0 * * 0'
        WHEN '@monthly' THEN '0 0 1 * *'
        WHEN '@yearly' THEN '0 0 1 1 *'
        WHEN '@annually' THEN '0 0 1 1 *'
        ELSE written END, ' ');
    IF cardinality(fields) <> 5 THEN
        PERFORM cron.refuse_schedule(schedule, format('it needs 5 fields, and has %s', cardinality(fields)));
    END IF;
    minutes := cron.field_values(schedule, fields[1], 'minute', 0, 59, '{}');
    hours := cron.field_values(schedule, fields[2], 'hour', 0, 23, '{}');
    days := cron.field_values(schedule, fields[3], 'day of month', 1, 31, '{}');
    months := cron.field_values(schedule, fields[4], 'month', 1, 12,
        '{january,february,march,april,may,june,july,august,september,october,november,december}');
    weekdays := cron.field_values(schedule, fields[5], 'day of week', 0, 7,
        '{sunday,monday,tuesday,wednesday,thursday,friday,saturday}');
    either_day := NOT starts_with(fields[3], '*') AND NOT starts_with(fields[5], '*');
    IF NOT either_day AND NOT EXISTS (
        SELECT FROM unnest(months) m, unnest(days) d
        WHERE d = 32 OR d <= ('{31,29,31,30,31,30,31,31,30,31,30,31}'::int[])[m])
    THEN
        PERFORM cron.refuse_schedule(
            schedule, format('it is never due, because the day of month "%s" is not in the month "%s"', fields[3], fields[4]));
    END IF;
END $$;

CREATE FUNCTION cron.time_zone() RETURNS text LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT coalesce(nullif(current_setting('cron.timezone', true), ''), 'GMT')
$$;

-- Returns the first due time after a moment.
--
-- A local time that daylight saving skips or repeats is due once: as much later as the clock has jumped, or the first
-- time. A schedule for all hours follows the clock instead, because it would otherwise pause for an hour in autumn.
CREATE FUNCTION cron.next_time(schedule text, after timestamptz, zone text DEFAULT cron.time_zone()) RETURNS timestamptz
LANGUAGE plpgsql STRICT SET search_path = pg_catalog, pg_temp SET timezone = 'UTC' AS $$
DECLARE
    s record := cron.parse_schedule(schedule);
    earliest timestamp;
    today date;
    on_day boolean;
    on_weekday boolean;
    offset_before interval;
    offset_after interval;
    found_time timestamptz;
BEGIN
    IF s.seconds IS NOT NULL THEN
        RETURN after + s.seconds * interval '1 second';
    END IF;
    -- AT TIME ZONE would take a name such as CET for an abbreviation, which has no daylight saving.
    PERFORM set_config('timezone', zone, true);
    earliest := after::timestamp - interval '3 hours';
    -- February 29 can take 40 years to fall on a certain day of the week.
    FOR days_ahead IN 0..41 * 366 LOOP
        today := earliest::date + days_ahead;
        CONTINUE WHEN extract(month FROM today)::int <> ALL (s.months);
        on_day := extract(day FROM today)::int = ANY (s.days) OR (32 = ANY (s.days) AND extract(day FROM today + 1) = 1);
        on_weekday := extract(dow FROM today)::int = ANY (s.weekdays);
        CONTINUE WHEN NOT (on_day AND on_weekday) AND NOT (s.either_day AND (on_day OR on_weekday));
        offset_before := extract(timezone FROM (today - 1)::timestamptz) * interval '1 second';
        offset_after := extract(timezone FROM (today + 2)::timestamptz) * interval '1 second';
        SELECT min(due) INTO found_time
        FROM unnest(s.hours) h, unnest(s.minutes) m,
            LATERAL (SELECT today + make_time(h, m, 0)) l (wall),
            LATERAL (SELECT (wall - offset_before) AT TIME ZONE 'UTC', (wall - offset_after) AT TIME ZONE 'UTC') t (early, late),
            LATERAL (VALUES
                (early, early::timestamp = wall OR (late::timestamp <> wall AND cardinality(s.hours) < 24)),
                (late, late::timestamp = wall AND (early::timestamp <> wall OR cardinality(s.hours) = 24))) c (due, counts)
        WHERE wall > earliest AND counts AND due > after;
        EXIT WHEN found_time IS NOT NULL;
    END LOOP;
    RETURN found_time;
END $$;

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

-- What the agent calls, in a session of the extension's owner (JobTables.java). It passes the time, so tests can too.

CREATE FUNCTION cron.can_run(job cron.job) RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM cron.parse_schedule(job.schedule);
    -- A job that the triggers have seen is this database's, also under an earlier name.
    IF NOT EXISTS (SELECT FROM cron.job_change WHERE jobid = job.jobid) THEN
        PERFORM cron.check_database(job.database);
    END IF;
    RETURN true;
EXCEPTION WHEN feature_not_supported OR invalid_parameter_value THEN
    RAISE WARNING 'job % is now inactive: %', job.jobid, SQLERRM;
    RETURN false;
END $$;

-- Computes the next times of new and changed jobs, and forgets the due times before "since". One call plans a limited
-- number of jobs, and returns whether it has left some.
CREATE FUNCTION cron.plan_jobs(at timestamptz, since timestamptz) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    most constant int := 500;
    planned int;
BEGIN
    PERFORM cron.enable_triggers_always();
    -- A restore without triggers can bring jobs that cannot run here.
    UPDATE cron.job SET active = false
    WHERE jobid IN (SELECT jobid FROM cron.job j LEFT JOIN cron.job_plan p USING (jobid)
                    WHERE CASE WHEN active AND p.schedule IS DISTINCT FROM j.schedule THEN NOT cron.can_run(j) END);
    DELETE FROM cron.job_plan p WHERE NOT EXISTS (SELECT FROM cron.job WHERE jobid = p.jobid);
    DELETE FROM cron.job_change c WHERE NOT EXISTS (SELECT FROM cron.job WHERE jobid = c.jobid);
    INSERT INTO cron.job_plan
    SELECT jobid, wanted, cron.time_zone(),
        cron.next_time(wanted, CASE WHEN unchanged THEN since ELSE greatest(since, least(at, changed_at)) END),
        coalesce(wanted ~* 'second', false)
    FROM (
        SELECT jobid, wanted, unchanged, CASE WHEN p.schedule IS DISTINCT FROM wanted THEN c.changed_at END AS changed_at
        FROM cron.job j LEFT JOIN cron.job_plan p USING (jobid) LEFT JOIN cron.job_change c USING (jobid),
            LATERAL (SELECT CASE WHEN j.active THEN j.schedule END) w (wanted),
            LATERAL (SELECT (p.schedule, p.time_zone) IS NOT DISTINCT FROM (wanted, cron.time_zone())) u (unchanged)
        WHERE (j.active OR j.database = current_database() OR p.jobid IS NOT NULL) AND (NOT unchanged OR p.next_at < since)
        LIMIT most) outdated
    ON CONFLICT (jobid) DO UPDATE SET schedule = excluded.schedule, time_zone = excluded.time_zone,
        next_at = excluded.next_at, is_interval = excluded.is_interval;
    GET DIAGNOSTICS planned = ROW_COUNT;
    UPDATE cron.job SET database = current_database()
    WHERE jobid IN (SELECT jobid FROM cron.job j JOIN cron.job_plan USING (jobid) WHERE database <> current_database()
                    LIMIT most FOR UPDATE OF j SKIP LOCKED);
    RETURN planned = most;
END $$;

-- Without an outcome, only the process ID is stored. A note that the claim has left follows the message.
CREATE FUNCTION cron.record_run(run bigint, pid int, outcome text, message text, at timestamptz) RETURNS void
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    UPDATE cron.job_run_details
    SET job_pid = pid, status = coalesce(outcome, status), end_time = at,
        return_message = nullif(concat_ws('; ', message, return_message), '')
    WHERE runid = run AND status = 'running' AND (outcome IS NOT NULL OR job_pid IS DISTINCT FROM pid)
$$;

-- Records as failed the runs that this server is not running, and returns their jobs.
CREATE FUNCTION cron.fail_lost_runs(running bigint[], at timestamptz) RETURNS TABLE (jobid bigint, jobname text)
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    WITH lost AS (
        UPDATE cron.job_run_details
        SET status = 'failed', end_time = at, return_message = concat_ws('; ', 'server restarted', return_message)
        WHERE status IN ('starting', 'running', 'sending', 'connecting') AND runid <> ALL (running)
        RETURNING jobid)
    SELECT jobid, jobname FROM lost JOIN cron.job USING (jobid)
$$;

-- Starts a run for each of the jobs that have been due longest. One run stands for all times that a job has missed.
CREATE FUNCTION cron.claim_runs(at timestamptz, since timestamptz, busy_jobs bigint[], room int)
RETURNS TABLE (run bigint, job cron.job, due_at timestamptz)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    due record;
    following timestamptz;
    is_late boolean;
BEGIN
    FOR due IN
        SELECT j AS whole, p.* FROM cron.job_plan p JOIN cron.job j USING (jobid)
        WHERE p.next_at BETWEEN since AND at AND j.active AND j.schedule = p.schedule AND jobid <> ALL (busy_jobs)
        ORDER BY p.next_at, jobid LIMIT room FOR UPDATE OF p
    LOOP
        job := due.whole;
        due_at := due.next_at;
        following := cron.next_time(due.schedule, due_at, due.time_zone);
        is_late := following <= at OR at - due_at >= interval '1 minute';
        IF following <= at THEN
            following := CASE WHEN due.is_interval THEN date_bin(following - due_at, at, due_at) + (following - due_at)
                ELSE cron.next_time(due.schedule, at, due.time_zone) END;
        END IF;
        UPDATE cron.job_plan SET next_at = following WHERE jobid = due.jobid;
        INSERT INTO cron.job_run_details (jobid, database, username, command, status, return_message, start_time)
        VALUES (due.jobid, current_database(), job.username, job.command, 'running',
            CASE WHEN is_late THEN 'late run for all times since ' || to_char(due_at AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.MS') || '+00' END,
            at)
        RETURNING runid INTO run;
        RETURN NEXT;
    END LOOP;
END $$;

REVOKE ALL ON FUNCTION cron.can_run, cron.plan_jobs, cron.record_run, cron.fail_lost_runs, cron.claim_runs FROM PUBLIC;
