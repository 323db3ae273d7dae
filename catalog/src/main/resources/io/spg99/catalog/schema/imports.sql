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
