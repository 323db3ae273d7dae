-- Roles that owners have made with a password, as their databases last said: passwords are checked while a database sleeps, too.
CREATE TABLE catalog.login (
    database_id  text        NOT NULL REFERENCES catalog.database ON DELETE CASCADE,
    role         text        NOT NULL,
    verifier     text        NOT NULL,
    valid_until  timestamptz,
    -- Of two with the same role, in databases of the same name, the older one has the short user name.
    created_at   timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (database_id, role)
);

CREATE INDEX login_role ON catalog.login (role);
