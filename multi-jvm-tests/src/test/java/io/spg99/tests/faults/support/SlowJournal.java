package io.spg99.tests.faults.support;

import io.spg99.harness.SystemConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Makes the journal take its time over one kind of event of one database, so that the state which that event ends lasts long
 * enough for somebody to die in it.
 */
public final class SlowJournal implements AutoCloseable {

    /** Less than a drain may take. */
    private static final String DELAY_SECONDS = "0.3";

    private final Path data;

    /** @param data of the platform */
    public SlowJournal(Path data) {
        this.data = data;
    }

    /** Until this is closed. */
    public void slowDown(String databaseId, String event) throws IOException, SQLException {
        // The role's name is that of the extension's schema too, which comes first in its path and takes nothing new.
        execute(
                "CREATE FUNCTION public.wait_a_moment() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep("
                        + DELAY_SECONDS + "); RETURN NEW; END'",
                "CREATE TRIGGER slow BEFORE INSERT ON event_journal FOR EACH ROW WHEN (NEW.persistence_id = 'Database|"
                        + databaseId + "' AND NEW.event_ser_manifest LIKE '%" + event
                        + "') EXECUTE FUNCTION wait_a_moment()");
    }

    /** The server is another one after the program was started again. */
    private void execute(String... statements) throws IOException, SQLException {
        try (Connection connection = SystemConnection.open(data);
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    @Override
    public void close() throws IOException, SQLException {
        execute("DROP FUNCTION IF EXISTS wait_a_moment CASCADE");
    }
}
