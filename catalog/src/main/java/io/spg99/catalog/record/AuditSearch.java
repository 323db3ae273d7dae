package io.spg99.catalog.record;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.KeyScope;
import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.SqlConditions;
import io.spg99.lifecycle.model.ApiJson;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Selects entries of the audit log. An empty part selects all.
 *
 * <p>For a frequent value, PostgreSQL would read all entries from the newest on, and expect to fill the page soon. But
 * the entries of a revoked key or a deleted database are all old. So the query asks for the order of that value's own
 * index, which {@code = ANY} keeps the planner from simplifying.
 *
 * @param tenant a name or an id
 * @param name   of a tenant, a database or another object
 * @param key    a name or an id
 * @param person a name or a subject
 */
public record AuditSearch(
        Optional<Instant> since,
        Optional<Instant> until,
        Optional<String> tenant,
        Optional<String> database,
        Optional<String> name,
        Optional<String> key,
        Optional<String> action,
        Optional<String> result,
        Optional<String> person) {

    /** Each has an index in {@code audit-indexes.sql}. */
    private record Column(String condition, String order) {

        static Column exact(String expression) {
            return new Column(expression + " = ANY (ARRAY[?::text])", expression + " DESC, id DESC");
        }

        static Column inAnyCase(String expression) {
            String lower = "lower(" + expression + ")";
            return new Column(lower + " = ANY (ARRAY[lower(?)])", lower + " DESC, id DESC");
        }
    }

    private static final Column TENANT = Column.exact("tenant");
    private static final Column TENANT_ID = Column.exact("tenant_id");
    private static final Column DATABASE = Column.exact("body ->> 'database'");
    private static final Column TARGET = Column.exact("body ->> 'target'");
    private static final Column KEY_ID = Column.exact("body ->> 'key_id'");
    private static final Column KEY_NAME = Column.exact("body ->> 'key_name'");
    private static final Column PERSON = Column.inAnyCase("body ->> 'person'");
    private static final Column SUBJECT = Column.exact("body ->> 'subject'");
    private static final Column ACTION = Column.inAnyCase("body ->> 'action'");
    private static final Column RESULT = Column.exact("body ->> 'result'");

    /** This index has no order. The sum keeps the planner from taking that of the primary key. */
    private static final Column DATABASES = new Column("databases @> ARRAY[?::text]", "id + 0 DESC");

    private record Term(Column column, String value) {}

    /** One of the terms must hold. */
    private record Match(List<Term> terms) {

        static Optional<Match> of(Optional<String> value, Column... columns) {
            return value.map(text -> new Match(
                    Stream.of(columns).map(column -> new Term(column, text)).toList()));
        }

        SqlConditions addTo(SqlConditions wanted) {
            return wanted.and(
                    terms.stream().map(term -> term.column().condition()).collect(Collectors.joining(" OR ", "(", ")")),
                    terms.stream().map(Term::value).toArray());
        }

        long estimatedRows(Connection connection) throws SQLException {
            SqlConditions wanted = addTo(new SqlConditions());
            String explain = "EXPLAIN (FORMAT JSON) SELECT FROM catalog.audit" + wanted.where();
            String plan = Queries.queryPlannedEachTime(connection, explain, Queries.TEXT, wanted.values())
                    .getFirst();
            return ApiJson.read(plan, JsonNode.class).at("/0/Plan/Plan Rows").asLong();
        }
    }

    /** Every entry matches. Unlike the primary key, the index of the results has the times. */
    private static final Match ANY = new Match(Stream.of(AuditEntry.OK, AuditEntry.REFUSED, AuditEntry.FAILED)
            .map(result -> new Term(RESULT, result))
            .toList());

    record Query(String text, List<Object> values) {}

    /** Returns the query for the entries below the id {@code before} that {@code reader} may see, newest first. */
    Query query(Connection connection, ApiKey reader, long before, int limit) throws SQLException {
        List<Match> others = new ArrayList<>(matches(reader));
        Match leading = others.size() > 1 ? rarest(connection, others) : others.isEmpty() ? ANY : others.getFirst();
        others.remove(leading);
        StringJoiner parts = new StringJoiner(" UNION ALL ");
        List<Object> values = new ArrayList<>();
        for (Term term : leading.terms()) {
            SqlConditions wanted = visible(reader)
                    .and(term.column().condition(), term.value())
                    .and("id < ?", before)
                    .andIfPresent("at >= ?", since)
                    .andIfPresent("at < ?", until);
            others.forEach(match -> match.addTo(wanted));
            parts.add("(SELECT id, at, tenant, body, count FROM catalog.audit%s ORDER BY %s LIMIT %d)"
                    .formatted(wanted.where(), term.column().order(), limit));
            values.addAll(List.of(wanted.values()));
        }
        return new Query(
                "SELECT DISTINCT ON (id) * FROM (%s) found ORDER BY id DESC LIMIT %d".formatted(parts, limit), values);
    }

    /** If few entries have all values, the search reads every entry of the leading one. */
    private static Match rarest(Connection connection, List<Match> matches) throws SQLException {
        TreeMap<Long, Match> byRows = new TreeMap<>();
        for (Match match : matches) {
            byRows.putIfAbsent(match.estimatedRows(connection), match);
        }
        return byRows.firstEntry().getValue();
    }

    private List<Match> matches(ApiKey reader) {
        return Stream.of(
                        Match.of(database, DATABASE, DATABASES),
                        Match.of(name, TENANT, TENANT_ID, DATABASE, DATABASES, TARGET),
                        Match.of(person, PERSON, SUBJECT),
                        Match.of(key, KEY_NAME, KEY_ID),
                        Match.of(tenant, TENANT, TENANT_ID),
                        Match.of(action, ACTION),
                        Match.of(result, RESULT),
                        Match.of(ownTenant(reader), TENANT_ID))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<String> ownTenant(ApiKey reader) {
        return reader.scope() == KeyScope.TENANT ? Optional.of(reader.tenantId().orElseThrow()) : Optional.empty();
    }

    private static SqlConditions visible(ApiKey reader) {
        return switch (reader.scope()) {
            case GLOBAL -> new SqlConditions();
            case ACCOUNT -> new SqlConditions().and("readers <> ?", KeyScope.GLOBAL.word());
            case TENANT -> new SqlConditions().and("readers = ?", KeyScope.TENANT.word());
            case BRANCHES -> throw new IllegalArgumentException("a branch key cannot read the audit log");
        };
    }
}
