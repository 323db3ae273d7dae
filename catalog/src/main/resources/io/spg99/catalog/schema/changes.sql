-- Times in a view are ISO 8601 in UTC, so they sort as text to the second. An unknown time sorts last.
CREATE INDEX database_changed ON catalog.database ((coalesce(view ->> 'changed_at', 'unknown') COLLATE "C"));

-- A recovery changes all databases, long before their actors learn of it.
ALTER TABLE catalog.handled_recovery ADD COLUMN handled_at timestamptz NOT NULL DEFAULT now();

-- The events after which a database can change, until its row shows them. The row is written later than the journal,
-- and not at all if the node fails in between. These rows have no foreign key, so that the journal waits for no lock.
CREATE TABLE catalog.unprojected (
    database_id  text   NOT NULL,
    sequence     bigint NOT NULL
);
CREATE INDEX unprojected_database ON catalog.unprojected (database_id);

CREATE FUNCTION catalog.after_projection() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
BEGIN
    DELETE FROM catalog.unprojected WHERE database_id = OLD.id AND (TG_OP = 'DELETE' OR sequence <= NEW.sequence);
    RETURN NULL;
END $$;
CREATE TRIGGER after_projection AFTER UPDATE OF sequence ON catalog.database
    FOR EACH ROW WHEN (NEW.sequence > OLD.sequence AND NEW.state NOT IN ('booting', 'ready', 'stopping'))
    EXECUTE FUNCTION catalog.after_projection();
CREATE TRIGGER after_purge AFTER DELETE ON catalog.database FOR EACH ROW EXECUTE FUNCTION catalog.after_projection();

CREATE FUNCTION catalog.after_event() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO catalog.unprojected VALUES (split_part(NEW.persistence_id, '|', 2), NEW.sequence_number);
    RETURN NULL;
END $$;

-- A node creates the journal before the catalog. Only tests have a catalog without one.
DO $$
BEGIN
    IF to_regclass('public.event_journal') IS NOT NULL THEN
        CREATE TRIGGER after_event AFTER INSERT ON public.event_journal
            FOR EACH ROW WHEN (NEW.event_ser_manifest IN (
                'io.spg99.lifecycle.database.event.DatabaseEvent$GenerationStarting',
                'io.spg99.lifecycle.database.event.DatabaseEvent$TimelineReplaced'))
            EXECUTE FUNCTION catalog.after_event();
    END IF;
END $$;
