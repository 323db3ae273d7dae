DO $$
BEGIN
    IF EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'catalog.api_key'::regclass AND attname = 'sql_access') THEN
        RETURN;
    END IF;

    -- A key without sql_access has no limits. Only a key from a sign-in has the other columns.
    ALTER TABLE catalog.api_key
        ADD COLUMN sql_access text,
        ADD COLUMN lasting boolean NOT NULL DEFAULT true,
        ADD COLUMN grant_id text,
        ADD COLUMN issuer text,
        ADD COLUMN subject text,
        ADD COLUMN person text,
        ADD COLUMN run text;

    -- No node inserts a limited key again, and each sign-in would otherwise leave a hash for ever.
    CREATE OR REPLACE TRIGGER remember_revoked_key AFTER DELETE ON catalog.api_key
        FOR EACH ROW WHEN (OLD.scope = 'global' AND OLD.sql_access IS NULL)
        EXECUTE FUNCTION catalog.remember_revoked_key();
END $$;
