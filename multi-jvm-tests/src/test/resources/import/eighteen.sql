-- What PostgreSQL 18 has added to schemas.
CREATE EXTENSION btree_gist;
CREATE TABLE booking (
    room int CONSTRAINT has_room NOT NULL,
    during int4range,
    id uuid DEFAULT uuidv7(),
    guest text COLLATE pg_unicode_fast,
    doubled int GENERATED ALWAYS AS (room * 2) VIRTUAL NOT NULL,
    folded text GENERATED ALWAYS AS (casefold(guest)) STORED,
    PRIMARY KEY (room, during WITHOUT OVERLAPS),
    CHECK (room > 100) NOT ENFORCED);
CREATE TABLE meal (
    id int PRIMARY KEY,
    room int NOT NULL NO INHERIT,
    during int4range,
    follows int REFERENCES meal NOT ENFORCED,
    FOREIGN KEY (room, PERIOD during) REFERENCES booking);
CREATE TABLE dinner (PRIMARY KEY (id), NOT NULL follows) INHERITS (meal);
INSERT INTO booking (room, during, guest) VALUES (1, '[1,5)', 'Ann'), (2, '[1,5)', NULL);
INSERT INTO meal VALUES (1, 1, '[2,3)', 99);
ALTER TABLE booking ADD CONSTRAINT has_guest NOT NULL guest NOT VALID;
CREATE MATERIALIZED VIEW rooms AS SELECT doubled FROM booking;
CREATE PUBLICATION generated FOR TABLE booking WITH (publish_generated_columns = stored);
ALTER DEFAULT PRIVILEGES GRANT SELECT ON LARGE OBJECTS TO PUBLIC;
ANALYZE;
