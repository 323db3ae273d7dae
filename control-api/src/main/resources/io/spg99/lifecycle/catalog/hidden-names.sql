-- Run at every start, once for the tenants and once for the databases. One transaction for both could deadlock with a
-- query of another node.
--
-- A hidden row has no name. So its name is free, and no search by name finds it. A database's spec keeps both names.
DO $$
BEGIN
    IF (SELECT attnotnull FROM pg_attribute WHERE attrelid = 'catalog.%1$s'::regclass AND attname = 'name') THEN
        ALTER TABLE catalog.%1$s ALTER COLUMN name DROP NOT NULL;
    END IF;
END $$;
