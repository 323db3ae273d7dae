package io.spg99.control.imports;

import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.ImportRows;
import io.spg99.catalog.database.UnfinishedImport;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Route;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.rule.SqlNeed;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Takes the reports of {@code spg99 db import}, which runs on the user's machine. */
public record ImportRoutes(PathTargets targets, ImportRows imports, DatabaseOperations operations) {

    private static final String DATABASE_ID = "database_id";
    private static final String STATUS = "status";
    private static final String ERROR = "error";
    private static final String COMPLETE = "complete";
    private static final List<String> STATUSES =
            List.of(UnfinishedImport.RUNNING, UnfinishedImport.FOLLOWING, UnfinishedImport.FAILED, COMPLETE);
    private static final int ERROR_LENGTH = 1000;

    public List<Route> routes() {
        return List.of(Route.put("/v2/tenants/{tenant}/dbs/{database}/import-status", this::report)
                .needs(Permission.CAN_CREATE_DB)
                .forLimitedKeys(SqlNeed.OWNER)
                .body(List.of(DATABASE_ID, STATUS, ERROR)));
    }

    private CompletionStage<HttpResponse> report(ApiRequest request) {
        return targets.database(request).thenCompose(found -> {
            JsonBody body = request.body();
            String id = body.label(DATABASE_ID).orElseThrow(() -> JsonBody.missing(DATABASE_ID));
            String status = body.word(STATUS, word -> Optional.of(word).filter(STATUSES::contains), STATUSES)
                    .orElseThrow(() -> JsonBody.missing(STATUS));
            Optional<String> error = body.value(
                    ERROR,
                    text -> Optional.of(text.replaceAll("\\p{Cntrl}", " "))
                            .filter(line -> line.length() <= ERROR_LENGTH),
                    "must have at most " + ERROR_LENGTH + " characters");
            if (!id.equals(found.id())) {
                throw ApiError.conflict("another database has this name now: a later import has replaced yours");
            }
            HttpResponse done = HttpResponse.create().withStatus(StatusCodes.NO_CONTENT);
            return (status.equals(COMPLETE)
                            ? operations.completeImport(request.asCaller(), found)
                            : imports.report(id, status, error))
                    .thenApply(stored -> status.equals(UnfinishedImport.RUNNING)
                            ? done.addAttribute(OperationLog.ROUTINE, true)
                            : done);
        });
    }
}
