package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.map;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.tenant.LoginCache;
import io.spg99.lifecycle.database.Lifecycle;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;

/** Stores the marks of unfinished imports. They are not part of a Database actor's state. */
public final class ImportRows {

    /** This condition holds if the row {@code d} of {@code catalog.database} has a mark. */
    static final String IS_MARKED = "d.id IN (SELECT database_id FROM catalog.unfinished_import)";

    /** The state of the row {@code d} as the API shows it. */
    static final String SHOWN_STATE =
            "CASE WHEN d.state <> 'deleting' AND " + IS_MARKED + " THEN 'creating' ELSE d.state END";

    /** Narrows {@code d} to the few rows whose shown state can be another than {@code stopped}. */
    static final String MAY_NOT_BE_STOPPED = """
            d.id = ANY (ARRAY(SELECT id FROM catalog.listed_database WHERE state <> 'stopped'
                              UNION ALL SELECT database_id FROM catalog.unfinished_import))""";

    /** A running import reports every few seconds. */
    private static final Duration SILENCE = Duration.ofSeconds(30);

    /** A database whose subscription a command of {@code spg99} has created. */
    private static final String FOLLOWERS = """
            SELECT d.*, (SELECT error FROM catalog.unfinished_import WHERE database_id = d.id) FROM (%s) d
            WHERE d.state <> 'deleting' AND d.id IN (
                SELECT database_id FROM catalog.unfinished_import WHERE status = 'following' AND source LIKE '%%%s')
            ORDER BY d.id""".formatted(DatabaseRow.SELECT, UnfinishedImport.FOLLOW_SUFFIX);

    /** @param error why no change arrives */
    public record Follower(DatabaseRow database, Optional<String> error) {}

    private final AtomicBoolean hasNewFollower = new AtomicBoolean();
    private final CatalogSql sql;
    private final Clock clock;
    private final LoginCache logins;

    public ImportRows(CatalogSql sql, Clock clock, LoginCache logins) {
        this.sql = sql;
        this.clock = clock;
        this.logins = logins;
    }

    /** Returns a condition that {@code d} is shown with this state. Its one parameter is the state's word. */
    static String hasState(Lifecycle state) {
        return SHOWN_STATE + " = ?" + (state == Lifecycle.STOPPED ? "" : " AND " + MAY_NOT_BE_STOPPED);
    }

    static void begin(Connection connection, String databaseId, String source, Instant now) throws SQLException {
        update(connection, """
                INSERT INTO catalog.unfinished_import (database_id, source, status, started_at, updated_at)
                VALUES (?, ?, ?, ?, ?)""", databaseId, source, UnfinishedImport.RUNNING, now, now);
    }

    public CompletionStage<Optional<UnfinishedImport>> of(String databaseId) {
        return of(List.of(databaseId)).thenApply(found -> Optional.ofNullable(found.get(databaseId)));
    }

    /** The result lacks the databases that have no mark. */
    public CompletionStage<Map<String, UnfinishedImport>> of(List<String> databaseIds) {
        return sql.ofDatabases(databaseIds).read(connection -> read(connection, databaseIds, ""));
    }

    private Map<String, UnfinishedImport> read(Connection connection, List<String> databaseIds, String lock)
            throws SQLException {
        String select = "SELECT database_id, status, source, started_at, updated_at, error"
                + " FROM catalog.unfinished_import WHERE database_id = ANY (?)";
        return map(connection, select + lock, this::mark, databaseIds);
    }

    private UnfinishedImport mark(ResultSet row) throws SQLException {
        String status = row.getString(2);
        Instant updated = row.getTimestamp(5).toInstant();
        boolean silent =
                status.equals(UnfinishedImport.RUNNING) && updated.plus(SILENCE).isBefore(clock.instant());
        return new UnfinishedImport(
                silent ? UnfinishedImport.INTERRUPTED : status,
                row.getString(3),
                row.getTimestamp(4).toInstant(),
                updated,
                Optional.ofNullable(row.getString(6)));
    }

    /** Fails with {@link CatalogConflict} if the database has no mark, or if a failed import is to go on. */
    public CompletionStage<Done> report(String databaseId, String status, Optional<String> error) {
        String report =
                "UPDATE catalog.unfinished_import SET status = ?, error = ?, updated_at = ? WHERE database_id = ?";
        return sql.ofDatabase(databaseId)
                .change(connection -> {
                    if (!status.equals(UnfinishedImport.FAILED)) {
                        requireNotFailed(connection, databaseId);
                    }
                    if (update(connection, report, status, error, clock.instant(), databaseId) == 0) {
                        throw new CatalogConflict(
                                "this database has no unfinished import: an import needs a new database");
                    }
                })
                .whenComplete((done, failure) ->
                        hasNewFollower.compareAndSet(false, status.equals(UnfinishedImport.FOLLOWING)));
    }

    /** Returns whether this node has stored the status {@code following} since the last call. */
    public boolean takeNewFollower() {
        return hasNewFollower.getAndSet(false);
    }

    public CompletionStage<List<Follower>> followers() {
        return sql.query(
                FOLLOWERS, row -> new Follower(DatabaseRow.read(row), Optional.ofNullable(row.getString("error"))));
    }

    /** Stores or removes the error of an import, unless it has stopped having the status {@code following}. */
    public CompletionStage<Done> stall(String databaseId, Optional<String> error) {
        String stall = "UPDATE catalog.unfinished_import SET error = ? WHERE database_id = ? AND status = 'following'";
        return sql.ofDatabase(databaseId).update(stall, error, databaseId);
    }

    /** Removes the mark, and completes when every Gateway admits clients. Repeating it is harmless. */
    public CompletionStage<Done> complete(String databaseId) {
        return logins.change(sql.ofDatabase(databaseId), connection -> {
                    requireNotFailed(connection, databaseId);
                    update(connection, "DELETE FROM catalog.unfinished_import WHERE database_id = ?", databaseId);
                })
                .thenCompose(done -> logins.expiredEverywhere());
    }

    private void requireNotFailed(Connection connection, String databaseId) throws SQLException {
        UnfinishedImport mark =
                read(connection, List.of(databaseId), " FOR UPDATE").get(databaseId);
        if (mark != null && mark.status().equals(UnfinishedImport.FAILED)) {
            throw new CatalogConflict(
                    "the import of this database has failed: run the import again, which starts over");
        }
    }
}
