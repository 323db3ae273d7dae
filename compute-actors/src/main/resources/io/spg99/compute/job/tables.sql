-- The tables of pg_cron 1.6. Its policies keep roles apart. They do not bind the extension's owner, so that role can dump
-- and manage all jobs.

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

-- As with pg_cron, a role also needs USAGE on the schema, and changes its jobs only through the functions.
GRANT SELECT, DELETE ON cron.job_run_details TO PUBLIC;
GRANT SELECT ON cron.job, cron.job_plan, cron.job_status, cron.jobid_seq, cron.runid_seq TO PUBLIC;
