-- AuditSearch reads one of these indexes backwards for each column that it searches. They all end with the time, so
-- that a search for an old period skips the newer entries without reading their rows. A list without a filter needs
-- the first one.
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_result ON catalog.audit ((body ->> 'result'), id, at);
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_tenant_id_at ON catalog.audit (tenant_id, id, at);
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_tenant_at ON catalog.audit (tenant, id, at);
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_database ON catalog.audit ((body ->> 'database'), id, at);
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_key_id ON catalog.audit ((body ->> 'key_id'), id, at);
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_key_name ON catalog.audit ((body ->> 'key_name'), id, at);
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_action ON catalog.audit (lower(body ->> 'action'), id, at);

-- Most entries have none of these.
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_target ON catalog.audit ((body ->> 'target'), id, at)
    WHERE body ->> 'target' IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_person ON catalog.audit (lower(body ->> 'person'), id, at)
    WHERE lower(body ->> 'person') IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_subject ON catalog.audit ((body ->> 'subject'), id, at)
    WHERE body ->> 'subject' IS NOT NULL;
CREATE INDEX CONCURRENTLY IF NOT EXISTS audit_databases ON catalog.audit USING gin (databases) WHERE databases IS NOT NULL;

DROP INDEX CONCURRENTLY IF EXISTS catalog.audit_tenant_id;
DROP INDEX CONCURRENTLY IF EXISTS catalog.audit_tenant;
ANALYZE catalog.audit;
