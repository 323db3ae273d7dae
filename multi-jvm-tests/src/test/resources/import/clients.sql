-- A shop that serves several clients. Its owner is no superuser, and a superuser has made some of its objects.

CREATE ROLE staff;
CREATE ROLE support LOGIN PASSWORD 'same-answers';
CREATE ROLE clerk LOGIN PASSWORD 'same-answers' IN ROLE staff;
CREATE ROLE leaver LOGIN PASSWORD 'same-answers' IN ROLE staff;
CREATE ROLE auditor LOGIN PASSWORD 'same-answers' BYPASSRLS IN ROLE pg_read_all_data;
GRANT staff TO shop;
GRANT support TO shop WITH INHERIT FALSE;
ALTER ROLE auditor SET default_transaction_read_only = on;
ALTER ROLE clerk SET timezone = 'Asia/Tokyo';
ALTER ROLE shop IN DATABASE shop SET intervalstyle = iso_8601;
CREATE EXTENSION unaccent;
CREATE SCHEMA help AUTHORIZATION support;

SET ROLE support;
CREATE TABLE help.ticket (id int PRIMARY KEY, body xml);
INSERT INTO help.ticket VALUES (1);

SET ROLE shop;
CREATE SCHEMA shop;
CREATE TABLE shop.own (n int PRIMARY KEY);
INSERT INTO shop.own VALUES (7);
SET search_path = public;
ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO staff;

CREATE TABLE bill (id serial PRIMARY KEY, client text, at timestamptz, fee money);
INSERT INTO bill (client, at, fee) VALUES ('a', '2026-02-01 00:30+01', 12.5), ('b', '2026-02-02 12:00+01', 3), ('c', NULL, NULL);
CREATE TABLE sale AS SELECT id, at FROM bill;
ALTER TABLE sale ADD PRIMARY KEY (id);
CREATE MATERIALIZED VIEW days AS SELECT id, at::date AS day FROM sale;
ALTER TABLE bill ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON bill USING (client = current_setting('app.client'));
CREATE POLICY help ON bill TO support USING (true);
CREATE POLICY administrator ON bill TO postgres USING (true);
GRANT SELECT ON bill TO support;
CREATE VIEW as_owner WITH (security_barrier) AS SELECT client FROM bill;
CREATE VIEW as_caller WITH (security_invoker) AS SELECT client FROM bill;
GRANT SELECT ON as_owner, as_caller TO PUBLIC;

CREATE FUNCTION plain(name text) RETURNS text LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN unaccent(name); END';
CREATE FUNCTION loud(name text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT upper(plain(name))';
CREATE TABLE guest (name text PRIMARY KEY, key text GENERATED ALWAYS AS (loud(name)) STORED) PARTITION BY RANGE (name);
CREATE TABLE guest_a PARTITION OF guest FOR VALUES FROM (MINVALUE) TO ('n');
CREATE TABLE guest_n PARTITION OF guest FOR VALUES FROM ('n') TO (MAXVALUE);
INSERT INTO guest VALUES ('Zebra'), ('apfel'), ('Äther'), ('Birne');

RESET ROLE;
CREATE TABLE contract (client text PRIMARY KEY);
INSERT INTO contract VALUES ('a'), ('b');
ALTER TABLE contract ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON contract USING (client = current_setting('app.client'));
GRANT SELECT ON contract TO PUBLIC;
CREATE FUNCTION all_bills() RETURNS bigint LANGUAGE sql SECURITY DEFINER AS 'SELECT count(*) FROM public.bill';
REVOKE EXECUTE ON FUNCTION all_bills FROM PUBLIC;
GRANT EXECUTE ON FUNCTION all_bills TO staff;
