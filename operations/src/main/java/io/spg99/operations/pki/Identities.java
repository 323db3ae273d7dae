package io.spg99.operations.pki;

import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The certificates of one node's parts. */
public interface Identities {

    /** The CA certificate, for clients' {@code sslrootcert}. */
    Path caCertificate();

    /**
     * Returns the server certificate for external clients. It names {@code hosts} (DNS names or addresses) and the
     * loopback names.
     */
    TlsIdentity gatewayServer(List<String> hosts) throws IOException;

    /** A part's certificate for connections within the platform, as server and as client. */
    TlsIdentity internal(String commonName) throws IOException;

    /** Returns the CA that issues the certificates, which only a control node has. */
    Optional<PlatformPki> authority();
}
