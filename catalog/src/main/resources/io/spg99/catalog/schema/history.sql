-- The password that opens only one branch. Its verifier has the salt of the tenant's.
CREATE TABLE IF NOT EXISTS catalog.branch_password (
    database_id      text  PRIMARY KEY REFERENCES catalog.database ON DELETE CASCADE,
    sealed_password  bytea NOT NULL,
    verifier         text  NOT NULL
);

-- The part of stored_bytes that only the history needs.
DO $$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = 'catalog.usage'::regclass
                   AND attname = 'history_bytes') THEN
        ALTER TABLE catalog.usage ADD COLUMN history_bytes bigint NOT NULL DEFAULT 0;
    END IF;
END $$;
