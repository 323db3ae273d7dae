package io.spg99.cluster.node;

import com.typesafe.config.Config;
import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.cluster.downing.MemberStandings;
import io.spg99.cluster.input.UserError;
import io.spg99.cluster.pki.Identities;
import io.spg99.cluster.pki.IssuedIdentities;
import io.spg99.cluster.scrub.ControlInspections;
import io.spg99.cluster.system.CarryOver;
import io.spg99.cluster.system.JournalAddress;
import io.spg99.cluster.system.RecoveryWatch;
import io.spg99.cluster.system.SystemDatabase;
import io.spg99.cluster.system.SystemTimeline;
import io.spg99.cluster.system.SystemWriter;
import io.spg99.gateway.server.GatewaySettings;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Credentials;
import io.spg99.lifecycle.database.ShardedDatabases;
import io.spg99.lifecycle.http.Health;
import io.spg99.lifecycle.sibling.MaintenanceLogins;
import io.spg99.lifecycle.sibling.SiblingClient;
import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.thread.Blocking;
import io.spg99.storage.time.ClusterClock;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of the cluster: an ActorSystem and the roles that its settings name. Each role is a class that owns what
 * it starts. This class decides only the order in which they start and stop. Its methods block, so no actor may call
 * them.
 */
public final class Node {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    /** How long a stop waits for the Gateway and the HTTP API together. */
    private static final Duration CLIENTS_STOP_LIMIT = Duration.ofMillis(1500);

    /** The part of a stop's time that is reserved for closing the resources, after the actors have stopped. */
    private static final Duration RESOURCES_STOP_SHARE = Duration.ofSeconds(1);

    /** How long the cleanup after a failed start may take. */
    private static final Duration FAILED_START_STOP_LIMIT = Duration.ofSeconds(9);

    /** WAL is archived some seconds after its commit; a bulk load makes that about twelve. */
    private static final Duration LAST_ARCHIVING = Duration.ofSeconds(20);

    private final NodeContext context;
    private final NodeSettings settings;
    private final ActorSystem<Void> system;
    private final NodeJournal journal;
    private final StorageDiscovery discovery;
    private final NodeHealth health;
    private final Drain drain;
    private final Optional<Revocations> revocations;
    private final NodeList nodes;
    private final StopTurn turn;
    private final GapWatch gaps;

    // Every node has these three, so that it can be asked and stopped at any point. They do nothing until started.
    private final SafekeeperRole safekeepers;
    private final GatewayRole gateway;
    private final ControlRole control;

    /** Completes when this node is no longer a member of the cluster. */
    private final CompletableFuture<Void> excluded = new CompletableFuture<>();

    private final CompletableFuture<Void> superseded = new CompletableFuture<>();

    /** Until this completes, the node does not know whether its clock is right. */
    private final CompletableFuture<Void> clockCompared;

    private volatile boolean toldToStop;

    private Node(NodeContext context, NodeJournal journal, LastingGateway processGateway) {
        this.context = context;
        this.settings = context.settings();
        this.system = context.system();
        this.journal = journal;
        this.clockCompared = ClockWatch.start(system, ClusterClock.OF_PROCESS);
        this.gaps = new GapWatch(context);
        this.drain = new Drain(context.config());
        this.revocations = Revocations.start(context);
        this.nodes = NodeList.start(context, drain, revocations);
        this.discovery = new StorageDiscovery(context);
        this.safekeepers = new SafekeeperRole(context);
        this.health = new NodeHealth(context, discovery, safekeepers, drain);
        this.turn = StopTurn.start(
                system,
                settings.name(),
                new StopTurn.Ports(
                        nodes::all,
                        health::isReady,
                        safekeepers.othersOfGroup(),
                        () -> settings.has(Role.SAFEKEEPER) ? discovery.unusable(safekeepers.group()) : Set.of(),
                        health::laggingSafekeepers));
        this.gateway = new GatewayRole(context, processGateway);
        this.control = new ControlRole(context, health, nodes, revocations, processGateway);
        Cluster.get(system).registerOnMemberRemoved(() -> excluded.complete(null));
    }

    /**
     * Starts a node, and returns when all its roles are running.
     *
     * @param binaries PostgreSQL's programs, once they are unpacked
     * @param earlier  the journal of an earlier version, which had no system database
     * @param gateway  the Gateway of this process, used by the gateway role; a failed start does not stop it
     * @param waiting  is told what the node is waiting for, if that takes longer than a moment
     * @throws CompletionException if a role does not start; the roles that had started are stopped again
     */
    public static Node start(
            NodeSettings settings,
            Identities pki,
            CompletableFuture<PostgresBinaries> binaries,
            OsUser user,
            Optional<CarryOver> earlier,
            LastingGateway gateway,
            Consumer<String> waiting)
            throws IOException {
        Optional<SystemWriter> writer = settings.knowsDatabases()
                ? Optional.of(new SystemWriter(pki.internal(TlsIdentity.GATEWAY)))
                : Optional.empty();
        Config common = Membership.common(settings.member().settings());
        NodeJournal journal = new NodeJournal(writer, common);
        NodeResources resources = new NodeResources(settings, common, pki, binaries, user);
        ActorSystem<Void> system = startActorSystem(settings, common, journal.address(), resources);
        writer.ifPresent(resources::add);
        Node node = new Node(new NodeContext(settings, pki, system, resources), journal, gateway);
        Floor floor = Floor.follow(system, settings.knowsDatabases(), waiting);
        try {
            node.startRoles(floor, binaries, earlier, waiting);
            node.health.onStarted();
            MemberStandings.announceStarted(system);
            return node;
        } catch (IOException | SQLException | RuntimeException e) {
            node.stopAllButGateway(Deadline.in(FAILED_START_STOP_LIMIT));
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
            NodeSettings settings, Config common, JournalAddress journal, NodeResources resources) {
        try {
            return Membership.begin(settings.member(), Behaviors.empty(), common, overrides(settings, journal));
        } catch (RuntimeException e) {
            resources.close();
            throw e;
        }
    }

    private static Map<String, Object> overrides(NodeSettings settings, JournalAddress journal) {
        String database = "pekko-persistence-jdbc.shared-databases.slick.db.";
        return Map.of(
                Membership.NAME,
                settings.name(),
                Membership.GATEWAY_PORT,
                settings.doors().gateway(),
                "spg99.lifecycle.default-idle-timeout",
                settings.idleTimeout(),
                database + "properties.url",
                journal.jdbcUrl(),
                database + "user",
                journal.user(),
                database + "password",
                journal.password());
    }

    /** First starts what needs no journal, because the system database that holds the journal depends on it. */
    private void startRoles(
            Floor floor,
            CompletableFuture<PostgresBinaries> binaries,
            Optional<CarryOver> earlier,
            Consumer<String> waiting)
            throws IOException, SQLException {
        boolean tls = settings.member().tls().isPresent();
        watchControlNodes();
        discovery.start();
        health.start(nodes);
        if (tls) {
            startCertificateRenewal();
            RefusalProbe.start(context, waiting);
        }
        context.pki().authority().ifPresent(ca -> OwnRenewal.schedule(context, ca));
        if (settings.has(Role.SAFEKEEPER)) {
            safekeepers.start();
        }
        // The next steps can take long, and the shard coordinator must not wait for this node meanwhile.
        Optional<ShardedDatabases> region =
                settings.has(Role.COMPUTE) ? Optional.of(ShardedDatabases.join(system)) : Optional.empty();
        if (settings.has(Role.PAGESERVER)) {
            PageserverRole.start(context, clockCompared::isDone, gaps);
        }
        if (settings.has(Role.COMPUTE)) {
            context.resources()
                    .storage()
                    .pageServices()
                    .follower()
                    .ifPresent(actor -> context.spawn(actor, "page-services", OnFailure.RESTART));
        }
        Optional<ComputeRole> compute = settings.has(Role.COMPUTE)
                ? Optional.of(ComputeRole.start(context, discovery, gaps))
                : Optional.empty();
        if (settings.has(Role.COMPUTE) || settings.has(Role.PAGESERVER)) {
            context.spawn(
                    StorageReporter.create(settings.name(), context.resources().meters()),
                    "storage-reporter",
                    OnFailure.RESTART);
            context.spawn(BuildReporter.create(context), "build-reporter", OnFailure.RESTART);
        }
        if (settings.has(Role.COMPUTE)
                && (!tls || ObjectStorage.bucket(context.config()).isPresent())) {
            // A cluster's shared directory is left out, because it may be mounted later.
            OwnStorage.require(context.systemTimeline(), settings.data());
        }
        watchForRecovery();
        if (settings.has(Role.CONTROL) && tls) {
            control.startEarlyApi();
        }
        StartupWait wait = new StartupWait(context, excluded, waiting);
        if (!settings.knowsDatabases()) {
            wait.forCluster(floor.passed());
            wait.untilMemberIsUp();
            return;
        }

        Optional<GatewaySettings> gatewaySettings =
                settings.has(Role.GATEWAY) ? Optional.of(gateway.prepare()) : Optional.empty();
        context.spawn(LostComputes.watch(this::onLostCompute), "lost-computes", OnFailure.RESTART);
        if (journal.isInSystemDatabase()) {
            connectSystemDatabase(compute, wait);
        }
        // A node that may not join must leave the journal and the catalog as they are.
        wait.forCluster(floor.passed());
        if (settings.has(Role.COMPUTE)) {
            journal.prepare(earlier, binaries.join());
        }
        wait.forCluster(clockCompared);
        Catalog catalog = journal.openCatalog(context);
        floor.onCatalogOpen();
        serveDatabases(catalog, compute, region, gatewaySettings, wait);
    }

    private void watchForRecovery() throws IOException {
        Optional<SystemTimeline> bucket = settings.has(Role.COMPUTE) || settings.has(Role.PAGESERVER)
                ? Optional.of(context.systemTimeline())
                : Optional.empty();
        context.spawn(
                RecoveryWatch.fencing(
                        safekeepers.fence(),
                        bucket,
                        RecoveryWatch.INTERVAL,
                        context.resources().blocking(),
                        () -> superseded.complete(null),
                        // A local directory answers in the same way when it is missing itself.
                        ObjectStorage.bucket(context.config()).isPresent()
                                ? context.resources().requests()::confirmRead
                                : () -> {}),
                "recovery-watch",
                OnFailure.RESTART);
    }

    /** A control node may have to form the cluster. Any other node must notice when the control nodes are gone. */
    private void watchControlNodes() throws IOException {
        Executor blocking = context.resources().blocking();
        if (!settings.has(Role.CONTROL)) {
            LostControl.follow(system, settings.member().seeds(), blocking);
        } else if (!settings.member().seeds().isEmpty()) {
            ClusterBootstrap.follow(
                    system, settings.member(), settings.data().resolve("controls"), nodes::removedAddresses, blocking);
        }
    }

    /** A node that has the CA's key issues certificates; the others ask such a node to renew theirs. */
    private void startCertificateRenewal() {
        if (context.pki() instanceof IssuedIdentities issued) {
            context.spawn(
                    CertificateRenewal.create(
                            issued,
                            RoleIdentities.names(settings.member().roles()),
                            settings.externalHosts(),
                            context.resources().blocking(),
                            ClusterClock.CLOCK),
                    "certificate-renewal",
                    OnFailure.RESTART);
            RotationPart.start(context, issued);
        }
        context.pki()
                .authority()
                .ifPresent(ca -> context.spawn(
                        CertificateIssuer.create(ca, revocations.orElseThrow()),
                        "certificate-issuer",
                        OnFailure.RESTART));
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
        discovery.pageservers().onCatalogOpen(catalog::requires);
        Metering metering = new Metering(catalog, gateway);
        ShardedDatabases databases = region.orElseGet(() -> ShardedDatabases.proxy(system));
        compute.ifPresent(role -> role.hostDatabases(databases, catalog, metering.usage(), drain));
        wait.untilMemberIsUp();
        Runnable awaitCompute = () -> compute.ifPresent(role -> wait.until(role.open(), "Waiting for the journal."));
        if (gatewaySettings.isPresent() && !gateway.isListening() && hasOtherGateway()) {
            // A client tries its next host if the port is closed, but waits for a Gateway that has accepted it.
            awaitCompute.run();
            wait.until(GatewayRole.tryLogin(catalog.directory(), databases), "Waiting for a compute node to answer.");
        }
        gatewaySettings.ifPresent(prepared -> gateway.start(
                prepared, new MaintenanceLogins(catalog.directory(), new SiblingClient(system)), databases));
        metering.start(system);
        if (settings.has(Role.CONTROL)) {
            ControlInspections.start(
                    system, catalog, discovery.pageservers(), journal.isInSystemDatabase(), health::onScrubbed);
            control.start(catalog, databases, metering.usage());
        }
        awaitCompute.run();
    }

    private void onLostCompute() {
        journal.renewLease();
        gateway.renewLeases();
    }

    /**
     * Returns the login for a database, if the database exists. This saves the program that started the node a call to
     * the API, whose first answer is slow. Needs the control role.
     */
    public Optional<Credentials> credentials(String tenant, String database) {
        return control.credentials(tenant, database);
    }

    /** Needs the control role. */
    public boolean hasDatabase(String tenant, String database) {
        return control.hasDatabase(tenant, database);
    }

    /** Creates a tenant with a chosen login, which the API cannot do. Needs the control role. */
    public void createTenant(String name, Credentials login) {
        control.createTenant(name, login);
    }

    /** Names a new tenant's database that shares all its roles, and sets its default locale. Needs the control role. */
    public void prepareFirstDatabase(String tenant, String database, Optional<String> locale) {
        control.prepareFirstDatabase(tenant, database, locale);
    }

    /** Returns the tenant's user, if the tenant exists. Needs the control role. */
    public Optional<String> userOf(String tenant) {
        return control.userOf(tenant);
    }

    /** Makes this secret a bootstrap API key, unless it was revoked. Needs the control role. */
    public void ensureKey(String apiKey) {
        control.ensureKey(apiKey);
    }

    /** Whether the catalog accepts this API key. Needs the control role. */
    public boolean isValidKey(String apiKey) {
        return control.isValidKey(apiKey);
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

    /** What is wrong: on a control node in the whole cluster, and otherwise on this node. */
    public List<Health.Problem> problems() {
        return health.problems();
    }

    /** Completes when the ActorSystem has ended: after {@link #stop}, or when the cluster has removed this node. */
    public CompletionStage<?> ended() {
        return system.getWhenTerminated();
    }

    /** Completes when the cluster has removed this node, which then ends by itself, or after a graceful stop. */
    public CompletionStage<?> excluded() {
        return excluded;
    }

    /**
     * Blocks until {@code end} completes, unless the platform is recovered from its bucket first. Then this node must
     * acknowledge nothing more, so it closes the Gateway and the API at once, as all nodes of its cluster do. Its other
     * roles go on for a while, so that the last commits reach the bucket.
     *
     * @param stop stops this node after that
     * @throws UserError if the platform was recovered
     * @throws IllegalStateException after {@code stop}, if an actor has failed that the node cannot restart
     */
    public void serveUntil(CompletionStage<?> end, Consumer<String> say, Runnable stop) {
        Supervisor supervisor = Supervisor.of(system);
        CompletableFuture.anyOf(
                        end.toCompletableFuture(),
                        superseded,
                        supervisor.failed().toCompletableFuture())
                .join();
        supervisor.failure().ifPresent(failure -> {
            stop.run();
            throw new IllegalStateException(failure);
        });
        if (!superseded.isDone()) {
            return;
        }
        String notice = "The platform was recovered from its bucket. This node refuses clients, and stops in %d s."
                .formatted(LAST_ARCHIVING.toSeconds());
        LOG.error(notice);
        closeToClients(Deadline.in(CLIENTS_STOP_LIMIT));
        say.accept(notice);
        Deadline.in(LAST_ARCHIVING).await();
        stop.run();
        throw new UserError("the platform was recovered from its bucket while this node ran, so the node has stopped:"
                + " empty its data directory and join again");
    }

    /**
     * When the JVM is told to end, waits for the turn, hands the databases over, and runs {@code stop}. That must call
     * {@link #stop} before it returns.
     */
    public Cancellable onJvmShutdown(Runnable stop) {
        return Membership.onJvmShutdown(
                system,
                () -> {
                    toldToStop = true;
                    turn.await(
                            context.config().getDuration("spg99.cluster.stop-turn-timeout"), StopTurn.ALL_TOLD_LIMIT);
                    handOver();
                },
                stop);
    }

    /** Whether the JVM was told to end. The node may still be serving. */
    public boolean isToldToStop() {
        return toldToStop;
    }

    /**
     * Reports not ready, and moves the databases to other nodes while all roles still work. A node that is alone has
     * nothing to wait for.
     */
    private void handOver() {
        Deadline announced = Deadline.in(
                settings.has(Role.GATEWAY) && hasOtherGateway()
                        ? context.config().getDuration("spg99.cluster.stop-notice")
                        : Duration.ZERO);
        long began = System.nanoTime();
        try {
            drain.forStop().toCompletableFuture().join();
            LOG.info("handed over in {} ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began));
        } catch (CompletionException e) {
            LOG.warn("the handover did not end in time, so the node stops now: databases={}", drain.databases());
        }
        announced.await();
    }

    private boolean hasOtherGateway() {
        Cluster cluster = Cluster.get(system);
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .anyMatch(member -> member.hasRole(Role.GATEWAY.word())
                        && !member.address().equals(cluster.selfMember().address()));
    }

    /**
     * Stops gracefully: first the clients, then the writers, then the resources that they use. Returns by
     * {@code deadline}; a part that has not stopped in its time is abandoned.
     */
    public void stop(Deadline deadline) {
        closeToClients(deadline.atMost(CLIENTS_STOP_LIMIT));
        stopActorsAndResources(deadline);
    }

    private void closeToClients(Deadline clientsGone) {
        CompletionStage<?> sessions = gateway.stop();
        control.closeApi().ifPresent(closing -> awaitStop("HTTP API", closing, clientsGone));
        awaitStop("gateway", sessions, clientsGone);
    }

    /** Stops a node that the cluster has removed. The Gateway's clients wait for the next node of this process. */
    public void stopAllButGateway(Deadline deadline) {
        // The removal has begun to shut the actors down, so the API's listener may have ended already.
        control.closeApi()
                .map(closing -> closing.exceptionally(listenerEnded -> null))
                .ifPresent(closing -> awaitStop("HTTP API", closing, deadline.atMost(CLIENTS_STOP_LIMIT)));
        stopActorsAndResources(deadline);
        gateway.onNodeStopped();
    }

    private void stopActorsAndResources(Deadline deadline) {
        awaitStop(
                "actors",
                CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.jvmExitReason()),
                deadline.before(RESOURCES_STOP_SHARE));
        awaitStop(
                "resources",
                CompletableFuture.runAsync(
                        context.resources()::close,
                        closing -> Thread.ofPlatform().daemon().name("closing").start(closing)),
                deadline);
    }

    /** Only logs a failure or a timeout, so that the remaining parts are still stopped. */
    private static void awaitStop(String part, CompletionStage<?> stopping, Deadline deadline) {
        Blocking.awaitEnd(stopping, deadline.left())
                .ifPresent(e -> LOG.warn("did not shut down cleanly: part={} reason={}", part, e.toString()));
    }
}
