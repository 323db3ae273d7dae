package io.spg99.control.wiring;

import com.typesafe.config.Config;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.catalog.Catalog;
import io.spg99.control.access.BrowserSignIn;
import io.spg99.control.access.GrantRoutes;
import io.spg99.control.access.KeyFields;
import io.spg99.control.access.KeyRoutes;
import io.spg99.control.access.PeopleRoutes;
import io.spg99.control.access.SignInRoutes;
import io.spg99.control.audit.AuditRecorder;
import io.spg99.control.audit.AuditRoutes;
import io.spg99.control.audit.EndedSessions;
import io.spg99.control.audit.OperationLog;
import io.spg99.control.audit.StatementLog;
import io.spg99.control.cluster.ClusterGateways;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.console.ConsoleRoutes;
import io.spg99.control.cron.ScheduledJobRoutes;
import io.spg99.control.database.AllDatabasesRoutes;
import io.spg99.control.database.AwakeField;
import io.spg99.control.database.CatalogFields;
import io.spg99.control.database.ClientRoutes;
import io.spg99.control.database.DatabaseAnswers;
import io.spg99.control.database.DatabaseRoutes;
import io.spg99.control.database.DeletedDatabases;
import io.spg99.control.database.FailedBranches;
import io.spg99.control.database.LiveViews;
import io.spg99.control.database.RequiredScriptRoutes;
import io.spg99.control.database.TenantDatabases;
import io.spg99.control.database.UpgradeRoutes;
import io.spg99.control.diff.DiffRoutes;
import io.spg99.control.erasure.ErasureRoutes;
import io.spg99.control.erasure.Erasures;
import io.spg99.control.erasure.Remnants;
import io.spg99.control.event.ActivityRoutes;
import io.spg99.control.event.EventRoutes;
import io.spg99.control.event.EventStreams;
import io.spg99.control.group.GroupAdministration;
import io.spg99.control.group.GroupMover;
import io.spg99.control.group.GroupPlacement;
import io.spg99.control.history.HistoryRoutes;
import io.spg99.control.history.RestorePointRoutes;
import io.spg99.control.history.TimelineRoutes;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.http.HttpApi;
import io.spg99.control.http.PathTargets;
import io.spg99.control.http.Route;
import io.spg99.control.http.SqlTimeouts;
import io.spg99.control.idempotency.Idempotency;
import io.spg99.control.idempotency.RequestRoutes;
import io.spg99.control.imports.ImportRoutes;
import io.spg99.control.integrity.IntegrityRoutes;
import io.spg99.control.job.TemporaryBranches;
import io.spg99.control.login.CredentialRoutes;
import io.spg99.control.login.DatabaseCredentials;
import io.spg99.control.login.LoginRoles;
import io.spg99.control.login.LoginRoutes;
import io.spg99.control.monitoring.ClusterRoutes;
import io.spg99.control.monitoring.LogRoutes;
import io.spg99.control.monitoring.MetricsRoutes;
import io.spg99.control.monitoring.QueryRoutes;
import io.spg99.control.monitoring.SystemRoutes;
import io.spg99.control.node.DrainRecords;
import io.spg99.control.node.GroupRoutes;
import io.spg99.control.node.NodeRoutes;
import io.spg99.control.node.RotationRoutes;
import io.spg99.control.openapi.OperationIds;
import io.spg99.control.openid.ProviderSettings;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.operation.KeptLimit;
import io.spg99.control.operation.OfferedVersions;
import io.spg99.control.operation.OperationWiring;
import io.spg99.control.progress.Cancellations;
import io.spg99.control.progress.LongOperationRoutes;
import io.spg99.control.role.RoleListener;
import io.spg99.control.role.RoleSharingRoutes;
import io.spg99.control.rule.BranchSources;
import io.spg99.control.setting.ProfileRoutes;
import io.spg99.control.setting.SettingRoutes;
import io.spg99.control.setting.SubscriptionSourceRoutes;
import io.spg99.control.sibling.SiblingServer;
import io.spg99.control.sibling.SiblingStatements;
import io.spg99.control.sql.CsvRoutes;
import io.spg99.control.sql.OwnerJobs;
import io.spg99.control.sql.SqlRoutes;
import io.spg99.control.sql.runner.SqlRunner;
import io.spg99.control.sql.runner.SqlSettings;
import io.spg99.control.table.TableRestoreRoutes;
import io.spg99.control.tenant.AccountRoutes;
import io.spg99.control.tenant.TenantRoutes;
import io.spg99.control.tenant.UsageRoutes;
import io.spg99.settings.LibraryNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorSystem;

/** Builds the routes of all features. No other class of the API sees the whole {@link Catalog}. */
final class ApiWiring {

    private final ActorSystem<?> system;
    private final Config config;
    private final ApiSettings settings;
    private final ControlApi node;
    private final Catalog catalog;

    // Several features share each of these.
    private final PathTargets targets;
    private final BranchSources sources;
    private final ClusterGateways gateways;
    private final GroupAdministration groups;
    private final DrainRecords drains;
    private final EventStreams streams;
    private final DatabaseCredentials credentials;
    private final DatabaseAnswers answers;
    private final SqlRunner runner;
    private final SqlRoutes sql;
    private final DatabaseOperations operations;

    ApiWiring(ActorSystem<?> system, ApiSettings settings, ControlApi node) {
        this.system = system;
        this.config = system.settings().config();
        this.settings = settings;
        this.node = node;
        this.catalog = node.catalog();
        this.targets = new PathTargets(OperationWiring.targets(catalog));
        this.sources = OperationWiring.sources(catalog, node.histories());
        this.gateways = new ClusterGateways(system, node.nodes());
        this.groups = new GroupAdministration(catalog.groups(), node.health().groups());
        this.drains = new DrainRecords(catalog.operations(), node.nodes(), groups);
        this.streams = new EventStreams(catalog.apiKeys(), catalog.browsers());
        this.credentials = new DatabaseCredentials(
                catalog.tenants(),
                catalog.branchPasswords(),
                catalog.siblings(),
                catalog.sqlLogins(),
                settings,
                node.nodes(),
                node.gatewayAddress(),
                node::currentCa);
        this.answers =
                new DatabaseAnswers(catalog.databases(), catalog.allowedAddresses(), catalogFields(), credentials);
        this.runner = new SqlRunner(system, SqlSettings.from(config), node.gatewayAddress(), node::currentCa);
        this.sql = new SqlRoutes(
                runner,
                targets,
                catalog.tenants(),
                catalog.databases(),
                catalog.sqlLogins(),
                catalog.answers(),
                node.apiMark(),
                node.meter());
        this.operations = operations("check before a change");
    }

    /** Starts the audit log and the server of SQL's statements about databases, and returns what answers requests. */
    HttpApi start() {
        List<Route> routes = join(describedRoutes(), sql.browserRoutes(), consoleRoutes());
        OperationIds names = new OperationIds();
        OperationLog events = new OperationLog(catalog.events(), names);
        AuditRecorder audit = new AuditRecorder(system, catalog.audit(), node.meters(), names);
        serveStatements(new SiblingApi(
                operations("statement about a database"), new StatementLog(audit, events, catalog.sqlLogins())));
        return new HttpApi(
                system,
                settings,
                routes,
                new CatalogRequestServices(
                        catalog.apiKeys(), catalog.browsers(), new Idempotency(catalog.answers()), events, audit));
    }

    /** Answers the statements of all nodes until the actor system ends. */
    private void serveStatements(SiblingApi api) {
        SiblingStatements statements = new SiblingStatements(
                catalog.siblings(),
                catalog.roles(),
                catalog.tenants(),
                gateways,
                api,
                config.getBoolean(SiblingStatements.SETTING));
        Supervisor.of(system)
                .spawn(SiblingServer.create(statements::answer), "siblings-" + UUID.randomUUID(), OnFailure.RESTART);
    }

    /** Returns the routes that {@code openapi.json} describes. */
    List<Route> describedRoutes() {
        return join(overviewRoutes(), accessRoutes(), databaseRoutes(), historyRoutes(), platformRoutes(), sqlRoutes());
    }

    private List<Route> overviewRoutes() {
        Cancellations cancellations =
                new Cancellations(catalog.operations(), catalog.groups(), node.histories(), node.nodes(), drains);
        return join(
                new SystemRoutes(node.health(), node.meters(), node::currentCa).routes(),
                new ClusterRoutes(node.health()).routes(),
                new EventRoutes(catalog.events(), streams).routes(),
                new ActivityRoutes(catalog.events()).routes(),
                new LongOperationRoutes(catalog.operations(), drains, cancellations).routes(),
                new AuditRoutes(catalog.audit()).routes(),
                new AccountRoutes(catalog.account()).routes(),
                new UsageRoutes(catalog.usage(), catalog.account(), catalog.tenants()).routes(),
                new MetricsRoutes(targets, catalog.metrics()).routes());
    }

    private List<Route> accessRoutes() {
        KeyFields fields = new KeyFields(catalog.tenants(), catalog.databases());
        return join(
                new KeyRoutes(catalog.apiKeys(), catalog.browsers(), catalog.events(), fields, settings).routes(),
                new SignInRoutes(catalog.grants(), catalog.signIns(), config).routes(),
                new GrantRoutes(catalog.grants(), fields, ProviderSettings.all(config)).routes(),
                new PeopleRoutes(catalog.people()).routes(),
                new RequiredScriptRoutes(targets, catalog.keyBranches()).routes());
    }

    private List<Route> databaseRoutes() {
        LiveViews live = liveViews();
        DeletedDatabases deleted = new DeletedDatabases(
                catalog.deleted(),
                catalog.tenants(),
                catalog.allowedAddresses(),
                catalog.repeatedDeletions(),
                operations);
        DatabaseRoutes databases = new DatabaseRoutes(
                settings,
                targets,
                node.databases(),
                operations,
                answers,
                new TenantDatabases(targets, catalog.databases(), sources, live, deleted),
                new AwakeField(catalog.subscribers(), gateways),
                new FailedBranches(targets, catalog.events()),
                catalog.logs());
        LoginRoles roles = new LoginRoles(jobs("new login"), settings.requestTimeout());
        return join(
                new TenantRoutes(targets, catalog.tenants(), operations, settings, node.gatewayAddress()).routes(),
                new AllDatabasesRoutes(catalog.search(), catalog.tenants(), live, deleted).routes(),
                databases.routes(),
                new ErasureRoutes(erasures()).routes(),
                new ClientRoutes(targets, catalog.sqlLogins(), gateways, new EndedSessions(catalog.logs())).routes(),
                new CredentialRoutes(targets, catalog.branchPasswords(), catalog.sqlLogins(), credentials).routes(),
                new LoginRoutes(targets, catalog.sqlLogins(), credentials, roles).routes(),
                new RoleSharingRoutes(targets, catalog.roles()).routes());
    }

    private Erasures erasures() {
        Remnants remnants = new Remnants(config.getDuration("spg99.lifecycle.audit.retention"), node.health()::figures);
        return new Erasures(catalog.databases().erasures(), node.databases(), node.unknownTimelines(), remnants);
    }

    private List<Route> historyRoutes() {
        TemporaryBranches branches = new TemporaryBranches(
                system, catalog.databases(), catalog.allowedAddresses(), node.databases(), node.secrets());
        TableRestoreRoutes tables = new TableRestoreRoutes(
                system,
                targets,
                catalog.tableRestores(),
                catalog.databases(),
                node.databases(),
                sources,
                jobs("table restore"),
                branches,
                node.secrets());
        DiffRoutes diffs = new DiffRoutes(targets, catalog.databases(), sources, runner, jobs("schema diff"), branches);
        return join(
                new HistoryRoutes(targets, catalog.jobs(), node.databases(), node.histories(), operations, answers)
                        .routes(),
                new UpgradeRoutes(operations, answers).routes(),
                new RestorePointRoutes(targets, sources, node.histories()).routes(),
                new ImportRoutes(targets, catalog.imports(), operations).routes(),
                tables.routes(),
                diffs.routes(),
                new ScheduledJobRoutes(targets, catalog.jobs(), jobs("list of jobs"), settings.requestTimeout())
                        .routes(),
                new IntegrityRoutes(targets, catalog.integrity()).routes(),
                new LogRoutes(targets, catalog.logs(), catalog.databases(), streams).routes());
    }

    private List<Route> platformRoutes() {
        NodeRoutes nodes = new NodeRoutes(
                catalog.nodeTokens(), node.admission(), node.secrets(), settings, node.nodes(), Optional.of(drains));
        GroupMover mover = new GroupMover(
                catalog.databases(),
                catalog.imports(),
                node.histories(),
                node.health().groups());
        return join(
                nodes.routes(),
                new GroupRoutes(targets, node.databases(), groups, placement(), mover, drains, answers).routes(),
                new RotationRoutes(node.rotation()).routes(),
                new TimelineRoutes(node.unknownTimelines(), catalog.tenants(), settings, operations, answers).routes(),
                new QueryRoutes(targets, catalog.statements(), node.databases(), new EndedSessions(catalog.logs()))
                        .routes(),
                new ProfileRoutes(config).routes(),
                new SettingRoutes(settings, node.nodes(), node.recoveries()).routes(),
                new SubscriptionSourceRoutes(config).routes());
    }

    private List<Route> sqlRoutes() {
        return join(
                sql.routes(),
                new CsvRoutes(runner, sql, catalog.answers()).routes(),
                new RequestRoutes(catalog.answers(), new SqlTimeouts(runner.settings()).longestAnswer()).routes());
    }

    List<Route> consoleRoutes() {
        BrowserSignIn signIn =
                new BrowserSignIn(catalog.browsers(), catalog.signIns(), catalog.grants(), node.secrets(), config);
        return new ConsoleRoutes(catalog.apiKeys(), catalog.browsers(), catalog.signIns(), signIn).routes();
    }

    /** @param purpose what the user is shown as the reason of the sessions that the operations open */
    DatabaseOperations operations(String purpose) {
        ClusterNodes nodes = node.nodes();
        return new OperationWiring(
                        catalog,
                        node.databases(),
                        node.histories(),
                        node.secrets(),
                        placement(),
                        jobs(purpose),
                        RoleListener.all(system),
                        nodes::membersWithout,
                        () -> nodes.all().size() == 1,
                        settings::initialValue,
                        KeptLimit.from(config),
                        settings.requestTimeout(),
                        gateways,
                        new OfferedVersions(
                                settings.defaultVersion(), nodes::builds, config.getStringList(LibraryNames.ALLOWED)))
                .operations();
    }

    LiveViews liveViews() {
        return new LiveViews(node.databases(), catalog.allowedAddresses(), catalogFields());
    }

    private CatalogFields catalogFields() {
        return new CatalogFields(
                catalog.databases(), catalog.tenants(), catalog.imports(), catalog.jobs(), node.gatewayAddress());
    }

    private GroupPlacement placement() {
        return new GroupPlacement(catalog.groups(), node.health().groups());
    }

    /** Each purpose has its own limit of running jobs. */
    private OwnerJobs jobs(String purpose) {
        return new OwnerJobs(runner, catalog.tenants(), node.apiMark(), purpose);
    }

    @SafeVarargs
    private static List<Route> join(List<Route>... features) {
        List<Route> all = new ArrayList<>();
        for (List<Route> routes : features) {
            all.addAll(routes);
        }
        return List.copyOf(all);
    }
}
