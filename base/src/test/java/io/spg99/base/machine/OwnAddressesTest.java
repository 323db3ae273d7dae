package io.spg99.base.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnAddressesTest {

    /** Reserved for documentation: no machine has it. */
    private static final String ANOTHER = "192.0.2.1";

    @TempDir
    private Path directory;

    @Test
    void givenSocketThatIsThere_whenItsHostIsAnotherMachine_thenNotUsed() throws IOException {
        Optional<Path> socket = Optional.of(directory.resolve("wal.sock"));
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(socket.get()));
            assertEquals(socket, OwnAddresses.socket("127.0.0.1", socket));
            assertEquals(socket, OwnAddresses.socket("localhost", socket));
            assertEquals(Optional.empty(), OwnAddresses.socket(ANOTHER, socket));
        }
    }

    @Test
    void givenNoSuchSocket_thenNone() {
        assertEquals(Optional.empty(), OwnAddresses.socket("127.0.0.1", Optional.of(directory.resolve("none"))));
        assertEquals(Optional.empty(), OwnAddresses.socket("127.0.0.1", Optional.empty()));
    }
}
