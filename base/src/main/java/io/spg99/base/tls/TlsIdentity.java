package io.spg99.base.tls;

import java.nio.file.Path;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * One part's certificate, its key and the platform's CA, as files.
 *
 * @param certificate PEM chain
 * @param key         PEM, PKCS#8, not encrypted, mode 0600
 * @param keyDer      the same key as PKCS#8 DER, the form PgJDBC reads
 * @param ca          PEM, with one or more CAs that are all trusted; {@link RevokedSerials} is beside it
 */
public record TlsIdentity(Path certificate, Path key, Path keyDer, Path ca) {

    /** The common names of the certificates. PostgreSQL's {@code cert} authentication uses the same names. */
    public static final String GATEWAY = "spg99-gateway";

    public static final String SAFEKEEPER = "spg99-safekeeper";
    public static final String COMPUTE = "spg99-compute";
    public static final String PAGESERVER = "spg99-pageserver";

    /** The common name of the cluster's members, which authenticates the messages between their actors. */
    public static final String MEMBER = "spg99-member";

    /** Every internal server certificate carries this DNS name, whatever host it runs on; clients expect it. */
    public static final String SERVER_NAME = "node.spg99.internal";

    /**
     * Refuses a peer that is not a member of the cluster. The CA also signs certificates for other purposes, and
     * PostgreSQL's processes can read one of those.
     */
    public static void requireMember(SSLSession session) throws SSLPeerUnverifiedException {
        String peer = session.getPeerPrincipal().getName();
        if (!peer.equals("CN=" + MEMBER)) {
            throw new SSLPeerUnverifiedException("the peer's certificate is not that of a member: " + peer);
        }
    }
}
