package io.spg99.server.machine;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FirstSeedTest {

    @TempDir
    private Path directory;

    private NodeFile withOtherSeed(int port) throws IOException {
        return NodeFile.read(Files.writeString(directory.resolve("node.conf"), """
                spg99.node.roles = [control]
                spg99.address.advertise = "127.0.0.1"
                spg99.cluster.seeds = ["127.0.0.1:17355", "127.0.0.1:%d"]
                """.formatted(port)));
    }

    @Test
    void anEmptyFirstSeedCreatesAPlatformOnlyIfNoOtherSeedListens() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (Socket notListening = new Socket();
                ServerSocket listening = new ServerSocket(0, 1, loopback)) {
            notListening.bind(new InetSocketAddress(loopback, 0));
            FirstSeed.requireNoPlatform(withOtherSeed(notListening.getLocalPort()));

            NodeFile file = withOtherSeed(listening.getLocalPort());
            String message = String.valueOf(assertThrows(UserError.class, () -> FirstSeed.requireNoPlatform(file))
                    .getMessage());
            assertTrue(message.contains(":" + listening.getLocalPort()) && message.contains("spg99 join"), message);
        }
    }
}
