package io.spg99.lifecycle.catalog;

import io.spg99.lifecycle.model.Json;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** The status of table restores, so that every control node can tell it. Times are those of the catalog's server. */
public final class TableRestoreRows {

    /** A late heartbeat must not replace the outcome. */
    private static final String WRITE = """
            INSERT INTO catalog.table_restore AS known SELECT ?, id, ?::jsonb, now() FROM catalog.database WHERE id = ?
            ON CONFLICT (id) DO UPDATE SET view = excluded.view, updated_at = now()
            WHERE known.view ->> 'state' = 'running';
            DELETE FROM catalog.table_restore WHERE updated_at < now() - interval '1 day'""";

    /** No node could write while the catalog was down. */
    private static final String READ = """
            SELECT view, greatest(updated_at, pg_postmaster_start_time()) < now() - ? * interval '1 second'
            FROM catalog.table_restore WHERE id = ? AND database_id = ?""";

    private final Sql sql;

    TableRestoreRows(Sql sql) {
        this.sql = sql;
    }

    public CompletionStage<Done> write(String databaseId, TableRestore restore) {
        return sql.transaction(connection -> {
            try (PreparedStatement write = connection.prepareStatement(WRITE)) {
                write.setString(1, restore.id());
                write.setString(2, Json.MAPPER.valueToTree(restore).toString());
                write.setString(3, databaseId);
                write.execute();
                return Done.getInstance();
            }
        });
    }

    /** @param silence a running restore counts as interrupted if it was not written for this long */
    public CompletionStage<Optional<TableRestore>> find(String databaseId, String id, Duration silence) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(READ)) {
                select.setLong(1, silence.toSeconds());
                select.setString(2, id);
                select.setString(3, databaseId);
                try (ResultSet rows = select.executeQuery()) {
                    return rows.next() ? Optional.of(read(rows)) : Optional.<TableRestore>empty();
                }
            }
        });
    }

    private static TableRestore read(ResultSet row) throws SQLException {
        TableRestore stored = DatabaseRows.read(row.getString(1), TableRestore.class);
        return stored.state().equals(TableRestore.RUNNING) && row.getBoolean(2)
                ? stored.ended(
                        TableRestore.INTERRUPTED,
                        "the node that ran the restore no longer reports: if the new table exists, it is complete")
                : stored;
    }
}
