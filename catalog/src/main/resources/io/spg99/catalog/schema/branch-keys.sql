DO $$
BEGIN
    IF to_regclass('catalog.key_branch') IS NOT NULL THEN
        RETURN;
    END IF;

    -- The parent of a branch key. The key ends with it, so it never applies to a later database of the same name.
    ALTER TABLE catalog.api_key ADD COLUMN database_id text REFERENCES catalog.database ON DELETE CASCADE;

    -- The SQL that a database requires for the branches of its branch keys.
    CREATE TABLE catalog.required_script (
        database_id  text PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
        script       text NOT NULL
    );

    -- The branches that branch keys have created. A row outlives the key and the parent, because the key's holder
    -- still knows the branch's password. So it has its own copy of the required script's digest.
    CREATE TABLE catalog.key_branch (
        database_id      text PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
        parent_id        text NOT NULL,
        key_name         text NOT NULL,
        required_sha256  text
    );
    CREATE INDEX key_branch_parent ON catalog.key_branch (parent_id);

    -- The last verifier that was set in the database itself. One that came from a parent differs from it.
    ALTER TABLE catalog.login ADD COLUMN own_verifier text;
END $$;
