package io.spg99.server.dev;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import io.spg99.base.input.Ports;
import io.spg99.base.input.UserError;
import io.spg99.base.thread.Blocking;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.Deadline;
import io.spg99.catalog.secret.Credentials;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.view.ConnectionLines;
import io.spg99.operations.files.HealthAddress;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.operations.pki.OperatorCertificate;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.rotation.StoredMasterKey;
import io.spg99.postgres.InstalledPostgres;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.server.directory.FirstKeys;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.gateway.LastingGateway;
import io.spg99.server.node.Node;
import io.spg99.server.resource.ComputeSetup;
import io.spg99.server.resource.NodePostgres;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.settings.SettingsFile;
import io.spg99.server.system.CarryOver;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the whole platform in this process: one node with every role, and a demo database. The Safekeepers may be
 * separate processes instead, which join this process's cluster.
 */
public final class DevPlatform {

    static final String TENANT = "demo";

    /** Only the Gateway and the API can listen on another address, because the cluster's traffic has no TLS. */
    private static final String HOST = DevAddress.LOOPBACK;

    /** Leaves time before the final deadline for killing processes that have not stopped. */
    private static final Duration STOP_LIMIT = Duration.ofMillis(8900);

    /** Where the Safekeepers run. */
    public enum Safekeepers {
        INSIDE,
        EXTERNAL
    }

    /**
     * @param httpPort    0 for any free port, as for {@code gatewayPort}
     * @param clusterPort where nodes join; 0 for any
     * @param idleTimeout for databases without one of their own, as {@link IdleTimeout} reads it
     * @param settings    that replace defaults
     * @param reset       forget everything in {@code data} first
     */
    public record Options(
            Path data,
            int httpPort,
            int gatewayPort,
            Safekeepers safekeepers,
            int clusterPort,
            String idleTimeout,
            Config settings,
            boolean reset) {

        boolean external() {
            return safekeepers == Safekeepers.EXTERNAL;
        }

        private Options withoutReset() {
            return new Options(data, httpPort, gatewayPort, safekeepers, clusterPort, idleTimeout, settings, false);
        }

        private Options withPorts(int http, int gateway) {
            return new Options(data, http, gateway, safekeepers, clusterPort, idleTimeout, settings, reset);
        }
    }

    private final Options options;
    private final NodeDirectory directory;
    private final Node node;
    private final PlatformPki pki;
    private final String apiKey;
    private final FirstDatabase first;
    private final StockOptions stock;
    private final Optional<String> locale;
    private final DevAddress address;
    private final LastingGateway gateway;
    private @Nullable Cancellable stopHook;

    private DevPlatform(Start start, Node node, PlatformPki pki, String apiKey) {
        this.options = start.options();
        this.directory = start.directory();
        this.first = start.first();
        this.stock = start.stock();
        this.locale = start.locale();
        this.address = start.address();
        this.gateway = start.gateway();
        this.node = node;
        this.pki = pki;
        this.apiKey = apiKey;
    }

    /**
     * Starts everything and returns when the API answers; {@link #open} does the rest.
     *
     * @param progress is told of each step that may take more than a moment
     * @throws UserError if the user must change something first
     */
    public static DevPlatform start(Options given, FirstDatabase first, StockOptions stock, Consumer<String> progress)
            throws IOException {
        Config all = SettingsFile.withDefaults(given.settings());
        DevAddress address = DevAddress.of(all.getString(SettingsFile.BIND));
        if (SettingsFile.allowsPlaintext(all)) {
            progress.accept("Clients may connect without TLS. They still need their password.");
        } else if (first.login().isPresent()) {
            progress.accept(
                    "Warning: unlike the postgres image, SPG99 refuses clients without TLS, unless SPG99_ALLOW_PLAINTEXT is true.");
        }
        if (IdleTimeout.parse(given.idleTimeout()).isEmpty()) {
            throw new UserError("--idle-timeout %s: %s".formatted(given.idleTimeout(), IdleTimeout.RULE));
        }
        Map<String, Integer> ports = new LinkedHashMap<>();
        ports.put("--http-port", given.httpPort());
        ports.put("--gateway-port", given.gatewayPort());
        ports.put("--cluster-port", given.clusterPort());
        Ports.requireDifferent(ports);
        // The lock comes first, so that a second start reports the running platform and not its busy ports.
        NodeDirectory.Locked directory = NodeDirectory.lock(given.data());
        try {
            Options options = given.withPorts(
                    Ports.requireFree(address.bind(), given.httpPort(), "--http-port"),
                    Ports.requireFree(address.bind(), given.gatewayPort(), "--gateway-port"));
            Ports.requireFree(HOST, options.clusterPort(), "--cluster-port");
            NodeDirectory opened = NodeDirectory.open(directory, options.reset());
            if (opened.isIncomplete()) {
                progress.accept("The first start did not finish, so this one begins again with empty data.");
                opened = NodeDirectory.open(directory, true);
            }
            return start(options, first, stock, address, opened, progress);
        } catch (IOException | RuntimeException e) {
            directory.close();
            throw e;
        }
    }

    private static DevPlatform start(
            Options options,
            FirstDatabase first,
            StockOptions stock,
            DevAddress address,
            NodeDirectory directory,
            Consumer<String> progress)
            throws IOException {
        // This must be set before the first logger is made.
        System.setProperty("spg99.log.dir", directory.logs().toString());
        try {
            OsUser user = OsUser.forPostgres();
            LastingGateway gateway = new LastingGateway();
            Optional<String> locale = directory.hasDemo() ? Optional.empty() : stock.checkFirstStart(progress);
            if (directory.hasDemo()) {
                stock.checkLaterStart(progress);
            } else if (first.needsHiding()) {
                directory.beginDemo(first.name(), !FirstKeys.isUsed(directory));
                gateway.hide();
            }
            return new Start(
                            options,
                            first,
                            stock,
                            locale,
                            address,
                            gateway,
                            directory,
                            directory.placeForPostgres(user::canReach),
                            user,
                            progress)
                    .run();
        } catch (CompletionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            if (cause instanceof UserError mistake) {
                throw mistake;
            }
            throw new IOException("the platform did not start: " + cause.getMessage(), cause);
        }
    }

    /** The steps of a start. Independent steps run in parallel, because most of them wait. */
    private record Start(
            Options options,
            FirstDatabase first,
            StockOptions stock,
            Optional<String> locale,
            DevAddress address,
            LastingGateway gateway,
            NodeDirectory directory,
            Path postgres,
            OsUser user,
            Consumer<String> progress) {

        DevPlatform run() throws IOException {
            Logger log = LoggerFactory.getLogger(DevPlatform.class);
            StoredMasterKey masterKey = FirstKeys.ensure(directory, progress);
            String apiKey = directory.apiKey();
            try (ExecutorService steps = Executors.newVirtualThreadPerTaskExecutor()) {
                CompletableFuture<PostgresBinaries> binaries = Blocking.run(steps, () -> {
                    if (!postgres.resolve("binaries").toFile().isDirectory()) {
                        progress.accept("Unpacking PostgreSQL and creating the base image (first start only) …");
                    }
                    warnIfPostgresHomeIsGone();
                    try {
                        return PostgresBinaries.unpack(postgres.resolve("binaries"));
                    } catch (NativeLibrary.MissingException e) {
                        throw new UserError(e.reason());
                    }
                });
                PlatformPki pki = PlatformPki.open(directory.pki(), ClusterClock.CLOCK);
                List<String> parameters = stock.parameters().isEmpty()
                        ? List.of()
                        : new ServerParameters(binaries.join(), user).choose(stock.parameters(), progress);
                NodeSettings settings = new NodeSettings(
                        "dev",
                        member(parameters),
                        directory.root(),
                        postgres,
                        SafekeeperId.ALL.stream().map(SafekeeperId::value).toList(),
                        new NodeSettings.Doors(
                                options.httpPort(),
                                options.gatewayPort(),
                                address.host() + ":" + options.gatewayPort(),
                                0),
                        options.idleTimeout(),
                        new NodeSettings.Secrets(masterKey.key(), apiKey, masterKey.platform()));
                Node node = Node.start(
                        settings,
                        pki,
                        Optional.of(new NodePostgres(binaries, user, Optional.of(earlier()))),
                        gateway,
                        this::sayWaiting);
                log.info("dev platform is running: data={} instance={}", directory.root(), directory.instance());
                warnIfLoginDiffers(node);
                return new DevPlatform(this, node, pki, node.control().isValidKey(apiKey) ? apiKey : replaceKey(node));
            }
        }

        private void warnIfLoginDiffers(Node node) throws IOException {
            if (directory.hasDemo()
                    && first.login().isPresent()
                    && !node.control().credentials(TENANT, first.name()).equals(first.login())) {
                progress.accept(
                        "Warning: POSTGRES_USER, POSTGRES_PASSWORD or POSTGRES_DB does not match the existing data. Only the first start reads them.");
            }
        }

        /** The welcome, the demo database and the command line all need a valid key in {@code dev.json}. */
        private String replaceKey(Node node) throws IOException {
            String apiKey = directory.replaceApiKey();
            node.control().ensureKey(apiKey);
            progress.accept("The API key in dev.json was revoked, so dev.json gets a new one.");
            return apiKey;
        }

        /**
         * Warns at the start, because the option is easily forgotten, and the later errors would not name the cause.
         */
        private void warnIfPostgresHomeIsGone() throws IOException {
            String home = SettingsFile.withDefaults(options.settings()).getString(SettingsFile.POSTGRES_HOME);
            if (home.isEmpty() && InstalledPostgres.forget(postgres.resolve("binaries"))) {
                progress.accept("Warning: the last start used an installed PostgreSQL, and this one uses the"
                        + " bundled one. Statements that need the installed one's extensions or lz4 fail"
                        + " until you start with --postgres-home again.");
            }
        }

        private String howToStartSafekeepers() {
            String commands = SafekeeperId.ALL.stream()
                    .map(id -> ("  ./spg99 node --roles safekeeper --safekeeper-id %s --data"
                                    + " \"%s\" --pki \"%s\" --seeds %s:%d")
                            .formatted(
                                    id, directory.safekeeper(id.value()), directory.pki(), HOST, options.clusterPort()))
                    .collect(Collectors.joining("\n"));
            return "To start them, each in a terminal of its own:\n\n" + commands + "\n";
        }

        private void sayWaiting(String why) {
            progress.accept(options.external() ? why + " " + howToStartSafekeepers() : why);
        }

        private CarryOver earlier() throws IOException {
            String password = HexFormat.of().formatHex(directory.secret(KeyPaths.JOURNAL_PASSWORD, 16));
            return new CarryOver(postgres.resolve("journal"), password, user);
        }

        private MemberSettings member(List<String> parameters) throws IOException {
            EnumSet<NodeRole> others = options.external()
                    ? EnumSet.of(NodeRole.SAFEKEEPER, NodeRole.GENERATION)
                    : EnumSet.of(NodeRole.GENERATION);
            return new MemberSettings(
                            EnumSet.complementOf(others),
                            HOST,
                            HOST,
                            options.clusterPort(),
                            List.of(),
                            Optional.empty(),
                            options.settings()
                                    .withValue(ComputeSetup.PARAMETERS, ConfigValueFactory.fromIterable(parameters))
                                    .withValue(SettingsFile.BIND, ConfigValueFactory.fromAnyRef(address.bind())),
                            0)
                    .withRecovery(RecoveryNumber.read(directory.pki()));
        }
    }

    /**
     * Creates the demo database at the first start, and writes its connection details to {@code dev.json}.
     *
     * @return the welcome text
     */
    public String open() throws IOException {
        ensureDemo();
        gateway.publish(address.bind(), options.gatewayPort());
        openSocket();
        String database = directory.demoName();
        Optional<ConnectionLines> demo = demo(database);
        directory.writeDevFile(access(database, demo));
        HealthAddress.publish(address.bind(), options.httpPort(), "/v2/health");
        return new Welcome(
                        directory.root(),
                        ObjectStorage.describeEncryption(SettingsFile.withDefaults(options.settings())),
                        address,
                        apiUrl(),
                        ConsoleLink.make(apiUrl(), apiKey),
                        gateway(),
                        pki.caCertificate(),
                        first,
                        database,
                        demo,
                        demo.isEmpty() && node.control().hasDatabase(TENANT, database))
                .text();
    }

    private void openSocket() throws IOException {
        if (stock.sockets().isPresent()) {
            // If the tenant was deleted, no user has the empty name.
            gateway.trustSocketIn(
                    stock.sockets().get(), node.control().userOf(TENANT).orElse(""));
        }
    }

    private Map<String, @Nullable Object> access(String database, Optional<ConnectionLines> demo) {
        Map<String, @Nullable Object> access = new LinkedHashMap<>();
        access.put("api_url", apiUrl());
        access.put("api_key", apiKey);
        access.put("console_url", apiUrl() + "/");
        access.put("gateway_host", address.host());
        access.put("gateway_port", options.gatewayPort());
        access.put("gateway_ca", pki.caCertificate().toString());
        access.put("tenant", demo.isPresent() ? TENANT : null);
        access.put("database", demo.isPresent() ? database : null);
        access.put("dsn", demo.map(lines -> lines.dsn(database)).orElse(null));
        access.put("connect", demo.map(lines -> lines.of(database)).orElse(null));
        return access;
    }

    private String apiUrl() {
        return "http://" + address.host() + ":" + options.httpPort();
    }

    private String gateway() {
        return address.host() + ":" + options.gatewayPort();
    }

    /** The demo database is created only once. */
    private void ensureDemo() throws IOException {
        if (!directory.hasDemo()) {
            first.login().ifPresent(login -> {
                node.control().createTenant(TENANT, login);
                node.control().prepareFirstDatabase(TENANT, first.name(), locale);
            });
            DemoDatabase.make(apiUrl(), apiKey, TENANT, first);
            openSocket();
            first.fill(
                    node.control().credentials(TENANT, first.name()).orElseThrow(), gateway.port(), apiUrl(), apiKey);
            directory.demoMade();
        } else if (!IdleTimeout.parse(options.idleTimeout()).equals(Optional.of(IdleTimeout.DEFAULT))) {
            // The database still has the value that the option had at its creation.
            DemoDatabase.setIdleTimeout(apiUrl(), apiKey, TENANT, directory.demoName(), options.idleTimeout());
        }
    }

    /** Returns empty if the user has deleted the database, or if its password cannot be decrypted. */
    private Optional<ConnectionLines> demo(String database) throws IOException {
        // With the operator's certificate, a line that names the platform's CA would not connect.
        Optional<Path> ca = OperatorCertificate.isSet(SettingsFile.withDefaults(options.settings()))
                ? Optional.empty()
                : Optional.of(pki.caCertificate());
        return node.control()
                .credentials(TENANT, database)
                .map(login -> new ConnectionLines(gateway(), login.pgUser(), login.password(), ca));
    }

    /** Stops and wakes the demo database {@code rounds} times, to train the JVM. */
    public void train(int rounds) throws IOException {
        String database = directory.demoName();
        Credentials login = node.control()
                .credentials(TENANT, database)
                .orElseThrow(() -> new IOException("the demo database was deleted: start with --reset"));
        DemoDatabase.train(apiUrl(), apiKey, login, gateway(), TENANT, database, rounds);
    }

    /** Completes when the node no longer works: after {@link #stop}, or because its cluster has excluded it. */
    public CompletionStage<?> ended() {
        return node.ended();
    }

    /**
     * Blocks until {@link #ended}.
     *
     * @throws UserError after it has stopped because the platform was recovered elsewhere
     */
    public void awaitEnd(Consumer<String> say) {
        node.shutdown().serveUntil(ended(), say, this::stopBeforeJvm);
    }

    private void stopBeforeJvm() {
        if (stopHook != null) {
            stopHook.cancel();
        }
        stop();
    }

    /** Makes SIGINT and SIGTERM shut the platform down cleanly. The JVM ends when {@link #stop} has returned. */
    public void stopAtJvmShutdown(Runnable before) {
        stopHook = node.shutdown().onJvmShutdown(() -> {
            before.run();
            stop();
        });
    }

    /**
     * Stops what remains and starts again with the same directory and ports. This is needed after the cluster has
     * removed the node, as it does when the machine has slept.
     */
    public DevPlatform startAgain(Consumer<String> progress) throws IOException {
        stopBeforeJvm();
        return start(options.withoutReset(), first, stock, progress);
    }

    /** Shuts everything down cleanly, in less than 10 s. */
    public void stop() {
        Deadline deadline = Deadline.in(STOP_LIMIT);
        node.shutdown().stop(deadline);
        directory.close();
    }
}
