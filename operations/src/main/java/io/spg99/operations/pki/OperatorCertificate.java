package io.spg99.operations.pki;

import com.typesafe.config.Config;
import io.spg99.base.text.SavedText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore.PrivateKeyEntry;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The certificate and key of {@code spg99.tls}, which the Gateway and the API show to clients. All methods block. */
public final class OperatorCertificate {

    public static final String CERTIFICATE = "spg99.tls.certificate";
    public static final String KEY = "spg99.tls.key";

    /** Even a long chain needs only a hundredth of this limit. */
    private static final int MAX_FILE_BYTES = 1 << 20;

    private final Path certificate;
    private final Path key;

    /** The contents that {@link #pair} was read from. A rename or a swapped link can leave time and size the same. */
    private List<String> contents;

    private PrivateKeyEntry pair;

    /** The last problem that was logged, so that each is logged once. */
    private String problem = "";

    private OperatorCertificate(Path certificate, Path key) throws IOException {
        this.certificate = certificate;
        this.key = key;
        contents = read();
        pair = parse(contents);
    }

    public static boolean isSet(Config settings) {
        return !settings.getString(CERTIFICATE).isEmpty()
                || !settings.getString(KEY).isEmpty();
    }

    /**
     * Returns empty if the settings name no certificate.
     *
     * @throws IOException with a message that names the cause and what to do
     */
    public static Optional<OperatorCertificate> of(Config settings) throws IOException {
        if (!isSet(settings)) {
            return Optional.empty();
        }
        String certificate = settings.getString(CERTIFICATE);
        String key = settings.getString(KEY);
        if (certificate.isEmpty() || key.isEmpty()) {
            throw new IOException("set both %s and %s; they can name the same file".formatted(CERTIFICATE, KEY));
        }
        return Optional.of(new OperatorCertificate(Path.of(certificate), Path.of(key)));
    }

    /** Reads the files again. Returns the same object as before if they are unchanged or cannot be used. */
    public synchronized PrivateKeyEntry refresh() {
        try {
            List<String> now = read();
            if (!now.equals(contents)) {
                pair = parse(now);
                contents = now;
                log().info("loaded a new certificate: file={}", certificate);
            }
            problem = "";
        } catch (IOException e) {
            String message = String.valueOf(e.getMessage());
            if (!message.equals(problem)) {
                problem = message;
                log().warn(
                                "keeping the current certificate, because {}: certificate={} key={}",
                                message,
                                certificate,
                                key);
            }
        }
        return pair;
    }

    private static PrivateKeyEntry parse(List<String> contents) throws IOException {
        return PemPair.parse(contents.getFirst(), contents.getLast());
    }

    private List<String> read() throws IOException {
        return List.of(read(certificate), read(key));
    }

    private static String read(Path file) throws IOException {
        if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
            throw new IOException(file + " is missing, or this user cannot read it");
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            if (bytes.length > MAX_FILE_BYTES) {
                throw new IOException(file + " is too large for a certificate or a key");
            }
            return SavedText.decodeLeniently(bytes);
        }
    }

    /** The logger is no constant, because this class checks the settings before the log's directory is known. */
    private static Logger log() {
        return LoggerFactory.getLogger(OperatorCertificate.class);
    }
}
