package io.spg99.gateway.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.util.NetUtil;
import io.spg99.gateway.wire.Decoded;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Decodes the header of HAProxy's PROXY protocol, versions 1 and 2. It consumes only a complete header. */
final class ProxyHeader {

    private static final byte[] TEXT = "PROXY ".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] BINARY = "\r\n\r\n\0\r\nQUIT\n".getBytes(StandardCharsets.US_ASCII);
    private static final Pattern LINE =
            Pattern.compile("PROXY (?:UNKNOWN.*|TCP[46] ([0-9A-Fa-f:.]+) [0-9A-Fa-f:.]+ ([0-9]{1,5}) [0-9]{1,5})\r\n");
    private static final int MAX_LINE = 107;
    private static final int MAX_PORT = 65_535;
    private static final int BINARY_HEAD = 16;

    /** Bytes of addresses and extensions. Load balancers send a few hundred at most. */
    private static final int MAX_BODY = 4096;

    private static final int LOCAL = 0x20;
    private static final int PROXY = 0x21;
    private static final int TCP4 = 0x11;
    private static final int TCP6 = 0x21;

    private ProxyHeader() {}

    /** No startup packet and no TLS record begins with either byte. */
    static boolean begins(byte first) {
        return first == TEXT[0] || first == BINARY[0];
    }

    /** The result is empty if the header names no client, as for a health check. The buffer must not be empty. */
    static Decoded<Optional<InetSocketAddress>> decode(ByteBuf in) {
        boolean text = in.getByte(in.readerIndex()) == TEXT[0];
        byte[] signature = text ? TEXT : BINARY;
        for (int i = 0; i < Math.min(signature.length, in.readableBytes()); i++) {
            if (in.getByte(in.readerIndex() + i) != signature[i]) {
                return malformed();
            }
        }
        return text ? text(in) : binary(in);
    }

    private static Decoded<Optional<InetSocketAddress>> text(ByteBuf in) {
        int end = in.bytesBefore(Math.min(MAX_LINE, in.readableBytes()), (byte) '\n');
        if (end < 0) {
            return in.readableBytes() < MAX_LINE ? Decoded.needMore() : malformed();
        }
        Matcher line = LINE.matcher(in.readCharSequence(end + 1, StandardCharsets.ISO_8859_1));
        if (!line.matches()) {
            return malformed();
        }
        if (line.group(1) == null) {
            return Decoded.message(Optional.empty());
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(line.group(1));
        int port = Integer.parseInt(line.group(2));
        return address == null || port > MAX_PORT
                ? malformed()
                : Decoded.message(Optional.of(new InetSocketAddress(address, port)));
    }

    private static Decoded<Optional<InetSocketAddress>> binary(ByteBuf in) {
        if (in.readableBytes() < BINARY_HEAD) {
            return Decoded.needMore();
        }
        int at = in.readerIndex() + BINARY.length;
        int command = in.getUnsignedByte(at);
        int family = in.getUnsignedByte(at + 1);
        int length = in.getUnsignedShort(at + 2);
        int size = command == LOCAL ? 0 : family == TCP4 ? 4 : family == TCP6 ? 16 : 0;
        if ((command != LOCAL && command != PROXY) || length > MAX_BODY || (size > 0 && length < 2 * (size + 2))) {
            return malformed();
        }
        if (in.readableBytes() < BINARY_HEAD + length) {
            return Decoded.needMore();
        }
        ByteBuf body = in.skipBytes(BINARY_HEAD).readSlice(length);
        if (size == 0) {
            return Decoded.message(Optional.empty());
        }
        try {
            return Decoded.message(Optional.of(new InetSocketAddress(
                    InetAddress.getByAddress(ByteBufUtil.getBytes(body, 0, size)), body.getUnsignedShort(2 * size))));
        } catch (UnknownHostException e) {
            throw new IllegalStateException("4 or 16 bytes are always an address", e);
        }
    }

    private static Decoded<Optional<InetSocketAddress>> malformed() {
        return Decoded.malformed("invalid PROXY protocol header");
    }
}
