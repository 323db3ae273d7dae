package io.spg99.server.machine;

import io.spg99.base.input.Ports;
import io.spg99.base.input.UserError;
import io.spg99.base.thread.Blocking;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.Deadline;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.operations.doctor.JavaHeap;
import io.spg99.operations.files.HealthAddress;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.files.RecoveryNumber;
import io.spg99.operations.pki.Identities;
import io.spg99.operations.pki.IssuedIdentities;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.operations.rotation.StoredMasterKey;
import io.spg99.postgres.NativeLibrary;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.directory.FirstKeys;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.gateway.LastingGateway;
import io.spg99.server.node.Node;
import io.spg99.server.resource.NodePostgres;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.ObjectStorage;
import io.spg99.server.settings.RoleCertificates;
import io.spg99.server.settings.SettingsFile;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Cancellable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node of a cluster until it is told to stop. When the cluster has removed the node, for example after a network
 * outage, it starts again with a new ActorSystem, because Pekko lets no ActorSystem join twice.
 */
public final class ClusterNode {

    private static final Duration STOP_LIMIT = Duration.ofSeconds(25);

    private static final String HOW_TO_JOIN =
            "create a token on a control node with 'spg99 token create', and give it to 'spg99 join' here";

    /** The time limit for shutting down a node that the cluster has removed. */
    private static final Duration END_LIMIT = Duration.ofSeconds(20);

    /** Asks the parent process for a restart. It is EX_TEMPFAIL of sysexits.h. */
    private static final int START_AGAIN = 75;

    private final NodeFile file;
    private final NodeDirectory directory;
    private final OsUser user;
    private final StatusServer status;
    private final Consumer<String> say;
    private final LastingGateway gateway = new LastingGateway();
    private final Logger log = LoggerFactory.getLogger(ClusterNode.class);

    private ClusterNode(
            NodeFile file, NodeDirectory directory, OsUser user, StatusServer status, Consumer<String> say) {
        this.file = file;
        this.directory = directory;
        this.user = user;
        this.status = status;
        this.say = say;
    }

    /**
     * Returns after a clean shutdown.
     *
     * @param config the file of {@code --config}
     * @param say receives progress messages, from any thread
     * @throws UserError if the user must change something first
     */
    public static void run(Path config, Consumer<String> say) throws IOException {
        NodeFile file = NodeFile.read(config);
        LoopbackBinding.find(file, MachineNetwork.SYSTEM).ifPresent(cause -> {
            throw new UserError(cause + ": " + LoopbackBinding.FIX);
        });
        NodeDirectory.Locked locked = NodeDirectory.lock(file.data());
        try (StatusServer status = StatusServer.start(file.bind(), file.statusPort());
                NodeDirectory directory = NodeDirectory.open(locked, false)) {
            // This must be set before the first logger is made.
            System.setProperty("spg99.log.dir", directory.logs().toString());
            HealthAddress.publish(file.bind(), file.statusPort(), "/ready");
            new ClusterNode(file, directory, OsUser.forPostgres(), status, say).run();
        } finally {
            locked.close();
        }
    }

    /**
     * Reads the file as {@link #run} does, and does nothing else.
     *
     * @return what the node would be
     * @throws UserError naming the line, if there is a mistake in it
     */
    public static String describe(Path config) {
        NodeFile file = NodeFile.read(config);
        return "%s, at %s: %s".formatted(file.name(), file.advertise(), String.join(", ", file.roleWords()));
    }

    private void run() throws IOException {
        requireJoined();
        requirePorts();
        log.info("this node has {}", JavaHeap.ofThisProcess().describe());
        if (file.roles().contains(NodeRole.CONTROL)) {
            FirstKeys.ensure(directory, say);
            // Written before the start, because 'spg99 token create' needs it and the start may wait for other nodes.
            directory.writeDevFile(access());
        }

        RejoinBackoff backoff = new RejoinBackoff(file.roles());
        while (true) {
            Node node = start();
            long since = System.nanoTime();
            status.serves(Optional.of(node));
            if (file.roles().contains(NodeRole.COMPUTE) || file.roles().contains(NodeRole.PAGESERVER)) {
                say.accept(ObjectStorage.describeEncryption(SettingsFile.withDefaults(file.settings())));
            }
            say.accept("This node is ready: %s. %s"
                    .formatted(
                            file.roles().stream().map(NodeRole::word).sorted().collect(Collectors.joining(", ")),
                            file.roles().contains(NodeRole.CONTROL) ? "API and Console: " + apiUrl() : ""));
            Cancellable stopHook =
                    node.shutdown().onJvmShutdown(() -> node.shutdown().stop(Deadline.in(STOP_LIMIT)));
            node.shutdown()
                    .serveUntil(
                            node.excluded(),
                            notice -> {
                                status.serves(Optional.empty());
                                waits(notice);
                            },
                            () -> {
                                // The hook would hand the databases over, but all other nodes stop too.
                                stopHook.cancel();
                                node.shutdown().stop(Deadline.in(STOP_LIMIT));
                            });
            status.serves(Optional.empty());
            awaitEnd(node.ended());
            if (node.shutdown().isToldToStop()) {
                return;
            }
            Duration wait = backoff.after(Duration.ofNanos(System.nanoTime() - since));
            waits("The cluster has removed this node, for example after a network outage. Starting again %s"
                    .formatted(wait.isZero() ? "…" : "in " + wait.toSeconds() + " s …"));
            node.shutdown().stopAllButGateway(Deadline.in(STOP_LIMIT));
            rest(wait);
        }
    }

    private static void rest(Duration wait) {
        try {
            TimeUnit.MILLISECONDS.sleep(wait.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the addresses and the key with which commands on this machine reach the platform. */
    private Map<String, Object> access() throws IOException {
        String ca = identities().caCertificate().toString();
        Map<String, Object> access = new LinkedHashMap<>();
        access.put("api_url", apiUrl());
        access.put("api_key", directory.apiKey());
        access.put("api_ca", ca);
        access.put("console_url", apiUrl() + "/");
        // If this node names no Gateway, any Gateway may be used. Those come and go, so the DSNs name one.
        file.gatewayHost().ifPresent(host -> {
            access.put("gateway_host", host);
            access.put("gateway_port", NodeSettings.Doors.port(file.gateway()).orElse(file.gatewayPort()));
        });
        access.put("gateway_ca", ca);
        return access;
    }

    private String apiUrl() {
        return "https://%s:%d".formatted(file.advertise(), file.controlPort());
    }

    /**
     * Waits for the node's end. A part that hangs would keep the node's ports, which only the end of the process
     * releases.
     */
    private void awaitEnd(CompletionStage<?> ended) {
        Blocking.awaitEnd(ended, END_LIMIT).ifPresent(e -> endProcess(e));
    }

    private void endProcess(Throwable why) {
        log.error("the node did not shut down completely: exiting with code {}", START_AGAIN, why);
        Runtime.getRuntime().halt(START_AGAIN);
    }

    /** Retries, because a start can fail while other nodes join or leave. */
    private Node start() throws IOException {
        while (true) {
            try {
                return Node.start(
                        settings(),
                        identities(),
                        Optional.of(new NodePostgres(
                                CompletableFuture.supplyAsync(this::binaries), user, Optional.empty())),
                        gateway,
                        this::waits);
            } catch (CompletionException e) {
                Throwable cause = Optional.ofNullable(e.getCause()).orElse(e);
                if (cause instanceof UserError || cause instanceof IOException || cause instanceof LinkageError) {
                    throw new IOException(cause.getMessage(), cause);
                }
                log.warn("restarting the node: {}", cause.toString());
                try {
                    requirePorts();
                } catch (UserError stillBound) {
                    endProcess(cause);
                }
            }
        }
    }

    private void waits(String why) {
        status.waits(why);
        say.accept(why);
    }

    /** The first control node creates the platform's CA and keys. All other nodes got theirs when they joined. */
    private void requireJoined() throws IOException {
        boolean hasJoined = PlatformPki.isIn(directory.pki());
        if (!hasJoined && !file.isFirst()) {
            throw new UserError("this node has not joined a platform: " + HOW_TO_JOIN);
        }
        if (!hasJoined) {
            FirstSeed.requireNoPlatform(file);
            if (!file.otherSeeds().isEmpty() && FirstKeys.isUsed(directory)) {
                throw new UserError(
                        "%s is missing, and the other nodes would not trust a new CA: start another control node, then %s"
                                .formatted(directory.pki().resolve(PlatformPki.CA), HOW_TO_JOIN));
            }
        }
        if (hasJoined && file.roles().contains(NodeRole.CONTROL) && !PlatformPki.isWholeIn(directory.pki())) {
            throw new UserError("this node has joined without the role control, or has lost %s: %s"
                    .formatted(directory.pki().resolve(PlatformPki.CA_KEY), HOW_TO_JOIN));
        }
    }

    private void requirePorts() {
        Map<String, Integer> ports = new LinkedHashMap<>();
        ports.put("spg99.cluster.port", file.clusterPort());
        if (file.roles().contains(NodeRole.SAFEKEEPER)) {
            ports.put("spg99.safekeeper.port", file.walPort());
        }
        if (file.roles().contains(NodeRole.GATEWAY) && !gateway.isOpen()) {
            ports.put("spg99.gateway.port", file.gatewayPort());
        }
        if (file.roles().contains(NodeRole.CONTROL)) {
            ports.put("spg99.control.port", file.controlPort());
        }
        ports.forEach((setting, port) -> Ports.requireFree(file.bind(), port, setting + " ="));
    }

    private PostgresBinaries binaries() {
        try {
            return PostgresBinaries.unpack(postgres().resolve("binaries"));
        } catch (NativeLibrary.MissingException e) {
            throw new UserError(e.reason());
        } catch (IOException e) {
            throw new UserError("cannot unpack PostgreSQL: " + e);
        }
    }

    private Path postgres() throws IOException {
        return directory.placeForPostgres(user::canReach);
    }

    private Identities identities() throws IOException {
        return file.roles().contains(NodeRole.CONTROL)
                ? PlatformPki.open(directory.pki(), ClusterClock.CLOCK)
                : new IssuedIdentities(directory.pki()).repaired(RoleCertificates.names(file.roles()));
    }

    private NodeSettings settings() throws IOException {
        MemberSettings member = new MemberSettings(
                file.roles(),
                file.advertise(),
                file.bind(),
                file.clusterPort(),
                file.seeds(),
                Optional.of(identities().internal(TlsIdentity.MEMBER)),
                file.settings(),
                RecoveryNumber.read(directory.pki()));
        return new NodeSettings(
                file.name(),
                member,
                directory.root(),
                postgres(),
                file.safekeeper().map(SafekeeperId::value).stream().toList(),
                new NodeSettings.Doors(file.controlPort(), file.gatewayPort(), file.gateway(), file.walPort()),
                file.idleTimeout(),
                secrets());
    }

    private NodeSettings.Secrets secrets() throws IOException {
        if (file.roles().contains(NodeRole.CONTROL)) {
            StoredMasterKey masterKey = FirstKeys.ensure(directory, say);
            return new NodeSettings.Secrets(masterKey.key(), directory.apiKey(), masterKey.platform());
        }
        return new NodeSettings.Secrets(new byte[0], "", platformId());
    }

    /** A join stores the ID. The node that created the platform has it only in its master key. */
    private TimelineId platformId() throws IOException {
        Path stored = NodeDirectory.secretFile(directory.root(), KeyPaths.SYSTEM_TIMELINE);
        if (Files.exists(stored)) {
            return new TimelineId(HexFormat.of().formatHex(directory.secret(KeyPaths.SYSTEM_TIMELINE, 16)));
        }
        if (Files.exists(NodeDirectory.secretFile(directory.root(), NodeDirectory.MASTER_KEY))) {
            return new MasterKeyFiles(directory.root()).current().platform();
        }
        throw new UserError(
                "%s is missing, so this node does not know its platform: %s".formatted(stored, HOW_TO_JOIN));
    }
}
