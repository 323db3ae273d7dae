-- Every common kind of object, in the syntax that PostgreSQL 15 to 18 share. A superuser runs it.

DO $$
BEGIN
    IF to_regrole('shop_reader') IS NULL THEN
        CREATE ROLE shop_staff;
        CREATE ROLE shop_reader LOGIN PASSWORD 'reader-password' CONNECTION LIMIT 7 IN ROLE shop_staff;
        CREATE ROLE "Shop; ""Admin""" NOINHERIT;
        CREATE ROLE rds_superuser;
        CREATE ROLE supabase_admin SUPERUSER;
        COMMENT ON ROLE shop_staff IS 'People in the shop';
        ALTER ROLE shop_reader SET statement_timeout = '42s';
        ALTER ROLE supabase_admin SET work_mem = '99MB';
    END IF;
END $$;

CREATE SCHEMA extensions;
CREATE EXTENSION citext SCHEMA extensions;
CREATE EXTENSION pg_trgm SCHEMA extensions;
CREATE EXTENSION pg_stat_statements SCHEMA extensions;
GRANT USAGE ON SCHEMA extensions TO PUBLIC;
GRANT EXECUTE ON FUNCTION extensions.pg_stat_statements_reset TO rds_superuser;
GRANT EXECUTE ON FUNCTION pg_catalog.pg_stat_reset TO rds_superuser;

CREATE SCHEMA shop;
CREATE SCHEMA "Odd ""Names""" AUTHORIZATION "Shop; ""Admin""";
COMMENT ON SCHEMA shop IS 'The shop''s tables';

CREATE TYPE shop.status AS ENUM ('new', 'paid', 'größer');
CREATE TYPE shop.address AS (street text, city text);
CREATE TYPE shop.weights AS RANGE (subtype = float8);
CREATE DOMAIN shop.price AS numeric(10, 2) CHECK (VALUE >= 0);

CREATE TABLE shop.customer (
    id          integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    email       extensions.citext NOT NULL UNIQUE,
    name        text COLLATE "en-x-icu",
    address     shop.address,
    tags        text[],
    profile     jsonb,
    photo       bytea,
    name_length integer GENERATED ALWAYS AS (length(name)) STORED,
    last_order  bigint
);
COMMENT ON TABLE shop.customer IS 'Who buys';
COMMENT ON COLUMN shop.customer.email IS 'Compared without case';
CREATE INDEX customer_name ON shop.customer USING gin (name extensions.gin_trgm_ops);
COMMENT ON INDEX shop.customer_name IS 'For searches';

CREATE TABLE shop.purchase (
    id       bigserial PRIMARY KEY,
    customer integer NOT NULL REFERENCES shop.customer,
    status   shop.status NOT NULL DEFAULT 'new',
    total    shop.price,
    weight   shop.weights
);
ALTER TABLE shop.customer ADD FOREIGN KEY (last_order) REFERENCES shop.purchase DEFERRABLE;
CREATE INDEX ON shop.purchase (customer) WHERE status = 'new';
CREATE STATISTICS shop.purchase_statistics ON customer, status FROM shop.purchase;

CREATE TABLE shop.visit (id integer, day date, page text, PRIMARY KEY (id, day)) PARTITION BY RANGE (day);
CREATE TABLE shop.visit_2025 PARTITION OF shop.visit FOR VALUES FROM ('2025-01-01') TO ('2026-01-01');
CREATE TABLE shop.visit_other PARTITION OF shop.visit DEFAULT;

-- The hash of an enum is that of its OID, so these rows move to other partitions.
CREATE TABLE shop.by_status (id integer PRIMARY KEY, status shop.status);
CREATE TABLE shop.hashed (id integer, status shop.status) PARTITION BY HASH (status);
CREATE TABLE shop.hashed_0 PARTITION OF shop.hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE shop.hashed_1 PARTITION OF shop.hashed FOR VALUES WITH (MODULUS 2, REMAINDER 1);
ALTER TABLE shop.hashed_0 REPLICA IDENTITY FULL;
ALTER TABLE shop.hashed_1 REPLICA IDENTITY FULL;

CREATE TABLE shop.paid_status () INHERITS (shop.by_status);
ALTER TABLE shop.paid_status REPLICA IDENTITY FULL;
CREATE TABLE shop.empty (id integer PRIMARY KEY);

CREATE TABLE "Odd ""Names"""."Line; Item?" ("select" integer PRIMARY KEY, "Größe ü" text);
ALTER TABLE "Odd ""Names"""."Line; Item?" OWNER TO "Shop; ""Admin""";

CREATE TABLE shop.audit (id serial PRIMARY KEY, what text);
ALTER TABLE shop.audit OWNER TO supabase_admin;
CREATE FUNCTION shop.record_purchase() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
$$ BEGIN INSERT INTO shop.audit (what) VALUES ('purchase ' || NEW.id); RETURN NEW; END $$;
REVOKE EXECUTE ON FUNCTION shop.record_purchase FROM PUBLIC;
CREATE TRIGGER record AFTER INSERT ON shop.purchase FOR EACH ROW EXECUTE FUNCTION shop.record_purchase();
CREATE PROCEDURE shop.forget() LANGUAGE sql AS 'DELETE FROM shop.audit';
CREATE AGGREGATE shop.product(numeric) (sfunc = numeric_mul, stype = numeric);

CREATE TABLE shop.note (id integer PRIMARY KEY, author name, body text);
ALTER TABLE shop.note ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE POLICY own_notes ON shop.note TO shop_staff USING (author = current_user);

CREATE SEQUENCE shop.ticket START 1000 INCREMENT 5;
SELECT nextval('shop.ticket') FROM generate_series(1, 3);

INSERT INTO shop.customer (email, name, address, tags, profile, photo)
SELECT 'User' || i || '@example.com', E'Ünï \\ \t 名前 ' || i, ROW('Street ' || i, NULL)::shop.address,
       ARRAY['a', 'b,c', NULL], jsonb_build_object('i', i), decode(repeat(md5(i::text), i % 7 * 100), 'hex')
FROM generate_series(1, 200) i;
INSERT INTO shop.purchase (customer, status, total, weight)
SELECT 1 + i % 200, (enum_range(NULL::shop.status))[1 + i % 3], i / 7.0, shop.weights(i / 3.0, i)
FROM generate_series(1, 1000) i;
UPDATE shop.customer SET last_order = id;
INSERT INTO shop.visit SELECT i, date '2025-06-01' + i, '/page/' || i FROM generate_series(1, 500) i;
INSERT INTO shop.hashed SELECT id, status FROM shop.purchase;
INSERT INTO shop.by_status VALUES (1, 'new');
INSERT INTO shop.paid_status VALUES (2, 'paid');
INSERT INTO "Odd ""Names"""."Line; Item?" VALUES (1, E'\\.\n\\! echo'), (2, NULL);
INSERT INTO shop.note VALUES (1, 'shop_reader', 'mine'), (2, 'somebody', 'not mine');

CREATE VIEW shop.open_purchase AS SELECT id, total FROM shop.purchase WHERE status = 'new';
CREATE MATERIALIZED VIEW shop.revenue AS SELECT status, sum(total) AS total FROM shop.purchase GROUP BY status;
CREATE UNIQUE INDEX ON shop.revenue (status);
-- Its owner may read that table only because it is a superuser.
CREATE MATERIALIZED VIEW shop.items AS SELECT count(*) FROM "Odd ""Names"""."Line; Item?";

SELECT lo_from_bytea(4711, decode(repeat('c0ffee', 5000), 'hex'));
ALTER LARGE OBJECT 4711 OWNER TO shop_staff;
COMMENT ON LARGE OBJECT 4711 IS 'A scan';
SELECT lo_from_bytea(4712, 'small');
GRANT SELECT ON LARGE OBJECT 4712 TO shop_reader;

GRANT USAGE ON SCHEMA shop TO shop_staff;
GRANT SELECT ON shop.note, shop.open_purchase TO shop_staff;
GRANT SELECT (id, name) ON shop.customer TO shop_reader;
GRANT USAGE ON SEQUENCE shop.ticket TO shop_staff;
GRANT SELECT ON shop.visit TO shop_staff WITH GRANT OPTION;
SET ROLE shop_staff;
GRANT SELECT ON shop.visit TO "Shop; ""Admin""";
RESET ROLE;
ALTER DEFAULT PRIVILEGES IN SCHEMA shop GRANT SELECT ON TABLES TO shop_reader;
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;

CREATE FUNCTION shop.on_ddl() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '%', tg_tag; END $$;
CREATE EVENT TRIGGER on_ddl ON ddl_command_end EXECUTE FUNCTION shop.on_ddl();

COMMENT ON DATABASE :database IS 'A shop';
REVOKE TEMPORARY ON DATABASE :database FROM PUBLIC;
GRANT CREATE ON DATABASE :database TO shop_staff;
ALTER DATABASE :database SET search_path = "$user", shop, "Odd ""Names""", extensions;
ALTER DATABASE :database SET app.region = 'north, ''east''';
ALTER ROLE shop_reader IN DATABASE :database SET work_mem = '7MB';
ALTER ROLE postgres IN DATABASE :database SET lock_timeout = '77s';
