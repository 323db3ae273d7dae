package io.spg99.server.gateway;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.share.Shares;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.gateway.lease.DatabaseLeases;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.server.GatewayServer;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.lifecycle.database.DatabaseProblems;
import io.spg99.lifecycle.database.Databases;
import io.spg99.lifecycle.metrics.MeterBook;
import io.spg99.operations.pki.OperatorCertificate;
import io.spg99.server.resource.NodeContext;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.NodeSettings;
import io.spg99.server.settings.SettingsFile;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.apache.pekko.Done;
import org.apache.pekko.cluster.Cluster;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the Gateway of this process, which outlives a node, to this node's ActorSystem. */
public final class GatewayRole {

    private static final Logger LOG = LoggerFactory.getLogger(GatewayRole.class);

    /** How long clients have to disconnect at a stop before their connections are closed. */
    private static final Duration STOP_LIMIT = Duration.ofSeconds(1);

    private static final Duration TRIAL_LIMIT = Duration.ofSeconds(15);

    /** No user has this name, and no database has this ID. */
    private static final String NOBODY = "warm-up";

    private final NodeContext node;
    private final LastingGateway gateway;

    /** Null until {@link #start}, even if the Gateway is already open from an earlier node of this process. */
    private volatile @Nullable GatewayServer server;

    public GatewayRole(NodeContext node, LastingGateway gateway) {
        this.node = node;
        this.gateway = gateway;
    }

    /** Returns the settings for {@link #start}, and warms the Gateway up in the background. */
    public GatewaySettings prepare() throws IOException {
        GatewaySettings settings = readSettings();
        node.resources().blocking().execute(() -> warmUp(settings));
        return settings;
    }

    private GatewaySettings readSettings() throws IOException {
        NodeSettings settings = node.settings();
        TlsIdentity serverIdentity = node.pki().gatewayServer(settings.externalHosts());
        TlsIdentity clientIdentity = node.pki().internal(TlsIdentity.GATEWAY);
        Map<String, Object> overrides = Map.of(
                "host", settings.clientBind(),
                "port", settings.doors().gateway(),
                "tls.server-certificate", serverIdentity.certificate().toString(),
                "tls.server-key", serverIdentity.key().toString(),
                "tls.client-certificate", clientIdentity.certificate().toString(),
                "tls.client-key", clientIdentity.key().toString(),
                "tls.backend-ca", clientIdentity.ca().toString(),
                "tls.backend-name", TlsIdentity.SERVER_NAME);
        GatewaySettings read = GatewaySettings.from(
                ConfigFactory.parseMap(overrides).withFallback(node.config().getConfig("spg99.gateway")),
                OperatorCertificate.of(node.config()).map(certificate -> certificate::refresh));
        boolean isDev = settings.member().tls().isEmpty();
        return isDev && SettingsFile.allowsPlaintext(node.config()) ? read.withPlaintext() : read;
    }

    private static void warmUp(GatewaySettings settings) {
        try {
            GatewayServer.warmUp(settings);
        } catch (IOException e) {
            LOG.debug("the Gateway's start will say it", e);
        }
    }

    /** Returns true if the Gateway is open from an earlier node of this process, so that its clients are waiting. */
    public boolean isListening() {
        return gateway.isOpen();
    }

    /** Returns true if another member of the cluster has a Gateway. */
    public boolean hasPeer() {
        Cluster cluster = Cluster.get(node.system());
        return StreamSupport.stream(cluster.state().getMembers().spliterator(), false)
                .anyMatch(member -> member.hasRole(NodeRole.GATEWAY.word())
                        && !member.address().equals(cluster.selfMember().address()));
    }

    /**
     * Takes the steps of a login once, because the first one of a node takes seconds. The result never fails: a Gateway
     * that is slow at first is better than none.
     */
    public static CompletableFuture<?> tryLogin(TenantDirectory tenants, Databases databases) {
        return CompletableFuture.allOf(
                        tenants.find(NOBODY, NOBODY).toCompletableFuture(),
                        databases.describe(NOBODY).toCompletableFuture())
                .orTimeout(TRIAL_LIMIT.toSeconds(), TimeUnit.SECONDS)
                .exceptionally(failure -> null);
    }

    /** Blocks until the Gateway serves its clients through this node. */
    public void start(GatewaySettings settings, TenantDirectory tenants, DatabaseLeases databases) {
        GatewayServer joined = gateway.join(
                node.system(), settings, tenants, databases, node.resources().meters());
        joined.accept(node.settings().secrets().apiMark());
        server = joined;
        node.resources()
                .databaseProblems()
                .watch(
                        DatabaseProblems.Cause.GATEWAY_FULL,
                        () -> joined.largestIfFull().map(GatewayRole::fillsGateway));
    }

    private static DatabaseProblems.Affected fillsGateway(Shares.Holding largest) {
        return new DatabaseProblems.Affected(
                largest.holder().database(),
                "it has %d clients on a Gateway that is full, so its further logins are refused"
                        .formatted(largest.amount()));
    }

    public void renewLeases() {
        GatewayServer started = server;
        if (started != null) {
            started.renewLeases();
        }
    }

    /** Adds the clients' traffic since the previous call to {@code usage}. */
    void collectTraffic(MeterBook usage) {
        GatewayServer started = server;
        if (started != null) {
            started.takeTraffic().forEach(usage::add);
        }
    }

    /** Tells the Gateway, which keeps running, that the node's actors have stopped. */
    public void onNodeStopped() {
        gateway.onNodeStopped();
    }

    /** Stops the Gateway of the process, whether or not this node started it. */
    public CompletionStage<Done> stop() {
        return gateway.stop(STOP_LIMIT);
    }
}
