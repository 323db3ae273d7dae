package io.spg99.storage.replication;

import io.spg99.base.socket.UnixSocket;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import org.jspecify.annotations.Nullable;

/** A TCP socket that answers PgJDBC's probe for pending data ({@link UnixSocket#PROBE_MILLIS}) without waiting. */
final class ProbedSocket extends Socket {

    private final @Nullable SocketAddress server;
    private volatile int timeoutMillis;

    /** @param server replaces the address that {@link #connect} gets, unless it is null */
    ProbedSocket(@Nullable SocketAddress server) {
        this.server = server;
    }

    @Override
    public void connect(SocketAddress address, int millis) throws IOException {
        super.connect(server == null ? address : server, millis);
    }

    @Override
    public void setSoTimeout(int millis) throws SocketException {
        timeoutMillis = millis;
        if (millis != UnixSocket.PROBE_MILLIS) {
            super.setSoTimeout(millis);
        }
    }

    @Override
    public int getSoTimeout() {
        return timeoutMillis;
    }

    @Override
    public InputStream getInputStream() throws IOException {
        return new FilterInputStream(super.getInputStream()) {
            @Override
            public int read() throws IOException {
                probe();
                return super.read();
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                probe();
                return super.read(bytes, offset, length);
            }

            private void probe() throws IOException {
                if (timeoutMillis == UnixSocket.PROBE_MILLIS && available() == 0) {
                    throw UnixSocket.NothingReceivedException.INSTANCE;
                }
            }
        };
    }
}
