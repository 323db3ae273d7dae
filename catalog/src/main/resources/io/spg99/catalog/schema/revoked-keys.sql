DO $do$
BEGIN
    IF to_regclass('catalog.revoked_key') IS NOT NULL THEN
        RETURN;
    END IF;

    -- The hashes of revoked global keys. Each control node has the secret of one, and inserts it at every start.
    CREATE TABLE catalog.revoked_key (hash bytea PRIMARY KEY);

    -- The bootstrap key is the oldest key until it is revoked. An earlier revocation has left no hash, so the empty
    -- hash stands for it until a control node supplies the real one.
    INSERT INTO catalog.revoked_key
    SELECT ''::bytea WHERE (SELECT name FROM catalog.api_key ORDER BY created_at LIMIT 1) <> 'bootstrap';

    CREATE FUNCTION catalog.remember_revoked_key() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
        INSERT INTO catalog.revoked_key VALUES (OLD.hash) ON CONFLICT DO NOTHING;
        RETURN NULL;
    END $$;
    CREATE TRIGGER remember_revoked_key AFTER DELETE ON catalog.api_key
        FOR EACH ROW WHEN (OLD.scope = 'global') EXECUTE FUNCTION catalog.remember_revoked_key();

    CREATE FUNCTION catalog.skip_revoked_key() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
        -- Waits for a revocation that has not committed yet.
        PERFORM FROM catalog.api_key WHERE hash = NEW.hash FOR KEY SHARE;
        IF EXISTS (SELECT FROM catalog.revoked_key WHERE hash = NEW.hash) THEN
            RETURN NULL;
        END IF;
        RETURN NEW;
    END $$;
    CREATE TRIGGER skip_revoked_key BEFORE INSERT ON catalog.api_key
        FOR EACH ROW EXECUTE FUNCTION catalog.skip_revoked_key();

    -- A join token ends with the key that created it.
    ALTER TABLE catalog.node_token ADD COLUMN key_id text REFERENCES catalog.api_key ON DELETE CASCADE;
END $do$;
