-- The OID of the role for which a login was made.
ALTER TABLE catalog.sql_login ADD COLUMN IF NOT EXISTS role_oid bigint;
