package io.spg99.client.mcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * A tool that the agent can call.
 *
 * @param needs the server offers the tool only with this access
 * @param action turns the arguments into the answer; an answer with the field {@link #ERROR} reports a failure
 */
record Tool(
        String name,
        AgentAccess needs,
        String description,
        List<ToolParameter> parameters,
        Function<JsonNode, ObjectNode> action) {

    static final String ERROR = "error";

    Map<String, Object> inputSchema() {
        Map<String, Object> properties = new LinkedHashMap<>();
        parameters.forEach(parameter -> properties.put(parameter.name(), parameter.schema()));
        List<String> required = parameters.stream()
                .filter(ToolParameter::isRequired)
                .map(ToolParameter::name)
                .toList();
        return Map.of("type", "object", "properties", properties, "required", required, "additionalProperties", false);
    }

    ObjectNode call(JsonNode arguments) {
        try {
            return action.apply(arguments);
        } catch (ToolFailure e) {
            return JsonApi.object().put(ERROR, e.getMessage());
        }
    }
}
