package io.spg99.lifecycle.http;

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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Lists the deleted databases whose data is kept. */
final class DeletedDatabases {

    static final String DELETED = "deleted";
    static final String PURGE = "purge";

    private static final String NAME = "name";
    private static final String TENANT = "tenant";

    private final Catalog catalog;

    DeletedDatabases(ApiServices services) {
        this.catalog = services.catalog();
    }

    /** Answers a list with {@code deleted=true}. */
    CompletionStage<HttpResponse> list(ApiRequest request, Optional<String> search) {
        if (request.key().isBranchKey()) {
            throw BranchKeyRules.refusal(request.key(), "list deleted databases");
        }
        for (String other : List.of("state", "parent", "sort")) {
            if (request.query(other).isPresent()) {
                throw ApiError.badField(
                        other, "query parameter \"" + other + "\" does not apply to deleted databases: leave it out");
            }
        }
        Optional<String> tenant = Optional.ofNullable(request.path().get(TENANT));
        int limit = request.limit();
        long offset = request.offset();
        return catalog.deleted()
                .list(new DeletedRows.Filter(request.key().tenantId(), tenant, Optional.empty(), search), limit, offset)
                .thenCompose(page -> page.total() == 0 && tenant.isPresent()
                        ? TenantRoutes.find(catalog, request).thenApply(exists -> page)
                        : CompletableFuture.completedStage(page))
                .thenCompose(page -> json(page.items()).thenApply(items -> {
                    Map<String, Object> json = TenantRoutes.page(new Page<>(items, page.total()), limit, offset);
                    if (tenant.isEmpty()) {
                        json.put(
                                "states",
                                page.total() == 0 ? Map.of() : Map.of(Lifecycle.DELETED.word(), page.total()));
                    }
                    return Responses.json(StatusCodes.OK, json);
                }));
    }

    private CompletionStage<List<ObjectNode>> json(List<DatabaseRow> rows) {
        List<String> ids = rows.stream().map(row -> row.spec().databaseId()).toList();
        return catalog.allowedAddresses()
                .of(ids)
                .thenCombine(
                        catalog.repeatedDeletions().purgeNeedsId(ids),
                        (allowed, needId) -> rows.stream()
                                .map(row -> json(
                                                row,
                                                allowed.getOrDefault(row.spec().databaseId(), List.of()))
                                        .put(
                                                "purge_needs_id",
                                                needId.contains(row.spec().databaseId())))
                                .toList());
    }

    /** The names are the catalog's, because the actor learns of a tenant's new name only when it is undeleted. */
    private static ObjectNode json(DatabaseRow row, List<String> allowed) {
        return AddressesField.with(row.shown(), allowed)
                .put(NAME, row.spec().name())
                .put(TENANT, row.spec().tenant())
                .put("state", Lifecycle.DELETED.word())
                .putNull(ImportField.NAME)
                .putNull("read_dsn");
    }
}
