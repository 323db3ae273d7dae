-- Sets aside what pg_upgrade would lose or refuse in the tenant's database. The table has the statements that put it back.
CREATE TABLE spg99.upgrade_undo (statement text);

-- pg_upgrade gives all extensions to the superuser, and PostgreSQL gives an event trigger to nobody else.
INSERT INTO spg99.upgrade_undo
SELECT format($$WITH owned AS (UPDATE %1$I SET %2$I = %3$s WHERE %4$I = %5$L RETURNING tableoid, oid)
                INSERT INTO pg_shdepend SELECT d.oid, owned.tableoid, owned.oid, 0, 'pg_authid'::regclass, %3$s, 'o'
                FROM owned, pg_database d WHERE datname = current_database() AND %3$s >= 16384$$,
              catalog, prefix || 'owner', owner, prefix || 'name', name)
FROM (SELECT 'pg_extension', 'ext', extowner, extname FROM pg_extension
      UNION ALL
      SELECT 'pg_event_trigger', 'evt', evtowner, evtname FROM pg_event_trigger) AS objects (catalog, prefix, owner, name)
WHERE owner <> current_user::regrole;

UPDATE pg_event_trigger SET evtowner = current_user::regrole;

-- pg_dump leaves out the members of the extension spg99, also those that the agent has added later.
DO $$
DECLARE
    added regprocedure;
BEGIN
    FOR added IN SELECT oid FROM pg_proc WHERE pronamespace = 'spg99'::regnamespace AND oid >= 16384 LOOP
        EXECUTE format('ALTER EXTENSION spg99 DROP FUNCTION %s', added);
        INSERT INTO spg99.upgrade_undo VALUES (format('ALTER EXTENSION spg99 ADD FUNCTION %s', added));
    END LOOP;
END
$$;
