package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandler;
import io.netty.channel.EventLoop;
import io.netty.handler.ssl.SniHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.spg99.base.share.Shares;
import io.spg99.gateway.client.RecentRequests;
import io.spg99.gateway.login.TemporaryLogin;
import io.spg99.gateway.tls.TlsContexts;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's connection from accept to close: its place under the limits, its login timeout, its end. All methods but
 * {@link #shutdown} run on the channel's event loop.
 */
final class ClientConnection {

    /** A logged-in session, as the Gateway's stop sees it. The calls are made on the channel's event loop. */
    interface Session {
        /** Ends the session if it is between two transactions. It is called repeatedly before the Gateway stops. */
        void leaveIfIdle();

        /** Ends the session, whatever is in flight. */
        void shutdown();
    }

    /** The name of the handler that checks the password, in the channel's pipeline. */
    static final String LOGIN_HANDLER = "login";

    /** The name of the admin console's handler there. */
    static final String CONSOLE_HANDLER = "console";

    private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

    /** The time that a client gets to read its last error, before the connection is closed anyway. */
    private static final Duration LAST_WORDS = Duration.ofSeconds(3);

    /** A ClientHello with post-quantum key shares has about 2,000 bytes. */
    private static final int MAX_CLIENT_HELLO = 16 * 1024;

    private static final RefusalLog REFUSALS = new RefusalLog(System::nanoTime);

    private static final String WRONG_PASSWORD = "28P01";

    private static final SqlError TOO_LATE = new SqlError(
            "57014",
            "canceling authentication due to timeout",
            "The login did not finish in time. Check whether the client or the network is overloaded, and retry.");

    /** libpq tries the next host of its connection string only after this code, and only before AuthenticationOk. */
    private static final SqlError STOPPING = new SqlError(
            "57P03", "the Gateway is shutting down", "Connect to another Gateway, or try again in a few seconds.");

    final FrontendContext gateway;
    final Channel channel;
    /** The certificate that this client has seen, because channel binding depends on it. */
    TlsContexts.Shown tls;
    /** Identifies the session in the log. */
    final String id;

    final Instant began = Instant.now();

    /** The client is the platform's HTTP API, which counts what it sends on. Set before the login. */
    boolean fromApi;

    /** The client's address: the peer's, unless a load balancer or the HTTP API has named another before the login. */
    SocketAddress remote;

    /**
     * The suffix of the session's log lines. It names the database and a temporary login, once the client has logged
     * in.
     */
    String inDatabase = "";

    /** It is present once the client has proved the password of a temporary login. */
    Optional<TemporaryLogin> temporary = Optional.empty();

    /** When the client has logged in or last sent something, to within {@link RecentRequests#RESOLUTION_MILLIS}. */
    long lastRequestMillis;

    private final Future<?> loginTimeout;
    private Optional<Shares.Place> place;
    private boolean closing;
    private @Nullable Session session;

    /** AuthenticationOk and what follows it, until the session has something else to send. */
    private @Nullable Consumer<ByteBuf> acceptance;

    private boolean gatewayStops;

    /** @param place among the connections before login; one over the limit has none */
    ClientConnection(FrontendContext gateway, Channel channel, Optional<Shares.Place> place) {
        this.gateway = gateway;
        this.channel = channel;
        remote = TrustedSocket.owner(channel).isPresent()
                ? new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)
                : channel.remoteAddress();
        tls = gateway.tls().generated;
        id = Long.toHexString(gateway.ids().incrementAndGet());
        this.place = place;
        loginTimeout = after(gateway.settings().times().login(), this::onLoginTimeout);
        gateway.connections().add(this);
        channel.closeFuture().addListener(closed -> onClosed());
    }

    Future<?> after(Duration delay, Runnable task) {
        return channel.eventLoop().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void onLoginTimeout() {
        SslHandler encryption = channel.pipeline().get(SslHandler.class);
        if (encryption == null
                ? channel.pipeline().get(SniHandler.class) == null
                : encryption.handshakeFuture().isSuccess()) {
            fatal(TOO_LATE);
        } else {
            // The client expects TLS, and would read a plain message as a broken one.
            logRefusal(TOO_LATE);
            channel.close();
        }
    }

    /** Returns the TLS handler for this client. Its handshake may take as long as the whole login. */
    ChannelHandler newEncryption() {
        TlsContexts contexts = gateway.tls();
        if (contexts.operators.isEmpty()) {
            tls = contexts.generated;
            return encryption(tls.context);
        }
        return new SniHandler(
                name -> {
                    tls = contexts.shownTo(name);
                    return tls.context;
                },
                MAX_CLIENT_HELLO,
                0) {
            @Override
            protected SslHandler newSslHandler(SslContext context, ByteBufAllocator allocator) {
                return encryption(context);
            }
        };
    }

    private SslHandler encryption(SslContext context) {
        SslHandler encryption = context.newHandler(channel.alloc());
        encryption.setHandshakeTimeoutMillis(0);
        return encryption;
    }

    boolean hasPlace() {
        return place.isPresent();
    }

    /** Counts the login for the holder that the client has named. If that one has no room, the connection loses its place. */
    void countFor(Shares.Holder holder) {
        if (place.isPresent() && !place.get().moveTo(holder)) {
            leave();
        }
    }

    /** Called after a correct password. Returns the client's error if there is no room for it. */
    Optional<SqlError> logIn(Shares.Holder holder) {
        loginTimeout.cancel(false);
        leave();
        place = gateway.places().logIn(holder);
        return hasPlace() ? Optional.empty() : Optional.of(gateway.places().whyRefused(holder));
    }

    void attach(Session newSession) {
        session = newSession;
    }

    /** Stops reading and moves the channel to this event loop. One of the two tasks then runs there. */
    void moveTo(EventLoop loop, Runnable whenMoved, Runnable whenFailed) {
        channel.config().setAutoRead(false);
        if (loop.inEventLoop()) {
            whenMoved.run();
            return;
        }
        channel.deregister()
                .addListener(deregistered -> loop.register(channel).addListener(registered -> {
                    if (registered.isSuccess()) {
                        loop.execute(whenMoved);
                    } else {
                        channel.close();
                        loop.execute(whenFailed);
                    }
                }));
    }

    /** Returns true once the connection is being closed. Further input of the client is ignored. */
    boolean closing() {
        return closing || !channel.isActive();
    }

    /** Logs the error, sends it to the client and closes. Only the first call has an effect. */
    void fatal(SqlError error) {
        if (closing) {
            return;
        }
        logRefusal(error);
        closing = true;
        send(out -> ServerMessages.fatal(out, error));
        closeAfterFlush();
    }

    private void logRefusal(SqlError error) {
        boolean loggedIn = loginTimeout.isCancelled();
        OptionalInt before = loggedIn || error.sqlState().equals(WRONG_PASSWORD)
                ? OptionalInt.of(0)
                : REFUSALS.tell(remote, error.message());
        if (before.isPresent()) {
            LOG.info(
                    "session {}: {} {}, remote={}{}{}",
                    id,
                    error.sqlState(),
                    error.message(),
                    remote,
                    inDatabase,
                    before.getAsInt() == 0
                            ? ""
                            : ", repeated " + before.getAsInt() + " times since it was last logged");
        }
    }

    /** Closes when all that was written has gone out, or after a while if the client does not read. */
    void closeAfterFlush() {
        closing = true;
        channel.config().setAutoRead(true);
        channel.writeAndFlush(channel.alloc().buffer(0)).addListener(ChannelFutureListener.CLOSE);
        after(LAST_WORDS, channel::close);
    }

    void send(Consumer<ByteBuf> message) {
        ByteBuf out = channel.alloc().buffer(256);
        if (acceptance != null) {
            acceptance.accept(out);
            acceptance = null;
        }
        message.accept(out);
        channel.writeAndFlush(out);
    }

    /** Puts these messages before the next one. Until then, {@link #STOPPING} can send the client to another host. */
    void acceptLater(Consumer<ByteBuf> messages) {
        acceptance = messages;
    }

    void acceptNow() {
        if (acceptance != null) {
            send(out -> {});
        }
    }

    /** Ends a login that is not complete, because the Gateway stops. */
    void refuseForStop() {
        acceptance = null;
        fatal(STOPPING);
    }

    boolean gatewayStops() {
        return gatewayStops;
    }

    /** The Gateway is about to stop, and waits for transactions to end. Any thread may call this, repeatedly. */
    void leaveIfIdle() {
        end(Session::leaveIfIdle, this::leaveWithoutSession);
    }

    /** libpq tries no other host after a closed connection, so a client may send its startup packet and get an error. */
    private void leaveWithoutSession() {
        gatewayStops = true;
        if (channel.pipeline().get(LOGIN_HANDLER) != null) {
            refuseForStop();
        } else if (channel.pipeline().get(CONSOLE_HANDLER) != null) {
            channel.close();
        }
    }

    /** Ends the connection because the Gateway stops. Any thread may call this. */
    void shutdown() {
        end(Session::shutdown, channel::close);
    }

    private void end(Consumer<Session> way, Runnable withoutSession) {
        channel.eventLoop().execute(() -> {
            Session running = session;
            if (running != null) {
                way.accept(running);
            } else {
                withoutSession.run();
            }
        });
    }

    private void onClosed() {
        loginTimeout.cancel(false);
        leave();
        gateway.connections().remove(this);
    }

    private void leave() {
        place.ifPresent(Shares.Place::close);
        place = Optional.empty();
    }
}
