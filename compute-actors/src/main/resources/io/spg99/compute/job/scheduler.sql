-- What the agent calls, in a session of the extension's owner (JobTables.java). It passes the time, so tests can too.
-- The agent also runs this file in an extension that an earlier release has created. It must add no object there, because
-- that would not belong to the extension.

ALTER TABLE cron.job_plan
    -- A plan that was made in the future shows that the clock has been set back.
    ADD COLUMN planned_at timestamptz,
    -- The due times that have had their run. The clock can reach them a second time.
    ADD COLUMN ran tstzmultirange NOT NULL DEFAULT '{}';

-- Earlier releases have only the runs to tell which times have passed. A run starts within a minute of its due time,
-- unless its message names that time. The plan may be of any age, so it is checked once.
UPDATE cron.job_plan p SET planned_at = 'infinity', ran = (
    SELECT coalesce(range_agg(tstzrange(coalesce(late, start_time - interval '1 minute'), coalesce(late, start_time), '[]')), '{}')
        + multirange(tstzrange('-infinity', least(now(), p.next_at - interval '1 ms'), '[]'))
    FROM cron.job_run_details,
        LATERAL (SELECT substring(return_message FROM 'late run for all times since ([0-9: .-]{23}[+]00)$')::timestamptz) l (late)
    WHERE jobid = p.jobid AND start_time > now())
WHERE planned_at IS NULL;

CREATE OR REPLACE FUNCTION cron.can_run(job cron.job) RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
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
CREATE OR REPLACE FUNCTION cron.plan_jobs(at timestamptz, since timestamptz) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    most constant int := 500;
    planned int;
    replanned int;
BEGIN
    PERFORM cron.enable_triggers_always();
    -- A restore without triggers can bring jobs that cannot run here.
    UPDATE cron.job SET active = false
    WHERE jobid IN (SELECT jobid FROM cron.job j LEFT JOIN cron.job_plan p USING (jobid)
                    WHERE CASE WHEN active AND p.schedule IS DISTINCT FROM j.schedule THEN NOT cron.can_run(j) END);
    DELETE FROM cron.job_plan p WHERE NOT EXISTS (SELECT FROM cron.job WHERE jobid = p.jobid);
    DELETE FROM cron.job_change c WHERE NOT EXISTS (SELECT FROM cron.job WHERE jobid = c.jobid);
    -- The platform notices a corrected clock at the next full minute, so the times since the last one are still due.
    -- If the clock is behind now, the time of the old plan in "ran" prevents a late run after its correction.
    UPDATE cron.job_plan SET planned_at = at,
        next_at = least(next_at, cron.next_time(schedule, CASE WHEN is_interval THEN at ELSE at - interval '70 seconds' END, time_zone)),
        ran = CASE WHEN isempty(ran) AND planned_at < next_at THEN multirange(tstzrange(planned_at, planned_at, '[]')) ELSE ran END
    WHERE jobid IN (SELECT jobid FROM cron.job_plan WHERE planned_at > at + interval '10 seconds' LIMIT most);
    GET DIAGNOSTICS replanned = ROW_COUNT;
    INSERT INTO cron.job_plan
    SELECT jobid, wanted, cron.time_zone(),
        cron.next_time(wanted, CASE WHEN unchanged THEN since ELSE greatest(since, least(at, changed_at)) END),
        coalesce(wanted ~* 'second', false), at
    FROM (
        SELECT jobid, wanted, unchanged, CASE WHEN p.schedule IS DISTINCT FROM wanted THEN c.changed_at END AS changed_at
        FROM cron.job j LEFT JOIN cron.job_plan p USING (jobid) LEFT JOIN cron.job_change c USING (jobid),
            LATERAL (SELECT CASE WHEN j.active THEN j.schedule END) w (wanted),
            LATERAL (SELECT (p.schedule, p.time_zone) IS NOT DISTINCT FROM (wanted, cron.time_zone())) u (unchanged)
        WHERE (j.active OR j.database = current_database() OR p.jobid IS NOT NULL) AND (NOT unchanged OR p.next_at < since)
        LIMIT most) outdated
    ON CONFLICT (jobid) DO UPDATE SET schedule = excluded.schedule, time_zone = excluded.time_zone,
        next_at = excluded.next_at, is_interval = excluded.is_interval, planned_at = at;
    GET DIAGNOSTICS planned = ROW_COUNT;
    UPDATE cron.job SET database = current_database()
    WHERE jobid IN (SELECT jobid FROM cron.job j JOIN cron.job_plan USING (jobid) WHERE database <> current_database()
                    LIMIT most FOR UPDATE OF j SKIP LOCKED);
    RETURN most IN (planned, replanned);
END $$;

-- Without an outcome, only the process ID is stored. A note that the claim has left follows the message.
CREATE OR REPLACE FUNCTION cron.record_run(run bigint, pid int, outcome text, message text, at timestamptz) RETURNS void
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    UPDATE cron.job_run_details
    SET job_pid = pid, status = coalesce(outcome, status), end_time = at,
        return_message = nullif(concat_ws('; ', message, return_message), '')
    WHERE runid = run AND status = 'running' AND (outcome IS NOT NULL OR job_pid IS DISTINCT FROM pid)
$$;

-- Records as failed the runs that this server is not running, and returns their jobs.
CREATE OR REPLACE FUNCTION cron.fail_lost_runs(running bigint[], at timestamptz) RETURNS TABLE (jobid bigint, jobname text)
LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    WITH lost AS (
        UPDATE cron.job_run_details
        SET status = 'failed', end_time = at, return_message = concat_ws('; ', 'server restarted', return_message)
        WHERE status IN ('starting', 'running', 'sending', 'connecting') AND runid <> ALL (running)
        RETURNING jobid)
    SELECT jobid, jobname FROM lost JOIN cron.job USING (jobid)
$$;

-- Starts a run for each of the jobs that have been due longest. One run stands for all times that a job has missed.
CREATE OR REPLACE FUNCTION cron.claim_runs(at timestamptz, since timestamptz, busy_jobs bigint[], room int)
RETURNS TABLE (run bigint, job cron.job, due_at timestamptz)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    due record;
    following timestamptz;
    is_late boolean;
    last_run timestamptz;
    times tstzmultirange;
    most_ranges constant int := 32;
BEGIN
    FOR due IN
        SELECT j AS whole, p.* FROM cron.job_plan p JOIN cron.job j USING (jobid)
        WHERE p.next_at BETWEEN since AND at AND j.active AND j.schedule = p.schedule AND jobid <> ALL (busy_jobs)
        ORDER BY p.next_at, jobid LIMIT room FOR UPDATE OF p
    LOOP
        last_run := (SELECT max(upper(r)) FROM unnest(due.ran) r WHERE lower(r) <= at);
        IF due.next_at <= last_run THEN
            UPDATE cron.job_plan SET next_at = cron.next_time(schedule, last_run, time_zone), planned_at = at WHERE jobid = due.jobid;
            CONTINUE;
        END IF;
        -- Consecutive due times share a range. Beyond the limit, the shortest gaps count as times that have run.
        times := due.ran + multirange(tstzrange(
            CASE WHEN cron.next_time(due.schedule, last_run, due.time_zone) = due.next_at THEN last_run ELSE due.next_at END,
            due.next_at, '[]'));
        times := times + (SELECT coalesce(range_agg(gap), '{}') FROM (
            SELECT gap FROM unnest(multirange(range_merge(times)) - times) gap
            ORDER BY upper(gap) >= due.next_at DESC, upper(gap) - lower(gap) DESC OFFSET most_ranges - 1) shortest);
        job := due.whole;
        due_at := due.next_at;
        following := cron.next_time(due.schedule, due_at, due.time_zone);
        is_late := following <= at OR at - due_at >= interval '1 minute';
        IF following <= at THEN
            following := CASE WHEN due.is_interval THEN date_bin(following - due_at, at, due_at) + (following - due_at)
                ELSE cron.next_time(due.schedule, at, due.time_zone) END;
        END IF;
        UPDATE cron.job_plan SET next_at = following, planned_at = at, ran = times WHERE jobid = due.jobid;
        INSERT INTO cron.job_run_details (jobid, database, username, command, status, return_message, start_time)
        VALUES (due.jobid, current_database(), job.username, job.command, 'running',
            CASE WHEN is_late THEN 'late run for all times since ' || to_char(due_at AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.MS') || '+00' END,
            at)
        RETURNING runid INTO run;
        RETURN NEXT;
    END LOOP;
END $$;

REVOKE ALL ON FUNCTION cron.can_run, cron.plan_jobs, cron.record_run, cron.fail_lost_runs, cron.claim_runs FROM PUBLIC;
