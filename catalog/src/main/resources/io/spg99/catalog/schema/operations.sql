DO $do$
BEGIN
    IF to_regclass('catalog.operation') IS NOT NULL THEN
        RETURN;
    END IF;

    -- One row for each long operation. It has no foreign keys, because an outcome outlives its database.
    CREATE TABLE catalog.operation (
        id           text        PRIMARY KEY DEFAULT replace(gen_random_uuid()::text, '-', ''),
        kind         text        NOT NULL,
        state        text        NOT NULL DEFAULT 'running',
        tenant_id    text,
        tenant       text,
        database_id  text,
        database     text,
        target       text,
        progress     text,
        error        text,
        losses       jsonb       NOT NULL DEFAULT '[]',
        -- The parent's ID and the name of the branch key that has created the database, which may be deleted since.
        branch_key   text,
        -- The status of a table restore, as its own route shows it, or the result of an upgrade.
        details      jsonb,
        started_at   timestamptz NOT NULL DEFAULT now(),
        ended_at     timestamptz,
        -- If a Database actor runs the operation, this is the number of its last event.
        sequence     bigint,
        -- If a control node or a client runs the operation, this is the time of its last report.
        heard_at     timestamptz
    );
    CREATE INDEX operation_running ON catalog.operation (database_id) WHERE state = 'running';
    CREATE INDEX operation_database ON catalog.operation (tenant, database);
    CREATE INDEX operation_database_id ON catalog.operation (database_id);
    CREATE INDEX operation_started ON catalog.operation (started_at);

    -- The mark of an import also keeps clients out, so it stays. A trigger keeps the record, because the control nodes
    -- of earlier releases write the mark too.
    CREATE FUNCTION catalog.record_import() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
        IF TG_OP = 'INSERT' THEN
            INSERT INTO catalog.operation (kind, tenant_id, tenant, database_id, database, target, progress, heard_at)
            SELECT 'import', t.id, t.name, d.id, d.name, NEW.source, 'copying', now()
            FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id WHERE d.id = NEW.database_id;
        ELSIF TG_OP = 'DELETE' THEN
            UPDATE catalog.operation SET state = 'succeeded', progress = NULL, ended_at = now()
            WHERE kind = 'import' AND state = 'running' AND database_id = OLD.database_id
              AND EXISTS (SELECT FROM catalog.database WHERE id = OLD.database_id);
        ELSIF NEW.status = 'failed' THEN
            UPDATE catalog.operation SET state = 'failed', progress = NULL, error = NEW.error, ended_at = now()
            WHERE kind = 'import' AND state = 'running' AND database_id = NEW.database_id;
        ELSE
            -- An import that follows its source needs no client, so it never falls silent.
            UPDATE catalog.operation
            SET heard_at = CASE NEW.status WHEN 'running' THEN now() END,
                progress = CASE NEW.status WHEN 'running' THEN 'copying' ELSE coalesce(NEW.error, 'following the source') END
            WHERE kind = 'import' AND state = 'running' AND database_id = NEW.database_id;
        END IF;
        RETURN NULL;
    END $$;
    CREATE TRIGGER record_import AFTER INSERT OR UPDATE OR DELETE ON catalog.unfinished_import
        FOR EACH ROW EXECUTE FUNCTION catalog.record_import();
END $do$;
