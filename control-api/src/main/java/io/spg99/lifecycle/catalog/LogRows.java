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
 * Stores the tenants' log lines: the newest {@link #KEPT_EACH} of each database, and {@link #KEPT} in total. One batch
 * is written at a time while the next collects up to {@link #WAITING} lines. Further lines are only counted.
 */
public final class LogRows {

    private static final Logger LOG = LoggerFactory.getLogger(LogRows.class);

    static final int KEPT_EACH = 10_000;

    /** Some hundred MB. */
    private static final long KEPT = 1_000_000;

    /** Bounds memory to a few MB while the catalog is unavailable. */
    static final int WAITING = 2000;

    /** Old lines are deleted after this many new ones. */
    private static final int CLEAN_AFTER = 1000;

    private static final String COLUMNS = "id, at, severity, code, process, message";

    /** @param id rises in the order in which lines of one database were logged */
    public record Row(long id, LogLine line) {

        /** Returns true if the line contains {@code text}, ignoring case as the catalog does. */
        public boolean has(String text) {
            return (line.severity() + " " + line.code() + " " + line.message())
                    .toLowerCase(Locale.ROOT)
                    .contains(text.toLowerCase(Locale.ROOT));
        }
    }

    /** @param stands the number of lines represented; more than one for a notice of dropped lines */
    private record Waiting(String databaseId, LogLine line, long stands) {}

    private final Sql sql;
    private final Clock clock;

    private List<Waiting> waiting = new ArrayList<>();

    /** Lines that did not find room, by database; only of those that have some there. */
    private Map<String, Long> dropped = new HashMap<>();

    private boolean writing;

    /** The databases with new lines since the last cleanup. Only the writer uses it. */
    private final Set<String> grown = new HashSet<>();

    private int written;

    LogRows(Sql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    /** Does not block. The lines are stored soon, or dropped. */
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

    /** Takes all waiting lines. If there are none, the next line starts a batch, which also reports dropped lines. */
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
        // Lines of a database that was deleted meanwhile are skipped.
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

    /** Returns the lines after number {@code id}, oldest first. */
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

    /** Returns the newest matching lines before number {@code id}, oldest first. */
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
