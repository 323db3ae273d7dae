package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.lifecycle.catalog.DatabaseSearch;
import io.spg99.lifecycle.catalog.DatabaseSearch.Order;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseView;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** The databases of all tenants that a key sees, in one list. */
record AllDatabasesRoutes(ApiServices services) {

    private static final int SEARCH_LENGTH = 200;
    private static final String ORDERS =
            String.join(", ", Arrays.stream(Order.values()).map(Order::word).toList());

    record Answer(List<ObjectNode> items, long total, int limit, long offset, Map<String, Long> states) {}

    List<Route> routes() {
        return List.of(Route.get("/v2/dbs", this::list)
                .query("search", "state", "sort", DeletedDatabases.DELETED, "limit", "offset"));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        String text = request.query("search").orElse("").strip();
        if (text.length() > SEARCH_LENGTH || text.indexOf(0) >= 0) {
            throw ApiError.parameter(
                    "search", "must be a part of a name, with at most " + SEARCH_LENGTH + " characters");
        }
        if (request.flag(DeletedDatabases.DELETED)) {
            return new DeletedDatabases(services.catalog()).all(request, text);
        }
        Optional<Lifecycle> state = DatabaseRoutes.state(request);
        String sort = request.query("sort").orElse(Order.NAME.word());
        boolean descending = sort.startsWith("-");
        int limit = request.limit();
        long offset = request.offset();
        Order order = Order.parse(descending ? sort.substring(1) : sort)
                .orElseThrow(() -> ApiError.parameter(
                        "sort", "must be one of " + ORDERS + ", with a leading minus for descending order"));
        DatabaseSearch.Question question =
                new DatabaseSearch.Question(request.key().tenantId(), text, state, order, descending, limit, offset);
        return services.catalog()
                .search()
                .find(question)
                .thenCompose(found -> new LiveViews(services.databases())
                        .of(found.rows())
                        .thenApply(views -> LiveOrder.sort(views, question))
                        .thenCompose(this::withImports)
                        .thenCompose(views -> ReadersFields.addDsn(views, services))
                        .thenApply(views ->
                                Responses.ok(new Answer(views, total(found, state), limit, offset, found.states()))));
    }

    private CompletionStage<List<ObjectNode>> withImports(List<DatabaseView> views) {
        return ImportField.addTo(views.stream().map(DatabaseAnswers::json).toList(), services.catalog())
                .thenCompose(items -> NextJobField.addTo(items, services.catalog()))
                .thenCompose(items -> ParentField.update(items, services.catalog()));
    }

    private static long total(DatabaseSearch.Found found, Optional<Lifecycle> state) {
        return state.map(one -> found.states().getOrDefault(one.word(), 0L))
                .orElseGet(() -> found.states().values().stream()
                        .mapToLong(Long::longValue)
                        .sum());
    }
}
