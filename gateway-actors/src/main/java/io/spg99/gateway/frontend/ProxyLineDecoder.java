package io.spg99.gateway.frontend;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.haproxy.HAProxyCommand;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyProtocolException;
import io.netty.handler.codec.haproxy.HAProxyProtocolVersion;
import io.netty.handler.codec.haproxy.HAProxyProxiedProtocol;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decodes version 1 of the PROXY header, and then leaves the pipeline. Netty's decoder refuses two lines that a proxy
 * behind another proxy can send: one with port 0, and one whose two addresses are of different IP versions.
 */
final class ProxyLineDecoder extends ByteToMessageDecoder {

    /** The limit of the protocol. */
    private static final int MAX_BYTES = 107;

    private static final Pattern LINE =
            Pattern.compile("PROXY (?:UNKNOWN.*|TCP[46] (?<host>\\S+) \\S+ (?<port>\\d{1,5}) \\d{1,5})\r\n");

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        int end = in.bytesBefore(Math.min(MAX_BYTES, in.readableBytes()), (byte) '\n');
        if (end < 0 && in.readableBytes() < MAX_BYTES) {
            return;
        }
        try {
            out.add(header(in.readCharSequence(end + 1, StandardCharsets.ISO_8859_1)));
            ctx.pipeline().remove(this);
        } catch (HAProxyProtocolException | IllegalArgumentException e) {
            in.skipBytes(in.readableBytes());
            ctx.close();
            throw e;
        }
    }

    /** The Gateway has no use for the destination, so the result repeats the source in its place. */
    private static HAProxyMessage header(CharSequence text) {
        Matcher line = LINE.matcher(text);
        if (!line.matches()) {
            throw new HAProxyProtocolException("the line is malformed");
        }
        String host = line.group("host");
        int port = host == null ? 0 : Integer.parseInt(line.group("port"));
        HAProxyProxiedProtocol protocol = host == null
                ? HAProxyProxiedProtocol.UNKNOWN
                : host.contains(":") ? HAProxyProxiedProtocol.TCP6 : HAProxyProxiedProtocol.TCP4;
        return new HAProxyMessage(HAProxyProtocolVersion.V1, HAProxyCommand.PROXY, protocol, host, host, port, port);
    }
}
