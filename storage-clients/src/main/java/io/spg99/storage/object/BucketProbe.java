package io.spg99.storage.object;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Tries a bucket with short time limits, and explains a failure. It repeats no text of the server but error codes. */
public final class BucketProbe implements AutoCloseable {

    /** Why the bucket cannot be used, and what to change. */
    public record Fault(String cause, String fix) {}

    /** @param serverTime the Date header of the response, if there was one */
    public record Listing(Optional<Fault> fault, Optional<Instant> serverTime) {}

    private static final String S3 = "spg99.object-storage.s3.";

    private static final int FORBIDDEN = 403;

    private static final byte[] CONTENT = "0123456789".getBytes(StandardCharsets.US_ASCII);

    private final S3Settings settings;
    private final S3ObjectStore store;

    /** @param limit for each call, with its retries */
    public BucketProbe(S3Settings settings, RequestObserver observer, Duration limit) {
        this.settings = settings;
        this.store = new S3ObjectStore(settings, settings.isGoogle(), observer, BucketLimits.ofProbe(limit));
    }

    /**
     * Reads an object that does not exist. That is the cheapest request whose answer tells a missing bucket and wrong
     * credentials from a working bucket.
     */
    public Optional<Fault> readMissing() {
        try {
            store.readAtMost(new ObjectRange("probe/missing", 0, CONTENT.length));
            return Optional.empty();
        } catch (IOException e) {
            return e.getCause() instanceof NoSuchKeyException ? Optional.empty() : Optional.of(explain("read", e));
        }
    }

    /** Always uses the same key, so that repeated calls leave at most one object if deletions fail. */
    public Optional<Fault> writeAndDelete() {
        String key = "probe/health";
        String action = "write";
        try {
            store.putIfAbsent(key, CONTENT);
            action = "delete";
            store.delete(key);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(explain(action, e));
        }
    }

    /** Lists one key. It writes nothing. */
    public Listing list() {
        String prefix = settings.prefix().isEmpty() ? "" : settings.prefix() + "/";
        try {
            SdkHttpResponse response = store.client()
                    .listObjectsV2(request ->
                            request.bucket(settings.bucket()).prefix(prefix).maxKeys(1))
                    .sdkHttpResponse();
            return new Listing(Optional.empty(), date(response));
        } catch (S3Exception e) {
            return new Listing(
                    Optional.of(explain("list", e)), date(e.awsErrorDetails().sdkHttpResponse()));
        } catch (SdkException e) {
            return new Listing(Optional.of(explain("list", e)), Optional.empty());
        }
    }

    /** Writes an object under {@code probe/} twice, checks its encryption, reads a part of it, and deletes it. */
    public Optional<Fault> write() {
        String key = "probe/" + UUID.randomUUID();
        try {
            store.putIfAbsent(key, CONTENT);
        } catch (IOException e) {
            return Optional.of(explain("write", e));
        }
        Optional<Fault> fault = use(key);
        try {
            store.delete(key);
            return fault;
        } catch (IOException e) {
            return fault.or(() -> Optional.of(explain("delete", e)));
        }
    }

    private Optional<Fault> use(String key) {
        try {
            if (store.putIfAbsent(key, CONTENT)) {
                return Optional.of(noConditionalWrites());
            }
            Optional<String> wanted = settings.encryption().map(S3Settings.Encryption::algorithm);
            if (wanted.isPresent() && !store.encryptionOf(key).equals(wanted)) {
                return Optional.of(new Fault(
                        "the server ignores the request to encrypt objects with " + wanted.get(),
                        "use a server that supports it, or correct " + S3 + "encryption"));
            }
            return Arrays.equals(store.read(key, 2, 3), Arrays.copyOfRange(CONTENT, 2, 5))
                    ? Optional.empty()
                    : Optional.of(new Fault(
                            "the server returns wrong bytes for a part of an object",
                            "use a server that honours the Range header"));
        } catch (IOException e) {
            return Optional.of(explain("read", e));
        }
    }

    private static Fault noConditionalWrites() {
        return new Fault(
                "the server does not honour If-None-Match, so two writers could overwrite each other's objects",
                "use a server that honours it, such as Amazon S3 or SeaweedFS");
    }

    private Fault explain(String action, Exception failure) {
        String server = settings.endpoint().map(URI::toString).orElse("Amazon S3 in " + settings.region());
        Throwable last = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof S3Exception refusal) {
                return refused(action, refusal);
            }
            if (cause instanceof SSLException) {
                return new Fault(
                        "the TLS connection to %s failed: %s".formatted(server, cause.getMessage()),
                        "check the scheme and host of %sendpoint; for a private CA, set %sca-file".formatted(S3, S3));
            }
            if (String.valueOf(cause.getMessage()).startsWith("Unable to load credentials")) {
                return new Fault(
                        "no credentials were found",
                        "set %saccess-key and secret-key, or give this machine a role".formatted(S3));
            }
            last = cause;
        }
        boolean timedOut = last instanceof ApiCallTimeoutException || last instanceof ApiCallAttemptTimeoutException;
        return new Fault(
                "the request to %s failed: %s".formatted(server, timedOut ? "no answer in time" : last.getMessage()),
                "check %sendpoint, the firewall, and that the server runs".formatted(S3));
    }

    private Fault refused(String action, S3Exception refusal) {
        String code = Optional.ofNullable(refusal.awsErrorDetails().errorCode()).orElse("");
        Optional<String> region =
                refusal.awsErrorDetails().sdkHttpResponse().firstMatchingHeader("x-amz-bucket-region");
        return switch (code) {
            case "NoSuchBucket", "InvalidBucketName" ->
                new Fault(
                        "the bucket %s does not exist".formatted(settings.bucket()),
                        "create it, or correct " + S3 + "bucket");
            case "InvalidAccessKeyId" ->
                new Fault("the server does not know the access key", "correct " + S3 + "access-key");
            case "SignatureDoesNotMatch" ->
                new Fault("the secret key does not belong to the access key", "correct " + S3 + "secret-key");
            case "ExpiredToken", "InvalidToken", "InvalidTokenId" ->
                new Fault("the session token is invalid or has expired", "renew " + S3 + "session-token");
            case "RequestTimeTooSkewed" ->
                new Fault("the server rejects the time of this machine", "synchronize the clock with NTP");
            case "PermanentRedirect",
                    "AuthorizationHeaderMalformed",
                    "InvalidRegion",
                    "IllegalLocationConstraintException" ->
                new Fault(
                        "the bucket is not in the region " + settings.region(),
                        "set %sregion to %s".formatted(S3, region.orElse("the bucket's region")));
            default -> refusedWithOtherCode(action, refusal, code);
        };
    }

    private Fault refusedWithOtherCode(String action, S3Exception refusal, String code) {
        if (action.equals("write")
                && settings.encryption().isPresent()
                && refusal.statusCode() != S3ObjectStore.UNAVAILABLE) {
            return new Fault(
                    "the server refuses to write an encrypted object, with status %d %s"
                            .formatted(refusal.statusCode(), code)
                            .strip(),
                    ("check %sencryption and kms-key-id, that the server has that key, and that the credentials"
                                    + " have s3:PutObject, kms:GenerateDataKey and kms:Decrypt")
                            .formatted(S3));
        }
        return switch (refusal.statusCode()) {
            case S3ObjectStore.NOT_IMPLEMENTED ->
                action.equals("write") ? noConditionalWrites() : unexpected(action, refusal, code);
            case FORBIDDEN ->
                new Fault(
                        "the credentials may not %s objects in the bucket %s".formatted(action, settings.bucket()),
                        "allow them s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject");
            default -> unexpected(action, refusal, code);
        };
    }

    private static Fault unexpected(String action, S3Exception refusal, String code) {
        return new Fault(
                "the server answers a request to %s objects with status %d %s"
                        .formatted(action, refusal.statusCode(), code)
                        .strip(),
                "check %sprefix, and that %sendpoint is the address of an S3 API".formatted(S3, S3));
    }

    private static Optional<Instant> date(SdkHttpResponse response) {
        try {
            return response.firstMatchingHeader("Date")
                    .map(text -> DateTimeFormatter.RFC_1123_DATE_TIME.parse(text, Instant::from));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    @Override
    public void close() {
        store.close();
    }
}
