package io.spg99.control.operation;

import io.spg99.catalog.Catalog;
import io.spg99.catalog.schema.StoredFormat;
import io.spg99.catalog.schema.UpgradeGate;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.group.GroupPlacement;
import io.spg99.control.rule.BranchKeyRules;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.CatalogChecks;
import io.spg99.control.rule.DatabaseTargets;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.Limits;
import io.spg99.settings.ByteLimit;
import io.spg99.settings.DatabaseSetting;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Constructs the operations, and gives each the tables and services that it needs. No operation sees this class.
 *
 * @param membersWithout returns the nodes that lack a format
 * @param onlyNode tells whether this node is the whole platform
 * @param initialValue gives the value of a setting that the request for a new database does not name
 * @param requestTimeout how long the caller of the API waits for an answer
 */
public record OperationWiring(
        Catalog catalog,
        Databases databases,
        Histories histories,
        Secrets secrets,
        GroupPlacement placement,
        OwnerSessions ownerSessions,
        RoleServers roleServers,
        Function<StoredFormat, List<String>> membersWithout,
        BooleanSupplier onlyNode,
        Function<DatabaseSetting, String> initialValue,
        KeptLimit keptLimit,
        Duration requestTimeout,
        DatabaseClients clients,
        OfferedVersions versions) {

    private static BranchKeyRules branchKeys(Catalog catalog) {
        return new BranchKeyRules(catalog.keyBranches(), catalog.allowedAddresses());
    }

    public static DatabaseTargets targets(Catalog catalog) {
        return new DatabaseTargets(
                catalog.tenants(),
                catalog.databases(),
                catalog.deleted(),
                catalog.siblings(),
                catalog.roles(),
                branchKeys(catalog));
    }

    public static BranchSources sources(Catalog catalog, Histories histories) {
        return new BranchSources(catalog.databases(), catalog.imports(), histories);
    }

    /**
     * Constructs the operations. Each instance orders only its own changes of a database, so a role uses one for all
     * its requests.
     */
    public DatabaseOperations operations() {
        ChangeDatabase changes = changes();
        return new DatabaseOperations(
                creations(changes),
                changes,
                renames(),
                deletions(),
                undeletes(),
                restores(),
                upgrades(),
                sharing(),
                planner());
    }

    private CreateDatabase creations(ChangeDatabase changes) {
        return new CreateDatabase(
                databases,
                replies(),
                waits(),
                catalog.databases(),
                targets(catalog),
                sources(),
                branchKeys(catalog),
                planner(),
                new BuildRules(versions),
                changes,
                this::creationBySql);
    }

    private CreateBySql creationBySql(Caller caller, Tenant tenant) {
        return new CreateBySql(
                databases,
                replies(),
                waits(),
                catalog.databases(),
                catalog.siblings(),
                catalog.keyBranches(),
                catalog.jobs(),
                sources(),
                planner(),
                new BuildRules(versions),
                sharing(),
                statements(),
                this::defaultLimits,
                caller,
                tenant);
    }

    private DatabasePlanner planner() {
        return new DatabasePlanner(
                this::settingRules,
                new BuildRules(versions),
                placement,
                secrets,
                keptLimit,
                catalog.tenants(),
                catalog.deleted(),
                catalog.jobs());
    }

    private ChangeDatabase changes() {
        return new ChangeDatabase(
                databases,
                replies(),
                waits(),
                targets(catalog),
                this::settingRules,
                new ChangeBuild(sources(), histories, replies(), ownerSessions),
                sharing(),
                otherSessions(),
                statements(),
                catalog.allowedAddresses(),
                catalog.siblings(),
                catalog.imports(),
                catalog.jobs(),
                catalog.usage());
    }

    private RenameDatabase renames() {
        return new RenameDatabase(
                databases,
                replies(),
                catalog.databases(),
                catalog.siblings(),
                targets(catalog),
                checks(),
                otherSessions());
    }

    private DeleteDatabase deletions() {
        return new DeleteDatabase(
                databases,
                replies(),
                waits(),
                targets(catalog),
                sharing(),
                otherSessions(),
                catalog.tenants(),
                catalog.deleted(),
                catalog.repeatedDeletions(),
                catalog.imports(),
                catalog.subscribers());
    }

    private UndeleteDatabase undeletes() {
        return new UndeleteDatabase(databases, replies(), catalog.databases(), catalog.deleted(), targets(catalog));
    }

    private RestoreDatabase restores() {
        return new RestoreDatabase(
                histories,
                replies(),
                targets(catalog),
                sources(),
                checks(),
                branchKeys(catalog),
                catalog.keyBranches(),
                catalog.databases().erasures());
    }

    private UpgradeDatabase upgrades() {
        return new UpgradeDatabase(
                histories,
                replies(),
                targets(catalog),
                sources(),
                (found, view, to) -> new UpgradeCheck(
                        versions, catalog.imports(), histories, statements(), requestTimeout, found, view, to),
                new UpgradeTrial(sources(), histories, secrets, requestTimeout));
    }

    private RoleSharing sharing() {
        return new RoleSharing(
                catalog.roles(),
                catalog.siblings(),
                catalog.databases(),
                targets(catalog),
                statements(),
                roleServers,
                waits());
    }

    private SettingRules settingRules(Caller caller) {
        return new SettingRules(
                initialValue,
                versions,
                catalog.allowedAddresses(),
                new UpgradeGate(catalog.formats(), membersWithout),
                caller.apiKey());
    }

    private BranchSources sources() {
        return sources(catalog, histories);
    }

    private CatalogChecks checks() {
        return new CatalogChecks(catalog.databases(), catalog.imports());
    }

    private OtherSessions otherSessions() {
        return new OtherSessions(clients, catalog.roles());
    }

    private OwnerStatements statements() {
        return new OwnerStatements(ownerSessions, catalog.allowedAddresses());
    }

    private DatabaseReplies replies() {
        return new DatabaseReplies(databases, catalog.databases());
    }

    private OperationWaits waits() {
        return new OperationWaits(catalog.databases(), onlyNode, requestTimeout);
    }

    private Limits defaultLimits() {
        return new Limits(
                ByteLimit.SIZE.json(initialValue.apply(DatabaseSetting.MAX_STORAGE_BYTES)),
                ByteLimit.RATE.json(initialValue.apply(DatabaseSetting.MAX_WAL_RATE)));
    }
}
