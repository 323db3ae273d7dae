package io.spg99.control.sql;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.text.Quoting;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.sql.runner.SqlLogin;
import io.spg99.control.sql.runner.SqlStatement;
import io.spg99.control.sql.runner.SqlWork;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Reads a request for SQL as {@code @neondatabase/serverless} sends it: {@code {"query", "params"}}, or {@code
 * {"queries": […]}} for a transaction, with options in headers. It ignores the fields that a newer client adds.
 */
final class SqlBody {

    static final String QUERY = "query";
    static final String PARAMS = "params";
    static final String QUERIES = "queries";
    static final String SCRIPT = "script";
    static final String READ_ONLY = "read_only";
    static final String REPLICA = "replica";
    static final String MIN_LSN = "min_lsn";
    static final String MAX_ROWS = "max_rows";

    static final int DEFAULT_MAX_ROWS = 1000;
    private static final int MAX_MAX_ROWS = 100_000;

    private static final Map<String, String> ISOLATION_LEVELS = Map.of(
            "ReadUncommitted", "READ UNCOMMITTED",
            "ReadCommitted", "READ COMMITTED",
            "RepeatableRead", "REPEATABLE READ",
            "Serializable", "SERIALIZABLE");

    private static final String RAW_TEXT = "Neon-Raw-Text-Output";
    private static final String ARRAY_MODE = "Neon-Array-Mode";

    private final ApiRequest request;
    private final JsonNode body;

    SqlBody(ApiRequest request, byte[] json) {
        this.request = request;
        this.body = SqlJson.read(json);
        List<String> forms =
                Stream.of(QUERY, QUERIES, SCRIPT).filter(body::hasNonNull).toList();
        if (forms.size() > 1) {
            throw ApiError.badField(
                    forms.getLast(), "the body has " + String.join(" and ", forms) + ": send only one of these fields");
        }
    }

    /** Returns everything that decides what runs and how it is answered. */
    String identity() {
        return header(RAW_TEXT) + " " + header(ARRAY_MODE) + " " + begin() + "\n" + body;
    }

    SqlWork work() {
        if (body.path(QUERIES).isMissingNode()) {
            return SqlWork.single(statement(body), header(RAW_TEXT), header(ARRAY_MODE));
        }
        if (!body.path(QUERIES).isArray()) {
            throw ApiError.badField(QUERIES, "field \"queries\" must be an array of {\"query\", \"params\"}");
        }
        checkCount(QUERIES, body.path(QUERIES).size());
        List<SqlStatement> statements = new ArrayList<>();
        body.path(QUERIES).forEach(query -> statements.add(statement(query)));
        for (int i = 0; i < statements.size() - 1; i++) {
            if (statements.get(i).endsTransaction()) {
                throw ApiError.badField(
                        QUERIES,
                        "statement " + (i + 1) + " of \"queries\" would end their transaction before the others have"
                                + " run: remove it, or send one request for each transaction");
            }
        }
        return SqlWork.transaction(begin(), statements, header(RAW_TEXT), header(ARRAY_MODE));
    }

    SqlStatement statement() {
        return statement(body);
    }

    /** Returns the statements of the field {@code script}, or empty if the body has none. */
    Optional<SqlWork> script() {
        JsonNode script = body.path(SCRIPT);
        if (script.isMissingNode()) {
            return Optional.empty();
        }
        if (!script.isTextual()) {
            throw ApiError.badField(SCRIPT, "field \"script\" must be a string");
        }
        SqlWork work = SqlWork.script(sendable(SCRIPT, script.textValue()), maxRows());
        if (work.turns().isEmpty()) {
            throw ApiError.badField(SCRIPT, "field \"script\" contains no statement");
        }
        checkCount(SCRIPT, work.turns().size());
        return Optional.of(work);
    }

    private int maxRows() {
        if (!body.has(MAX_ROWS)) {
            return DEFAULT_MAX_ROWS;
        }
        String number = body.path(MAX_ROWS).toString();
        if (!number.matches("[1-9][0-9]{0,8}") || Integer.parseInt(number) > MAX_MAX_ROWS) {
            throw ApiError.badField(MAX_ROWS, "field \"max_rows\" must be a number from 1 to " + MAX_MAX_ROWS);
        }
        return Integer.parseInt(number);
    }

    /** A zero would end the text early in PostgreSQL's protocol, and half a surrogate pair would arrive as "?". */
    private static String sendable(String field, String text) {
        if (text.codePoints().anyMatch(c -> c == 0 || Character.getType(c) == Character.SURROGATE)) {
            throw ApiError.field(
                    field,
                    "has a zero character or half of a surrogate pair, which PostgreSQL's text"
                            + " cannot hold: remove it, or send the value as bytea");
        }
        return text;
    }

    private static void checkCount(String field, int statements) {
        if (statements > SqlWork.MAX_STATEMENTS) {
            throw ApiError.field(field, "has more than " + SqlWork.MAX_STATEMENTS + " statements: send them in parts");
        }
    }

    /** Returns the login with the settings that the body asks for. */
    SqlLogin applyTo(SqlLogin login) {
        Map<String, String> settings = new HashMap<>();
        if (flag(READ_ONLY)) {
            settings.put("default_transaction_read_only", "on");
        }
        if (body.hasNonNull(MIN_LSN)) {
            String lsn = body.path(MIN_LSN).asText().strip();
            if (!lsn.matches("\\p{XDigit}{1,8}/\\p{XDigit}{1,8}")) {
                throw ApiError.badField(
                        MIN_LSN, "field \"min_lsn\" must be a result of pg_current_wal_lsn(), such as 0/16B3748");
            }
            settings.put("spg99.min_lsn", lsn);
        }
        return (flag(REPLICA) ? login.onReplica() : login).with(settings);
    }

    private boolean flag(String field) {
        JsonNode value = body.path(field);
        if (!value.isMissingNode() && !value.isBoolean()) {
            throw ApiError.field(field, "must be true or false");
        }
        return value.booleanValue();
    }

    private boolean header(String name) {
        return request.header(name)
                .filter(value -> value.equalsIgnoreCase("true"))
                .isPresent();
    }

    private String begin() {
        String level = request.header("Neon-Batch-Isolation-Level")
                .map(name -> {
                    String sql = ISOLATION_LEVELS.get(name);
                    if (sql == null) {
                        throw ApiError.badField(
                                "Neon-Batch-Isolation-Level",
                                "header \"Neon-Batch-Isolation-Level\" must be one of "
                                        + ISOLATION_LEVELS.keySet().stream()
                                                .sorted()
                                                .collect(Collectors.joining(", ")));
                    }
                    return " ISOLATION LEVEL " + sql;
                })
                .orElse("");
        return "BEGIN" + level + (header("Neon-Batch-Read-Only") ? " READ ONLY" : "")
                + (header("Neon-Batch-Deferrable") ? " DEFERRABLE" : "");
    }

    private static SqlStatement statement(JsonNode node) {
        JsonNode query = node.path(QUERY);
        JsonNode params = node.path(PARAMS);
        if (!query.isTextual()) {
            throw ApiError.badField(QUERY, "field \"query\" is missing or is not a string");
        }
        if (!params.isMissingNode() && !params.isNull() && !params.isArray()) {
            throw ApiError.badField(PARAMS, "field \"params\" must be an array, with a value for each $1, $2, …");
        }
        if (params.size() > Short.MAX_VALUE * 2 + 1) {
            throw ApiError.badField(PARAMS, "field \"params\" has too many values: a statement takes at most 65535");
        }
        return new SqlStatement(
                sendable(QUERY, query.textValue()),
                StreamSupport.stream(params.spliterator(), false)
                        .map(SqlBody::parameter)
                        .toList(),
                0,
                true);
    }

    /** Returns the text that PostgreSQL reads, or empty for NULL. */
    private static Optional<String> parameter(JsonNode value) {
        if (value.isNull()) {
            return Optional.empty();
        }
        return Optional.of(value.isArray() ? array(value, new StringBuilder()).toString() : text(value));
    }

    private static String text(JsonNode value) {
        if (value.isTextual() && value.textValue().indexOf(0) >= 0) {
            // PostgreSQL refuses a zero in a parameter with its own error.
            return value.textValue();
        }
        return sendable(PARAMS, value.isTextual() ? value.textValue() : value.toString());
    }

    private static StringBuilder array(JsonNode values, StringBuilder out) {
        out.append('{');
        for (int i = 0; i < values.size(); i++) {
            JsonNode value = values.get(i);
            out.append(i == 0 ? "" : ",");
            if (value.isArray()) {
                array(value, out);
            } else if (value.isNull()) {
                out.append("NULL");
            } else {
                out.append(Quoting.backslashed(text(value)));
            }
        }
        return out.append('}');
    }
}
