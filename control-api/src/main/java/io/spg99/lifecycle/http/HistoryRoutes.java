package io.spg99.lifecycle.http;

import io.spg99.lifecycle.catalog.JobRows;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.JobSetting;
import io.spg99.lifecycle.model.Operation;
import io.spg99.lifecycle.model.ReadersView;
import io.spg99.lifecycle.model.SlotView;
import io.spg99.lifecycle.operation.DatabaseOperations;
import io.spg99.lifecycle.operation.From;
import io.spg99.lifecycle.operation.Sources;
import io.spg99.lifecycle.operation.Use;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.lifecycle.preflight.Fact;
import io.spg99.lifecycle.preflight.Preflight;
import io.spg99.storage.wal.Lsn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Shows a database's history, restores it to a moment of that history, or resets it from another database. */
record HistoryRoutes(
        PathTargets targets,
        JobRows jobs,
        Databases databases,
        Histories histories,
        DatabaseOperations operations,
        DatabaseAnswers answers) {

    private static final String AT = "at";
    private static final String OPERATION = "operation";
    private static final Map<String, Action> OPERATIONS = Map.of(
            "restore", Action.RESTORE,
            "reset", Action.RESET,
            "build_change", Action.BUILD_CHANGE,
            "logical_replication_off", Action.LOGICAL_REPLICATION_OFF);

    List<Route> routes() {
        String one = "/v2/tenants/{tenant}/dbs/{database}";
        return List.of(
                Route.get(one + "/history", this::show).query("limit", "before"),
                Route.get(one + "/losses", this::losses).forBranchKeys().query(OPERATION),
                Route.post(one + "/restore", this::restore)
                        .rightsOf(Use.RESTORE)
                        .body(List.of(AT, From.NAME)));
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
                    throw Sources.refusal(row, reply);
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
                            Action action = OPERATIONS.get(operation);
                            if (action == null) {
                                throw ApiError.parameter(
                                        OPERATION,
                                        "must be one of restore, reset, build_change, logical_replication_off, delete");
                            }
                            DatabaseView view = reply instanceof DatabaseReply.Described now
                                    ? now.view()
                                    : found.row().shown();
                            ReadersView readers = view.readers();
                            List<Fact> facts = new ArrayList<>(Fact.ofReplication(
                                            readers.slots().stream()
                                                    .map(SlotView::name)
                                                    .toList(),
                                            readers.subscriptions())
                                    .toList());
                            if (mayHaveJobs && JobSetting.isOn(view.more())) {
                                facts.add(new Fact.Jobs(found.tenant().name(), view.name()));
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
