package io.spg99.lifecycle.catalog;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.spg99.lifecycle.model.DatabaseChange;
import io.spg99.lifecycle.model.Json;
import io.spg99.lifecycle.model.Operation;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** What happened to databases, in order; the newest {@link #KEPT} of it. */
public final class EventRows {

    /** Some days of a busy installation; tens of MB. */
    static final long KEPT = 100_000;

    /** Key of the advisory lock that makes the order of numbers that of visibility: "spg99evt" in ASCII. */
    private static final long LOCK = 0x7370673939657674L;

    /**
     * @param tenantId whose it is; empty if nobody's, or no longer known
     * @param kind     as in {@code json}
     * @param json     as it is sent
     */
    public record Row(long id, Optional<String> tenantId, String kind, String json) {}

    /** By id of the database, which may be gone from the catalog already, else by name or id of the tenant. */
    private static final String OWNER = " coalesce((SELECT tenant_id FROM catalog.database WHERE id = ?),"
            + " (SELECT id FROM catalog.tenant WHERE name = ? OR id = ? LIMIT 1))";

    private record Entry(Instant at, Object body, String databaseId, String tenant) {}

    private final Sql sql;
    private final Batches<Entry> entries;

    EventRows(Sql sql) {
        this.sql = sql;
        this.entries = new Batches<>(sql, EventRows::write);
    }

    public CompletionStage<Done> add(DatabaseChange change) {
        return entries.add(new Entry(change.at(), change, change.databaseId(), change.tenant()));
    }

    public CompletionStage<Done> add(Operation operation) {
        return entries.add(
                new Entry(operation.at(), operation, "", operation.tenant().orElse("")));
    }

    private static void write(Connection connection, List<Entry> batch) throws SQLException {
        try (PreparedStatement lock = connection.prepareStatement("SELECT pg_advisory_xact_lock(?)");
                PreparedStatement insert = connection.prepareStatement(
                        "INSERT INTO catalog.event (at, body, tenant_id) VALUES (?, ?::jsonb," + OWNER + ")");
                PreparedStatement forget = connection.prepareStatement(
                        "DELETE FROM catalog.event WHERE id <= (SELECT max(id) FROM catalog.event) - ?")) {
            lock.setLong(1, LOCK);
            lock.execute();
            for (Entry entry : batch) {
                insert.setTimestamp(1, Timestamp.from(entry.at()));
                insert.setString(2, write(entry.body()));
                insert.setString(3, entry.databaseId());
                insert.setString(4, entry.tenant());
                insert.setString(5, entry.tenant());
                insert.addBatch();
            }
            insert.executeBatch();
            forget.setLong(1, KEPT);
            forget.executeUpdate();
        }
    }

    /** Number of the newest; zero if there is none. */
    public CompletionStage<Long> last() {
        return sql.transaction(connection -> {
            try (PreparedStatement select =
                    connection.prepareStatement("SELECT coalesce(max(id), 0) FROM catalog.event")) {
                return number(select);
            }
        });
    }

    /** Number of the last one before {@code since}. */
    public CompletionStage<Long> lastBefore(Instant since) {
        return sql.transaction(connection -> {
            try (PreparedStatement select =
                    connection.prepareStatement("SELECT coalesce(max(id), 0) FROM catalog.event WHERE at < ?")) {
                select.setTimestamp(1, Timestamp.from(since));
                return number(select);
            }
        });
    }

    private static long number(PreparedStatement select) throws SQLException {
        try (ResultSet row = select.executeQuery()) {
            row.next();
            return row.getLong(1);
        }
    }

    /** Returns why the last database with this name or id was deleted, if that happened within the last hour. */
    public CompletionStage<Optional<String>> lastDeletion(String tenantId, String database, boolean mayBeName) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement("""
                    SELECT body ->> 'reason' FROM catalog.event
                    WHERE at > now() - interval '1 hour' AND tenant_id = ? AND body ->> 'to' = 'deleting'
                      AND ? IN (CASE WHEN ? THEN body ->> 'name' END, body ->> 'database_id')
                    ORDER BY at DESC LIMIT 1""")) {
                select.setString(1, tenantId);
                select.setString(2, database);
                select.setBoolean(3, mayBeName);
                try (ResultSet row = select.executeQuery()) {
                    return row.next() ? Optional.ofNullable(row.getString(1)) : Optional.empty();
                }
            }
        });
    }

    /** In order. */
    public CompletionStage<List<Row>> after(long id, int limit) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(
                    "SELECT id, tenant_id, body ->> 'kind', body FROM catalog.event WHERE id > ? ORDER BY id LIMIT ?")) {
                select.setLong(1, id);
                select.setInt(2, limit);
                return rows(select);
            }
        });
    }

    /**
     * Which events are asked for; what is empty does not matter.
     *
     * @param tenantId the one tenant that may be seen
     * @param tenant   its name, and the database's, as the event has them
     */
    public record Filter(
            Optional<String> tenantId, List<String> kinds, Optional<String> tenant, Optional<String> database) {}

    /** Newest first. */
    public CompletionStage<List<Row>> before(long id, Filter filter, int limit) {
        return sql.transaction(connection -> {
            try (PreparedStatement select =
                    connection.prepareStatement("SELECT id, tenant_id, body ->> 'kind', body FROM catalog.event"
                            + " WHERE id < ? AND body ->> 'kind' = ANY (?)"
                            + " AND (?::text IS NULL OR tenant_id = ?)"
                            + " AND (?::text IS NULL OR body ->> 'tenant' = ?)"
                            + " AND (?::text IS NULL OR body ->> 'name' = ?)"
                            + " ORDER BY id DESC LIMIT ?")) {
                select.setLong(1, id);
                select.setArray(
                        2, connection.createArrayOf("text", filter.kinds().toArray()));
                int next = 3;
                for (Optional<String> wanted : List.of(filter.tenantId(), filter.tenant(), filter.database())) {
                    select.setString(next++, wanted.orElse(null));
                    select.setString(next++, wanted.orElse(null));
                }
                select.setInt(next, limit);
                return rows(select);
            }
        });
    }

    private static List<Row> rows(PreparedStatement select) throws SQLException {
        List<Row> found = new ArrayList<>();
        try (ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                found.add(new Row(
                        rows.getLong(1), Optional.ofNullable(rows.getString(2)), rows.getString(3), rows.getString(4)));
            }
        }
        return found;
    }

    private static String write(Object body) {
        try {
            return Json.MAPPER.writeValueAsString(body);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(
                    "not written as JSON: type=" + body.getClass().getSimpleName(), e);
        }
    }
}
