-- Lists of thousands of databases are sorted by tenant.
CREATE INDEX IF NOT EXISTS tenant_name ON catalog.tenant (name);
-- What nodes look for again and again: the few databases among all that are in the middle of something.
CREATE INDEX IF NOT EXISTS database_unsettled ON catalog.database (id) WHERE state NOT IN ('stopped', 'error');
CREATE INDEX IF NOT EXISTS tenant_deleting ON catalog.tenant (id) WHERE deleting;
-- A writer sends its logins in ranges of names, in the order of their bytes.
CREATE INDEX IF NOT EXISTS login_range ON catalog.login (database_id, role COLLATE "C");
-- Sleeping databases whose history expires, and those that an earlier release saw last.
CREATE INDEX IF NOT EXISTS database_history_due ON catalog.database ((view ->> 'history_due_at'))
    WHERE view ->> 'history_due_at' IS NOT NULL;
CREATE INDEX IF NOT EXISTS database_history_unknown ON catalog.database (id) WHERE view ->> 'history_retention' IS NULL;
-- Databases whose actor does not know its new name yet.
CREATE INDEX IF NOT EXISTS database_renamed ON catalog.database (id) WHERE view ->> 'name' <> name;
-- A usage report skips the databases that were deleted before its period, and looks up the last size of the others.
DO $$
BEGIN
    IF to_regclass('catalog.usage_stored') IS NULL THEN
        CREATE INDEX metered_end ON catalog.metered (coalesce(deleted_at, 'infinity'));
        CREATE INDEX metered_tenant_end ON catalog.metered (tenant_id, coalesce(deleted_at, 'infinity'));
        CREATE INDEX usage_stored ON catalog.usage (database_id, hour) WHERE stored_bytes IS NOT NULL;
    END IF;
END $$;
