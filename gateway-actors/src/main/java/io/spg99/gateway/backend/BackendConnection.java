package io.spg99.gateway.backend;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import io.spg99.base.socket.SocketSecret;
import io.spg99.gateway.lease.Lease;
import io.spg99.gateway.lease.WriterLocation;
import io.spg99.gateway.session.BackendReport;
import io.spg99.pgwire.BackendLogin;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.SqlError;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a writer, over its Unix socket or over TLS with the Gateway's certificate. It logs in as the
 * tenant's role and then relays bytes. TLS is negotiated directly (PostgreSQL 17), which saves a round trip. It runs on
 * its pool's event loop.
 *
 * <p>A connection that is opened ahead of its lease does not report its login or accept bytes before {@link #admit},
 * because data that a writer shows before it is ready may not be durable (rule W8).
 */
final class BackendConnection extends ChannelInboundHandlerAdapter {

    /** Receives the connection's events. None follows {@code refused} or {@code failed}. */
    interface Listener {
        /**
         * @param forClient the messages of the login that the client gets, including ReadyForQuery; the listener frees
         *     it
         */
        void loggedIn(ByteBuf forClient);

        /** The backend answered the login with an error. */
        void refused(SqlError error);

        /** The attempt has failed without an error from the backend. */
        void failed(String reason);

        /** Whether a login may take any time once the server has answered. The listener then limits the wait itself. */
        default boolean waitsForLocks() {
            return false;
        }

        /** The listener frees the buffer. */
        void received(ByteBuf bytes);

        void readComplete();

        void writabilityChanged(boolean writable);

        void closed();
    }

    private enum Phase {
        CONNECTING,
        LOGIN,
        /** The login is complete, but the connection is not admitted yet. */
        HELD,
        OPEN,
        CLOSED
    }

    /** The most bytes of a login that are kept until it is admitted. PostgreSQL sends about 500. */
    private static final int MAX_HELD_BYTES = 65_536;

    /** Such a backend is about to end, or its settings have changed. In both cases a new connection is better. */
    private static final String UNASKED = "the backend sent an unexpected message";

    private final BackendContext gateway;
    private final Lease lease;
    private final Map<String, String> parameters;
    private final Listener listener;
    private final boolean ahead;
    private final BackendLogin login = new BackendLogin(BackendReport.PARAMETER);

    private Phase phase = Phase.CONNECTING;
    /** True once the lease exists, so that the login may be reported. Initially true unless {@code ahead}. */
    private boolean admitted;

    private boolean answered;

    private @Nullable Channel channel;
    private @Nullable Future<?> timeout;
    /** The incomplete bytes of the login, and the messages that were collected for the client. */
    private @Nullable ByteBuf incoming;

    private @Nullable ByteBuf forClient;
    private BackendLogin.LoggedIn key = new BackendLogin.LoggedIn(0, 0);

    private BackendConnection(
            BackendContext gateway, Lease lease, Map<String, String> parameters, Listener listener, boolean ahead) {
        this.ahead = ahead;
        admitted = !ahead;
        this.gateway = gateway;
        this.lease = lease;
        this.parameters = parameters;
        this.listener = listener;
    }

    /** Begins to connect. */
    static BackendConnection connect(
            BackendContext gateway, Lease lease, Map<String, String> parameters, EventLoop loop, Listener listener) {
        return connect(new BackendConnection(gateway, lease, parameters, listener, false), loop);
    }

    /** Connects and logs in ahead of an expected lease, and then waits for it. */
    static BackendConnection connectAhead(
            BackendContext gateway, Lease expected, Map<String, String> parameters, EventLoop loop, Listener listener) {
        return connect(new BackendConnection(gateway, expected, parameters, listener, true), loop);
    }

    private static BackendConnection connect(BackendConnection connection, EventLoop loop) {
        BackendContext gateway = connection.gateway;
        gateway.metrics().backendConnects.increment();
        open(gateway, connection.lease, loop, connection, connection::opened);
        connection.timeout = loop.schedule(
                connection::onLoginTimeout,
                gateway.settings().times().backendLogin().toMillis(),
                TimeUnit.MILLISECONDS);
        return connection;
    }

    /** A backend that waits for a lock does not notice a close, so each new attempt would leave one more behind. */
    private void onLoginTimeout() {
        if (!answered || !listener.waitsForLocks()) {
            fail("login timeout");
        }
    }

    private void opened(ChannelFuture connecting) {
        if (phase == Phase.CLOSED) {
            connecting.channel().close();
            return;
        }
        channel = connecting.channel();
        connecting.addListener(done -> {
            if (!done.isSuccess()) {
                fail(reason(done.cause()));
            }
        });
    }

    private static String reason(Throwable cause) {
        return Objects.requireNonNullElse(cause.getMessage(), cause.getClass().getSimpleName());
    }

    /**
     * Connects, to the writer's Unix socket if it is on this machine, or else with TLS. The handler may speak when it sees
     * {@link #isReady}.
     *
     * <p>The socket is opened in a task of its own. Netty finds the channel of an event by its file descriptor, so a
     * socket that is opened between two events could get those of a socket that was just closed, and would then fail.
     *
     * @param whenOpened runs on the loop when the connect has begun
     */
    static void open(
            BackendContext gateway,
            Lease lease,
            EventLoop loop,
            ChannelInboundHandlerAdapter handler,
            Consumer<ChannelFuture> whenOpened) {
        loop.execute(() -> {
            ChannelFuture connecting = channelTo(gateway, lease, loop, handler);
            gateway.backends().add(connecting.channel());
            whenOpened.accept(connecting);
        });
    }

    private static ChannelFuture channelTo(
            BackendContext gateway, Lease lease, EventLoop loop, ChannelInboundHandlerAdapter handler) {
        WriterLocation writer = lease.writer();
        long limitMillis = gateway.settings().times().backendConnect().toMillis();
        Bootstrap bootstrap = new Bootstrap()
                .group(loop)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, Math.toIntExact(limitMillis))
                .option(ChannelOption.ALLOCATOR, PooledByteBufAllocator.DEFAULT)
                .option(ChannelOption.WRITE_BUFFER_WATER_MARK, BackendContext.WATER_MARK);
        Optional<String> socket = writer.socket().filter(path -> Files.isWritable(Path.of(path)));
        if (gateway.unixSockets().isPresent() && socket.isPresent()) {
            return bootstrap
                    .channelFactory(gateway.unixSockets().get())
                    // Unlike with TCP, the first write to a backend that has ended fails. A close would then lose its
                    // last message, which says why it has ended. The end of the input closes the channel.
                    .option(ChannelOption.AUTO_CLOSE, false)
                    .handler(handler)
                    .connect(new DomainSocketAddress(socket.get()));
        }
        return bootstrap
                .channelFactory(gateway.sockets())
                .option(ChannelOption.TCP_NODELAY, true)
                .handler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        String name = gateway.settings().tls().backendName();
                        SslHandler tls = gateway.tls().get().backend.newHandler(channel.alloc(), name, writer.port());
                        channel.pipeline().addLast(tls, handler);
                        LinkWatch.start(channel, LinkWatch.SILENCE);
                    }
                })
                .connect(writer.host(), writer.port());
    }

    /** Whether a channel that has just become active can be used. With TLS it must wait for the handshake's event. */
    static boolean isReady(ChannelHandlerContext ctx) {
        return ctx.pipeline().get(SslHandler.class) == null;
    }

    Lease lease() {
        return lease;
    }

    /** Returns true if it was opened before the lease. Its failure then says nothing about the ready writer. */
    boolean ahead() {
        return ahead;
    }

    /** Returns true once the lease exists. */
    boolean admitted() {
        return admitted;
    }

    /**
     * Returns true once a backend has completed TLS or has asked for the socket's secret, so the network works.
     * AuthenticationOk cannot tell that, because PostgreSQL holds it back until the login has its locks.
     */
    boolean answered() {
        return answered;
    }

    /** The backend's own key, for cancel requests. */
    BackendLogin.LoggedIn key() {
        return key;
    }

    /** Returns the session report from the backend's login; empty if there was none. */
    String firstReport() {
        return login.hiddenValue();
    }

    /** Continues as a normal connection, because the expected lease has arrived. */
    void admit() {
        admitted = true;
        if (phase == Phase.HELD && incoming != null && forClient != null) {
            open(incoming, forClient);
        }
    }

    void write(ByteBuf bytes) {
        Channel open = channel;
        if (open == null || phase == Phase.CLOSED) {
            bytes.release();
        } else {
            open.write(bytes);
        }
    }

    void flush() {
        if (channel != null) {
            channel.flush();
        }
    }

    /** Returns false while the backend reads more slowly than the Gateway writes. */
    boolean isWritable() {
        return channel == null || channel.isWritable();
    }

    void setReading(boolean reading) {
        if (channel != null) {
            channel.config().setAutoRead(reading);
        }
    }

    /** Sends Terminate and closes. The caller must not be in the middle of a client's message. */
    void terminate() {
        if (channel != null && (phase == Phase.OPEN || phase == Phase.HELD)) {
            ByteBuf out = channel.alloc().buffer(8);
            ClientMessages.terminate(out);
            channel.writeAndFlush(out);
        }
        close();
    }

    /** Closes the connection. The listener gets no further event. */
    void close() {
        boolean open = phase == Phase.OPEN || phase == Phase.HELD;
        if (phase == Phase.CLOSED) {
            return;
        }
        phase = Phase.CLOSED;
        if (open) {
            gateway.metrics().backends.decrementAndGet();
        }
        releaseLogin();
        if (channel != null) {
            channel.close();
        }
    }

    private void fail(String reason) {
        if (phase == Phase.CONNECTING || phase == Phase.LOGIN || phase == Phase.HELD) {
            close();
            listener.failed(reason);
        }
    }

    private void stopTimeout() {
        if (timeout != null) {
            timeout.cancel(false);
        }
    }

    private void releaseLogin() {
        stopTimeout();
        if (incoming != null) {
            incoming.release();
            incoming = null;
        }
        if (forClient != null) {
            forClient.release();
            forClient = null;
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) throws Exception {
        if (isReady(ctx)) {
            logIn(ctx);
        }
        super.channelActive(ctx);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        if (event instanceof SslHandshakeCompletionEvent handshake && phase == Phase.CONNECTING) {
            if (handshake.isSuccess()) {
                gateway.metrics().backendTlsOk.increment();
                answered = true;
                logIn(ctx);
            } else {
                gateway.metrics().backendTlsErrors.increment();
                fail("TLS handshake: " + reason(handshake.cause()));
            }
        }
        super.userEventTriggered(ctx, event);
    }

    private void logIn(ChannelHandlerContext ctx) {
        if (phase == Phase.CONNECTING) {
            phase = Phase.LOGIN;
            ByteBuf out = ctx.alloc().buffer(256);
            Map<String, String> all = new HashMap<>(parameters);
            all.put(BackendReport.WANTED, "on");
            ClientMessages.startup(out, all);
            ctx.writeAndFlush(out);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        switch (phase) {
            case OPEN -> listener.received(bytes);
            case LOGIN -> onLoginBytes(ctx, bytes);
            case HELD -> {
                bytes.release();
                fail(UNASKED);
            }
            case CONNECTING, CLOSED -> bytes.release();
        }
    }

    private void onLoginBytes(ChannelHandlerContext ctx, ByteBuf bytes) {
        answered = true;
        ByteBuf in = incoming == null ? ctx.alloc().buffer(bytes.readableBytes()) : incoming;
        incoming = in;
        in.writeBytes(bytes);
        bytes.release();
        ByteBuf collected = forClient == null ? ctx.alloc().buffer() : forClient;
        forClient = collected;
        BackendLogin.Step step = login.feed(in, collected);
        if (!admitted && collected.readableBytes() > MAX_HELD_BYTES) {
            fail("the backend's login response exceeds " + MAX_HELD_BYTES + " bytes");
            return;
        }
        switch (step) {
            case BackendLogin.Waiting waiting -> in.discardSomeReadBytes();
            case BackendLogin.WantsPassword request -> sendSecret(ctx);
            case BackendLogin.LoggedIn loggedIn -> onLoggedIn(loggedIn, in, collected);
            case BackendLogin.Refused refused -> {
                close();
                listener.refused(refused.error());
            }
            case BackendLogin.Unexpected unexpected -> fail(unexpected.what());
        }
    }

    /** Over TLS the certificate is the Gateway's proof, so a request for a password is a fault there. */
    private void sendSecret(ChannelHandlerContext ctx) {
        Optional<String> socket = lease.writer().socket();
        if (socket.isEmpty() || ctx.pipeline().get(SslHandler.class) != null) {
            fail("the backend asks for a password over TLS");
            return;
        }
        ByteBuf out = ctx.alloc().buffer();
        ClientMessages.password(out, SocketSecret.of(Path.of(socket.get())));
        ctx.writeAndFlush(out);
    }

    private void onLoggedIn(BackendLogin.LoggedIn loggedIn, ByteBuf rest, ByteBuf collected) {
        key = loggedIn;
        phase = Phase.HELD;
        gateway.metrics().backends.incrementAndGet();
        stopTimeout();
        if (admitted) {
            open(rest, collected);
        } else if (rest.isReadable()) {
            fail(UNASKED);
        }
    }

    private void open(ByteBuf rest, ByteBuf collected) {
        phase = Phase.OPEN;
        incoming = null;
        forClient = null;
        listener.loggedIn(collected);
        if (rest.isReadable()) {
            listener.received(rest);
        } else {
            rest.release();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (phase == Phase.OPEN) {
            listener.readComplete();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (phase == Phase.OPEN) {
            listener.writabilityChanged(ctx.channel().isWritable());
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (phase == Phase.OPEN) {
            close();
            listener.closed();
        } else {
            fail("closed by the backend");
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        fail(reason(cause));
        ctx.close();
    }
}
