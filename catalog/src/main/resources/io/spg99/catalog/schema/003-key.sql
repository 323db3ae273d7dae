-- Keys that see one tenant, that end, and that tell when they were last used. Who sees an event: keys of its tenant, and those that see all.
ALTER TABLE catalog.api_key
    ADD COLUMN tenant_id    text        REFERENCES catalog.tenant ON DELETE CASCADE,
    ADD COLUMN expires_at   timestamptz,
    -- To the minute.
    ADD COLUMN last_used_at timestamptz;

ALTER TABLE catalog.event ADD COLUMN tenant_id text;
