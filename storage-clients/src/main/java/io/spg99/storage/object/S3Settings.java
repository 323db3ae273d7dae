package io.spg99.storage.object;

import java.net.URI;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A bucket of S3, or of a server that speaks its protocol.
 *
 * @param endpoint    of another server than Amazon's; addressed by path, {@code <endpoint>/<bucket>/<key>}
 * @param prefix      of all keys, without a slash at its end; empty for none
 * @param credentials looked for where AWS's tools look for them if not given
 * @param caFile      PEM certificates that the server is verified with, instead of those of the Java runtime
 */
public record S3Settings(
        Optional<URI> endpoint,
        String region,
        String bucket,
        String prefix,
        Optional<Credentials> credentials,
        Optional<Path> caFile) {

    public S3Settings(
            Optional<URI> endpoint, String region, String bucket, String prefix, Optional<Credentials> credentials) {
        this(endpoint, region, bucket, prefix, credentials, Optional.empty());
    }

    /**
     * An access key.
     *
     * @param sessionToken of a key that is valid for some time
     */
    public record Credentials(String accessKey, String secretKey, Optional<String> sessionToken) {

        public Credentials(String accessKey, String secretKey) {
            this(accessKey, secretKey, Optional.empty());
        }

        @Override
        public String toString() {
            return "Credentials[accessKey=" + accessKey + "]";
        }
    }
}
