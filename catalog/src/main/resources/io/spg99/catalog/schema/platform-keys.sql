-- The keys that rotations have put in place. A key that was never rotated has no row.
CREATE TABLE IF NOT EXISTS catalog.platform_key (
    kind         text PRIMARY KEY,
    fingerprint  text NOT NULL
);
