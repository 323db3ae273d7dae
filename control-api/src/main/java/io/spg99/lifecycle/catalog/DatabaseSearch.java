package io.spg99.lifecycle.catalog;

import io.spg99.lifecycle.database.Lifecycle;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;

/** The databases of all tenants in one list, found by a part of their names. */
public final class DatabaseSearch {

    /** Unlike the tenant's own row, this can be in an index of the databases. */
    private static final String TENANT_NAME = "(d.spec ->> 'tenant')";

    /** What the list can be ordered by. Only the names and the age have indexes, because each index slows a wake. */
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
     * @param text     part of {@code tenant/database}, in any case; empty for all
     */
    public record Question(
            Optional<String> tenantId,
            String text,
            Optional<Lifecycle> state,
            Order order,
            boolean descending,
            int limit,
            long offset) {}

    /** @param states how many there are of each state, whichever was asked for */
    public record Found(List<DatabaseRow> rows, SortedMap<String, Long> states) {
        public Found {
            rows = List.copyOf(rows);
        }
    }

    /** Conditions that are asked for, and no others: PostgreSQL finds more in its indexes then. */
    private static final class Filter {
        private final List<String> conditions = new ArrayList<>(List.of("d.name IS NOT NULL"));
        private final List<String> values = new ArrayList<>();

        static Filter of(Question question) {
            Filter filter = new Filter();
            question.tenantId().ifPresent(tenant -> filter.add("d.tenant_id = ?", tenant));
            if (!question.text().isEmpty()) {
                filter.add("strpos(lower(" + TENANT_NAME + " || '/' || d.name), lower(?)) > 0", question.text());
            }
            return filter;
        }

        void add(String condition, String value) {
            conditions.add(condition);
            values.add(value);
        }

        String where() {
            return " WHERE " + String.join(" AND ", conditions);
        }

        /** @return number of the next parameter */
        int set(PreparedStatement select) throws SQLException {
            for (int i = 0; i < values.size(); i++) {
                select.setString(i + 1, values.get(i));
            }
            return values.size() + 1;
        }
    }

    private final Sql sql;

    DatabaseSearch(Sql sql) {
        this.sql = sql;
    }

    public CompletionStage<Found> find(Question question) {
        return sql.transaction(connection -> new Found(rows(connection, question), states(connection, question)));
    }

    /** Sorts nothing but ids: the rows themselves are wide, and only some are wanted. */
    private static List<DatabaseRow> rows(Connection connection, Question question) throws SQLException {
        Filter filter = Filter.of(question);
        question.state().ifPresent(state -> filter.add(ImportRows.hasState(state), state.word()));
        String order = " ORDER BY " + order(question);
        try (PreparedStatement select = Queries.plannedEachTime(
                connection,
                DatabaseRows.SELECT + "WHERE d.id = ANY (ARRAY(SELECT d.id FROM catalog.database d" + filter.where()
                        + order + " LIMIT ? OFFSET ?))" + order)) {
            int next = filter.set(select);
            select.setInt(next, question.limit());
            select.setLong(next + 1, question.offset());
            return DatabaseRows.rows(select);
        }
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

    /** Without a search, the stopped databases are not counted: they are what is left of the tally. */
    private static SortedMap<String, Long> states(Connection connection, Question question) throws SQLException {
        Filter filter = Filter.of(question);
        String counted = "SELECT " + ImportRows.SHOWN_STATE + " AS shown, count(*) AS amount FROM catalog.database d"
                + filter.where();
        boolean all = question.text().isEmpty();
        String text =
                all ? """
                WITH counted AS (%s AND %s GROUP BY 1)
                SELECT * FROM counted
                UNION ALL SELECT 'stopped', %s - coalesce(sum(amount), 0) FROM counted""".formatted(counted, ImportRows.MAY_NOT_BE_STOPPED, Tallies.AMOUNT) : counted + " GROUP BY 1";
        try (PreparedStatement select = Queries.plannedEachTime(connection, text)) {
            int next = filter.set(select);
            if (all) {
                select.setString(next, Tallies.databases(question.tenantId()));
            }
            SortedMap<String, Long> states = new TreeMap<>();
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    if (rows.getLong(2) > 0) {
                        states.merge(rows.getString(1), rows.getLong(2), Long::sum);
                    }
                }
            }
            return states;
        }
    }
}
