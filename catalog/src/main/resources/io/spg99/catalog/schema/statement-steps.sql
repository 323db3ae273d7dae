-- The figures of catalog.statement by time. A row has what was reported in the given seconds from "at" on.
DO $$
BEGIN
    IF to_regclass('catalog.statement_step') IS NOT NULL THEN
        RETURN;
    END IF;

    CREATE TABLE catalog.statement_step (
        database_id text        NOT NULL,
        query_id    bigint      NOT NULL,
        seconds     integer     NOT NULL,
        at          timestamptz NOT NULL,
        calls       bigint      NOT NULL,
        total_ms    float8      NOT NULL,
        rows        bigint      NOT NULL,
        blocks_read bigint      NOT NULL,
        blocks_hit  bigint      NOT NULL,
        PRIMARY KEY (database_id, query_id, seconds, at),
        FOREIGN KEY (database_id, query_id) REFERENCES catalog.statement ON DELETE CASCADE
    );
    CREATE INDEX statement_step_at ON catalog.statement_step (database_id, seconds, at);
END $$;
