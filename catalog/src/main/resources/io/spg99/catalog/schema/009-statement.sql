-- What the statements of databases took, added up over their writers.
CREATE TABLE catalog.statement (
    database_id   text        NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
    -- PostgreSQL's, the same in each generation of a database.
    query_id      bigint      NOT NULL,
    text          text        NOT NULL,
    calls         bigint      NOT NULL,
    total_ms      float8      NOT NULL,
    max_ms        float8      NOT NULL,
    rows          bigint      NOT NULL,
    blocks_read   bigint      NOT NULL,
    blocks_hit    bigint      NOT NULL,
    -- When it was told of for the first and for the last time.
    first_at      timestamptz NOT NULL,
    last_at       timestamptz NOT NULL,
    PRIMARY KEY (database_id, query_id)
);
