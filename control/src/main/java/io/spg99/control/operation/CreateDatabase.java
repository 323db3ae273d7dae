package io.spg99.control.operation;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.base.thread.Delay;
import io.spg99.base.time.ClusterClock;
import io.spg99.catalog.access.ApiKey;
import io.spg99.catalog.access.Permission;
import io.spg99.catalog.database.DatabaseRow;
import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.operation.DatabasePlanner.Planned;
import io.spg99.control.operation.NewDatabase.Created;
import io.spg99.control.rule.BranchKeyRules;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CallerRights;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.control.rule.DatabaseUse;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SessionRules;
import io.spg99.control.rule.SqlNeed;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.preflight.HistoryAction;
import io.spg99.lifecycle.view.DatabaseView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * Creates a database or a branch. The database exists once its row is in the catalog, because the Reconciler completes
 * a creation whose node has died.
 */
final class CreateDatabase {

    private static final Delay LOOK_AGAIN = Delay.ofMillis(100);

    private final Databases databases;
    private final DatabaseReplies replies;
    private final OperationWaits waits;
    private final DatabaseRows rows;
    private final DatabaseTargets targets;
    private final BranchSources sources;
    private final BranchKeyRules branchKeys;
    private final DatabasePlanner planner;
    private final BuildRules builds;
    private final ChangeDatabase changes;
    private final BiFunction<Caller, Tenant, CreateBySql> bySql;
    private final KeyedSerializer byName = new KeyedSerializer();

    CreateDatabase(
            Databases databases,
            DatabaseReplies replies,
            OperationWaits waits,
            DatabaseRows rows,
            DatabaseTargets targets,
            BranchSources sources,
            BranchKeyRules branchKeys,
            DatabasePlanner planner,
            BuildRules builds,
            ChangeDatabase changes,
            BiFunction<Caller, Tenant, CreateBySql> bySql) {
        this.databases = databases;
        this.replies = replies;
        this.waits = waits;
        this.rows = rows;
        this.targets = targets;
        this.sources = sources;
        this.branchKeys = branchKeys;
        this.planner = planner;
        this.builds = builds;
        this.changes = changes;
        this.bySql = bySql;
    }

    CompletionStage<Created> create(Caller caller, NewDatabase request) {
        CallerRights.require(caller, DatabaseUse.CREATE);
        DatabaseNames.require(caller, request.target().database());
        caller.apiKey().ifPresent(key -> requireRights(caller, key, request));
        return targets.tenant(caller, request.target().tenant()).thenCompose(tenant -> switch (request.contents()) {
            case NewDatabase.Empty empty ->
                planner.planEmpty(caller, tenant, request)
                        .thenCompose(planned -> addEmpty(planned, empty, request.start()));
            case NewDatabase.Branch branch -> branch(caller, tenant, request, branch.from());
            case NewDatabase.Adopted adopted ->
                planner.plan(caller, tenant, request, Optional.empty())
                        .thenCompose(planned -> addBranch(caller, planned, adopted.timeline(), false));
            case NewDatabase.Template template -> bySql.apply(caller, tenant).create(request, template);
        });
    }

    private static void requireRights(Caller caller, ApiKey key, NewDatabase request) {
        BranchKeyRules.requireSettings(key, request.settings().keySet());
        request.postgres().build().ifPresent(build -> BranchKeyRules.requireField(key, ChangeRequest.BUILD));
        if (request.contents() instanceof NewDatabase.Adopted) {
            CallerRights.requireGlobal(caller, "only a global API key can adopt a timeline");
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

    private CompletionStage<Created> addEmpty(Planned planned, NewDatabase.Empty contents, boolean start) {
        DatabaseSpec spec = planned.spec();
        return rows.add(spec, planned.addresses(), contents.importSource())
                .thenCompose(added -> DatabaseReplies.orIfLate(
                        tellActor(spec, start),
                        new DatabaseReply.Unavailable(
                                "the database is still being created: its state is stopped when that is done")))
                .thenCompose(replies::applied)
                .thenApply(applied -> new Created(spec, applied, true));
    }

    private CompletionStage<Created> branch(Caller caller, Tenant tenant, NewDatabase request, BranchSource asked) {
        return sources.named(tenant, asked)
                .thenCompose(parent -> branchKeys
                        .forBranch(caller.apiKey().orElseThrow(), parent, asked)
                        .thenCompose(from -> planner.plan(caller, tenant, request, Optional.of(parent))
                                .thenCompose(planned -> copy(caller, planned, parent, from, request))));
    }

    private CompletionStage<Created> copy(
            Caller caller, Planned planned, DatabaseRow parent, BranchSource from, NewDatabase request) {
        return (from.namesMoment()
                        ? sources.locate(HistoryAction.BRANCH, parent, from.moment(), BranchSource.AT)
                        : MigrationPoint.awaitEnd(sources, waits.requestTimeout(), parent))
                .thenCompose(source -> {
                    Copy copy = from.copyOf(source);
                    return builds.forBranch(source, request.postgres())
                            .thenCompose(build -> addBranch(caller, planned.on(build), copy, request.start()))
                            .thenApply(made -> new Created(
                                    made.spec(), made.applied().from(BranchSources.shown(source, from.moment())), true))
                            .thenCompose(planner::withStoppedJobs);
                });
    }

    /** A slow branch is answered in the state {@code creating}, so that the client has its DSN. */
    private CompletionStage<Created> addBranch(Caller caller, Planned planned, Copy from, boolean start) {
        DatabaseSpec spec = planned.spec().withFrom(from);
        // The creation of a branch has the branch's ID, so an answer that comes before the actor's can name it too.
        Optional<AppliedChange.Begun> creation = Optional.of(new AppliedChange.Begun(spec.databaseId(), List.of()));
        return rows.addBranch(spec, planned.addresses(), caller.apiKey().orElseThrow())
                // Only the copy of the future times out, so that a requested start still follows the creation.
                .thenCompose(added -> DatabaseReplies.orIfLate(
                        tellActor(spec, start)
                                .toCompletableFuture()
                                .copy()
                                .orTimeout(waits.forAnswerMillis(), TimeUnit.MILLISECONDS),
                        new DatabaseReply.Described(
                                DatabaseView.of(spec, Lifecycle.CREATING.word(), ClusterClock.now()))))
                .thenCompose(replies::applied)
                .thenApply(applied -> new Created(
                        spec,
                        new AppliedChange(applied.view(), applied.begun().or(() -> creation), Optional.empty()),
                        true));
    }

    private CompletionStage<DatabaseReply> tellActor(DatabaseSpec spec, boolean start) {
        return databases
                .create(spec)
                .thenCompose(reply -> start && reply instanceof DatabaseReply.Accepted
                        ? changes.start(spec.databaseId())
                        : completedStage(reply));
    }

    /** Waits a while for a database of that name to be deleted, which a job needs that is run again at once. */
    CompletionStage<Created> ensure(Caller.Key caller, NewDatabase request, ChangeRequest.Settings otherwise) {
        CallerRights.require(caller, DatabaseUse.CREATE);
        DatabaseTarget target = request.target();
        return targets.tenant(caller, target.tenant())
                .thenCompose(tenant -> byName.submit(
                        tenant.id() + "/" + target.database(),
                        () -> LOOK_AGAIN
                                .poll(
                                        () -> targets.lookUp(caller, target, DatabaseUse.CHANGE),
                                        found -> found.filter(one -> SessionRules.isBeingDeleted(one.row()))
                                                .isEmpty(),
                                        waits.requestTimeout().dividedBy(4))
                                .thenCompose(found -> found.isPresent()
                                        ? changeExisting(caller, found.get(), request, otherwise)
                                        : create(caller, request))));
    }

    /** An existing branch is not reset. */
    private CompletionStage<Created> changeExisting(
            Caller.Key caller, FoundDatabase found, NewDatabase request, ChangeRequest.Settings change) {
        return branchKeys
                .requireCurrent(caller.key(), found.row())
                .thenCompose(current -> request.contents() instanceof NewDatabase.Branch branch
                        ? sources.requireParent(found.tenant(), found.row().shown(), branch.from())
                        : completedStage(null))
                .thenCompose(same -> caller.key().may(Permission.CAN_SCALE)
                        ? changes.settings(caller, found, change)
                        : changes.requireNoChange(caller, found, change))
                .thenApply(applied -> new Created(found.row().spec(), applied, false));
    }
}
