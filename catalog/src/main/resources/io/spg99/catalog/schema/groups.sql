-- The Safekeeper groups that were given a database, or were drained. A group without a row is active.
CREATE TABLE IF NOT EXISTS catalog.safekeeper_group (
    number     integer PRIMARY KEY,
    state      text    NOT NULL,
    -- Why the last attempt to empty the group has left a database in it.
    last_error text
);

-- A timeline's ID records its group, as TimelineId describes.
CREATE OR REPLACE FUNCTION catalog.group_of(timeline text) RETURNS integer IMMUTABLE PARALLEL SAFE LANGUAGE sql AS $$
    SELECT CASE WHEN substr(timeline, 19, 12) = '5afe6709c0de'
        THEN get_byte(decode(substr(timeline, 31), 'hex'), 0) ELSE 1 END
$$;

CREATE INDEX IF NOT EXISTS database_group
    ON catalog.database (catalog.group_of(coalesce(view ->> 'timeline_id', spec ->> 'timelineId')), id);
