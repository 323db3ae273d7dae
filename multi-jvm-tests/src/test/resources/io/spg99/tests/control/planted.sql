-- The parent of MaskedBranchIT. Every value that must not reach the branch contains PLANTED.
CREATE EXTENSION pg_trgm;
CREATE EXTENSION bloom;
CREATE EXTENSION postgres_fdw;
CREATE EXTENSION pg_stat_statements;

CREATE TABLE person (id serial PRIMARY KEY, email text UNIQUE, city text, note text) WITH (vacuum_index_cleanup = off);
ALTER TABLE person ALTER note SET STORAGE EXTERNAL;
INSERT INTO person (email, city, note)
SELECT 'PLANTED' || i, 'PLANTED' || i % 3, CASE WHEN i < 3 THEN repeat('PLANTED', 1000) END FROM generate_series(1, 900) i;
ALTER TABLE person ADD token text DEFAULT 'PLANTED';
ALTER TABLE person ALTER token DROP DEFAULT;
CREATE INDEX ON person USING brin (city);
CREATE INDEX ON person USING bloom (city);
CREATE INDEX ON person USING spgist (city);
CREATE INDEX ON person USING gin (city gin_trgm_ops);
CREATE INDEX ON person (upper(email));
CREATE STATISTICS pairs ON city, token, (upper(city)) FROM person;

-- The script only drops a column of this table, and only truncates the next one.
CREATE TABLE passport (person int REFERENCES person, scan text);
ALTER TABLE passport ALTER scan SET STORAGE EXTERNAL;
INSERT INTO passport VALUES (1, repeat('PLANTED', 1000)), (2, 'PLANTED');
CREATE TABLE visit (person int REFERENCES person, address text) PARTITION BY HASH (person);
CREATE TABLE visit_0 PARTITION OF visit FOR VALUES WITH (MODULUS 1, REMAINDER 0);
INSERT INTO visit SELECT id, city FROM person;
SET spg99.durable_unlogged_tables = off;
CREATE UNLOGGED TABLE cache AS SELECT email FROM person;
SELECT lo_from_bytea(4711, 'PLANTED');

-- The older view reads the newer one through a function, which the catalog does not record.
CREATE FUNCTION emails() RETURNS SETOF text LANGUAGE plpgsql AS 'BEGIN RETURN QUERY SELECT email FROM public.mailing; END';
CREATE MATERIALIZED VIEW digest AS SELECT emails() WITH NO DATA;
CREATE MATERIALIZED VIEW mailing AS SELECT email FROM person;
CREATE INDEX ON mailing (email);
REFRESH MATERIALIZED VIEW digest;

-- The owner does not inherit the rights to this view.
SET createrole_self_grant = 'set';
CREATE ROLE analyst;
GRANT SELECT ON person TO analyst;
CREATE SCHEMA reports AUTHORIZATION analyst;
SET ROLE analyst;
CREATE MATERIALIZED VIEW reports.cities AS SELECT DISTINCT city FROM person;
RESET ROLE;
RESET createrole_self_grant;

CREATE SERVER elsewhere FOREIGN DATA WRAPPER postgres_fdw;
CREATE USER MAPPING FOR CURRENT_USER SERVER elsewhere OPTIONS (user 'app', password 'PLANTED');

-- This function fails the preparation if the cleanup calls it in a superuser's session.
CREATE FUNCTION unprivileged(id int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$
BEGIN
  ASSERT NOT EXISTS (SELECT FROM pg_roles WHERE rolsuper AND rolname IN (current_user, session_user))
      OR current_setting('data_directory') !~ '/seal/';
  RETURN id;
END $$;
CREATE INDEX ON person (unprivileged(id + unprivileged(0)));
CREATE MATERIALIZED VIEW witness AS SELECT unprivileged(1);

-- An append-only table, which the script does not change.
CREATE TABLE ledger (entry text PRIMARY KEY) WITH (autovacuum_enabled = off, vacuum_index_cleanup = off);
INSERT INTO ledger VALUES ('kept'), ('PLANTED');
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'append only'; END $$;
CREATE TRIGGER append_only BEFORE TRUNCATE ON ledger EXECUTE FUNCTION refuse();
ALTER TABLE ledger ENABLE ALWAYS TRIGGER append_only;
REVOKE TRUNCATE ON ledger FROM CURRENT_USER;

ANALYZE;
DELETE FROM ledger WHERE entry <> 'kept';
COMMENT ON TABLE ledger IS 'PLANTED in pg_stat_statements';
COMMENT ON TABLE ledger IS NULL;

CREATE EXTENSION pg_cron;
SELECT cron.schedule('0 3 1 1 *', 'SELECT ''PLANTED''::int');
INSERT INTO cron.job_run_details (jobid, username, command, status, return_message)
SELECT jobid, username, command, 'failed', 'ERROR:  invalid input syntax for type integer: "PLANTED"' FROM cron.job;
DO $$ BEGIN RAISE WARNING 'for the log: %', (SELECT min(email) FROM person); END $$;
