-- The script of MaskedBranchIT; it masks what planted.sql has planted.
DO $$ BEGIN
  ASSERT session_user = (SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = current_database());
  RAISE WARNING 'for the log: %', (SELECT min(email) FROM person);
END $$;
SELECT * FROM person;

BEGIN;
UPDATE person SET email = 'user' || id || '@example.com', city = 'Zürich; 🏔', note = NULL, token = NULL;
ALTER TABLE passport DROP scan;
COMMIT;

SELECT cron.alter_job(1, command := 'SELECT 1');
TRUNCATE visit;
VACUUM visit;
SELECT lo_put(4711, 0, 'nothing');
CREATE ROLE tester LOGIN PASSWORD 'set-by-the-script'
