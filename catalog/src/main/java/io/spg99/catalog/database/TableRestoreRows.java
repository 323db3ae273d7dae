package io.spg99.catalog.database;

import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.view.LongOperation;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * Keeps the status of a table restore in its {@linkplain OperationRows record}. Times are those of the catalog's
 * server.
 */
public final class TableRestoreRows {

    static final String SILENT =
            "the node that ran the restore no longer reports: if the new table exists, it is complete";

    /** The progress of a restore that can no longer be cancelled. */
    static final String COMMITTING = "committing the new table";

    /** A late heartbeat must not replace the outcome, nor the note that the commit has begun. */
    private static final String WRITE = """
            INSERT INTO catalog.operation AS known (id, kind, state, tenant_id, tenant, database_id, database, target,
                progress, error, details, heard_at, ended_at)
            SELECT details ->> 'id', 'table_restore', outcome, t.id, t.name, d.id, d.name, details ->> 'table',
                   CASE outcome WHEN 'running' THEN 'copying from the temporary branch ' || (details ->> 'branch') END,
                   details ->> 'error', details, now(), CASE WHEN outcome <> 'running' THEN now() END
            FROM (SELECT ?::jsonb AS details, ?::text AS outcome) reported,
                 catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id
            WHERE d.id = ?
            ON CONFLICT (id) DO UPDATE SET state = excluded.state, error = excluded.error,
                progress = CASE excluded.state WHEN 'running' THEN known.progress END,
                details = excluded.details, heard_at = now(), ended_at = excluded.ended_at
            WHERE known.state = 'running'""";

    /** Earlier releases have written {@code table_restore}. No node could write while the catalog was down. */
    private static final String READ = """
            SELECT details, greatest(heard_at, pg_postmaster_start_time()) < now() - ? * interval '1 second', cancellation
            FROM (SELECT id, database_id, details, heard_at, CASE state WHEN 'cancelled' THEN error END AS cancellation
                  FROM catalog.operation WHERE kind = 'table_restore'
                  UNION ALL SELECT id, database_id, view, updated_at, NULL FROM catalog.table_restore) known
            WHERE id = ? AND database_id = ?""";

    private final CatalogSql sql;

    public TableRestoreRows(CatalogSql sql) {
        this.sql = sql;
    }

    public CompletionStage<Done> write(String databaseId, TableRestore restore) {
        LongOperation.State outcome = restore.state().equals(TableRestore.RUNNING)
                ? LongOperation.State.RUNNING
                : restore.result().isPresent() ? LongOperation.State.SUCCEEDED : LongOperation.State.FAILED;
        return sql.ofDatabase(databaseId).update(WRITE, ApiJson.write(restore), outcome.word(), databaseId);
    }

    /** Returns false if the restore was cancelled. Otherwise nobody can cancel it any more. */
    public CompletionStage<Boolean> beginCommit(String id) {
        String mark = "UPDATE catalog.operation SET progress = ? WHERE id = ? AND state = 'running'";
        return sql.transaction(connection -> Queries.update(connection, mark, COMMITTING, id) > 0);
    }

    /** @param silence a running restore counts as interrupted if it was not written for this long */
    public CompletionStage<Optional<TableRestore>> find(String databaseId, String id, Duration silence) {
        return sql.ofDatabase(databaseId).first(READ, TableRestoreRows::read, silence.toSeconds(), id, databaseId);
    }

    private static TableRestore read(ResultSet row) throws SQLException {
        TableRestore stored = ApiJson.read(row.getString(1), TableRestore.class);
        String cancellation = row.getString(3);
        if (cancellation != null) {
            return stored.ended(TableRestore.FAILED, cancellation);
        }
        return stored.state().equals(TableRestore.RUNNING) && row.getBoolean(2)
                ? stored.ended(TableRestore.INTERRUPTED, SILENT)
                : stored;
    }
}
