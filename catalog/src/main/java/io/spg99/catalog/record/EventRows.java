package io.spg99.catalog.record;

import static io.spg99.catalog.sql.Queries.NUMBER;
import static io.spg99.catalog.sql.Queries.TEXT;
import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.catalog.sql.WriteBatches;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.view.Operation;
import io.spg99.lifecycle.view.StateChange;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Stores the newest {@link #KEPT} events of the databases, in their order. */
public final class EventRows {

    /** This many events cover some days of a busy installation, and take tens of MB. */
    static final long KEPT = 100_000;

    /** This advisory lock makes events visible in the order of their numbers. Its key is "spg99evt" in ASCII. */
    private static final long LOCK = 0x7370673939657674L;

    /**
     * @param tenantId the event's tenant; empty if it has none, or if that is no longer known
     * @param kind the same as in {@code json}
     * @param json the event as it is sent
     */
    public record Row(long id, Optional<String> tenantId, String kind, String json) {}

    /**
     * Finds an event's tenant by the database's ID. That may be gone already, and then the tenant's name or ID decides.
     */
    private static final String OWNER = " coalesce((SELECT tenant_id FROM catalog.database WHERE id = ?),"
            + " (SELECT id FROM catalog.tenant WHERE name = ? OR id = ? LIMIT 1))";

    private static final String SELECT = "SELECT id, tenant_id, body ->> 'kind', body FROM catalog.event";

    private static final String LAST_DELETION = """
             FROM catalog.event
            WHERE at > now() - interval '1 hour' AND tenant_id = ? AND body ->> 'to' = 'deleting'
              AND ? IN (CASE WHEN ? THEN body ->> 'name' END, body ->> 'database_id')
            ORDER BY at DESC LIMIT 1""";

    private record Entry(Instant at, Object body, String databaseId, String tenant) {

        static Entry of(StateChange change) {
            return new Entry(change.at(), change, change.databaseId(), change.tenant());
        }
    }

    private final CatalogSql sql;
    private final WriteBatches<Entry> entries;

    public EventRows(CatalogSql sql) {
        this.sql = sql;
        this.entries = new WriteBatches<>(sql, EventRows::write);
    }

    public CompletionStage<Done> add(StateChange change) {
        return entries.add(Entry.of(change));
    }

    /** Adds events within the caller's transaction. Call it last, because all other events wait until the commit. */
    public static void add(Connection connection, List<StateChange> changes) throws SQLException {
        if (!changes.isEmpty()) {
            write(connection, changes.stream().map(Entry::of).toList());
        }
    }

    public CompletionStage<Done> add(Operation operation) {
        return entries.add(
                new Entry(operation.at(), operation, "", operation.tenant().orElse("")));
    }

    private static void write(Connection connection, List<Entry> batch) throws SQLException {
        AuditRows.addExpiries(
                connection,
                batch.stream()
                        .map(Entry::body)
                        .filter(StateChange.class::isInstance)
                        .map(StateChange.class::cast));
        update(connection, "SELECT pg_advisory_xact_lock(?)", LOCK);
        String insert = "INSERT INTO catalog.event (at, body, tenant_id) VALUES (?, ?::jsonb," + OWNER + ")";
        batch(
                connection,
                insert,
                batch,
                entry -> List.of(
                        entry.at(), ApiJson.write(entry.body()), entry.databaseId(), entry.tenant(), entry.tenant()));
        update(connection, "DELETE FROM catalog.event WHERE id <= (SELECT max(id) FROM catalog.event) - ?", KEPT);
    }

    /** Returns the number of the newest event, or zero if there is none. */
    public CompletionStage<Long> last() {
        return sql.one("SELECT coalesce(max(id), 0) FROM catalog.event", NUMBER);
    }

    /**
     * Returns the number after which all events from {@code since} on follow. A wrong clock can date an event back or
     * ahead, so this looks for the first one between that time and the present.
     */
    public CompletionStage<Long> lastBefore(Instant since) {
        String select = "SELECT coalesce((SELECT min(id) - 1 FROM catalog.event WHERE at BETWEEN ? AND ?), max(id), 0)"
                + " FROM catalog.event";
        return sql.one(select, NUMBER, since, ClusterClock.now().plus(ClusterClock.TOLERANCE));
    }

    /**
     * Returns why the creation of the last branch with this name or ID has failed, if it was deleted within the last
     * hour. The record of that creation has the branch's ID.
     */
    public CompletionStage<Optional<String>> failedBranch(String tenantId, String database, boolean mayBeName) {
        String error =
                "SELECT (SELECT error FROM catalog.operation o WHERE o.id = body ->> 'database_id' AND state = 'failed')";
        return sql.ofTenant(tenantId).first(error + LAST_DELETION, TEXT, tenantId, database, mayBeName);
    }

    /** Returns the events after this one, oldest first. */
    public CompletionStage<List<Row>> after(long id, int limit) {
        return sql.query(SELECT + " WHERE id > ? ORDER BY id LIMIT ?", EventRows::row, id, limit);
    }

    /**
     * Selects events. An empty part selects all.
     *
     * @param tenantId the one tenant that the caller may see
     * @param tenant the tenant's name as the event has it; the same goes for the database's name
     */
    public record Filter(
            Optional<String> tenantId, List<String> kinds, Optional<String> tenant, Optional<String> database) {}

    /** Returns the events before this one, newest first. */
    public CompletionStage<List<Row>> before(long id, Filter filter, int limit) {
        SqlConditions wanted = new SqlConditions()
                .and("id < ? AND body ->> 'kind' = ANY (?)", id, filter.kinds())
                .andIfPresent("tenant_id = ?", filter.tenantId())
                .andIfPresent("body ->> 'tenant' = ?", filter.tenant())
                .andIfPresent("body ->> 'name' = ?", filter.database());
        return sql.ofTenant(filter.tenantId().orElse(""))
                .query(SELECT + wanted.where() + " ORDER BY id DESC LIMIT ?", EventRows::row, wanted.values(limit));
    }

    private static Row row(ResultSet row) throws SQLException {
        return new Row(row.getLong(1), Optional.ofNullable(row.getString(2)), row.getString(3), row.getString(4));
    }
}
