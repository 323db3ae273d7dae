-- The locale of a tenant's new databases.
CREATE TABLE IF NOT EXISTS catalog.tenant_locale (
    tenant_id  text PRIMARY KEY REFERENCES catalog.tenant ON DELETE CASCADE,
    locale     text NOT NULL
);
