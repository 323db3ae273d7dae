package io.spg99.catalog.usage;

import static io.spg99.catalog.sql.Queries.FLAG;
import static io.spg99.catalog.sql.Queries.batch;
import static io.spg99.catalog.sql.Queries.one;
import static io.spg99.catalog.sql.Queries.update;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.time.DeletionTime;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.catalog.sql.Queries;
import io.spg99.lifecycle.metrics.Figure;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.lifecycle.metrics.MeterStore;
import io.spg99.lifecycle.metrics.Resolution;
import io.spg99.lifecycle.metrics.RoutineCommits;
import io.spg99.lifecycle.metrics.Sample;
import io.spg99.lifecycle.model.ApiJson;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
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
import java.util.OptionalDouble;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.Done;

/**
 * Stores the databases' measurements and wakes, and takes their usage as it arrives. Measurements are kept in steps of
 * 10 seconds for a day, and of a minute for 30 days.
 */
public final class MeterRows implements MeterStore {

    private static final int MINUTE = 60;

    /** This advisory lock lets one node at a time tidy. Its key is "spg99tdy" in ASCII. */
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

    private static final String HAS_WRITER_SINCE = "SELECT FROM catalog.usage_writer WHERE at > ?";

    private final CatalogSql sql;
    private final UsageRows usage;
    private final Clock clock;
    private final FutureRows futureRows;

    public MeterRows(CatalogSql sql, UsageRows usage, Clock clock) {
        this.sql = sql;
        this.usage = usage;
        this.clock = clock;
        this.futureRows = new FutureRows(clock);
    }

    private static String each(Function<Figure, String> text) {
        return Arrays.stream(Figure.values()).map(text).collect(Collectors.joining(", "));
    }

    /** A value that one of the two rows lacks counts as zero in a sum, and {@code greatest} leaves it out. */
    private static String joined(Figure figure) {
        String form = figure.kind() == Figure.Kind.SUM
                ? "%1$s = coalesce(old.%1$s + excluded.%1$s, old.%1$s, excluded.%1$s)"
                : "%1$s = greatest(old.%1$s, excluded.%1$s)";
        return form.formatted(figure.word());
    }

    @Override
    public CompletionStage<Done> write(Batch batch) {
        return sql.change(connection -> {
            if (isNew(connection, batch)) {
                add(connection, batch.measured());
                wakes(connection, batch.woken());
                UsageRows.add(connection, batch.used());
            }
        });
    }

    private boolean isNew(Connection connection, Batch batch) throws SQLException {
        String mark = """
                INSERT INTO catalog.usage_writer AS old (id, batch, at) VALUES (?, ?, ?)
                ON CONFLICT (id) DO UPDATE SET batch = excluded.batch, at = excluded.at WHERE old.batch < excluded.batch""";
        return update(connection, mark, batch.writer(), batch.number(), clock.instant()) == 1;
    }

    /**
     * Implements {@link RoutineCommits}. Each batch writes its node's row in {@code usage_writer}, so all transactions
     * were batches if those rows account for every transaction ID from the mark on.
     */
    public CompletionStage<RoutineCommits.Answer> onlyBatchesSince(long mark) {
        return sql.one(ONLY_BATCHES, row -> new RoutineCommits.Answer(row.getBoolean(1), row.getLong(2)), mark);
    }

    /** All nodes write the rows in the same order, so that they cannot deadlock. */
    private static void add(Connection connection, List<Measured> measured) throws SQLException {
        List<Measured> ordered = measured.stream()
                .sorted(Comparator.comparing(Measured::databaseId).thenComparing(Measured::at))
                .toList();
        for (int step : List.of(Math.toIntExact(MeterBook.STEP.toSeconds()), MINUTE)) {
            batch(connection, ADD, ordered, one -> {
                Instant at = Resolution.floor(one.at(), Duration.ofSeconds(step));
                List<Object> values = new ArrayList<>(List.of(one.databaseId(), step, at));
                for (Figure figure : Figure.values()) {
                    values.add(one.sample().get(figure).map(OptionalDouble::of).orElse(OptionalDouble.empty()));
                }
                return values;
            });
        }
    }

    private static void wakes(Connection connection, List<Woken> woken) throws SQLException {
        String insert =
                "INSERT INTO catalog.wake (database_id, at, phases) VALUES (?, ?, ?::jsonb) ON CONFLICT DO NOTHING";
        batch(connection, insert, woken, wake -> {
            Map<String, Double> seconds = new HashMap<>();
            wake.phases().forEach((phase, took) -> seconds.put(phase, took.toNanos() / 1e9));
            return List.of(wake.databaseId(), wake.at(), ApiJson.write(seconds));
        });
    }

    /** Notes how much is stored, deletes old rows, checks the plan's limits, and sums the usage. Call it every minute. */
    public CompletionStage<Done> tidy() {
        Instant now = clock.instant();
        return sql.change(connection -> {
                    if (one(connection, "SELECT pg_try_advisory_xact_lock(?)", FLAG, LOCK)) {
                        DeletionTime time = ClockRow.at(connection, now);
                        forget(connection, "sample WHERE step = 10 AND at < ?", time.ago(Resolution.FINE_KEPT));
                        forget(connection, "sample WHERE step = 60 AND at < ?", time.ago(Resolution.LONGEST));
                        forget(connection, "wake WHERE at < ?", time.ago(Resolution.LONGEST));
                        // A node that has not written for a day is gone, and sends none of its batches again.
                        forget(connection, "usage_writer WHERE at < ?", time.ago(Duration.ofDays(1)));
                        futureRows.correct(connection, clock.instant());
                        UsageRows.noteStored(connection, now);
                        if (!Queries.exists(connection, HAS_WRITER_SINCE, now.minus(HEARTBEAT))) {
                            ClockRow.writeHeartbeat(connection, now);
                        }
                    }
                })
                .thenCompose(done -> usage.look())
                .thenCompose(done -> UsageMonths.catchUp(sql, now));
    }

    private static void forget(Connection connection, String what, Instant before) throws SQLException {
        update(connection, "DELETE FROM catalog." + what, before);
    }

    @Override
    public Optional<String> exhausted() {
        return usage.exhausted();
    }

    /** @param at the beginning of the step */
    public record Point(Instant at, Sample sample) {}

    /** @param phases in seconds */
    public record Wake(Instant at, JsonNode phases) {}

    /** Returns the steps in which the database was awake, in order. */
    public CompletionStage<List<Point>> points(String databaseId, Resolution resolution, Instant from, Instant to) {
        double step = (double) resolution.step().toSeconds();
        int source = Math.toIntExact(resolution.source().toSeconds());
        Queries.Reader<Point> point = row -> new Point(row.getTimestamp(1).toInstant(), sample(row));
        return sql.ofDatabase(databaseId).query(THINNED, point, step, databaseId, source, from, to);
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

    /** Returns a database's wakes, newest first. */
    public CompletionStage<List<Wake>> wakes(String databaseId, Instant from, int limit) {
        String select =
                "SELECT at, phases FROM catalog.wake WHERE database_id = ? AND at >= ? ORDER BY at DESC LIMIT ?";
        Queries.Reader<Wake> wake =
                row -> new Wake(row.getTimestamp(1).toInstant(), ApiJson.read(row.getString(2), JsonNode.class));
        return sql.ofDatabase(databaseId).query(select, wake, databaseId, from, limit);
    }
}
