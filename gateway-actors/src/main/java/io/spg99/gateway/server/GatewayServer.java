package io.spg99.gateway.server;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.ServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.spg99.base.share.Shares;
import io.spg99.gateway.backend.BackendContext;
import io.spg99.gateway.backend.ServerPools;
import io.spg99.gateway.cancel.CancelKeys;
import io.spg99.gateway.cancel.CancelRouter;
import io.spg99.gateway.client.RecentRequests;
import io.spg99.gateway.frontend.ClientConnections;
import io.spg99.gateway.lease.DatabaseLeases;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.LeaseMetrics;
import io.spg99.gateway.lease.LeaseSettings;
import io.spg99.gateway.login.ApiMark;
import io.spg99.gateway.login.MockVerifiers;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.gateway.metrics.GatewayMetrics;
import io.spg99.gateway.metrics.Traffic;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.gateway.tls.CurrentTls;
import io.spg99.gateway.tls.TlsContexts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running Gateway: the listener, its event loops, and the actors that hold its leases. */
public final class GatewayServer {

    private static final Logger LOG = LoggerFactory.getLogger(GatewayServer.class);

    /** The kernel queues this many connections while the event loops are busy. */
    private static final int BACKLOG = 1_024;

    private final MultiThreadIoEventLoopGroup loops;
    private final ClusterLinks cluster;
    private final ServerPools pools;
    private final ClientConnections clients;
    private final ServerBootstrap bootstrap;
    private volatile Channel listener;
    private volatile Optional<Channel> socket = Optional.empty();
    private final LeaseSettings leases;
    private final LeaseMetrics leaseMetrics;
    private final CompositeMeterRegistry meters;

    private final AtomicBoolean stopping = new AtomicBoolean();
    private final CompletableFuture<Done> stopped = new CompletableFuture<>();

    private GatewayServer(
            MultiThreadIoEventLoopGroup loops,
            ClusterLinks cluster,
            ServerPools pools,
            ClientConnections clients,
            ServerBootstrap bootstrap,
            Channel listener,
            LeaseSettings leases,
            LeaseMetrics leaseMetrics,
            CompositeMeterRegistry meters) {
        this.loops = loops;
        this.cluster = cluster;
        this.pools = pools;
        this.clients = clients;
        this.bootstrap = bootstrap;
        this.listener = listener;
        this.leases = leases;
        this.leaseMetrics = leaseMetrics;
        this.meters = meters;
    }

    /**
     * Loads the classes that the first client would wait for. It blocks for about 100 ms, so a node calls it while it
     * waits for something else. {@link #start} then saves that time.
     */
    public static void warmUp(GatewaySettings settings) throws IOException {
        WarmUp.run(CurrentTls.load(settings.tls()).get(), settings, new MockVerifiers(new SecureRandom()));
    }

    /**
     * Reads the certificates and listens. Fails with an {@link IOException} that says what to do if a file cannot be used or
     * the port is taken.
     */
    public static CompletionStage<GatewayServer> start(
            ActorSystem<?> system,
            GatewaySettings settings,
            TenantDirectory tenants,
            DatabaseLeases databases,
            MeterRegistry metrics) {
        boolean epoll = Epoll.isAvailable();
        IoHandlerFactory io = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        int threads = settings.ioThreads() > 0
                ? settings.ioThreads()
                : Runtime.getRuntime().availableProcessors();
        MultiThreadIoEventLoopGroup loops = new MultiThreadIoEventLoopGroup(threads, io);
        CompletableFuture<GatewayServer> started = new CompletableFuture<>();
        loops.execute(() -> {
            try {
                CurrentTls tls = CurrentTls.load(settings.tls());
                listen(system, DescriptorLimit.apply(settings), tenants, databases, metrics, loops, tls, started);
            } catch (IOException | RuntimeException e) {
                started.completeExceptionally(e);
            }
        });
        started.whenComplete((server, failure) -> {
            if (failure != null) {
                loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            }
        });
        return started;
    }

    /**
     * Without a configured thread count, PostgreSQL is likely on the same machine and needs as much CPU as the Gateway.
     */
    private static int threadsOfDatabase(GatewaySettings settings, int threads) {
        return settings.ioThreads() > 0 ? threads : Math.max(1, threads / 2);
    }

    private static void listen(
            ActorSystem<?> system,
            GatewaySettings settings,
            TenantDirectory tenants,
            DatabaseLeases databases,
            MeterRegistry counting,
            MultiThreadIoEventLoopGroup loops,
            CurrentTls tls,
            CompletableFuture<GatewayServer> started) {
        String name = "gateway-" + UUID.randomUUID();
        LeaseSettings leaseSettings = new LeaseSettings(
                name, settings.times().acquireRetry(), settings.times().backendReconnect());
        // The registry behind it changes with each join.
        CompositeMeterRegistry metrics = new CompositeMeterRegistry();
        metrics.add(counting);
        LeaseMetrics leaseMetrics = new LeaseMetrics(metrics);
        SecureRandom random = new SecureRandom();
        MockVerifiers mocks = new MockVerifiers(random);
        WarmUp.run(tls.get(), settings, mocks);
        boolean epoll = Epoll.isAvailable();
        ChannelFactory<SocketChannel> sockets = epoll ? EpollSocketChannel::new : NioSocketChannel::new;
        ChannelFactory<ServerSocketChannel> listeners =
                epoll ? EpollServerSocketChannel::new : NioServerSocketChannel::new;
        ClusterLinks cluster = new ClusterLinks();
        BackendContext backend = new BackendContext(
                settings,
                tls,
                new GatewayMetrics(metrics),
                sockets,
                epoll ? Optional.of(EpollDomainSocketChannel::new) : Optional.empty(),
                new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, /* stayClosed= */ true),
                cluster::registry,
                new CancelRouter(new CancelKeys(random), cluster));
        ServerPools pools = new ServerPools(
                backend, () -> (EventLoop) loops.next(), threadsOfDatabase(settings, loops.executorCount()));
        ClientConnections clients = new ClientConnections(pools, cluster, mocks, random, loops.next());
        pools.registerGauges(metrics);
        forgetOldRequests(loops, pools.recentRequests(), settings.pool().rememberRequests());
        cluster.set(ClusterLink.open(pools, system, tenants, databases, leaseSettings, leaseMetrics));
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(loops)
                .channelFactory(listeners)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, BackendContext.WATER_MARK)
                .childHandler(clients.initializer());
        bootstrap.bind(settings.host(), settings.port()).addListener(bound -> {
            if (bound.isSuccess()) {
                Channel listener = ((ChannelFuture) bound).channel();
                GatewayServer server = new GatewayServer(
                        loops, cluster, pools, clients, bootstrap, listener, leaseSettings, leaseMetrics, metrics);
                LOG.info(
                        "Gateway {} listens on {}:{}, TLS by {}, {}",
                        name,
                        settings.host(),
                        server.port(),
                        TlsContexts.provider(),
                        epoll ? "epoll" : "NIO");
                started.complete(server);
            } else {
                cluster.latest().leave();
                started.completeExceptionally(cannotListen(settings.host(), settings.port(), bound.cause()));
            }
        });
    }

    private static void forgetOldRequests(EventLoopGroup loops, RecentRequests requests, Duration age) {
        long interval = Math.max(1000, age.toMillis() / 4);
        loops.scheduleWithFixedDelay(
                () -> requests.forgetSilentSince(System.currentTimeMillis() - age.toMillis()),
                interval,
                interval,
                TimeUnit.MILLISECONDS);
    }

    private static IOException cannotListen(String host, int port, Throwable cause) {
        return new IOException(
                "the Gateway cannot listen on " + host + ":" + port
                        + "; choose another port or stop the program that uses it",
                cause);
    }

    /** Listens on another address from now on. Connected clients stay connected. */
    public CompletionStage<Done> moveTo(String host, int port) {
        CompletableFuture<Done> moved = new CompletableFuture<>();
        bootstrap.bind(host, port).addListener(bound -> {
            if (bound.isSuccess()) {
                Channel former = listener;
                listener = ((ChannelFuture) bound).channel();
                LOG.info("Gateway {} listens on {}:{}", leases.gateway(), host, port());
                former.close().addListener(closed -> moved.complete(Done.getInstance()));
            } else {
                moved.completeExceptionally(cannotListen(host, port, bound.cause()));
            }
        });
        return moved;
    }

    /**
     * Also listens on a Unix socket whose clients need no password. It has the name that libpq expects for the present
     * port, and replaces that of an earlier call. Blocks.
     *
     * @param owner the user of the tenant whose roles can log in there even if they have no password
     */
    public void trustSocketIn(Path directory, String owner) throws IOException {
        socket.ifPresent(former -> former.close().awaitUninterruptibly());
        socket = Optional.of(clients.listenOnTrustedSocket(loops, directory.resolve(".s.PGSQL." + port()), owner));
    }

    /**
     * Called when the cluster has removed this Gateway's node. Clients stay connected and use the existing server
     * connections. A client that needs a new one waits for {@link #joinCluster}. It may be called again.
     *
     * @return completes when the node's ActorSystem is no longer needed
     */
    public CompletionStage<Done> leaveCluster() {
        if (stopping.get()) {
            return CompletableFuture.completedFuture(Done.getInstance());
        }
        cluster.lose();
        return cluster.latest().leave();
    }

    /** From now on, the bytes sent to sessions with this mark are not counted here. */
    public void accept(ApiMark mark) {
        clients.accept(mark);
    }

    /** Continues in another ActorSystem, after {@link #leaveCluster}. */
    public void joinCluster(
            ActorSystem<?> system, TenantDirectory tenants, DatabaseLeases databases, MeterRegistry counting) {
        List.copyOf(meters.getRegistries()).forEach(meters::remove);
        meters.add(counting);
        cluster.set(ClusterLink.open(pools, system, tenants, databases, leases, leaseMetrics));
        pools.clusterJoined();
        LOG.info("Gateway {} has rejoined the cluster: clients={}", leases.gateway(), clients.size());
    }

    /** The port it listens on. */
    public int port() {
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    /** Returns how many sessions have a temporary login. */
    int watchedSessions() {
        return clients.watchedSessions();
    }

    /** Returns the database with the most clients, by its ID, while the Gateway is full or has just refused a client. */
    public Optional<Shares.Holding> largestIfFull() {
        return clients.largestIfFull();
    }

    /** Returns the traffic since the last call. It lags by a second, and is complete once the Gateway has stopped. */
    public List<Traffic> takeTraffic() {
        return pools.takeTraffic();
    }

    /**
     * Stops accepting, tells every session, and completes when all connections are closed. Those that are still open
     * after the timeout are cut. A second call waits for the first.
     */
    public CompletionStage<Done> stop(Duration timeout) {
        if (!stopping.compareAndSet(false, true)) {
            return stopped;
        }
        cluster.latest().close();
        socket.ifPresent(Channel::close);
        listener.close().addListener(closed -> {
            long deadline = System.nanoTime() + timeout.toNanos();
            awaitClosed(deadline);
        });
        return stopped;
    }

    /** Renews all leases at once, because a node with databases is gone. */
    public void renewLeases() {
        cluster.registry().tell(GatewayRegistry.RenewAll.INSTANCE);
    }

    private void awaitClosed(long deadline) {
        boolean late = System.nanoTime() - deadline >= 0;
        if (late) {
            clients.cut();
        } else {
            clients.leaveIfIdle();
        }
        if (late || clients.size() == 0) {
            // The loops run their queued tasks before they end.
            pools.publishTraffic();
            // The actors may have no thread, and the stop must end anyway.
            loops.schedule(this::stopLoops, 1, TimeUnit.SECONDS);
            cluster.latest().stop().thenRun(this::stopLoops);
        } else {
            loops.schedule(() -> awaitClosed(deadline), 20, TimeUnit.MILLISECONDS);
        }
    }

    private void stopLoops() {
        // A loop that is told to end while it runs a task closes none of its channels.
        pools.gateway()
                .backends()
                .close()
                .addListener(closed -> loops.shutdownGracefully(0, 2, TimeUnit.SECONDS)
                        .addListener(done -> stopped.complete(Done.getInstance())));
    }
}
