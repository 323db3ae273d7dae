-- The only row has the last time that the platform has seen, and the gaps in time that are still in doubt.
CREATE TABLE IF NOT EXISTS catalog.clock (
    one   boolean PRIMARY KEY DEFAULT true CHECK (one),
    seen  jsonb   NOT NULL
);
