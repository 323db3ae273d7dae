package io.spg99.testsupport;

import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.RevokedSerials;
import io.spg99.base.tls.TlsIdentity;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** A certificate authority for tests. It writes {@code ca.crt} and all that it issues to one directory. */
public final class TestCa {

    /** The kind of key that a certificate has. */
    public enum KeyType {
        EC(256),
        /** A longer key takes a test's JVM ten seconds to generate. */
        RSA(2048);

        private final int bits;

        KeyType(int bits) {
            this.bits = bits;
        }

        private KeyPair generate() {
            try {
                KeyPairGenerator generator = KeyPairGenerator.getInstance(name());
                generator.initialize(bits);
                return generator.generateKeyPair();
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("every Java platform has " + this, e);
            }
        }
    }

    private static final AtomicLong SERIAL = new AtomicLong(1);

    private final Path directory;
    private final X500Name name;
    private final KeyPair keys = KeyType.EC.generate();
    private final Path certificate;

    public TestCa(Path directory) throws IOException {
        this(directory, "spg99 test CA");
    }

    public TestCa(Path directory, String commonName) throws IOException {
        this.directory = Files.createDirectories(directory);
        name = new X500Name("CN=" + commonName);
        certificate = directory.resolve("ca.crt");
        writePem(certificate, "CERTIFICATE", sign(name, keys, true));
    }

    /** Issues the identity of a part of the platform, which is valid for {@link TlsIdentity#SERVER_NAME}. */
    public TlsIdentity issue(String commonName) throws IOException {
        return issue(commonName, KeyType.EC, new GeneralName(GeneralName.dNSName, TlsIdentity.SERVER_NAME));
    }

    /** Issues the identity of a server that clients reach as {@code localhost} or {@code 127.0.0.1}. */
    public TlsIdentity issueForLocalhost(KeyType type) throws IOException {
        return issue(
                "localhost",
                type,
                new GeneralName(GeneralName.dNSName, "localhost"),
                new GeneralName(GeneralName.iPAddress, "127.0.0.1"));
    }

    /** Copies an identity and its CA into a directory, over the files of the same names. */
    public static TlsIdentity copy(TlsIdentity from, Path directory) throws IOException {
        Files.createDirectories(directory);
        return new TlsIdentity(
                copy(from.certificate(), directory),
                copy(from.key(), directory),
                copy(from.keyDer(), directory),
                copy(from.ca(), directory));
    }

    private static Path copy(Path file, Path directory) throws IOException {
        return Files.copy(file, directory.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
    }

    /** Makes {@code verifier} refuse the certificate of {@code removed}, and no other. */
    public static void revoke(TlsIdentity removed, TlsIdentity verifier) throws IOException, GeneralSecurityException {
        BigInteger serial =
                IdentityKeys.certificates(removed.certificate()).getFirst().getSerialNumber();
        Files.writeString(RevokedSerials.beside(verifier.ca()), new RevokedSerials(Set.of(serial)).text());
    }

    private TlsIdentity issue(String commonName, KeyType type, GeneralName... hosts) throws IOException {
        KeyPair own = type.generate();
        TlsIdentity identity = new TlsIdentity(
                directory.resolve(commonName + ".crt"),
                directory.resolve(commonName + ".key"),
                directory.resolve(commonName + ".pk8"),
                certificate);
        writePem(identity.certificate(), "CERTIFICATE", sign(new X500Name("CN=" + commonName), own, false, hosts));
        writePem(identity.key(), "PRIVATE KEY", own.getPrivate().getEncoded());
        Files.write(identity.keyDer(), own.getPrivate().getEncoded());
        Files.setPosixFilePermissions(identity.key(), PosixFilePermissions.fromString("rw-------"));
        Files.setPosixFilePermissions(identity.keyDer(), PosixFilePermissions.fromString("rw-------"));
        return identity;
    }

    private byte[] sign(X500Name subject, KeyPair subjectKeys, boolean ca, GeneralName... hosts) throws IOException {
        Instant now = Instant.now();
        JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                name,
                BigInteger.valueOf(SERIAL.getAndIncrement()),
                Date.from(now.minus(Duration.ofDays(1))),
                Date.from(now.plus(Duration.ofDays(1))),
                subject,
                subjectKeys.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(ca));
        if (hosts.length > 0) {
            builder.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(hosts));
        }
        try {
            return builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()))
                    .getEncoded();
        } catch (OperatorCreationException e) {
            throw new IllegalStateException("every Java platform has ECDSA", e);
        }
    }

    private static void writePem(Path file, String type, byte[] der) throws IOException {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        Files.writeString(file, "-----BEGIN " + type + "-----\n" + body + "\n-----END " + type + "-----\n");
    }
}
