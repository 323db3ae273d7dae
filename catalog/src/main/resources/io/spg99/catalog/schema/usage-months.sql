-- The sums of each month (UTC) in which a database has rows in catalog.usage.
CREATE TABLE catalog.usage_month (
    database_id        text        NOT NULL,
    month              timestamptz NOT NULL,
    last_hour          timestamptz NOT NULL,
    cu_seconds         float8      NOT NULL,
    sent_bytes         bigint      NOT NULL,
    -- The last size is taken to hold until the end of the month.
    stored_bytes       bigint      NOT NULL,
    stored_byte_hours  bigint      NOT NULL,
    history_bytes      bigint      NOT NULL,
    history_byte_hours bigint      NOT NULL,
    PRIMARY KEY (database_id, month)
);

-- The sums of a database are out of date from this hour on.
CREATE TABLE catalog.unsummed (id text, hour timestamptz, PRIMARY KEY (id, hour));

-- The update only locks a mark that exists, so that nobody takes it away and then reads the usage before this commit.
-- A writer has locked the row of catalog.usage with the same key before, so the marks add no deadlock.
CREATE FUNCTION catalog.mark_unsummed() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO catalog.unsummed SELECT database_id, min(hour) FROM changed GROUP BY database_id
    ON CONFLICT (id, hour) DO UPDATE SET id = excluded.id WHERE false;
    RETURN NULL;
END $$;
CREATE TRIGGER mark_inserts AFTER INSERT ON catalog.usage REFERENCING NEW TABLE AS changed
    FOR EACH STATEMENT EXECUTE FUNCTION catalog.mark_unsummed();
CREATE TRIGGER mark_updates AFTER UPDATE ON catalog.usage REFERENCING NEW TABLE AS changed
    FOR EACH STATEMENT EXECUTE FUNCTION catalog.mark_unsummed();

INSERT INTO catalog.unsummed SELECT id, 'epoch' FROM catalog.metered;
