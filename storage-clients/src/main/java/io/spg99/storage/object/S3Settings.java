package io.spg99.storage.object;

import java.net.URI;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/**
 * A bucket of S3, or of a server that speaks its protocol.
 *
 * @param endpoint the URL of a server other than Amazon's, which is addressed by path:
 *     {@code <endpoint>/<bucket>/<key>}
 * @param prefix of all keys, without a slash at its end; empty for none
 * @param credentials if empty, they are looked up as AWS's tools do
 * @param caFile PEM certificates that the server is verified with, instead of those of the Java runtime
 * @param encryption what each write asks the server for; empty for the bucket's default
 */
public record S3Settings(
        Optional<URI> endpoint,
        String region,
        String bucket,
        String prefix,
        Optional<Credentials> credentials,
        Optional<Path> caFile,
        Optional<Encryption> encryption) {

    boolean isGoogle() {
        return endpoint.filter(S3Settings::isGoogle).isPresent();
    }

    /** Returns true for an endpoint of Google Cloud Storage: the global one, a regional one or a private one. */
    public static boolean isGoogle(URI endpoint) {
        return String.valueOf(endpoint.getHost()).toLowerCase(Locale.ROOT).matches(".+\\.googleapis\\.com\\.?");
    }

    /**
     * Server-side encryption.
     *
     * @param algorithm as the header {@code x-amz-server-side-encryption} has it
     * @param kmsKeyId empty for SSE-S3, and for the default key of SSE-KMS
     */
    public record Encryption(String algorithm, Optional<String> kmsKeyId) {

        public static final Encryption S3 = new Encryption("AES256", Optional.empty());

        public static Encryption kms(Optional<String> keyId) {
            return new Encryption("aws:kms", keyId);
        }
    }

    /**
     * An access key.
     *
     * @param sessionToken present for a temporary key
     */
    public record Credentials(String accessKey, String secretKey, Optional<String> sessionToken) {

        @Override
        public String toString() {
            return "Credentials[accessKey=" + accessKey + "]";
        }
    }
}
