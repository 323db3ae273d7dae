-- A report also shows the parent and the labels of a purged database. Triggers copy them, because the nodes of an
-- earlier release write these tables too. Those nodes lock catalog.database first, and so does this script.
LOCK catalog.database IN SHARE ROW EXCLUSIVE MODE;

ALTER TABLE catalog.metered ADD COLUMN parent_id text, ADD COLUMN labels text;

CREATE FUNCTION catalog.parent_id_of(spec jsonb, view jsonb) RETURNS text IMMUTABLE LANGUAGE sql
    RETURN CASE WHEN view IS NULL THEN spec #>> '{from,source,databaseId}' ELSE view ->> 'parent_id' END;

CREATE FUNCTION catalog.labels_of(spec jsonb, view jsonb) RETURNS text IMMUTABLE LANGUAGE sql
    RETURN coalesce(view, spec -> 'tunables') #>> '{more,labels}';

CREATE FUNCTION catalog.describe_metered() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    UPDATE catalog.metered
    SET parent_id = catalog.parent_id_of(NEW.spec, NEW.view), labels = catalog.labels_of(NEW.spec, NEW.view)
    WHERE id = NEW.id;
    RETURN NULL;
END $$;
CREATE TRIGGER describe_metered AFTER UPDATE ON catalog.database FOR EACH ROW
    WHEN (catalog.parent_id_of(NEW.spec, NEW.view) IS DISTINCT FROM catalog.parent_id_of(OLD.spec, OLD.view)
        OR catalog.labels_of(NEW.spec, NEW.view) IS DISTINCT FROM catalog.labels_of(OLD.spec, OLD.view))
    EXECUTE FUNCTION catalog.describe_metered();

CREATE FUNCTION catalog.describe_new_metered() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    SELECT catalog.parent_id_of(spec, view), catalog.labels_of(spec, view) INTO NEW.parent_id, NEW.labels
    FROM catalog.database WHERE id = NEW.id;
    RETURN NEW;
END $$;
CREATE TRIGGER describe_new_metered BEFORE INSERT ON catalog.metered FOR EACH ROW
    EXECUTE FUNCTION catalog.describe_new_metered();

UPDATE catalog.metered m
SET parent_id = catalog.parent_id_of(d.spec, d.view), labels = catalog.labels_of(d.spec, d.view)
FROM catalog.database d
WHERE d.id = m.id AND num_nonnulls(catalog.parent_id_of(d.spec, d.view), catalog.labels_of(d.spec, d.view)) > 0;

CREATE INDEX metered_name ON catalog.metered (name);
CREATE INDEX metered_tenant ON catalog.metered (tenant_id, id);
-- The planner takes no statistics from a partial index, and would then read all databases for a page.
CREATE INDEX metered_labels ON catalog.metered USING gin (string_to_array(labels, ',')) WITH (fastupdate = off);
