package io.spg99.base.socket;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import javax.net.SocketFactory;

/**
 * The base of the socket factories that PgJDBC is given. PgJDBC calls only {@link #createSocket()}, but
 * {@link SocketFactory} also requires four methods that take an address.
 */
public abstract class JdbcSocketFactory extends SocketFactory {

    protected JdbcSocketFactory() {}

    @Override
    public abstract Socket createSocket() throws IOException;

    /** Answers every call that names an address. By default the address is ignored. */
    protected Socket createSocketForAddress() throws IOException {
        return createSocket();
    }

    @Override
    public final Socket createSocket(String host, int port) throws IOException {
        return createSocketForAddress();
    }

    @Override
    public final Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
        return createSocketForAddress();
    }

    @Override
    public final Socket createSocket(InetAddress host, int port) throws IOException {
        return createSocketForAddress();
    }

    @Override
    public final Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
        return createSocketForAddress();
    }
}
