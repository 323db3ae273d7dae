SET LOCAL search_path = pg_catalog, pg_temp;

DO $spg99$
DECLARE
    tenant regrole := (SELECT min(member) FROM pg_auth_members WHERE roleid = 'pg_create_subscription'::regrole);
BEGIN
    EXECUTE format('GRANT USAGE, CREATE ON SCHEMA repack TO %s', tenant);
    EXECUTE format('GRANT SELECT ON ALL TABLES IN SCHEMA repack TO %s', tenant);
    -- This SECURITY DEFINER function inserts into a table of the tenant, which can have triggers and defaults.
    EXECUTE format('ALTER FUNCTION repack.repack_trigger() OWNER TO %s', tenant);
END
$spg99$;

REVOKE EXECUTE ON FUNCTION repack.repack_trigger() FROM PUBLIC;
