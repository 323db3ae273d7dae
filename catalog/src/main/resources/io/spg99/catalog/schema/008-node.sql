-- One-time tokens with which other machines become nodes of this platform. Used and expired ones stay for some days: who comes with one is told so.
CREATE TABLE catalog.node_token (
    hash        bytea       PRIMARY KEY,
    -- Those that the node may have; none: any.
    roles       text[]      NOT NULL,
    expires_at  timestamptz NOT NULL,
    used_at     timestamptz
);
