DO $do$
BEGIN
    IF to_regclass('catalog.audit') IS NOT NULL THEN
        RETURN;
    END IF;

    -- The audit log. It has no foreign keys, because an entry outlives the key, tenant and database that it names.
    CREATE TABLE catalog.audit (
        id         bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
        -- Chosen by the node, so that a repeated write adds no second row.
        write_id   uuid        NOT NULL UNIQUE,
        at         timestamptz NOT NULL,
        count      bigint      NOT NULL,
        -- The narrowest scope of a key that may read the entry: tenant, account or global.
        readers    text        NOT NULL,
        anonymous  boolean     NOT NULL,
        tenant_id  text,
        tenant     text,
        -- The other fields, as the API shows them.
        body       jsonb       NOT NULL
    );

    CREATE INDEX audit_at ON catalog.audit (at);
    CREATE INDEX audit_tenant_id ON catalog.audit (tenant_id, id);
    CREATE INDEX audit_tenant ON catalog.audit (tenant, id);
    CREATE INDEX audit_anonymous ON catalog.audit (id) WHERE anonymous;
END $do$;
