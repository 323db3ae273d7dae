package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.text.Quoting;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The tools that change nothing. */
record ReadTools(JsonApi api, AgentScripts scripts) {

    private static final int MOST_ROWS = 1000;
    private static final int DEFAULT_ITEMS = 20;

    private static final ToolParameter LIMIT =
            ToolParameter.number("limit", 1, 100, "The most items to return. Default: " + DEFAULT_ITEMS + ".");

    List<Tool> all() {
        return List.of(
                tool(
                        "list_databases",
                        "List databases and branches. A stopped database wakes when it gets SQL.",
                        this::listDatabases,
                        ToolParameter.text("search", "A part of the name."),
                        LIMIT,
                        ToolParameter.number("offset", 0, Integer.MAX_VALUE, "How many items to skip.")),
                tool(
                        "describe_schema",
                        "List tables, views, enums, functions and extensions, or describe one table or view in full.",
                        this::describe,
                        NamedDatabase.PARAMETER,
                        ToolParameter.text("schema", "List only this schema."),
                        ToolParameter.text(
                                "table", "Describe this table or view. Name it as in SQL, such as sales.orders.")),
                tool(
                        "run_sql",
                        "Run SQL in a read-only session. Each call has a new session. Values come back as text.",
                        this::runSql,
                        NamedDatabase.PARAMETER,
                        AgentScripts.SQL,
                        ToolParameter.number(
                                "max_rows",
                                1,
                                MOST_ROWS,
                                "For each statement. Default: " + AgentScripts.DEFAULT_ROWS + ".")),
                tool(
                        "explain_sql",
                        "Show the plan of a statement.",
                        this::explain,
                        NamedDatabase.PARAMETER,
                        ToolParameter.text("sql", "One statement, without EXPLAIN.")
                                .required(),
                        ToolParameter.flag(
                                "analyze", "Also run it, in a read-only session, and show the actual times.")),
                tool(
                        "diff_schema",
                        "Show how a schema differs from that of another database or moment.",
                        this::diff,
                        NamedDatabase.PARAMETER,
                        ToolParameter.text(
                                "against", "The database with the old schema. Default: the parent of a branch."),
                        ToolParameter.moment("at", "The moment of the new schema"),
                        ToolParameter.moment("against_at", "The moment of the old schema")),
                tool(
                        "show_history",
                        "Show the restorable period, restore points, restores, and commits that dropped or changed much.",
                        this::history,
                        NamedDatabase.PARAMETER,
                        LIMIT),
                tool(
                        "list_slow_queries",
                        "List the statements that took the most time in total, and those that are running.",
                        this::slowQueries,
                        NamedDatabase.PARAMETER,
                        LIMIT));
    }

    private static Tool tool(
            String name, String description, Function<JsonNode, ObjectNode> action, ToolParameter... parameters) {
        return new Tool(name, AgentAccess.READ_ONLY, description, List.of(parameters), action);
    }

    private static ObjectNode withLimit(JsonNode arguments, String... others) {
        return JsonApi.pick(arguments, others)
                .put("limit", arguments.path("limit").asInt(DEFAULT_ITEMS));
    }

    private ObjectNode listDatabases(JsonNode arguments) {
        JsonNode page = api.get("/v2/dbs", withLimit(arguments, "search", "offset"));
        ObjectNode answer = JsonApi.pick(page, "total");
        ArrayNode databases = answer.putArray("databases");
        for (JsonNode item : page.path("items")) {
            databases
                    .addObject()
                    .put(
                            "database",
                            item.path("tenant").asText() + "/"
                                    + item.path("name").asText())
                    .setAll(JsonApi.pick(
                            item,
                            "state",
                            "size",
                            "postgres_version",
                            "storage_bytes",
                            "parent",
                            "expires_at",
                            "last_error"));
        }
        return answer;
    }

    private ObjectNode describe(JsonNode arguments) {
        NamedDatabase database = NamedDatabase.in(arguments);
        String schema = arguments.path("schema").asText();
        String table = arguments.path("table").asText();
        if (table.isEmpty()) {
            return JsonApi.object().set("objects", scripts.query(database, resource("objects.sql"), schema));
        }
        String name = schema.isEmpty() || table.contains(".") ? table : Quoting.identifier(schema) + "." + table;
        return JsonApi.object()
                .set(
                        "table",
                        scripts.query(database, resource("table.sql"), name).path(0));
    }

    private static String resource(String name) {
        try (InputStream in = Objects.requireNonNull(ReadTools.class.getResourceAsStream(name))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ObjectNode runSql(JsonNode arguments) {
        return scripts.read(
                NamedDatabase.in(arguments),
                arguments.path("sql").asText(),
                arguments.path("max_rows").asInt(AgentScripts.DEFAULT_ROWS));
    }

    private ObjectNode explain(JsonNode arguments) {
        String explain = arguments.path("analyze").asBoolean() ? "EXPLAIN (ANALYZE, BUFFERS) " : "EXPLAIN ";
        ObjectNode answer = scripts.read(
                NamedDatabase.in(arguments), explain + arguments.path("sql").asText(), MOST_ROWS);
        if (answer.has(Tool.ERROR)) {
            // The position counts the words that were added here.
            answer.withObject(Tool.ERROR).remove("position");
            return answer;
        }
        JsonNode result = answer.path("results").path(0);
        return JsonApi.pick(result, "more_rows")
                .put(
                        "plan",
                        result.path("rows")
                                .valueStream()
                                .map(row -> row.path(0).asText())
                                .collect(Collectors.joining("\n")));
    }

    private ObjectNode diff(JsonNode arguments) {
        NamedDatabase database = NamedDatabase.in(arguments);
        ObjectNode query = JsonApi.pick(arguments, "at", "against_at");
        if (arguments.has("against")) {
            query.put(
                    "against",
                    database.sibling(arguments.path("against").asText()).name());
        }
        return api.get(database.path() + "/diff", query);
    }

    private ObjectNode history(JsonNode arguments) {
        String path = NamedDatabase.in(arguments).path();
        return api.get(path + "/history", withLimit(arguments))
                .set("restore_points", api.get(path + "/restore-points").path("items"));
    }

    private ObjectNode slowQueries(JsonNode arguments) {
        return api.get(NamedDatabase.in(arguments).path() + "/queries", withLimit(arguments));
    }
}
