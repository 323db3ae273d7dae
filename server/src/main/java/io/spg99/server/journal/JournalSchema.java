package io.spg99.server.journal;

import io.spg99.catalog.sql.Queries;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.regex.Pattern;

/** Creates pekko-persistence-jdbc's tables from the script in its jar, and the trigger that allows deleting events. */
public final class JournalSchema {

    private static final String SCRIPT = "/schema/postgres/postgres-create-schema.sql";

    /** The key of the lock that lets only one node create the tables. Its value is arbitrary. */
    private static final long ADVISORY_LOCK = 0x5350473939L;

    /**
     * Matches the script's CREATE INDEX statements, which fail when repeated. CONCURRENTLY is useless on empty tables.
     */
    private static final Pattern INDEX = Pattern.compile("^CREATE (UNIQUE )?INDEX (?:CONCURRENTLY )?(?!IF )");

    /**
     * The journal's key stops an actor whose successor has written an event. That event may be deleted by now, so the
     * trigger refuses every number up to the highest. It also reduces a purged database to its last event.
     */
    private static final String TRIGGER = """
            DO $do$
            BEGIN
                IF to_regproc('public.before_event') IS NOT NULL THEN
                    RETURN;
                END IF;
                CREATE FUNCTION public.before_event() RETURNS trigger LANGUAGE plpgsql SET enable_seqscan = off AS $$
                BEGIN
                    IF EXISTS (SELECT FROM public.event_journal
                               WHERE persistence_id = NEW.persistence_id AND sequence_number >= NEW.sequence_number) THEN
                        RAISE unique_violation USING MESSAGE = 'the sequence number of the event is taken';
                    END IF;
                    IF NEW.event_ser_manifest = '%s' THEN
                        DELETE FROM public.event_journal WHERE persistence_id = NEW.persistence_id;
                        DELETE FROM public.snapshot WHERE persistence_id = NEW.persistence_id;
                    END IF;
                    RETURN NEW;
                END $$;
                CREATE TRIGGER before_event BEFORE INSERT ON public.event_journal
                    FOR EACH ROW EXECUTE FUNCTION public.before_event();
            END $do$""".formatted(DatabaseEvent.DatabaseDeleted.class.getName());

    private JournalSchema() {}

    /** Creates the tables and the trigger, unless they exist. */
    public static void create(Connection connection) throws SQLException, IOException {
        create(connection, true);
    }

    /** Leaves the trigger out, for a copy of another journal, whose events come in any order. */
    public static void createTables(Connection connection) throws SQLException, IOException {
        create(connection, false);
    }

    private static void create(Connection connection, boolean withTrigger) throws SQLException, IOException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("SELECT pg_advisory_lock(" + ADVISORY_LOCK + ")");
            try {
                if (!exists(connection)) {
                    for (String sql : statements()) {
                        statement.execute(sql);
                    }
                }
                if (withTrigger) {
                    statement.execute(TRIGGER);
                }
            } finally {
                statement.execute("SELECT pg_advisory_unlock(" + ADVISORY_LOCK + ")");
            }
        }
    }

    /**
     * Checks for the script's last relation, which shows that all exist. A run that a crash interrupted can be
     * repeated.
     */
    private static boolean exists(Connection connection) throws SQLException {
        return Queries.one(
                connection, "SELECT to_regclass('public.state_global_offset_idx') IS NOT NULL", Queries.FLAG);
    }

    private static List<String> statements() throws IOException {
        try (InputStream script = JournalSchema.class.getResourceAsStream(SCRIPT)) {
            if (script == null) {
                throw new IOException("pekko-persistence-jdbc has no schema script: resource=" + SCRIPT);
            }
            return Pattern.compile(";")
                    .splitAsStream(new String(script.readAllBytes(), StandardCharsets.UTF_8))
                    .map(String::strip)
                    .filter(sql -> !sql.isEmpty())
                    .map(sql -> INDEX.matcher(sql)
                            .replaceFirst(
                                    m -> "CREATE " + (m.group(1) == null ? "" : m.group(1)) + "INDEX IF NOT EXISTS "))
                    .toList();
        }
    }
}
