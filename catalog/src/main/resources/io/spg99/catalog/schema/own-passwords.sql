-- The digests of the latest verifiers that were set in a database itself. A restore can bring any of them back.
CREATE TABLE IF NOT EXISTS catalog.own_password (
    database_id  text        NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
    sha256       bytea       NOT NULL,
    set_at       timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (database_id, sha256)
);
