-- What servers have logged for their tenants; the newest of it. The numbers of one database's lines rise in the order in which they were logged.
CREATE TABLE catalog.log_line (
    id           bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    database_id  text        NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
    at           timestamptz NOT NULL,
    severity     text        NOT NULL,
    -- SQLSTATE; empty if there is none.
    code         text        NOT NULL,
    -- Of the server's process; 0 for the platform.
    process      integer     NOT NULL,
    message      text        NOT NULL
);

CREATE INDEX log_line_database ON catalog.log_line (database_id, id);
