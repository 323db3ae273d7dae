package io.spg99.storage.replication;

import static io.spg99.testrules.WaitLimits.HANG_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.socket.UnixSocket;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProbedSocketTest {

    private static final int PROBES = 2_000;

    @Test
    void givenTcp_whenPgJdbcLooksForMore_thenNothingIsWaitedForAndNothingIsMissed() throws Exception {
        try (ServerSocketChannel server =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                Socket socket = new ProbedSocket(null)) {
            probe(server, socket, server.getLocalAddress());
        }
    }

    @Test
    void givenAUnixSocket_whenPgJdbcLooksForMore_thenNothingIsWaitedForAndNothingIsMissed(@TempDir Path directory)
            throws Exception {
        Path path = directory.resolve("s");
        try (ServerSocketChannel server =
                        ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(path));
                Socket socket = new UnixSocket(path)) {
            probe(server, socket, new InetSocketAddress(0));
        }
    }

    private static void probe(ServerSocketChannel server, Socket socket, SocketAddress address) throws Exception {
        socket.connect(address, HANG_MILLIS);
        try (SocketChannel peer = server.accept()) {
            InputStream in = socket.getInputStream();
            socket.setSoTimeout(UnixSocket.PROBE_MILLIS);
            // A probe that waited would never return sooner than its timeout. A busy machine delays only a few.
            long timeout = Duration.ofMillis(UnixSocket.PROBE_MILLIS).toNanos();
            int sooner = 0;
            for (int i = 0; i < PROBES; i++) {
                long began = System.nanoTime();
                assertThrows(SocketTimeoutException.class, () -> in.read(new byte[10], 0, 10));
                if (System.nanoTime() - began < timeout / 2) {
                    sooner++;
                }
            }
            assertTrue(sooner > PROBES / 2, "probes that did not wait: " + sooner);

            socket.setSoTimeout(HANG_MILLIS);
            peer.write(ByteBuffer.wrap(new byte[] {7, 8}));
            assertEquals(7, in.read());
            socket.setSoTimeout(UnixSocket.PROBE_MILLIS);
            assertEquals(8, in.read());
        }
    }
}
