-- The other databases that the request has deleted: those of its tenant, or the branches of an erased one.
ALTER TABLE catalog.audit ADD COLUMN databases text[];

-- PostgreSQL keeps no statistics for the expression of a partial index, as audit-indexes.sql has them.
CREATE STATISTICS catalog.audit_target_values ON (body ->> 'target') FROM catalog.audit;
CREATE STATISTICS catalog.audit_person_values ON (lower(body ->> 'person')) FROM catalog.audit;
CREATE STATISTICS catalog.audit_subject_values ON (body ->> 'subject') FROM catalog.audit;
