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

    /** A server certificate for clients from outside: it names {@code hosts} (DNS names or addresses) beside the loopback names. */
    TlsIdentity gatewayServer(List<String> hosts) throws IOException;

    /** A part's certificate for connections within the platform, as server and as client. */
    TlsIdentity internal(String commonName) throws IOException;

    /** Who issues them, if that is here: on control nodes. */
    Optional<PlatformPki> authority();
}
