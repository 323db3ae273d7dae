DO $$
BEGIN
    IF to_regclass('catalog.sql_login') IS NOT NULL THEN
        RETURN;
    END IF;

    -- The SQL logins that end. Each also ends with the key that has made it, and with its database.
    CREATE TABLE catalog.sql_login (
        id           text PRIMARY KEY,
        pg_user      text NOT NULL,
        verifier     text NOT NULL,
        key_id       text NOT NULL REFERENCES catalog.api_key ON DELETE CASCADE,
        database_id  text NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
        sql_access   text NOT NULL,
        created_at   timestamptz NOT NULL,
        expires_at   timestamptz NOT NULL
    );
    CREATE INDEX sql_login_key ON catalog.sql_login (key_id, expires_at);
    CREATE INDEX sql_login_database ON catalog.sql_login (database_id, created_at);
    CREATE INDEX sql_login_expiry ON catalog.sql_login (expires_at);
END $$;
