-- Run at every start. The table is no part of the catalog's version, so that a program that does not know it still
-- opens the catalog.

-- The keys that rotations have put in place. A key that was never rotated has no row.
CREATE TABLE IF NOT EXISTS catalog.platform_key (
    kind         text PRIMARY KEY,
    fingerprint  text NOT NULL
);
