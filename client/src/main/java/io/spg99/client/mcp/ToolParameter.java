package io.spg99.client.mcp;

import java.util.Map;

/** A parameter of a tool. The SDK checks each argument against {@code schema} before the tool runs. */
record ToolParameter(String name, Map<String, Object> schema, boolean isRequired) {

    static ToolParameter text(String name, String description) {
        return new ToolParameter(name, Map.of("type", "string", "description", description), false);
    }

    static ToolParameter moment(String name, String purpose) {
        return text(name, purpose + ": a time with its zone, '2h ago', an LSN or a restore point. Default: now.");
    }

    static ToolParameter flag(String name, String description) {
        return new ToolParameter(name, Map.of("type", "boolean", "description", description), false);
    }

    static ToolParameter number(String name, int least, int most, String description) {
        return new ToolParameter(
                name, Map.of("type", "integer", "minimum", least, "maximum", most, "description", description), false);
    }

    ToolParameter required() {
        return new ToolParameter(name, schema, true);
    }
}
