package io.spg99.cluster.node;

import com.typesafe.config.Config;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.cluster.pki.Identities;
import io.spg99.cluster.pki.IssuedIdentities;
import io.spg99.cluster.system.CarryOver;
import io.spg99.cluster.system.JournalAddress;
import io.spg99.cluster.system.SystemDatabase;
import io.spg99.cluster.system.SystemWriter;
import io.spg99.gateway.server.GatewaySettings;
import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Credentials;
import io.spg99.lifecycle.catalog.EarlyTokens;
import io.spg99.lifecycle.catalog.Reconciler;
import io.spg99.lifecycle.catalog.Secrets;
import io.spg99.lifecycle.database.ShardedDatabases;
import io.spg99.lifecycle.http.ApiPort;
import io.spg99.lifecycle.http.ApiServices;
import io.spg99.lifecycle.http.ApiSettings;
import io.spg99.lifecycle.http.EarlyApi;
import io.spg99.lifecycle.http.Health;
import io.spg99.lifecycle.http.HttpApi;
import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.replication.IdentitySocketFactory;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of the platform: an ActorSystem with the parts that its roles ask for. Methods here block; nothing of this
 * runs on an actor.
 */
public final class Node {

    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private static final Duration API_STOP_LIMIT = Duration.ofMillis(500);

    private static final Duration CLIENTS_STOP_LIMIT = Duration.ofMillis(1500);

    /** What the end of the actors leaves to what they stand on. */
    private static final Duration RESOURCES_STOP_SHARE = Duration.ofMillis(500);

    /** When a start fails. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(9);

    private static final Duration RECONCILE_INTERVAL = Duration.ofMinutes(1);

    private final NodeSettings settings;
    private final ActorSystem<Void> system;
    private final NodeJournal journal;
    private final NodeResources resources;
    private final PrometheusMeterRegistry meters;
    private final NodeContext context;
    private final StorageDiscovery discovery;
    private final SafekeeperRole safekeepers;
    private final NodeHealth health;
    private final ExecutorService blocking;

    private final EarlyTokens earlyTokens = new EarlyTokens(Clock.systemUTC());

    /** Completes when this is no member of the cluster any more. */
    private final CompletableFuture<Void> excluded = new CompletableFuture<>();

    private final GatewayRole gateway;
    private @Nullable ApiPort api;

    /** With role control, once it has started. */
    private @Nullable Catalog catalog;

    private Node(NodeContext context, NodeJournal journal, LastingGateway processGateway) {
        this.context = context;
        this.settings = context.settings();
        this.system = context.system();
        this.resources = context.resources();
        this.gateway = new GatewayRole(context, processGateway);
        this.meters = resources.meters();
        this.blocking = resources.blocking();
        this.discovery = new StorageDiscovery(context);
        this.safekeepers = new SafekeeperRole(context);
        this.health = new NodeHealth(context, discovery, safekeepers);
        this.journal = journal;
        org.apache.pekko.cluster.Cluster.get(system).registerOnMemberRemoved(() -> excluded.complete(null));
    }

    /**
     * Starts a node and returns when it does its work.
     *
     * @param gateway  of the process, used with role gateway; if the node does not start, it is as before
     * @param binaries PostgreSQL's programs, once they are unpacked
     * @param earlier  what an earlier version had instead of the system database
     * @param waiting  told of what is waited for, if that takes longer than a moment
     * @throws CompletionException if a part does not start; what had started is stopped again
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
        ActorSystem<Void> system = join(settings, common, journal.address(), resources);
        writer.ifPresent(resources::add);
        Node node = new Node(new NodeContext(settings, pki, system, resources), journal, gateway);
        try {
            node.startParts(pki, binaries, earlier, waiting);
            return node;
        } catch (IOException | SQLException | RuntimeException e) {
            node.stopAllButGateway(Deadline.in(STOP_LIMIT));
            throw e instanceof CompletionException completion ? completion : new CompletionException(e);
        }
    }

    private static ActorSystem<Void> join(
            NodeSettings settings, Config common, JournalAddress journal, NodeResources resources) {
        try {
            return Membership.begin(settings.member(), Behaviors.empty(), common, config(settings, journal));
        } catch (RuntimeException e) {
            resources.close();
            throw e;
        }
    }

    private static Map<String, Object> config(NodeSettings settings, JournalAddress journal) {
        String database = "pekko-persistence-jdbc.shared-databases.slick.db.";
        return Map.of(
                Membership.NAME,
                settings.name(),
                "spg99.lifecycle.default-idle-timeout",
                settings.idleTimeout(),
                database + "properties.url",
                journal.jdbcUrl(),
                database + "user",
                journal.user(),
                database + "password",
                journal.password());
    }

    private void startParts(
            Identities pki,
            CompletableFuture<PostgresBinaries> binaries,
            Optional<CarryOver> earlier,
            Consumer<String> waiting)
            throws IOException, SQLException {
        if (settings.has(Role.CONTROL) && !settings.member().seeds().isEmpty()) {
            Beginning.follow(system, settings.member(), settings.data().resolve("controls"), blocking);
        }
        if (!settings.has(Role.CONTROL)) {
            LostControl.follow(system, settings.member().seeds(), blocking);
        }
        discovery.start();
        if (settings.member().tls().isPresent()) {
            keepCertificates(pki);
        }
        if (settings.has(Role.SAFEKEEPER)) {
            safekeepers.start();
        }
        if (settings.has(Role.PAGESERVER)) {
            PageserverRole.start(context);
        }
        Optional<ComputeRole> compute =
                settings.has(Role.COMPUTE) ? Optional.of(ComputeRole.start(context, discovery)) : Optional.empty();
        if (settings.has(Role.CONTROL) && settings.member().tls().isPresent()) {
            startEarlyApi(pki);
        }
        StartupWait wait = new StartupWait(context, excluded, waiting);
        if (settings.knowsDatabases()) {
            Optional<GatewaySettings> gatewaySettings =
                    settings.has(Role.GATEWAY) ? Optional.of(gateway.prepare()) : Optional.empty();
            system.systemActorOf(LostComputes.watch(this::onLostCompute), "lost-computes", Props.empty());
            if (journal.isInSystemDatabase()) {
                connectSystemDatabase(compute, wait);
            }
            if (settings.has(Role.COMPUTE)) {
                journal.prepare(earlier, binaries.join());
            }
            startDatabases(pki, compute, gatewaySettings, wait);
        } else {
            wait.untilMemberIsUp();
        }
    }

    /** Those who can issue certificates do so for the others. */
    private void keepCertificates(Identities pki) {
        if (pki instanceof IssuedIdentities issued) {
            system.systemActorOf(
                    CertificateRenewal.create(
                            issued, RoleIdentities.names(settings.member().roles()), blocking, Clock.systemUTC()),
                    "certificate-renewal",
                    Props.empty());
        }
        pki.authority()
                .ifPresent(authority ->
                        system.systemActorOf(CertificateIssuer.create(authority), "certificate-issuer", Props.empty()));
    }

    private void connectSystemDatabase(Optional<ComputeRole> compute, StartupWait wait) {
        journal.follow(
                system, compute.map(ComputeRole::startSystemDatabase).orElseGet(() -> SystemDatabase.proxy(system)));
        wait.until(discovery.quorum(), "Waiting for two of the three Safekeepers.");
        wait.until(
                journal.systemDatabaseAvailable(),
                "Waiting for the system database, which one of the nodes with role compute starts.");
    }

    private void startDatabases(
            Identities pki, Optional<ComputeRole> compute, Optional<GatewaySettings> gatewaySettings, StartupWait wait)
            throws IOException, SQLException {
        Catalog catalog = journal.openCatalog(context);
        Metering metering = new Metering(catalog, gateway);
        ShardedDatabases databases = compute.map(role -> role.hostDatabases(catalog, metering.usage()))
                .orElseGet(() -> ShardedDatabases.proxy(system));
        wait.untilMemberIsUp();
        gatewaySettings.ifPresent(prepared -> gateway.start(prepared, catalog.directory(), databases));
        metering.start(system);
        if (settings.has(Role.CONTROL)) {
            startControl(catalog, databases, pki);
        }
    }

    private void onLostCompute() {
        journal.renewLease();
        gateway.renewLeases();
    }

    /**
     * Who may log in to a database, if it is there. Whoever has started this node need not ask the API, whose first answer takes longer
     * than later ones. Needs role control.
     */
    public Optional<Credentials> credentials(String tenant, String database) {
        Catalog asked = Objects.requireNonNull(catalog);
        CompletionStage<Optional<Credentials>> nobody = CompletableFuture.completedStage(Optional.empty());
        return asked.tenants()
                .find(tenant)
                .thenCompose(found -> found.map(owner -> asked.databases()
                                .find(owner.id(), database)
                                .thenCompose(there ->
                                        there.isPresent() ? asked.tenants().credentials(owner.id()) : nobody))
                        .orElse(nobody))
                .toCompletableFuture()
                .join();
    }

    private void startControl(Catalog catalog, ShardedDatabases databases, Identities pki) throws IOException {
        this.catalog = catalog;
        catalog.apiKeys()
                .ensure("bootstrap", settings.secrets().apiKey())
                .toCompletableFuture()
                .join();
        health.watch(catalog);
        startApi(
                apiSettings(pki),
                new ApiServices(
                        catalog,
                        databases,
                        new Secrets(new SecureRandom()),
                        this::health,
                        meters,
                        this::gatewayAddress,
                        Files.readString(pki.caCertificate()),
                        admission(pki),
                        new NodeList(system)));
        new Reconciler(catalog, databases).keepRunning(system, RECONCILE_INTERVAL);
    }

    /** Safekeepers must be able to join before there is a catalog, which needs them. */
    private void startEarlyApi(Identities pki) throws IOException {
        api = new EarlyApi(
                        this::health,
                        meters,
                        Files.readString(pki.caCertificate()),
                        new Secrets(new SecureRandom()),
                        admission(pki),
                        new NodeList(system),
                        earlyTokens,
                        settings.secrets().apiKey())
                .start(system, apiSettings(pki))
                .toCompletableFuture()
                .join();
    }

    private void startApi(ApiSettings settings, ApiServices services) {
        ApiPort early = api;
        if (early == null) {
            api = HttpApi.start(system, settings, services)
                    .toCompletableFuture()
                    .join();
        } else {
            earlyTokens
                    .moveTo(services.catalog().nodeTokens())
                    .toCompletableFuture()
                    .join();
            HttpApi.follow(early, system, settings, services);
        }
    }

    private ApiSettings apiSettings(Identities pki) throws IOException {
        ApiSettings plain = ApiSettings.from(
                system.settings().config(),
                settings.member().bind(),
                settings.doors().http());
        return settings.member().tls().isPresent()
                ? plain.withTls(IdentitySocketFactory.context(pki.gatewayServer(settings.externalHosts())))
                : plain;
    }

    private Admission admission(Identities pki) {
        return new Admission(pki.authority().orElseThrow(), settings.secrets(), this::apiUrls, blocking);
    }

    /** All serve all databases: any of them will do. */
    private String gatewayAddress() {
        String own = settings.doors().gatewayAddress();
        return own.isEmpty()
                ? hosts(Role.GATEWAY).findFirst().orElse(settings.member().host()) + ":"
                        + settings.doors().gateway()
                : own;
    }

    /** This node's first: it is there. */
    private List<String> apiUrls() {
        String scheme = settings.member().tls().isPresent() ? "https" : "http";
        return Stream.concat(Stream.of(settings.member().host()), hosts(Role.CONTROL))
                .distinct()
                .map(host -> "%s://%s:%d"
                        .formatted(
                                scheme,
                                host.contains(":") ? "[" + host + "]" : host,
                                settings.doors().http()))
                .toList();
    }

    private Stream<String> hosts(Role role) {
        Iterable<Member> members = Cluster.get(system).state().getMembers();
        return StreamSupport.stream(members.spliterator(), false)
                .filter(member -> member.getRoles().contains(role.word()))
                .flatMap(member -> member.address().getHost().stream())
                .sorted();
    }

    /** The node's metrics, in Prometheus' text format. */
    public String metrics() {
        return resources.meters().scrape();
    }

    /** The health of each of the node's roles. */
    public SortedMap<String, Health.RoleHealth> health() {
        return health.health();
    }

    /**
     * Like {@link #health}, for a supervisor that stops the next node as soon as this one is ready: this node's
     * Safekeeper must be able to stand in for the one that will be stopped.
     */
    public SortedMap<String, Health.RoleHealth> readiness() {
        return health.readiness();
    }

    /** Completes when the ActorSystem has ended: after {@link #stop}, or when the cluster has excluded this node. */
    public CompletionStage<?> ended() {
        return system.getWhenTerminated();
    }

    /** Completes when the cluster has excluded this node, which ends by itself then; or after an orderly stop. */
    public CompletionStage<?> excluded() {
        return excluded;
    }

    /** Runs {@code stop} when the JVM is told to end; it must call {@link #stop} before it returns. */
    public Cancellable onJvmShutdown(Runnable stop) {
        return Membership.onJvmShutdown(system, stop);
    }

    /**
     * Stops in order: clients first, then the writers, then what they stand on. What does not stop in its time is left behind;
     * returns by {@code deadline}.
     */
    public void stop(Deadline deadline) {
        Deadline clientsGone = deadline.atMost(CLIENTS_STOP_LIMIT);
        CompletionStage<?> sessions = gateway.stop();
        closeApi(clientsGone);
        quietly("gateway", sessions, clientsGone);
        stopParts(deadline);
    }

    /** What is left of a node that the cluster has excluded: its clients wait for the next one. */
    public void stopAllButGateway(Deadline deadline) {
        closeApi(deadline.atMost(CLIENTS_STOP_LIMIT));
        stopParts(deadline);
    }

    private void closeApi(Deadline deadline) {
        quietly("HTTP API", api == null ? null : api.close(API_STOP_LIMIT), deadline);
    }

    private void stopParts(Deadline deadline) {
        quietly(
                "actors",
                CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.jvmExitReason()),
                deadline.before(RESOURCES_STOP_SHARE));
        quietly(
                "resources",
                CompletableFuture.runAsync(
                        resources::close,
                        closing -> Thread.ofPlatform().daemon().name("closing").start(closing)),
                deadline);
    }

    private static void quietly(String part, @Nullable CompletionStage<?> stopping, Deadline deadline) {
        if (stopping == null) {
            return;
        }
        try {
            stopping.toCompletableFuture().get(deadline.left().toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("did not stop in order: part={} reason={}", part, e.toString());
        }
    }
}
