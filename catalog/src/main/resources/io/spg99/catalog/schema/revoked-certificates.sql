-- A copy of the nodes' list of revoked certificates. Only a recovery reads it. Times are milliseconds of the epoch.
CREATE TABLE IF NOT EXISTS catalog.revoked_certificate (
    serial   text   PRIMARY KEY,
    node     text   NOT NULL,
    since    bigint NOT NULL,
    expires  bigint NOT NULL
);
