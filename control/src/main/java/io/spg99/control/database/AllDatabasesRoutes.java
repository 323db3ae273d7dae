package io.spg99.control.database;

import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.database.DatabaseSearch;
import io.spg99.catalog.database.DatabaseSearch.Order;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Route;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.database.DatabaseReply.Described;
import io.spg99.lifecycle.database.Lifecycle;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists the databases of all tenants that a key sees. */
public record AllDatabasesRoutes(DatabaseSearch search, TenantRows tenants, LiveViews live, DeletedDatabases deleted) {

    private static final String ORDERS = String.join(
            ", ",
            Stream.concat(
                            Arrays.stream(Order.values()).map(Order::word),
                            Arrays.stream(LoadField.values()).map(LoadField::word))
                    .toList());

    public List<Route> routes() {
        return List.of(Route.get("/v2/dbs", this::list)
                .query(
                        "search",
                        DeletedDatabases.TENANT,
                        ApiRequest.LABEL,
                        "state",
                        "sort",
                        DeletedDatabases.DELETED,
                        ChangedSince.NAME,
                        "limit",
                        "offset"));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        // The Console shows a name as "tenant / database".
        String part = request.search().replaceAll("\\s*/\\s*", "/");
        return request.flag(DeletedDatabases.DELETED)
                ? deleted.all(request, part)
                : tenantId(request).thenCompose(tenantId -> list(request, tenantId, part));
    }

    private CompletionStage<Optional<String>> tenantId(ApiRequest request) {
        return request.query(DeletedDatabases.TENANT)
                .map(name -> tenants.find(name)
                        .thenApply(found -> Optional.of(found.map(Tenant::id)
                                .filter(request.key()::sees)
                                .orElseThrow(Refused::noTenant))))
                .orElseGet(() -> CompletableFuture.completedStage(request.key().tenantId()));
    }

    private CompletionStage<HttpResponse> list(ApiRequest request, Optional<String> tenantId, String text) {
        Optional<Lifecycle> state = TenantDatabases.state(request);
        ChangedSince changed = ChangedSince.of(request);
        String sort = request.query("sort").orElse(Order.NAME.word());
        boolean descending = sort.startsWith("-");
        int limit = request.limit();
        long offset = request.offset();
        String word = descending ? sort.substring(1) : sort;
        Optional<LoadField> load = LoadField.parse(word);
        Order order = (load.isPresent() ? Optional.of(Order.TENANT) : Order.parse(word))
                .orElseThrow(() -> ApiError.parameter(
                        "sort", "must be one of " + ORDERS + ", with a leading minus for descending order"));
        DatabaseSearch.Question question = new DatabaseSearch.Question(
                tenantId,
                text,
                request.labels(),
                state,
                order,
                descending && load.isEmpty(),
                limit,
                offset,
                changed.time());
        TextVisibility sight = request.sight();
        return load.map(field -> byLoad(sight, question, field, descending))
                .orElseGet(() -> byCatalog(sight, question))
                .thenApply(changed::answer);
    }

    private CompletionStage<DatabasePage> byCatalog(TextVisibility sight, DatabaseSearch.Question question) {
        return search.find(question)
                .thenCompose(found -> live.of(found.rows())
                        .thenCompose(page -> answer(sight, question, found, LiveOrder.sort(page, question))));
    }

    /** The catalog knows no load, so all awake databases are asked, whichever page is wanted. */
    private CompletionStage<DatabasePage> byLoad(
            TextVisibility sight, DatabaseSearch.Question question, LoadField field, boolean descending) {
        return search.findWithAllAwake(question)
                .thenCompose(found -> live.of(found.awake())
                        .thenApply(awake -> Stream.concat(
                                        LiveOrder.sort(awake, field, descending).stream()
                                                .skip(question.offset())
                                                .limit(question.limit()),
                                        found.others().rows().stream().map(row -> new Described(row.shown())))
                                .toList())
                        .thenCompose(page -> answer(sight, question, found.others(), page)));
    }

    private CompletionStage<DatabasePage> answer(
            TextVisibility sight, DatabaseSearch.Question question, DatabaseSearch.Found found, List<Described> page) {
        return live.items(page, sight)
                .thenApply(items -> new DatabasePage(
                        items, total(found, question.state()), question.limit(), question.offset(), found.states()));
    }

    private static long total(DatabaseSearch.Found found, Optional<Lifecycle> state) {
        return state.map(one -> found.states().getOrDefault(one.word(), 0L))
                .orElseGet(() -> found.states().values().stream()
                        .mapToLong(Long::longValue)
                        .sum());
    }
}
