package io.spg99.nodes.pageserver.prepare;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;

/** Empties a schema-only branch. The tables of extensions belong to the superuser, and keep their rows. */
final class RowRemoval {

    private static final String OF_TENANT =
            "relpersistence <> 't' AND relowner NOT IN (SELECT oid FROM pg_authid WHERE rolsuper)";

    /** A partitioned table must be named for its foreign keys. It has none if a partition is on another server. */
    private static final String TABLES = """
            FROM pg_class c WHERE %s AND (relkind = 'r' OR relkind = 'p' AND NOT EXISTS (
                SELECT FROM pg_partition_tree(c.oid) JOIN pg_foreign_table ON ftrelid = relid))""".formatted(OF_TENANT);

    /** A trigger on TRUNCATE (bit 32) could refuse it, or copy the rows. This returns the SQL that enables them again. */
    private static final String DISABLE_TRIGGERS = """
            UPDATE pg_trigger t SET tgenabled = 'D' FROM pg_trigger was WHERE was.oid = t.oid AND t.tgtype & 32 <> 0
            RETURNING format('UPDATE pg_trigger SET tgenabled = %L WHERE oid = %s', was.tgenabled, t.oid)""";

    private static final String RESTART_SEQUENCES =
            "SELECT count(setval(seqrelid, seqstart, false)) FROM pg_sequence JOIN pg_class ON oid = seqrelid WHERE "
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
        List<String> tables = database.column("SELECT oid::regclass " + TABLES);
        if (!tables.isEmpty()) {
            List<String> targets =
                    database.column("SELECT CASE relkind WHEN 'r' THEN 'ONLY ' ELSE '' END || oid::regclass " + TABLES);
            List<String> enableTriggers = database.column(DISABLE_TRIGGERS);
            database.maintain(session -> {
                database.execute(
                        "GRANT TRUNCATE ON " + String.join(", ", tables) + " TO " + PrivateDatabase.MAINTAINER);
                // TimescaleDB would refuse ONLY. Without it, a hypertable and its chunks are ordinary tables.
                session.execute("SET timescaledb.disable_load = on", "emptying the tables has failed");
                session.execute("TRUNCATE " + String.join(", ", targets), "emptying the tables has failed");
            });
            database.execute(String.join(";", enableTriggers));
        }
        database.execute(RESTART_SEQUENCES);
        database.execute(UNLINK_LARGE_OBJECTS);
    }
}
