-- Makes the data directory look like one that initdb has made. The table has the statements that undo this.
CREATE TABLE public.upgrade_undo (statement text);

-- A tenant's defaults, such as a role or a timeout, would also apply to the sessions of pg_upgrade.
WITH removed AS (DELETE FROM pg_db_role_setting RETURNING *)
INSERT INTO public.upgrade_undo
SELECT format('INSERT INTO pg_db_role_setting VALUES (%s, %s, %L)', setdatabase, setrole, setconfig) FROM removed;

-- The tenant's database may be named postgres or template1, so it gets its name back last.
INSERT INTO public.upgrade_undo
SELECT $$DELETE FROM pg_shdescription WHERE classoid = 'pg_database'::regclass AND objoid IN (4, 5);
         DELETE FROM pg_database WHERE oid IN (4, 5);$$
    || string_agg(format('UPDATE pg_database SET datname = %L, datistemplate = %L WHERE oid = %s',
                         datname, datistemplate, oid), ';' ORDER BY oid DESC)
FROM pg_database;

UPDATE pg_database SET datname = 'spg99_user', datistemplate = false WHERE datname <> current_database();
UPDATE pg_database SET datname = 'template1', datistemplate = true WHERE datname = current_database();

-- pg_upgrade reads only the locale of template0, so that needs no files.
INSERT INTO pg_database
SELECT template.*
FROM pg_database d, json_populate_record(d, '{"oid": 4, "datname": "template0", "datallowconn": false}') AS template
WHERE d.datname = 'template1';
