package io.spg99.control.progress;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.access.TextVisibility;
import io.spg99.catalog.database.OperationRows;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.node.DrainRecords;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SqlNeed;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Shows the records of long operations, and cancels them. */
public record LongOperationRoutes(OperationRows operations, DrainRecords drains, Cancellations cancellations) {

    private static final String REINDEX =
            "Run REINDEX on these indexes if their text has letters that are newer than Unicode 14.";

    public List<Route> routes() {
        return List.of(
                Route.get("/v2/operations", this::list).query("database", "state", "kind", "limit", "offset"),
                Route.get("/v2/operations/{operation}", this::show).forBranchKeys(),
                Route.post("/v2/operations/{operation}/cancel", this::cancel).forBranchKeys());
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        OperationRows.Filter filter = new OperationRows.Filter(
                request.key().tenantId(),
                request.databaseFilter(),
                request.choice("state", List.of(State.values()), State::word),
                request.choice("kind", List.of(Kind.values()), Kind::word));
        int limit = request.limit();
        long offset = request.offset();
        return drains.refresh()
                .thenCompose(done -> operations.list(filter, limit, offset))
                .thenApply(page -> page.map(operation -> json(request.key(), operation)))
                .thenApply(page -> Responses.page(page, limit, offset));
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        return find(request).thenApply(row -> Responses.ok(json(request.key(), row.operation())));
    }

    private CompletionStage<HttpResponse> cancel(ApiRequest request) {
        if (Stream.of(Permission.values()).noneMatch(request.key()::may) && !SqlNeed.OWNER.isMetBy(request.key())) {
            throw Refused.of(
                    Refused.Kind.FORBIDDEN, "this API key may only read: use one that could begin the operation");
        }
        return find(request)
                .thenCompose(row -> cancellations
                        .cancel(request.asCaller(), row)
                        .thenApply(cancelled -> Responses.ok(json(request.key(), cancelled))));
    }

    private CompletionStage<OperationRows.Row> find(ApiRequest request) {
        return drains.refresh()
                .thenCompose(done -> operations.find(request.path("operation")))
                .thenApply(row -> row.filter(found -> found.isVisibleTo(request.key()))
                        .orElseThrow(LongOperationRoutes::notFound));
    }

    /** The error of a table restore or an import is PostgreSQL's message, which can quote rows. */
    private static ObjectNode json(ApiKey key, LongOperation operation) {
        ObjectNode json = ApiJson.MAPPER.valueToTree(operation);
        operation
                .upgrade()
                .filter(result -> !result.affectedIndexes().isEmpty())
                .ifPresent(result -> json.withObjectProperty("upgrade").put("advice", REINDEX));
        if (operation.kind() == Kind.TABLE_RESTORE || operation.kind() == Kind.IMPORT) {
            operation
                    .error()
                    .ifPresent(error -> json.put("error", TextVisibility.of(key).message(error)));
        }
        return json;
    }

    private static ApiError notFound() {
        return ApiError.notFound(
                "there is no such operation: their records are kept for " + OperationRows.KEPT_DAYS + " days");
    }
}
