package io.spg99.server.settings;

import com.typesafe.config.Config;
import io.spg99.base.socket.PortRange;
import io.spg99.server.settings.ObjectStorage.Mistake;
import io.spg99.storage.object.BucketTrust;
import io.spg99.storage.object.S3Settings;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Finds the mistakes in the settings of a bucket that show without asking the server. */
final class S3Mistakes {

    private static final String S3 = "spg99.object-storage.s3.";

    /**
     * This pattern is wider than Amazon's rule, because other servers allow underscores and longer names. An ARN is
     * passed on.
     */
    private static final Pattern BUCKET = Pattern.compile("[a-z0-9][a-z0-9._-]{1,220}[a-z0-9]|arn:\\S+");

    private static final Pattern REGION = Pattern.compile("[^\\s/]+");

    private S3Mistakes() {}

    /** No message repeats a value, because a URL may contain a password. */
    static Optional<Mistake> first(Config root) {
        String bucket = root.getString(S3 + "bucket");
        if (bucket.isEmpty()) {
            return mistake("bucket", "must be set when the kind is s3");
        }
        if (!BUCKET.matcher(bucket).matches()) {
            return mistake(
                    "bucket",
                    "must be the bucket's name alone, without s3:// or a path: at least three"
                            + " lower-case letters, digits, dots or hyphens");
        }
        String endpoint = root.getString(S3 + "endpoint");
        if (!endpoint.isEmpty() && !isUrl(endpoint)) {
            return mistake(
                    "endpoint",
                    "must be a URL with https:// or http://, a host and no credentials,"
                            + " such as \"https://s3.example.com:9000\"");
        }
        if (!REGION.matcher(root.getString(S3 + "region")).matches()) {
            return mistake("region", "must be the code of a region, such as eu-central-1");
        }
        if (!root.getString(S3 + "access-key").isEmpty()
                && root.getString(S3 + "secret-key").isEmpty()) {
            return mistake("secret-key", "must be set when access-key is set");
        }
        String encryption = root.getString(S3 + "encryption");
        if (!Set.of("default", "sse-s3", "sse-kms").contains(encryption)) {
            return mistake("encryption", "must be default, sse-s3 or sse-kms");
        }
        if (!encryption.equals("default") && !endpoint.isEmpty() && S3Settings.isGoogle(URI.create(endpoint))) {
            return mistake("encryption", "must be default for Google Cloud Storage: set the key on the bucket instead");
        }
        String key = root.getString(S3 + "kms-key-id");
        if (!key.isEmpty() && !encryption.equals("sse-kms")) {
            return mistake("kms-key-id", "needs encryption = sse-kms");
        }
        if (!key.matches("[!-~]*")) {
            return mistake("kms-key-id", "must be the ID, the ARN or the alias of a key, without spaces");
        }
        String ca = root.getString(S3 + "ca-file");
        if (!ca.isEmpty() && !hasCertificates(ca)) {
            return mistake("ca-file", "must name a readable file with CA certificates in PEM format");
        }
        return Optional.empty();
    }

    private static boolean isUrl(String text) {
        try {
            URI url = new URI(text);
            return ("https".equalsIgnoreCase(url.getScheme()) || "http".equalsIgnoreCase(url.getScheme()))
                    && url.getHost() != null
                    && url.getUserInfo() == null
                    && url.getPort() <= PortRange.MAX_PORT;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    private static boolean hasCertificates(String file) {
        try {
            return BucketTrust.read(Path.of(file)).length > 0;
        } catch (IOException e) {
            return false;
        }
    }

    private static Optional<Mistake> mistake(String setting, String why) {
        return Optional.of(new Mistake(S3 + setting, why));
    }
}
