package io.spg99.operations.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.tls.TlsIdentity;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.pkcs.jcajce.JcaPKCS10CertificationRequestBuilder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Certificates for keys that stay where they were made. */
class SigningTest {

    @TempDir
    Path directory;

    private PlatformPki authority;

    @BeforeEach
    void makeAuthority() throws IOException {
        authority = PlatformPki.open(directory.resolve("control"), Clock.systemUTC());
    }

    private static X509Certificate read(String pem) throws GeneralSecurityException {
        return (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII)));
    }

    private X509Certificate authorityCertificate() throws IOException, GeneralSecurityException {
        return read(Files.readString(authority.caCertificate()));
    }

    private static Set<String> names(X509Certificate certificate) throws GeneralSecurityException {
        return certificate.getSubjectAlternativeNames().stream()
                .map(name -> String.valueOf(name.get(1)))
                .collect(Collectors.toSet());
    }

    private static String request(String subject, KeyPair sent, KeyPair signer, String algorithm) throws Exception {
        return Pem.text(
                Pem.REQUEST,
                new JcaPKCS10CertificationRequestBuilder(new X500Name(subject), sent.getPublic())
                        .build(new JcaContentSignerBuilder(algorithm).build(signer.getPrivate()))
                        .getEncoded());
    }

    @Test
    void aRequestGetsTheNamesThatTheServerDecides() throws Exception {
        KeyPair pair = EcKeys.pair();
        String greedy = request("CN=spg99-member", pair, pair, "SHA256withECDSA");
        X509Certificate issued =
                read(authority.issue(TlsIdentity.SAFEKEEPER, List.of("db1"), SigningRequest.key(greedy)));
        issued.verify(authorityCertificate().getPublicKey());
        assertEquals("CN=spg99-safekeeper", issued.getSubjectX500Principal().getName());
        assertEquals(Set.of(TlsIdentity.SERVER_NAME), names(issued));
        assertEquals(pair.getPublic(), issued.getPublicKey());
        assertEquals(-1, issued.getBasicConstraints(), "no authority itself");
    }

    @Test
    void aGatewaysServerIsNamedAsItsClientsCallIt() throws Exception {
        SigningRequest request = SigningRequest.make();
        X509Certificate issued = read(authority.issue(
                PlatformPki.GATEWAY_SERVER, List.of("10.0.0.5", "db.example.com"), SigningRequest.key(request.text())));
        assertTrue(names(issued).containsAll(Set.of("localhost", "10.0.0.5", "db.example.com")));
        assertEquals(List.of("1.3.6.1.5.5.7.3.1"), issued.getExtendedKeyUsage(), "for servers only");
    }

    @Test
    void aGatewaysCertificateIsDueWhenItLacksAHost() throws IOException {
        Path joined = Files.createDirectory(directory.resolve("gateway"));
        String name = PlatformPki.GATEWAY_SERVER;
        List<String> hosts = List.of("10.0.0.5", "db.example.com");
        SigningRequest request = SigningRequest.make();
        request.save(joined, name, authority.issue(name, hosts, SigningRequest.key(request.text())));
        IssuedIdentities identities = new IssuedIdentities(joined);

        assertEquals(
                Set.of(), identities.due(Set.of(name), hosts, Clock.systemUTC()).keySet());
        assertEquals(
                Set.of(name),
                identities
                        .due(Set.of(name), List.of("new.example.com"), Clock.systemUTC())
                        .keySet());
    }

    @Test
    void aJoinedNodeFindsItsIdentitiesAndHasNoAuthority() throws IOException {
        Path joined = Files.createDirectory(directory.resolve("joined"));
        SigningRequest request = SigningRequest.make();
        request.save(
                joined,
                TlsIdentity.MEMBER,
                authority.issue(TlsIdentity.MEMBER, List.of(), SigningRequest.key(request.text())));
        assertFalse(PlatformPki.isIn(joined));
        PlatformPki.adopt(joined, Files.readString(authority.caCertificate()), Optional.empty());
        assertTrue(PlatformPki.isIn(joined));
        assertFalse(PlatformPki.isWholeIn(joined));

        IssuedIdentities identities = new IssuedIdentities(joined);
        TlsIdentity member = identities.internal(TlsIdentity.MEMBER);
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(member.key())));
        assertEquals(authority.fingerprint(), Pem.fingerprint(Files.readString(identities.caCertificate())));
        assertThrows(IOException.class, () -> identities.internal(TlsIdentity.GATEWAY));
    }

    /** With its key, as another control node has it. */
    @Test
    void anAuthorityGoesOnElsewhere() throws Exception {
        Path other = Files.createDirectory(directory.resolve("other"));
        PlatformPki.adopt(other, Files.readString(authority.caCertificate()), Optional.of(authority.key()));
        PlatformPki same = PlatformPki.open(other, Clock.systemUTC());
        assertEquals(authority.fingerprint(), same.fingerprint());
        read(Files.readString(same.internal(TlsIdentity.COMPUTE).certificate()))
                .verify(authorityCertificate().getPublicKey());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "request", "-----BEGIN CERTIFICATE REQUEST-----\n!\n-----END CERTIFICATE REQUEST-----\n"})
    void whatIsNoRequestIsRefused(String text) {
        assertThrows(IOException.class, () -> SigningRequest.key(text));
    }

    @Test
    void aRequestForSomebodyElsesKeyOrAnotherKindIsRefused() throws Exception {
        String stolen = request("CN=node", EcKeys.pair(), EcKeys.pair(), "SHA256withECDSA");
        assertTrue(String.valueOf(assertThrows(IOException.class, () -> SigningRequest.key(stolen))
                        .getMessage())
                .contains("its own key"));
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        KeyPair rsa = generator.generateKeyPair();
        String other = request("CN=node", rsa, rsa, "SHA256withRSA");
        assertTrue(String.valueOf(assertThrows(IOException.class, () -> SigningRequest.key(other))
                        .getMessage())
                .contains("P-256"));
        byte[] damaged = Pem.content(SigningRequest.make().text());
        damaged[damaged.length / 2] ^= 1;
        String text = "-----BEGIN CERTIFICATE REQUEST-----\n"
                + Base64.getEncoder().encodeToString(damaged) + "\n-----END CERTIFICATE REQUEST-----\n";
        assertThrows(IOException.class, () -> SigningRequest.key(text));
        assertNotEquals(SigningRequest.make().text(), SigningRequest.make().text());
    }
}
