package io.spg99.operations.pki;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.tls.FollowedFiles;
import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.CertIOException;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * A directory with a certificate authority and the certificates that it has issued. They are created on first use, and
 * a certificate is renewed within {@value #RENEW_DAYS} days of its expiry. Keys have mode 0600. They are EC P-256, with
 * which a handshake costs a third less than with RSA.
 */
public final class PlatformPki implements Identities {

    /** The file name of the certificate that external clients see. */
    public static final String GATEWAY_SERVER = "gateway-server";

    public static final String CA = "ca.crt";
    public static final String CA_KEY = "ca.key";

    private static final String CA_NAME = "CN=SPG99 CA ";
    private static final int CA_DAYS = 3650;
    private static final int CERTIFICATE_DAYS = 730;
    private static final int RENEW_DAYS = 365;

    /** A certificate is valid from before it was issued, because the clocks of the nodes need not agree. */
    private static final Duration BACKDATING = Duration.ofHours(1);

    /** Clients keep the CA's certificate, so it must be valid even if a clock that was ahead has created it. */
    private static final Instant LATEST_CA_START = Instant.parse("2020-01-01T00:00:00Z");

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final ReentrantLock THREADS = new ReentrantLock();

    private final Path directory;
    private final Clock clock;
    private final FollowedFiles<Authority> issuer;

    private PlatformPki(Path directory, Clock clock) throws IOException {
        this.directory = directory;
        this.clock = clock;
        this.issuer = new FollowedFiles<>(
                List.of(directory.resolve(CA), directory.resolve(CA_KEY)), replacing -> Authority.read(directory));
        issuer.get();
    }

    /**
     * Opens the authority in {@code directory}, making it if the directory holds none.
     *
     * @throws IOException if files cannot be read or written, or are damaged
     */
    public static PlatformPki open(Path directory, Clock clock) throws IOException {
        DurableFiles.createPrivateDirectory(directory);
        try {
            return alone(directory, () -> openAlone(directory, clock));
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot open the certificate authority: directory=" + directory, e);
        }
    }

    private static PlatformPki openAlone(Path directory, Clock clock) throws IOException {
        if (!isIn(directory)) {
            Authority made = newAuthority(clock);
            adopt(directory, Pem.text(made.certificate()), Optional.of(made.keyText()));
        }
        return new PlatformPki(directory, clock);
    }

    /** The two files of a CA, in PEM. */
    public record AuthorityFiles(String certificate, String key) {

        @Override
        public String toString() {
            return "AuthorityFiles[]";
        }
    }

    /** Returns the authority of a directory, or else a new one. It writes nothing. */
    public static AuthorityFiles readOrMake(Path directory, Clock clock) throws IOException {
        if (isWholeIn(directory)) {
            return new AuthorityFiles(
                    Files.readString(directory.resolve(CA)), Files.readString(directory.resolve(CA_KEY)));
        }
        Authority made = newAuthority(clock);
        return new AuthorityFiles(Pem.text(made.certificate()), made.keyText());
    }

    static Authority newAuthority(Clock clock) throws IOException {
        try {
            KeyPair pair = EcKeys.pair();
            // A random number in the name tells the CAs of different installations apart in a trust store.
            X500Name name = new X500Name(CA_NAME + "%08x".formatted(RANDOM.nextInt()));
            X509v3CertificateBuilder builder = builder(
                            name, name, pair.getPublic(), clock, LATEST_CA_START, inDays(clock, CA_DAYS))
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            return new Authority(sign(builder, pair.getPrivate()), pair.getPrivate());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot create a certificate authority", e);
        }
    }

    /** Whether a directory has an authority's certificate, and so belongs to a platform. */
    public static boolean isIn(Path directory) {
        return Files.exists(directory.resolve(CA));
    }

    /** Returns true if the directory has both the CA's certificate and its key. */
    public static boolean isWholeIn(Path directory) {
        return isIn(directory) && Files.exists(directory.resolve(CA_KEY));
    }

    /**
     * Stores a CA that was created elsewhere in a directory.
     *
     * @param key present only for a control node
     */
    public static void adopt(Path directory, String certificate, Optional<String> key) throws IOException {
        if (key.isPresent()) {
            DurableFiles.writePrivate(directory.resolve(CA_KEY), ascii(key.get()));
        }
        // The CA's certificate is written last, because it marks the directory as complete.
        DurableFiles.write(directory.resolve(CA), ascii(certificate));
    }

    public static TlsIdentity files(Path directory, String name) {
        return new TlsIdentity(
                directory.resolve(name + ".crt"),
                directory.resolve(name + ".key"),
                directory.resolve(name + ".pk8"),
                directory.resolve(CA));
    }

    private interface Step<T> {
        T run() throws IOException, GeneralSecurityException, OperatorCreationException;
    }

    /**
     * Runs a step under the directory's lock. Several processes may share the directory and start together, so one
     * creates the missing files and the others find them.
     */
    private static <T> T alone(Path directory, Step<T> step)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        // File locks do not keep the threads of one process apart.
        THREADS.lock();
        try (FileChannel file =
                FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            // Closing the file releases the lock.
            file.lock();
            return step.run();
        } finally {
            THREADS.unlock();
        }
    }

    @Override
    public Path caCertificate() {
        return directory.resolve(CA);
    }

    @Override
    public TlsIdentity gatewayServer(List<String> hosts) throws IOException {
        requireGenerated(files(directory, GATEWAY_SERVER).certificate());
        return identity(GATEWAY_SERVER, Subject.gatewayServer(hosts));
    }

    @Override
    public TlsIdentity internal(String commonName) throws IOException {
        return identity(commonName, Subject.internal(commonName));
    }

    /**
     * Renews those of the identities that exist here and are due. Blocks.
     *
     * @param hosts for the certificate that clients see
     */
    public void renewDue(Collection<String> names, List<String> hosts) throws IOException {
        for (String name : names) {
            if (!Files.exists(files(directory, name).certificate())) {
                continue;
            }
            if (name.equals(GATEWAY_SERVER)) {
                gatewayServer(hosts);
            } else {
                internal(name);
            }
        }
    }

    @Override
    public Optional<PlatformPki> authority() {
        return Optional.of(this);
    }

    /**
     * Issues a certificate for another machine, which keeps its private key.
     *
     * @param name the identity's name: that of the Gateway's server certificate, or a part's common name
     * @param hosts the hosts that the Gateway's server certificate names
     * @return the certificate in PEM
     */
    public String issue(String name, List<String> hosts, PublicKey key) throws IOException {
        return renew(name, hosts, key, Instant.MAX);
    }

    /**
     * Like {@link #issue}, but the certificate begins when the one that it replaces did. A node could not connect to
     * ask for another if a clock that was ahead had set the beginning. The certificate for clients is an exception,
     * because some of them refuse a long validity.
     */
    public String renew(String name, List<String> hosts, PublicKey key, Instant validSince) throws IOException {
        Subject subject = name.equals(GATEWAY_SERVER) ? Subject.gatewayServer(hosts) : Subject.internal(name);
        try {
            return Pem.text(certificate(
                    subject,
                    key,
                    name.equals(GATEWAY_SERVER) ? Instant.MAX : validSince,
                    inDays(clock, CERTIFICATE_DAYS)));
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot issue a certificate: name=" + name, e);
        }
    }

    /** Returns the SHA-256 of the current CA's certificate, in hexadecimal. */
    public String fingerprint() {
        return Pem.fingerprint(issuer().certificate());
    }

    /** Returns the CA's private key in PEM, for another control node. */
    public String key() {
        return issuer().keyText();
    }

    /** Returns the CA that issues now. A rotation changes it while the node runs. */
    private Authority issuer() {
        try {
            return issuer.get();
        } catch (IOException e) {
            throw new UncheckedIOException("the constructor has read these files", e);
        }
    }

    /** The names and the purposes of a certificate. */
    private record Subject(String commonName, List<String> names, List<KeyPurposeId> purposes) {

        static Subject gatewayServer(List<String> hosts) {
            List<String> names = new ArrayList<>(List.of("localhost", "127.0.0.1", "::1"));
            hosts.stream().filter(host -> !names.contains(host)).forEach(names::add);
            return new Subject(names.get(0), names, List.of(KeyPurposeId.id_kp_serverAuth));
        }

        static Subject internal(String commonName) {
            return new Subject(
                    commonName,
                    List.of(TlsIdentity.SERVER_NAME),
                    List.of(KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth));
        }
    }

    private TlsIdentity identity(String file, Subject subject) throws IOException {
        TlsIdentity identity = files(directory, file);
        try {
            return alone(directory, () -> {
                if (!isCurrent(identity.certificate(), subject.names())) {
                    KeyPair pair = EcKeys.pair();
                    X509Certificate next = certificate(subject, pair.getPublic(), Instant.MAX, nextEnd(file));
                    write(identity, pair.getPrivate(), Pem.text(next));
                }
                return identity;
            });
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("cannot issue a certificate: name=" + subject.commonName(), e);
        }
    }

    /**
     * An internal certificate ends no earlier than the one that it replaces. A clock that is behind could otherwise
     * date it before an earlier removal of the node's name, which would revoke it.
     */
    private Instant nextEnd(String name) throws IOException, GeneralSecurityException {
        Instant usual = inDays(clock, CERTIFICATE_DAYS);
        Path replaced = files(directory, name).certificate();
        return name.equals(GATEWAY_SERVER) || !Files.exists(replaced)
                ? usual
                : Collections.max(
                        List.of(usual, readCertificate(replaced).getNotAfter().toInstant()));
    }

    private static Instant inDays(Clock clock, int days) {
        return clock.instant().plus(Duration.ofDays(days));
    }

    private boolean isCurrent(Path certificate, List<String> names) throws IOException, GeneralSecurityException {
        if (!Files.exists(certificate)) {
            return false;
        }
        X509Certificate issued = readCertificate(certificate);
        return !isDue(issued, clock)
                && issued.getIssuerX500Principal().equals(issuer().certificate().getSubjectX500Principal())
                && issuedFor(issued)
                        .containsAll(names.stream().map(PlatformPki::normalized).toList());
    }

    /** A certificate that is not valid yet was issued by a clock that was ahead. */
    private static boolean isDue(X509Certificate issued, Clock clock) {
        Instant now = clock.instant();
        return now.isBefore(issued.getNotBefore().toInstant())
                || !now.isBefore(issued.getNotAfter().toInstant().minus(Duration.ofDays(RENEW_DAYS)));
    }

    /** It counts back from the end, because a renewed certificate can begin much earlier. */
    static Instant issuedAt(X509Certificate issued) {
        return issued.getNotAfter().toInstant().minus(Duration.ofDays(CERTIFICATE_DAYS));
    }

    private static List<String> issuedFor(X509Certificate issued) throws GeneralSecurityException {
        List<String> names = new ArrayList<>();
        for (List<?> name : issued.getSubjectAlternativeNames()) {
            names.add(normalized(String.valueOf(name.get(1))));
        }
        return names;
    }

    /** Returns true if the certificate is due for renewal. */
    static boolean isDue(Path certificate, Clock clock) throws IOException {
        try {
            return isDue(readCertificate(certificate), clock);
        } catch (GeneralSecurityException e) {
            throw new IOException("no certificate: file=" + certificate, e);
        }
    }

    static Instant validSince(Path certificate) throws IOException {
        try {
            return readCertificate(certificate).getNotBefore().toInstant();
        } catch (GeneralSecurityException e) {
            throw new IOException("no certificate: file=" + certificate, e);
        }
    }

    /** Returns the host names and addresses that the certificate is valid for. */
    static List<String> issuedFor(Path certificate) throws IOException {
        try {
            return issuedFor(readCertificate(certificate));
        } catch (GeneralSecurityException e) {
            throw new IOException("no certificate: file=" + certificate, e);
        }
    }

    private X509Certificate certificate(Subject subject, PublicKey key, Instant latestStart, Instant end)
            throws IOException, GeneralSecurityException, OperatorCreationException {
        GeneralName[] alternatives = subject.names().stream()
                .map(name -> new GeneralName(isAddress(name) ? GeneralName.iPAddress : GeneralName.dNSName, name))
                .toArray(GeneralName[]::new);
        Authority ca = issuer();
        X500Name signer =
                X500Name.getInstance(ca.certificate().getSubjectX500Principal().getEncoded());
        X509v3CertificateBuilder builder = builder(
                        signer, new X500Name("CN=" + subject.commonName()), key, clock, latestStart, end)
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                .addExtension(
                        Extension.extendedKeyUsage,
                        false,
                        new ExtendedKeyUsage(subject.purposes().toArray(KeyPurposeId[]::new)))
                .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(alternatives))
                .addExtension(
                        Extension.authorityKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils()
                                .createAuthorityKeyIdentifier(ca.certificate().getPublicKey()));
        return sign(builder, ca.key());
    }

    /** @param certificate in PEM */
    static void write(TlsIdentity identity, PrivateKey key, String certificate) throws IOException {
        THREADS.lock();
        try {
            // The certificate is staged first, so that a crash cannot leave a new key without its certificate.
            DurableFiles.write(staged(identity), ascii(certificate));
            DurableFiles.writePrivate(identity.key(), ascii(Pem.text(Pem.PRIVATE_KEY, key.getEncoded())));
            DurableFiles.writePrivate(identity.keyDer(), key.getEncoded());
            DurableFiles.rename(staged(identity), identity.certificate());
        } finally {
            THREADS.unlock();
        }
    }

    /** Completes a {@link #write} that a crash interrupted after it had replaced the key. */
    static void repair(TlsIdentity identity) throws IOException {
        if (!Files.exists(staged(identity)) || !Files.exists(identity.key())) {
            return;
        }
        try {
            PrivateKey key = Authority.key(Files.readString(identity.key()));
            if (IdentityKeys.isPair(key, readCertificate(staged(identity)))) {
                write(identity, key, Files.readString(staged(identity)));
            }
        } catch (GeneralSecurityException e) {
            throw new IOException("no private key: file=" + identity.key(), e);
        }
    }

    /** Returns where a renewal keeps the new certificate while it replaces the key. */
    public static Path staged(TlsIdentity identity) {
        return identity.certificate().resolveSibling(identity.certificate().getFileName() + ".next");
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static X509v3CertificateBuilder builder(
            X500Name issuer, X500Name subject, PublicKey key, Clock clock, Instant latestStart, Instant end)
            throws CertIOException, GeneralSecurityException {
        Instant now = clock.instant();
        return new JcaX509v3CertificateBuilder(
                        issuer,
                        new BigInteger(127, RANDOM),
                        Date.from(Collections.min(List.of(now.minus(BACKDATING), latestStart))),
                        Date.from(end),
                        subject,
                        key)
                .addExtension(
                        Extension.subjectKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key));
    }

    private static X509Certificate sign(X509v3CertificateBuilder builder, PrivateKey key)
            throws GeneralSecurityException, OperatorCreationException {
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(key)));
    }

    /** Refuses a certificate that an operator has copied over a generated one, because a renewal would destroy it. */
    static void requireGenerated(Path certificate) throws IOException {
        try {
            if (!Files.exists(certificate)
                    || readCertificate(certificate)
                            .getIssuerX500Principal()
                            .getName()
                            .startsWith(CA_NAME)) {
                return;
            }
        } catch (GeneralSecurityException e) {
            // The platform writes only files that it can read, so the same advice holds.
        }
        throw new IOException(("%s is not a certificate that the platform generated: move it and its key to another"
                        + " directory, and name them in %s and %s;"
                        + " a node without the role control must then run 'spg99 join' again")
                .formatted(certificate, OperatorCertificate.CERTIFICATE, OperatorCertificate.KEY));
    }

    /** Whether a certificate can have this name: an IP address, or a DNS name that may begin with a wildcard. */
    public static boolean isHost(String name) {
        return isAddress(name) ? IPAddress.isValid(name) : name.matches("(\\*\\.)?[\\w-][\\w.-]{0,252}");
    }

    private static boolean isAddress(String name) {
        return name.contains(":") || name.chars().allMatch(c -> c == '.' || Character.isDigit(c));
    }

    static String normalized(String name) {
        if (!isAddress(name)) {
            return name;
        }
        try {
            return InetAddress.getByName(name).getHostAddress();
        } catch (UnknownHostException e) {
            return name;
        }
    }

    private static X509Certificate readCertificate(Path file) throws IOException, GeneralSecurityException {
        try (var in = Files.newInputStream(file)) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }
}
