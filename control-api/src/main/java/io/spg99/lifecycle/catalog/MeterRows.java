package io.spg99.lifecycle.catalog;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.lifecycle.metrics.Figure;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.lifecycle.metrics.MeterStore;
import io.spg99.lifecycle.metrics.Resolution;
import io.spg99.lifecycle.metrics.RoutineCommits;
import io.spg99.lifecycle.metrics.Sample;
import io.spg99.lifecycle.model.Json;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/** Measurements: steps of 10 seconds for a day, and of a minute for 30 days; and wakes. Usage, as it comes in. */
public final class MeterRows implements MeterStore {

    private static final int MINUTE = 60;

    /** Key of the advisory lock with which one node at a time tidies: "spg99tdy" in ASCII. */
    private static final long LOCK = 0x7370673939746479L;

    private static final String ADD = "INSERT INTO catalog.sample AS old (database_id, step, at, "
            + each(Figure::word)
            + ") VALUES (?, ?, ?, " + each(figure -> "?") + ") ON CONFLICT (database_id, step, at) DO UPDATE SET "
            + each(MeterRows::joined);

    private static final String THINNED = "SELECT date_bin(make_interval(secs => ?), at, 'epoch') AS slot, "
            + each(figure -> (figure.kind() == Figure.Kind.SUM ? "sum(" : "max(") + figure.word() + ")")
            + " FROM catalog.sample WHERE database_id = ? AND step = ? AND at >= ? AND at < ? GROUP BY slot ORDER BY slot";

    /** A row's {@code xmin} is the lower half of the ID of the transaction that wrote it. */
    private static final String ONLY_BATCHES = """
            SELECT high - mark = (SELECT count(*) FROM catalog.usage_writer w
                                  WHERE (w.xmin::text::bigint - mark) & 4294967295 < high - mark),
                   low
            FROM (SELECT ?::bigint AS mark, pg_snapshot_xmin(s)::text::bigint AS low,
                         pg_snapshot_xmax(s)::text::bigint AS high
                  FROM pg_current_snapshot() s) ids""";

    /**
     * An idle catalog commits at this interval. The time of its last commit then tells a copy of the bucket that no
     * database has woken since, which a catalog whose WAL is not archived could not.
     */
    private static final Duration HEARTBEAT = Duration.ofMinutes(5);

    /** It has the form of a batch, so it counts as a routine commit. */
    private static final String WRITE_HEARTBEAT = """
            INSERT INTO catalog.usage_writer (id, batch, at) SELECT 'heartbeat', 0, ?::timestamptz
            WHERE NOT EXISTS (SELECT FROM catalog.usage_writer WHERE at > ?)
            ON CONFLICT (id) DO UPDATE SET at = excluded.at""";

    private final Sql sql;
    private final UsageRows usage;
    private final Clock clock;

    MeterRows(Sql sql, UsageRows usage, Clock clock) {
        this.sql = sql;
        this.usage = usage;
        this.clock = clock;
    }

    private static String each(Function<Figure, String> text) {
        return Arrays.stream(Figure.values()).map(text).collect(Collectors.joining(", "));
    }

    /** What is not known of one of the two is nothing in a sum; and {@code greatest} leaves it out. */
    private static String joined(Figure figure) {
        String form = figure.kind() == Figure.Kind.SUM
                ? "%1$s = coalesce(old.%1$s + excluded.%1$s, old.%1$s, excluded.%1$s)"
                : "%1$s = greatest(old.%1$s, excluded.%1$s)";
        return form.formatted(figure.word());
    }

    @Override
    public CompletionStage<Done> write(Batch batch) {
        return sql.transaction(connection -> {
            if (isNew(connection, batch)) {
                add(connection, batch.measured());
                wakes(connection, batch.woken());
                UsageRows.add(connection, batch.used());
            }
            return Done.getInstance();
        });
    }

    private boolean isNew(Connection connection, Batch batch) throws SQLException {
        try (PreparedStatement mark =
                connection.prepareStatement("INSERT INTO catalog.usage_writer AS old (id, batch, at)"
                        + " VALUES (?, ?, ?) ON CONFLICT (id) DO UPDATE SET batch = excluded.batch, at = excluded.at"
                        + " WHERE old.batch < excluded.batch")) {
            mark.setString(1, batch.writer());
            mark.setLong(2, batch.number());
            mark.setTimestamp(3, Timestamp.from(clock.instant()));
            return mark.executeUpdate() == 1;
        }
    }

    /**
     * Implements {@link RoutineCommits}. Each batch writes its node's row in {@code usage_writer}, so all transactions
     * were batches if those rows account for every transaction ID from the mark on.
     */
    public CompletionStage<RoutineCommits.Answer> onlyBatchesSince(long mark) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(ONLY_BATCHES)) {
                select.setLong(1, mark);
                try (ResultSet row = select.executeQuery()) {
                    row.next();
                    return new RoutineCommits.Answer(row.getBoolean(1), row.getLong(2));
                }
            }
        });
    }

    /** In one order on all nodes, so that none waits for another that waits for it. */
    private static void add(Connection connection, List<Measured> measured) throws SQLException {
        List<Measured> ordered = measured.stream()
                .sorted(Comparator.comparing(Measured::databaseId).thenComparing(Measured::at))
                .toList();
        try (PreparedStatement add = connection.prepareStatement(ADD)) {
            for (int step : List.of(Math.toIntExact(MeterBook.STEP.toSeconds()), MINUTE)) {
                for (Measured one : ordered) {
                    add.setString(1, one.databaseId());
                    add.setInt(2, step);
                    add.setTimestamp(3, Timestamp.from(Resolution.floor(one.at(), Duration.ofSeconds(step))));
                    int next = 4;
                    for (Figure figure : Figure.values()) {
                        Optional<Double> value = one.sample().get(figure);
                        if (value.isPresent()) {
                            add.setDouble(next++, value.get());
                        } else {
                            add.setNull(next++, Types.DOUBLE);
                        }
                    }
                    add.addBatch();
                }
            }
            add.executeBatch();
        }
    }

    private static void wakes(Connection connection, List<Woken> woken) throws SQLException {
        try (PreparedStatement add = connection.prepareStatement("INSERT INTO catalog.wake (database_id, at, phases)"
                + " VALUES (?, ?, ?::jsonb) ON CONFLICT DO NOTHING")) {
            for (Woken wake : woken) {
                Map<String, Double> seconds = new HashMap<>();
                wake.phases().forEach((phase, took) -> seconds.put(phase, took.toNanos() / 1e9));
                add.setString(1, wake.databaseId());
                add.setTimestamp(2, Timestamp.from(wake.at()));
                add.setString(3, write(seconds));
                add.addBatch();
            }
            add.executeBatch();
        }
    }

    private static String write(Map<String, Double> phases) {
        try {
            return Json.MAPPER.writeValueAsString(phases);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("phases not written as JSON", e);
        }
    }

    @Override
    public CompletionStage<Done> tidy() {
        Instant now = clock.instant();
        return sql.<Done>transaction(connection -> {
                    if (mayTidy(connection)) {
                        forget(connection, "sample WHERE step = 10 AND at < ?", now.minus(Resolution.FINE_KEPT));
                        forget(connection, "sample WHERE step = 60 AND at < ?", now.minus(Resolution.LONGEST));
                        forget(connection, "wake WHERE at < ?", now.minus(Resolution.LONGEST));
                        // Whoever has not written for a day is gone: nothing of his is sent again.
                        forget(connection, "usage_writer WHERE at < ?", now.minus(Duration.ofDays(1)));
                        UsageRows.noteStored(connection, now);
                        Queries.update(connection, WRITE_HEARTBEAT, now, now.minus(HEARTBEAT));
                    }
                    return Done.getInstance();
                })
                .thenCompose(done -> usage.look());
    }

    private static boolean mayTidy(Connection connection) throws SQLException {
        try (PreparedStatement lock = connection.prepareStatement("SELECT pg_try_advisory_xact_lock(?)")) {
            lock.setLong(1, LOCK);
            try (ResultSet row = lock.executeQuery()) {
                return row.next() && row.getBoolean(1);
            }
        }
    }

    private static void forget(Connection connection, String what, Instant before) throws SQLException {
        try (PreparedStatement delete = connection.prepareStatement("DELETE FROM catalog." + what)) {
            delete.setTimestamp(1, Timestamp.from(before));
            delete.executeUpdate();
        }
    }

    @Override
    public Optional<String> exhausted() {
        return usage.exhausted();
    }

    /** @param at beginning of the step */
    public record Point(Instant at, Sample sample) {}

    /** @param phases in seconds */
    public record Wake(Instant at, JsonNode phases) {}

    /** Steps in which it was awake, in order. */
    public CompletionStage<List<Point>> points(String databaseId, Resolution resolution, Instant from, Instant to) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement(THINNED)) {
                select.setDouble(1, (double) resolution.step().toSeconds());
                select.setString(2, databaseId);
                select.setInt(3, Math.toIntExact(resolution.source().toSeconds()));
                select.setTimestamp(4, Timestamp.from(from));
                select.setTimestamp(5, Timestamp.from(to));
                List<Point> points = new ArrayList<>();
                try (ResultSet rows = select.executeQuery()) {
                    while (rows.next()) {
                        points.add(new Point(rows.getTimestamp(1).toInstant(), sample(rows)));
                    }
                }
                return points;
            }
        });
    }

    private static Sample sample(ResultSet row) throws SQLException {
        Sample sample = Sample.EMPTY;
        int column = 2;
        for (Figure figure : Figure.values()) {
            double value = row.getDouble(column++);
            if (!row.wasNull()) {
                sample = sample.with(figure, value);
            }
        }
        return sample;
    }

    /** Newest first. */
    public CompletionStage<List<Wake>> wakes(String databaseId, Instant from, int limit) {
        return sql.transaction(connection -> {
            try (PreparedStatement select = connection.prepareStatement("SELECT at, phases FROM catalog.wake"
                    + " WHERE database_id = ? AND at >= ? ORDER BY at DESC LIMIT ?")) {
                select.setString(1, databaseId);
                select.setTimestamp(2, Timestamp.from(from));
                select.setInt(3, limit);
                List<Wake> wakes = new ArrayList<>();
                try (ResultSet rows = select.executeQuery()) {
                    while (rows.next()) {
                        wakes.add(new Wake(rows.getTimestamp(1).toInstant(), read(rows.getString(2))));
                    }
                }
                return wakes;
            }
        });
    }

    private static JsonNode read(String json) {
        try {
            return Json.MAPPER.readTree(json);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("catalog holds phases that are no JSON", e);
        }
    }
}
