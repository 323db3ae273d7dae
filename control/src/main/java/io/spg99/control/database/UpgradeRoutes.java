package io.spg99.control.database;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.operation.ChangeRequest;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.operation.PostgresChoice;
import io.spg99.control.operation.UpgradeReport;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.lifecycle.model.ApiJson;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Upgrades a database to a higher major version of PostgreSQL, or only checks whether that is possible. */
public record UpgradeRoutes(DatabaseOperations operations, DatabaseAnswers answers) {

    private static final String CHECK = "check";
    private static final String TRIAL = "trial";

    public List<Route> routes() {
        return List.of(Route.post("/v2/tenants/{tenant}/dbs/{database}/upgrade", this::upgrade)
                .rightsOf(DatabaseUse.UPGRADE)
                .body(List.of(
                        PostgresChoice.VERSION,
                        ChangeRequest.BUILD,
                        ChangeRequest.MAX_PAUSE,
                        ChangeRequest.DROP_SLOTS,
                        CHECK,
                        TRIAL,
                        UpgradeReport.TRIAL_ID)));
    }

    private CompletionStage<HttpResponse> upgrade(ApiRequest request) {
        BuildFields build = new BuildFields(request.body());
        DatabaseOperations.Upgrade upgrade = new DatabaseOperations.Upgrade(
                request.target(), build.postgres(), build.maxPause(), build.dropsSlots());
        Optional<String> trialId = request.body()
                .value(
                        UpgradeReport.TRIAL_ID,
                        id -> Optional.of(id).filter(text -> text.matches("[0-9a-f]{32}")),
                        "must be that of an earlier answer");
        boolean tries = request.body().bool(TRIAL).orElse(true);
        if (request.body().bool(CHECK).orElse(false)) {
            CompletionStage<UpgradeReport> report = tries
                    ? operations.check(request.asCaller(), upgrade, trialId)
                    : operations.check(request.asCaller(), upgrade);
            return report.thenApply(UpgradeRoutes::unchanged);
        }
        if (!tries) {
            throw ApiError.field(TRIAL, "can be false only in a check: an upgrade always makes its trial");
        }
        if (trialId.isPresent()) {
            throw ApiError.field(UpgradeReport.TRIAL_ID, "continues a check: send it with \"check\": true");
        }
        return operations.upgrade(request.asCaller(), upgrade).thenCompose(applied -> {
            int version = applied.view().postgresVersion();
            return applied.begun().isPresent()
                    ? answers.of(request.sight(), StatusCodes.ACCEPTED, applied, Map.of())
                    : completedStage(unchanged(new UpgradeReport(
                            version,
                            version,
                            applied.view().history().postgresBuild(),
                            List.of(),
                            List.of(),
                            List.of(),
                            Optional.empty(),
                            Optional.empty())));
        });
    }

    /**
     * Answers a request that has changed nothing. The audit log records it, but the events must not show it as an
     * upgrade.
     */
    private static HttpResponse unchanged(UpgradeReport report) {
        ObjectNode json = ApiJson.MAPPER.valueToTree(report);
        if (report.fromVersion() == report.postgresVersion() && report.trial().isEmpty()) {
            json.put("message", "the database has PostgreSQL " + report.postgresVersion() + " already");
        }
        return Responses.ok(json).addAttribute(OperationLog.ROUTINE, true);
    }
}
