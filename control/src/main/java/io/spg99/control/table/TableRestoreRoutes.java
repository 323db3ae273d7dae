package io.spg99.control.table;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.database.OperationRows;
import io.spg99.catalog.database.TableRestore;
import io.spg99.catalog.database.TableRestoreRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.database.FromField;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Responses;
import io.spg99.control.http.Route;
import io.spg99.control.job.JobFailure;
import io.spg99.control.job.JobPool;
import io.spg99.control.job.TemporaryBranches;
import io.spg99.control.operation.AppliedChange;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.PreflightChecks;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SqlNeed;
import io.spg99.control.sql.OwnerJobs;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.preflight.PreflightFact;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Restores one table beside the present one. That can take hours, so the caller polls its status. */
public record TableRestoreRoutes(
        ActorSystem<?> system,
        PathTargets targets,
        TableRestoreRows rows,
        DatabaseRows databaseRows,
        Databases databases,
        BranchSources sources,
        OwnerJobs jobs,
        TemporaryBranches branches,
        Secrets secrets) {

    private static final Logger LOG = LoggerFactory.getLogger(TableRestoreRoutes.class);

    private static final String TABLE = "table";
    private static final String AT = "at";
    private static final String AS = "as";
    private static final String ALLOW_PUBLISHED = "allow_published";
    private static final String CANCELLED = "the table restore was cancelled";
    private static final int LIMIT_HOURS = 24;
    private static final Duration HEARTBEAT = Duration.ofSeconds(10);
    private static final Duration LOOK = Duration.ofSeconds(2);
    private static final Duration SILENCE = Duration.ofMinutes(1);

    public List<Route> routes() {
        String list = "/v2/tenants/{tenant}/dbs/{database}/table-restores";
        return List.of(
                Route.post(list, this::restore).needsSql(SqlNeed.OWNER).body(List.of(TABLE, AT, AS, ALLOW_PUBLISHED)),
                Route.get(list + "/{restore}", this::show).needsSql(SqlNeed.READING_ALL));
    }

    private CompletionStage<HttpResponse> restore(ApiRequest request) {
        return targets.database(request).thenCompose(found -> {
            JsonBody body = request.body();
            TableCopy.Request copy = new TableCopy.Request(
                    body.label(TABLE).orElseThrow(() -> JsonBody.missing(TABLE)),
                    body.label(AS),
                    body.bool(ALLOW_PUBLISHED).orElse(false));
            Moment moment = FromField.moment(body, AT).orElseThrow(() -> JsonBody.missing(AT));
            return sources.locate(HistoryAction.TABLE_RESTORE, found.row(), moment, AT)
                    .thenCompose(source -> start(request, found, source, copy)
                            .thenApply(begun -> Responses.json(StatusCodes.ACCEPTED, json(begun))
                                    .addAttribute(OperationLog.BEGUN, new AppliedChange.Begun(begun.id(), List.of()))
                                    .addAttribute(OperationLog.FROM, BranchSources.shown(source, moment))));
        });
    }

    private static ObjectNode json(TableRestore restore) {
        return ApiJson.MAPPER.<ObjectNode>valueToTree(restore).put(OperationLog.ID_FIELD, restore.id());
    }

    private CompletionStage<TableRestore> start(
            ApiRequest request, FoundDatabase found, LocatedMoment source, TableCopy.Request copy) {
        TemporaryBranches.Branch branch = branches.plan(found.row(), source, TABLE);
        TableRestore begun = TableRestore.begun(secrets.id(), copy.table(), branch.name());
        return rows.write(found.id(), begun).thenApply(stored -> {
            CompletableFuture<TableRestore.Result> job =
                    jobs.start(request.address(), found.tenant(), request.path("database"), tunnel -> {
                        try (branch) {
                            branch.create();
                            return TableCopy.run(
                                    tunnel,
                                    branch.name(),
                                    presentName(found),
                                    copy,
                                    () -> requireSameMask(found),
                                    () -> beginCommit(begun));
                        }
                    });
            CompletableFuture<TableRestore> outcome = job.orTimeout(LIMIT_HOURS, TimeUnit.HOURS)
                    .thenApply(begun::completed)
                    .exceptionally(failure -> failed(begun, Refused.cause(failure)));
            report(found.id(), begun, outcome);
            endIfCancelled(found.id(), begun, job);
            return begun;
        });
    }

    /** Any control node can cancel the restore, by a change of its record. */
    private void endIfCancelled(String databaseId, TableRestore begun, CompletableFuture<?> job) {
        Runnable look = () -> {
            var _ = rows.find(databaseId, begun.id(), SILENCE)
                    .thenAccept(now -> now.filter(stored -> stored.state().equals(TableRestore.FAILED))
                            .ifPresent(cancelled -> job.completeExceptionally(new JobFailure(CANCELLED))));
        };
        Cancellable looks = system.scheduler().scheduleWithFixedDelay(LOOK, LOOK, look, system.executionContext());
        var _ = job.whenComplete((result, failure) -> looks.cancel());
    }

    private void beginCommit(TableRestore begun) {
        if (!rows.beginCommit(begun.id()).toCompletableFuture().join()) {
            throw new JobFailure(CANCELLED);
        }
    }

    /** While the job waited, its database may have been deleted, and another one may have taken the name. */
    private String presentName(FoundDatabase found) throws InterruptedException {
        return JobPool.await(databaseRows.find(found.tenant().id(), found.id()))
                .orElseThrow(Refused::noDatabase)
                .spec()
                .name();
    }

    /** A reset may have masked the branch while the job waited. A later reset ends the job's transaction. */
    private void requireSameMask(FoundDatabase found) {
        DatabaseReply now = databases.describe(found.id()).toCompletableFuture().join();
        if (!(now instanceof DatabaseReply.Described described)) {
            throw new JobFailure("the database does not answer, or was deleted: try again");
        }
        boolean same = described
                .view()
                .history()
                .prepared()
                .equals(found.row().shown().history().prepared());
        PreflightChecks.require(
                HistoryAction.TABLE_RESTORE, same ? List.of() : List.of(PreflightFact.Plain.BEFORE_MASK));
    }

    private static TableRestore failed(TableRestore begun, Throwable cause) {
        return switch (cause) {
            case TableCopy.OutcomeUnknown lost ->
                begun.ended(TableRestore.INTERRUPTED, String.valueOf(lost.getMessage()));
            case TimeoutException late ->
                begun.ended(TableRestore.INTERRUPTED, "the restore was stopped after " + LIMIT_HOURS + " hours");
            default ->
                begun.ended(
                        TableRestore.FAILED,
                        String.valueOf(OwnerJobs.error(cause).getMessage()));
        };
    }

    /** Writes the status regularly, until the catalog has the outcome. */
    private void report(String databaseId, TableRestore begun, CompletableFuture<TableRestore> outcome) {
        CompletableFuture<TableRestore> recorded = new CompletableFuture<>();
        Runnable write = () -> {
            TableRestore now = outcome.getNow(begun);
            rows.write(databaseId, now).whenComplete((done, failure) -> {
                if (failure != null) {
                    LOG.warn(
                            "cannot record a table restore, will retry: database={} reason={}",
                            databaseId,
                            failure.toString());
                } else if (!now.equals(begun)) {
                    recorded.complete(now);
                }
            });
        };
        Cancellable heartbeat =
                system.scheduler().scheduleWithFixedDelay(HEARTBEAT, HEARTBEAT, write, system.executionContext());
        recorded.thenRun(heartbeat::cancel);
        outcome.thenRun(write);
    }

    private CompletionStage<HttpResponse> show(ApiRequest request) {
        return targets.database(request)
                .thenCompose(found -> rows.find(found.id(), request.path("restore"), SILENCE))
                .thenApply(found -> Responses.ok(json(found.orElseThrow(
                        () -> ApiError.notFound("this database has no such table restore: their results are kept for "
                                + OperationRows.KEPT_DAYS + " days")))));
    }
}
