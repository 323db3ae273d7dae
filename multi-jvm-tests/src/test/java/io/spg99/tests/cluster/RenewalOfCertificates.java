package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import org.awaitility.Awaitility;

/** A node that starts with a certificate in its last year must get a new one. */
final class RenewalOfCertificates {

    private RenewalOfCertificates() {}

    static void assertDue(Path certificate) throws IOException {
        assertTrue(end(certificate).isBefore(Instant.now().plus(Duration.ofDays(365))));
    }

    static void await(Path certificate) {
        Awaitility.await(certificate.toString())
                .atMost(WaitLimits.HANG)
                .until(() -> end(certificate).isAfter(Instant.now().plus(Duration.ofDays(700))));
    }

    private static Instant end(Path certificate) throws IOException {
        try (InputStream in = Files.newInputStream(certificate)) {
            X509Certificate read =
                    (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
            return read.getNotAfter().toInstant();
        } catch (CertificateException e) {
            throw new IOException(e);
        }
    }
}
