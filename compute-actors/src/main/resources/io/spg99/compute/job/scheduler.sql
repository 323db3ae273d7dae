-- What the agent calls, in a session of the extension's owner (JobTables.java). It passes the time, so tests can too.
-- Databases store these functions, and release 0.6.0 calls them too, so their signatures must stay.

ALTER TABLE cron.job_plan
    -- A plan that was made in the future shows that the clock has been set back.
    ADD COLUMN IF NOT EXISTS planned_at timestamptz,
    -- The due times that have had their run. The clock can reach them a second time.
    ADD COLUMN IF NOT EXISTS ran tstzmultirange NOT NULL DEFAULT '{}';

-- Writes to a table on which users may have triggers and constraints, and returns whether that has worked. A failure must
-- not stop other jobs, so the statement is repeated without triggers if the session may turn them off.
-- The statement runs with the owner's search_path, and has the run as $1.
CREATE FUNCTION cron_internal.try_write(statement text, run cron.job_run_details DEFAULT NULL) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    usual_role text := current_setting('session_replication_role');
    failure text;
BEGIN
    BEGIN
        PERFORM set_config('search_path', cron_internal.trigger_path(), true);
        EXECUTE statement USING run;
        SET LOCAL cron.has_progress = on;
        RETURN true;
    EXCEPTION WHEN OTHERS OR query_canceled OR assert_failure THEN
        failure := SQLSTATE;
        RAISE WARNING 'pg_cron cannot write to its table: %', SQLERRM;
    END;
    SET LOCAL session_replication_role = replica;
    IF run.status IS NOT NULL THEN
        run.return_message := concat_ws('; ', run.return_message,
            format('a trigger has failed with SQLSTATE %s and was skipped', failure));
    END IF;
    EXECUTE statement USING run;
    SET LOCAL cron.has_progress = on;
    -- A trigger that is too slow would use up the time of the whole poll.
    IF failure <> '57014' THEN
        PERFORM set_config('session_replication_role', usual_role, true);
    END IF;
    RETURN true;
EXCEPTION WHEN OTHERS OR assert_failure THEN
    RETURN false;
END $$;

-- Whether this poll must leave further writes to the next one. Slow triggers would otherwise take it past the agent's time
-- limit, and every later poll would fail in the same way.
CREATE FUNCTION cron_internal.is_out_of_time() RETURNS boolean LANGUAGE sql SET search_path = pg_catalog, pg_temp AS $$
    SELECT clock_timestamp() > now() + interval '5 seconds' AND current_setting('cron.has_progress', true) IS NOT DISTINCT FROM 'on'
$$;

-- Without an outcome, only the process ID is stored. A note that the claim has left follows the message, unless
-- the message has the same note.
CREATE FUNCTION cron_internal.update_runs(runs bigint[], pid int, outcome text, message text, at timestamptz) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    run cron.job_run_details;
BEGIN
    SELECT pid, outcome, message, at INTO run.job_pid, run.status, run.return_message, run.end_time;
    RETURN cron_internal.try_write(format($sql$
        UPDATE cron.job_run_details
        SET job_pid = coalesce(($1).job_pid, job_pid), status = coalesce(($1).status, status), end_time = ($1).end_time,
            return_message = CASE WHEN pg_catalog.strpos(($1).return_message, return_message) > 0 THEN ($1).return_message
                ELSE nullif(pg_catalog.concat_ws('; ', ($1).return_message, return_message), '') END
        WHERE runid = ANY (%L::bigint[])$sql$, runs), run);
END $$;

CREATE FUNCTION cron_internal.can_run(job cron.job) RETURNS boolean LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM cron_internal.parse_schedule(job.schedule);
    -- A job that the triggers have seen is this database's, also under an earlier name.
    IF NOT EXISTS (SELECT FROM cron.job_change WHERE jobid = job.jobid) THEN
        PERFORM cron_internal.check_database(job.database);
    END IF;
    RETURN true;
EXCEPTION WHEN feature_not_supported OR invalid_parameter_value THEN
    RAISE WARNING 'job % is now inactive: %', job.jobid, SQLERRM;
    RETURN false;
END $$;

-- Computes the next times of new and changed jobs, and forgets the due times before "since". One call plans a limited
-- number of jobs, and returns whether another poll must follow at once.
CREATE FUNCTION cron_internal.plan_jobs(at timestamptz, since timestamptz) RETURNS boolean
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    most constant int := 500;
    -- One schedule can take many milliseconds, and any role can add many. They must not take a poll past its time limit.
    step_limit constant interval := '2 seconds';
    deadline timestamptz;
    has_more boolean := false;
    changed cron.job;
    planned int;
    replanned int;
    usable bigint[] := '{}';
    unusable bigint[] := '{}';
    renamed bigint[];
BEGIN
    PERFORM cron_internal.enable_triggers_always();
    -- A plan that was stored without these columns has only the runs to tell which times have passed. A run starts
    -- within a minute of its due time, unless its message names that time. The plan may be of any age, so it is checked once.
    UPDATE cron.job_plan p SET planned_at = 'infinity', ran = (
        SELECT coalesce(range_agg(tstzrange(coalesce(late, start_time - interval '1 minute'), coalesce(late, start_time), '[]')), '{}')
            + multirange(tstzrange('-infinity', least(at, p.next_at - interval '1 ms'), '[]'))
        FROM cron.job_run_details,
            LATERAL (SELECT substring(return_message FROM 'late run for all times since ([0-9: .-]{23}[+]00)$')::timestamptz) l (late)
        WHERE jobid = p.jobid AND start_time > at)
    WHERE planned_at IS NULL;
    -- A restore without triggers can bring jobs that cannot run here. They get no plan, even if they stay active.
    deadline := clock_timestamp() + step_limit;
    FOR changed IN SELECT j.* FROM cron.job j LEFT JOIN cron.job_plan p USING (jobid)
                   WHERE active AND p.schedule IS DISTINCT FROM j.schedule LOOP
        has_more := cardinality(usable) = most OR clock_timestamp() > deadline AND usable <> '{}';
        EXIT WHEN has_more;
        IF cron_internal.can_run(changed) THEN
            usable := usable || changed.jobid;
        ELSE
            unusable := unusable || changed.jobid;
        END IF;
    END LOOP;
    IF unusable <> '{}' THEN
        IF cron_internal.try_write(format('UPDATE cron.job SET active = false WHERE jobid = ANY (%L::bigint[])', unusable)) THEN
            unusable := ARRAY(SELECT jobid FROM cron.job WHERE jobid = ANY (unusable) AND active);
        END IF;
    END IF;
    DELETE FROM cron.job_plan p WHERE NOT EXISTS (SELECT FROM cron.job WHERE jobid = p.jobid) OR jobid = ANY (unusable);
    DELETE FROM cron.job_change c WHERE NOT EXISTS (SELECT FROM cron.job WHERE jobid = c.jobid);
    deadline := clock_timestamp() + step_limit;
    -- The platform notices a corrected clock at the next full minute, so the times since the last one are still due.
    -- If the clock is behind now, the time of the old plan in "ran" prevents a late run after its correction.
    UPDATE cron.job_plan SET planned_at = at,
        next_at = least(next_at,
            cron_internal.next_time(schedule, CASE WHEN is_interval THEN at ELSE at - interval '70 seconds' END, time_zone)),
        ran = CASE WHEN isempty(ran) AND planned_at < next_at THEN multirange(tstzrange(planned_at, planned_at, '[]')) ELSE ran END
    WHERE jobid IN (SELECT jobid FROM cron.job_plan WHERE planned_at > at + interval '10 seconds' LIMIT most)
        AND clock_timestamp() < deadline;
    GET DIAGNOSTICS replanned = ROW_COUNT;
    INSERT INTO cron.job_plan
    SELECT jobid, wanted, cron_internal.time_zone(),
        cron_internal.next_time(wanted, CASE WHEN unchanged THEN since ELSE greatest(since, least(at, changed_at)) END),
        coalesce(wanted ~* 'second', false), at
    FROM (
        SELECT jobid, wanted, unchanged, CASE WHEN p.schedule IS DISTINCT FROM wanted THEN c.changed_at END AS changed_at
        FROM cron.job j LEFT JOIN cron.job_plan p USING (jobid) LEFT JOIN cron.job_change c USING (jobid),
            LATERAL (SELECT CASE WHEN j.active THEN j.schedule END) w (wanted),
            LATERAL (SELECT (p.schedule, p.time_zone) IS NOT DISTINCT FROM (wanted, cron_internal.time_zone())) u (unchanged)
        WHERE (j.active OR j.database = current_database() OR p.jobid IS NOT NULL) AND (NOT unchanged OR p.next_at < since)
            AND (wanted IS NULL OR p.schedule = wanted OR jobid = ANY (usable)) AND clock_timestamp() < deadline
        LIMIT most) outdated
    ON CONFLICT (jobid) DO UPDATE SET schedule = excluded.schedule, time_zone = excluded.time_zone,
        next_at = excluded.next_at, is_interval = excluded.is_interval, planned_at = at;
    GET DIAGNOSTICS planned = ROW_COUNT;
    has_more := has_more OR most IN (planned, replanned) OR clock_timestamp() >= deadline;
    renamed := ARRAY(SELECT jobid FROM cron.job j JOIN cron.job_plan USING (jobid) WHERE database <> current_database()
                     LIMIT most FOR UPDATE OF j SKIP LOCKED);
    IF renamed <> '{}' THEN
        PERFORM cron_internal.try_write(
            format('UPDATE cron.job SET database = current_database() WHERE jobid = ANY (%L::bigint[])', renamed));
    END IF;
    RETURN has_more OR cron_internal.is_out_of_time();
END $$;

-- Leaves a row that a user has locked, or for which the poll has no time. The agent sees that, and calls again later.
CREATE FUNCTION cron_internal.record_run(run bigint, pid int, outcome text, message text, at timestamptz) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    PERFORM FROM cron.job_run_details
    WHERE runid = run AND status = 'running' AND (outcome IS NOT NULL OR job_pid IS DISTINCT FROM pid) FOR UPDATE SKIP LOCKED;
    IF NOT FOUND OR cron_internal.is_out_of_time() THEN
        RETURN;
    END IF;
    LOCK cron.job_run_details IN ROW EXCLUSIVE MODE;
    IF NOT cron_internal.update_runs(ARRAY[run], pid, outcome, message, at) AND outcome IS NOT NULL THEN
        -- The row would later count as a run that a crash has ended.
        RAISE WARNING 'run % of pg_cron has %, which cannot be recorded', run, outcome;
        PERFORM cron_internal.try_write(format('DELETE FROM cron.job_run_details WHERE runid = %s', run));
    END IF;
END $$;

-- Records as failed the runs that this server is not running, and returns their jobs.
CREATE FUNCTION cron_internal.fail_lost_runs(running bigint[], at timestamptz) RETURNS TABLE (jobid bigint, jobname text)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    lost bigint[] := ARRAY(
        SELECT runid FROM cron.job_run_details
        WHERE status IN ('starting', 'running', 'sending', 'connecting') AND runid <> ALL (running) FOR UPDATE SKIP LOCKED);
BEGIN
    IF lost = '{}' OR cron_internal.is_out_of_time() THEN
        RETURN;
    END IF;
    LOCK cron.job_run_details IN ROW EXCLUSIVE MODE;
    IF cron_internal.update_runs(lost, NULL::int, 'failed', 'server restarted', at) THEN
        RETURN QUERY SELECT j.jobid, j.jobname FROM cron.job_run_details r JOIN cron.job j ON j.jobid = r.jobid
            WHERE runid = ANY (lost) AND status = 'failed';
    END IF;
END $$;

-- Starts a run for each of the jobs that have been due longest. One run stands for all times that a job has missed.
CREATE FUNCTION cron_internal.claim_runs(at timestamptz, since timestamptz, busy_jobs bigint[], room int)
RETURNS TABLE (run bigint, job cron.job, due_at timestamptz)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    due record;
    following timestamptz;
    is_late boolean;
    last_run timestamptz;
    times tstzmultirange;
    started cron.job_run_details;
    most_ranges constant int := 32;
BEGIN
    FOR due IN
        SELECT j AS whole, p.* FROM cron.job_plan p JOIN cron.job j USING (jobid)
        WHERE p.next_at BETWEEN since AND at AND j.active AND j.schedule = p.schedule AND jobid <> ALL (busy_jobs)
        ORDER BY p.next_at, jobid LIMIT room FOR UPDATE OF p
    LOOP
        EXIT WHEN cron_internal.is_out_of_time();
        last_run := (SELECT max(upper(r)) FROM unnest(due.ran) r WHERE lower(r) <= at);
        IF due.next_at <= last_run THEN
            UPDATE cron.job_plan SET next_at = cron_internal.next_time(schedule, last_run, time_zone), planned_at = at
            WHERE jobid = due.jobid;
            CONTINUE;
        END IF;
        -- Consecutive due times share a range. Beyond the limit, the shortest gaps count as times that have run.
        times := due.ran + multirange(tstzrange(
            CASE WHEN cron_internal.next_time(due.schedule, last_run, due.time_zone) = due.next_at THEN last_run ELSE due.next_at END,
            due.next_at, '[]'));
        times := times + (SELECT coalesce(range_agg(gap), '{}') FROM (
            SELECT gap FROM unnest(multirange(range_merge(times)) - times) gap
            ORDER BY upper(gap) >= due.next_at DESC, upper(gap) - lower(gap) DESC OFFSET most_ranges - 1) shortest);
        job := due.whole;
        due_at := due.next_at;
        following := cron_internal.next_time(due.schedule, due_at, due.time_zone);
        is_late := following <= at OR at - due_at >= interval '1 minute';
        IF following <= at THEN
            following := CASE WHEN due.is_interval THEN date_bin(following - due_at, at, due_at) + (following - due_at)
                ELSE cron_internal.next_time(due.schedule, at, due.time_zone) END;
        END IF;
        UPDATE cron.job_plan SET next_at = following, planned_at = at, ran = times WHERE jobid = due.jobid;
        run := nextval('cron.runid_seq');
        SELECT due.jobid, run, job.username, job.command, 'running', at,
            CASE WHEN is_late THEN 'late run for all times since ' || to_char(due_at AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS.MS') || '+00' END
        INTO started.jobid, started.runid, started.username, started.command, started.status, started.start_time,
            started.return_message;
        -- A lock on the whole table passes, so the run waits for it. It starts without a row after any other failure, because
        -- it may be the job that frees space.
        LOCK cron.job_run_details IN ROW EXCLUSIVE MODE;
        PERFORM cron_internal.try_write($sql$
            INSERT INTO cron.job_run_details (jobid, runid, database, username, command, status, return_message, start_time)
            VALUES (($1).jobid, ($1).runid, current_database(), ($1).username, ($1).command, ($1).status,
                ($1).return_message, ($1).start_time)$sql$, started);
        SET LOCAL cron.has_progress = on;
        RETURN NEXT;
    END LOOP;
END $$;
