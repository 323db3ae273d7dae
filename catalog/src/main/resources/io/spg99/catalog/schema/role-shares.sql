DO $$
BEGIN
    IF to_regclass('catalog.role_share') IS NOT NULL THEN
        RETURN;
    END IF;

    -- A role's first database, and each one that has received it.
    CREATE TABLE catalog.role_share (
        database_id  text NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
        role_id      text NOT NULL REFERENCES catalog.shared_role ON DELETE CASCADE,
        PRIMARY KEY (database_id, role_id)
    );
    CREATE INDEX role_share_role ON catalog.role_share (role_id);

    -- What a database's writer has last reported: see RoleCatalog.Applied.
    CREATE TABLE catalog.role_state (
        database_id   text    PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
        timeline      text    NOT NULL DEFAULT '',
        version       text    NOT NULL DEFAULT '',
        hidden        text[]  NOT NULL DEFAULT '{}',
        own           jsonb   NOT NULL DEFAULT '{}',
        owner_id      text,
        -- The first writer has yet to give the database to that owner.
        owner_is_new  boolean NOT NULL DEFAULT false,
        -- It is a copy of a branch with a password of its own, whose holder may have made its roles.
        from_branch   boolean NOT NULL DEFAULT false,
        -- The ID of the role whose statement has dropped it; empty for the tenant's user.
        dropped_by    text
    );
    CREATE INDEX role_state_owner ON catalog.role_state (owner_id) WHERE owner_id IS NOT NULL;

    CREATE VIEW catalog.sharing_database AS
    SELECT id, tenant_id, name FROM catalog.database d
    WHERE coalesce(view, spec -> 'tunables') #>> '{more,shared_roles}' = 'true'
      AND NOT EXISTS (SELECT FROM catalog.branch_password WHERE database_id = d.id);

    -- The shared roles of each database. SharedRole.Way describes the four ways.
    CREATE VIEW catalog.database_role AS
    SELECT s.database_id, CASE WHEN starts_with(r.id, s.database_id || '/') THEN 0 ELSE 1 END AS way, r.*
    FROM catalog.role_share s JOIN catalog.shared_role r ON r.id = s.role_id WHERE r.name IS NOT NULL
    UNION ALL
    SELECT d.id, 2, r.* FROM catalog.sharing_database d JOIN catalog.shared_role r USING (tenant_id)
    WHERE r.everywhere AND r.name IS NOT NULL
    UNION ALL
    SELECT d.id, 3, r.* FROM catalog.sharing_database d JOIN catalog.shared_role r USING (tenant_id)
    WHERE NOT r.everywhere AND r.name IS NOT NULL AND d.name = 'postgres';
END $$;
