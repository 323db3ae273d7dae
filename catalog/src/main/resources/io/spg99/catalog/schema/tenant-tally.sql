-- One transaction for this and tallies.sql could deadlock with a query of another node.
DO $do$
BEGIN
    IF to_regclass('catalog.tenant_by_age') IS NOT NULL THEN
        RETURN;
    END IF;
    CREATE FUNCTION catalog.tally_tenant() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN
        IF num_nonnulls(NEW.name) <> num_nonnulls(OLD.name) THEN
            PERFORM catalog.add_to_tally('tenants', num_nonnulls(NEW.name) - num_nonnulls(OLD.name));
        END IF;
        RETURN NULL;
    END $$;
    CREATE TRIGGER tally_tenant AFTER INSERT OR UPDATE OF name OR DELETE ON catalog.tenant
        FOR EACH ROW EXECUTE FUNCTION catalog.tally_tenant();
    PERFORM catalog.add_to_tally('tenants', count(name)) FROM catalog.tenant;
    CREATE INDEX tenant_by_age ON catalog.tenant (created_at, id);
END $do$;
