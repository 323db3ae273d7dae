package io.spg99.safekeeper.serve;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.spg99.pgwire.Decoded;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import io.spg99.pgwire.StartupDecoder;
import io.spg99.pgwire.StartupPacket;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Handles the first packet of a connection, which is not encrypted. The client must ask for TLS. */
final class TlsNegotiation extends ByteToMessageDecoder {

    /** The length of an SSLRequest and of a GSSENCRequest; no other packet is accepted before TLS. */
    private static final int LENGTH = 8;

    private static final StartupDecoder REQUESTS = new StartupDecoder(LENGTH);

    private final ServerTls tls;
    private final Consumer<ChannelPipeline> session;

    /** @param session adds the handlers that follow once TLS is agreed on */
    TlsNegotiation(ServerTls tls, Consumer<ChannelPipeline> session) {
        this.tls = tls;
        this.session = session;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws IOException {
        if (in.readableBytes() < LENGTH) {
            return;
        }
        Decoded<StartupPacket> request = REQUESTS.decode(in);
        if (request.equals(Decoded.message(StartupPacket.GssEncRequest.INSTANCE))) {
            answer(context, ServerMessages.DECLINE);
        } else if (request.equals(Decoded.message(StartupPacket.SslRequest.INSTANCE)) && !in.isReadable()) {
            answer(context, ServerMessages.ACCEPT_TLS);
            context.pipeline().addLast(tls.current().newHandler(context.alloc()));
            session.accept(context.pipeline());
            context.pipeline().remove(this);
        } else {
            // This includes an SSLRequest with plaintext after it, which a third party may have injected.
            in.skipBytes(in.readableBytes());
            ByteBuf refusal = context.alloc().buffer();
            ServerMessages.fatal(refusal, new SqlError("28000", "TLS is required"));
            context.writeAndFlush(refusal).addListener(done -> context.close());
        }
    }

    private static void answer(ChannelHandlerContext context, byte letter) {
        context.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {letter}));
    }
}
