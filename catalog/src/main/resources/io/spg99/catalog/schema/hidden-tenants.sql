-- A hidden tenant has no name. So its name is free, and no search by name finds it.
DO $$
BEGIN
    IF (SELECT attnotnull FROM pg_attribute WHERE attrelid = 'catalog.tenant'::regclass AND attname = 'name') THEN
        ALTER TABLE catalog.tenant ALTER COLUMN name DROP NOT NULL;
    END IF;
END $$;
