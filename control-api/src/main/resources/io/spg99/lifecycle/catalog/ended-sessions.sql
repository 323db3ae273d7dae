-- Run at every start. The table is no part of the catalog's version, so that a program that does not know it still
-- opens the catalog.

-- The Console's sessions whose user has logged out. A row is needed until the session's cookie expires.
CREATE TABLE IF NOT EXISTS catalog.ended_session (
    id          text        PRIMARY KEY,
    expires_at  timestamptz NOT NULL
);
