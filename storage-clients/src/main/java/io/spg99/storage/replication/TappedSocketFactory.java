package io.spg99.storage.replication;

import io.spg99.base.socket.JdbcSocketFactory;
import io.spg99.base.socket.UnixSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Hands the TCP socket that PgJDBC makes under its TLS socket, or its Unix socket, to the thread that opens the connection:
 * with it the connection can be cut from another thread without waiting for PgJDBC's lock.
 */
public final class TappedSocketFactory extends JdbcSocketFactory {

    private static final ThreadLocal<@Nullable Socket> LAST = new ThreadLocal<>();

    private static final ThreadLocal<@Nullable SocketAddress> SERVER = new ThreadLocal<>();

    private final @Nullable Path path;

    /** @param path of a Unix socket, or null: PgJDBC's {@code socketFactoryArg} */
    public TappedSocketFactory(@Nullable String path) {
        this.path = path == null ? null : Path.of(path);
    }

    /** Until {@link #take}, this thread's TCP sockets connect to this server, whatever address PgJDBC gives them. */
    static void redirectTo(SocketAddress server) {
        SERVER.set(server);
    }

    /** Returns the socket that this thread made last, and forgets it. */
    static @Nullable Socket take() {
        Socket socket = LAST.get();
        LAST.remove();
        SERVER.remove();
        return socket;
    }

    @Override
    public Socket createSocket() throws IOException {
        Socket socket = path == null ? new ProbedSocket(SERVER.get()) : new UnixSocket(path);
        LAST.set(socket);
        return socket;
    }

    @Override
    protected Socket createSocketForAddress() throws IOException {
        throw new IOException("PgJDBC is expected to connect the socket itself");
    }
}
