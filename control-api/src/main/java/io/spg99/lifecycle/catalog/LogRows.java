package io.spg99.lifecycle.catalog;

import io.spg99.compute.log.LogLine;
import io.spg99.compute.log.TenantLog;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What servers have logged for their tenants: the newest {@link #KEPT_EACH} lines of each database, {@link #KEPT} of all. Written in
 * batches, one at a time; while one is being written the next one gathers, up to {@link #WAITING} lines, and what comes then is counted.
 */
public final class LogRows {

    private static final Logger LOG = LoggerFactory.getLogger(LogRows.class);

    static final int KEPT_EACH = 10_000;

    /** Some hundred MB. */
    private static final long KEPT = 1_000_000;

    /** Some MB at most, while the catalog is away. */
    static final int WAITING = 2000;

    /** Old lines are looked for after so many new ones. */
    private static final int CLEAN_AFTER = 1000;

    private static final String COLUMNS = "id, at, severity, code, process, message";

    /** @param id rises in the order in which lines of one database were logged */
    public record Row(long id, LogLine line) {

        /** Whether one who looks for {@code text} finds it here: as the catalog does, in any case of letters. */
        public boolean has(String text) {
            return (line.severity() + " " + line.code() + " " + line.message())
                    .toLowerCase(Locale.ROOT)
                    .contains(text.toLowerCase(Locale.ROOT));
        }
    }

    /** @param stands for how many lines: more than one if it tells of those that are missing */
    private record Waiting(String databaseId, LogLine line, long stands) {}

    private final Sql sql;
    private final Clock clock;

    private List<Waiting> waiting = new ArrayList<>();

    /** Lines that did not find room, by database; only of those that have some there. */
    private Map<String, Long> dropped = new HashMap<>();

    private boolean writing;

    /** Who has got lines since old ones were looked for, and how many; the writer's. */
    private final Set<String> grown = new HashSet<>();

    private int written;

    LogRows(Sql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    /** Does not wait: they are there soon, or never. */
    void add(String databaseId, List<LogLine> lines) {
        synchronized (this) {
            for (LogLine line : lines) {
                if (waiting.size() < WAITING) {
                    waiting.add(new Waiting(databaseId, line, 1));
                } else {
                    dropped.merge(databaseId, 1L, Long::sum);
                }
            }
            if (writing) {
                return;
            }
            writing = true;
        }
        write();
    }

    private void write() {
        List<Waiting> batch = next();
        if (batch.isEmpty()) {
            return;
        }
        sql.transaction(connection -> write(connection, batch)).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.info(
                        "cannot save database log lines, so they are dropped: lines={} reason={}",
                        batch.size(),
                        failure.toString());
                lost(batch);
            }
            write();
        });
    }

    /** All that waits. If it is nothing, the next line begins a batch, which then tells of those that were lost as well. */
    private synchronized List<Waiting> next() {
        writing = !waiting.isEmpty();
        if (!writing) {
            return List.of();
        }
        List<Waiting> batch = waiting;
        Instant now = clock.instant();
        dropped.forEach((databaseId, lines) ->
                TenantLog.missing(lines, now).ifPresent(line -> batch.add(new Waiting(databaseId, line, lines))));
        waiting = new ArrayList<>();
        dropped = new HashMap<>();
        return batch;
    }

    private synchronized void lost(List<Waiting> batch) {
        batch.forEach(line -> dropped.merge(line.databaseId(), line.stands(), Long::sum));
    }

    private Done write(Connection connection, List<Waiting> batch) throws SQLException {
        // One that was deleted meanwhile gets no more.
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO catalog.log_line"
                + " (database_id, at, severity, code, process, message) SELECT id, ?, ?, ?, ?, ? FROM catalog.database"
                + " WHERE id = ? FOR KEY SHARE")) {
            for (Waiting one : batch) {
                LogLine line = one.line();
                insert.setTimestamp(1, Timestamp.from(line.at()));
                insert.setString(2, line.severity());
                insert.setString(3, line.code());
                insert.setInt(4, line.process());
                insert.setString(5, line.message());
                insert.setString(6, one.databaseId());
                insert.addBatch();
            }
            insert.executeBatch();
        }
        batch.forEach(one -> grown.add(one.databaseId()));
        written += batch.size();
        if (written >= CLEAN_AFTER) {
            clean(connection);
            grown.clear();
            written = 0;
        }
        return Done.getInstance();
    }

    private void clean(Connection connection) throws SQLException {
        try (PreparedStatement each = connection.prepareStatement("DELETE FROM catalog.log_line WHERE database_id = ?"
                        + " AND id <= (SELECT id FROM catalog.log_line WHERE database_id = ? ORDER BY id DESC"
                        + " OFFSET ? LIMIT 1)");
                PreparedStatement all = connection.prepareStatement(
                        "DELETE FROM catalog.log_line WHERE id <= (SELECT max(id) FROM catalog.log_line) - ?")) {
            for (String databaseId : grown) {
                each.setString(1, databaseId);
                each.setString(2, databaseId);
                each.setInt(3, KEPT_EACH);
                each.executeUpdate();
            }
            all.setLong(1, KEPT);
            all.executeUpdate();
        }
    }

    /** In order, from one after number {@code id} on. */
    public CompletionStage<List<Row>> after(String databaseId, long id, int limit) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement("SELECT " + COLUMNS
                    + " FROM catalog.log_line WHERE database_id = ? AND id > ? ORDER BY id LIMIT ?")) {
                select.setString(1, databaseId);
                select.setLong(2, id);
                select.setInt(3, limit);
                return rows(select);
            }
        });
    }

    /** The newest ones before number {@code id}, in order: those since a time that have a text. */
    public CompletionStage<List<Row>> before(
            String databaseId, long id, Optional<Instant> since, String text, int limit) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement("SELECT " + COLUMNS
                    + " FROM catalog.log_line WHERE database_id = ? AND id < ? AND at >= ?"
                    + " AND strpos(lower(severity || ' ' || code || ' ' || message), lower(?)) > 0"
                    + " ORDER BY id DESC LIMIT ?")) {
                select.setString(1, databaseId);
                select.setLong(2, id);
                select.setTimestamp(3, Timestamp.from(since.orElse(Instant.EPOCH)));
                select.setString(4, text);
                select.setInt(5, limit);
                return rows(select).reversed();
            }
        });
    }

    /** Number of the last line before a time; without one, of the newest; zero if there is none. */
    public CompletionStage<Long> last(String databaseId, Optional<Instant> before) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement("SELECT id FROM catalog.log_line"
                    + " WHERE database_id = ? AND (?::timestamptz IS NULL OR at < ?) ORDER BY id DESC LIMIT 1")) {
                Timestamp time = before.map(Timestamp::from).orElse(null);
                select.setString(1, databaseId);
                select.setTimestamp(2, time);
                select.setTimestamp(3, time);
                try (ResultSet row = select.executeQuery()) {
                    return row.next() ? row.getLong(1) : 0L;
                }
            }
        });
    }

    private static List<Row> rows(PreparedStatement select) throws SQLException {
        List<Row> found = new ArrayList<>();
        try (ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                found.add(new Row(
                        rows.getLong(1),
                        new LogLine(
                                rows.getTimestamp(2).toInstant(),
                                rows.getString(3),
                                rows.getString(4),
                                rows.getInt(5),
                                rows.getString(6))));
            }
        }
        return found;
    }
}
