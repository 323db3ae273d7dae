-- The databases that an erasure purges, and the purged ones through which a branch descends from another database. It has no
-- foreign keys, because a receipt outlives the database and its tenant.
CREATE TABLE catalog.purged_database (
    id            text   PRIMARY KEY,
    tenant_id     text   NOT NULL,
    tenant        text   NOT NULL,
    name          text   NOT NULL,
    parent_id     text,
    timelines     text[] NOT NULL,
    -- The ID of the database that the erasure has named. It is null after a plain purge, as is requested_at.
    erasure_id    text,
    requested_at  timestamptz,
    -- It is null while the database has a row, and also if a node of 0.6.0 has removed that.
    purged_at     timestamptz
);

CREATE INDEX purged_database_parent ON catalog.purged_database (parent_id);
CREATE INDEX purged_database_name ON catalog.purged_database (name);
CREATE INDEX purged_database_open ON catalog.purged_database (id) WHERE purged_at IS NULL;

-- From which other databases a database was reset. It has their data, although it is not their branch.
CREATE TABLE catalog.reset_source (
    source_id    text NOT NULL,
    database_id  text NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
    PRIMARY KEY (source_id, database_id)
);

CREATE INDEX reset_source_database ON catalog.reset_source (database_id);

CREATE INDEX database_source ON catalog.database ((spec #>> '{from,source,databaseId}'));
