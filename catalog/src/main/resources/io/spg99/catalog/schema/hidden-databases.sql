-- A hidden database has no name either, but its spec keeps both names. One transaction for this and
-- hidden-tenants.sql could deadlock with a query of another node.
DO $$
BEGIN
    IF (SELECT attnotnull FROM pg_attribute WHERE attrelid = 'catalog.database'::regclass AND attname = 'name') THEN
        ALTER TABLE catalog.database ALTER COLUMN name DROP NOT NULL;
    END IF;
END $$;
