package io.spg99.lifecycle.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import io.spg99.lifecycle.model.Json;
import io.spg99.lifecycle.sql.SqlStatement;
import io.spg99.lifecycle.sql.SqlWork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;

/**
 * A request for SQL, as {@code @neondatabase/serverless} sends it: {@code {"query", "params"}}, or {@code {"queries": […]}} for a
 * transaction, with headers that say how. Fields that a newer client sends are passed over.
 */
final class SqlBody {

    static final String QUERY = "query";
    static final String PARAMS = "params";
    static final String QUERIES = "queries";
    static final String SCRIPT = "script";
    static final String READ_ONLY = "read_only";
    static final String MAX_ROWS = "max_rows";

    static final int DEFAULT_MAX_ROWS = 1000;
    private static final int MAX_MAX_ROWS = 100_000;

    private static final Map<String, String> ISOLATION_LEVELS = Map.of(
            "ReadUncommitted", "READ UNCOMMITTED",
            "ReadCommitted", "READ COMMITTED",
            "RepeatableRead", "REPEATABLE READ",
            "Serializable", "SERIALIZABLE");

    /** Each takes memory beside its text: a body of nothing but brackets would take many times its size. */
    private static final int MAX_TOKENS = 1_000_000;

    /** Digits stay as they were sent. */
    private static final ObjectReader READER = Json.MAPPER
            .reader()
            .with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
            .with(Json.MAPPER
                    .getFactory()
                    .rebuild()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxTokenCount(MAX_TOKENS)
                            .build())
                    .build());

    private final ApiRequest request;
    private final JsonNode body;

    SqlBody(ApiRequest request, byte[] json) {
        this.request = request;
        try {
            this.body = READER.readTree(json);
        } catch (StreamConstraintsException e) {
            throw ApiError.badRequest("the body has too many values, or one inside too many others: send it in parts");
        } catch (JsonProcessingException e) {
            throw ApiError.badRequest("the body is not valid JSON: send {\"query\": \"SELECT 1\", \"params\": []}");
        } catch (IOException e) {
            throw ApiError.badRequest("the body is not valid UTF-8: send JSON in UTF-8");
        }
    }

    SqlWork work() {
        boolean rawText = header("Neon-Raw-Text-Output");
        boolean arrayMode = header("Neon-Array-Mode");
        if (!body.path(QUERIES).isMissingNode()) {
            if (!body.path(QUERIES).isArray()) {
                throw ApiError.badField(QUERIES, "field \"queries\" must be an array of {\"query\", \"params\"}");
            }
            checkCount(QUERIES, body.path(QUERIES).size());
            List<SqlStatement> statements = new ArrayList<>();
            body.path(QUERIES).forEach(query -> statements.add(statement(query)));
            return SqlWork.transaction(begin(), statements, rawText, arrayMode);
        }
        return SqlWork.single(statement(body), rawText, arrayMode);
    }

    /** Several statements in one text, for who reads the results one after the other; empty if it is not asked for that. */
    Optional<SqlWork> script() {
        JsonNode script = body.path(SCRIPT);
        if (script.isMissingNode()) {
            return Optional.empty();
        }
        JsonNode maxRows = body.path(MAX_ROWS);
        if (!script.isTextual()) {
            throw ApiError.badField(SCRIPT, "field \"script\" must be a string");
        }
        if (!maxRows.isMissingNode()
                && !(maxRows.isInt() && maxRows.intValue() >= 1 && maxRows.intValue() <= MAX_MAX_ROWS)) {
            throw ApiError.badField(MAX_ROWS, "field \"max_rows\" must be a number from 1 to " + MAX_MAX_ROWS);
        }
        SqlWork work = SqlWork.script(script.textValue(), maxRows.asInt(DEFAULT_MAX_ROWS));
        if (work.turns().isEmpty()) {
            throw ApiError.badField(SCRIPT, "field \"script\" has no statement in it");
        }
        checkCount(SCRIPT, work.turns().size());
        return Optional.of(work);
    }

    private static void checkCount(String field, int statements) {
        if (statements > SqlWork.MAX_STATEMENTS) {
            throw ApiError.badField(
                    field,
                    "field \"" + field + "\" has more than " + SqlWork.MAX_STATEMENTS
                            + " statements: send them in parts");
        }
    }

    boolean isReadOnly() {
        JsonNode readOnly = body.path(READ_ONLY);
        if (!readOnly.isMissingNode() && !readOnly.isBoolean()) {
            throw ApiError.badField(READ_ONLY, "field \"read_only\" must be true or false");
        }
        return readOnly.booleanValue();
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
            throw ApiError.badField(QUERY, "field \"query\" is missing, or no string");
        }
        if (!params.isMissingNode() && !params.isNull() && !params.isArray()) {
            throw ApiError.badField(PARAMS, "field \"params\" must be an array, with a value for each $1, $2, …");
        }
        if (params.size() > Short.MAX_VALUE * 2 + 1) {
            throw ApiError.badField(PARAMS, "field \"params\" has more values than a statement can take: 65535");
        }
        return new SqlStatement(
                query.textValue(),
                StreamSupport.stream(params.spliterator(), false)
                        .map(SqlBody::text)
                        .toList(),
                0,
                true);
    }

    /** As PostgreSQL reads it; empty for NULL. */
    private static Optional<String> text(JsonNode value) {
        if (value.isNull()) {
            return Optional.empty();
        }
        return Optional.of(value.isArray() ? array(value) : value.isObject() ? value.toString() : value.asText());
    }

    private static String array(JsonNode values) {
        return StreamSupport.stream(values.spliterator(), false)
                .map(value -> value.isArray()
                        ? array(value)
                        : text(value)
                                .map(text -> "\"" + text.replace("\\", "\\\\").replace("\"", "\\\"") + "\"")
                                .orElse("NULL"))
                .collect(Collectors.joining(",", "{", "}"));
    }
}
