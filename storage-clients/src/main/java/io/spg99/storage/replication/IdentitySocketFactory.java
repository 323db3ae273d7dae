package io.spg99.storage.replication;

import io.spg99.base.tls.LoadedIdentity;
import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Properties;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.postgresql.PGProperty;
import org.postgresql.ssl.WrappedFactory;

/**
 * Gives PgJDBC one {@link SSLContext} per identity instead of one per connection. So the files are read only when they
 * change, and a server that issues session tickets, such as a Safekeeper, can resume a session without the
 * certificates. The server's certificate must come from one of the identity's CAs. Its host name is not checked, as
 * with {@code sslmode=verify-ca}.
 */
public final class IdentitySocketFactory extends WrappedFactory {

    /** The limit for each reply in the handshake. A stopped server or a vanished machine sends none. */
    private static final int HANDSHAKE_LIMIT_MILLIS = 3000;

    /** PostgreSQL's message SSLRequest. */
    private static final int SSL_REQUEST = 80877103;

    /** Called by PgJDBC with the connection's properties. */
    public IdentitySocketFactory(Properties properties) throws IOException, GeneralSecurityException {
        factory = LoadedIdentity.current(
                        path(properties, PGProperty.SSL_CERT),
                        path(properties, PGProperty.SSL_KEY),
                        path(properties, PGProperty.SSL_ROOT_CERT))
                .context()
                .getSocketFactory();
    }

    /** TLS keeps its session tickets by address, and PgJDBC passes the same one for every server. */
    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean closesPlain) throws IOException {
        return super.createSocket(plain, plain.getInetAddress().getHostAddress(), plain.getPort(), closesPlain);
    }

    static void set(Properties properties, TlsIdentity identity) {
        PGProperty.SSL_MODE.set(properties, "verify-ca");
        PGProperty.SSL_FACTORY.set(properties, IdentitySocketFactory.class.getName());
        PGProperty.SSL_CERT.set(properties, identity.certificate().toString());
        PGProperty.SSL_KEY.set(properties, identity.keyDer().toString());
        PGProperty.SSL_ROOT_CERT.set(properties, identity.ca().toString());
    }

    /**
     * Asks a PostgreSQL server for TLS on a connection that it has just accepted, and performs the handshake. Blocks,
     * for a bounded time.
     */
    public static Socket secure(Socket plain, TlsIdentity identity) throws IOException {
        int usual = plain.getSoTimeout();
        plain.setSoTimeout(HANDSHAKE_LIMIT_MILLIS);
        plain.getOutputStream()
                .write(ByteBuffer.allocate(8).putInt(8).putInt(SSL_REQUEST).array());
        if (plain.getInputStream().read() != 'S') {
            throw new IOException("the server does not support TLS");
        }
        SSLSocket secured = (SSLSocket) context(identity)
                .getSocketFactory()
                .createSocket(plain, plain.getInetAddress().getHostAddress(), plain.getPort(), true);
        secured.startHandshake();
        secured.setSoTimeout(usual);
        return secured;
    }

    /** Returns a context for other protocols between nodes. Both sides present a certificate from the platform's CA. */
    public static SSLContext context(TlsIdentity identity) throws IOException {
        return LoadedIdentity.current(identity).context();
    }

    private static Path path(Properties properties, PGProperty property) throws IOException {
        String path = property.getOrNull(properties);
        if (path == null) {
            throw new IOException("TLS identity incomplete: missing=" + property.getName());
        }
        return Path.of(path);
    }
}
