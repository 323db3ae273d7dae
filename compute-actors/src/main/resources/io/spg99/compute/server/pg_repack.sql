SET LOCAL search_path = pg_catalog, pg_temp;

DO $spg99$
DECLARE
    tenant regrole := (SELECT min(member) FROM pg_auth_members WHERE roleid = 'pg_create_subscription'::regrole);
BEGIN
    EXECUTE format('GRANT USAGE, CREATE ON SCHEMA repack TO %s', tenant);
    EXECUTE format('GRANT SELECT ON ALL TABLES IN SCHEMA repack TO %s', tenant);
    -- This SECURITY DEFINER function inserts into a table of the tenant, which can have triggers and defaults.
    EXECUTE format('ALTER FUNCTION repack.repack_trigger() OWNER TO %s', tenant);
    -- A run over all tables would end at the first one of another extension, which the tenant cannot alter.
    EXECUTE format('CREATE OR REPLACE VIEW repack.tables AS SELECT * FROM (%s) t WHERE relid NOT IN '
                   '(SELECT c.oid FROM pg_class c JOIN pg_roles r ON r.oid = relowner WHERE rolsuper)',
                   rtrim(pg_get_viewdef('repack.tables'::regclass), ';'));
END
$spg99$;

REVOKE EXECUTE ON FUNCTION repack.repack_trigger() FROM PUBLIC;
