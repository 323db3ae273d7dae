-- Run at every start, with each version whose first use waits, and whether the catalog existed before. An older
-- program ignores the table.

-- When a program that knows this version first opened the catalog; null if that program has made it.
CREATE TABLE IF NOT EXISTS catalog.upgrade (
    version  integer PRIMARY KEY,
    at       timestamptz
);

INSERT INTO catalog.upgrade (version, at) VALUES (%d, CASE WHEN %b THEN now() END) ON CONFLICT DO NOTHING;
