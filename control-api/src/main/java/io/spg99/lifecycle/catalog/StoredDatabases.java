package io.spg99.lifecycle.catalog;

import io.spg99.lifecycle.database.StoredDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.serialization.Serialization;
import scala.util.Try;

/** Reads from the journal what storage a database has. It starts no actor. */
public final class StoredDatabases {

    private static final String ENTRIES = """
            WITH newest AS (
              SELECT sequence_number, snapshot_ser_id, snapshot_ser_manifest, snapshot_payload FROM public.snapshot
              WHERE persistence_id = ? ORDER BY sequence_number DESC LIMIT 1)
            SELECT * FROM newest
            UNION ALL
            SELECT sequence_number, event_ser_id, event_ser_manifest, event_payload FROM public.event_journal
            WHERE persistence_id = ? AND NOT deleted
              AND sequence_number > coalesce((SELECT sequence_number FROM newest), 0)
            ORDER BY 1""";

    private final Sql sql;
    private final Serialization serialization;

    StoredDatabases(Sql sql, Serialization serialization) {
        this.sql = sql;
        this.serialization = serialization;
    }

    /** The stage fails with an {@link IllegalStateException} if the events cannot be read. */
    public CompletionStage<StoredDatabase> of(String databaseId) {
        return sql.transaction(connection -> read(connection, serialization, databaseId));
    }

    /**
     * Blocks.
     *
     * @throws IllegalStateException if the events cannot be read, as when a newer program has written them
     */
    public static StoredDatabase read(Connection connection, Serialization serialization, String databaseId)
            throws SQLException {
        List<Object> entries = new ArrayList<>();
        try (PreparedStatement journal = connection.prepareStatement(ENTRIES)) {
            journal.setString(1, StoredDatabase.persistenceId(databaseId));
            journal.setString(2, StoredDatabase.persistenceId(databaseId));
            try (ResultSet rows = journal.executeQuery()) {
                while (rows.next()) {
                    Try<Object> entry = serialization.deserialize(rows.getBytes(4), rows.getInt(2), rows.getString(3));
                    if (entry.isFailure()) {
                        throw new IllegalStateException(
                                "the events of a database cannot be read",
                                entry.failed().get());
                    }
                    entries.add(entry.get());
                }
            }
        }
        return StoredDatabase.replay(entries);
    }
}
