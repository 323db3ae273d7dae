package io.spg99.control.history;

import io.spg99.catalog.database.JobRows;
import io.spg99.control.database.DatabaseAnswers;
import io.spg99.control.database.FromField;
import io.spg99.control.database.Moments;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.lifecycle.preflight.PreflightFact;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.Operation;
import io.spg99.lifecycle.view.ReadersView;
import io.spg99.lifecycle.view.SlotView;
import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Shows a database's history, restores it to a moment of that history, or resets it from another database. */
public record HistoryRoutes(
        PathTargets targets,
        JobRows jobs,
        Databases databases,
        Histories histories,
        DatabaseOperations operations,
        DatabaseAnswers answers) {

    private static final String AT = "at";
    private static final String OPERATION = "operation";
    private static final Map<String, HistoryAction> OPERATIONS = Map.of(
            "restore", HistoryAction.RESTORE,
            "reset", HistoryAction.RESET,
            "build_change", HistoryAction.BUILD_CHANGE,
            "logical_replication_off", HistoryAction.LOGICAL_REPLICATION_OFF);

    public List<Route> routes() {
        String one = "/v2/tenants/{tenant}/dbs/{database}";
        return List.of(
                Route.get(one + "/history", this::show).query("limit", "before"),
                Route.get(one + "/losses", this::losses).forBranchKeys().query(OPERATION),
                Route.post(one + "/restore", this::restore)
                        .rightsOf(DatabaseUse.RESTORE)
                        .body(List.of(AT, BranchSource.NAME)));
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        int limit = request.limit();
        Optional<Lsn> before = request.query("before")
                .map(text -> Moments.lsn(text)
                        .orElseThrow(() -> ApiError.parameter(
                                "before",
                                "must be an LSN like 0/16B3748:"
                                        + " use the before_lsn of the last commit that you have")));
        return targets.row(request)
                .thenCompose(row -> histories.show(row.id(), before, limit).thenApply(reply -> {
                    if (reply instanceof HistoryReply.Shown shown) {
                        return Responses.ok(shown.history());
                    }
                    throw BranchSources.refusal(row, reply);
                }));
    }

    /** Which logins are lost is known only once the new timeline exists. */
    private CompletionStage<HttpResponse> losses(ApiRequest request) {
        return targets.evenIfOutdated(request)
                .thenCompose(found -> databases
                        .describe(found.id())
                        .thenCombine(jobs.mayHaveJobs(found.id()), (reply, mayHaveJobs) -> {
                            String operation = request.query(OPERATION).orElse("restore");
                            if (operation.equals("delete")) {
                                return Responses.ok(Map.of(
                                        "losses",
                                        List.of(),
                                        "kept_seconds",
                                        keptFor(reply).map(Duration::toSeconds)));
                            }
                            HistoryAction action = OPERATIONS.get(operation);
                            if (action == null) {
                                throw ApiError.parameter(
                                        OPERATION,
                                        "must be one of restore, reset, build_change, logical_replication_off, delete");
                            }
                            DatabaseView view = reply instanceof DatabaseReply.Described now
                                    ? now.view()
                                    : found.row().shown();
                            ReadersView readers = view.readers();
                            List<PreflightFact> facts = new ArrayList<>(PreflightFact.ofReplication(
                                            readers.slots().stream()
                                                    .map(SlotView::name)
                                                    .toList(),
                                            readers.subscriptions())
                                    .toList());
                            if (mayHaveJobs && JobSetting.isOn(view.more())) {
                                facts.add(new PreflightFact.Jobs(found.tenant().name(), view.name()));
                            }
                            return Responses.ok(Map.of(
                                    "losses", Preflight.check(action, facts).losses()));
                        }));
    }

    /** The database's actor is asked, because only the compute nodes read the setting. */
    private static Optional<Duration> keptFor(DatabaseReply reply) {
        return reply instanceof DatabaseReply.Described described ? described.keptFor() : Optional.empty();
    }

    private CompletionStage<HttpResponse> restore(ApiRequest request) {
        DatabaseOperations.Restore restore = new DatabaseOperations.Restore(
                request.target(), FromField.moment(request.body(), AT), FromField.read(request.body()));
        return operations.restore(request.asCaller(), restore).thenCompose(applied -> {
            Operation.From source = applied.source().orElseThrow();
            return answers.of(
                    request.sight(), StatusCodes.ACCEPTED, applied, Map.of(AT, source.at(), "at_lsn", source.atLsn()));
        });
    }
}
