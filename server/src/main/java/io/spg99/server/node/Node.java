package io.spg99.server.node;

import com.typesafe.config.Config;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.time.Deadline;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.catalog.Catalog;
import io.spg99.cluster.downing.MemberStandings;
import io.spg99.control.cluster.Health;
import io.spg99.control.sibling.MaintenanceLogins;
import io.spg99.control.sibling.SiblingClient;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.lifecycle.sharding.ShardedDatabases;
import io.spg99.operations.pki.Identities;
import io.spg99.server.certificate.CertificateUpkeep;
import io.spg99.server.certificate.Revocations;
import io.spg99.server.compute.ComputeRole;
import io.spg99.server.compute.DeclaredBuilds;
import io.spg99.server.compute.Drain;
import io.spg99.server.compute.GenerationRole;
import io.spg99.server.control.ControlRole;
import io.spg99.server.gateway.GatewayRole;
import io.spg99.server.gateway.LastingGateway;
import io.spg99.server.gateway.Metering;
import io.spg99.server.health.NodeHealth;
import io.spg99.server.member.LostComputes;
import io.spg99.server.member.MemberSystem;
import io.spg99.server.member.ReleaseFloor;
import io.spg99.server.member.StopTurn;
import io.spg99.server.registry.NodeList;
import io.spg99.server.resource.GapWatch;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.resource.NodePostgres;
import io.spg99.server.resource.NodeResources;
import io.spg99.server.scrub.ControlInspections;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.settings.SettingsFile;
import io.spg99.server.storage.OwnStorage;
import io.spg99.server.storage.PageserverRole;
import io.spg99.server.storage.SafekeeperRole;
import io.spg99.server.storage.StorageDiscovery;
import io.spg99.server.system.SystemDatabase;
import io.spg99.server.system.SystemWriter;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.SerializationExtension;

/**
 * One member of the cluster: an ActorSystem and the roles that its settings name. Each role is a class that owns what
 * it starts. This class decides only the order in which they start, and {@link NodeShutdown} stops them. Its
 * methods block, so no actor may call them.
 */
public final class Node {

    /** How long the cleanup after a failed start may take. */
    private static final Duration FAILED_START_STOP_LIMIT = Duration.ofSeconds(9);

    private final NodeContext context;
    private final NodeSettings settings;
    private final ActorSystem<Void> system;
    private final NodeJournal journal;
    private final StorageDiscovery discovery;
    private final NodeHealth health;
    private final Drain drain;
    private final Optional<Revocations> revocations;
    private final NodeList nodes;
    private final NodeWatches watches;
    private final NodeShutdown shutdown;
    private final GapWatch gaps;

    // Every node has these three, so that it can be asked and stopped at any point. They do nothing until started.
    private final SafekeeperRole safekeepers;
    private final GatewayRole gateway;
    private final ControlRole control;

    private Node(NodeContext context, NodeJournal journal, LastingGateway processGateway) {
        this.context = context;
        this.settings = context.settings();
        this.system = context.system();
        this.journal = journal;
        this.watches = new NodeWatches(context);
        this.gaps = new GapWatch(context);
        this.drain = new Drain(context.config());
        this.revocations = Revocations.start(context);
        this.nodes = NodeList.start(context, drain, revocations);
        this.discovery = new StorageDiscovery(context);
        this.safekeepers = new SafekeeperRole(context);
        this.health = new NodeHealth(context, discovery, safekeepers, drain);
        StopTurn turn = StopTurn.start(
                system,
                settings.name(),
                new StopTurn.Ports(
                        nodes::all,
                        health::isReady,
                        safekeepers.othersOfGroup(),
                        () -> settings.has(NodeRole.SAFEKEEPER) ? discovery.unusable(safekeepers.group()) : Set.of(),
                        health::laggingSafekeepers));
        this.gateway = new GatewayRole(context, processGateway);
        this.control = new ControlRole(context, health, nodes, revocations, processGateway);
        this.shutdown = new NodeShutdown(context, watches.superseded(), turn, drain, gateway, control);
    }

    /**
     * Starts a node, and returns when all its roles are running.
     *
     * @param postgres may be empty if no role of the node runs PostgreSQL
     * @param gateway  the Gateway of this process, used by the gateway role; a failed start does not stop it
     * @param waiting  is told what the node is waiting for, if that takes longer than a moment
     * @throws CompletionException if a role does not start; the roles that had started are stopped again
     */
    public static Node start(
            NodeSettings settings,
            Identities pki,
            Optional<NodePostgres> postgres,
            LastingGateway gateway,
            Consumer<String> waiting)
            throws IOException {
        Optional<SystemWriter> writer = settings.knowsDatabases()
                ? Optional.of(new SystemWriter(pki.internal(TlsIdentity.GATEWAY)))
                : Optional.empty();
        Config common = SettingsFile.withDefaults(settings.member().settings());
        NodeJournal journal = new NodeJournal(writer, common);
        NodeResources resources = new NodeResources(settings, common, pki, postgres);
        ActorSystem<Void> system = startActorSystem(settings, common, journal, resources);
        writer.ifPresent(resources::add);
        Node node = new Node(new NodeContext(settings, pki, system, resources), journal, gateway);
        ReleaseFloor floor = ReleaseFloor.follow(system, settings.knowsDatabases(), waiting);
        try {
            node.startRoles(floor, postgres, waiting);
            node.health.onStarted();
            MemberStandings.announceStarted(system);
            return node;
        } catch (IOException | SQLException | RuntimeException e) {
            node.shutdown.stopAllButGateway(Deadline.in(FAILED_START_STOP_LIMIT));
            // The refusal has ended the ActorSystem, and that may have caused any other failure.
            if (floor.passed().isCompletedExceptionally()) {
                throw new CompletionException(floor.passed().exceptionNow());
            }
            Supervisor.of(system).failure().ifPresent(failure -> {
                throw new CompletionException(new IOException(failure, e));
            });
            throw e instanceof CompletionException completion ? completion : new CompletionException(e);
        }
    }

    private static ActorSystem<Void> startActorSystem(
            NodeSettings settings, Config common, NodeJournal journal, NodeResources resources) {
        try {
            Map<String, Object> own = new HashMap<>(journal.pluginSettings());
            own.put("spg99.lifecycle.default-idle-timeout", settings.idleTimeout());
            own.put(MemberSystem.GATEWAY_PORT, settings.doors().gateway());
            if (!settings.isGuest()) {
                own.put(MemberSystem.NAME, settings.name());
            }
            if (settings.has(NodeRole.GENERATION)) {
                own.put(
                        MemberSystem.MORE_ROLES,
                        DeclaredBuilds.roles(resources.storage().builds().names()));
            }
            return MemberSystem.begin(settings.member(), Behaviors.empty(), common, own);
        } catch (RuntimeException e) {
            resources.close();
            throw e;
        }
    }

    /** First starts what needs no journal, because the system database that holds the journal depends on it. */
    private void startRoles(ReleaseFloor floor, Optional<NodePostgres> postgres, Consumer<String> waiting)
            throws IOException, SQLException {
        boolean tls = settings.member().tls().isPresent();
        watches.watchControlNodes(nodes::removedAddresses);
        // A guest reports no health, and dev renews its certificates.
        if (!settings.isGuest()) {
            discovery.start();
            health.start(nodes);
            CertificateUpkeep.start(context, revocations, waiting);
        }
        if (settings.has(NodeRole.SAFEKEEPER)) {
            safekeepers.start();
        }
        // The next steps can take long, and the shard coordinator must not wait for this node meanwhile.
        Optional<ShardedDatabases> region =
                settings.has(NodeRole.COMPUTE) ? Optional.of(ShardedDatabases.join(system)) : Optional.empty();
        if (settings.has(NodeRole.PAGESERVER)) {
            PageserverRole.start(context, watches.clockCompared()::isDone, gaps);
        }
        if (settings.has(NodeRole.COMPUTE) || settings.has(NodeRole.GENERATION)) {
            context.resources()
                    .storage()
                    .pageServices()
                    .follower()
                    .ifPresent(actor -> context.spawn(actor, "page-services", OnFailure.RESTART));
        }
        if (settings.has(NodeRole.GENERATION)) {
            GenerationRole.start(context);
        }
        Optional<ComputeRole> compute = settings.has(NodeRole.COMPUTE)
                ? Optional.of(ComputeRole.start(context, discovery, gaps))
                : Optional.empty();
        if (settings.has(NodeRole.COMPUTE) || settings.has(NodeRole.PAGESERVER)) {
            health.onStorageOpen();
        }
        if (settings.has(NodeRole.COMPUTE)
                && (!tls || ObjectStorage.bucket(context.config()).isPresent())) {
            // A cluster's shared directory is left out, because it may be mounted later.
            OwnStorage.require(context.systemTimeline(), settings.data());
        }
        watches.watchForRecovery(safekeepers.fence());
        if (settings.has(NodeRole.CONTROL) && tls) {
            control.startEarlyApi();
        }
        StartupWait wait = new StartupWait(context, watches.excluded(), waiting);
        if (!settings.knowsDatabases()) {
            wait.forCluster(floor.passed());
            wait.untilMemberIsUp();
            return;
        }

        Optional<GatewaySettings> gatewaySettings =
                settings.has(NodeRole.GATEWAY) ? Optional.of(gateway.prepare()) : Optional.empty();
        context.spawn(LostComputes.watch(this::onLostCompute), "lost-computes", OnFailure.RESTART);
        if (journal.isInSystemDatabase()) {
            connectSystemDatabase(compute, wait);
        }
        // A node that may not join must leave the journal and the catalog as they are.
        wait.forCluster(floor.passed());
        if (settings.has(NodeRole.COMPUTE)) {
            journal.prepare(postgres.orElseThrow());
        }
        wait.forCluster(watches.clockCompared());
        Catalog catalog = journal.openCatalog(context);
        floor.onCatalogOpen();
        serveDatabases(catalog, compute, region, gatewaySettings, wait);
    }

    private void connectSystemDatabase(Optional<ComputeRole> compute, StartupWait wait) {
        journal.follow(
                system, compute.map(ComputeRole::startSystemDatabase).orElseGet(() -> SystemDatabase.proxy(system)));
        wait.until(discovery.quorum(), "Waiting for two of the three Safekeepers.");
        wait.until(journal.systemDatabaseAvailable(), "Waiting for a compute node to start the system database.");
    }

    private void serveDatabases(
            Catalog catalog,
            Optional<ComputeRole> compute,
            Optional<ShardedDatabases> region,
            Optional<GatewaySettings> gatewaySettings,
            StartupWait wait)
            throws IOException {
        gaps.follow(catalog.clock());
        discovery.pageservers().onCatalogOpen(catalog.formats()::requires);
        Metering metering = new Metering(catalog.metrics(), gateway);
        ShardedDatabases databases = region.orElseGet(() -> ShardedDatabases.proxy(system));
        compute.ifPresent(role -> role.hostDatabases(databases, catalog, metering.usage(), drain));
        wait.untilMemberIsUp();
        Runnable awaitCompute = () -> compute.ifPresent(role -> wait.until(role.open(), "Waiting for the journal."));
        if (gatewaySettings.isPresent() && !gateway.isListening() && gateway.hasPeer()) {
            // A client tries its next host if the port is closed, but waits for a Gateway that has accepted it.
            awaitCompute.run();
            wait.until(GatewayRole.tryLogin(catalog.directory(), databases), "Waiting for a compute node to answer.");
        }
        gatewaySettings.ifPresent(prepared -> gateway.start(
                prepared, new MaintenanceLogins(catalog.directory(), new SiblingClient(system)), databases));
        metering.start(system);
        if (settings.has(NodeRole.CONTROL)) {
            ControlInspections.start(
                    system,
                    catalog.integrity(),
                    catalog.storedDatabases(SerializationExtension.get(system)),
                    discovery.pageservers(),
                    journal.isInSystemDatabase(),
                    health::onScrubbed);
            control.start(catalog, databases, metering.usage());
        }
        awaitCompute.run();
    }

    private void onLostCompute() {
        journal.renewLease();
        gateway.renewLeases();
    }

    /** Returns the control role, whose methods work only on a control node. */
    public ControlRole control() {
        return control;
    }

    public NodeShutdown shutdown() {
        return shutdown;
    }

    /** The node's metrics, in Prometheus' text format. */
    public String metrics() {
        return context.resources().meters().scrape();
    }

    /**
     * The health of each role, for a supervisor that stops the next node as soon as this one is ready: this node's
     * Safekeeper must be able to stand in for the one that will be stopped.
     */
    public SortedMap<String, Health.RoleHealth> readiness() {
        return health.readiness();
    }

    /** A control node returns the problems of the whole cluster, and any other node its own. */
    public List<Health.Problem> problems() {
        return health.problems();
    }

    /** Completes when the ActorSystem has ended: after a stop, or when the cluster has removed this node. */
    public CompletionStage<?> ended() {
        return system.getWhenTerminated();
    }

    /** Completes when the cluster has removed this node, which then ends by itself, or after a graceful stop. */
    public CompletionStage<?> excluded() {
        return watches.excluded();
    }
}
