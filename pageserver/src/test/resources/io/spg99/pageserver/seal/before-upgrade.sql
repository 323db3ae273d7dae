-- The tenant's user runs this.
CREATE EXTENSION amcheck;
CREATE EXTENSION pg_trgm;
CREATE EXTENSION citext;
CREATE EXTENSION pg_stat_statements;
CREATE EXTENSION postgres_fdw;
CREATE EXTENSION tsm_system_rows SCHEMA spg99;

CREATE ROLE readers;
CREATE ROLE "a reader" LOGIN PASSWORD 'secret' BYPASSRLS CONNECTION LIMIT 7 VALID UNTIL '2100-01-01' IN ROLE readers;
GRANT pg_read_all_data TO readers;
ALTER ROLE readers SET app.region = 'north, "west"';
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO readers;
COMMENT ON DATABASE postgres IS 'It has the name of a database that pg_upgrade replaces.';

CREATE TABLE notes (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, title citext NOT NULL, body text, gone int);
INSERT INTO notes (title, body) SELECT 'Note ' || i, 'ΟΔΟΣ ' || i FROM generate_series(1, 200) i;
INSERT INTO notes (title, body) SELECT 'Long', string_agg(md5(i::text), ' ') FROM generate_series(1, 3000) i;
ALTER TABLE notes DROP gone, ADD later text DEFAULT 'added', ENABLE ROW LEVEL SECURITY;
CREATE POLICY few ON notes TO readers USING (id < 5);
CREATE INDEX notes_words ON notes USING gin (to_tsvector('simple', body));
CREATE INDEX notes_trigrams ON notes USING gin (body gin_trgm_ops);
CREATE INDEX notes_icu ON notes (later COLLATE "de-x-icu");
CREATE STATISTICS notes_together ON id, later FROM notes;
CREATE MATERIALIZED VIEW titles AS SELECT title FROM notes;
ALTER MATERIALIZED VIEW titles OWNER TO pg_database_owner;
CREATE VIEW generation AS SELECT generation FROM spg99.status;
CREATE SERVER elsewhere FOREIGN DATA WRAPPER postgres_fdw;
GRANT USAGE ON FOREIGN DATA WRAPPER postgres_fdw TO readers;
CREATE TABLE unchecked (note int REFERENCES notes);
ALTER TABLE unchecked DISABLE TRIGGER ALL;
INSERT INTO unchecked VALUES (0);
-- ANALYZE fails for this table.
CREATE STATISTICS failing ON (1 / note) FROM unchecked;
SELECT lo_from_bytea(70000, convert_to(body, 'UTF8')) FROM notes WHERE title = 'long';
GRANT SELECT ON LARGE OBJECT 70000 TO readers;

-- PostgreSQL builds an index without the search path, so this works only while the table is empty.
CREATE FUNCTION similar_to_a(t text) RETURNS real IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN similarity(t, 'a'); END $$;
CREATE TABLE towns (name text COLLATE "de-x-icu") PARTITION BY LIST (name);
CREATE TABLE towns_all PARTITION OF towns DEFAULT;
CREATE INDEX towns_similar ON towns_all (similar_to_a(name));
INSERT INTO towns VALUES ('Aachen');
-- The update of the extension would drop this view.
CREATE VIEW slow AS SELECT query FROM pg_stat_statements;
CREATE TABLE articles (n int, twice int GENERATED ALWAYS AS (2 * n) STORED PRIMARY KEY);

SET spg99.durable_unlogged_tables = off;
CREATE UNLOGGED TABLE scratch (id serial PRIMARY KEY);

-- Each of these fails the upgrade if it runs as a superuser, or if its setting outlasts it.
CREATE FUNCTION unprivileged(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
    BEGIN
        PERFORM set_config('role', 'none', false);
    EXCEPTION WHEN insufficient_privilege THEN
    END;
    ASSERT NOT pg_has_role('spg99_agent', 'USAGE'), 'a function runs as a superuser';
    IF session_user = 'spg99_agent' THEN
        PERFORM set_config('default_transaction_read_only', 'on', false);
        PERFORM set_config('transaction_read_only', 'on', false);
    END IF;
    RETURN n;
END $$;
CREATE FUNCTION definer() RETURNS int IMMUTABLE SECURITY DEFINER SET work_mem = '1MB' RETURN unprivileged(1);
CREATE FUNCTION inlined() RETURNS int STABLE RETURN 1 / (NOT pg_has_role('spg99_agent', 'USAGE'))::int;
CREATE DOMAIN checked AS int CHECK (NOT pg_has_role('spg99_agent', 'USAGE')) CHECK (VALUE >= inlined());
COMMENT ON CONSTRAINT checked_check ON DOMAIN checked IS 'It calls only built-in functions.';
CREATE TABLE parts (n checked, more checked[] DEFAULT '{1}') PARTITION BY LIST (n);
CREATE TABLE parts_one PARTITION OF parts FOR VALUES IN (1);
CREATE TABLE parts_rest PARTITION OF parts DEFAULT;
INSERT INTO parts SELECT 1 + i % 3 FROM generate_series(1, 90) i;
CREATE TABLE computed (n int CHECK (n >= definer()), m int GENERATED ALWAYS AS (n + unprivileged(1)) STORED);
CREATE INDEX computed_n ON computed (unprivileged(n)) WHERE n >= definer();
CREATE INDEX computed_text ON computed ((unprivileged(n)::text) COLLATE "und-x-icu");
ANALYZE notes, parts;
INSERT INTO computed VALUES (1), (2);
-- pg_upgrade calls fills() before it adds the constraint, which a superuser would check against the new row.
CREATE TABLE filled (n int);
CREATE FUNCTION fill() RETURNS int LANGUAGE sql AS 'INSERT INTO public.filled VALUES (1) RETURNING n';
CREATE FUNCTION fills() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
    RETURN public.fill();
EXCEPTION WHEN read_only_sql_transaction THEN
    RETURN 1;
END $$;
CREATE FUNCTION whole(filled) RETURNS bool RETURN true;
ALTER TABLE filled ADD CHECK (whole(filled) AND NOT pg_has_role('spg99_agent', 'USAGE'));
CREATE TABLE filling (f filled, n int, m int GENERATED ALWAYS AS (n + fills()) STORED);
CREATE FUNCTION on_event() RETURNS event_trigger LANGUAGE plpgsql AS $$
BEGIN
    ASSERT session_user <> 'spg99_agent', 'an event trigger fires for a superuser';
END $$;
CREATE EVENT TRIGGER at_login ON login EXECUTE FUNCTION on_event();
CREATE EVENT TRIGGER at_ddl ON ddl_command_end EXECUTE FUNCTION on_event();
ALTER DATABASE postgres SET search_path = public, pg_catalog;
ALTER DATABASE postgres SET default_transaction_isolation = 'repeatable read';
