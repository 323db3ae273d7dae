package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.DatabaseSearch;
import io.spg99.lifecycle.catalog.DatabaseSearch.Order;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.DatabaseView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** The databases of all tenants that a key sees, in one list. */
final class AllDatabasesRoutes {

    private static final int SEARCH_LENGTH = 200;

    /** How many databases of a page are asked for their live state. The others show their last reported state. */
    private static final int ASKED = 100;

    private static final long ASK_LIMIT_MILLIS = 1000;

    private final ApiServices services;
    private final Catalog catalog;
    private final Databases databases;

    AllDatabasesRoutes(ApiServices services) {
        this.services = services;
        this.catalog = services.catalog();
        this.databases = services.databases();
    }

    List<Route> routes() {
        return List.of(Route.of(HttpMethods.GET, "/v2/dbs", this::list)
                .query("search", "state", "sort", DeletedDatabases.DELETED, "limit", "offset"));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        String text = request.query("search").orElse("").strip();
        if (text.length() > SEARCH_LENGTH || text.indexOf(0) >= 0) {
            throw ApiError.badField(
                    "search",
                    "query parameter \"search\" must be a part of a name, with at most " + SEARCH_LENGTH
                            + " characters");
        }
        if (request.flag(DeletedDatabases.DELETED)) {
            return new DeletedDatabases(services).list(request, Optional.of(text));
        }
        Optional<Lifecycle> state = request.query("state").map(DatabaseRoutes::state);
        String sort = request.query("sort").orElse(Order.NAME.word());
        boolean descending = sort.startsWith("-");
        int limit = request.limit();
        long offset = request.offset();
        DatabaseSearch.Question question = new DatabaseSearch.Question(
                request.key().tenantId(),
                text,
                state,
                Order.parse(descending ? sort.substring(1) : sort)
                        .orElseThrow(() -> ApiError.badField(
                                "sort",
                                "query parameter \"sort\" must be one of "
                                        + String.join(
                                                ", ",
                                                Arrays.stream(Order.values())
                                                        .map(Order::word)
                                                        .toList()) + ", with a leading minus for descending order")),
                descending,
                limit,
                offset);
        return catalog.search()
                .find(question)
                .thenCompose(found -> asTheyAre(found.rows())
                        .thenApply(views -> LiveOrder.sort(views, question))
                        .thenCompose(this::withImports)
                        .thenCompose(views -> ReadersFields.addDsn(views, services))
                        .thenApply(views -> {
                            Map<String, Object> json = new LinkedHashMap<>();
                            json.put("items", views);
                            json.put("total", total(found, state));
                            json.put("limit", limit);
                            json.put("offset", offset);
                            json.put("states", found.states());
                            return Responses.json(StatusCodes.OK, json);
                        }));
    }

    private CompletionStage<List<ObjectNode>> withImports(List<DatabaseView> views) {
        return ImportField.addTo(views.stream().map(DatabaseAnswers::json).toList(), catalog)
                .thenCompose(items -> ParentField.update(items, catalog));
    }

    private static long total(DatabaseSearch.Found found, Optional<Lifecycle> state) {
        return state.map(one -> found.states().getOrDefault(one.word(), 0L))
                .orElseGet(() -> found.states().values().stream()
                        .mapToLong(Long::longValue)
                        .sum());
    }

    /** Asks running databases for their live connection count. Sleeping ones are not asked. */
    private CompletionStage<List<DatabaseView>> asTheyAre(List<DatabaseRow> rows) {
        List<CompletableFuture<DatabaseView>> views = new ArrayList<>();
        int asked = 0;
        for (DatabaseRow row : rows) {
            DatabaseView known = row.shown();
            if (!row.state().equals(Lifecycle.READY.word()) || asked == ASKED) {
                views.add(CompletableFuture.completedFuture(known));
                continue;
            }
            asked++;
            views.add(databases
                    .describe(known.id())
                    .thenApply(reply -> reply instanceof DatabaseReply.Described described ? described.view() : known)
                    .toCompletableFuture()
                    .completeOnTimeout(known, ASK_LIMIT_MILLIS, TimeUnit.MILLISECONDS)
                    .exceptionally(failure -> known));
        }
        return CompletableFuture.allOf(views.toArray(CompletableFuture[]::new))
                .thenApply(done -> views.stream().map(CompletableFuture::join).toList());
    }
}
