package io.spg99.server.control;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.SteadyClock;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.catalog.Catalog;
import io.spg99.catalog.access.EarlyTokens;
import io.spg99.catalog.access.GrantRows;
import io.spg99.catalog.database.JobWaker;
import io.spg99.catalog.database.Reconciler;
import io.spg99.catalog.database.StoredDatabases;
import io.spg99.catalog.secret.Credentials;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.catalog.tenant.TenantRows;
import io.spg99.control.cluster.KeyRotation;
import io.spg99.control.group.GroupDrainer;
import io.spg99.control.http.ApiPort;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.imports.FollowWatch;
import io.spg99.control.imports.SubscriptionProbe;
import io.spg99.control.openid.ProviderSettings;
import io.spg99.control.openid.WideGrants;
import io.spg99.control.sql.runner.SqlRunner;
import io.spg99.control.sql.runner.SqlSettings;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.EarlyApi;
import io.spg99.lifecycle.metrics.Meter;
import io.spg99.lifecycle.sharding.ShardedDatabases;
import io.spg99.operations.pki.ApiCertificates;
import io.spg99.operations.pki.OperatorCertificate;
import io.spg99.operations.recovery.RepeatedPurges;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.server.adoption.TimelineSearch;
import io.spg99.server.certificate.NodeRotation;
import io.spg99.server.certificate.Revocations;
import io.spg99.server.gateway.LastingGateway;
import io.spg99.server.health.NodeHealth;
import io.spg99.server.kubernetes.KubernetesApi;
import io.spg99.server.kubernetes.PodTokens;
import io.spg99.server.kubernetes.TrustPublisher;
import io.spg99.server.registry.NodeList;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.resource.RepeatedCheck;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import javax.net.ssl.SSLContext;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;

/** Serves the HTTP API of a control node, and runs the reconciler that keeps the catalog up to date. */
public final class ControlRole {

    private static final Duration API_STOP_LIMIT = Duration.ofMillis(500);

    private static final Duration PUBLISH_INTERVAL = Duration.ofSeconds(1);

    private static final Duration RECONCILE_INTERVAL = Duration.ofMinutes(1);

    private static final Duration REVOCATIONS_INTERVAL = Duration.ofSeconds(5);

    private static final Duration PURGES_INTERVAL = Duration.ofSeconds(10);

    private static final Duration GRANTS_INTERVAL = Duration.ofSeconds(10);

    private final NodeContext node;
    private final NodeSettings settings;
    private final ActorSystem<Void> system;
    private final NodeHealth health;
    private final Optional<Revocations> revocations;
    private final NodeList nodes;
    private final LastingGateway ownGateway;

    /** The join tokens that are issued before there is a catalog; {@link #start} moves them there. */
    private final EarlyTokens earlyTokens = new EarlyTokens(ClusterClock.CLOCK);

    /** Null until the early or the full API listens. */
    private @Nullable ApiPort api;

    /** Null until first used. */
    private @Nullable ApiSettings apiSettings;

    /** Null until {@link #start}. */
    private volatile @Nullable Catalog catalog;

    /** Present in a pod that lets other pods join. */
    private final Optional<KubernetesApi> kubernetes;

    private final Optional<PodTokens> podTokens;

    public ControlRole(
            NodeContext node,
            NodeHealth health,
            NodeList nodes,
            Optional<Revocations> revocations,
            LastingGateway ownGateway) {
        this.node = node;
        this.settings = node.settings();
        this.system = node.system();
        this.health = health;
        this.revocations = revocations;
        this.nodes = nodes;
        this.ownGateway = ownGateway;
        this.kubernetes = KubernetesApi.of(node.config(), System.getenv());
        this.podTokens =
                kubernetes.map(cluster -> new PodTokens(cluster::signingKeys, cluster.namespace(), ClusterClock.CLOCK));
    }

    /** Serves the part of the API that needs no catalog: Safekeepers must be able to join before there can be one. */
    public void startEarlyApi() throws IOException {
        api = new EarlyApi(
                        health,
                        node.resources().meters(),
                        Files.readString(node.pki().caCertificate()),
                        new Secrets(new SecureRandom()),
                        admission(),
                        nodes,
                        earlyTokens,
                        AdminAccess.requiresCatalog(settings.data())
                                ? ""
                                : settings.secrets().apiKey())
                .start(system, apiSettings())
                .toCompletableFuture()
                .join();
        kubernetes
                .map(cluster -> new TrustPublisher(cluster, node.pki().caCertificate(), SteadyClock.CLOCK))
                .ifPresent(publisher -> node.repeat(PUBLISH_INTERVAL, () -> publisher.publish(catalog != null)));
    }

    /** Serves the whole API, and takes over the port of the early API if that was started. */
    public void start(Catalog catalog, ShardedDatabases databases, Meter usage) throws IOException {
        this.catalog = catalog;
        KeyRotation rotation = NodeRotation.startControl(node, catalog.platformKeys(), nodes);
        if (settings.member().tls().isPresent()) {
            AdminAccess.requireCatalog(settings.data());
        }
        ensureKey(settings.secrets().apiKey());
        catalog.people()
                .revokeAllAfterRecovery(settings.member().recovery())
                .toCompletableFuture()
                .join();
        RepeatedPurges purges = new RepeatedPurges(settings.data(), databases);
        if (!purges.run()) {
            node.repeat(PURGES_INTERVAL, purges::run);
        }
        revocations.ifPresent(
                list -> node.repeat(REVOCATIONS_INTERVAL, () -> list.copyTo(catalog.platformKeys()::addRevoked)));
        health.watch(catalog.ping(), catalog.operations(), catalog.databases(), databases);
        watchGrants(catalog.grants());
        catalog.buildMissingIndexes();
        ControlApi services = new ControlApi(
                catalog,
                databases,
                new Secrets(new SecureRandom()),
                health,
                node.resources().meters(),
                this::gatewayAddress,
                Files.readString(node.pki().caCertificate()),
                admission(),
                nodes,
                usage,
                Optional.of(settings.secrets().apiMark()),
                databases,
                Optional.of(rotation),
                Optional.of(unknownTimelines(catalog)),
                settings.member().recovery());
        startApi(apiSettings(), services);
        Reconciler reconciler = new Reconciler(
                catalog.databases(), catalog.subscribers(), catalog.sqlLogins(), catalog.apiKeys(), databases);
        reconciler.bindTo(node.resources().meters());
        reconciler.keepRunning(system, RECONCILE_INTERVAL);
        JobWaker jobs = new JobWaker(catalog.jobs(), databases, system, ClusterClock.CLOCK);
        jobs.metric().register(node.resources().meters());
        jobs.keepRunning();
        node.spawn(PatchGate.create(), "patch-gate", OnFailure.RESTART);
        node.spawn(
                GroupDrainer.create(
                        catalog.groups(),
                        catalog.databases(),
                        catalog.imports(),
                        catalog.operations(),
                        databases,
                        health.groups()),
                "group-drainer",
                OnFailure.RESTART);
        SqlRunner sql = new SqlRunner(
                system, SqlSettings.from(system.settings().config()), services.gatewayAddress(), services::currentCa);
        SubscriptionProbe probe = new SubscriptionProbe(
                catalog.tenants(),
                catalog.allowedAddresses(),
                sql,
                settings.secrets().apiMark());
        node.spawn(
                FollowWatch.create(new FollowWatch.Ports(catalog.imports(), probe, health::onStalledImports)),
                "follow-watch",
                OnFailure.RESTART);
    }

    /**
     * Revokes the keys of grants that are too wide, before the API serves. It is repeated, because a control node of
     * release 0.6.0 can still give such keys.
     */
    private void watchGrants(GrantRows grants) {
        WideGrants wide = new WideGrants(ProviderSettings.all(node.config()));
        Supplier<CompletionStage<?>> check = () -> wide.revokeKeys(grants).thenAccept(health::onWideGrants);
        check.get().toCompletableFuture().join();
        system.scheduler()
                .scheduleWithFixedDelay(
                        GRANTS_INTERVAL,
                        GRANTS_INTERVAL,
                        new RepeatedCheck(check, passed -> {}),
                        system.executionContext());
    }

    private TimelineSearch unknownTimelines(Catalog catalog) {
        StoredDatabases journal = catalog.storedDatabases(SerializationExtension.get(system));
        return new TimelineSearch(
                system, () -> journal.timelinesInUse(settings.member().recovery()));
    }

    /** Creates a tenant with a chosen login, which the API cannot do. Blocks. */
    public void createTenant(String name, Credentials login) {
        Objects.requireNonNull(catalog)
                .tenants()
                .create(name, login)
                .toCompletableFuture()
                .join();
    }

    /** Names a new tenant's database that shares all its roles, and sets its default locale. Blocks. */
    public void prepareFirstDatabase(String tenant, String database, Optional<String> locale) {
        Catalog open = Objects.requireNonNull(catalog);
        String id = open.tenants()
                .find(tenant)
                .toCompletableFuture()
                .join()
                .orElseThrow()
                .id();
        open.tenants()
                .setLocale(id, locale)
                .thenCompose(done -> open.roles().nameFirstDatabase(id, database))
                .toCompletableFuture()
                .join();
    }

    /** Returns the tenant's user, if the tenant exists. Blocks. */
    public Optional<String> userOf(String tenant) {
        return Objects.requireNonNull(catalog)
                .tenants()
                .find(tenant)
                .toCompletableFuture()
                .join()
                .map(found -> found.pgUser());
    }

    /** Makes this secret a bootstrap key, unless it was revoked. Blocks. */
    public void ensureKey(String apiKey) {
        Objects.requireNonNull(catalog)
                .apiKeys()
                .ensure("bootstrap", apiKey)
                .toCompletableFuture()
                .join();
    }

    /** Returns true if the catalog accepts this API key. Blocks. */
    public boolean isValidKey(String apiKey) {
        return Objects.requireNonNull(catalog)
                .apiKeys()
                .find(apiKey)
                .toCompletableFuture()
                .join()
                .isPresent();
    }

    private void startApi(ApiSettings apiSettings, ControlApi services) {
        ApiPort early = api;
        if (early == null) {
            api = services.start(system, apiSettings).toCompletableFuture().join();
        } else {
            earlyTokens
                    .moveTo(services.catalog().nodeTokens())
                    .toCompletableFuture()
                    .join();
            services.follow(early, system, apiSettings);
        }
    }

    /** Begins to close the API; returns empty if it never listened. */
    public Optional<CompletionStage<?>> closeApi() {
        return api == null ? Optional.empty() : Optional.of(api.close(API_STOP_LIMIT));
    }

    /** Blocks. */
    public boolean hasDatabase(String tenant, String database) {
        return ownerOf(tenant, database).isPresent();
    }

    private Optional<Tenant> ownerOf(String tenant, String database) {
        Catalog opened = Objects.requireNonNull(catalog);
        return opened.tenants()
                .find(tenant)
                .toCompletableFuture()
                .join()
                .filter(owner -> opened.databases()
                        .find(owner.id(), database)
                        .toCompletableFuture()
                        .join()
                        .isPresent());
    }

    /**
     * Returns the tenant's login if the tenant has that database. This saves {@code dev} a call to the API, whose first
     * answer is slow. Blocks.
     */
    public Optional<Credentials> credentials(String tenant, String database) {
        TenantRows tenants = Objects.requireNonNull(catalog).tenants();
        try {
            return ownerOf(tenant, database)
                    .flatMap(owner -> tenants.credentials(owner.id())
                            .toCompletableFuture()
                            .join());
        } catch (CompletionException e) {
            // After a recovery without the last master key, the platform must start so that passwords can be replaced.
            if (e.getCause() instanceof MasterKey.Unreadable) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** The early and the full API share one port, and so their settings. */
    private ApiSettings apiSettings() throws IOException {
        if (apiSettings == null) {
            apiSettings = readApiSettings();
        }
        return apiSettings;
    }

    private ApiSettings readApiSettings() throws IOException {
        ApiSettings plain = ApiSettings.from(
                        node.config(), settings.clientBind(), settings.doors().http())
                .withNodeSecret(AdminAccess.renewNodeSecret(settings.data()));
        ApiSettings chosen = OperatorCertificate.isSet(node.config()) ? plain.withOperatorCertificate() : plain;
        if (settings.member().tls().isPresent()) {
            return chosen.withTls(tls());
        }
        return InetAddress.getByName(settings.clientBind()).isLoopbackAddress()
                ? chosen.withLocalCa(node.pki().caCertificate().toAbsolutePath())
                : chosen;
    }

    private SSLContext tls() throws IOException {
        TlsIdentity generated = node.pki().gatewayServer(settings.externalHosts());
        Optional<OperatorCertificate> operators = OperatorCertificate.of(node.config());
        if (operators.isEmpty()) {
            return new ApiCertificates(generated).context();
        }
        ApiCertificates certificates =
                new ApiCertificates(generated, operators.get().refresh());
        Duration interval = node.config().getDuration("spg99.gateway.tls.reload-interval");
        node.repeat(interval, () -> certificates.use(operators.get().refresh()));
        return certificates.context();
    }

    private JoinAdmission admission() {
        return new JoinAdmission(
                node.pki().authority().orElseThrow(),
                settings.secrets(),
                new MasterKeyFiles(settings.data()),
                settings.member().recovery(),
                this::apiUrls,
                revocations,
                podTokens,
                node.resources().blocking(NodeRole.CONTROL));
    }

    /** The address for connection strings and jobs. Every Gateway serves every database, so any of them will do. */
    private String gatewayAddress() {
        String configured = ownGateway.hiddenAddress().orElse(settings.doors().gatewayAddress());
        return configured.isEmpty()
                ? hosts(NodeRole.GATEWAY).findFirst().orElse(settings.member().host()) + ":"
                        + settings.doors().gateway()
                : configured;
    }

    /** The URLs of all control nodes. This node's comes first, because it is known to be running. */
    private List<String> apiUrls() {
        String scheme = settings.member().tls().isPresent() ? "https" : "http";
        return Stream.concat(Stream.of(settings.member().host()), hosts(NodeRole.CONTROL))
                .distinct()
                .map(host -> "%s://%s:%d"
                        .formatted(
                                scheme,
                                host.contains(":") ? "[" + host + "]" : host,
                                settings.doors().http()))
                .toList();
    }

    private Stream<String> hosts(NodeRole role) {
        Iterable<Member> members = Cluster.get(system).state().getMembers();
        return StreamSupport.stream(members.spliterator(), false)
                .filter(member -> member.getRoles().contains(role.word()))
                .flatMap(member -> member.address().getHost().stream())
                .sorted();
    }
}
