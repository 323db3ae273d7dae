package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.first;
import static io.spg99.catalog.sql.Queries.query;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.RowPage;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.IntegrityReport;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/**
 * The results of verifications, and the queue of those that are due. A request is a running {@linkplain OperationRows
 * record}. A control node claims work for a short time and renews the claim, so another node continues after it has
 * failed.
 */
public final class IntegrityRows {

    /** The system database, which is not in the list of databases. */
    public static final TimelineOwner SYSTEM = new TimelineOwner("system", "spg99", "spg99");

    /** A node must renew its claims well within this time. */
    public static final Duration CLAIM = Duration.ofMinutes(2);

    /** The commit of a new database can follow its {@code created_at} by at most this long, even if clocks differ. */
    private static final Duration LATE_COMMITS = Duration.ofMinutes(10);

    /** Earlier releases have stored their requests in {@code integrity.requested}. */
    private static final String COLUMNS = """
            SELECT i.*, coalesce(t.name, 'spg99') AS tenant, coalesce(d.name, 'spg99') AS name,
                   coalesce(upper(o.kind), i.requested) AS mode, o.id AS operation_id, o.started_at
            """;

    private static final String JOINED = """
             catalog.integrity i LEFT JOIN catalog.database d ON d.id = i.listed_id
            LEFT JOIN catalog.tenant t ON t.id = d.tenant_id
            LEFT JOIN catalog.operation o ON o.database_id = i.database_id AND o.state = 'running' AND o.kind IN ('verify', 'repair')
            """;

    /** Nobody can repair a deleted database, so it is neither scrubbed nor reported. */
    private static final String NOT_HIDDEN = "(d.id IS NULL OR d.name IS NOT NULL)";

    /**
     * The earliest of: the oldest check, and the oldest unchecked database with a row, without one, or the system's.
     */
    private static final String UNCHECKED_SINCE = """
            SELECT least(
                (SELECT checked_at FROM catalog.integrity i WHERE checked_at IS NOT NULL
                     AND (listed_id IS NULL OR (SELECT true FROM catalog.listed_database WHERE id = i.listed_id))
                 ORDER BY checked_at LIMIT 1),
                (SELECT min((SELECT created_at FROM catalog.listed_database WHERE id = i.listed_id))
                 FROM catalog.integrity i WHERE checked_at IS NULL),
                (SELECT created_at FROM catalog.listed_database d WHERE created_at > ?
                     AND (SELECT true FROM catalog.integrity WHERE database_id = d.id) IS NULL
                 ORDER BY created_at LIMIT 1),
                (SELECT min(created_at) FROM catalog.account
                 WHERE (SELECT checked_at FROM catalog.integrity WHERE database_id = 'system') IS NULL))""";

    /** Selects the record of a claim. */
    private static final String OF_CLAIM =
            " WHERE state = 'running' AND database_id = ? AND kind = ? AND started_at = ?";

    /** @param requestedAt tells this request from a later one; for a scrub it is the time of the claim */
    public record Claim(TimelineOwner database, Mode mode, Instant requestedAt, Instant claimedAt) {}

    private final CatalogSql sql;
    private final Clock clock;
    /** Every database that was created up to this time has a row in {@code catalog.integrity}. */
    private volatile Instant scheduledUpTo = Instant.EPOCH;

    private volatile Runnable onRequest = () -> {};

    public IntegrityRows(CatalogSql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    /** @param listener is told of each request that is made on this node, and must not block */
    public void onRequest(Runnable listener) {
        onRequest = listener;
    }

    /** Asks for a verification or a repair. A repair also verifies, so a verification does not replace it. */
    public CompletionStage<IntegrityRow> request(TimelineOwner database, Mode mode) {
        Instant now = now();
        return sql.ofDatabase(database.databaseId())
                .transaction(connection -> {
                    // The row's lock orders the requests for one database.
                    update(connection, """
                            INSERT INTO catalog.integrity AS i (database_id, due_at)
                            SELECT id, ? FROM (SELECT ?::text AS id) wanted
                            WHERE id = 'system' OR (SELECT true FROM catalog.database d WHERE d.id = wanted.id)
                            ON CONFLICT (database_id) DO UPDATE SET due_at = i.due_at""", now.plus(CLAIM), database.databaseId());
                    begin(connection, database.databaseId(), mode, now);
                    return find(connection, database);
                })
                .whenComplete((row, failure) -> onRequest.run());
    }

    private static void begin(Connection connection, String databaseId, Mode mode, Instant at) throws SQLException {
        if (mode == Mode.REPAIR) {
            update(connection, """
                    UPDATE catalog.operation SET state = 'cancelled', progress = NULL, error = 'a repair has replaced it', ended_at = ?
                    WHERE database_id = ? AND state = 'running' AND kind = 'verify'""", at, databaseId);
        }
        update(connection, """
                INSERT INTO catalog.operation (kind, tenant_id, tenant, database_id, database, progress, started_at)
                SELECT ?, t.id, t.name, i.database_id, d.name, 'waiting for a control node', ? FROM""" + JOINED + "WHERE i.database_id = ? AND o.id IS NULL", mode.word(), at, databaseId);
        OperationRows.forgetOld(connection);
    }

    /** Takes over the requests that a control node of an earlier release has left. */
    private static void adoptRequests(Connection connection, Instant now) throws SQLException {
        for (Claim left : query(
                connection,
                COLUMNS + " FROM" + JOINED + """
                WHERE requested IS NOT NULL AND coalesce(claimed_until, requested_at + ? * interval '1 second') < ?
                FOR UPDATE OF i SKIP LOCKED""",
                row -> new Claim(owner(row), Mode.valueOf(row.getString("requested")), now, now),
                CLAIM.toSeconds(),
                now)) {
            String id = left.database().databaseId();
            update(
                    connection,
                    "UPDATE catalog.integrity SET requested = NULL, requested_at = NULL, claimed_until = NULL WHERE database_id = ?",
                    id);
            begin(connection, id, left.mode(), now);
        }
    }

    /** Returns false once the request was cancelled or replaced. */
    public CompletionStage<Boolean> isRequested(TimelineOwner database, Mode mode) {
        return sql.ofDatabase(database.databaseId())
                .one(
                        "SELECT EXISTS (SELECT FROM catalog.operation WHERE state = 'running' AND database_id = ? AND kind = ?)",
                        row -> row.getBoolean(1),
                        database.databaseId(),
                        mode.word());
    }

    public CompletionStage<IntegrityRow> of(TimelineOwner database) {
        return sql.ofDatabase(database.databaseId()).transaction(connection -> find(connection, database));
    }

    private static IntegrityRow find(Connection connection, TimelineOwner database) throws SQLException {
        String select = COLUMNS + " FROM" + JOINED + "WHERE i.database_id = ?";
        return first(connection, select, IntegrityRows::row, database.databaseId())
                .orElseGet(() -> new IntegrityRow(
                        database,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
    }

    /** Returns the databases whose last report has damage, by name. */
    public CompletionStage<RowPage<IntegrityRow>> damaged(Optional<String> tenantId, int limit, long offset) {
        SqlConditions wanted =
                new SqlConditions().and(NOT_HIDDEN + " AND damaged > 0").andIfPresent("t.id = ?", tenantId);
        String from = " FROM" + JOINED + wanted.where();
        String select = COLUMNS + from + " ORDER BY t.name NULLS FIRST, d.name";
        return sql.ofTenant(tenantId.orElse(""))
                .page(select, "SELECT count(*)" + from, IntegrityRows::row, limit, offset, wanted.values());
    }

    /** Claims the oldest request that no node is working on. */
    public CompletionStage<Optional<Claim>> claimRequested() {
        Instant now = now();
        String oldest = """
                SELECT database_id, coalesce(tenant, 'spg99') AS tenant, coalesce(database, 'spg99') AS name, kind, started_at
                FROM catalog.operation WHERE state = 'running' AND kind IN ('verify', 'repair') AND (heard_at IS NULL OR heard_at < ?)
                ORDER BY started_at LIMIT 1 FOR UPDATE SKIP LOCKED""";
        Queries.Reader<Claim> request = row -> new Claim(
                owner(row),
                Mode.valueOf(row.getString("kind").toUpperCase(Locale.ROOT)),
                row.getTimestamp("started_at").toInstant(),
                now);
        return sql.transaction(connection -> {
            adoptRequests(connection, now);
            return claim(connection, first(connection, oldest, request, now.minus(CLAIM)));
        });
    }

    /** Claims the database that has been due for longest. A database is first due one interval after its creation. */
    public CompletionStage<Optional<Claim>> claimDue(Duration interval) {
        Instant now = now();
        Instant dueIfBefore = now.minus(interval);
        CompletionStage<Optional<Claim>> claimed = sql.transaction(connection -> {
            update(connection, """
                    INSERT INTO catalog.integrity (database_id, due_at)
                    SELECT id, created_at + ? * interval '1 ms'
                    FROM (SELECT id, created_at FROM catalog.database WHERE created_at > ?
                          UNION ALL SELECT 'system', created_at FROM catalog.account) listed
                    WHERE created_at <= ? AND (SELECT true FROM catalog.integrity WHERE database_id = id) IS NULL
                    ON CONFLICT DO NOTHING""", interval.toMillis(), scheduledUpTo, dueIfBefore);
            String due = COLUMNS + " FROM" + JOINED + "WHERE " + NOT_HIDDEN
                    + " AND due_at <= ? AND requested IS NULL AND o.id IS NULL ORDER BY due_at LIMIT 1 FOR UPDATE OF i SKIP LOCKED";
            return claim(connection, first(connection, due, row -> new Claim(owner(row), Mode.SCRUB, now, now), now));
        });
        return claimed.thenApply(claim -> {
            scheduledUpTo = dueIfBefore.minus(LATE_COMMITS);
            return claim;
        });
    }

    private Optional<Claim> claim(Connection connection, Optional<Claim> found) throws SQLException {
        if (found.isPresent()) {
            extend(connection, found.get());
        }
        return found;
    }

    public CompletionStage<Done> renew(Claim claim) {
        return sql.change(connection -> extend(connection, claim));
    }

    private void extend(Connection connection, Claim claim) throws SQLException {
        Instant until = now().plus(CLAIM);
        String id = claim.database().databaseId();
        if (claim.mode() == Mode.SCRUB) {
            update(
                    connection,
                    "UPDATE catalog.integrity SET due_at = ? WHERE database_id = ? AND (checked_at IS NULL OR checked_at < ?)",
                    until,
                    id,
                    claim.claimedAt());
        } else {
            update(
                    connection,
                    "UPDATE catalog.operation SET heard_at = ?, progress = 'reading the stored objects'" + OF_CLAIM,
                    now(),
                    id,
                    claim.mode().word(),
                    claim.requestedAt());
        }
    }

    /** Stores a report. That of a scrub is dropped if a check that began later has ended first. */
    public CompletionStage<Done> complete(Claim claim, IntegrityReport report, Duration nextAfter) {
        Optional<String> error = Optional.of("damaged objects are left: " + report.damaged())
                .filter(text -> claim.mode() == Mode.REPAIR && report.damaged() > 0);
        return end(
                claim,
                error,
                """
                UPDATE catalog.integrity SET checked_at = ?, checked_by = ?, damaged = ?, report = ?::jsonb, error = NULL, due_at = ?
                WHERE database_id = ? AND (? OR checked_at IS NULL OR checked_at < ?)""",
                claim.claimedAt(),
                claim.mode().name(),
                report.damaged(),
                ApiJson.write(report),
                claim.claimedAt().plus(nextAfter),
                claim.database().databaseId(),
                claim.mode() == Mode.REPAIR,
                claim.claimedAt());
    }

    /** Records that a check could not be completed. The last report stays. */
    public CompletionStage<Done> fail(Claim claim, String error, Duration nextAfter) {
        return end(
                claim,
                Optional.of(error),
                "UPDATE catalog.integrity SET error = ?, due_at = ? WHERE database_id = ?",
                error,
                now().plus(nextAfter),
                claim.database().databaseId());
    }

    private CompletionStage<Done> end(Claim claim, Optional<String> error, String statement, Object... values) {
        return sql.change(connection -> {
            update(connection, statement, values);
            update(
                    connection,
                    "UPDATE catalog.operation SET state = ?, error = ?, progress = NULL, ended_at = ?" + OF_CLAIM,
                    (error.isPresent() ? LongOperation.State.FAILED : LongOperation.State.SUCCEEDED).word(),
                    error,
                    now(),
                    claim.database().databaseId(),
                    claim.mode().word(),
                    claim.requestedAt());
        });
    }

    /** Returns the longest time for which the objects of a database have not been read. */
    public CompletionStage<Duration> longestUnchecked() {
        return sql.one(
                UNCHECKED_SINCE, row -> Duration.between(row.getTimestamp(1).toInstant(), now()), scheduledUpTo);
    }

    /** PostgreSQL keeps microseconds, and a claim is compared with what it has stored. */
    private Instant now() {
        return clock.instant().truncatedTo(ChronoUnit.MICROS);
    }

    private static TimelineOwner owner(ResultSet row) throws SQLException {
        return new TimelineOwner(row.getString("database_id"), row.getString("tenant"), row.getString("name"));
    }

    private static IntegrityRow row(ResultSet row) throws SQLException {
        return new IntegrityRow(
                owner(row),
                Optional.ofNullable(row.getString("mode")).map(Mode::valueOf),
                Optional.ofNullable(row.getTimestamp("checked_at")).map(Timestamp::toInstant),
                Optional.ofNullable(row.getString("checked_by")).map(Mode::valueOf),
                Optional.ofNullable(row.getString("report")).map(json -> ApiJson.read(json, IntegrityReport.class)),
                Optional.ofNullable(row.getString("error")),
                Optional.ofNullable(row.getString("operation_id")));
    }
}
