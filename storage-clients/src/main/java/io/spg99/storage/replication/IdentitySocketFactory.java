package io.spg99.storage.replication;

import io.spg99.storage.tls.IdentityKeys;
import io.spg99.storage.tls.TlsIdentity;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.postgresql.PGProperty;
import org.postgresql.ssl.WrappedFactory;

/**
 * TLS for PgJDBC with one {@link SSLContext} per identity instead of one per connection: the files are read once, and a
 * server that gives session tickets (a Safekeeper) is spared the certificates the next time. The server's certificate has
 * to come from the identity's CA; its host name is not looked at, as with {@code sslmode=verify-ca}.
 */
public final class IdentitySocketFactory extends WrappedFactory {

    /** A ticket stands for the client's certificate for this long. */
    private static final int SESSION_SECONDS = 3600;

    /** The limit for each reply in the handshake. A stopped server or a vanished machine sends none. */
    private static final int HANDSHAKE_LIMIT_MILLIS = 3000;

    /** PostgreSQL's message SSLRequest. */
    private static final int SSL_REQUEST = 80877103;

    private static final char[] NO_PASSWORD = {};

    private static final Map<IdentityFiles, SSLContext> CONTEXTS = new ConcurrentHashMap<>();

    /** The files of an identity, as they were last written. */
    private record IdentityFiles(Path certificate, Path key, Path ca, long written) {}

    /** Called by PgJDBC with the connection's properties. */
    public IdentitySocketFactory(Properties properties) throws IOException, GeneralSecurityException {
        factory = context(
                        path(properties, PGProperty.SSL_CERT),
                        path(properties, PGProperty.SSL_KEY),
                        path(properties, PGProperty.SSL_ROOT_CERT))
                .getSocketFactory();
    }

    static void set(Properties properties, TlsIdentity identity) {
        PGProperty.SSL_MODE.set(properties, "verify-ca");
        PGProperty.SSL_FACTORY.set(properties, IdentitySocketFactory.class.getName());
        PGProperty.SSL_CERT.set(properties, identity.certificate().toString());
        PGProperty.SSL_KEY.set(properties, identity.keyDer().toString());
        PGProperty.SSL_ROOT_CERT.set(properties, identity.ca().toString());
    }

    /** Asks a PostgreSQL server for TLS on a connection that it has just accepted, and shakes hands. Blocks, for a bounded time. */
    public static Socket secure(Socket plain, TlsIdentity identity) throws IOException {
        int usual = plain.getSoTimeout();
        plain.setSoTimeout(HANDSHAKE_LIMIT_MILLIS);
        plain.getOutputStream()
                .write(ByteBuffer.allocate(8).putInt(8).putInt(SSL_REQUEST).array());
        if (plain.getInputStream().read() != 'S') {
            throw new IOException("the server does not support TLS");
        }
        try {
            SSLSocket secured = (SSLSocket) context(identity.certificate(), identity.keyDer(), identity.ca())
                    .getSocketFactory()
                    .createSocket(plain, plain.getInetAddress().getHostAddress(), plain.getPort(), true);
            secured.startHandshake();
            secured.setSoTimeout(usual);
            return secured;
        } catch (GeneralSecurityException e) {
            throw new IOException("the node's certificate cannot be used", e);
        }
    }

    /** For other protocols between nodes. Both sides present a certificate from the platform's CA. */
    public static SSLContext context(TlsIdentity identity) throws IOException {
        try {
            return context(identity.certificate(), identity.keyDer(), identity.ca());
        } catch (GeneralSecurityException e) {
            throw new IOException("the node's certificate cannot be used: file=" + identity.certificate(), e);
        }
    }

    private static Path path(Properties properties, PGProperty property) throws IOException {
        String path = property.getOrNull(properties);
        if (path == null) {
            throw new IOException("TLS identity incomplete: missing=" + property.getName());
        }
        return Path.of(path);
    }

    private static SSLContext context(Path certificate, Path key, Path ca)
            throws IOException, GeneralSecurityException {
        long written = written(certificate) + 31 * written(key) + 961 * written(ca);
        IdentityFiles files = new IdentityFiles(certificate, key, ca, written);
        SSLContext known = CONTEXTS.get(files);
        if (known != null) {
            return known;
        }
        SSLContext made = make(certificate, key, ca);
        CONTEXTS.keySet().removeIf(other -> other.key().equals(key));
        CONTEXTS.put(files, made);
        return made;
    }

    private static long written(Path file) throws IOException {
        return Files.getLastModifiedTime(file).toMillis();
    }

    private static SSLContext make(Path certificate, Path key, Path ca) throws IOException, GeneralSecurityException {
        KeyStore own = KeyStore.getInstance(IdentityKeys.STORE_TYPE);
        own.load(null, null);
        own.setKeyEntry(
                "own",
                IdentityKeys.privateKey(key),
                NO_PASSWORD,
                IdentityKeys.certificates(certificate).toArray(Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(own, NO_PASSWORD);
        KeyStore trusted = KeyStore.getInstance(IdentityKeys.STORE_TYPE);
        trusted.load(null, null);
        List<X509Certificate> authorities = IdentityKeys.certificates(ca);
        for (int i = 0; i < authorities.size(); i++) {
            trusted.setCertificateEntry("ca" + i, authorities.get(i));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        context.getClientSessionContext().setSessionTimeout(SESSION_SECONDS);
        return context;
    }
}
