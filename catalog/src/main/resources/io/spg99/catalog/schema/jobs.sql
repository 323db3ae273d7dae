-- When each database must run its scheduled jobs next. A database has a row from the moment in which it may have jobs.
CREATE TABLE IF NOT EXISTS catalog.job_time (
    database_id text        PRIMARY KEY REFERENCES catalog.database (id) ON DELETE CASCADE,
    -- A whole minute, which may be early but is never late. It is null if no job is active.
    due_at      timestamptz,
    -- While the writers cannot read the jobs, the database is not woken before this time.
    retry_at    timestamptz,
    -- The writer's report that the time is from. An older one that arrives late is ignored.
    generation  integer     NOT NULL DEFAULT 0,
    report      bigint      NOT NULL DEFAULT 0
);

CREATE INDEX IF NOT EXISTS job_time_due ON catalog.job_time (due_at, database_id);

-- When the time was saved. If that is in the future, the clock was ahead, and the jobs must be planned again.
DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'catalog.job_time'::regclass AND attname = 'saved_at') THEN
        ALTER TABLE catalog.job_time ADD COLUMN saved_at timestamptz;
        UPDATE catalog.job_time t SET saved_at = greatest(
            (SELECT max(at) FROM catalog.wake WHERE database_id = t.database_id),
            (SELECT max(hour) FROM catalog.usage WHERE database_id = t.database_id));
        CREATE INDEX job_time_saved ON catalog.job_time (saved_at);
    END IF;
END $$;

-- Why no job can start, as a word of JobObstacle.
DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'catalog.job_time'::regclass AND attname = 'obstacle') THEN
        ALTER TABLE catalog.job_time ADD COLUMN obstacle text;
        CREATE INDEX job_time_blocked ON catalog.job_time (obstacle) WHERE obstacle IS NOT NULL;
    END IF;
END $$;
