package io.spg99.control.database;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.catalog.record.LogRows;
import io.spg99.compute.log.SlowedWrites;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.http.ApiError;
import io.spg99.control.http.ApiRequest;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.JsonBody;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Route;
import io.spg99.control.operation.AppliedChange;
import io.spg99.control.operation.ChangeRequest;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.operation.NewDatabase;
import io.spg99.control.operation.PostgresChoice;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.setting.SettingFields;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.DatabaseSetting;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Creates, branches, lists, describes, changes, renames, deletes, starts, stops, restarts and scales databases. */
public record DatabaseRoutes(
        ApiSettings settings,
        PathTargets targets,
        Databases databases,
        DatabaseOperations operations,
        DatabaseAnswers answers,
        TenantDatabases lists,
        AwakeField awake,
        FailedBranches failedBranches,
        LogRows logs) {

    private static final List<String> CHANGE = DatabaseSetting.fieldsAnd(
            BranchSource.NAME,
            ChangeRequest.BUILD,
            ChangeRequest.MAX_PAUSE,
            ChangeRequest.DROP_SLOTS,
            PostgresChoice.VERSION);
    private static final List<String> CREATE = DatabaseSetting.fieldsAnd(
            "name",
            "start_immediately",
            "initial_scale",
            BranchSource.NAME,
            ImportField.NAME,
            GroupField.NAME,
            ChangeRequest.BUILD,
            PostgresChoice.VERSION);

    public List<Route> routes() {
        String list = "/v2/tenants/{tenant}/dbs";
        String one = list + "/{database}";
        return List.of(
                Route.post(list, this::create).rightsOf(DatabaseUse.CREATE).body(CREATE),
                Route.get(list, lists::list)
                        .forBranchKeys()
                        .query(
                                "state",
                                "parent",
                                ApiRequest.LABEL,
                                DeletedDatabases.DELETED,
                                ChangedSince.NAME,
                                "limit",
                                "offset"),
                Route.get(one, request -> failedBranches.explain(request, get(request)))
                        .forBranchKeys(),
                Route.of(HttpMethods.PATCH, one, this::change)
                        .rightsOf(DatabaseUse.CHANGE)
                        .query(ApiRequest.LABEL)
                        .body(CHANGE),
                Route.put(one, this::ensure).rightsOf(DatabaseUse.CREATE).body(CHANGE),
                Route.delete(one, this::delete)
                        .rightsOf(DatabaseUse.DELETE)
                        .query("force", "if_exists", DeletedDatabases.PURGE),
                Route.post(one + "/undelete", this::undelete)
                        .rightsOf(DatabaseUse.UNDELETE)
                        .optionalBody(List.of("name", "tenant")),
                Route.post(one + "/rename", this::rename)
                        .rightsOf(DatabaseUse.RENAME)
                        .query("force")
                        .body(List.of("name")),
                Route.post(one + "/start", this::start).rightsOf(DatabaseUse.START_OR_STOP),
                Route.post(one + "/stop", this::stop).rightsOf(DatabaseUse.START_OR_STOP),
                Route.post(one + "/restart", this::restart).rightsOf(DatabaseUse.START_OR_STOP),
                Route.post(one + "/sleep-if-unused", this::sleepIfUnused).rightsOf(DatabaseUse.START_OR_STOP),
                Route.post(one + "/scale", this::scale)
                        .rightsOf(DatabaseUse.START_OR_STOP)
                        .body(List.of("profile")));
    }

    private CompletionStage<HttpResponse> create(ApiRequest request) {
        JsonBody body = request.body();
        for (String field : List.of("start_immediately", "initial_scale")) {
            if (body.has(field) && !settings.lifecycleActions()) {
                throw ApiError.operationDisabled("field \"" + field + "\"");
            }
        }
        boolean start = body.bool("start_immediately").orElse(false)
                || body.scale("initial_scale").orElse(false);
        NewDatabase wanted = newDatabase(request, body.name("name"), start);
        return operations
                .create(request.asCaller(), wanted)
                .thenCompose(created -> answers.created(request.key(), wanted, created));
    }

    private NewDatabase newDatabase(ApiRequest request, String name, boolean start) {
        JsonBody body = request.body();
        Optional<String> importSource = ImportField.read(body);
        return new NewDatabase(
                new DatabaseTarget(request.path("tenant"), name),
                SettingFields.read(body, settings::initialValue),
                GroupField.read(body),
                FromField.read(body)
                        .<NewDatabase.Contents>map(NewDatabase.Branch::new)
                        .orElse(new NewDatabase.Empty(importSource)),
                start,
                new BuildFields(body).postgres());
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return targets.evenIfOutdated(request)
                .thenCompose(this::describe)
                .thenCompose(reply -> answers.applied(reply)
                        .thenCompose(applied -> liveFields(reply, applied.view())
                                .thenCompose(fields -> answers.of(request.sight(), StatusCodes.OK, applied, fields))));
    }

    private CompletionStage<Map<String, Object>> liveFields(DatabaseReply reply, DatabaseView view) {
        List<String> jobs = reply instanceof DatabaseReply.Described shown ? shown.jobs() : List.of();
        return awake.of(view, jobs)
                .thenCombine(logs.newestOfPlatform(view.id(), SlowedWrites.CODE), (causes, slowed) -> {
                    Map<String, Object> fields = new LinkedHashMap<>(causes);
                    slowed.ifPresent(text -> fields.put("writes_slowed", text));
                    if (reply instanceof DatabaseReply.Described described) {
                        fields.putAll(LoadField.all(described.load()));
                        described
                                .recovery()
                                .ifPresent(time -> fields.put(
                                        "estimated_recovery_seconds", Math.round(time.toMillis() / 100.0) / 10.0));
                    }
                    return fields;
                });
    }

    /** The catalog lists a new database before its actor knows it. */
    private CompletionStage<DatabaseReply> describe(FoundDatabase found) {
        return databases
                .describe(found.id())
                .thenApply(reply -> reply instanceof DatabaseReply.NotFound
                                && !found.row().deleting()
                                && found.row().view().isEmpty()
                        ? new DatabaseReply.Described(found.row().shown())
                        : reply);
    }

    private CompletionStage<HttpResponse> change(ApiRequest request) {
        if (request.body().has(BranchSource.NAME)) {
            throw ApiError.badField(
                    BranchSource.NAME,
                    "a PATCH changes only settings: send \"from\" to POST …/restore to reset the database");
        }
        return answer(request, StatusCodes.OK, operations.change(request.asCaller(), settingsIn(request)));
    }

    private ChangeRequest.Settings settingsIn(ApiRequest request) {
        JsonBody body = request.body();
        BuildFields build = new BuildFields(body);
        boolean alone = DatabaseSetting.fieldsAnd(BranchSource.NAME).stream().noneMatch(body::has);
        if (build.maxPause().isPresent() && !body.has(ChangeRequest.BUILD)) {
            throw ApiError.field(
                    ChangeRequest.MAX_PAUSE, "limits a change of build: send it with \"" + ChangeRequest.BUILD + "\"");
        }
        if (build.dropsSlots() && !body.has(ChangeRequest.BUILD)) {
            throw ApiError.field(
                    ChangeRequest.DROP_SLOTS,
                    "belongs to a change of build: send it with \"" + ChangeRequest.BUILD + "\"");
        }
        return new ChangeRequest.Settings(
                request.target(),
                SettingFields.read(body, settings::initialValue),
                body.text(ChangeRequest.BUILD)
                        .map(name -> new ChangeRequest.Build(name, alone, build.maxPause(), build.dropsSlots())),
                request.header("If-Match")
                        .map(tags -> Arrays.stream(tags.split(",", -1))
                                .map(String::strip)
                                .toList()),
                request.labels(),
                build.postgresVersion());
    }

    private CompletionStage<HttpResponse> ensure(ApiRequest request) {
        NewDatabase wanted = newDatabase(request, request.name("database"), false);
        return operations
                .ensure(request.asCaller(), wanted, settingsIn(request))
                .thenCompose(ensured -> answers.created(request.key(), wanted, ensured));
    }

    private CompletionStage<HttpResponse> delete(ApiRequest request) {
        DatabaseOperations.Delete deletion = new DatabaseOperations.Delete(
                request.target(),
                request.flag("force"),
                request.flag(DeletedDatabases.PURGE),
                request.flag("if_exists"));
        return operations
                .delete(request.asCaller(), deletion)
                .thenCompose(deleted -> deleted.map(
                                applied -> answers.of(request.sight(), StatusCodes.ACCEPTED, applied, Map.of()))
                        .orElseGet(() -> completedStage(HttpResponse.create().withStatus(StatusCodes.NO_CONTENT))));
    }

    private CompletionStage<HttpResponse> undelete(ApiRequest request) {
        JsonBody body = request.body();
        Function<String, Optional<String>> name =
                field -> body.has(field) ? Optional.of(body.name(field)) : Optional.empty();
        return answer(
                request,
                StatusCodes.OK,
                operations.undelete(
                        request.asCaller(),
                        new DatabaseOperations.Undelete(request.target(), name.apply("name"), name.apply("tenant"))));
    }

    private CompletionStage<HttpResponse> rename(ApiRequest request) {
        DatabaseOperations.Rename wanted =
                new DatabaseOperations.Rename(request.target(), request.body().name("name"), request.flag("force"));
        return operations
                .rename(request.asCaller(), wanted)
                .thenCompose(renamed -> answer(
                                request,
                                StatusCodes.OK,
                                databases.describe(renamed.databaseId()).thenCompose(answers::applied))
                        .thenApply(response -> renamed.changes().isEmpty()
                                ? response.addAttribute(OperationLog.ROUTINE, true)
                                : response));
    }

    private CompletionStage<HttpResponse> start(ApiRequest request) {
        return act(request, "starting a database", new ChangeRequest.Start(request.target()));
    }

    private CompletionStage<HttpResponse> stop(ApiRequest request) {
        return act(request, "stopping a database", new ChangeRequest.Stop(request.target()));
    }

    private CompletionStage<HttpResponse> restart(ApiRequest request) {
        return act(request, "restarting a database", new ChangeRequest.Restart(request.target()));
    }

    /**
     * This request disturbs no client, so it also works with disabled lifecycle actions. The sleep has its own event.
     */
    private CompletionStage<HttpResponse> sleepIfUnused(ApiRequest request) {
        ChangeRequest sleep = new ChangeRequest.SleepIfUnused(request.target());
        return answer(request, StatusCodes.ACCEPTED, operations.change(request.asCaller(), sleep))
                .thenApply(response -> response.addAttribute(OperationLog.ROUTINE, true));
    }

    private CompletionStage<HttpResponse> scale(ApiRequest request) {
        Profile profile = request.body().profile("profile").orElseThrow(() -> JsonBody.missing("profile"));
        return act(request, "scaling a database", new ChangeRequest.Scale(request.target(), profile));
    }

    private CompletionStage<HttpResponse> act(ApiRequest request, String what, ChangeRequest action) {
        if (!settings.lifecycleActions()) {
            throw ApiError.operationDisabled(what);
        }
        return answer(request, StatusCodes.ACCEPTED, operations.change(request.asCaller(), action));
    }

    private CompletionStage<HttpResponse> answer(
            ApiRequest request, StatusCode status, CompletionStage<AppliedChange> operation) {
        return operation.thenCompose(applied -> answers.of(request.sight(), status, applied, Map.of()));
    }
}
