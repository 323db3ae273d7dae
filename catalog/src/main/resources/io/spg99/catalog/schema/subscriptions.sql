-- The databases that have an enabled subscription. The Reconciler wakes them, because no client may do so.
CREATE TABLE IF NOT EXISTS catalog.subscriber (
    database_id text PRIMARY KEY REFERENCES catalog.database (id) ON DELETE CASCADE
);
