package io.spg99.pageserver.prepare;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;

/** Empties a schema-only branch. The tables of extensions keep their rows. All but pg_cron's belong to the superuser. */
final class RowRemoval {

    private static final String OF_CRON = """
            c.oid IN (
                SELECT objid FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
                WHERE classid = 'pg_class'::regclass AND deptype = 'e' AND extname = 'pg_cron')""";

    /** The jobs stay. Their runs do not, because the message of a failed run can quote rows. */
    private static final String JOBS = "(c.relname <> 'job_run_details' AND " + OF_CRON + ")";

    private static final String OF_TENANT =
            "relpersistence <> 't' AND relowner NOT IN (SELECT oid FROM pg_authid WHERE rolsuper) AND NOT " + JOBS;

    /** A partitioned table must be named for its foreign keys. It has none if a partition is on another server. */
    private static final String TABLES = """
            FROM pg_class c WHERE %s AND (relkind = 'r' OR relkind = 'p' AND NOT EXISTS (
                SELECT FROM pg_partition_tree(c.oid) JOIN pg_foreign_table ON ftrelid = relid))""".formatted(OF_TENANT);

    private static final String RUNS = "FROM pg_class c WHERE relname = 'job_run_details' AND " + OF_CRON;

    private static final String IS_REFERENCED = "c.oid IN (SELECT confrelid FROM pg_constraint)";

    /**
     * The table's constraints are the tenant's code, so this function has the rights of the table's owner. A rule could
     * keep the texts, so the function checks the result.
     */
    private static final String DEFINE_CLEARING = """
            SELECT format($sql$
                CREATE FUNCTION pg_catalog.spg99_clear_runs() RETURNS void LANGUAGE plpgsql SECURITY DEFINER
                    SET row_security = off SET search_path = pg_catalog, pg_temp AS %L;
                ALTER FUNCTION pg_catalog.spg99_clear_runs OWNER TO %s$sql$,
                format($body$BEGIN
                    UPDATE ONLY %1$s SET command = NULL, return_message = NULL;
                    IF EXISTS (SELECT FROM ONLY %1$s WHERE num_nonnulls(command, return_message) > 0) THEN
                        RAISE object_not_in_prerequisite_state;
                    END IF;
                END$body$, oid::regclass), relowner::regrole)
            """ + RUNS + " AND " + IS_REFERENCED;

    private static final int ON_UPDATE = 16;
    private static final int ON_TRUNCATE = 32;

    /** A trigger could refuse the statement, or copy the rows. This returns the SQL that enables the triggers again. */
    private static final String DISABLE_TRIGGERS = """
            UPDATE pg_trigger t SET tgenabled = 'D' FROM pg_trigger was
            WHERE was.oid = t.oid AND t.tgtype & %d <> 0 AND t.tgrelid IN (SELECT c.oid %s)
            RETURNING format('UPDATE pg_trigger SET tgenabled = %%L WHERE oid = %%s', was.tgenabled, t.oid)""";

    private static final String RESTART_SEQUENCES =
            "SELECT count(setval(seqrelid, seqstart, false)) FROM pg_sequence JOIN pg_class c ON oid = seqrelid WHERE "
                    + OF_TENANT;

    /** Each large object takes a lock until the commit. */
    private static final String UNLINK_LARGE_OBJECTS = """
            DO $$ DECLARE object oid; BEGIN
              FOR object IN SELECT oid FROM pg_largeobject_metadata LOOP
                PERFORM lo_unlink(object);
                COMMIT;
              END LOOP;
            END $$""";

    private RowRemoval() {}

    static void run(PrivateDatabase database) throws IOException, SQLException {
        truncate(database, TABLES);
        database.execute(RESTART_SEQUENCES);
        database.execute(UNLINK_LARGE_OBJECTS);
    }

    /**
     * The message of a failed run can quote rows that a script has masked. If a foreign key needs the runs, they lose only
     * their texts, and {@link OldValueCleanup} then rewrites the table.
     */
    static void removeRunsOfJobs(PrivateDatabase database) throws IOException, SQLException {
        truncate(database, RUNS + " AND NOT " + IS_REFERENCED);
        for (String define : database.column(DEFINE_CLEARING)) {
            List<String> enableTriggers = database.column(DISABLE_TRIGGERS.formatted(ON_UPDATE, RUNS));
            database.execute(define);
            database.maintain(session -> session.execute(
                    "SELECT spg99_clear_runs()", "clearing the messages in cron.job_run_details has failed"));
            database.execute("DROP FUNCTION pg_catalog.spg99_clear_runs();" + String.join(";", enableTriggers));
        }
    }

    /** @param from a FROM clause that selects rows of {@code pg_class} */
    private static void truncate(PrivateDatabase database, String from) throws IOException, SQLException {
        List<String> tables = database.column("SELECT oid::regclass " + from);
        if (!tables.isEmpty()) {
            List<String> targets =
                    database.column("SELECT CASE relkind WHEN 'r' THEN 'ONLY ' ELSE '' END || oid::regclass " + from);
            List<String> enableTriggers = database.column(DISABLE_TRIGGERS.formatted(ON_TRUNCATE, "FROM pg_class c"));
            database.maintain(session -> {
                database.execute(
                        "GRANT TRUNCATE ON " + String.join(", ", tables) + " TO " + PrivateDatabase.MAINTAINER);
                // TimescaleDB would refuse ONLY. Without it, a hypertable and its chunks are ordinary tables.
                session.execute("SET timescaledb.disable_load = on", "emptying the tables has failed");
                session.execute("TRUNCATE " + String.join(", ", targets), "emptying the tables has failed");
            });
            database.execute(String.join(";", enableTriggers));
        }
    }
}
