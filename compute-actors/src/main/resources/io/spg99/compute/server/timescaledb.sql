SET LOCAL search_path = pg_catalog, pg_temp;

-- The owner can write these tables, and TimescaleDB checks no privileges on the tables that they name.
ALTER TABLE _timescaledb_catalog.hypertable DROP CONSTRAINT IF EXISTS spg99_no_catalog,
    ADD CONSTRAINT spg99_no_catalog CHECK (schema_name !~ '^(pg_|_timescaledb_catalog$)');
ALTER TABLE _timescaledb_catalog.chunk DROP CONSTRAINT IF EXISTS spg99_no_catalog,
    ADD CONSTRAINT spg99_no_catalog CHECK (schema_name !~ '^(pg_|_timescaledb_catalog$)');

-- A restore calls these, which need a superuser. No worker runs here.
CREATE OR REPLACE FUNCTION _timescaledb_functions.stop_background_workers() RETURNS boolean LANGUAGE sql AS 'SELECT true';
CREATE OR REPLACE FUNCTION _timescaledb_functions.restart_background_workers() RETURNS boolean LANGUAGE sql AS 'SELECT true';

-- A restore creates the chunks in this schema.
DO $spg99$
BEGIN
    EXECUTE format('GRANT CREATE ON SCHEMA _timescaledb_internal TO %s WITH GRANT OPTION',
                   (SELECT min(member)::regrole FROM pg_auth_members WHERE roleid = 'pg_create_subscription'::regrole));
END
$spg99$;
