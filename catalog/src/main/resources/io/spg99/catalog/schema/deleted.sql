-- Only releases up to 0.6.0 use this table.
CREATE TABLE IF NOT EXISTS catalog.kept_database (
    database_id  text PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE
);

CREATE INDEX IF NOT EXISTS database_hidden ON catalog.database ((spec ->> 'tenant'), (spec ->> 'name')) WHERE name IS NULL;

-- The deleted databases that a purge by name no longer reaches, because the request could be the repetition of one
-- for a later database of that name. With whole_tenant, the same holds for a purge of their tenant.
CREATE TABLE IF NOT EXISTS catalog.purge_needs_id (
    database_id   text PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
    whole_tenant  boolean NOT NULL
);

-- Which database each DROP DATABASE of the last day has meant, so that its repetition drops no later one of that name.
CREATE TABLE IF NOT EXISTS catalog.sql_drop (
    request_id   text PRIMARY KEY,
    database_id  text NOT NULL,
    begun_at     timestamptz NOT NULL DEFAULT now()
);

CREATE INDEX IF NOT EXISTS sql_drop_begun ON catalog.sql_drop (begun_at);

-- The databases that users see. A query that reads catalog.database itself also gets the deleted ones that are kept.
DO $$
BEGIN
    IF to_regclass('catalog.listed_database') IS NULL THEN
        CREATE VIEW catalog.listed_database AS SELECT * FROM catalog.database WHERE name IS NOT NULL;
    END IF;
END $$;
