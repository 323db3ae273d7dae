package io.spg99.lifecycle.http;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.DeletedRows;
import io.spg99.lifecycle.catalog.Page;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.operation.BranchKeyRules;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Lists the deleted databases whose data is kept. */
record DeletedDatabases(Catalog catalog) {

    static final String DELETED = "deleted";
    static final String PURGE = "purge";

    private static final String NAME = "name";
    private static final String TENANT = "tenant";

    /** Answers a list with {@code deleted=true}. */
    CompletionStage<HttpResponse> list(ApiRequest request, Optional<String> search) {
        if (request.key().isBranchKey()) {
            throw BranchKeyRules.refusal(request.key(), "list deleted databases");
        }
        for (String other : List.of("state", "parent", "sort")) {
            if (request.query(other).isPresent()) {
                throw ApiError.parameter(other, "does not apply to deleted databases: leave it out");
            }
        }
        Optional<String> tenant = Optional.ofNullable(request.path().get(TENANT));
        int limit = request.limit();
        long offset = request.offset();
        return catalog.deleted()
                .list(new DeletedRows.Filter(request.key().tenantId(), tenant, Optional.empty(), search), limit, offset)
                .thenCompose(page -> page.total() == 0 && tenant.isPresent()
                        ? TenantRoutes.find(catalog, request).thenApply(exists -> page)
                        : completedStage(page))
                .thenCompose(page -> json(page.items()).thenApply(items -> {
                    if (tenant.isPresent()) {
                        return Responses.page(new Page<>(items, page.total()), limit, offset);
                    }
                    Map<String, Long> states =
                            page.total() == 0 ? Map.of() : Map.of(Lifecycle.DELETED.word(), page.total());
                    return Responses.ok(new AllDatabasesRoutes.Answer(items, page.total(), limit, offset, states));
                }));
    }

    private CompletionStage<List<ObjectNode>> json(List<DatabaseRow> rows) {
        List<String> ids = rows.stream().map(row -> row.id()).toList();
        return catalog.allowedAddresses()
                .of(ids)
                .thenCombine(
                        catalog.repeatedDeletions().purgeNeedsId(ids),
                        (allowed, needId) -> rows.stream()
                                .map(row -> json(row, allowed, needId))
                                .toList());
    }

    /** The names are the catalog's, because the actor learns of a tenant's new name only when it is undeleted. */
    private static ObjectNode json(DatabaseRow row, Map<String, List<String>> allowed, List<String> needId) {
        String id = row.id();
        return AddressesField.with(row.shown(), allowed.getOrDefault(id, List.of()))
                .put(NAME, row.spec().name())
                .put(TENANT, row.spec().tenant())
                .put("state", Lifecycle.DELETED.word())
                .putNull(ImportField.NAME)
                .putNull("read_dsn")
                .put("purge_needs_id", needId.contains(id));
    }
}
