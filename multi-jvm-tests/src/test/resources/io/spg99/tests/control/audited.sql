-- The parent in MaskedBranchIT whose triggers and rules copy the old rows, or keep them.
CREATE TABLE history (source text, old text);
CREATE TABLE person (id int PRIMARY KEY, email text, words tsvector);
CREATE TRIGGER words BEFORE INSERT OR UPDATE ON person
    FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', email);
CREATE TABLE visit (person int REFERENCES person ON DELETE CASCADE, note text) PARTITION BY LIST (person);
CREATE TABLE early PARTITION OF visit FOR VALUES IN (1, 2);
CREATE VIEW directory AS SELECT id, email FROM person;
INSERT INTO person VALUES (1, 'private'), (2, 'private');
INSERT INTO visit VALUES (1, 'private'), (2, 'private');

CREATE FUNCTION remember() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO history VALUES (TG_NAME, OLD::text); RETURN OLD; END $$;
CREATE TRIGGER remember AFTER UPDATE OR DELETE ON person FOR EACH ROW EXECUTE FUNCTION remember();
CREATE TRIGGER keep BEFORE UPDATE ON person FOR EACH ROW EXECUTE FUNCTION remember();
CREATE TRIGGER instead INSTEAD OF UPDATE ON directory FOR EACH ROW EXECUTE FUNCTION remember();
CREATE TRIGGER remember_visit AFTER UPDATE OR DELETE ON visit
    FOR EACH ROW WHEN (OLD.note <> '' AND OLD.person > 0) EXECUTE FUNCTION remember();
CREATE CONSTRAINT TRIGGER on_replica AFTER UPDATE ON visit INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION remember();
ALTER TABLE visit ENABLE ALWAYS TRIGGER remember_visit, ENABLE REPLICA TRIGGER on_replica;

CREATE RULE copy AS ON DELETE TO person WHERE OLD.id > 0 DO ALSO INSERT INTO history VALUES ('rule', OLD.email);
CREATE RULE append_only AS ON UPDATE TO visit DO INSTEAD NOTHING;
ALTER TABLE visit ENABLE ALWAYS RULE append_only;

CREATE FUNCTION snapshot() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO public.history SELECT TG_EVENT, email FROM public.person; END $$;
CREATE EVENT TRIGGER on_change ON ddl_command_end WHEN TAG IN ('CREATE TABLE', 'ALTER TABLE') EXECUTE FUNCTION snapshot();
-- The parent's own logins copy nothing, so that its history stays empty.
CREATE FUNCTION greet() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO public.history SELECT TG_EVENT, email FROM public.person WHERE current_database() <> 'audited'; END $$;
CREATE EVENT TRIGGER on_login ON login EXECUTE FUNCTION greet()
