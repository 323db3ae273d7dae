-- The name of a database's owner, if that is one of its own roles. The other databases show it in pg_database.
CREATE TABLE IF NOT EXISTS catalog.unshared_owner (
    database_id  text PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
    name         text NOT NULL
);
