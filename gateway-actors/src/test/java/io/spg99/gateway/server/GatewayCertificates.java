package io.spg99.gateway.server;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.testsupport.TestCa;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The certificates that a Gateway and its computes need, all from one CA.
 *
 * @param server the Gateway shows it to clients
 * @param client the Gateway shows it to computes
 */
record GatewayCertificates(TlsIdentity server, TlsIdentity client, TlsIdentity compute) {

    /** Makes a new CA, and replaces the files of an earlier one in the same directory. */
    static GatewayCertificates issue(Path directory) throws IOException {
        return issue(directory, TestCa.KeyType.EC);
    }

    static GatewayCertificates issue(Path directory, TestCa.KeyType serverKey) throws IOException {
        TestCa ca = new TestCa(directory);
        return new GatewayCertificates(
                ca.issueForLocalhost(serverKey), ca.issue(TlsIdentity.GATEWAY), ca.issue(TlsIdentity.COMPUTE));
    }

    Path ca() {
        return server.ca();
    }
}
