-- What SQL has said about a database. A database without a row is no template, and allows connections.
CREATE TABLE IF NOT EXISTS catalog.sql_database (
    database_id         text    PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
    -- The ID of the request that created it. It is null for a database of the API.
    created_by          text,
    is_template         boolean NOT NULL DEFAULT false,
    allows_connections  boolean NOT NULL DEFAULT true
);
