package io.spg99.catalog.record;

import static io.spg99.catalog.sql.Queries.NUMBER;
import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.log.TenantLog;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the tenants' log lines: the newest {@link #KEPT_EACH} of each database, and {@link #KEPT} in total. One batch
 * is written at a time while the next collects up to {@link #WAITING} lines. Further lines are only counted.
 */
public final class LogRows {

    private static final Logger LOG = LoggerFactory.getLogger(LogRows.class);

    static final int KEPT_EACH = 10_000;

    /** This many lines take some hundred MB. */
    private static final long KEPT = 1_000_000;

    /** Bounds memory to a few MB while the catalog is unavailable. */
    static final int WAITING = 2000;

    /** Old lines are deleted after this many new ones. */
    private static final int CLEAN_AFTER = 1000;

    /** The platform's own lines have the process 0, and quote no rows. */
    private static final String WITHOUT_VALUES = """
            (SELECT id, database_id, at, severity, code, process, CASE process WHEN 0 THEN message ELSE '%s' END AS message
             FROM catalog.log_line) shown""".formatted(TextVisibility.HIDDEN);

    /** The end of the line in which {@code session_signals.h} says who has ended a session. */
    private static final Pattern LOGIN = Pattern.compile(", using the temporary login ([0-9a-f]+)$");

    /** @param id rises in the order in which lines of one database were logged */
    public record Row(long id, LogLine line) {}

    /** Selects the lines before a time that contain a text, in any case. */
    public record Search(String text, Optional<Instant> until) {

        /** Decides as the catalog does. */
        public boolean finds(Row row) {
            LogLine line = row.line();
            return until.map(line.at()::isBefore).orElse(true)
                    && (line.severity() + " " + line.code() + " " + line.message())
                            .toLowerCase(Locale.ROOT)
                            .contains(text.toLowerCase(Locale.ROOT));
        }
    }

    /** @param stands the number of lines represented; more than one for a notice of dropped lines */
    private record Waiting(String databaseId, LogLine line, long stands) {}

    private final CatalogSql sql;
    private final Clock clock;

    private List<Waiting> waiting = new ArrayList<>();

    /** The number of lines that were dropped for lack of room, by database. */
    private Map<String, Long> dropped = new HashMap<>();

    private boolean writing;

    /** The databases with new lines since the last cleanup. Only the writer uses it. */
    private final Set<String> grown = new HashSet<>();

    private int written;

    public LogRows(CatalogSql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    /** Does not block. The lines are stored soon, or dropped. */
    public void add(String databaseId, List<LogLine> lines) {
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
        sql.change(connection -> write(connection, batch)).whenComplete((done, failure) -> {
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

    private void write(Connection connection, List<Waiting> batch) throws SQLException {
        // Lines of a database that was deleted meanwhile are skipped.
        String insert = """
                INSERT INTO catalog.log_line (database_id, at, severity, code, process, message)
                SELECT id, ?, ?, ?, ?, ? || coalesce((
                    SELECT ' of ' || coalesce(k.person, 'the API key "' || k.name || '"')
                    FROM catalog.sql_login l JOIN catalog.api_key k ON k.id = l.key_id
                    WHERE l.id = ?::text AND l.database_id = d.id), '')
                FROM catalog.database d WHERE id = ? FOR KEY SHARE""";
        batch(connection, insert, batch, one -> {
            LogLine line = one.line();
            return List.of(
                    line.at(),
                    line.severity(),
                    line.code(),
                    line.process(),
                    line.message(),
                    loginIn(line),
                    one.databaseId());
        });
        batch.forEach(one -> grown.add(one.databaseId()));
        written += batch.size();
        if (written >= CLEAN_AFTER) {
            clean(connection);
            grown.clear();
            written = 0;
        }
    }

    /** A server knows only the ID of a temporary login, and the catalog forgets its holder when it ends. */
    private static Optional<String> loginIn(LogLine line) {
        Matcher login = LOGIN.matcher(line.message());
        return line.code().equals(LogLine.SESSION_ENDED) && login.find()
                ? Optional.of(login.group(1))
                : Optional.empty();
    }

    private void clean(Connection connection) throws SQLException {
        String oldest = "DELETE FROM catalog.log_line WHERE database_id = ?"
                + " AND id <= (SELECT id FROM catalog.log_line WHERE database_id = ? ORDER BY id DESC OFFSET ? LIMIT 1)";
        batch(connection, oldest, grown, databaseId -> List.of(databaseId, databaseId, KEPT_EACH));
        update(connection, "DELETE FROM catalog.log_line WHERE id <= (SELECT max(id) FROM catalog.log_line) - ?", KEPT);
    }

    /** A search sees only the shown text, because its hits would otherwise reveal a hidden value. */
    private static String select(TextVisibility sight) {
        return "SELECT id, at, severity, code, process, message FROM "
                + (sight == TextVisibility.VALUES ? "catalog.log_line" : WITHOUT_VALUES);
    }

    /** Returns the lines after number {@code id}, oldest first. */
    public CompletionStage<List<Row>> after(String databaseId, TextVisibility sight, long id, int limit) {
        String select = select(sight) + " WHERE database_id = ? AND id > ? ORDER BY id LIMIT ?";
        return sql.ofDatabase(databaseId).query(select, LogRows::row, databaseId, id, limit);
    }

    /** Returns the newest matching lines before number {@code id}, oldest first. */
    public CompletionStage<List<Row>> before(
            String databaseId, TextVisibility sight, long id, Optional<Instant> since, Search search, int limit) {
        SqlConditions wanted = new SqlConditions()
                .and("database_id = ? AND id < ?", databaseId, id)
                .and("strpos(lower(severity || ' ' || code || ' ' || message), lower(?)) > 0", search.text())
                .andIfPresent("at >= ?", since)
                .andIfPresent("at < ?", search.until());
        return sql.ofDatabase(databaseId)
                .query(select(sight) + wanted.where() + " ORDER BY id DESC LIMIT ?", LogRows::row, wanted.values(limit))
                .thenApply(List::reversed);
    }

    /** Returns the text of the newest line with this SQLSTATE that the platform itself has logged. */
    public CompletionStage<Optional<String>> newestOfPlatform(String databaseId, String code) {
        String select = select(TextVisibility.VALUES)
                + " WHERE database_id = ? AND process = 0 AND code = ? ORDER BY id DESC LIMIT 1";
        return sql.ofDatabase(databaseId).first(select, row -> row(row).line().message(), databaseId, code);
    }

    /**
     * Returns the number after which all lines from a time on follow, by the rule of {@link EventRows#lastBefore}.
     * Without a time, it returns the number of the newest line, or zero.
     */
    public CompletionStage<Long> last(String databaseId, Optional<Instant> before) {
        String lines = " FROM catalog.log_line WHERE database_id = ?";
        if (before.isEmpty()) {
            return sql.ofDatabase(databaseId).one("SELECT coalesce(max(id), 0)" + lines, NUMBER, databaseId);
        }
        String select = "SELECT coalesce((SELECT min(id) - 1" + lines + " AND at BETWEEN ? AND ?), max(id), 0)" + lines;
        Instant present = ClusterClock.now().plus(ClusterClock.TOLERANCE);
        return sql.ofDatabase(databaseId).one(select, NUMBER, databaseId, before.get(), present, databaseId);
    }

    private static Row row(ResultSet row) throws SQLException {
        Instant at = row.getTimestamp(2).toInstant();
        return new Row(
                row.getLong(1), new LogLine(at, row.getString(3), row.getString(4), row.getInt(5), row.getString(6)));
    }
}
