package io.spg99.harness;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Map;

/** The server's part of RFC 1928, as far as Java's client needs it. */
public final class Socks {

    private static final int VERSION = 5;
    private static final byte[] NO_PASSWORD = {VERSION, 0};
    private static final byte[] CONNECTED = {VERSION, 0, 0, 1, 0, 0, 0, 0, 0, 0};

    private Socks() {}

    /** Client: version, count, methods. Server: version, method. Client: version, CONNECT, 0, IPv4, address, port. */
    public static SocketAddress accept(SocketChannel client) throws IOException {
        ByteBuffer greeting = read(client, 2);
        require(greeting.get(0) == VERSION, "SOCKS version");
        read(client, greeting.get(1));
        client.write(ByteBuffer.wrap(NO_PASSWORD));
        ByteBuffer request = read(client, 10);
        require(request.get(1) == 1 && request.get(3) == 1, "CONNECT to an IPv4 address");
        byte[] address = new byte[4];
        request.get(4, address);
        return new InetSocketAddress(InetAddress.getByAddress(address), request.getShort(8) & 0xffff);
    }

    public static void confirm(SocketChannel client) throws IOException {
        client.write(ByteBuffer.wrap(CONNECTED));
    }

    /** Returns what makes a Safekeeper open all its connections for WAL through this proxy. */
    public static SafekeeperProcess.Special through(InetSocketAddress proxy) {
        return new SafekeeperProcess.Special(
                List.of(),
                Map.of(),
                List.of(
                        "-DsocksProxyHost=" + proxy.getHostString(),
                        "-DsocksProxyPort=" + proxy.getPort(),
                        // By default, Java would bypass the proxy for the loopback interface.
                        "-DsocksNonProxyHosts="),
                List.of("--tcp-only"));
    }

    private static ByteBuffer read(SocketChannel from, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining()) {
            require(from.read(bytes) >= 0, "more bytes");
        }
        return bytes.flip();
    }

    private static void require(boolean holds, String what) throws IOException {
        if (!holds) {
            throw new IOException("expected: " + what);
        }
    }
}
