-- What databases have done, for charts: in steps of 10 seconds for a day, and of 60 for 30 days. Columns are the figures of Figure.java:
-- some are sums over the step, of the others it is the largest value. A step without a row is one in which the database slept.
CREATE TABLE catalog.sample (
    database_id              text        NOT NULL,
    step                     smallint    NOT NULL,
    at                       timestamptz NOT NULL,
    profile                  float8,
    awake_seconds            float8,
    cpu_seconds              float8,
    cpu_limit                float8,
    memory_bytes             float8,
    memory_limit_bytes       float8,
    connections              float8,
    server_connections       float8,
    server_connections_limit float8,
    pool_queue               float8,
    pool_wait_seconds        float8,
    transactions             float8,
    rollbacks                float8,
    buffer_hits              float8,
    buffer_reads             float8,
    read_through_hits        float8,
    read_through_misses      float8,
    read_through_wait_seconds float8,
    received_bytes           float8,
    sent_bytes               float8,
    storage_bytes            float8,
    wal_bytes                float8,
    commit_wait_seconds      float8,
    PRIMARY KEY (database_id, step, at)
);

CREATE INDEX sample_at ON catalog.sample (step, at);

-- How long each phase of a wake took, in seconds.
CREATE TABLE catalog.wake (
    database_id text        NOT NULL,
    at          timestamptz NOT NULL,
    phases      jsonb       NOT NULL,
    PRIMARY KEY (database_id, at)
);

CREATE INDEX wake_at ON catalog.wake (at);

-- Whom usage belongs to, also when the database is gone.
CREATE TABLE catalog.metered (
    id          text        PRIMARY KEY,
    tenant_id   text        NOT NULL,
    tenant      text        NOT NULL,
    name        text        NOT NULL,
    created_at  timestamptz NOT NULL,
    deleted_at  timestamptz
);

INSERT INTO catalog.metered (id, tenant_id, tenant, name, created_at)
    SELECT d.id, t.id, t.name, d.name, d.created_at
    FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id;

-- What was used in an hour.
CREATE TABLE catalog.usage (
    database_id  text        NOT NULL,
    hour         timestamptz NOT NULL,
    cu_seconds   float8      NOT NULL DEFAULT 0,
    sent_bytes   bigint      NOT NULL DEFAULT 0,
    -- At the end of the hour; absent if it had not changed.
    stored_bytes bigint,
    PRIMARY KEY (database_id, hour)
);

CREATE INDEX usage_hour ON catalog.usage (hour);

-- The last batch that each node has written: one that is sent again, since its answer was lost, is not counted twice.
CREATE TABLE catalog.usage_writer (
    id    text        PRIMARY KEY,
    batch bigint      NOT NULL,
    at    timestamptz NOT NULL
);
