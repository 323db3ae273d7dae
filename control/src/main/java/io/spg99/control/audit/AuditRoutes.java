package io.spg99.control.audit;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.record.AuditEntry;
import io.spg99.catalog.record.AuditRows;
import io.spg99.catalog.record.AuditSearch;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists the entries of the audit log, newest first. */
public record AuditRoutes(AuditRows rows) {

    private static final List<String> RESULTS = List.of(AuditEntry.OK, AuditEntry.REFUSED, AuditEntry.FAILED);

    public List<Route> routes() {
        return List.of(Route.get("/v2/audit", this::list)
                .query(
                        "since",
                        "until",
                        "tenant",
                        "database",
                        "name",
                        "key",
                        "person",
                        "action",
                        "result",
                        "before",
                        "limit"));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        int limit = request.limit();
        long before = request.number("before", Long.MAX_VALUE, 0, Long.MAX_VALUE);
        // One more entry shows whether there is another page.
        return rows.list(request.key(), filter(request), before, limit + 1).thenApply(found -> {
            List<ObjectNode> items = found.subList(0, Math.min(limit, found.size()));
            Map<String, Object> json = new LinkedHashMap<>();
            json.put("items", items);
            json.put("limit", limit);
            json.put(
                    "next_before",
                    found.size() > limit ? Optional.of(items.getLast().get("id")) : Optional.empty());
            return Responses.ok(json);
        });
    }

    private static AuditSearch filter(ApiRequest request) {
        Optional<String> result = text(request, "result");
        if (!result.map(RESULTS::contains).orElse(true)) {
            throw ApiError.parameter("result", "must be one of " + String.join(", ", RESULTS));
        }
        // The database may be given as tenant/name, as in other routes.
        Optional<String> database = text(request, "database");
        Optional<String> itsTenant =
                database.filter(text -> text.contains("/")).map(text -> text.substring(0, text.indexOf('/')));
        Optional<String> tenant = text(request, "tenant");
        if (tenant.isPresent() && itsTenant.isPresent() && !tenant.equals(itsTenant)) {
            throw ApiError.parameter("database", "names another tenant than \"tenant\"");
        }
        return new AuditSearch(
                request.time("since"),
                request.time("until"),
                tenant.or(() -> itsTenant),
                database.map(text -> text.substring(text.indexOf('/') + 1)),
                text(request, "name"),
                text(request, "key"),
                text(request, "action"),
                result,
                text(request, "person"));
    }

    private static Optional<String> text(ApiRequest request, String name) {
        Optional<String> text = request.query(name).map(String::strip).filter(value -> !value.isEmpty());
        if (text.filter(value -> value.chars().anyMatch(Character::isISOControl))
                .isPresent()) {
            throw ApiError.parameter(name, "must not contain control characters");
        }
        return text;
    }
}
