package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/** Runs the agent's SQL through the HTTP API, and returns the results in a compact form. */
record AgentScripts(JsonApi api) {

    static final ToolParameter SQL = ToolParameter.text("sql", "One or more SQL statements, separated by semicolons.")
            .required();

    static final int DEFAULT_ROWS = 100;

    /** Clients usually give up on a call after a minute, and its query must not keep running. */
    private static final String TIME_LIMIT = "SET statement_timeout = '50s';";

    /** While DDL waits for a lock, the application's statements on that table wait behind it. */
    private static final String LOCK_LIMIT = "SET lock_timeout = '5s';";

    private static final String READ_ONLY = "/sql?enforce_read_only=true";

    /** pg_catalog stays first, because pg_get_viewdef runs a query of its own. */
    private static final String USUAL_PATH =
            "SELECT set_config(name, concat_ws(', ', 'pg_catalog', nullif(reset_val, '')), true)"
                    + " FROM pg_settings WHERE name = 'search_path'";

    ObjectNode read(NamedDatabase database, String sql, int maxRows) {
        return run(database.path() + READ_ONLY, List.of(TIME_LIMIT), sql, maxRows);
    }

    /**
     * Returns the rows of one of our own queries as objects. The cursor resolves the query's names among the built-in
     * objects, so that no function of a role runs. It is read with the database's search path, by which PostgreSQL
     * finds the table that the agent has named, and shortens the names in the result.
     */
    JsonNode query(NamedDatabase database, String sql, String parameter) {
        ObjectNode body = JsonApi.object();
        ArrayNode queries = body.putArray("queries");
        addOwn(queries, "SET LOCAL search_path = pg_catalog, pg_temp");
        addOwn(queries, "DECLARE own CURSOR FOR " + sql).putArray("params").add(parameter);
        addOwn(queries, USUAL_PATH);
        addOwn(queries, "FETCH ALL FROM own");
        return api.postCancellable(database.path() + READ_ONLY, body)
                .path("results")
                .path(queries.size() - 1)
                .path("rows");
    }

    /** The comment hides the statement from the statistics. */
    private static ObjectNode addOwn(ArrayNode queries, String sql) {
        return queries.addObject().put("query", "/* spg99 */ " + sql);
    }

    ObjectNode write(NamedDatabase database, String sql, boolean inTransaction) {
        String path = database.path() + "/sql";
        return inTransaction
                // The line break ends a comment on the last line.
                ? run(path, List.of(LOCK_LIMIT, "BEGIN;"), sql + "\n;COMMIT", DEFAULT_ROWS)
                : run(path, List.of(LOCK_LIMIT), sql, DEFAULT_ROWS);
    }

    /** @param setup statements that run first, and are left out of the answer */
    private ObjectNode run(String path, List<String> setup, String sql, int maxRows) {
        String prefix = String.join("", setup);
        JsonNode response = api.postCancellable(
                path, JsonApi.object().put("script", prefix + sql).put("max_rows", maxRows));
        ObjectNode answer = JsonApi.object();
        if (response.hasNonNull("error")) {
            answer.set(Tool.ERROR, error(response.get("error"), prefix.length()));
        }
        answer.putArray("results")
                .addAll(response.path("results")
                        .valueStream()
                        .skip(setup.size())
                        .map(AgentScripts::result)
                        .toList());
        response.path("notices").forEach(notice -> answer.withArray("notices").add(notice.path("message")));
        return answer;
    }

    private static ObjectNode error(JsonNode reported, int prefixLength) {
        ObjectNode error = JsonApi.pick(reported, "code", "message", "detail", "hint", "where", "outcome");
        int position = reported.path("position").asInt() - prefixLength;
        return position > 0 ? error.put("position", position) : error;
    }

    private static ObjectNode result(JsonNode reported) {
        ObjectNode result = JsonApi.pick(reported, "command", "outcome");
        if (reported.hasNonNull("rowCount")) {
            result.set("row_count", reported.get("rowCount"));
        }
        if (!reported.path("fields").isEmpty()) {
            result.putArray("columns").addAll(reported.path("fields").findValues("name"));
            result.set("rows", reported.path("rows"));
        }
        return reported.path("truncated").asBoolean() ? result.put("more_rows", true) : result;
    }
}
