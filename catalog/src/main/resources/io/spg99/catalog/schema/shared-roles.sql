-- role-shares.sql has the tables that refer to databases. One transaction for both could deadlock with another node.
DO $$
BEGIN
    IF to_regclass('catalog.shared_role') IS NOT NULL THEN
        RETURN;
    END IF;

    -- A dropped role has no name. Its row tells its first database that the role was dropped, and not lost.
    CREATE TABLE catalog.shared_role (
        id          text        PRIMARY KEY,
        tenant_id   text        NOT NULL REFERENCES catalog.tenant ON DELETE CASCADE,
        name        text,
        definition  jsonb       NOT NULL,
        everywhere  boolean     NOT NULL,
        version     bigint      NOT NULL DEFAULT 1,
        created_at  timestamptz NOT NULL DEFAULT now()
    );
    CREATE INDEX shared_role_tenant ON catalog.shared_role (tenant_id, everywhere, name);
    CREATE INDEX shared_role_name ON catalog.shared_role (name);

    -- When a tenant's role first logged in without the tenant's user in its name. The earliest keeps that name.
    CREATE TABLE catalog.plain_name (
        role       text        NOT NULL,
        database   text        NOT NULL,
        tenant_id  text        NOT NULL REFERENCES catalog.tenant ON DELETE CASCADE,
        since      timestamptz NOT NULL DEFAULT now(),
        PRIMARY KEY (tenant_id, database, role)
    );
END $$;
