DO $do$
BEGIN
    IF to_regclass('catalog.tally') IS NOT NULL THEN
        RETURN;
    END IF;

    -- Numbers of databases and tenants. A key can have several rows, and its number is their sum. No key depends on
    -- whether a database is awake, so a wake writes nothing here.
    CREATE TABLE catalog.tally (key text COLLATE "C" NOT NULL, amount bigint NOT NULL);
    CREATE INDEX tally_key ON catalog.tally (key);

    -- Merges only the rows that no other transaction is merging, so it never waits and cannot deadlock.
    CREATE FUNCTION catalog.add_to_tally(changed text, more bigint) RETURNS void LANGUAGE plpgsql
    SET enable_seqscan = off AS $$
    BEGIN
        WITH merged AS (
            DELETE FROM catalog.tally
            WHERE ctid = ANY (ARRAY(SELECT ctid FROM catalog.tally WHERE key = changed FOR UPDATE SKIP LOCKED))
            RETURNING amount)
        INSERT INTO catalog.tally
        SELECT changed, coalesce(sum(amount), 0) + more FROM merged HAVING coalesce(sum(amount), 0) + more <> 0;
    END $$;

    CREATE FUNCTION catalog.tally_keys(d catalog.database) RETURNS text[] IMMUTABLE LANGUAGE plpgsql AS $$
    BEGIN
        RETURN array_remove(ARRAY[
            CASE WHEN d.name IS NOT NULL THEN 'databases' END,
            CASE WHEN d.name IS NOT NULL THEN 'tenant:' || d.tenant_id END,
            CASE WHEN d.state <> 'deleting' THEN 'build:' || (d.view ->> 'postgres_build') END,
            'group:' || catalog.group_of(coalesce(d.view ->> 'timeline_id', d.spec ->> 'timelineId'))], NULL);
    END $$;

    -- The databases whose stored bytes may differ from the last ones in catalog.usage.
    CREATE TABLE catalog.resized (id text PRIMARY KEY);

    CREATE FUNCTION catalog.tally_new_databases() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
        PERFORM catalog.add_to_tally(key, count(*))
        FROM added, unnest(catalog.tally_keys(ROW(added.*)::catalog.database)) key GROUP BY key;
        INSERT INTO catalog.resized SELECT id FROM added WHERE view ->> 'storage_bytes' <> '0' ON CONFLICT DO NOTHING;
        RETURN NULL;
    END $$;
    CREATE TRIGGER tally_inserts AFTER INSERT ON catalog.database REFERENCING NEW TABLE AS added
        FOR EACH STATEMENT EXECUTE FUNCTION catalog.tally_new_databases();

    CREATE FUNCTION catalog.tally_database() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
        PERFORM catalog.add_to_tally(key, sum(more))
        FROM (SELECT unnest(catalog.tally_keys(OLD)), -1
              UNION ALL SELECT unnest(catalog.tally_keys(NEW)), 1 WHERE TG_OP = 'UPDATE') changes (key, more)
        GROUP BY key HAVING sum(more) <> 0;
        RETURN NULL;
    END $$;
    CREATE TRIGGER tally_updates AFTER UPDATE ON catalog.database
        FOR EACH ROW WHEN (catalog.tally_keys(OLD) <> catalog.tally_keys(NEW)) EXECUTE FUNCTION catalog.tally_database();
    CREATE TRIGGER tally_deletes AFTER DELETE ON catalog.database
        FOR EACH ROW EXECUTE FUNCTION catalog.tally_database();

    -- The update locks a row that exists, so that nobody takes it away and then reads the view before this commit.
    CREATE FUNCTION catalog.mark_resized() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
        INSERT INTO catalog.resized VALUES (NEW.id) ON CONFLICT (id) DO UPDATE SET id = excluded.id;
        RETURN NULL;
    END $$;
    CREATE TRIGGER mark_resized AFTER UPDATE ON catalog.database FOR EACH ROW
        WHEN (NEW.name IS NOT NULL AND (OLD.name IS NULL
            OR NEW.view -> 'storage_bytes' IS DISTINCT FROM OLD.view -> 'storage_bytes'
            OR NEW.view -> 'history_bytes' IS DISTINCT FROM OLD.view -> 'history_bytes'))
        EXECUTE FUNCTION catalog.mark_resized();

    -- Creating the triggers has locked the table, so no change is missed or counted twice.
    INSERT INTO catalog.tally
    SELECT key, count(*) FROM catalog.database d, unnest(catalog.tally_keys(d)) key GROUP BY key;
    INSERT INTO catalog.resized SELECT id FROM catalog.database;

    -- The first page of a list reads only its own rows. A listed database has its tenant's name in its spec.
    CREATE INDEX database_by_tenant ON catalog.database ((spec ->> 'tenant'), name) WHERE name IS NOT NULL;
    CREATE INDEX database_by_name ON catalog.database (name, (spec ->> 'tenant')) WHERE name IS NOT NULL;
    CREATE INDEX database_by_age ON catalog.database (created_at);
    CREATE INDEX database_of_tenant_by_age ON catalog.database (tenant_id, created_at, id);
    CREATE INDEX database_not_stopped ON catalog.database (id) WHERE state <> 'stopped' AND name IS NOT NULL;
END $do$;
