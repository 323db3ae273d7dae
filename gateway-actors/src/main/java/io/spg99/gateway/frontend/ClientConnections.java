package io.spg99.gateway.frontend;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import io.spg99.base.share.Shares;
import io.spg99.gateway.backend.BackendContext;
import io.spg99.gateway.backend.ServerPools;
import io.spg99.gateway.login.ApiMark;
import io.spg99.gateway.login.LoginBackoff;
import io.spg99.gateway.login.MockVerifiers;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.settings.GatewaySettings;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/** All client connections of one Gateway, as its ports and its stop see them. Any thread may call the methods. */
public final class ClientConnections {

    private final FrontendContext gateway;

    /** @param timer runs the periodic check for revoked logins */
    public ClientConnections(
            ServerPools pools, TenantDirectory tenants, MockVerifiers mocks, SecureRandom random, EventExecutor timer) {
        BackendContext backend = pools.gateway();
        GatewaySettings settings = backend.settings();
        gateway = new FrontendContext(
                tenants,
                settings,
                backend.tls(),
                mocks,
                new LoginBackoff(settings.backoff(), System::nanoTime),
                backend.metrics(),
                backend.cancels(),
                random,
                ConcurrentHashMap.newKeySet(),
                new ClientPlaces(settings.limits(), System::nanoTime),
                new AtomicLong(),
                pools,
                new LoginWatch(tenants, timer),
                new AtomicReference<>(Optional.empty()));
    }

    /** Returns the handler that takes over each accepted channel. */
    public ChannelHandler initializer() {
        return new ClientInitializer(gateway);
    }

    /**
     * Listens on a Unix socket whose clients need no password. The call blocks.
     *
     * @param owner the user of the tenant whose roles can log in there
     */
    public Channel listenOnTrustedSocket(EventLoopGroup loops, Path socket, String owner) throws IOException {
        return TrustedSocket.listen(initializer(), loops, socket, owner);
    }

    public void accept(ApiMark mark) {
        gateway.apiMark().set(Optional.of(mark));
    }

    public int size() {
        return gateway.connections().size();
    }

    /** Returns how many sessions have a temporary login. */
    public int watchedSessions() {
        return gateway.loginWatch().size();
    }

    public Optional<Shares.Holding> largestIfFull() {
        return gateway.places().largestIfFull();
    }

    /** Ends the connections that are not in a transaction. */
    public void leaveIfIdle() {
        gateway.connections().forEach(ClientConnection::leaveIfIdle);
    }

    /** Ends all connections, whatever is in flight. */
    public void cut() {
        gateway.connections().forEach(connection -> {
            connection.shutdown();
            connection.channel.close();
        });
    }
}
