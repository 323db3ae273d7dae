package io.spg99.snapshot.pages;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.storage.replication.IdentitySocketFactory;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One connection of the page service, on either side. Both sides must show the certificate of a cluster member. */
public final class PageConnection implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(PageConnection.class);

    /** The size of a TLS record. */
    private static final int BUFFER = 16 << 10;

    private final Socket plain;
    private final DataInputStream in;
    private final DataOutputStream out;

    private PageConnection(Socket plain, SSLSocket tls) throws IOException {
        this.plain = plain;
        this.in = new DataInputStream(new BufferedInputStream(tls.getInputStream(), BUFFER));
        this.out = new DataOutputStream(new BufferedOutputStream(tls.getOutputStream(), BUFFER));
    }

    /** @param limit for connecting, and for each step of the handshake */
    public static PageConnection connect(String host, int port, TlsIdentity member, Duration limit) throws IOException {
        Socket plain = new Socket();
        try {
            plain.connect(new InetSocketAddress(host, port), (int) limit.toMillis());
            plain.setSoTimeout((int) limit.toMillis());
            return secure(plain, member, true);
        } catch (IOException | RuntimeException e) {
            plain.close();
            throw e;
        }
    }

    /** The caller limits the time of the handshake, and closes the socket if it fails. */
    public static PageConnection accept(Socket plain, TlsIdentity member) throws IOException {
        return secure(plain, member, false);
    }

    private static PageConnection secure(Socket plain, TlsIdentity member, boolean client) throws IOException {
        plain.setTcpNoDelay(true);
        SSLSocket tls = (SSLSocket) IdentitySocketFactory.context(member)
                .getSocketFactory()
                .createSocket(plain, plain.getInetAddress().getHostAddress(), plain.getPort(), true);
        tls.setUseClientMode(client);
        tls.setNeedClientAuth(true);
        tls.startHandshake();
        TlsIdentity.requireMember(tls.getSession());
        return new PageConnection(plain, tls);
    }

    public DataInputStream in() {
        return in;
    }

    public DataOutputStream out() {
        return out;
    }

    /** Sets how long a read waits for the next bytes. The connection stays usable if a message has not begun. */
    void waitAtMost(Duration limit) throws IOException {
        plain.setSoTimeout((int) limit.toMillis());
    }

    /** Does not block, whereas closing the TLS layer would wait for a peer that does not read. */
    @Override
    public void close() {
        try {
            plain.close();
        } catch (IOException e) {
            LOG.debug("a connection of the page service could not be closed", e);
        }
    }
}
