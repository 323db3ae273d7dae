package io.spg99.base.socket;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnixSocketTest {

    @Test
    void theLongestPathThatFitsCanBeConnectedTo(@TempDir Path directory) throws IOException {
        String name = "s";
        while (UnixSocket.fits(directory.resolve(name + "s"))) {
            name += "s";
        }
        Path path = directory.resolve(name);
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
                UnixSocket client = new UnixSocket(path)) {
            client.connect(server.bind(UnixDomainSocketAddress.of(path)).getLocalAddress(), 0);
            assertTrue(client.isConnected());
        }
    }
}
