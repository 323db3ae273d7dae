package io.spg99.control.integrity;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.IntegrityRow;
import io.spg99.catalog.database.IntegrityRows;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.IntegrityReport;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Verifies and repairs the stored objects of a database, and shows the reports. No route wakes a database. */
public record IntegrityRoutes(PathTargets targets, IntegrityRows rows) {

    private static final IntegrityReport NO_REPORT = new IntegrityReport(0, 0, 0, List.of(), List.of());

    public List<Route> routes() {
        return Stream.of(
                        routes("/v2/tenants/{tenant}/dbs/{database}", this::database),
                        routes("/v2/system-database", request -> completedStage(IntegrityRows.SYSTEM))
                                .map(Route::accountWide),
                        Stream.of(Route.get("/v2/damage", this::damaged).query("limit", "offset")))
                .flatMap(routes -> routes)
                .toList();
    }

    private Stream<Route> routes(String path, Function<ApiRequest, CompletionStage<TimelineOwner>> find) {
        Stream<Route> actions = Stream.of(Mode.VERIFY, Mode.REPAIR)
                .map(mode -> Route.post(
                                path + "/" + mode.word(),
                                request -> find.apply(request)
                                        .thenCompose(database -> rows.request(database, mode))
                                        .thenApply(row -> OperationLog.withBegun(
                                                Responses.json(StatusCodes.ACCEPTED, json(row)), row.operationId())))
                        .needs(Permission.CAN_SCALE));
        Route show = Route.get(
                path + "/integrity",
                request -> find.apply(request).thenCompose(rows::of).thenApply(row -> Responses.ok(json(row))));
        return Stream.concat(actions, Stream.of(show));
    }

    private CompletionStage<TimelineOwner> database(ApiRequest request) {
        return targets.row(request)
                .thenApply(row -> new TimelineOwner(
                        row.id(), row.spec().tenant(), row.spec().name()));
    }

    private CompletionStage<HttpResponse> damaged(ApiRequest request) {
        int limit = request.limit();
        long offset = request.offset();
        return rows.damaged(request.key().tenantId(), limit, offset)
                .thenApply(page -> Responses.page(page.map(IntegrityRoutes::json), limit, offset));
    }

    private static ObjectNode json(IntegrityRow row) {
        boolean system = row.database().equals(IntegrityRows.SYSTEM);
        ObjectNode json = ApiJson.MAPPER
                .createObjectNode()
                .put("database_id", row.database().databaseId())
                .put("tenant", system ? null : row.database().tenant())
                .put("database", system ? null : row.database().name())
                .put(
                        "state",
                        row.requested()
                                .map(mode -> mode == Mode.REPAIR ? "repairing" : "verifying")
                                .orElse("idle"))
                .put("checked_at", row.checkedAt().map(Instant::toString).orElse(null))
                .put("checked_by", row.checkedBy().map(Mode::word).orElse(null))
                .put("last_error", row.error().orElse(null));
        row.operationId().ifPresent(id -> json.put(OperationLog.ID_FIELD, id));
        return json.setAll(ApiJson.MAPPER.<ObjectNode>valueToTree(row.report().orElse(NO_REPORT)));
    }
}
