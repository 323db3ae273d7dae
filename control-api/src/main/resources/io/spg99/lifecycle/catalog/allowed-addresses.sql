-- Run at every start. The table is no part of the catalog's version, so that a program that does not know it still
-- opens the catalog.

-- The client addresses that a database allows. No row, or an empty list, allows all.
CREATE TABLE IF NOT EXISTS catalog.allowed_addresses (
    database_id  text   PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
    ranges       text[] NOT NULL
);
