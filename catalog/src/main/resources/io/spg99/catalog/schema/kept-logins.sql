DO $$
BEGIN
    IF to_regclass('catalog.outdated_login') IS NOT NULL THEN
        RETURN;
    END IF;

    -- A password that a database's files still have, although its login has changed or ended. The writer replaces it.
    CREATE TABLE catalog.outdated_login (
        id           bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
        database_id  text NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
        role         text NOT NULL,
        verifier     text NOT NULL
    );
    CREATE INDEX outdated_login_role ON catalog.outdated_login (database_id, role);

    -- An outdated password that the writer has replaced. A branch that was cut just before that still has it.
    CREATE TABLE catalog.replaced_password (
        database_id  text NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
        role         text NOT NULL,
        verifier     text NOT NULL,
        replaced_at  timestamptz NOT NULL DEFAULT now()
    );
    CREATE INDEX replaced_password_role ON catalog.replaced_password (database_id, role);

    -- A login that a restore or a reset has removed. Nobody has ended it, so an undo gives it back.
    CREATE TABLE catalog.parked_login (
        database_id  text NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
        role         text NOT NULL,
        verifier     text NOT NULL,
        valid_until  timestamptz,
        PRIMARY KEY (database_id, role)
    );
END $$;
