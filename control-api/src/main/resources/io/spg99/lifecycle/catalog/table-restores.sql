-- Run at every start. The table is no part of the catalog's version, so that a program that does not know it still
-- opens the catalog.

-- The restores of single tables that run, or have ended lately.
CREATE TABLE IF NOT EXISTS catalog.table_restore (
    id           text        PRIMARY KEY,
    database_id  text        NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
    -- as the API shows it
    view         jsonb       NOT NULL,
    updated_at   timestamptz NOT NULL
);
