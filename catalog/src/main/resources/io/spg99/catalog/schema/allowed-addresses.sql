-- The client addresses that a database allows. No row, or an empty list, allows all.
CREATE TABLE IF NOT EXISTS catalog.allowed_addresses (
    database_id  text   PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
    ranges       text[] NOT NULL
);
