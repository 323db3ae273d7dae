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
