package io.spg99.gateway.server;

import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.gateway.lease.DatabaseLeases;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.ScramVerifier;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.settings.GatewaySettings;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;

/**
 * A Gateway before one PostgreSQL, with a directory of one tenant. Its pauses are short. Its timeouts are
 * longer than any wait of a test, so that they cannot satisfy one. A test that waits for a timeout overrides it.
 */
public final class GatewayFixture {

    public static final String API_KEY = "key-of-an-administrator";

    public static final String PASSWORD = "s3cret-of-test";

    /** The database is a branch, and this is its own password. */
    static final String BRANCH_PASSWORD = "only-for-the-branch";

    /** The tenant's other database. Nothing serves it. */
    static final String PARENT = "parent";

    private static final ScramVerifier VERIFIER = ScramVerifier.of(PASSWORD, new byte[] {1, 2, 3, 4, 5, 6, 7, 8}, 4096);
    private static final String BRANCH_VERIFIER =
            VERIFIER.withPassword(BRANCH_PASSWORD).toStored();

    public volatile ActorTestKit actors = ActorTestKit.create();
    public final FakeLeases databases;
    public final PrometheusMeterRegistry metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    public final GatewayPostgres postgres;
    public final GatewayServer server;
    private final DatabaseLeases leases;
    volatile boolean directoryDown;
    volatile AddressRanges allowed = AddressRanges.NONE;

    /** Of the database. */
    public volatile PoolMode poolMode = PoolMode.TRANSACTION;

    public volatile PoolMode rolePoolMode = PoolMode.TRANSACTION;

    /** The roles that can log in beside the owner, with the same password. */
    public final Set<String> roles = ConcurrentHashMap.newKeySet();

    /** The temporary logins, by user. They have the same password. */
    public final Map<String, TenantDirectory.Tenant> logins = new ConcurrentHashMap<>();

    /** Each question about valid logins is answered when its stage from here completes. */
    public volatile Supplier<CompletionStage<?>> delayOfValidLogins = () -> CompletableFuture.completedFuture(true);

    public GatewayFixture(GatewayPostgres postgres, String overrides) throws Exception {
        this(postgres, overrides, (actors, databases) -> databases);
    }

    /** @param leases what the Gateway asks, in place of the fake */
    GatewayFixture(
            GatewayPostgres postgres, String overrides, BiFunction<ActorTestKit, FakeLeases, DatabaseLeases> leases)
            throws Exception {
        this.postgres = postgres;
        if (!postgres.userIsOwner()) {
            roles.add(GatewayPostgres.USER);
        }
        databases = new FakeLeases(postgres.port());
        this.leases = leases.apply(actors, databases);
        server = start(overrides);
    }

    /** One more Gateway of the same cluster, counted with the first. */
    public GatewayServer start(String overrides) throws Exception {
        return start(settings(postgres, overrides));
    }

    GatewayServer start(GatewaySettings settings) throws Exception {
        return GatewayServer.start(actors.system(), settings, directory(), leases, metrics)
                .toCompletableFuture()
                .get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    /** Its node's ActorSystem ends. */
    void loseCluster() throws Exception {
        server.leaveCluster().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        actors.shutdownTestKit();
    }

    void joinCluster() {
        actors = ActorTestKit.create();
        server.joinCluster(actors.system(), directory(), leases, metrics);
    }

    /** Closes all server connections, as a sleep or a lost writer does, and lets the next generation begin. */
    public void replaceWriter(LeaseEvent.Reason reason) {
        databases.revoke(reason);
        awaitMetric("spg99_pool_total_conns", 0);
        databases.awake();
    }

    public double metric(String name) {
        return metrics.scrape()
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length() + 1)))
                .findFirst()
                .orElseThrow();
    }

    public void awaitMetric(String name, double value) {
        Awaitility.await(name + " to be " + value)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> metric(name) == value);
    }

    static GatewaySettings settings(GatewayPostgres postgres, String overrides) {
        return settings(postgres.certificates(), overrides);
    }

    static GatewaySettings settings(GatewayCertificates certificates, String overrides) {
        return GatewaySettings.from(config(certificates, overrides), Optional.empty());
    }

    static Config config(GatewayCertificates certificates, String overrides) {
        Config tls = ConfigFactory.parseMap(Map.of(
                "tls.server-certificate", certificates.server().certificate().toString(),
                "tls.server-key", certificates.server().key().toString(),
                "tls.client-certificate", certificates.client().certificate().toString(),
                "tls.client-key", certificates.client().key().toString(),
                "tls.backend-ca", certificates.ca().toString()));
        return ConfigFactory.parseString(overrides)
                .withFallback(ConfigFactory.parseString("""
                        port = 0
                        login-timeout = 10m
                        wake-timeout = 10m
                        backend-connect-timeout = 10m
                        backend-login-timeout = 10m
                        wake-notice-after = 300ms
                        acquire-retry = 200ms
                        abandoned-query-grace = 200ms
                        pool.linger = 0s
                        pool.checkout-timeout = 10m
                        pool.freeze-timeout = 10m
                        """))
                .withFallback(tls)
                .withFallback(ConfigFactory.load().getConfig("spg99.gateway"));
    }

    /** Like a node's catalog, it looks up no login after the node has ended. */
    private TenantDirectory directory() {
        CompletableFuture<?> nodeEnded = actors.system().getWhenTerminated().toCompletableFuture();
        return new TenantDirectory() {
            @Override
            public CompletionStage<Optional<Tenant>> find(String user) {
                return directoryDown || nodeEnded.isDone() ? down() : CompletableFuture.completedFuture(login(user));
            }

            @Override
            public CompletionStage<Set<String>> validLogins(Set<String> ids) {
                return directoryDown
                        ? down()
                        : delayOfValidLogins
                                .get()
                                .thenApply(now -> logins.keySet().stream()
                                        .flatMap(user -> TemporaryLogin.idIn(user).stream())
                                        .collect(Collectors.toSet()));
            }

            @Override
            public CompletionStage<Boolean> isAdministrator(String apiKey) {
                return directoryDown ? down() : CompletableFuture.completedFuture(apiKey.equals(API_KEY));
            }

            private <T> CompletionStage<T> down() {
                return CompletableFuture.failedFuture(new IllegalStateException("down, by the test"));
            }
        };
    }

    void addLogin(String user, String role, TemporaryLogin login) {
        logins.put(
                user,
                new TenantDirectory.Tenant(
                        role,
                        VERIFIER.toStored(),
                        Map.of(GatewayPostgres.DATABASE, served()),
                        postgres.owner(),
                        Optional.of(login)));
    }

    private TenantDirectory.Database served() {
        return new TenantDirectory.Database(
                "db-1",
                poolMode,
                Optional.of(BRANCH_VERIFIER),
                allowed,
                false,
                true,
                rolePoolMode,
                !roles.isEmpty(),
                false);
    }

    private Optional<TenantDirectory.Tenant> login(String user) {
        return user.equals(postgres.owner()) || roles.contains(user)
                ? Optional.of(tenant(user, postgres.owner(), served()))
                : Optional.ofNullable(logins.get(user));
    }

    static TenantDirectory oneTenant(PoolMode poolMode) {
        TenantDirectory.Tenant tenant = tenant(
                GatewayPostgres.USER,
                GatewayPostgres.USER,
                new TenantDirectory.Database(
                        "db-1",
                        poolMode,
                        Optional.of(BRANCH_VERIFIER),
                        AddressRanges.NONE,
                        false,
                        true,
                        PoolMode.SESSION,
                        false,
                        false));
        return user -> CompletableFuture.completedFuture(
                user.equals(tenant.pgUser()) ? Optional.of(tenant) : Optional.empty());
    }

    private static TenantDirectory.Tenant tenant(String user, String owner, TenantDirectory.Database served) {
        return new TenantDirectory.Tenant(
                user,
                VERIFIER.toStored(),
                Map.of(
                        GatewayPostgres.DATABASE,
                        served,
                        PARENT,
                        new TenantDirectory.Database(
                                "db-0",
                                served.poolMode(),
                                Optional.empty(),
                                AddressRanges.NONE,
                                false,
                                false,
                                PoolMode.SESSION,
                                false,
                                false)),
                owner);
    }

    public Properties properties() {
        Properties properties = new Properties();
        properties.setProperty("user", GatewayPostgres.USER);
        properties.setProperty("password", PASSWORD);
        properties.setProperty("sslmode", "verify-full");
        properties.setProperty("sslrootcert", postgres.certificates().ca().toString());
        properties.setProperty("connectTimeout", String.valueOf(HANG_SECONDS));
        properties.setProperty("sslResponseTimeout", String.valueOf(HANG_MILLIS));
        // A test that waits for a statement to fail must give up before the driver does.
        properties.setProperty("socketTimeout", String.valueOf(2 * HANG_SECONDS));
        return properties;
    }

    /** To log in to the admin console. */
    public Properties administrator(String apiKey) {
        Properties properties = properties();
        properties.setProperty("user", "anybody");
        properties.setProperty("password", apiKey);
        return properties;
    }

    public Connection connect() throws SQLException {
        return connect(properties());
    }

    public Connection connect(Properties properties) throws SQLException {
        return connect(GatewayPostgres.DATABASE, properties);
    }

    public Connection connect(String database, Properties properties) throws SQLException {
        return DriverManager.getConnection("jdbc:postgresql://localhost:" + server.port() + "/" + database, properties);
    }

    public void stop() throws Exception {
        server.stop(Duration.ofSeconds(3)).toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        actors.shutdownTestKit();
    }
}
