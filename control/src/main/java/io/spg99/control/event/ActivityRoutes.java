package io.spg99.control.event;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.record.EventRows;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.view.Operation;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists past events, newest first. {@link EventRoutes} streams the same events. */
public record ActivityRoutes(EventRows events) {

    private static final List<String> KINDS =
            List.of(Operation.KIND, "state", "scale_state", "slot", "loss", "job", "takeover", "storage");

    public List<Route> routes() {
        return List.of(Route.get("/v2/activity", this::list).query("kind", "database", "before", "limit"));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        List<String> kinds =
                request.choice("kind", KINDS, kind -> kind).map(List::of).orElse(KINDS);
        Optional<List<String>> database = request.databaseFilter();
        int limit = request.limit();
        return events.before(
                        request.number("before", Long.MAX_VALUE, 0, Long.MAX_VALUE),
                        new EventRows.Filter(
                                request.key().tenantId(),
                                kinds,
                                database.map(List::getFirst),
                                database.map(List::getLast)),
                        limit)
                .thenApply(rows ->
                        Responses.items(rows.stream().map(ActivityRoutes::item).toList(), limit));
    }

    private static ObjectNode item(EventRows.Row row) {
        return ApiJson.MAPPER.createObjectNode().put("id", row.id()).setAll(ApiJson.read(row.json(), ObjectNode.class));
    }
}
