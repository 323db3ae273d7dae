package io.spg99.operations.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.testsupport.TestCa;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore.PrivateKeyEntry;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The operator's certificate: the forms that are read, the mistakes that are named, and changes of its files. */
class OperatorCertificateTest {

    @TempDir
    Path directory;

    private TlsIdentity issue(String name, TestCa.KeyType type) throws IOException {
        return new TestCa(directory.resolve(name)).issueForLocalhost(type);
    }

    @ParameterizedTest
    @EnumSource(TestCa.KeyType.class)
    void readsChainsAndTraditionalKeysWithCommentsAndWindowsLineEnds(TestCa.KeyType type) throws IOException {
        TlsIdentity files = issue("own", type);
        PrivateKeyInfo pkcs8 = PrivateKeyInfo.getInstance(Files.readAllBytes(files.keyDer()));
        String chain = Files.readString(files.certificate()) + "# the CA\n" + Files.readString(files.ca());

        for (String key : List.of(Files.readString(files.key()), traditional(pkcs8, type))) {
            String both = ("\uFEFF" + key + "Bag Attributes\n" + chain).replace("\n", "\r\n");
            assertEquals(2, PemPair.parse(both, both).getCertificateChain().length);
        }
    }

    @Test
    void namesWhatIsWrong() throws IOException {
        String certificate = Files.readString(issue("own", TestCa.KeyType.EC).certificate());
        String otherKey = Files.readString(issue("other", TestCa.KeyType.EC).key());
        String encrypted = otherKey.replace("PRIVATE KEY", "EC PRIVATE KEY")
                .replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n\n");

        assertRefused("does not belong", certificate, otherKey);
        assertRefused("is encrypted", certificate, encrypted);
        assertRefused("no PEM private key", certificate, certificate);
        assertRefused("no PEM certificate", otherKey, otherKey);
        assertRefused("incomplete", certificate.substring(0, 100), otherKey);
    }

    private static void assertRefused(String cause, String certificate, String key) {
        String message = String.valueOf(assertThrows(IOException.class, () -> PemPair.parse(certificate, key))
                .getMessage());
        assertTrue(message.contains(cause), message);
    }

    @Test
    void keepsTheOldPairUntilBothFilesAreReplaced() throws IOException {
        TlsIdentity used = issue("used", TestCa.KeyType.EC);
        TlsIdentity next = issue("next", TestCa.KeyType.EC);
        OperatorCertificate own = OperatorCertificate.of(ConfigFactory.parseMap(Map.of(
                        OperatorCertificate.CERTIFICATE,
                        used.certificate().toString(),
                        OperatorCertificate.KEY,
                        used.key().toString())))
                .orElseThrow();
        PrivateKeyEntry first = own.refresh();

        Files.move(next.certificate(), used.certificate(), StandardCopyOption.REPLACE_EXISTING);
        assertSame(first, own.refresh());
        Files.delete(used.key());
        assertSame(first, own.refresh());
        Files.createSymbolicLink(used.key(), next.key());

        assertNotEquals(first.getCertificate(), own.refresh().getCertificate());
    }

    @Test
    void aCertificateCopiedOverTheGeneratedOneIsKept() throws IOException {
        PlatformPki pki = PlatformPki.open(directory.resolve("pki"), Clock.systemUTC());
        Path generated = pki.gatewayServer(List.of()).certificate();
        String own = Files.readString(issue("own", TestCa.KeyType.EC).certificate());
        Files.writeString(generated, own);

        IOException refusal = assertThrows(IOException.class, () -> pki.gatewayServer(List.of()));

        assertTrue(String.valueOf(refusal.getMessage()).contains(OperatorCertificate.CERTIFICATE));
        assertEquals(own, Files.readString(generated));
    }

    @Test
    void aJoinedGatewayRenewsItsCertificateForANewName() throws IOException {
        PlatformPki.open(directory, Clock.systemUTC()).gatewayServer(List.of("db1"));
        IssuedIdentities joined = new IssuedIdentities(directory);
        Set<String> names = Set.of(PlatformPki.GATEWAY_SERVER);

        assertEquals(
                Set.of(),
                joined.due(names, List.of("db1", "::1"), Clock.systemUTC()).keySet());
        assertEquals(
                names,
                joined.due(names, List.of("db1", "spg99-api"), Clock.systemUTC())
                        .keySet());
    }

    /** OpenSSL names the curve inside a SEC1 key, and the JDK does not. */
    private static String traditional(PrivateKeyInfo pkcs8, TestCa.KeyType type) throws IOException {
        ASN1Sequence key = ASN1Sequence.getInstance(pkcs8.parsePrivateKey());
        return Pem.text(
                type + " PRIVATE KEY",
                type == TestCa.KeyType.RSA
                        ? key.getEncoded()
                        : new ECPrivateKey(
                                        256,
                                        ECPrivateKey.getInstance(key).getKey(),
                                        pkcs8.getPrivateKeyAlgorithm().getParameters())
                                .getEncoded());
    }
}
