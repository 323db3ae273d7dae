package io.spg99.server.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.operations.pki.PlatformPki;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a pod decides while no control node answers. {@code ChartPodsIT} has pods that join. */
class PodJoiningTest {

    private Path directory;
    private Path files;
    private Path pki;

    @BeforeEach
    void mount(@TempDir Path temporary) throws IOException {
        directory = temporary;
        files = Files.createDirectory(directory.resolve("files"));
        pki = directory.resolve("data/pki");
        Files.writeString(files.resolve("token"), "token");
    }

    /** The only seed is a control node at 127.0.0.1, and nothing can listen on port 0. */
    private String obstacle(String role, int clusterPort) throws IOException {
        Path config = Files.writeString(
                directory.resolve("node.conf"), """
                spg99 {
                  node { roles = [%s], data = "%s" }
                  address.advertise = "127.0.0.1"
                  cluster { port = %d, seeds = ["127.0.0.1:17355"] }
                  control.port = 0
                }
                """.formatted(role, directory.resolve("data"), clusterPort));
        return new PodJoining(NodeFile.read(config), files, line -> {})
                .attempt()
                .orElse("starts");
    }

    private void publishCa(Path of) throws IOException {
        Files.copy(PlatformPki.open(of, Clock.systemUTC()).caCertificate(), files.resolve("ca.crt"));
    }

    @Test
    void onlyTheFirstSeedStartsWithoutAPlatform() throws IOException {
        assertEquals("starts", obstacle("control", 17355));
        assertTrue(obstacle("control", 17356).contains("put the CA into the ConfigMap"));
    }

    @Test
    void anEmptyFirstSeedCreatesNoSecondPlatform() throws IOException {
        publishCa(directory.resolve("lost"));
        assertTrue(obstacle("control", 17355).contains("the namespace has had a platform"));
    }

    @Test
    void aNodeJoinsAgainOnlyIfItsCertificateIsRevoked() throws Exception {
        publishCa(pki);
        Path certificate = PlatformPki.open(pki, Clock.systemUTC())
                .internal(TlsIdentity.MEMBER)
                .certificate();
        Files.writeString(files.resolve("revoked"), "1\n");
        assertEquals("starts", obstacle("compute", 17356));

        Files.writeString(
                files.resolve("revoked"),
                IdentityKeys.certificates(certificate).getFirst().getSerialNumber() + "\n");
        assertEquals("Waiting for a control pod.", obstacle("compute", 17356));
    }
}
