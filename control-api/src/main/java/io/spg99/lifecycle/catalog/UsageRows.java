package io.spg99.lifecycle.catalog;

import io.spg99.lifecycle.metrics.MeterStore;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** What databases have used, by the hour, also those that are gone; and what the account's plan allows. */
public final class UsageRows {

    private static final String CU_HOURS = "coalesce(sum(u.cu_seconds), 0) / 3600";
    private static final String SENT = "coalesce(sum(u.sent_bytes), 0)::bigint";

    /** Usage in the time that is asked for; those that had none are there if they stored something. */
    private static final String BY_DATABASE = """
            WITH used AS (
                SELECT u.database_id, %s AS cu_hours, %s AS sent_bytes FROM catalog.usage u
                WHERE u.hour >= ? AND u.hour < ? GROUP BY u.database_id
            ), step AS (
                SELECT database_id, stored_bytes, least(history_bytes, stored_bytes) AS history_bytes, hour,
                       lead(hour, 1, 'infinity') OVER (PARTITION BY database_id ORDER BY hour) AS until
                FROM catalog.usage WHERE stored_bytes IS NOT NULL AND hour < ?
            ), stored AS (
                SELECT database_id, sum(stored_bytes) FILTER (WHERE until = 'infinity') AS at_end,
                       sum(stored_bytes * extract(epoch FROM least(until, ?) - greatest(hour, ?))) / 3600 AS byte_hours,
                       sum(history_bytes) FILTER (WHERE until = 'infinity') AS history_at_end,
                       sum(history_bytes * extract(epoch FROM least(until, ?) - greatest(hour, ?))) / 3600
                           AS history_byte_hours
                FROM step WHERE until > ? GROUP BY database_id
            )
            SELECT m.id, m.tenant, m.name, m.deleted_at, coalesce(used.cu_hours, 0), coalesce(used.sent_bytes, 0),
                   coalesce(stored.at_end, 0), coalesce(stored.byte_hours, 0),
                   coalesce(stored.history_at_end, 0), coalesce(stored.history_byte_hours, 0)
            FROM catalog.metered m LEFT JOIN used ON used.database_id = m.id LEFT JOIN stored ON stored.database_id = m.id
            WHERE (?::text IS NULL OR m.tenant_id = ?) AND (used.database_id IS NOT NULL OR stored.database_id IS NOT NULL)
            ORDER BY 5 DESC, 7 DESC, m.tenant, m.name, m.id""".formatted(CU_HOURS, SENT);

    private static final String BY_TIME = """
            SELECT date_trunc(?, u.hour, 'UTC') AS since, %s, %s
            FROM catalog.usage u JOIN catalog.metered m ON m.id = u.database_id
            WHERE u.hour >= ? AND u.hour < ? AND (?::text IS NULL OR m.tenant_id = ?) AND (u.cu_seconds > 0 OR u.sent_bytes > 0)
            GROUP BY since ORDER BY since""".formatted(CU_HOURS, SENT);

    /** Columns only grow by what is new: a database that sleeps, and one that does not change, add no rows. */
    private static final String NOTE_STORED = """
            INSERT INTO catalog.usage AS old (database_id, hour, stored_bytes, history_bytes)
            SELECT now.id, ?, now.bytes, now.history
            FROM (SELECT id, coalesce((view ->> 'storage_bytes')::bigint, 0) AS bytes,
                         coalesce((view ->> 'history_bytes')::bigint, 0) AS history
                  FROM catalog.database WHERE name IS NOT NULL AND id = ANY (?::text[])) now
            LEFT JOIN LATERAL (SELECT u.stored_bytes, u.history_bytes FROM catalog.usage u
                WHERE u.database_id = now.id AND u.stored_bytes IS NOT NULL ORDER BY u.hour DESC LIMIT 1) noted ON true
            WHERE (now.bytes, now.history) <> (coalesce(noted.stored_bytes, 0), coalesce(noted.history_bytes, 0))
            ORDER BY now.id
            ON CONFLICT (database_id, hour)
                DO UPDATE SET stored_bytes = excluded.stored_bytes, history_bytes = excluded.history_bytes""";

    private final Sql sql;
    private final Clock clock;
    private volatile Optional<String> exhausted = Optional.empty();

    UsageRows(Sql sql, Clock clock) {
        this.sql = sql;
        this.clock = clock;
    }

    /** A database is about to be created. */
    static void begin(Connection connection, DatabaseSpec spec, Instant now) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(
                "INSERT INTO catalog.metered (id, tenant_id, tenant, name, created_at) VALUES (?, ?, ?, ?, ?)")) {
            insert.setString(1, spec.databaseId());
            insert.setString(2, spec.tenantId());
            insert.setString(3, spec.tenant());
            insert.setString(4, spec.name());
            insert.setTimestamp(5, Timestamp.from(now));
            insert.executeUpdate();
        }
    }

    /** Reports show all usage of a database under its latest name. */
    static void rename(Connection connection, String databaseId, String name) throws SQLException {
        try (PreparedStatement update =
                connection.prepareStatement("UPDATE catalog.metered SET name = ? WHERE id = ?")) {
            update.setString(1, name);
            update.setString(2, databaseId);
            update.executeUpdate();
        }
    }

    /** A database is gone: it stores nothing any more. */
    static void end(Connection connection, String databaseId, Instant now) throws SQLException {
        try (PreparedStatement update =
                        connection.prepareStatement("UPDATE catalog.metered SET deleted_at = ? WHERE id = ?");
                PreparedStatement stored = connection.prepareStatement("INSERT INTO catalog.usage"
                        + " (database_id, hour, stored_bytes) VALUES (?, ?, 0)"
                        + " ON CONFLICT (database_id, hour) DO UPDATE SET stored_bytes = 0")) {
            update.setTimestamp(1, Timestamp.from(now));
            update.setString(2, databaseId);
            update.executeUpdate();
            stored.setString(1, databaseId);
            stored.setTimestamp(2, Timestamp.from(now.truncatedTo(ChronoUnit.HOURS)));
            stored.executeUpdate();
        }
    }

    /** An undeleted database counts again, with the names that it has now. */
    static void resume(Connection connection, DatabaseSpec spec) throws SQLException {
        Queries.update(
                connection,
                "UPDATE catalog.metered SET deleted_at = NULL, name = ?, tenant = ? WHERE id = ?",
                spec.name(),
                spec.tenant(),
                spec.databaseId());
    }

    /** In one order on all nodes, so that none waits for another that waits for it. */
    static void add(Connection connection, List<MeterStore.Used> used) throws SQLException {
        try (PreparedStatement add = connection.prepareStatement("INSERT INTO catalog.usage AS old"
                + " (database_id, hour, cu_seconds, sent_bytes) VALUES (?, ?, ?, ?)"
                + " ON CONFLICT (database_id, hour) DO UPDATE SET cu_seconds = old.cu_seconds + excluded.cu_seconds,"
                + " sent_bytes = old.sent_bytes + excluded.sent_bytes")) {
            for (MeterStore.Used one : used.stream()
                    .sorted(Comparator.comparing(MeterStore.Used::databaseId).thenComparing(MeterStore.Used::hour))
                    .toList()) {
                add.setString(1, one.databaseId());
                add.setTimestamp(2, Timestamp.from(one.hour()));
                add.setDouble(3, one.cuSeconds());
                add.setLong(4, one.sentBytes());
                add.addBatch();
            }
            add.executeBatch();
        }
    }

    /** It reads the views in a second statement, which sees every change whose mark the first has taken. */
    static void noteStored(Connection connection, Instant now) throws SQLException {
        List<String> resized = Queries.query(
                connection,
                "DELETE FROM catalog.resized WHERE id IN (SELECT id FROM catalog.resized FOR UPDATE SKIP LOCKED) RETURNING id",
                row -> row.getString(1));
        if (!resized.isEmpty()) {
            Queries.update(connection, NOTE_STORED, now.truncatedTo(ChronoUnit.HOURS), resized.toArray(String[]::new));
        }
    }

    /** The first moment of the month that it is now. */
    public Instant month() {
        return clock.instant()
                .atOffset(ZoneOffset.UTC)
                .withDayOfMonth(1)
                .truncatedTo(ChronoUnit.DAYS)
                .toInstant();
    }

    /** Looks whether what the plan allows is used up. */
    CompletionStage<Done> look() {
        return sql.transaction(connection -> {
            Plan plan = Plan.read(connection);
            if (plan.limits().isEmpty()) {
                exhausted = Optional.empty();
                return Done.getInstance();
            }
            try (PreparedStatement sum = connection.prepareStatement(
                    "SELECT " + CU_HOURS + ", " + SENT + " FROM catalog.usage u WHERE u.hour >= ?")) {
                sum.setTimestamp(1, Timestamp.from(month()));
                try (ResultSet row = sum.executeQuery()) {
                    row.next();
                    exhausted = plan.exhausted(row.getDouble(1), row.getLong(2));
                }
            }
            return Done.getInstance();
        });
    }

    /** Why no database may wake now; empty if they may. As of the last look, which is a minute ago at most. */
    public Optional<String> exhausted() {
        return exhausted;
    }

    /** Holds here at once, on other nodes within a minute. */
    public CompletionStage<Done> choose(Plan plan) {
        return sql.<Done>transaction(connection -> {
                    try (PreparedStatement update =
                            connection.prepareStatement("UPDATE catalog.account SET plan = ? WHERE id = ?")) {
                        update.setString(1, plan.word());
                        update.setString(2, Account.ONLY);
                        update.executeUpdate();
                        return Done.getInstance();
                    }
                })
                .thenCompose(done -> look());
    }

    /**
     * @param storedBytes     at the end of the time that was asked for
     * @param storedByteHours over all of it
     * @param historyBytes    the part of {@code storedBytes} that only the history needs
     */
    public record OfDatabase(
            String id,
            String tenant,
            String name,
            Optional<Instant> deletedAt,
            double cuHours,
            long egressBytes,
            long storedBytes,
            double storedByteHours,
            long historyBytes,
            double historyByteHours) {

        /** The usage of a database without history. */
        public OfDatabase(
                String id,
                String tenant,
                String name,
                Optional<Instant> deletedAt,
                double cuHours,
                long egressBytes,
                long storedBytes,
                double storedByteHours) {
            this(id, tenant, name, deletedAt, cuHours, egressBytes, storedBytes, storedByteHours, 0, 0);
        }
    }

    public record OfTime(Instant since, double cuHours, long egressBytes) {}

    /**
     * @param databases who used most comes first
     * @param times     hours, or days where there would be many
     */
    public record Usage(List<OfDatabase> databases, List<OfTime> times) {
        public Usage {
            databases = List.copyOf(databases);
            times = List.copyOf(times);
        }
    }

    /** More hours than that are shown as days. */
    private static final Duration HOURS_SHOWN = Duration.ofDays(2);

    /**
     * @param tenantId the one that may be seen; empty for all
     * @param from     whole hours, as {@code to} is
     */
    public CompletionStage<Usage> read(Optional<String> tenantId, Instant from, Instant to) {
        return sql.transaction(connection ->
                new Usage(databases(connection, tenantId, from, to), times(connection, tenantId, from, to)));
    }

    private static List<OfDatabase> databases(
            Connection connection, Optional<String> tenantId, Instant from, Instant to) throws SQLException {
        List<OfDatabase> databases = new ArrayList<>();
        try (PreparedStatement select = connection.prepareStatement(BY_DATABASE)) {
            int next = 1;
            for (Instant time : List.of(from, to, to, to, from, to, from, from)) {
                select.setTimestamp(next++, Timestamp.from(time));
            }
            select.setString(next++, tenantId.orElse(null));
            select.setString(next, tenantId.orElse(null));
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    databases.add(new OfDatabase(
                            rows.getString(1),
                            rows.getString(2),
                            rows.getString(3),
                            Optional.ofNullable(rows.getTimestamp(4)).map(Timestamp::toInstant),
                            rows.getDouble(5),
                            rows.getLong(6),
                            rows.getLong(7),
                            rows.getDouble(8),
                            rows.getLong(9),
                            rows.getDouble(10)));
                }
            }
        }
        return databases;
    }

    private static List<OfTime> times(Connection connection, Optional<String> tenantId, Instant from, Instant to)
            throws SQLException {
        List<OfTime> times = new ArrayList<>();
        try (PreparedStatement select = connection.prepareStatement(BY_TIME)) {
            select.setString(1, Duration.between(from, to).compareTo(HOURS_SHOWN) > 0 ? "day" : "hour");
            select.setTimestamp(2, Timestamp.from(from));
            select.setTimestamp(3, Timestamp.from(to));
            select.setString(4, tenantId.orElse(null));
            select.setString(5, tenantId.orElse(null));
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    times.add(new OfTime(rows.getTimestamp(1).toInstant(), rows.getDouble(2), rows.getLong(3)));
                }
            }
        }
        return times;
    }
}
