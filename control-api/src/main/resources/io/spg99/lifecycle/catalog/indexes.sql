-- For programs of any version: they are no part of the catalog's format. Run at every start.

-- Lists of thousands of databases are sorted by tenant.
CREATE INDEX IF NOT EXISTS tenant_name ON catalog.tenant (name);
-- What nodes look for again and again: the few databases among all that are in the middle of something.
CREATE INDEX IF NOT EXISTS database_unsettled ON catalog.database (id) WHERE state NOT IN ('stopped', 'error');
CREATE INDEX IF NOT EXISTS tenant_deleting ON catalog.tenant (id) WHERE deleting;
-- A writer sends its logins in ranges of names, in the order of their bytes.
CREATE INDEX IF NOT EXISTS login_range ON catalog.login (database_id, role COLLATE "C");
