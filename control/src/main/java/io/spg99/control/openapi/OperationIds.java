package io.spg99.control.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.control.http.Route;
import io.spg99.lifecycle.model.ApiJson;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The names that {@code openapi.json} gives to the routes, such as {@code createDatabase}. */
public final class OperationIds {

    /** By method and pattern of the route. */
    private final Map<String, String> names = new HashMap<>();

    public OperationIds() {
        JsonNode paths =
                ApiJson.read(OpenApi.DOCUMENT.utf8String(), JsonNode.class).path("paths");
        paths.forEachEntry((path, methods) -> methods.forEachEntry((method, operation) -> names.put(
                method.toUpperCase(Locale.ROOT) + " " + path,
                operation.path("operationId").asText())));
    }

    public Optional<String> of(Route route) {
        return Optional.ofNullable(names.get(route.method().value() + " " + route.pattern()));
    }
}
