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

-- pg_dump does not record that the triggers of a foreign key are disabled, and they get new names.
INSERT INTO spg99.upgrade_undo
SELECT format($$UPDATE pg_trigger SET tgenabled = %L FROM pg_constraint c
                WHERE c.oid = tgconstraint AND tgisinternal AND (tgrelid, tgconstrrelid, tgfoid, conkey) = (%s, %s, %s, %L)$$,
              tgenabled, tgrelid, tgconstrrelid, tgfoid, conkey)
FROM pg_trigger JOIN pg_constraint c ON c.oid = tgconstraint WHERE tgisinternal AND tgenabled <> 'O';

-- No statement can create these rows again: the platform's labels of roles, and the subscriptions that a seal has detached.
DO $$
DECLARE
    catalog text;
    condition text;
BEGIN
    FOR catalog, condition IN VALUES
        ('pg_shseclabel', 'true'),
        ('pg_subscription', 'true'),
        ('pg_subscription_rel', 'true'),
        ('pg_shdepend', 'classid = ''pg_subscription''::regclass'),
        ('pg_description', 'classoid = ''pg_subscription''::regclass')
    LOOP
        EXECUTE format($move$WITH removed AS (DELETE FROM %1$I WHERE %2$s RETURNING *)
                             INSERT INTO spg99.upgrade_undo
                             SELECT format('INSERT INTO %1$I SELECT (%%L::%1$I).*', removed) FROM removed$move$,
                       catalog, condition);
    END LOOP;
END
$$;

-- pg_dump leaves out the members of the extension spg99, also those that the agent has added later.
DO $$
DECLARE
    added regprocedure;
BEGIN
    FOR added IN SELECT objid FROM pg_depend JOIN pg_extension e ON refclassid = e.tableoid AND refobjid = e.oid
                 WHERE extname = 'spg99' AND deptype = 'e' AND classid = 'pg_proc'::regclass AND objid >= 16384 LOOP
        EXECUTE format('ALTER EXTENSION spg99 DROP FUNCTION %s', added);
        INSERT INTO spg99.upgrade_undo VALUES (format('ALTER EXTENSION spg99 ADD FUNCTION %s', added));
    END LOOP;
END
$$;
