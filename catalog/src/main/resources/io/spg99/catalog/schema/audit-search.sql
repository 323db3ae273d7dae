-- The other databases that the request has deleted: those of its tenant, or the branches of an erased one.
ALTER TABLE catalog.audit ADD COLUMN databases text[];

-- AuditSearch reads one of these indexes backwards for each column that it searches. They all end with the time, so
-- that a search for an old period skips the newer entries without reading their rows.
DROP INDEX catalog.audit_tenant_id, catalog.audit_tenant;
CREATE INDEX audit_tenant_id ON catalog.audit (tenant_id, id, at);
CREATE INDEX audit_tenant ON catalog.audit (tenant, id, at);
CREATE INDEX audit_database ON catalog.audit ((body ->> 'database'), id, at);
CREATE INDEX audit_key_id ON catalog.audit ((body ->> 'key_id'), id, at);
CREATE INDEX audit_key_name ON catalog.audit ((body ->> 'key_name'), id, at);
CREATE INDEX audit_action ON catalog.audit (lower(body ->> 'action'), id, at);
CREATE INDEX audit_result ON catalog.audit ((body ->> 'result'), id, at);

-- Most entries have none of these.
CREATE INDEX audit_target ON catalog.audit ((body ->> 'target'), id, at) WHERE body ->> 'target' IS NOT NULL;
CREATE INDEX audit_person ON catalog.audit (lower(body ->> 'person'), id, at) WHERE lower(body ->> 'person') IS NOT NULL;
CREATE INDEX audit_subject ON catalog.audit ((body ->> 'subject'), id, at) WHERE body ->> 'subject' IS NOT NULL;
CREATE INDEX audit_databases ON catalog.audit USING gin (databases) WHERE databases IS NOT NULL;

-- PostgreSQL keeps no statistics for the expression of a partial index.
CREATE STATISTICS catalog.audit_target_values ON (body ->> 'target') FROM catalog.audit;
CREATE STATISTICS catalog.audit_person_values ON (lower(body ->> 'person')) FROM catalog.audit;
CREATE STATISTICS catalog.audit_subject_values ON (body ->> 'subject') FROM catalog.audit;
ANALYZE catalog.audit;
