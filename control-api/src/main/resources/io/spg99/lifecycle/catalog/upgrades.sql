-- Run at every start, with each version whose first use waits, whether the catalog existed before, and the cluster's
-- time. An older program ignores the table.

-- When a program that knows this version first opened the catalog; null if that program has made it.
CREATE TABLE IF NOT EXISTS catalog.upgrade (
    version  integer PRIMARY KEY,
    at       timestamptz
);

INSERT INTO catalog.upgrade (version, at) VALUES (%d, CASE WHEN %b THEN '%s'::timestamptz END) ON CONFLICT DO NOTHING;
