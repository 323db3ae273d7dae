-- First answers to requests with an Idempotency-Key, for those that are sent again.
CREATE TABLE catalog.answer (
    key_id           text        NOT NULL REFERENCES catalog.api_key ON DELETE CASCADE,
    idempotency_key  text        NOT NULL,
    -- Hash of method, path and body: another request must not get this one's answer.
    request          bytea       NOT NULL,
    begun_at         timestamptz NOT NULL,
    -- Absent while the first request runs.
    status           integer,
    -- Sealed with the master key: answers may hold passwords.
    sealed_body      bytea,
    PRIMARY KEY (key_id, idempotency_key)
);

CREATE INDEX answer_begun_at ON catalog.answer (begun_at);

-- Links that log a browser in, once, as the holder of a key.
CREATE TABLE catalog.login_link (
    hash        bytea       PRIMARY KEY,
    key_id      text        NOT NULL REFERENCES catalog.api_key ON DELETE CASCADE,
    expires_at  timestamptz NOT NULL
);
