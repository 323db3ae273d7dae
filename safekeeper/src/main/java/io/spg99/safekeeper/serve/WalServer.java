package io.spg99.safekeeper.serve;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.socket.SocketSecret;
import io.spg99.base.socket.UnixSocket;
import io.spg99.base.tls.TlsIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The WAL server of one Safekeeper: PostgreSQL's replication protocol over TLS with client certificates, or a Unix socket. */
public final class WalServer implements Closeable {

    /** This allows a few connections for each awake timeline, from peers, new generations and standbys. */
    private static final int MOST_CONNECTIONS = 1024;

    private static final int THREADS = 2;

    private static final long STARTUP_SECONDS = 10;
    private static final WriteBufferWaterMark WRITE_BUFFER = new WriteBufferWaterMark(256 << 10, 1 << 20);
    private static final Logger LOG = LoggerFactory.getLogger(WalServer.class);

    private final EventLoopGroup group;
    private final ChannelGroup connections;
    private final Channel listener;
    private final Optional<Path> socket;

    private WalServer(EventLoopGroup group, ChannelGroup connections, Channel listener, Optional<Path> socket) {
        this.group = group;
        this.connections = connections;
        this.listener = listener;
        this.socket = socket;
    }

    /**
     * Listens on {@code host:port}; port 0 takes a free one.
     *
     * @param socket Unix socket to listen on as well, in a directory that nobody but this user may enter; not used if
     *     its path is too long for one
     * @param timelines finds what is served; called on the server's threads
     * @throws IOException if the address cannot be bound or the certificates cannot be read
     */
    public static WalServer bind(
            String host, int port, Optional<Path> socket, TlsIdentity identity, WalTimelines timelines)
            throws IOException {
        byte[] secret = SocketSecret.generate();
        ServerTls tls = new ServerTls(identity);
        ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(THREADS, NioIoHandler.newFactory());
        ServerBootstrap bootstrap = new ServerBootstrap()
                .group(group)
                .channel(NioServerSocketChannel.class)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_BUFFER)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        StartupDeadline deadline = admit(channel, connections);
                        channel.pipeline()
                                .addLast(new TlsNegotiation(
                                        tls,
                                        pipeline -> pipeline.addLast(
                                                new FrontendDecoder(), deadline.end(), new WalSession(timelines))));
                    }
                });
        ServerBootstrap local = new ServerBootstrap()
                .group(group)
                .channel(NioServerDomainSocketChannel.class)
                .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_BUFFER)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        StartupDeadline deadline = admit(channel, connections);
                        WalSession session = new WalSession(timelines);
                        channel.pipeline()
                                .addLast(new FrontendDecoder(), new SecretCheck(secret), deadline.end(), session);
                    }
                });
        try {
            Channel listener = bootstrap.bind(host, port).syncUninterruptibly().channel();
            Optional<Path> usable = socket.filter(UnixSocket::fits).filter(path -> store(secret, path));
            if (usable.isPresent()) {
                Files.deleteIfExists(usable.get());

                local.bind(UnixDomainSocketAddress.of(usable.get())).syncUninterruptibly();
            }
            return new WalServer(group, connections, listener, usable);
        } catch (RuntimeException e) {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            throw e;
        } catch (Exception e) {
            // Netty throws the bind's IOException undeclared.
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            throw new IOException("cannot listen: host=" + host + " port=" + port + ": " + e.getMessage(), e);
        }
    }

    /** A Safekeeper must also start on a full disk. Its local clients then use TLS. */
    private static boolean store(byte[] secret, Path socket) {
        try {
            Path file = socket.resolveSibling(SocketSecret.FILE);
            Files.deleteIfExists(file);
            Files.write(Files.createFile(file, DurableFiles.PRIVATE_FILE), secret);
            return true;
        } catch (IOException e) {
            LOG.warn("cannot store the secret of the Unix socket, so only TLS is served: {}", e.toString());
            return false;
        }
    }

    /** Closes the channel at once if there are too many, and later if it sends no startup packet. */
    private static StartupDeadline admit(Channel channel, ChannelGroup connections) {
        connections.add(channel);
        StartupDeadline deadline = new StartupDeadline(STARTUP_SECONDS);
        channel.pipeline().addLast(deadline);
        if (connections.size() > MOST_CONNECTIONS) {
            LOG.warn("WAL client {} refused: connections={}", channel.remoteAddress(), MOST_CONNECTIONS);
            channel.close();
        }
        return deadline;
    }

    /** The Unix socket, if there is one. */
    public Optional<Path> socket() {
        return socket;
    }

    public int port() {
        return ((InetSocketAddress) listener.localAddress()).getPort();
    }

    @Override
    public void close() {
        listener.close();
        // A loop that is told to end while it runs a task closes none of its channels.
        connections.close().addListener(closed -> group.shutdownGracefully(0, 2, TimeUnit.SECONDS));
    }
}
