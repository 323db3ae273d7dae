-- Run at every start. An older program works with these changes for as long as no deleted database is kept.

-- The databases whose actors may have written the event of a deletion that keeps the data.
CREATE TABLE IF NOT EXISTS catalog.kept_database (
    database_id  text PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE
);

CREATE INDEX IF NOT EXISTS database_hidden ON catalog.database ((spec ->> 'tenant'), (spec ->> 'name')) WHERE name IS NULL;
