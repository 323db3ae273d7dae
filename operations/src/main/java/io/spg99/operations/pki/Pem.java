package io.spg99.operations.pki;

import io.spg99.base.text.Digests;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.Optional;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;
import org.bouncycastle.util.io.pem.PemWriter;

/** Converts keys and certificates to and from PEM. */
public final class Pem {

    static final String CERTIFICATE = "CERTIFICATE";
    static final String PRIVATE_KEY = "PRIVATE KEY";
    static final String REQUEST = "CERTIFICATE REQUEST";

    private Pem() {}

    static String text(String type, byte[] content) {
        StringWriter text = new StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(new PemObject(type, content));
        } catch (IOException e) {
            throw new UncheckedIOException("text can be written in memory", e);
        }
        return text.toString();
    }

    /** @throws IOException if there is nothing in the text that has the form of PEM */
    static byte[] content(String text) throws IOException {
        try (PemReader reader = new PemReader(new StringReader(text))) {
            PemObject object = reader.readPemObject();
            if (object == null) {
                throw new IOException("it contains no PEM data");
            }
            return object.getContent();
        }
    }

    /** Returns the SHA-256 of the first certificate in the text, in hexadecimal. */
    public static String fingerprint(String certificate) throws IOException {
        return fingerprint(content(certificate));
    }

    /** Returns the certificate with that fingerprint, if it is among those in the text. */
    public static Optional<String> find(String certificates, String fingerprint) throws IOException {
        try (PemReader reader = new PemReader(new StringReader(certificates))) {
            for (PemObject object = reader.readPemObject(); object != null; object = reader.readPemObject()) {
                if (fingerprint(object.getContent()).equals(fingerprint)) {
                    return Optional.of(text(CERTIFICATE, object.getContent()));
                }
            }
            return Optional.empty();
        }
    }

    static String text(X509Certificate certificate) {
        return text(CERTIFICATE, encoded(certificate));
    }

    static String fingerprint(X509Certificate certificate) {
        return fingerprint(encoded(certificate));
    }

    private static byte[] encoded(X509Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("a certificate that was read can be written", e);
        }
    }

    static String fingerprint(byte[] certificate) {
        return HexFormat.of().formatHex(Digests.sha256().digest(certificate));
    }
}
