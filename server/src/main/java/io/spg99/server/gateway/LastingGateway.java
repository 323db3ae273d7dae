package io.spg99.server.gateway;

import io.micrometer.core.instrument.MeterRegistry;
import io.spg99.gateway.lease.DatabaseLeases;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.server.GatewayServer;
import io.spg99.gateway.settings.GatewaySettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Holds the Gateway of a process across restarts of the node's ActorSystem. When the cluster has removed the node and
 * it joins again with a new ActorSystem, the Gateway and its clients continue in that one.
 */
public final class LastingGateway {

    private static final String HIDDEN_HOST = "127.0.0.1";

    private volatile Optional<GatewayServer> server = Optional.empty();

    private volatile boolean hidden;

    /**
     * Makes the Gateway start on a free port of the loopback address, where no client expects it, until {@link
     * #publish}.
     */
    public void hide() {
        hidden = true;
    }

    /** The port of the started Gateway. */
    public int port() {
        return server.orElseThrow().port();
    }

    /** Returns {@code host:port} while the Gateway listens and is hidden. */
    public Optional<String> hiddenAddress() {
        return server.filter(running -> hidden).map(running -> HIDDEN_HOST + ":" + running.port());
    }

    /** Moves a hidden Gateway to the address of its clients. Blocks. */
    public void publish(String host, int port) {
        if (hidden) {
            server.orElseThrow().moveTo(host, port).toCompletableFuture().join();
            hidden = false;
        }
    }

    /** See {@link GatewayServer#trustSocketIn}. */
    public void trustSocketIn(Path directory, String owner) throws IOException {
        server.orElseThrow().trustSocketIn(directory, owner);
    }

    /** Starts the Gateway, or connects the running one to this ActorSystem until that ends. Blocks. */
    GatewayServer join(
            ActorSystem<?> system,
            GatewaySettings settings,
            TenantDirectory tenants,
            DatabaseLeases databases,
            MeterRegistry meters) {
        server.ifPresent(there -> there.joinCluster(system, tenants, databases, meters));
        GatewaySettings first = hidden ? settings.withAddress(HIDDEN_HOST, 0) : settings;
        GatewayServer joined = server.orElseGet(() -> GatewayServer.start(system, first, tenants, databases, meters)
                .toCompletableFuture()
                .join());
        server = Optional.of(joined);
        CoordinatedShutdown.get(system)
                .addTask(
                        CoordinatedShutdown.PhaseBeforeServiceUnbind(), "gateway-leaves-cluster", joined::leaveCluster);
        return joined;
    }

    /**
     * Makes logins wait for the next node. The shutdown task of {@link #join} has not done that if the cluster removed
     * the node before the task was added.
     */
    void onNodeStopped() {
        server.ifPresent(GatewayServer::leaveCluster);
    }

    /** Returns true if the Gateway listens, whether or not its node is in a cluster. */
    public boolean isOpen() {
        return server.isPresent();
    }

    /** Asks the clients to disconnect, and closes the connections that remain after {@code limit}. */
    CompletionStage<Done> stop(Duration limit) {
        return server.map(running -> running.stop(limit))
                .orElseGet(() -> CompletableFuture.completedFuture(Done.getInstance()));
    }
}
