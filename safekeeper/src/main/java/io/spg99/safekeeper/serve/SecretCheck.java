package io.spg99.safekeeper.serve;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * Holds the startup message of a client of the Unix socket back until the client has sent the
 * {@link io.spg99.base.socket.SocketSecret}.
 */
final class SecretCheck extends SimpleChannelInboundHandler<FrontendMessage> {
    private final byte[] secret;
    private FrontendMessage.@Nullable Startup startup;

    SecretCheck(byte[] secret) {
        this.secret = secret.clone();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, FrontendMessage message) {
        if (message instanceof FrontendMessage.Startup first) {
            startup = first;
            ByteBuf out = context.alloc().buffer();
            ServerMessages.authenticationCleartextPassword(out);
            context.writeAndFlush(out);
        } else if (startup != null
                && message instanceof FrontendMessage.Password password
                && MessageDigest.isEqual(secret, password.text().getBytes(StandardCharsets.US_ASCII))) {
            context.fireChannelRead(startup);
            context.pipeline().remove(this);
        } else {
            startup = null;
            ByteBuf out = context.alloc().buffer();
            ServerMessages.fatal(out, new SqlError("28000", "a login at this socket needs the socket's secret"));
            context.writeAndFlush(out).addListener(done -> context.close());
        }
    }
}
