-- The database of POSTGRES_DB, which shares its roles as postgres does. The name counts, because tools drop that
-- database and create it again.
CREATE TABLE IF NOT EXISTS catalog.first_database (
    tenant_id  text PRIMARY KEY REFERENCES catalog.tenant ON DELETE CASCADE,
    name       text NOT NULL
);
