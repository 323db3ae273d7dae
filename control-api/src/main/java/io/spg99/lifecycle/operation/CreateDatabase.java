package io.spg99.lifecycle.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.lifecycle.catalog.ApiKey;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.DatabaseRow;
import io.spg99.lifecycle.catalog.Tenant;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.DatabaseView;
import io.spg99.lifecycle.model.JobSetting;
import io.spg99.lifecycle.operation.NewDatabase.Created;
import io.spg99.lifecycle.preflight.Action;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.SortOrder;
import io.spg99.storage.thread.Delay;
import io.spg99.storage.time.ClusterClock;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Creates a database or a branch. The database exists once its row is in the catalog, because the Reconciler completes
 * a creation whose node has died.
 */
final class CreateDatabase {

    private static final Delay LOOK_AGAIN = Delay.ofMillis(100);

    /** A database that is not stored yet. */
    record Planned(DatabaseSpec spec, List<String> addresses) {

        Planned on(Optional<String> build) {
            return new Planned(spec.withBuild(build), addresses);
        }
    }

    private final OperationServices services;
    private final Catalog catalog;
    private final ChangeDatabase changes;
    private final KeyedSerializer byName = new KeyedSerializer();

    CreateDatabase(OperationServices services, ChangeDatabase changes) {
        this.services = services;
        this.catalog = services.catalog();
        this.changes = changes;
    }

    CompletionStage<Created> create(Caller caller, NewDatabase request) {
        Rights.require(caller, Use.CREATE);
        DatabaseNames.require(caller, request.target().database());
        caller.apiKey().ifPresent(key -> requireRights(caller, key, request));
        return services.targets()
                .tenant(caller, request.target().tenant())
                .thenCompose(tenant -> switch (request.contents()) {
                    case NewDatabase.Empty empty ->
                        planEmpty(caller, tenant, request)
                                .thenCompose(planned -> addEmpty(planned, empty, request.start()));
                    case NewDatabase.Branch branch -> branch(caller, tenant, request, branch.from());
                    case NewDatabase.Adopted adopted ->
                        plan(caller, tenant, request, Optional.empty())
                                .thenCompose(planned -> addBranch(caller, planned, adopted.timeline(), false));
                    case NewDatabase.Template template ->
                        new CreateBySql(services, this, caller, tenant).create(request, template);
                });
    }

    private static void requireRights(Caller caller, ApiKey key, NewDatabase request) {
        BranchKeyRules.requireSettings(key, request.settings().keySet());
        request.postgres().build().ifPresent(build -> BranchKeyRules.requireField(key, Change.BUILD));
        if (request.contents() instanceof NewDatabase.Adopted) {
            Rights.requireGlobal(caller, "only a global API key can adopt a timeline");
        }
        if (request.contents() instanceof NewDatabase.Branch branch) {
            branch.from().requireMayPrepare(key);
        }
        if (request.contents() instanceof NewDatabase.Empty empty
                && empty.importSource().isPresent()) {
            SqlNeed.OWNER.requireOfLimited(key, "an import");
        }
        if (key.isBranchKey() && !(request.contents() instanceof NewDatabase.Branch)) {
            throw BranchKeyRules.refusal(key, "create an empty database");
        }
        if (request.group().isPresent() && key.tenantId().isPresent()) {
            throw Refused.forbidden(
                    "this API key is limited to one tenant, so it cannot set \"" + NewDatabase.GROUP
                            + "\": use one with scope account",
                    Map.of("scope", key.scope().word()));
        }
    }

    CompletionStage<Planned> planEmpty(Caller caller, Tenant tenant, NewDatabase request) {
        return plan(caller, tenant, request, Optional.empty())
                .thenCompose(planned ->
                        services.builds().forEmpty(caller, request.postgres()).thenApply(planned::on));
    }

    /** Checks the settings and chooses the Safekeeper group. It stores nothing. */
    CompletionStage<Planned> plan(Caller caller, Tenant tenant, NewDatabase request, Optional<DatabaseRow> parent) {
        SettingRules rules = new SettingRules(services, caller.apiKey());
        String name = request.target().database();
        return services.keptLimit()
                .requireRoom(catalog, tenant, name)
                .thenCompose(room -> parent.map(row -> rules.forBranch(request.settings(), row.shown()))
                        .orElseGet(() -> withDefaultLocale(caller, tenant, request)
                                .thenCompose(bringsData(request) ? rules::forCopy : rules::forNew)))
                .thenCompose(initial -> request.group()
                        .map(services.placement()::require)
                        .orElseGet(services.placement()::forNewDatabase)
                        .thenApply(group -> {
                            DatabaseSpec spec = initial.spec(services.secrets(), tenant, name);
                            return new Planned(
                                    spec.withTimeline(spec.timeline().in(group).value()), initial.addresses());
                        }));
    }

    /**
     * A test database should sort like the application's. So without a default of the tenant, a statement passes on the
     * locale of its own database. An import and an adopted timeline have the order of their data.
     */
    CompletionStage<Map<DatabaseSetting, String>> withDefaultLocale(Caller caller, Tenant tenant, NewDatabase request) {
        if (bringsData(request) || request.settings().containsKey(DatabaseSetting.LOCALE)) {
            return completedStage(request.settings());
        }
        Optional<String> ofSession = caller instanceof Caller.Session session
                ? Optional.of(SessionRules.localeOf(session.database()))
                        .filter(locale -> !locale.equals(SortOrder.CODE_POINTS))
                : Optional.empty();
        return catalog.tenants().locales(List.of(tenant.id())).thenApply(locales -> {
            Map<DatabaseSetting, String> settings = new EnumMap<>(DatabaseSetting.class);
            settings.putAll(request.settings());
            Optional.ofNullable(locales.get(tenant.id()))
                    .or(() -> ofSession)
                    .ifPresent(locale -> settings.put(DatabaseSetting.LOCALE, locale));
            return settings;
        });
    }

    private static boolean bringsData(NewDatabase request) {
        return request.contents() instanceof NewDatabase.Adopted
                || (request.contents() instanceof NewDatabase.Empty empty
                        && empty.importSource().isPresent());
    }

    private CompletionStage<Created> addEmpty(Planned planned, NewDatabase.Empty contents, boolean start) {
        DatabaseSpec spec = planned.spec();
        return catalog.databases()
                .add(spec, planned.addresses(), contents.importSource())
                .thenCompose(added -> orIfLate(
                        tellActor(spec, start),
                        new DatabaseReply.Unavailable(
                                "the database is still being created: its state is stopped when that is done")))
                .thenCompose(services::applied)
                .thenApply(applied -> new Created(spec, applied, true));
    }

    private CompletionStage<Created> branch(Caller caller, Tenant tenant, NewDatabase request, From asked) {
        return services.sources()
                .named(tenant, asked)
                .thenCompose(parent -> BranchKeyRules.forBranch(
                                catalog, caller.apiKey().orElseThrow(), parent, asked)
                        .thenCompose(from -> plan(caller, tenant, request, Optional.of(parent))
                                .thenCompose(planned -> copy(caller, planned, parent, from, request))));
    }

    private CompletionStage<Created> copy(
            Caller caller, Planned planned, DatabaseRow parent, From from, NewDatabase request) {
        Sources sources = services.sources();
        return (from.namesMoment()
                        ? sources.locate(Action.BRANCH, parent, from.moment(), From.AT)
                        : MigrationPoint.awaitEnd(services, parent))
                .thenCompose(source -> {
                    Copy copy = from.copyOf(source);
                    return services.builds()
                            .forBranch(source, request.postgres())
                            .thenCompose(build -> addBranch(caller, planned.on(build), copy, request.start()))
                            .thenApply(made -> new Created(
                                    made.spec(), made.applied().from(Sources.shown(source, from.moment())), true))
                            .thenCompose(this::withStoppedJobs);
                });
    }

    /** Says so if the source of a new copy has jobs, and they do not run in the copy. */
    CompletionStage<Created> withStoppedJobs(Created made) {
        DatabaseSpec spec = made.spec();
        if (spec.from().isEmpty() || JobSetting.isOn(spec.tunables().more())) {
            return completedStage(made);
        }
        return catalog.jobs()
                .hasAny(List.of(spec.from().get().source().databaseId()))
                .thenApply(has -> has
                        ? new Created(
                                spec, made.applied().losing(List.of(JobSetting.loss(spec.tenant(), spec.name()))), true)
                        : made);
    }

    /** A slow branch is answered in the state {@code creating}, so that the client has its DSN. */
    private CompletionStage<Created> addBranch(Caller caller, Planned planned, Copy from, boolean start) {
        DatabaseSpec spec = planned.spec().withFrom(from);
        // The creation of a branch has the branch's ID, so an answer that comes before the actor's can name it too.
        Optional<Applied.Begun> creation = Optional.of(new Applied.Begun(spec.databaseId(), List.of()));
        return catalog.databases()
                .addBranch(spec, planned.addresses(), caller.apiKey().orElseThrow())
                // The copy times out alone, so that a start that was asked for still follows the creation.
                .thenCompose(added -> orIfLate(
                        tellActor(spec, start)
                                .toCompletableFuture()
                                .copy()
                                .orTimeout(services.waitMillis(), TimeUnit.MILLISECONDS),
                        new DatabaseReply.Described(
                                DatabaseView.of(spec, Lifecycle.CREATING.word(), ClusterClock.now()))))
                .thenCompose(services::applied)
                .thenApply(applied -> new Created(
                        spec, new Applied(applied.view(), applied.begun().or(() -> creation), Optional.empty()), true));
    }

    static CompletionStage<DatabaseReply> orIfLate(CompletionStage<DatabaseReply> asked, DatabaseReply instead) {
        return asked.exceptionallyCompose(failure -> Refused.cause(failure) instanceof TimeoutException
                ? completedStage(instead)
                : CompletableFuture.failedStage(failure));
    }

    private CompletionStage<DatabaseReply> tellActor(DatabaseSpec spec, boolean start) {
        return services.databases()
                .create(spec)
                .thenCompose(reply -> start && reply instanceof DatabaseReply.Accepted
                        ? changes.start(spec.databaseId())
                        : completedStage(reply));
    }

    /** Waits a while for a database of that name to be deleted, as a job does that is run again at once. */
    CompletionStage<Created> ensure(Caller.Key caller, NewDatabase request, Change.Settings otherwise) {
        Rights.require(caller, Use.CREATE);
        Rights.require(caller, Use.CHANGE);
        Target target = request.target();
        return services.targets()
                .tenant(caller, target.tenant())
                .thenCompose(tenant -> byName.submit(
                        tenant.id() + "/" + target.database(),
                        () -> LOOK_AGAIN
                                .poll(
                                        () -> services.targets().lookUp(caller, target, Use.CHANGE),
                                        found -> found.filter(one -> SessionRules.isBeingDeleted(one.row()))
                                                .isEmpty(),
                                        services.requestTimeout().dividedBy(4))
                                .thenCompose(found -> found.isPresent()
                                        ? changeExisting(caller, found.get(), request, otherwise)
                                        : create(caller, request))));
    }

    /** An existing branch is not reset. */
    private CompletionStage<Created> changeExisting(
            Caller.Key caller, Found found, NewDatabase request, Change.Settings change) {
        return BranchKeyRules.requireCurrent(catalog, caller.key(), found.row())
                .thenCompose(current -> request.contents() instanceof NewDatabase.Branch branch
                        ? services.sources()
                                .requireParent(found.tenant(), found.row().shown(), branch.from())
                        : completedStage(null))
                .thenCompose(same -> changes.settings(caller, found, change))
                .thenApply(applied -> new Created(found.row().spec(), applied, false));
    }
}
