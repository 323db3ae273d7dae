-- The Console's sessions whose user has logged out. A row is needed until the session's cookie expires.
CREATE TABLE IF NOT EXISTS catalog.ended_session (
    id          text        PRIMARY KEY,
    expires_at  timestamptz NOT NULL
);
