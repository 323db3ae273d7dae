package io.spg99.pageserver.prepare;

import io.spg99.pgwire.SqlText;
import io.spg99.storage.agent.ForeignPasswords;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.history.SealRefusedException;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The SQL of a preparation. Each step ends with an {@link OldValueCleanup}, so the next one sees nothing that it has
 * removed.
 */
record PreparationSteps(PrivateDatabase database, String owner) {

    /** A policy would make the script skip rows silently. With this setting, the statement fails instead. */
    private static final String ALL_ROWS = "-c row_security=off";

    /**
     * PostgreSQL refuses UPDATE and DELETE on a published table without a replica identity. No consumer reads the WAL of
     * a script, so publications publish nothing while it runs. This returns the SQL that resumes them, which skips one
     * whose actions the script has set.
     */
    private static final String PAUSE_PUBLICATIONS = """
            UPDATE pg_publication p SET (pubinsert, pubupdate, pubdelete, pubtruncate) = (false, false, false, false)
            FROM pg_publication was WHERE was.oid = p.oid
            RETURNING format('UPDATE pg_publication SET (pubinsert, pubupdate, pubdelete, pubtruncate) = (%L, %L, %L, %L)
                              WHERE oid = %s AND NOT (pubinsert OR pubupdate OR pubdelete OR pubtruncate)',
                             was.pubinsert, was.pubupdate, was.pubdelete, was.pubtruncate, p.oid)""";

    void run(Preparation steps) throws IOException, SQLException {
        // Errors and notices can quote rows, and the server's log goes to the node's.
        database.execute("ALTER ROLE ALL SET log_min_messages = panic");
        // Also with outgoing connections, a foreign table must not read unmasked rows from a production server.
        database.execute(ForeignPasswords.REMOVE);
        if (steps.demanded().isPresent()) {
            runScript("the required prepare script", steps.demanded().get());
        }
        if (steps.schemaOnly()) {
            RowRemoval.run(database);
            OldValueCleanup.run(database, false);
        }
        if (steps.script().isPresent()) {
            runScript("the prepare script", steps.script().get());
        }
        database.execute("ALTER ROLE ALL RESET log_min_messages");
    }

    /** Sends each statement by itself, as psql does, so that VACUUM and procedures that commit work too. */
    private void runScript(String name, String script) throws IOException, SQLException {
        List<String> resumePublications = database.column(PAUSE_PUBLICATIONS);
        PausedTriggers triggers = PausedTriggers.pause(database);
        database.runAs(owner, ALL_ROWS, session -> {
            for (SqlText.Part statement : SqlText.split(script, Integer.MAX_VALUE)) {
                Optional<StatementError> error = session.attempt(statement.sql());
                if (error.isPresent()) {
                    long line = 1
                            + script.codePoints()
                                    .limit(statement.offset())
                                    .filter(c -> c == '\n')
                                    .count();
                    throw error.get().refusal(name + " has failed in the statement at line " + line, statement.sql());
                }
            }
            if (session.isInTransaction()) {
                throw new SealRefusedException(name + " ends inside a transaction: add COMMIT");
            }
        });
        if (!database.column("SELECT 1 FROM pg_prepared_xacts LIMIT 1").isEmpty()) {
            throw new SealRefusedException(name + " leaves a prepared transaction: add COMMIT PREPARED");
        }
        for (String resume : resumePublications) {
            database.execute(resume);
        }
        triggers.resume();
        OldValueCleanup.run(database, true);
    }
}
