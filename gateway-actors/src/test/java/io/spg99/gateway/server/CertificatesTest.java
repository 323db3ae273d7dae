package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.gateway.settings.GatewaySettings;
import io.spg99.pgwire.Protocol;
import io.spg99.testrules.Slow;
import io.spg99.testsupport.TestCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.Certificate;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Certificates that are replaced while the Gateway runs, and TLS sessions that are resumed. */
@ExtendWith(SharedPostgres.class)
@Slow.Sql
class CertificatesTest {

    @Test
    void givenNewCertificateFiles_thenNewConnectionsSeeThemAndOpenOnesStay(
            GatewayPostgres postgres, @TempDir Path directory) throws Exception {
        GatewayCertificates certificates = GatewayCertificates.issue(directory);
        GatewayFixture gateway = new GatewayFixture(postgres, """
                tls.server-certificate = "%s"
                tls.server-key = "%s"
                tls.reload-interval = 50ms
                """.formatted(
                certificates.server().certificate(), certificates.server().key()));
        gateway.databases.awake();
        Path firstCa = Files.copy(certificates.ca(), directory.resolve("first.pem"));
        try (Connection open = gateway.connect(trusting(gateway, firstCa))) {
            Files.writeString(certificates.server().key(), "in the middle of a change");
            assertOne(open);
            GatewayCertificates.issue(directory);
            Awaitility.await("the new certificate")
                    .ignoreExceptionsInstanceOf(SQLException.class)
                    .until(() -> {
                        gateway.connect(trusting(gateway, certificates.ca())).close();
                        return true;
                    });
            assertThrows(SQLException.class, () -> gateway.connect(trusting(gateway, firstCa)));
            assertOne(open);
        } finally {
            gateway.stop();
        }
    }

    @Test
    void givenTheOperatorsCertificate_thenLoginsBindToItAlsoAfterItChanges(
            GatewayPostgres postgres, @TempDir Path directory) throws Exception {
        TlsIdentity first = new TestCa(directory.resolve("first")).issueForLocalhost(TestCa.KeyType.EC);
        TlsIdentity second = new TestCa(directory.resolve("second")).issueForLocalhost(TestCa.KeyType.EC);
        AtomicReference<PrivateKeyEntry> pair = new AtomicReference<>(pair(first));
        GatewayFixture gateway = new GatewayFixture(postgres, "");
        GatewayServer own = gateway.start(GatewaySettings.from(
                GatewayFixture.config(postgres.certificates(), "tls.reload-interval = 50ms"), Optional.of(pair::get)));
        gateway.databases.awake();
        String url = "jdbc:postgresql://localhost:" + own.port() + "/" + GatewayPostgres.DATABASE;
        try (Connection open = DriverManager.getConnection(url, trusting(gateway, first.ca()))) {
            pair.set(pair(second));
            Awaitility.await("the new certificate")
                    .ignoreExceptionsInstanceOf(SQLException.class)
                    .until(() -> {
                        DriverManager.getConnection(url, trusting(gateway, second.ca()))
                                .close();
                        return true;
                    });
            assertOne(open);
            assertEquals(
                    IdentityKeys.certificates(postgres.certificates().server().certificate())
                            .getFirst(),
                    shownToThePlatform(own.port()));
        } finally {
            own.stop(Duration.ZERO).toCompletableFuture().join();
            gateway.stop();
        }
    }

    private static PrivateKeyEntry pair(TlsIdentity files) throws Exception {
        return new PrivateKeyEntry(
                IdentityKeys.privateKey(files.keyDer()),
                IdentityKeys.certificates(files.certificate()).toArray(Certificate[]::new));
    }

    private static Certificate shownToThePlatform(int port) throws Exception {
        try (SSLSocket socket = (SSLSocket) client().getSocketFactory().createSocket("localhost", port)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setServerNames(List.of(new SNIHostName(Protocol.PLATFORM_SERVER_NAME)));
            parameters.setApplicationProtocols(new String[] {Protocol.ALPN});
            socket.setSSLParameters(parameters);
            return socket.getSession().getPeerCertificates()[0];
        }
    }

    /** As other tools write them. */
    @ParameterizedTest
    @ValueSource(strings = {"one file", "CRLF", "remarks", "RSA"})
    void givenFilesOfAnotherForm_thenTheyServe(String form, GatewayPostgres postgres, @TempDir Path directory)
            throws Exception {
        GatewayCertificates certificates =
                GatewayCertificates.issue(directory, form.equals("RSA") ? TestCa.KeyType.RSA : TestCa.KeyType.EC);
        String both = Files.readString(certificates.server().key())
                + Files.readString(certificates.server().certificate());
        for (Path file :
                List.of(certificates.server().key(), certificates.server().certificate())) {
            String pem = Files.readString(file);
            Files.writeString(
                    file,
                    switch (form) {
                        case "one file" -> both;
                        case "CRLF" -> pem.replace("\n", "\r\n");
                        case "remarks" -> "Bag Attributes\n" + pem + "\n# renewed in May\n";
                        default -> pem;
                    });
        }
        GatewayFixture gateway = new GatewayFixture(
                postgres,
                "tls { server-certificate = \"%s\", server-key = \"%s\" }"
                        .formatted(
                                certificates.server().certificate(),
                                certificates.server().key()));
        gateway.databases.awake();
        try (Connection open = gateway.connect(trusting(gateway, certificates.ca()))) {
            assertOne(open);
        } finally {
            gateway.stop();
        }
    }

    private static Properties trusting(GatewayFixture gateway, Path ca) {
        Properties properties = gateway.properties();
        properties.setProperty("sslrootcert", ca.toString());
        properties.setProperty("channelBinding", "require");
        return properties;
    }

    private static void assertOne(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT 1")) {
            rows.next();
            assertEquals(1, rows.getInt(1));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void givenClientThatWasHere_whenItComesAgain_thenItsTlsSessionIsResumedUntilTheCertificateChanges(
            String version, GatewayPostgres postgres, @TempDir Path directory) throws Exception {
        GatewayCertificates certificates = GatewayCertificates.issue(directory);
        GatewayFixture gateway = new GatewayFixture(postgres, """
                tls.server-certificate = "%s"
                tls.server-key = "%s"
                tls.reload-interval = 50ms
                """.formatted(
                certificates.server().certificate(), certificates.server().key()));
        SSLContext client = client();
        try {
            SSLSession first = session(gateway, client, version);
            assertEquals(version, first.getProtocol());
            for (int i = 0; i < 3; i++) {
                assertEquals(
                        first.getCreationTime(),
                        session(gateway, client, version).getCreationTime());
            }
            SSLSession stranger = session(gateway, client(), version);
            assertNotEquals(first.getCreationTime(), stranger.getCreationTime());
            GatewayCertificates.issue(directory);
            Awaitility.await("a session of the new certificate")
                    .until(() -> session(gateway, client, version).getCreationTime() != first.getCreationTime());
        } finally {
            gateway.stop();
        }
    }

    private static SSLContext client() throws GeneralSecurityException {
        SSLContext client = SSLContext.getInstance("TLS");
        client.init(null, new TrustManager[] {new RawClient.TrustAll()}, null);
        return client;
    }

    /** Of a connection that has got as far as the password; by then whatever it takes to resume it has come. */
    private static SSLSession session(GatewayFixture gateway, SSLContext client, String version) throws Exception {
        try (RawClient raw = new RawClient(gateway.server.port())) {
            raw.sslRequest().answer();
            raw.startTls(client, version);
            raw.startup(3 << 16, Map.of("user", GatewayPostgres.USER, "database", GatewayPostgres.DATABASE));
            assertTrue(raw.message().startsWith("R"));
            return raw.tlsSession();
        }
    }
}
