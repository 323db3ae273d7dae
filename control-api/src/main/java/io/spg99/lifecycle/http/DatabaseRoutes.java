package io.spg99.lifecycle.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Page;
import io.spg99.lifecycle.catalog.Permission;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.StoredSettings;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.agent.AgentSession;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpMethods;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;

/** Databases: create, branch, list, describe, change, delete, start, stop, scale. */
final class DatabaseRoutes {

    private static final List<String> CHANGE = DatabaseSetting.fieldsAnd(FromField.NAME, BuildField.NAME);
    private static final List<String> CREATE = DatabaseSetting.fieldsAnd(
            "name", "start_immediately", "initial_scale", FromField.NAME, ImportField.NAME, GroupRoutes.FIELD);

    /** The states by which the list can be filtered. */
    private static final List<Lifecycle> STATES = Arrays.stream(Lifecycle.values())
            .filter(state -> state != Lifecycle.ABSENT && state != Lifecycle.DELETED)
            .toList();

    /** A branch that takes longer is answered in the state {@code creating}, so that the client has its DSN. */
    private static final Duration LONGEST_BRANCH_WAIT = Duration.ofSeconds(10);

    private static final Executor LOOK_AGAIN = CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS);

    record Found(Tenant tenant, DatabaseRow row) {
        String id() {
            return row.spec().databaseId();
        }
    }

    private final Catalog catalog;
    private final Databases databases;
    private final ApiServices services;
    private final ApiSettings settings;
    private final DatabaseAnswers answers;
    private final SettingFields fields;
    private final Sources sources;
    private final BuildField builds;
    private final GroupRoutes groups;
    private final CredentialRoutes credentials;
    private final DeletedDatabases deleted;
    private final KeptLimit keptLimit;
    private final KeyedSerializer changes = new KeyedSerializer();

    DatabaseRoutes(ApiServices services, ApiSettings settings, SqlRoutes sql, KeptLimit keptLimit) {
        this.keptLimit = keptLimit;
        this.services = services;
        this.catalog = services.catalog();
        this.databases = services.databases();
        this.settings = settings;
        this.answers = new DatabaseAnswers(services);
        this.fields = new SettingFields(services, settings);
        this.sources = new Sources(services);
        this.builds = new BuildField(services, sql);
        this.groups = new GroupRoutes(services);
        this.credentials = new CredentialRoutes(services, settings);
        this.deleted = new DeletedDatabases(services);
    }

    List<Route> routes() {
        String list = "/v2/tenants/{tenant}/dbs";
        String one = list + "/{database}";
        return List.of(
                Route.of(HttpMethods.POST, list, this::create)
                        .forBranchKeys()
                        .needs(Permission.CAN_CREATE_DB)
                        .body(CREATE),
                Route.of(HttpMethods.GET, list, this::list)
                        .forBranchKeys()
                        .query("state", "parent", DeletedDatabases.DELETED, "limit", "offset"),
                Route.of(HttpMethods.GET, one, request -> FailedBranches.explain(catalog, request, get(request)))
                        .forBranchKeys(),
                Route.of(HttpMethods.PATCH, one, this::change)
                        .forBranchKeys()
                        .needs(Permission.CAN_SCALE)
                        .body(CHANGE),
                Route.of(HttpMethods.PUT, one, this::ensure)
                        .forBranchKeys()
                        .needs(Permission.CAN_CREATE_DB, Permission.CAN_SCALE)
                        .body(CHANGE),
                Route.of(HttpMethods.DELETE, one, this::delete)
                        .forBranchKeys()
                        .needs(Permission.CAN_DELETE)
                        .query("force", "if_exists", DeletedDatabases.PURGE),
                deleted.undeleteRoute(),
                Route.of(HttpMethods.POST, one + "/start", this::start).needs(Permission.CAN_SCALE),
                Route.of(HttpMethods.POST, one + "/stop", this::stop).needs(Permission.CAN_SCALE),
                Route.of(HttpMethods.POST, one + "/scale", this::scale)
                        .needs(Permission.CAN_SCALE)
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
        return create(request, body.name("name"), start);
    }

    private CompletionStage<HttpResponse> create(ApiRequest request, String name, boolean start) {
        requireNotReserved(name);
        if (request.body().has(BuildField.NAME)) {
            throw ApiError.badField(
                    BuildField.NAME,
                    "a new database gets the build that was added last: create it without \"" + BuildField.NAME
                            + "\", and then move it");
        }
        Optional<FromField> from = FromField.read(request.body());
        if (from.isEmpty() && request.key().isBranchKey()) {
            throw BranchKeyRules.refusal(request.key(), "create an empty database");
        }
        Optional<String> importSource = ImportField.read(request.body());
        return TenantRoutes.find(catalog, request)
                .thenCompose(
                        tenant -> keptLimit.requireRoom(catalog, tenant, name).thenApply(room -> tenant))
                .thenCompose(tenant -> {
                    if (from.isPresent()) {
                        return sources.named(tenant, from.get())
                                .thenCompose(parent -> BranchKeyRules.forBranch(
                                                catalog, request.key(), parent, from.get())
                                        .thenCompose(checked -> branch(request, tenant, name, parent, checked, start)));
                    }
                    return fields.forNew(request)
                            .thenCompose(initial -> groups.place(request, initial.spec(services, tenant, name))
                                    .thenCompose(spec -> catalog.databases()
                                            .add(spec, initial.addresses(), importSource)
                                            .thenApply(added -> spec)))
                            .thenCompose(spec -> createNow(spec, start)
                                    .exceptionallyCompose(
                                            failure -> CompletableFuture.failedStage(unfinished(spec, failure))))
                            .thenCompose(reply -> answers.of(StatusCodes.CREATED, reply));
                });
    }

    static void requireNotReserved(String name) {
        if (name.equals(TenantDirectory.CONSOLE)) {
            throw ApiError.badField(
                    "name", "the name \"" + name + "\" is reserved for the admin console: choose another");
        }
        if (name.equals(AgentSession.DATABASE)) {
            throw ApiError.badField("name", "the name \"" + name + "\" is reserved for the platform: choose another");
        }
    }

    /** Creates a branch of a source that is no database, with the settings in the request. */
    CompletionStage<HttpResponse> createFrom(ApiRequest request, Tenant tenant, String name, Copy from) {
        requireNotReserved(name);
        return fields.forNew(request)
                .thenCompose(initial -> groups.place(
                                request, initial.spec(services, tenant, name).withFrom(from))
                        .thenCompose(placed -> addBranch(request.key(), placed, initial.addresses(), false)));
    }

    private CompletionStage<HttpResponse> branch(
            ApiRequest request, Tenant tenant, String name, DatabaseRow parent, FromField from, boolean start) {
        return fields.forBranch(request, view(parent))
                .thenCompose(initial -> groups.place(request, initial.spec(services, tenant, name))
                        .thenCompose(spec -> copy(request.key(), spec, parent, from, start, initial.addresses())));
    }

    private CompletionStage<HttpResponse> copy(
            ApiKey key, DatabaseSpec empty, DatabaseRow parent, FromField from, boolean start, List<String> allowed) {
        return sources.locate(Action.BRANCH, parent, from.moment(), FromField.AT)
                .thenCompose(source -> {
                    Copy copy = from.copyOf(source);
                    return PrepareField.requireSupport(services, copy)
                            .thenCompose(supported -> addBranch(key, empty.withFrom(copy), allowed, start))
                            .thenApply(response ->
                                    response.addAttribute(OperationLog.FROM, Sources.shown(source, from.moment())));
                });
    }

    private CompletionStage<HttpResponse> addBranch(
            ApiKey key, DatabaseSpec spec, List<String> allowed, boolean start) {
        return catalog.databases()
                .addBranch(spec, allowed, key)
                .thenCompose(added -> credentials.fields(spec))
                .thenCompose(login -> orStillCreating(spec, createNow(spec, start))
                        .thenCompose(reply -> answers.of(StatusCodes.CREATED, reply, withOperation(login, spec))))
                .thenApply(response -> OperationLog.withBegun(response, Optional.of(spec.databaseId())));
    }

    /** The creation of a branch has the branch's ID, so an answer that comes before the actor's can name it too. */
    private static Map<String, ?> withOperation(Map<String, ?> fields, DatabaseSpec branch) {
        Map<String, Object> all = new LinkedHashMap<>(fields);
        all.put(OperationRoutes.FIELD, branch.databaseId());
        all.put("losses", List.of());
        return all;
    }

    private CompletionStage<DatabaseReply> orStillCreating(DatabaseSpec spec, CompletionStage<DatabaseReply> created) {
        DatabaseReply creating =
                new DatabaseReply.Described(DatabaseView.of(spec, Lifecycle.CREATING.word(), Instant.now()));
        long wait = Math.min(
                LONGEST_BRANCH_WAIT.toMillis(), settings.requestTimeout().toMillis() / 2);
        // The copy times out alone, so that a start that was asked for still follows the creation.
        return created.toCompletableFuture()
                .copy()
                .orTimeout(wait, TimeUnit.MILLISECONDS)
                .exceptionallyCompose(failure -> HttpApi.cause(failure) instanceof TimeoutException
                        ? CompletableFuture.completedStage(creating)
                        : CompletableFuture.failedStage(failure));
    }

    private CompletionStage<DatabaseReply> createNow(DatabaseSpec spec, boolean start) {
        return databases
                .create(spec)
                .thenCompose(reply -> start && reply instanceof DatabaseReply.Accepted
                        ? startIfThePlanAllows(spec.databaseId())
                        : CompletableFuture.completedStage(reply));
    }

    private static Throwable unfinished(DatabaseSpec spec, Throwable failure) {
        Throwable cause = HttpApi.cause(failure);
        return cause instanceof TimeoutException
                ? ApiError.unavailable("the database is still being created: GET /v2/tenants/" + spec.tenant() + "/dbs/"
                        + spec.name() + " shows the state stopped when it is done")
                : cause;
    }

    private CompletionStage<HttpResponse> list(ApiRequest request) {
        if (request.flag(DeletedDatabases.DELETED)) {
            return deleted.list(request, Optional.empty());
        }
        Optional<Lifecycle> state = request.query("state").map(DatabaseRoutes::state);
        int limit = request.limit();
        long offset = request.offset();
        Optional<ApiKey> branchKey = request.caller().filter(ApiKey::isBranchKey);
        return TenantRoutes.find(catalog, request)
                .thenCompose(tenant -> parentFilter(request, tenant)
                        .thenCompose(parent ->
                                catalog.databases().list(tenant.id(), state, parent, branchKey, limit, offset)))
                .thenCompose(page -> withAddresses(
                                page.items().stream().map(DatabaseRoutes::view).toList())
                        .thenApply(items -> Responses.json(
                                StatusCodes.OK, TenantRoutes.page(new Page<>(items, page.total()), limit, offset))));
    }

    private CompletionStage<List<ObjectNode>> withAddresses(List<DatabaseView> views) {
        return catalog.allowedAddresses()
                .of(views.stream().map(DatabaseView::id).toList())
                .thenApply(allowed -> views.stream()
                        .map(view -> AddressesField.with(view, allowed.getOrDefault(view.id(), List.of())))
                        .toList())
                .thenCompose(items -> ImportField.addTo(items, catalog))
                .thenCompose(items -> ParentField.update(items, catalog))
                .thenCompose(items -> ReadersFields.addDsn(items, services));
    }

    /** A name means the database that has it now. If none has, it means the deleted ones that had it. */
    private CompletionStage<Optional<String>> parentFilter(ApiRequest request, Tenant tenant) {
        Optional<String> text = request.query("parent");
        if (text.isEmpty()) {
            return CompletableFuture.completedStage(text);
        }
        String reference = text.flatMap(FromField::reference)
                .orElseThrow(
                        () -> ApiError.badField("parent", "query parameter \"parent\" " + FromField.REFERENCE_RULE));
        return sources.idOrName(tenant, FromField.within(tenant, reference, "parent"))
                .thenApply(Optional::of);
    }

    static Lifecycle state(String word) {
        return STATES.stream()
                .filter(state -> state.word().equals(word))
                .findFirst()
                .orElseThrow(() -> ApiError.badField(
                        "state",
                        "query parameter \"state\" must be one of "
                                + String.join(
                                        ", ",
                                        STATES.stream().map(Lifecycle::word).toList())));
    }

    static DatabaseView view(DatabaseRow row) {
        return row.shown();
    }

    private CompletionStage<HttpResponse> get(ApiRequest request) {
        return find(request)
                .thenCompose(found -> databases
                        .describe(found.id())
                        .thenCompose(reply -> reply instanceof DatabaseReply.NotFound
                                        && !found.row().deleting()
                                        && found.row().view().isEmpty()
                                ? answers.of(StatusCodes.OK, new DatabaseReply.Described(view(found.row())))
                                : answers.of(StatusCodes.OK, reply)));
    }

    private CompletionStage<HttpResponse> change(ApiRequest request) {
        if (request.body().has(FromField.NAME)) {
            throw ApiError.badField(
                    FromField.NAME,
                    "a PATCH changes only settings: send \"from\" to POST …/restore to reset the database");
        }
        return find(request).thenCompose(found -> change(request, found, Map.of()));
    }

    private CompletionStage<HttpResponse> change(ApiRequest request, Found found, Map<String, ?> more) {
        Optional<List<String>> wanted = fields.addresses(request);
        AtomicReference<List<String>> before = new AtomicReference<>(List.of());
        return update(
                        found.id(),
                        StatusCodes.OK,
                        more,
                        view -> catalog.allowedAddresses().of(found.id()).thenCompose(allowed -> {
                            SettingsTag.check(request, view, allowed);
                            before.set(allowed);
                            return BuildField.wanted(request, view)
                                    .map(build -> builds.move(request, found, view, build))
                                    .orElseGet(() -> changeSettings(request, view, allowed))
                                    .thenCompose(reply -> wanted.isPresent()
                                                    && (reply instanceof DatabaseReply.Accepted
                                                            || reply instanceof DatabaseReply.Described)
                                            ? catalog.allowedAddresses()
                                                    .set(found.id(), wanted.get())
                                                    .thenApply(done -> reply)
                                            : CompletableFuture.completedStage(reply));
                        }))
                .thenApply(response ->
                        SettingChanges.attachAddresses(response, before.get(), wanted.orElse(before.get())));
    }

    private CompletionStage<DatabaseReply> changeSettings(ApiRequest request, DatabaseView view, List<String> allowed) {
        return fields.forChange(request, view, allowed)
                .thenCompose(wanted -> databases.change(view.id(), wanted.tunables(), wanted.size()));
    }

    /** Runs the changes of one database one after the other, each on the settings that the last one left. */
    private CompletionStage<HttpResponse> update(
            String databaseId,
            StatusCode good,
            Map<String, ?> more,
            Function<DatabaseView, CompletionStage<DatabaseReply>> change) {
        return changes.submit(
                databaseId,
                () -> databases
                        .describe(databaseId)
                        .thenCompose(reply -> reply instanceof DatabaseReply.Described described
                                ? change.apply(described.view())
                                        .thenCompose(changed -> answers.of(good, changed, more)
                                                .thenApply(response ->
                                                        SettingChanges.attach(response, described.view(), changed)))
                                : answers.of(good, reply)));
    }

    /** Creates the database, or gives it the settings that are named. Repeating the request changes nothing. */
    private CompletionStage<HttpResponse> ensure(ApiRequest request) {
        String name = request.name("database");
        Instant end = Instant.now().plus(settings.requestTimeout().dividedBy(4));
        return TenantRoutes.find(catalog, request)
                .thenCompose(tenant -> changes.submit(tenant.id() + "/" + name, () -> ensure(request, name, end)));
    }

    /** Waits until {@code end} for a database of that name to be deleted, as a job does that is run again at once. */
    private CompletionStage<HttpResponse> ensure(ApiRequest request, String name, Instant end) {
        return lookUp(catalog, request).thenCompose(found -> {
            if (found.isEmpty()) {
                return create(request, name, false);
            }
            DatabaseRow row = found.get().row();
            if (row.state().equals(Lifecycle.DELETING.word()) && Instant.now().isBefore(end)) {
                return CompletableFuture.supplyAsync(() -> ensure(request, name, end), LOOK_AGAIN)
                        .thenCompose(Function.identity());
            }
            return BranchKeyRules.requireCurrent(catalog, request.key(), row)
                    .thenCompose(current -> ensureExisting(request, found.get()));
        });
    }

    /** An existing branch is not reset. Its DSN is in the answer again, because the first answer may have been lost. */
    private CompletionStage<HttpResponse> ensureExisting(ApiRequest request, Found found) {
        return FromField.read(request.body())
                .map(from -> sources.requireParent(found.tenant(), view(found.row()), from)
                        .thenCompose(same -> credentials.fields(found.row().spec()))
                        .thenCompose(login -> change(request, found, login)))
                .orElseGet(() -> change(request, found, Map.of()));
    }

    private CompletionStage<HttpResponse> delete(ApiRequest request) {
        boolean force = request.flag("force");
        boolean ifExists = request.flag("if_exists");
        boolean purge = DeletedDatabases.wantsPurge(request);
        return (purge ? liveOrDeleted(request) : live(request))
                .thenCompose(found -> found.isEmpty() && ifExists
                        ? CompletableFuture.completedStage(HttpResponse.create().withStatus(StatusCodes.NO_CONTENT))
                        : delete(found.orElseThrow(DatabaseAnswers::notFound), force, purge));
    }

    private CompletionStage<Optional<DatabaseRow>> live(ApiRequest request) {
        return lookUp(catalog, request).thenApply(found -> found.map(Found::row));
    }

    /** The database that has the name now comes first. A deleted one is also found if its tenant is deleted. */
    private CompletionStage<Optional<DatabaseRow>> liveOrDeleted(ApiRequest request) {
        return catalog.tenants()
                .find(request.path("tenant"))
                .thenCompose(tenant -> tenant.isPresent()
                        ? live(request)
                        : CompletableFuture.completedStage(Optional.<DatabaseRow>empty()))
                .thenCompose(found ->
                        found.isPresent() ? CompletableFuture.completedStage(found) : deleted.findToPurge(request))
                // The second look-up fails with the usual answer if there is no such tenant.
                .thenCompose(found -> found.isPresent() ? CompletableFuture.completedStage(found) : live(request));
    }

    private CompletionStage<HttpResponse> delete(DatabaseRow row, boolean force, boolean purge) {
        String id = row.spec().databaseId();
        return (purge
                        ? catalog.repeatedDeletions()
                                .beforePurge(id)
                                .thenCompose(noted -> deleted.delete(id, force, true))
                        : deleted.delete(id, force, false))
                .thenCompose(reply -> reply instanceof DatabaseReply.NotFound
                        ? CompletableFuture.completedStage(Responses.json(
                                StatusCodes.ACCEPTED,
                                DatabaseAnswers.json(
                                        DatabaseView.of(row.spec(), Lifecycle.DELETING.word(), row.createdAt()))))
                        : answers.of(StatusCodes.ACCEPTED, reply));
    }

    private CompletionStage<HttpResponse> start(ApiRequest request) {
        return act(request, "starting a database", this::startIfThePlanAllows);
    }

    /** Starting a database that is awake changes nothing, so the plan always allows it. */
    private CompletionStage<DatabaseReply> startIfThePlanAllows(String databaseId) {
        Optional<String> exhausted = catalog.usage().exhausted();
        if (exhausted.isEmpty()) {
            return databases.start(databaseId);
        }
        return databases.describe(databaseId).thenCompose(reply -> {
            if (reply instanceof DatabaseReply.Described described
                    && described.view().targetScale() == 0) {
                throw ApiError.limitExceeded(exhausted.get());
            }
            return databases.start(databaseId);
        });
    }

    private CompletionStage<HttpResponse> stop(ApiRequest request) {
        return act(request, "stopping a database", databases::stop);
    }

    private CompletionStage<HttpResponse> scale(ApiRequest request) {
        Profile profile = request.body()
                .profile("profile")
                .orElseThrow(() -> ApiError.badField("profile", "field \"profile\" is missing"));
        requireActions("scaling a database");
        return find(request)
                .thenCompose(found -> update(found.id(), StatusCodes.ACCEPTED, Map.of(), view -> scale(view, profile)));
    }

    /** The limits that follow the size move first, so that the autoscaler does not undo the new size. */
    private CompletionStage<DatabaseReply> scale(DatabaseView view, Profile profile) {
        Sizing before = new Sizing(view.size(), view.targetProfile(), StoredSettings.tunables(view));
        Tunables tunables =
                before.after(Map.of(DatabaseSetting.SIZE, profile.name())).tunables();
        if (tunables.equals(before.tunables())) {
            return databases.scale(view.id(), profile);
        }
        return databases
                .change(view.id(), tunables, Optional.empty())
                .thenCompose(reply -> reply instanceof DatabaseReply.Accepted
                        ? databases.scale(view.id(), profile)
                        : CompletableFuture.completedStage(reply));
    }

    private CompletionStage<HttpResponse> act(
            ApiRequest request, String what, Function<String, CompletionStage<DatabaseReply>> action) {
        requireActions(what);
        return find(request)
                .thenCompose(found -> action.apply(found.id()))
                .thenCompose(reply -> answers.of(StatusCodes.ACCEPTED, reply));
    }

    private void requireActions(String what) {
        if (!settings.lifecycleActions()) {
            throw ApiError.operationDisabled(what);
        }
    }

    private CompletionStage<Found> find(ApiRequest request) {
        return findEvenIfOutdated(catalog, request);
    }

    /** Returns the database that the path names. Fails unless the request's key may get at its contents. */
    static CompletionStage<Found> find(Catalog catalog, ApiRequest request) {
        return findEvenIfOutdated(catalog, request)
                .thenCompose(found -> BranchKeyRules.requireCurrent(catalog, request.key(), found.row())
                        .thenApply(current -> found));
    }

    static CompletionStage<DatabaseRow> findRow(Catalog catalog, ApiRequest request) {
        return find(catalog, request).thenApply(Found::row);
    }

    /** For requests that reveal no contents: a branch key also finds a branch that lacks the required script. */
    static CompletionStage<Found> findEvenIfOutdated(Catalog catalog, ApiRequest request) {
        return lookUp(catalog, request).thenApply(found -> found.orElseThrow(DatabaseAnswers::notFound));
    }

    static CompletionStage<Optional<Found>> lookUp(Catalog catalog, ApiRequest request) {
        return TenantRoutes.find(catalog, request)
                .thenCompose(tenant -> catalog.databases()
                        .find(tenant.id(), request.path("database"))
                        .thenCompose(row -> BranchKeyRules.visible(catalog, request.key(), row))
                        .thenApply(row -> row.map(seen -> new Found(tenant, seen))));
    }
}
