package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.spg99.gateway.login.ApiMark;
import io.spg99.pgwire.Decoded;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import io.spg99.pgwire.StartupDecoder;
import io.spg99.pgwire.StartupPacket;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection's first packets, before and inside TLS.
 *
 * <pre>
 * plain: SSLRequest -> 'S', TLS | GSSENCRequest -> 'N' | CancelRequest | StartupMessage -> 28000
 * TLS:   CancelRequest | StartupMessage -> LoginHandler
 * </pre>
 */
final class StartupHandler extends ByteToMessageDecoder {

    private static final Logger LOG = LoggerFactory.getLogger(StartupHandler.class);

    private static final SqlError NO_TLS =
            new SqlError("28000", "this server accepts encrypted connections only", "Connect with sslmode=require.");

    /** The first four bytes of a Terminate message. No startup packet has this length. */
    private static final int TERMINATE_BEGINS = Protocol.TERMINATE << 24;

    private final ClientConnection connection;
    private final StartupDecoder decoder;
    /** TLS began without an SSLRequest, so the handshake must have named the protocol (ALPN). */
    private final boolean direct;

    private boolean encrypted;
    private boolean gssRequested;
    /** The client has sent a cancel request or a Terminate, so further input is ignored. */
    private boolean finished;

    StartupHandler(ClientConnection connection, boolean direct) {
        this.connection = connection;
        this.direct = direct;
        encrypted = direct;
        decoder = new StartupDecoder(connection.gateway.settings().limits().startupPacket());
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (connection.closing() || finished) {
            in.skipBytes(in.readableBytes());
            return;
        }
        if (!connection.hasPlace()) {
            in.skipBytes(in.readableBytes());
            connection.fatal(ClientPlaces.TOO_MANY_LOGINS);
            return;
        }
        if (in.readableBytes() >= Integer.BYTES && in.getInt(in.readerIndex()) == TERMINATE_BEGINS) {
            // The client has given up. PostgreSQL sends no answer, and node-postgres would fail on one.
            in.skipBytes(in.readableBytes());
            finished = true;
            ctx.close();
            return;
        }
        switch (decoder.decode(in)) {
            case Decoded.NeedMore<StartupPacket> more -> {}
            case Decoded.Malformed<StartupPacket> malformed -> connection.fatal(malformed.error());
            case Decoded.Message<StartupPacket> message -> onPacket(ctx, in, message.value());
        }
    }

    private void onPacket(ChannelHandlerContext ctx, ByteBuf in, StartupPacket packet) {
        switch (packet) {
            case StartupPacket.SslRequest request -> onSslRequest(ctx, in);
            case StartupPacket.GssEncRequest request -> onGssEncRequest(ctx);
            case StartupPacket.CancelRequest cancel -> onCancel(ctx, cancel);
            case StartupPacket.UnsupportedVersion version ->
                connection.fatal(new SqlError(
                        "0A000",
                        "unsupported frontend protocol " + version.major() + "." + version.minor()
                                + ": server supports 3.0 to 3.2"));
            case StartupPacket.Startup startup -> onStartup(ctx, startup);
        }
    }

    private void onSslRequest(ChannelHandlerContext ctx, ByteBuf in) {
        if (encrypted) {
            connection.fatal(SqlError.protocolViolation("SSLRequest inside TLS"));
            return;
        }
        encrypted = true;
        ctx.writeAndFlush(ctx.alloc().buffer(1).writeByte(ServerMessages.ACCEPT_TLS));
        ctx.pipeline().addFirst(connection.newEncryption());
        if (in.isReadable()) {
            // Only a TLS handshake may follow, because a man in the middle could inject bytes that are then taken for
            // encrypted data (CVE-2021-23214). A client that has given up sends Terminate.
            ctx.pipeline().fireChannelRead(in.readBytes(in.readableBytes()));
        }
    }

    private void onGssEncRequest(ChannelHandlerContext ctx) {
        if (encrypted || gssRequested) {
            connection.fatal(SqlError.protocolViolation("unexpected GSSENCRequest"));
            return;
        }
        gssRequested = true;
        ctx.writeAndFlush(ctx.alloc().buffer(1).writeByte(ServerMessages.DECLINE));
    }

    /** The client gets no answer. Its connection is closed when the request has been delivered. */
    private void onCancel(ChannelHandlerContext ctx, StartupPacket.CancelRequest cancel) {
        finished = true;
        connection
                .gateway
                .cancels()
                .cancel(cancel.processId(), cancel.secretKey())
                .whenComplete((found, failure) -> {
                    if (failure != null || !found) {
                        LOG.info(
                                "session {}: cancel request matches no session, remote={}{}",
                                connection.id,
                                connection.remote,
                                failure == null ? "" : ", " + failure);
                    }
                    ctx.close();
                });
    }

    private void onStartup(ChannelHandlerContext ctx, StartupPacket.Startup startup) {
        if (!encrypted
                && !connection.gateway.settings().plaintext()
                && TrustedSocket.owner(ctx.channel()).isEmpty()) {
            connection.fatal(NO_TLS);
            return;
        }
        Optional<ApiMark> mark = connection.gateway.apiMark().get();
        List<String> options = new ArrayList<>();
        for (String option : startup.protocolOptions()) {
            mark.flatMap(known -> known.client(option))
                    .ifPresentOrElse(
                            client -> connection.remote = new InetSocketAddress(client, 0), () -> options.add(option));
        }
        connection.fromApi = mark.filter(known -> known.matches(options)).isPresent();
        if (!connection.fromApi && (!startup.hasKnownVersion() || !options.isEmpty())) {
            connection.send(out -> ServerMessages.negotiateProtocolVersion(out, startup.minor(), options));
        }
        LoginHandler login = new LoginHandler(connection, startup.parameters());
        ctx.pipeline().replace(this, ClientConnection.LOGIN_HANDLER, login);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        if (event instanceof SslHandshakeCompletionEvent handshake) {
            onHandshake(ctx, handshake);
        }
        super.userEventTriggered(ctx, event);
    }

    private void onHandshake(ChannelHandlerContext ctx, SslHandshakeCompletionEvent handshake) {
        if (!handshake.isSuccess()) {
            LOG.debug(
                    "session {}: TLS handshake failed, {}",
                    connection.id,
                    handshake.cause().toString());
            ctx.close();
        } else if (direct
                && !Protocol.ALPN.equals(ctx.pipeline().get(SslHandler.class).applicationProtocol())) {
            connection.fatal(SqlError.protocolViolation(
                    "received direct SSL connection request without ALPN protocol negotiation extension"));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        LOG.debug("session {}: {}", connection.id, cause.toString());
        ctx.close();
    }
}
