DO $$
BEGIN
    IF to_regclass('catalog.sign_in_grant') IS NOT NULL THEN
        RETURN;
    END IF;

    CREATE TABLE catalog.sign_in_grant (
        id            text PRIMARY KEY,
        -- Each change replaces this, so a sign-in that has matched the old claims gets no key.
        revision      text NOT NULL UNIQUE,
        name          text NOT NULL UNIQUE,
        provider      text NOT NULL,
        claims        jsonb NOT NULL,
        scope         text NOT NULL,
        tenant_id     text REFERENCES catalog.tenant ON DELETE CASCADE,
        database_id   text REFERENCES catalog.database ON DELETE CASCADE,
        permissions   text[] NOT NULL,
        sql_access    text NOT NULL,
        lasting       boolean NOT NULL,
        key_seconds   integer NOT NULL,
        created_at    timestamptz NOT NULL
    );

    -- The people whom a provider has confirmed, and who still have to choose one of several grants.
    CREATE TABLE catalog.grant_choice (
        hash        bytea PRIMARY KEY,
        issuer      text NOT NULL,
        subject     text NOT NULL,
        person      text NOT NULL,
        revisions   text[] NOT NULL,
        expires_at  timestamptz NOT NULL,
        UNIQUE (issuer, subject)
    );

    -- The keys of sign-ins in a browser, whose secrets nobody has. Only these can confirm a login of the command line.
    CREATE TABLE catalog.browser_key (
        key_id           text PRIMARY KEY REFERENCES catalog.api_key ON DELETE CASCADE,
        -- All grants that the person has matched.
        revisions        text[] NOT NULL,
        code_hash        bytea UNIQUE,
        code_expires_at  timestamptz
    );

    -- The recoveries of the platform after which all sign-ins and logins were ended.
    CREATE TABLE catalog.handled_recovery (number integer PRIMARY KEY);

    CREATE INDEX api_key_subject ON catalog.api_key (issuer, subject) WHERE grant_id IS NOT NULL;
END $$;
