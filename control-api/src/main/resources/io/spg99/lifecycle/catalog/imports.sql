-- Run at every start. The table is no part of the catalog's version, so that a program that does not know it still
-- opens the catalog.

-- A database has a row here from its creation by an import until that import has succeeded.
CREATE TABLE IF NOT EXISTS catalog.unfinished_import (
    database_id  text        PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
    source       text        NOT NULL,
    -- running, following or failed
    status       text        NOT NULL,
    error        text,
    started_at   timestamptz NOT NULL,
    updated_at   timestamptz NOT NULL
);
