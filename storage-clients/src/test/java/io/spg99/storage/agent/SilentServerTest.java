package io.spg99.storage.agent;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.spg99.base.socket.UnixSocket;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The server listens and accepts nothing, as a stopped postmaster does. */
class SilentServerTest {

    /** PgJDBC counts whole seconds, and this must not become its 0. */
    private static final Duration LIMIT = Duration.ofMillis(50);

    private final Path socket;
    private final ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);

    SilentServerTest(@TempDir Path directory) throws IOException {
        socket = directory.resolve("s");
        server.bind(UnixDomainSocketAddress.of(socket), 1);
    }

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    @Test
    void givenNoAnswerToALogin_thenItEndsAtItsLimit() {
        assertLoginsTimeOut();
    }

    @Test
    void givenAFullQueueOfConnections_thenAConnectEndsAtItsLimit() throws IOException {
        // Linux queues one connection more than the backlog, and keeps those that their clients have closed.
        SocketChannel.open(server.getLocalAddress()).close();
        SocketChannel.open(server.getLocalAddress()).close();

        assertLoginsTimeOut();
    }

    @Test
    void givenAServerThatReadsNothing_thenAWriteEndsAtTheTimeout() throws IOException {
        try (UnixSocket client = new UnixSocket(socket)) {
            client.connect(server.getLocalAddress(), 0);
            client.setSoTimeout((int) LIMIT.toMillis());

            failure(SocketTimeoutException.class, () -> client.getOutputStream().write(new byte[16 << 20]));
        }
    }

    private void assertLoginsTimeOut() {
        SQLException failure = failure(SQLException.class, () -> AgentSession.open(socket, LIMIT));
        assertInstanceOf(SocketTimeoutException.class, failure.getCause());
        failure(SocketTimeoutException.class, () -> QuietSession.open(socket, "app", "", LIMIT));
    }

    private static <T extends Exception> T failure(Class<T> expected, Executable call) {
        return assertTimeoutPreemptively(HANG, () -> assertThrows(expected, call));
    }
}
