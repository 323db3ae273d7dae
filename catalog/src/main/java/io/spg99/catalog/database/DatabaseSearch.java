package io.spg99.catalog.database;

import static io.spg99.catalog.sql.Queries.queryPlannedEachTime;

import io.spg99.catalog.sql.CatalogSql;
import io.spg99.catalog.sql.LabelFilter;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.catalog.sql.Tallies;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.settings.Labels;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The databases of all tenants in one list, found by a part of their names or by their IDs. */
public final class DatabaseSearch {

    /** Unlike the tenant's own row, this can be in an index of the databases. */
    private static final String TENANT_NAME = "(d.spec ->> 'tenant')";

    private static final int FEW = 1000;

    /** The list can have these orders. Only the names and the age have indexes, because each index slows a wake. */
    public enum Order {
        NAME("d.name"),
        TENANT(TENANT_NAME),
        STATE(ImportRows.SHOWN_STATE),
        PROFILE("d.view ->> 'current_profile'"),
        LAST_USED_AT("(d.view ->> 'last_used_at')::timestamptz"),
        ACTIVE_CONNECTIONS("(d.view ->> 'active_connections')::integer"),
        STORAGE_BYTES("(d.view ->> 'storage_bytes')::bigint"),
        CREATED_AT("d.created_at");

        private final String expression;

        Order(String expression) {
            this.expression = expression;
        }

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }

        public static Optional<Order> parse(String word) {
            return Arrays.stream(values())
                    .filter(order -> order.word().equals(word))
                    .findFirst();
        }
    }

    /**
     * @param tenantId the one tenant that is asked for; empty for all
     * @param text a part of {@code tenant/database}, in any case, or a whole ID; empty for all
     */
    public record Question(
            Optional<String> tenantId,
            String text,
            Labels labels,
            Optional<Lifecycle> state,
            Order order,
            boolean descending,
            int limit,
            long offset,
            Optional<Instant> changedSince) {}

    /** @param states the number of databases in each state, regardless of the filter by state */
    public record Found(List<DatabaseRow> rows, SortedMap<String, Long> states) {
        public Found {
            rows = List.copyOf(rows);
        }
    }

    /** @param others has the rows that complete the page, in a list that begins with {@code awake} */
    public record WithAllAwake(List<DatabaseRow> awake, Found others) {}

    private final CatalogSql sql;

    public DatabaseSearch(CatalogSql sql) {
        this.sql = sql;
    }

    public CompletionStage<Found> find(Question question) {
        return sql.ofTenant(question.tenantId().orElse("")).transaction(connection -> {
            Supplier<SqlConditions> matching = matching(connection, question);
            SqlConditions wanted = wanted(connection, question, matching);
            return new Found(
                    rows(connection, question, wanted, question.limit(), question.offset()),
                    states(connection, question, matching));
        });
    }

    /** Serves an order that only the awake databases know. It reads no more sleeping ones than a page has. */
    public CompletionStage<WithAllAwake> findWithAllAwake(Question question) {
        return sql.ofTenant(question.tenantId().orElse("")).transaction(connection -> {
            Supplier<SqlConditions> matching = matching(connection, question);
            SqlConditions ready = wanted(connection, question, matching)
                    .and("d.state = 'ready'")
                    .and(ImportRows.MAY_NOT_BE_STOPPED);
            List<DatabaseRow> awake = rows(connection, question, ready, Integer.MAX_VALUE, 0);
            // A condition on the state would be wrong here, because the state can change between the two statements.
            SqlConditions rest = wanted(connection, question, matching)
                    .and("d.id <> ALL (?)", awake.stream().map(DatabaseRow::id).toList());
            int missing = Math.clamp(question.offset() + question.limit() - awake.size(), 0, question.limit());
            List<DatabaseRow> others =
                    rows(connection, question, rest, missing, Math.max(0, question.offset() - awake.size()));
            return new WithAllAwake(awake, new Found(others, states(connection, question, matching)));
        });
    }

    private static SqlConditions wanted(Connection connection, Question question, Supplier<SqlConditions> matching)
            throws SQLException {
        SqlConditions wanted = ChangeFilter.addTo(matching.get(), connection, question.changedSince());
        question.state().ifPresent(state -> wanted.and(ImportRows.hasState(state), state.word()));
        return wanted;
    }

    /** No index finds a part of a name. If few databases have it, their IDs spare each further statement that scan. */
    private static Supplier<SqlConditions> matching(Connection connection, Question question) throws SQLException {
        if (!question.text().isEmpty()) {
            SqlConditions all = conditions(question);
            String select = "SELECT d.id FROM catalog.listed_database d" + all.where() + " LIMIT ?";
            List<String> ids = queryPlannedEachTime(connection, select, Queries.TEXT, all.values(FEW + 1));
            if (ids.size() <= FEW) {
                return () -> new SqlConditions().and("d.id = ANY (?)", ids);
            }
        }
        return () -> conditions(question);
    }

    private static SqlConditions conditions(Question question) {
        return LabelFilter.addTo(new SqlConditions(), question.labels())
                .andIfPresent("d.tenant_id = ?", question.tenantId())
                .andIfPresent(
                        "(strpos(lower(" + TENANT_NAME + " || '/' || d.name), lower(?)) > 0 OR d.id = ?)",
                        Optional.of(question.text()).filter(text -> !text.isEmpty()));
    }

    /** Sorts only the IDs, because the rows are wide, and only some of them are needed. */
    private static List<DatabaseRow> rows(
            Connection connection, Question question, SqlConditions wanted, int limit, long offset)
            throws SQLException {
        String order = " ORDER BY " + order(question);
        String select = DatabaseRow.SELECT + "WHERE d.id = ANY (ARRAY(SELECT d.id FROM catalog.listed_database d"
                + wanted.where() + order + " LIMIT ? OFFSET ?))" + order;
        return queryPlannedEachTime(connection, select, DatabaseRow::read, wanted.values(limit, offset));
    }

    /** An index serves a descending order only without {@code NULLS LAST}. */
    private static String order(Question question) {
        String direction = question.descending() ? " DESC" : "";
        String tenant = question.tenantId().isPresent() ? "" : TENANT_NAME + ", ";
        String byFigure = question.order().expression + direction + " NULLS LAST, " + tenant + "d.name";
        return switch (question.order()) {
            case NAME -> "d.name" + direction + (tenant.isEmpty() ? "" : ", " + TENANT_NAME);
            case TENANT -> (tenant.isEmpty() ? "" : TENANT_NAME + direction + ", ") + "d.name";
            case CREATED_AT -> "d.created_at" + direction + ", " + tenant + "d.name";
            // A database does not write each use to the catalog, so one that is awake counts as used last.
            case LAST_USED_AT -> "d.state = 'ready'" + direction + ", " + byFigure;
            case STATE, PROFILE, ACTIVE_CONNECTIONS, STORAGE_BYTES -> byFigure;
        };
    }

    /** Without a search, the stopped databases are not counted. Their number is the tally minus all others. */
    private static SortedMap<String, Long> states(
            Connection connection, Question question, Supplier<SqlConditions> matching) throws SQLException {
        boolean all = question.text().isEmpty()
                && question.changedSince().isEmpty()
                && question.labels().isEmpty();
        SqlConditions wanted = all
                ? matching.get().and(ImportRows.MAY_NOT_BE_STOPPED)
                : ChangeFilter.addTo(matching.get(), connection, question.changedSince());
        String counted = "SELECT " + ImportRows.SHOWN_STATE + " AS shown, count(*) AS amount"
                + " FROM catalog.listed_database d" + wanted.where() + " GROUP BY 1";
        String withStopped = """
                WITH counted AS (%s)
                SELECT * FROM counted
                UNION ALL SELECT 'stopped', %s - coalesce(sum(amount), 0) FROM counted""".formatted(counted, Tallies.AMOUNT);
        Object[] values = all ? wanted.values(Tallies.databases(question.tenantId())) : wanted.values();
        Queries.Reader<Map.Entry<String, Long>> count = row -> Map.entry(row.getString(1), row.getLong(2));
        return queryPlannedEachTime(connection, all ? withStopped : counted, count, values).stream()
                .filter(state -> state.getValue() > 0)
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Long::sum, TreeMap::new));
    }
}
