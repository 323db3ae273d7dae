-- The last verification of each database, and the next one. The system database has the ID 'system'.
CREATE TABLE IF NOT EXISTS catalog.integrity (
    database_id    text PRIMARY KEY,
    listed_id      text GENERATED ALWAYS AS (nullif(database_id, 'system')) STORED UNIQUE
                        REFERENCES catalog.database ON DELETE CASCADE,
    due_at         timestamptz NOT NULL,
    requested      text,
    requested_at   timestamptz,
    claimed_until  timestamptz,
    checked_at     timestamptz,
    checked_by     text,
    damaged        integer NOT NULL DEFAULT 0,
    report         jsonb,
    error          text
);

-- The scrubber asks these questions twice a minute.
DO $$
BEGIN
    IF to_regclass('catalog.integrity_due') IS NULL THEN
        CREATE INDEX integrity_due ON catalog.integrity (due_at);
        CREATE INDEX integrity_checked ON catalog.integrity (checked_at);
        CREATE INDEX integrity_damaged ON catalog.integrity (database_id) WHERE damaged > 0;
        CREATE INDEX integrity_requested ON catalog.integrity (database_id) WHERE requested IS NOT NULL;
    END IF;
END $$;
