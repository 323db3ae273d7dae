package io.spg99.pageserver.serve;

import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens for computes on other nodes. Each connection has a thread, so the kernel shares the CPU between a scan and a
 * wake, and there is no queue in which one could wait for the other.
 */
public final class PageServer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(PageServer.class);

    private static final int MOST_CONNECTIONS = 1024;

    /** Peers that never finish their handshake cannot use up the connections of members. */
    private static final int MOST_HANDSHAKES = 128;

    /** How often deadlines are checked, and how long to wait after {@code accept} has failed. */
    private static final Duration TICK = Duration.ofSeconds(1);

    private final ServerSocket listener;
    private final TlsIdentity member;
    private final CachedPageService service;
    private final AnswerMemory memory = new AnswerMemory();

    /** The oldest comes first. Only the listener's thread uses this. */
    private final SequencedMap<PageSession, Thread> sessions = new LinkedHashMap<>();

    private PageServer(ServerSocket listener, TlsIdentity member, CachedPageService service) {
        this.listener = listener;
        this.member = member;
        this.service = service;
    }

    /**
     * @param port 0 for any free port
     * @throws BindException if the port is in use
     */
    public static PageServer start(String host, int port, TlsIdentity member, CachedPageService service)
            throws IOException {
        ServerSocket listener = new ServerSocket(port, MOST_HANDSHAKES, InetAddress.getByName(host));
        listener.setSoTimeout((int) TICK.toMillis());
        PageServer server = new PageServer(listener, member, service);
        Thread.ofPlatform().name("page-listener").daemon().start(server::listen);
        return server;
    }

    public int port() {
        return listener.getLocalPort();
    }

    private void listen() {
        while (!listener.isClosed()) {
            Optional<Socket> socket = accept();
            closeOverdue();
            socket.ifPresent(this::serve);
        }
        sessions.keySet().forEach(PageSession::close);
    }

    private Optional<Socket> accept() {
        try {
            return Optional.of(listener.accept());
        } catch (SocketTimeoutException e) {
            return Optional.empty();
        } catch (IOException e) {
            if (!listener.isClosed()) {
                LOG.warn("the page service cannot accept a connection: reason={}", e.toString());
                LockSupport.parkNanos(TICK.toNanos());
            }
            return Optional.empty();
        }
    }

    private void closeOverdue() {
        sessions.values().removeIf(thread -> !thread.isAlive());
        sessions.keySet().stream().filter(PageSession::isOverdue).forEach(PageSession::close);
    }

    private void serve(Socket socket) {
        PageSession session = new PageSession(socket, service, memory);
        List<PageSession> handshakes = sessions.keySet().stream()
                .filter(each -> !each.isAuthenticated())
                .toList();
        if (handshakes.size() >= MOST_HANDSHAKES) {
            handshakes.getFirst().close();
            sessions.remove(handshakes.getFirst());
        }
        if (sessions.size() >= MOST_CONNECTIONS) {
            session.close();
        } else {
            sessions.put(
                    session, Thread.ofPlatform().name("page-service").daemon().start(() -> session.run(member)));
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
