package io.spg99.storage.object;

import java.net.URI;
import java.util.Optional;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class ObjectFixtures {

    private ObjectFixtures() {}

    public static S3ObjectStore s3ObjectStore(S3Settings settings, BucketLimits limits) {
        return new S3ObjectStore(settings, settings.isGoogle(), RequestObserver.NONE, limits);
    }

    public static S3Settings s3Settings(
            Optional<URI> endpoint,
            String region,
            String bucket,
            String prefix,
            Optional<S3Settings.Credentials> credentials) {
        return new S3Settings(endpoint, region, bucket, prefix, credentials, Optional.empty(), Optional.empty());
    }

    public static S3Settings.Credentials credentials(String accessKey, String secretKey) {
        return new S3Settings.Credentials(accessKey, secretKey, Optional.empty());
    }
}
