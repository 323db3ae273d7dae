-- The restores of single tables that run, or have ended lately.
CREATE TABLE IF NOT EXISTS catalog.table_restore (
    id           text        PRIMARY KEY,
    database_id  text        NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
    -- as the API shows it
    view         jsonb       NOT NULL,
    updated_at   timestamptz NOT NULL
);
