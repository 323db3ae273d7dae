package io.spg99.catalog.usage;

import static io.spg99.catalog.sql.Queries.queryPlannedEachTime;
import static io.spg99.catalog.sql.Queries.update;

import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.LabelFilter;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.settings.Labels;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Reads what the databases have used in a period. No method holds more than a page of databases in memory. */
public record UsageReports(CatalogSql sql) {

    /** Each database's hours are rounded to this many decimals before they are added, so the rows add up to a total. */
    private static final int DECIMALS = 6;

    /** A longer period is shown in days instead of hours. */
    private static final Duration HOURS_SHOWN = Duration.ofDays(2);

    /** A page looks at this many databases at a time, once it has met one without usage. */
    private static final int FURTHER_CANDIDATES = 500;

    /** The margin is for usage that is dated after a deletion, because a writer was still stopping or a clock differs. */
    private static final Duration AFTER_DELETION = Duration.ofDays(1);

    private static final String CANDIDATES =
            "SELECT m.*, ?::timestamptz AS since, ?::timestamptz AS until FROM catalog.metered m";

    private static final String COLUMNS = """
            m.id, m.tenant, m.name, m.parent_id, m.labels, m.deleted_at,
            m.deleted_at IS NOT NULL AND m.name ~ '%s' AS rehearsal,
            (cu_seconds * 1e%2$d / 3600)::bigint AS cu, sent_bytes AS sent,
            stored_bytes AS stored, (stored_byte_hours::float8 * 1e%2$d / 2 ^ 30)::bigint AS stored_hours,
            history_bytes AS history, (history_byte_hours::float8 * 1e%2$d / 2 ^ 30)::bigint AS history_hours""".formatted(RehearsalNames.PATTERN, DECIMALS);

    private static final String SUMS = "sum(cu)::bigint, sum(sent)::bigint, sum(stored)::bigint,"
            + " sum(stored_hours)::bigint, sum(history)::bigint, sum(history_hours)::bigint";

    /**
     * @param tenantId the one tenant whose usage counts; empty for all
     * @param database the names or IDs of a tenant and its database; a name also selects the deleted ones that had it
     * @param from a whole hour, as is {@code to}
     */
    public record Question(
            Optional<String> tenantId, Optional<List<String>> database, Labels labels, Instant from, Instant to) {

        private SqlConditions databases() {
            SqlConditions wanted = new SqlConditions().andIfPresent("m.tenant_id = ?", tenantId);
            database.ifPresent(names -> wanted.and("? IN (m.tenant, m.tenant_id)", names.getFirst())
                    .and("(m.name = ? OR m.id = ?)", names.getLast(), names.getLast()));
            return wanted;
        }

        private SqlConditions conditions() {
            return LabelFilter.addTo(databases(), "m.labels", labels)
                    .and("coalesce(m.deleted_at, 'infinity') >= ?", from.minus(AFTER_DELETION));
        }

        /** Returns the parameters of {@link #CANDIDATES} with these conditions. */
        private Object[] values(SqlConditions conditions) {
            return Stream.concat(Stream.of(from, to), Stream.of(conditions.values()))
                    .toArray();
        }
    }

    /**
     * @param storedBytes the size at the end of the period
     * @param storedGibHours the sum over the whole period
     * @param historyBytes the part of {@code storedBytes} that only the history needs
     */
    public record Amounts(
            BigDecimal cuHours,
            long egressBytes,
            long storedBytes,
            BigDecimal storedGibHours,
            long historyBytes,
            BigDecimal historyGibHours) {}

    /**
     * @param labels the present ones, or the last ones of a deleted database
     * @param rehearsal whether it is a deleted branch of a rehearsal
     */
    public record OfDatabase(
            String id,
            String tenant,
            String name,
            Optional<String> parentId,
            Labels labels,
            Optional<Instant> deletedAt,
            boolean rehearsal,
            Amounts amounts) {}

    public record OfTenant(String tenant, Amounts amounts) {}

    public record OfTime(Instant since, double cuHours, long egressBytes) {}

    /**
     * @param databases a page, in which the one that has used most comes first
     * @param tenants a page, by name
     * @param times hours, or days if the period is long
     */
    public record Summary(
            Amounts amounts,
            List<OfDatabase> databases,
            long databaseCount,
            List<OfTenant> tenants,
            long tenantCount,
            List<OfTime> times) {}

    /** @param next the ID after which the next page begins, or empty if this is the last one */
    public record Page(List<OfDatabase> databases, Optional<String> next) {}

    /** Returns whether the question's tenant has ever had the database that it names. */
    public CompletionStage<Boolean> knowsDatabase(Question question) {
        SqlConditions wanted = question.databases();
        return queue(question)
                .transaction(connection -> Queries.exists(
                        connection, "SELECT FROM catalog.metered m" + wanted.where() + " LIMIT 1", wanted.values()));
    }

    /** Reads the usage of all databases that the question selects. */
    public CompletionStage<Summary> summary(Question question, int limit, long offset) {
        record Line(String kind, OfDatabase row, long databases, long tenants) {}
        Queries.Reader<Line> line = row ->
                new Line(row.getString("kind"), ofDatabase(row), row.getLong("databases"), row.getLong("tenants"));
        SqlConditions wanted = question.conditions();
        String select = summarySql(question, limit, offset);
        return queue(question).transaction(connection -> {
            update(connection, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; " + UsageSums.WITHOUT_JIT);
            List<Line> lines = queryPlannedEachTime(connection, select, line, question.values(wanted));
            Line all = lines.getLast();
            return new Summary(
                    all.row().amounts(),
                    lines.stream()
                            .filter(one -> one.kind().equals("database"))
                            .map(Line::row)
                            .toList(),
                    all.databases(),
                    lines.stream()
                            .filter(one -> one.kind().equals("tenant"))
                            .map(one ->
                                    new OfTenant(one.row().tenant(), one.row().amounts()))
                            .toList(),
                    all.tenants(),
                    times(connection, question));
        });
    }

    /**
     * One statement reads both lists and the totals, so they agree. Each tenant gets one row for the deleted branches of
     * its rehearsals, of which one command makes hundreds. No database can have that row's name or ID.
     */
    private static String summarySql(Question question, int limit, long offset) {
        return """
                WITH used AS (SELECT %1$s FROM (%2$s) m, LATERAL (%3$s) sums),
                rehearsals AS (
                    SELECT '(rehearsals)', tenant, '(rehearsals)', NULL, NULL, max(deleted_at), true, %4$s
                    FROM used WHERE rehearsal GROUP BY tenant),
                listed AS NOT MATERIALIZED (SELECT * FROM used WHERE NOT rehearsal UNION ALL SELECT * FROM rehearsals),
                tenants (tenant, databases, cu, sent, stored, stored_hours, history, history_hours) AS (
                    SELECT tenant, count(*), %4$s FROM listed GROUP BY tenant)
                (SELECT *, 'database' AS kind, 0 AS databases, 0 AS tenants FROM listed
                 ORDER BY cu DESC, stored DESC, tenant, name, id LIMIT %5$d OFFSET %6$d)
                UNION ALL
                (SELECT '', tenant, '', NULL, NULL, NULL, false, cu, sent, stored, stored_hours, history, history_hours, 'tenant', 0, 0
                 FROM tenants ORDER BY tenant COLLATE "C" LIMIT %5$d OFFSET %6$d)
                UNION ALL
                SELECT '', '', '', NULL, NULL, NULL, false, %4$s, 'all', sum(databases), count(*) FROM tenants""".formatted(
                        COLUMNS,
                        CANDIDATES + question.conditions().where(),
                        UsageSums.of(question.from(), question.to()),
                        SUMS,
                        limit,
                        offset);
    }

    /** Without a filter all rows of the period count, and reading them in the order of their hours is much faster. */
    private static List<OfTime> times(Connection connection, Question question) throws SQLException {
        boolean ofAll = question.tenantId().isEmpty()
                && question.database().isEmpty()
                && question.labels().isEmpty();
        SqlConditions wanted = question.conditions();
        String select = """
                SELECT date_trunc('%s', hour, 'UTC'), sum(cu_seconds) / 3600, sum(sent_bytes)::bigint
                FROM (SELECT hour, sum(cu_seconds) AS cu_seconds, sum(sent_bytes) AS sent_bytes FROM (%s) m %s
                      WHERE cu_seconds > 0 OR sent_bytes > 0 GROUP BY hour) hours
                GROUP BY 1 ORDER BY 1""".formatted(
                        Duration.between(question.from(), question.to()).compareTo(HOURS_SHOWN) > 0 ? "day" : "hour",
                        CANDIDATES + wanted.where(),
                        ofAll
                                ? "JOIN catalog.usage ON database_id = m.id AND hour >= m.since AND hour < m.until"
                                : ", LATERAL " + UsageSums.HOURS + " u");
        Queries.Reader<OfTime> time =
                row -> new OfTime(row.getTimestamp(1).toInstant(), row.getDouble(2), row.getLong(3));
        return queryPlannedEachTime(connection, select, time, question.values(wanted));
    }

    /**
     * Lists the databases in the order of their IDs, and reads only those of the page. An ID never changes, so no
     * database moves to another page while usage grows or others come and go. For that, each rehearsal has its own row.
     *
     * @param after an ID, or empty for the first page
     */
    public CompletionStage<Page> page(Question question, String after, int limit) {
        return queue(question).transaction(connection -> {
            update(connection, UsageSums.WITHOUT_JIT);
            List<OfDatabase> found = new ArrayList<>();
            String last = after;
            for (int most = limit + 1; ; most = FURTHER_CANDIDATES) {
                List<Candidate> candidates = candidates(connection, question, last, most);
                candidates.stream().filter(Candidate::hasUsage).forEach(one -> found.add(one.row()));
                if (found.size() > limit) {
                    return new Page(
                            List.copyOf(found.subList(0, limit)),
                            Optional.of(found.get(limit - 1).id()));
                }
                if (candidates.size() < most) {
                    return new Page(List.copyOf(found), Optional.empty());
                }
                last = candidates.getLast().row().id();
            }
        });
    }

    private record Candidate(OfDatabase row, boolean hasUsage) {}

    /** With the limit outside, the planner could sum the usage of all databases, and sort them afterwards. */
    private static List<Candidate> candidates(Connection connection, Question question, String after, int most)
            throws SQLException {
        SqlConditions wanted = question.conditions().and("m.id > ?", after);
        String select = "SELECT %s FROM (%s ORDER BY m.id LIMIT %d) m LEFT JOIN LATERAL (%s) sums ON true ORDER BY m.id"
                .formatted(COLUMNS, CANDIDATES + wanted.where(), most, UsageSums.of(question.from(), question.to()));
        Queries.Reader<Candidate> candidate = row -> new Candidate(ofDatabase(row), row.getObject("cu") != null);
        return queryPlannedEachTime(connection, select, candidate, question.values(wanted));
    }

    private CatalogSql queue(Question question) {
        return sql.ofTenant(question.tenantId().orElse(""));
    }

    private static OfDatabase ofDatabase(ResultSet row) throws SQLException {
        return new OfDatabase(
                row.getString("id"),
                row.getString("tenant"),
                row.getString("name"),
                Optional.ofNullable(row.getString("parent_id")),
                Optional.ofNullable(row.getString("labels")).map(Labels::parse).orElse(Labels.NONE),
                Optional.ofNullable(row.getTimestamp("deleted_at")).map(Timestamp::toInstant),
                row.getBoolean("rehearsal"),
                new Amounts(
                        BigDecimal.valueOf(row.getLong("cu"), DECIMALS),
                        row.getLong("sent"),
                        row.getLong("stored"),
                        BigDecimal.valueOf(row.getLong("stored_hours"), DECIMALS),
                        row.getLong("history"),
                        BigDecimal.valueOf(row.getLong("history_hours"), DECIMALS)));
    }
}
