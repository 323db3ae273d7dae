package io.spg99.control.operation;

import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.FoundDatabase;
import io.spg99.control.rule.Refused;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.view.DatabaseView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The operations that change a database. Each method applies the caller's rights, the rules for names, {@code
 * Preflight}, the plan, the format gate and the audit log. No method throws: its stage fails, and {@link Refused#from}
 * says why.
 */
public final class DatabaseOperations {

    /** @param force also while clients are connected */
    public record Rename(DatabaseTarget target, String to, boolean force) {}

    /** @param force also while clients are connected */
    public record Delete(DatabaseTarget target, boolean force, boolean purge, boolean ifExists) {}

    public record DeleteTenant(String tenant, boolean cascade, boolean purge) {}

    /** @param databases those whose actors have answered in time, at most a page of them */
    public record DeletedTenant(Tenant tenant, List<DatabaseView> databases, int notListed) {}

    /** The names replace those that the database and its deleted tenant had. */
    public record Undelete(DatabaseTarget target, Optional<String> name, Optional<String> tenant) {}

    /**
     * A request for a restore. It has either a moment of the database's own history, or a database to be reset from.
     */
    public record Restore(DatabaseTarget target, Optional<Moment> at, Optional<BranchSource> from) {}

    public record Upgrade(DatabaseTarget target, PostgresChoice to, Optional<Duration> maxPause, boolean dropsSlots) {}

    private final CreateDatabase creations;
    private final ChangeDatabase changes;
    private final RenameDatabase renames;
    private final DeleteDatabase deletions;
    private final UndeleteDatabase undeletes;
    private final RestoreDatabase restores;
    private final UpgradeDatabase upgrades;
    private final RoleSharing sharing;
    private final DatabasePlanner planner;

    DatabaseOperations(
            CreateDatabase creations,
            ChangeDatabase changes,
            RenameDatabase renames,
            DeleteDatabase deletions,
            UndeleteDatabase undeletes,
            RestoreDatabase restores,
            UpgradeDatabase upgrades,
            RoleSharing sharing,
            DatabasePlanner planner) {
        this.creations = creations;
        this.changes = changes;
        this.renames = renames;
        this.deletions = deletions;
        this.undeletes = undeletes;
        this.restores = restores;
        this.upgrades = upgrades;
        this.sharing = sharing;
        this.planner = planner;
    }

    public CompletionStage<NewDatabase.Created> create(Caller caller, NewDatabase request) {
        return run(caller, () -> creations.create(caller, request));
    }

    /** Creates the database, or else applies the change to it. Repeating the request changes nothing. */
    public CompletionStage<NewDatabase.Created> ensure(
            Caller.Key caller, NewDatabase request, ChangeRequest.Settings otherwise) {
        return run(caller, () -> creations.ensure(caller, request, otherwise));
    }

    public CompletionStage<AppliedChange> change(Caller caller, ChangeRequest request) {
        return run(caller, () -> changes.change(caller, request));
    }

    /** Opens an imported database to applications. */
    public CompletionStage<?> completeImport(Caller.Key caller, FoundDatabase database) {
        return run(caller, () -> changes.completeImport(caller, database));
    }

    public CompletionStage<Renamed> rename(Caller caller, Rename request) {
        return run(caller, () -> renames.rename(caller, request));
    }

    /** Returns empty if there was no such database, and the request allows that. */
    public CompletionStage<Optional<AppliedChange>> delete(Caller caller, Delete request) {
        return run(caller, () -> deletions.delete(caller, request));
    }

    public CompletionStage<DeletedTenant> delete(Caller caller, DeleteTenant request) {
        return run(caller, () -> deletions.delete(caller, request));
    }

    public CompletionStage<AppliedChange> undelete(Caller caller, Undelete request) {
        return run(caller, () -> undeletes.undelete(caller, request));
    }

    public CompletionStage<AppliedChange> restore(Caller caller, Restore request) {
        return run(caller, () -> restores.restore(caller, request));
    }

    /** Begins no operation if the database has that version already. */
    public CompletionStage<AppliedChange> upgrade(Caller caller, Upgrade request) {
        return run(caller, () -> upgrades.upgrade(caller, request));
    }

    /** Looks for the known obstacles, and makes no trial. */
    public CompletionStage<UpgradeReport> check(Caller caller, Upgrade request) {
        return run(caller, () -> upgrades.checkWithoutTrial(caller, request));
    }

    /**
     * Checks with a trial on a hidden branch.
     *
     * @param trialId that of an earlier report, whose trial was still running
     */
    public CompletionStage<UpgradeReport> check(Caller caller, Upgrade request, Optional<String> trialId) {
        return run(caller, () -> upgrades.check(caller, request, trialId));
    }

    public RoleSharing roles() {
        return sharing;
    }

    /** Returns why the tenant's deleted databases leave no room for a new one, if that is so. It changes nothing. */
    public CompletionStage<Optional<String>> whyNoRoom(Tenant tenant) {
        return planner.whyNoRoom(tenant);
    }

    private static <T> CompletionStage<T> run(Caller caller, Supplier<CompletionStage<T>> operation) {
        return caller.audit()
                .record(() -> CompletableFuture.completedStage(operation).thenCompose(Supplier::get));
    }
}
