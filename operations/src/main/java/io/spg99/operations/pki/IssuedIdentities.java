package io.spg99.operations.pki;

import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** The certificates of a node that lacks the CA's key. A control node has issued them. */
public record IssuedIdentities(Path directory) implements Identities {

    @Override
    public Path caCertificate() {
        return directory.resolve(PlatformPki.CA);
    }

    @Override
    public TlsIdentity gatewayServer(List<String> hosts) throws IOException {
        return identity(PlatformPki.GATEWAY_SERVER);
    }

    @Override
    public TlsIdentity internal(String commonName) throws IOException {
        return identity(commonName);
    }

    @Override
    public Optional<PlatformPki> authority() {
        return Optional.empty();
    }

    /**
     * Generates a new key for each certificate that is due for renewal. The certificate for clients is also due if it
     * lacks one of the hosts.
     *
     * @param names the identities to check
     */
    public Map<String, SigningRequest> due(Collection<String> names, List<String> hosts, Clock clock)
            throws IOException {
        Map<String, SigningRequest> due = new TreeMap<>();
        for (String name : names) {
            if (PlatformPki.isDue(identity(name).certificate(), clock)
                    || (name.equals(PlatformPki.GATEWAY_SERVER)
                            && !lacking(hosts).isEmpty())) {
                due.put(name, SigningRequest.make());
            }
        }
        return due;
    }

    /** Returns the beginning of the certificate with which this node joins the cluster. */
    public Instant validSince() throws IOException {
        return PlatformPki.validSince(identity(TlsIdentity.MEMBER).certificate());
    }

    /** Returns those of the hosts that the certificate for clients is not valid for. */
    public List<String> lacking(List<String> hosts) throws IOException {
        List<String> valid = hosts();
        return hosts.stream()
                .filter(host -> !valid.contains(PlatformPki.normalized(host)))
                .toList();
    }

    /** Returns the names by which clients reach this node; empty if they do not. */
    public List<String> hosts() throws IOException {
        Path outside = PlatformPki.files(directory, PlatformPki.GATEWAY_SERVER).certificate();
        return Files.exists(outside) ? PlatformPki.issuedFor(outside) : List.of();
    }

    /**
     * Puts new certificates, and their keys, in place of the old ones.
     *
     * @param certificates in PEM, for the same names
     */
    public void renew(Map<String, SigningRequest> requests, Map<String, String> certificates) throws IOException {
        for (Map.Entry<String, SigningRequest> request : requests.entrySet()) {
            request.getValue()
                    .save(directory, request.getKey(), Objects.requireNonNull(certificates.get(request.getKey())));
        }
    }

    /** Completes renewals that a crash has interrupted. Call it before the node starts. */
    public IssuedIdentities repaired(Collection<String> names) throws IOException {
        for (String name : names) {
            PlatformPki.repair(PlatformPki.files(directory, name));
        }
        return this;
    }

    private TlsIdentity identity(String name) throws IOException {
        TlsIdentity identity = PlatformPki.files(directory, name);
        if (!Files.exists(identity.certificate())) {
            throw new IOException("this node has no certificate for that role, so run 'spg99 join' again: missing="
                    + identity.certificate().getFileName());
        }
        if (name.equals(PlatformPki.GATEWAY_SERVER)) {
            PlatformPki.requireGenerated(identity.certificate());
        }
        return identity;
    }
}
