package io.spg99.operations.pki;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.time.ClusterClock;
import io.spg99.base.tls.IdentityKeys;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Changes the CAs of one node during a rotation. CAs are named by their fingerprints. All methods block, and each
 * leaves usable files if the process dies in it.
 *
 * <pre>
 * ca.crt        the CAs that the node trusts, the older one first
 * ca.key        on a control node, the key that issues certificates
 * ca.next.key   on a control node, the key of the newer CA until it issues
 * </pre>
 */
public record CaFiles(Path directory) {

    public static final String NEXT_KEY = "ca.next.key";

    /**
     * A new CA on its way to another node.
     *
     * @param certificate in PEM
     * @param signature of the certificate by the CA that issues now, in Base64
     * @param key in PEM; empty for a node that must not have it
     */
    public record Offer(String certificate, String signature, String key) {
        @Override
        public String toString() {
            return "Offer[]";
        }
    }

    public List<X509Certificate> certificates() throws IOException {
        return read(directory.resolve(PlatformPki.CA));
    }

    public List<String> trusted() throws IOException {
        return certificates().stream().map(Pem::fingerprint).toList();
    }

    /** Returns the trusted CAs whose keys are here; the one that issues comes first. */
    public List<String> withKey() throws IOException {
        return authorities().stream()
                .map(authority -> Pem.fingerprint(authority.certificate()))
                .toList();
    }

    /** Returns the CAs that issued those of the named certificates that exist, and "unknown" for an untrusted one. */
    public List<String> issuersOf(Collection<String> names) throws IOException {
        List<X509Certificate> cas = certificates();
        TreeSet<String> issuers = new TreeSet<>();
        for (String name : names) {
            Path file = PlatformPki.files(directory, name).certificate();
            if (Files.exists(file)) {
                X509Certificate issued = read(file).getFirst();
                issuers.add(cas.stream()
                        .filter(ca -> ca.getSubjectX500Principal().equals(issued.getIssuerX500Principal()))
                        .map(Pem::fingerprint)
                        .findFirst()
                        .orElse("unknown"));
            }
        }
        return List.copyOf(issuers);
    }

    public void createNext() throws IOException {
        Authority next = PlatformPki.newAuthority(ClusterClock.CLOCK);
        add(next.certificate(), Optional.of(next));
    }

    public Offer offer(String ca) throws IOException {
        List<Authority> authorities = authorities();
        Authority offered = authorities.stream()
                .filter(authority -> Pem.fingerprint(authority.certificate()).equals(ca))
                .findFirst()
                .orElseThrow(() -> new IOException("it does not have the key of the new CA"));
        try {
            byte[] signature = authorities.getFirst().sign(offered.certificate().getEncoded());
            return new Offer(
                    Pem.text(offered.certificate()), Base64.getEncoder().encodeToString(signature), offered.keyText());
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot sign the new CA", e);
        }
    }

    /** Trusts a new CA if the current one has signed it, and keeps its key if the offer has one. */
    public void accept(Offer offer) throws IOException {
        List<X509Certificate> cas = certificates();
        try {
            X509Certificate next = (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(Pem.content(offer.certificate())));
            byte[] signature = Base64.getDecoder().decode(offer.signature());
            if (!cas.getLast().equals(next)
                    && !(cas.size() == 1 && Authority.verifies(cas.getFirst(), next.getEncoded(), signature))) {
                throw new IOException("the new CA is not signed by the platform's CA, or another one is already new");
            }
            if (offer.key().isEmpty()) {
                add(next, Optional.empty());
            } else if (!withKey().contains(Pem.fingerprint(next))) {
                add(
                        next,
                        Optional.of(Authority.among(List.of(next), Authority.key(offer.key()))
                                .orElseThrow(() -> new IOException("the key does not belong to the new CA"))));
            }
        } catch (GeneralSecurityException e) {
            throw new IOException("the new CA cannot be read", e);
        }
    }

    /** The key is written first, because it is ignored until its certificate exists. */
    private void add(X509Certificate next, Optional<Authority> whole) throws IOException {
        if (whole.isPresent()) {
            DurableFiles.writePrivate(
                    directory.resolve(NEXT_KEY), whole.get().keyText().getBytes(StandardCharsets.US_ASCII));
        }
        List<X509Certificate> cas = new ArrayList<>(certificates());
        if (!cas.contains(next)) {
            cas.add(next);
            trust(cas);
        }
    }

    /** Makes that CA the one that issues, which deletes the key of the old one. */
    public void issueWith(String ca) throws IOException {
        int position = withKey().indexOf(ca);
        if (position < 0) {
            throw new IOException("it does not have the key of the new CA");
        }
        if (position > 0) {
            DurableFiles.rename(directory.resolve(NEXT_KEY), directory.resolve(PlatformPki.CA_KEY));
        }
    }

    /**
     * Stops trusting one of two CAs.
     *
     * @param names of the node's certificates, none of which may be from that CA
     */
    public void drop(String ca, Collection<String> names) throws IOException {
        List<X509Certificate> cas = certificates();
        List<X509Certificate> kept =
                cas.stream().filter(other -> !Pem.fingerprint(other).equals(ca)).toList();
        if (issuersOf(names).contains(ca) || kept.isEmpty()) {
            throw new IOException("it still has certificates from the CA that it should stop trusting");
        }
        if (kept.size() < cas.size()) {
            trust(kept);
        }
    }

    private void trust(List<X509Certificate> cas) throws IOException {
        String text = cas.stream().map(Pem::text).collect(Collectors.joining());
        DurableFiles.write(directory.resolve(PlatformPki.CA), text.getBytes(StandardCharsets.US_ASCII));
    }

    private List<Authority> authorities() throws IOException {
        Authority issuing = Authority.read(directory);
        Path file = directory.resolve(NEXT_KEY);
        if (!Files.exists(file)) {
            return List.of(issuing);
        }
        try {
            return Authority.among(certificates(), Authority.key(Files.readString(file)))
                    .filter(next -> !next.certificate().equals(issuing.certificate()))
                    .map(next -> List.of(issuing, next))
                    .orElse(List.of(issuing));
        } catch (GeneralSecurityException e) {
            throw new IOException("no private key: file=" + file, e);
        }
    }

    private static List<X509Certificate> read(Path file) throws IOException {
        try {
            List<X509Certificate> certificates = IdentityKeys.certificates(file);
            if (certificates.isEmpty()) {
                throw new IOException("no certificate: file=" + file);
            }
            return certificates;
        } catch (GeneralSecurityException e) {
            throw new IOException("no certificate: file=" + file, e);
        }
    }
}
