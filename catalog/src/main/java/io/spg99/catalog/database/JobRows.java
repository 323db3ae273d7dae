package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.query;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.compute.job.JobObstacle;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.setting.JobSetting;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/** The catalog's table with the time of each database's next scheduled job. */
public final class JobRows {

    /** The condition that the database {@code d} has its jobs turned off. A new one has no view yet. */
    private static final String OFF =
            "coalesce(d.view -> 'more', CASE WHEN d.view IS NULL THEN d.spec -> 'tunables' -> 'more' END) ->> 'jobs' IS NOT DISTINCT FROM 'false'";

    /** Jobs are off after an import or a restore, which can bring jobs that the catalog does not know. */
    private static final String MAY_HAVE_JOBS = "SELECT d.id FROM catalog.database d WHERE d.id = ? AND (" + OFF
            + " OR EXISTS (SELECT FROM catalog.job_time WHERE database_id = d.id))";

    private static final String MARK_DUE = """
            INSERT INTO catalog.job_time AS t (database_id, due_at, saved_at)
            SELECT id, at, at FROM catalog.database, (SELECT ?::timestamptz AS at) now
            WHERE id = ?
            ON CONFLICT (database_id) DO UPDATE SET due_at = least(t.due_at, excluded.due_at), retry_at = NULL,
                saved_at = greatest(t.saved_at, excluded.saved_at)""";

    record Due(String databaseId, Instant at) {}

    private final CatalogSql sql;
    private final Clock clock;

    public JobRows(CatalogSql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    CompletionStage<Done> save(String databaseId, int generation, long report, Optional<Instant> time) {
        return sql.ofDatabase(databaseId)
                .update("""
                INSERT INTO catalog.job_time AS t (database_id, due_at, generation, report, saved_at)
                SELECT id, nullif(?, '')::timestamptz, ?, ?, ? FROM catalog.database WHERE id = ?
                ON CONFLICT (database_id) DO UPDATE
                SET due_at = excluded.due_at, retry_at = NULL, generation = excluded.generation, report = excluded.report,
                    saved_at = excluded.saved_at
                WHERE (t.generation, t.report) < (excluded.generation, excluded.report)""", time.map(Instant::toString).orElse(""), generation, report, clock.instant(), databaseId);
    }

    /**
     * Makes the jobs count as due. The pause before the next wake is as long as they have been due, and at most an
     * hour.
     */
    CompletionStage<Done> markUnreadable(String databaseId, int generation, long report) {
        return sql.ofDatabase(databaseId).update("""
                INSERT INTO catalog.job_time AS t (database_id, due_at, generation, report, saved_at)
                SELECT id, ?, ?, ?, ? FROM catalog.database WHERE id = ?
                ON CONFLICT (database_id) DO UPDATE
                SET due_at = least(t.due_at, excluded.due_at), generation = excluded.generation, report = excluded.report,
                    saved_at = excluded.saved_at,
                    retry_at = excluded.due_at + least(excluded.due_at - least(t.due_at, excluded.due_at), '1 hour')
                WHERE (t.generation, t.report) < (excluded.generation, excluded.report)""", thisMinute(), generation, report, clock.instant(), databaseId);
    }

    CompletionStage<Done> saveObstacle(String databaseId, Optional<JobObstacle> obstacle) {
        String word = obstacle.map(JobObstacle::word).orElse("");
        return sql.ofDatabase(databaseId)
                .update(
                        "UPDATE catalog.job_time SET obstacle = nullif(?, '') WHERE database_id = ? AND coalesce(obstacle, '') <> ?",
                        word,
                        databaseId,
                        word);
    }

    /** Returns why no job of the database can start, if its last attempt has failed. */
    public CompletionStage<Optional<JobObstacle>> obstacle(String databaseId) {
        return sql.ofDatabase(databaseId)
                .first(
                        "SELECT obstacle FROM catalog.job_time WHERE database_id = ? AND obstacle IS NOT NULL",
                        row -> JobObstacle.named(row.getString(1)),
                        databaseId);
    }

    /** Counts the databases whose jobs are on and cannot start. */
    CompletionStage<Map<JobObstacle, Long>> countBlocked() {
        return sql.query("""
                        SELECT obstacle, count(*) FROM catalog.job_time JOIN catalog.listed_database d ON d.id = database_id
                        WHERE obstacle IS NOT NULL AND NOT (%s) GROUP BY obstacle""".formatted(OFF), row -> Map.entry(JobObstacle.named(row.getString(1)), row.getLong(2)))
                .thenApply(counts ->
                        counts.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Long::sum)));
    }

    CompletionStage<Done> markInDoubt(String databaseId, int generation) {
        return sql.ofDatabase(databaseId)
                .update(
                        "UPDATE catalog.job_time SET due_at = least(due_at, ?), saved_at = greatest(saved_at, ?), generation = ?, report = ?"
                                + " WHERE database_id = ? AND generation <= ?",
                        thisMinute(),
                        thisMinute(),
                        generation,
                        Long.MAX_VALUE,
                        databaseId,
                        generation);
    }

    /** Call this before jobs are turned on. Only a writer can then tell whether there are any. */
    public CompletionStage<Done> markDue(String databaseId) {
        return sql.ofDatabase(databaseId).update(MARK_DUE, thisMinute(), databaseId);
    }

    /** Makes the databases due whose time was saved by a clock that was ahead. Their writers then plan again. */
    CompletionStage<Done> markSavedInFuture() {
        return sql.update(
                "UPDATE catalog.job_time SET due_at = least(due_at, ?), retry_at = NULL, saved_at = NULL"
                        + " WHERE saved_at > ? AND due_at IS NOT NULL",
                thisMinute(),
                clock.instant().plus(ClusterClock.TOLERANCE));
    }

    /** A copy that begins with its jobs on must look for them. */
    void begin(Connection connection, DatabaseSpec spec) throws SQLException {
        if (spec.from().isPresent() && JobSetting.isOn(spec.tunables().more())) {
            String source = spec.from().get().source().databaseId();
            if (spec.from().get().template().isEmpty() || Queries.exists(connection, MAY_HAVE_JOBS, source)) {
                Queries.update(connection, MARK_DUE, thisMinute(), spec.databaseId());
            }
        }
    }

    /** Returns false only if the database has certainly never had a job. */
    public CompletionStage<Boolean> mayHaveJobs(String databaseId) {
        return sql.ofDatabase(databaseId).first(MAY_HAVE_JOBS, TEXT, databaseId).thenApply(Optional::isPresent);
    }

    /** Returns true if a writer has ever reported about jobs, which it does before it creates the extension. */
    public CompletionStage<Boolean> isKnown(String databaseId) {
        return sql.ofDatabase(databaseId)
                .first("SELECT database_id FROM catalog.job_time WHERE database_id = ?", TEXT, databaseId)
                .thenApply(Optional::isPresent);
    }

    /** Returns the time of each of these databases that has one, whether its jobs are on or off. */
    public CompletionStage<Map<String, Instant>> of(List<String> databaseIds) {
        return sql.ofDatabases(databaseIds)
                .read(connection -> query(
                        connection,
                        "SELECT database_id, due_at FROM catalog.job_time"
                                + " WHERE database_id = ANY (string_to_array(?, ',')) AND due_at IS NOT NULL",
                        JobRows::due,
                        String.join(",", databaseIds)))
                .thenApply(rows -> rows.stream().collect(Collectors.toMap(Due::databaseId, Due::at)));
    }

    /** Returns whether one of these databases is known to have an active job. */
    public CompletionStage<Boolean> hasAny(List<String> databaseIds) {
        return of(databaseIds).thenApply(times -> !times.isEmpty());
    }

    /** Returns the databases whose jobs are on and due, in the order of their times from {@code after} on. */
    CompletionStage<List<Due>> due(Due after, int limit) {
        return sql.query(
                """
                SELECT database_id, due_at FROM catalog.job_time JOIN catalog.listed_database d ON d.id = database_id
                WHERE due_at <= ? AND coalesce(retry_at, due_at) <= ? AND (due_at, database_id) > (?, ?) AND NOT (%s)
                ORDER BY due_at, database_id LIMIT ?""".formatted(OFF),
                JobRows::due,
                clock.instant(),
                clock.instant(),
                after.at(),
                after.databaseId(),
                limit);
    }

    private static Due due(ResultSet row) throws SQLException {
        return new Due(row.getString(1), row.getTimestamp(2).toInstant());
    }

    private Instant thisMinute() {
        return clock.instant().truncatedTo(ChronoUnit.MINUTES);
    }
}
