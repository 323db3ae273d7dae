package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.update;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.catalog.usage.RehearsalNames;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.Upgraded;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.lifecycle.view.OperationReport;
import io.spg99.postgres.wal.SafekeeperGroup;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** The records of long operations. An outcome stays for {@link #KEPT_DAYS} days. */
public final class OperationRows {

    public static final int KEPT_DAYS = 30;

    /** @param tenantId empty for an operation of the platform */
    public record Row(LongOperation operation, Optional<String> tenantId, Optional<String> branchKey) {

        /** A branch key sees what the actors of its own branches have done. */
        public boolean isVisibleTo(ApiKey key) {
            return key.parent().isPresent()
                    ? branchKey.equals(Optional.of(key.parent().get().id() + "/" + key.name()))
                    : key.tenantId().isEmpty() || key.tenantId().equals(tenantId);
        }
    }

    /** @param database the names of a tenant and of one of its databases */
    public record Filter(
            Optional<String> tenantId, Optional<List<String>> database, Optional<State> state, Optional<Kind> kind) {}

    /**
     * Nobody can resume a table restore or an import, so it counts as failed once its runner is silent. If the runner
     * was only cut off, its next report corrects that. No runner could report while the catalog was down.
     */
    private static final String SHOWN = """
            (SELECT o.id, kind, branch_key, tenant_id, tenant, database_id, database, target, losses, started_at, details,
                    CASE WHEN silent THEN 'failed' ELSE state END AS state,
                    CASE WHEN NOT silent THEN progress END AS progress,
                    CASE WHEN silent THEN heard_at ELSE ended_at END AS ended_at,
                    CASE WHEN NOT silent THEN error WHEN kind = 'import' THEN 'the client that ran the import no longer reports'
                         ELSE '%s' END AS error
             FROM catalog.operation o, LATERAL (SELECT state = 'running' AND kind IN ('table_restore', 'import') AND heard_at IS NOT NULL
                 AND greatest(heard_at, pg_postmaster_start_time()) < now() - interval '1 minute' AS silent) s) shown
            """.formatted(TableRestoreRows.SILENT);

    /** A late report neither restarts an operation nor begins one for a database that is gone. */
    private static final String PROJECT = """
            INSERT INTO catalog.operation AS known (id, kind, state, tenant_id, tenant, database_id, database, target,
                progress, error, losses, started_at, ended_at, sequence, branch_key, details)
            SELECT id, kind, state, coalesce((SELECT d.tenant_id FROM catalog.database d WHERE d.id = database_id),
                                             (SELECT t.id FROM catalog.tenant t WHERE t.name = tenant)),
                   tenant, database_id, database,
                   target, progress, error, losses, started_at, ended_at, ?,
                   (SELECT parent_id || '/' || key_name FROM catalog.key_branch b WHERE b.database_id = reported.database_id), details
            FROM jsonb_populate_recordset(NULL::catalog.operation, ?::jsonb) reported
            WHERE state <> 'running' OR EXISTS (SELECT FROM catalog.database d WHERE d.id = database_id)
            ON CONFLICT (id) DO UPDATE SET state = excluded.state, progress = excluded.progress, error = excluded.error,
                ended_at = excluded.ended_at, sequence = excluded.sequence, details = coalesce(excluded.details, known.details),
                losses = CASE WHEN excluded.losses = '[]' AND excluded.state IN ('running', 'succeeded') THEN known.losses ELSE excluded.losses END
            WHERE known.sequence <= excluded.sequence AND (known.state = 'running' OR excluded.state <> 'running')""";

    private static final String END_ORPHANS = """
            UPDATE catalog.operation SET progress = NULL, ended_at = now(), details = coalesce(upgrades -> id, details),
                state = CASE WHEN id = ANY (succeeded) THEN 'succeeded' WHEN id = ANY (cancelled) THEN 'cancelled' ELSE 'failed' END,
                losses = CASE WHEN id = ANY (succeeded) THEN losses ELSE '[]' END,
                error = CASE WHEN id <> ALL (succeeded) THEN coalesce(errors ->> id, 'the node that ran the operation was lost') END
            FROM (SELECT ?::text[] AS succeeded, ?::jsonb AS errors, ?::jsonb AS upgrades, ?::text[] AS cancelled) journal
            WHERE database_id = ? AND state = 'running' AND sequence <= ? AND id <> ALL (?::text[])""";

    private static final String FORGET = """
            DELETE FROM catalog.operation WHERE id IN (
                SELECT id FROM catalog.operation
                WHERE started_at < ? AND coalesce(ended_at, heard_at) < ?
                ORDER BY started_at LIMIT 100 FOR UPDATE SKIP LOCKED)""";

    /** Only earlier releases have written this table. */
    private static final String FORGET_TABLE_RESTORES = """
            DELETE FROM catalog.table_restore WHERE id IN (
                SELECT id FROM catalog.table_restore WHERE updated_at < ?
                LIMIT 100 FOR UPDATE SKIP LOCKED)""";

    private static final String CANCEL =
            "UPDATE catalog.operation SET state = 'cancelled', progress = NULL, losses = '[]', ended_at = now(),"
                    + " error = 'the database was deleted' WHERE database_id = ? AND state = 'running'";

    private final CatalogSql sql;

    public OperationRows(CatalogSql sql) {
        this.sql = sql;
    }

    /** Stores the report of a Database actor, in the transaction that stores its view. */
    static void project(Connection connection, String databaseId, long sequence, OperationReport report)
            throws SQLException {
        if (!report.changed().isEmpty()) {
            update(
                    connection,
                    PROJECT,
                    sequence,
                    ApiJson.write(report.changed().stream()
                            .map(OperationRows::columns)
                            .toList()));
        }
        if (report.changed().stream().anyMatch(operation -> operation.state() != State.RUNNING)) {
            forgetOld(connection);
        }
        if (report.afterStart().isPresent()) {
            OperationReport.Ended ended = report.afterStart().get();
            update(
                    connection,
                    END_ORPHANS,
                    ended.succeeded(),
                    ApiJson.write(ended.errors()),
                    ApiJson.write(ended.upgrades()),
                    ended.cancelled(),
                    databaseId,
                    sequence,
                    report.changed().stream().map(LongOperation::id).toList());
        }
    }

    private static ObjectNode columns(LongOperation operation) {
        return ApiJson.MAPPER.<ObjectNode>valueToTree(operation).putPOJO("details", operation.upgrade());
    }

    static void forgetOld(Connection connection) throws SQLException {
        Instant oldest = ClockRow.at(connection, ClusterClock.now()).ago(Duration.ofDays(KEPT_DAYS));
        update(connection, FORGET, oldest, oldest);
        update(connection, FORGET_TABLE_RESTORES, oldest);
    }

    /** Cancels what still runs when a database's row is removed. */
    static void cancelAll(Connection connection, String databaseId) throws SQLException {
        update(connection, CANCEL, databaseId);
    }

    /** Cancels those operations of a hidden database that its actor does not run itself. */
    static void cancelThoseOfOthers(Connection connection, String databaseId) throws SQLException {
        update(connection, CANCEL + " AND sequence IS NULL", databaseId);
    }

    /** Returns the ID of the running operation of this kind on a node or a group, and begins one if there is none. */
    public CompletionStage<String> begin(Kind kind, String target) {
        String select =
                "SELECT id FROM catalog.operation WHERE state = 'running' AND database_id IS NULL AND kind = ? AND target = ?";
        String insert = "INSERT INTO catalog.operation (kind, target) VALUES (?, ?) RETURNING id";
        return sql.transaction(connection -> {
            update(connection, "SELECT pg_advisory_xact_lock(hashtext(?))", "operation " + target);
            forgetOld(connection);
            Optional<String> running = first(connection, select, TEXT, kind.word(), target);
            return running.isPresent() ? running.get() : one(connection, insert, TEXT, kind.word(), target);
        });
    }

    /** Returns the running operations that belong to no database. */
    public CompletionStage<List<LongOperation>> runningOnPlatform() {
        String select = "SELECT * FROM catalog.operation WHERE state = 'running' AND database_id IS NULL";
        return sql.query(select, row -> row(row).operation());
    }

    /**
     * Returns the oldest running operations whose only sign of life is their progress. The others send reports, or
     * are drains of nodes, whose obstacles health reports.
     */
    public CompletionStage<List<LongOperation>> runningWithoutReports(int limit) {
        String select = "SELECT * FROM catalog.operation WHERE state = 'running' AND kind NOT IN"
                + " ('import', 'table_restore', 'verify', 'repair', 'node_drain') ORDER BY started_at LIMIT ?";
        return sql.query(select, row -> row(row).operation(), limit);
    }

    /** Stores the progress or the outcome of an operation, unless it has an outcome already. */
    public CompletionStage<Done> advance(LongOperation operation) {
        return sql.update(
                "UPDATE catalog.operation SET state = ?, progress = ?, error = ?, ended_at = ?::timestamptz WHERE id = ? AND state = 'running'",
                operation.state().word(),
                operation.progress(),
                operation.error(),
                operation.endedAt(),
                operation.id());
    }

    /**
     * Cancels an operation whose runner watches its record. It does nothing if that has ended, or if it is a table
     * restore that has begun to commit.
     */
    public CompletionStage<Done> cancel(String id, String reason) {
        String cancel = "UPDATE catalog.operation SET state = 'cancelled', progress = NULL, error = ?, ended_at = now()"
                + " WHERE id = ? AND state = 'running' AND progress IS DISTINCT FROM ?";
        return sql.update(cancel, reason, id, TableRestoreRows.COMMITTING);
    }

    /** Ends the drain or the recovery of a group that has no database left. */
    public CompletionStage<Done> groupIsEmpty(SafekeeperGroup group) {
        String end = "UPDATE catalog.operation SET state = 'succeeded', progress = NULL, ended_at = now()"
                + " WHERE state = 'running' AND database_id IS NULL AND kind IN ('group_drain', 'group_recovery') AND target = ?"
                + " AND NOT EXISTS (SELECT FROM catalog.database d WHERE " + GroupRows.GROUP + " = ?)";
        return sql.update(end, group.toString(), group.number());
    }

    public CompletionStage<Optional<Row>> find(String id) {
        return sql.first("SELECT * FROM " + SHOWN + "WHERE id = ?", OperationRows::row, id);
    }

    /**
     * Lists the newest first. A name means the database that has it now, and those that had it earlier. Without a name,
     * it leaves out the successes on the branches of rehearsals, of which one command makes hundreds.
     */
    public CompletionStage<RowPage<LongOperation>> list(Filter filter, int limit, long offset) {
        SqlConditions wanted = new SqlConditions()
                .andIfPresent("tenant_id = ?", filter.tenantId())
                .andIfPresent("state = ?", filter.state().map(State::word))
                .andIfPresent("kind = ?", filter.kind().map(Kind::word));
        String named = """
                ((tenant = ? AND database = ?) OR database_id = (
                    SELECT d.id FROM catalog.database d JOIN catalog.tenant t ON t.id = d.tenant_id WHERE t.name = ? AND d.name = ?))""";
        filter.database().ifPresent(names -> wanted.and(named, names.get(0), names.get(1), names.get(0), names.get(1)));
        if (filter.database().isEmpty()) {
            wanted.and("(state <> 'succeeded' OR coalesce(database, '') !~ ?)", RehearsalNames.PATTERN);
        }
        String from = " FROM " + SHOWN + wanted.where();
        String select = "SELECT *" + from + " ORDER BY started_at DESC, id";
        return sql.ofTenant(filter.tenantId().orElse(""))
                .page(select, "SELECT count(*)" + from, row -> row(row).operation(), limit, offset, wanted.values());
    }

    private static Row row(ResultSet row) throws SQLException {
        Kind kind = Kind.valueOf(row.getString("kind").toUpperCase(Locale.ROOT));
        return new Row(
                new LongOperation(
                        row.getString("id"),
                        kind,
                        State.valueOf(row.getString("state").toUpperCase(Locale.ROOT)),
                        text(row, "tenant"),
                        text(row, "database"),
                        text(row, "database_id"),
                        text(row, "target"),
                        text(row, "progress"),
                        text(row, "error"),
                        List.of(ApiJson.read(row.getString("losses"), Loss[].class)),
                        row.getTimestamp("started_at").toInstant(),
                        Optional.ofNullable(row.getTimestamp("ended_at")).map(Timestamp::toInstant),
                        text(row, "details")
                                .filter(details -> kind == Kind.UPGRADE)
                                .map(details -> ApiJson.read(details, Upgraded.class))),
                text(row, "tenant_id"),
                text(row, "branch_key"));
    }

    private static Optional<String> text(ResultSet row, String column) throws SQLException {
        return Optional.ofNullable(row.getString(column));
    }
}
