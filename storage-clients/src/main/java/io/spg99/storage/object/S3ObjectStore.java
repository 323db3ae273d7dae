package io.spg99.storage.object;

import io.spg99.base.thread.Parallel;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.NoSuchBucketException;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/**
 * Object storage in a bucket. The server must honour {@code If-None-Match: *} on writes, or Google's equivalent header
 * ({@link GoogleStorage}), because that keeps a key from being written twice. The client retries transient failures
 * with backoff. A repeated put may find the object that it has written itself, and recognises it by a random ID in its
 * metadata.
 */
public final class S3ObjectStore implements ObjectStore, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(S3ObjectStore.class);

    /**
     * Larger files are uploaded in parts of at least this size, and each part can be retried alone. S3 requires at
     * least 5 MB.
     */
    static final int PART = 16 << 20;

    /** S3 accepts no more parts for one object. */
    private static final int MOST_PARTS = 10_000;

    private static final int MEGABYTE = 1 << 20;

    /** An upload's timeout grows with its size, at this rate in bytes per second. */
    private static final long SLOWEST = 64 * 1024;

    /** One call reads or deletes with this many requests at once. */
    public static final int PARALLEL_REQUESTS = 32;

    /** One put sends this many parts at once. */
    private static final int PARALLEL_PARTS = 8;

    /** A call's timeout allows it to send its body this many times. */
    private static final int SENDINGS = 5;

    /** The most attempts of a put that conflicts with another client's put. */
    private static final int CONFLICT_ATTEMPTS = 5;

    /** The time limit for each call of a {@link ConditionalWriteCheck}, which is repeated later if nobody answers. */
    private static final Duration PROBE_LIMIT = Duration.ofSeconds(10);

    /** The pause before the second attempt of a conflicting put. It doubles with each further attempt. */
    private static final Duration CONFLICT_PAUSE = Duration.ofMillis(200);

    /** The range of a request that only asks whether an object exists. */
    static final String FIRST_BYTE = "bytes=0-0";

    /** The name of the metadata that tells which call has written an object. */
    private static final String PUT_ID = "spg99-put";

    static final int NOT_FOUND = 404;
    static final int CONFLICT = 409;
    static final int PRECONDITION_FAILED = 412;
    static final int RANGE_NOT_SATISFIABLE = 416;
    static final int NOT_IMPLEMENTED = 501;
    static final int UNAVAILABLE = 503;

    private final S3Client client;

    /**
     * The client for uploads. Their answer comes only when the last byte has arrived, which can be long after the
     * kernel has accepted that byte.
     */
    private final S3Client sender;

    private final List<BucketConnections> pools;
    private final AnswerTimes readTimes;
    private final ConditionalWriteCheck conditions;
    private final boolean google;
    private final String bucket;
    private final String prefix;
    private final @Nullable String encryption;
    private final @Nullable String kmsKeyId;
    private final BucketLimits limits;

    public S3ObjectStore(S3Settings settings, RequestObserver observer) {
        this(settings, settings.isGoogle(), observer, BucketLimits.DEFAULT);
    }

    /** @param google the server is Google Cloud Storage */
    S3ObjectStore(S3Settings settings, boolean google, RequestObserver observer, BucketLimits limits) {
        this.google = google;
        this.bucket = settings.bucket();
        this.prefix = settings.prefix().isEmpty() ? "" : settings.prefix() + "/";
        this.encryption =
                settings.encryption().map(S3Settings.Encryption::algorithm).orElse(null);
        this.kmsKeyId =
                settings.encryption().flatMap(S3Settings.Encryption::kmsKeyId).orElse(null);
        this.limits = limits;
        AwsCredentialsProvider credentials = settings.credentials()
                .<AwsCredentialsProvider>map(given -> StaticCredentialsProvider.create(credentials(given)))
                // This supplier reads ~/.aws/credentials again when the file changes.
                .orElseGet(() -> DefaultCredentialsProvider.builder()
                        .profileFile(ProfileFileSupplier.defaultSupplier())
                        .build());
        BucketConnections asking =
                new BucketConnections(limits.attempt(), limits.leastWait(), settings.caFile(), observer);
        BucketConnections sending = new BucketConnections(
                limits.attempt().plusSeconds(PART / SLOWEST), limits.leastWait(), settings.caFile(), observer);
        this.readTimes = asking.timesOf(RequestObserver.Operation.GET);
        this.conditions = new ConditionalWriteCheck(new CheckRequests(), bucket, encryption != null);
        this.pools = List.of(asking, sending);
        this.client = client(settings, credentials, asking);
        this.sender = client(settings, credentials, sending);
    }

    private S3Client client(S3Settings settings, AwsCredentialsProvider credentials, BucketConnections connections) {
        S3ClientBuilder builder = S3Client.builder()
                .region(Region.of(settings.region()))
                .credentialsProvider(credentials)
                .serviceConfiguration(S3Configuration.builder()
                        // "Expect: 100-continue" costs a round trip, and not every server answers it.
                        .expectContinueEnabled(false)
                        // Google and Cloudflare R2 do not decode a body that is signed in chunks.
                        .chunkedEncodingEnabled(false)
                        .build())
                // Not every server knows the newer checksums. All know Content-MD5, which some buckets insist on.
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .httpClient(connections)
                .overrideConfiguration(override -> override.apiCallAttemptTimeout(limits.attempt())
                        .apiCallTimeout(limits.call())
                        .retryStrategy(limits.retryStrategy()));
        settings.endpoint()
                .ifPresent(endpoint -> builder.endpointOverride(endpoint).forcePathStyle(true));
        if (google) {
            builder.putAuthScheme(new GoogleStorage(settings.region()));
        }
        return builder.build();
    }

    private static AwsCredentials credentials(S3Settings.Credentials given) {
        return given.sessionToken()
                .<AwsCredentials>map(token -> AwsSessionCredentials.create(given.accessKey(), given.secretKey(), token))
                .orElseGet(() -> AwsBasicCredentials.create(given.accessKey(), given.secretKey()));
    }

    /**
     * Puts a small object twice. A server that takes it the second time would let one writer replace another's objects.
     *
     * @throws IOException if it does. If the server does not answer, the next put checks it, and fails for the same reason
     */
    public void requireConditionalWrites() throws IOException {
        conditions.require();
    }

    private final class CheckRequests implements ConditionalWriteCheck.Requests {
        @Override
        public boolean put(String key) throws IOException {
            return S3ObjectStore.this.put(name(key), UploadBody.of(new byte[0]), this::hurry);
        }

        @Override
        public boolean putInParts(String key) throws IOException {
            String name = name(key);
            return putUnlessThere(
                    name,
                    metadata -> putParts(
                            name, metadata, upload -> List.of(putPart(name, upload, 1, UploadBody.of(new byte[1])))));
        }

        @Override
        public void delete(String key) throws IOException {
            try {
                client.deleteObject(
                        request -> request.bucket(bucket).key(name(key)).overrideConfiguration(this::hurry));
            } catch (SdkException e) {
                throw failed("deleted", name(key), e);
            }
        }

        private void hurry(AwsRequestOverrideConfiguration.Builder override) {
            override.apiCallTimeout(PROBE_LIMIT);
        }
    }

    private PutObjectRequest.Builder newObject(PutObjectRequest.Builder request, String name) {
        return request.bucket(bucket).key(name).serverSideEncryption(encryption).ssekmsKeyId(kmsKeyId);
    }

    /** Returns the algorithm with which the server says that it has encrypted an object. */
    Optional<String> encryptionOf(String key) throws IOException {
        String name = name(key);
        try {
            return Optional.ofNullable(
                    client.headObject(request -> request.bucket(bucket).key(name))
                            .serverSideEncryptionAsString());
        } catch (SdkException e) {
            throw failed("read", name, e);
        }
    }

    S3Client client() {
        return client;
    }

    private String name(String key) {
        return prefix + ObjectKey.require(key);
    }

    @Override
    public boolean putIfAbsent(String key, Path content) throws IOException {
        return conditions.guard(() -> putFile(key, content));
    }

    private boolean putFile(String key, Path content) throws IOException {
        String name = name(key);
        try (RandomAccessFile file = new RandomAccessFile(content.toFile(), "r")) {
            boolean large = file.length() > PART;
            if (large && exists(key)) {
                return false;
            }
            // Google's multipart uploads take no precondition, so they would replace another writer's object.
            if (large && !google && conditions.allowsParts()) {
                return putUnlessThere(
                        name, metadata -> putParts(name, metadata, upload -> putParts(name, upload, file)));
            }
            return put(name, UploadBody.of(file, 0, file.length()));
        }
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) throws IOException {
        return conditions.guard(() -> put(name(key), UploadBody.of(content)));
    }

    /** One request can store 5 GB, and a layer has 256 MB at most. */
    @Override
    public void replace(String key, Path content) throws IOException {
        String name = name(key);
        try (RandomAccessFile file = new RandomAccessFile(content.toFile(), "r")) {
            UploadBody upload = UploadBody.of(file, 0, file.length());
            sender.putObject(
                    request -> newObject(request, name)
                            .contentMD5(upload.md5())
                            .overrideConfiguration(override -> limit(override, upload.length())),
                    upload.body());
        } catch (SdkException e) {
            throw failed("written", name, e);
        }
    }

    private boolean put(String name, UploadBody content) throws IOException {
        return put(name, content, override -> limit(override, content.length()));
    }

    private boolean put(String name, UploadBody content, Consumer<AwsRequestOverrideConfiguration.Builder> timeLimits)
            throws IOException {
        return putUnlessThere(
                name,
                metadata -> sender.putObject(
                        request -> newObject(request, name)
                                .metadata(metadata)
                                .ifNoneMatch("*")
                                .contentMD5(content.md5())
                                .overrideConfiguration(timeLimits),
                        content.body()));
    }

    private void limit(AwsRequestOverrideConfiguration.Builder override, long sent) {
        Duration sending = Duration.ofSeconds(sent / SLOWEST);
        override.apiCallAttemptTimeout(limits.attempt().plus(sending))
                .apiCallTimeout(limits.call().plus(sending.multipliedBy(SENDINGS)));
    }

    private interface Attempt {
        void run(Map<String, String> metadata) throws IOException;
    }

    /**
     * Only status 412 means that the object exists. Status 409 means that another client was writing the same key, and
     * may have failed. The whole put is then repeated.
     */
    private boolean putUnlessThere(String name, Attempt attempt) throws IOException {
        String id = UUID.randomUUID().toString();
        for (int left = CONFLICT_ATTEMPTS - 1; ; left--) {
            try {
                attempt.run(Map.of(PUT_ID, id));
                return true;
            } catch (S3Exception e) {
                if (e.statusCode() == PRECONDITION_FAILED
                        || (e.statusCode() == CONFLICT && left == 0 && isThere(name))) {
                    return (left < CONFLICT_ATTEMPTS - 1 || wasRepeated(e)) && wasWrittenBy(name, id);
                }
                if (e.statusCode() != CONFLICT || left == 0) {
                    throw failed("written", name, e);
                }
                pause(CONFLICT_PAUSE.multipliedBy(1L << (CONFLICT_ATTEMPTS - 1 - left)));
            } catch (SdkException e) {
                throw failed("written", name, e);
            }
        }
    }

    private static boolean wasRepeated(S3Exception refusal) {
        return Objects.requireNonNullElse(refusal.numAttempts(), 1) > 1
                || HedgedRequest.wasRepeated(refusal.awsErrorDetails().sdkHttpResponse());
    }

    /**
     * Compares the put's ID and not the content, because two callers may write the same bytes, and only one may win.
     */
    private boolean wasWrittenBy(String name, String id) {
        try {
            HeadObjectResponse head =
                    client.headObject(request -> request.bucket(bucket).key(name));
            return Stream.of(GoogleStorage.AMAZON_METADATA, GoogleStorage.METADATA)
                    .anyMatch(start -> head.sdkHttpResponse()
                            .matchingHeaders(start + PUT_ID)
                            .contains(id));
        } catch (SdkException e) {
            LOG.debug("it is not known which put has written an object: key={}", name, e);
            return false;
        }
    }

    private static void pause(Duration time) throws IOException {
        try {
            TimeUnit.MILLISECONDS.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /** @param sending gets the ID of the upload, and sends its parts */
    private void putParts(String name, Map<String, String> metadata, Parallel.Call<String, List<CompletedPart>> sending)
            throws IOException {
        String upload = client.createMultipartUpload(request -> request.bucket(bucket)
                        .key(name)
                        .metadata(metadata)
                        .serverSideEncryption(encryption)
                        .ssekmsKeyId(kmsKeyId))
                .uploadId();
        try {
            List<CompletedPart> parts = sending.apply(upload);
            // The server puts the parts together before it answers.
            sender.completeMultipartUpload(request -> request.bucket(bucket)
                    .key(name)
                    .overrideConfiguration(override -> limit(override, PART))
                    .uploadId(upload)
                    .ifNoneMatch("*")
                    .multipartUpload(completed -> completed.parts(parts)));
        } catch (SdkException | IOException e) {
            abort(name, upload, e);
            throw e;
        }
    }

    private List<CompletedPart> putParts(String name, String upload, RandomAccessFile file) throws IOException {
        long length = file.length();
        long size = partSize(length);
        List<Integer> numbers = IntStream.rangeClosed(1, (int) Math.ceilDiv(length, size))
                .boxed()
                .toList();
        return Parallel.map(numbers, PARALLEL_PARTS, number -> {
            long offset = (number - 1) * size;
            return putPart(name, upload, number, UploadBody.of(file, offset, Math.min(size, length - offset)));
        });
    }

    private CompletedPart putPart(String name, String upload, int number, UploadBody part) {
        String tag = sender.uploadPart(
                        request -> request.bucket(bucket)
                                .key(name)
                                .uploadId(upload)
                                .partNumber(number)
                                .contentMD5(part.md5())
                                .overrideConfiguration(override -> limit(override, part.length())),
                        part.body())
                .eTag();
        return CompletedPart.builder().partNumber(number).eTag(tag).build();
    }

    /** Returns a size in whole megabytes. */
    static int partSize(long size) {
        long least = (size + MOST_PARTS - 1) / MOST_PARTS;
        return Math.toIntExact(Math.max(PART, (least + MEGABYTE - 1) / MEGABYTE * MEGABYTE));
    }

    private void abort(String name, String upload, Exception reason) {
        try {
            client.abortMultipartUpload(
                    request -> request.bucket(bucket).key(name).uploadId(upload));
        } catch (SdkException e) {
            // A lifecycle rule of the bucket removes the incomplete upload (docs/operations/object-storage.md). The
            // first failure is the one to report.
            reason.addSuppressed(e);
        }
    }

    @Override
    public InputStream open(String key) throws IOException {
        String name = name(key);
        return new ResumingDownload(get(name, null, null), (range, tag) -> get(name, range, tag), readTimes);
    }

    private ResponseInputStream<GetObjectResponse> get(String name, @Nullable String range, @Nullable String tag)
            throws IOException {
        try {
            return client.getObject(
                    request -> request.bucket(bucket).key(name).range(range).ifMatch(tag));
        } catch (SdkException e) {
            throw failed("read", name, e);
        }
    }

    @Override
    public byte[] read(String key, long offset, int length) throws IOException {
        byte[] bytes = readAtMost(new ObjectRange(key, offset, length));
        if (bytes.length != length) {
            throw tooShort(name(key), offset, length);
        }
        return bytes;
    }

    @Override
    public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        return Parallel.map(ranges, PARALLEL_REQUESTS, range -> read(range.key(), range.offset(), range.length()));
    }

    @Override
    public byte[] readAtMost(ObjectRange part) throws IOException {
        String name = name(part.key());
        if (part.length() == 0) {
            return new byte[0];
        }
        String range = "bytes=" + part.offset() + "-" + (part.end() - 1);
        AtomicInteger attempts = new AtomicInteger();
        try {
            return client.getObject(
                    request -> request.bucket(bucket).key(name).range(range),
                    (response, body) -> receive(
                            part.offset(),
                            part.length(),
                            response,
                            new WatchedBody(body, readTimes, attempts.incrementAndGet())));
        } catch (SdkException e) {
            if (e instanceof S3Exception refused && refused.statusCode() == RANGE_NOT_SATISFIABLE) {
                return new byte[0];
            }
            throw failed("read", name, e);
        }
    }

    /** Reads the body straight into its array. The SDK repeats the request if the body stalls or breaks off. */
    private static byte[] receive(long offset, int length, GetObjectResponse response, WatchedBody body) {
        Long declared = response.contentLength();
        boolean fromStart = response.contentRange() == null;
        if ((fromStart && offset > 0) || (declared != null && declared > length)) {
            body.abort();
            throw NonRetryableException.create("the server ignores the header Range");
        }
        try {
            if (declared == null) {
                return body.readNBytes(length);
            }
            byte[] bytes = new byte[declared.intValue()];
            if (body.readNBytes(bytes, 0, bytes.length) < bytes.length) {
                throw new EOFException("the body is shorter than its declared length");
            }
            return bytes;
        } catch (IOException e) {
            throw RetryableException.create("the response broke off: " + e.getMessage(), e);
        }
    }

    private static EOFException tooShort(String name, long offset, int length) {
        return new EOFException("object is too short: key=" + name + " expectedBytes=" + (offset + length));
    }

    @Override
    public boolean exists(String key) throws IOException {
        return isThere(name(key));
    }

    /** Reads one byte. The answer to a HEAD has no error code, so it is the same for a missing object and bucket. */
    private boolean isThere(String name) throws IOException {
        try {
            client.getObject(
                    request -> request.bucket(bucket).key(name).range(FIRST_BYTE),
                    (response, body) -> receive(0, 1, response, new WatchedBody(body, readTimes, 1)));
            return true;
        } catch (NoSuchKeyException e) {
            return false;
        } catch (SdkException e) {
            if (e instanceof S3Exception refused && refused.statusCode() == RANGE_NOT_SATISFIABLE) {
                // The object is empty.
                return true;
            }
            throw failed("looked for", name, e);
        }
    }

    @Override
    public List<String> list(String start) throws IOException {
        return keys(objects(start, null));
    }

    @Override
    public List<ListedObject> describe(String start) throws IOException {
        return objects(start, null).stream()
                .map(object ->
                        new ListedObject(object.key().substring(prefix.length()), object.size(), object.lastModified()))
                .filter(object -> ObjectKey.isValid(object.key()))
                .sorted(Comparator.comparing(ListedObject::key))
                .toList();
    }

    @Override
    public List<String> listAfter(String start, String after) throws IOException {
        // The filter is for servers that ignore start-after.
        return keys(objects(start, prefix + after)).stream()
                .filter(key -> key.compareTo(after) > 0)
                .toList();
    }

    @Override
    public List<String> listDirectories(String start) throws IOException {
        String name = prefix + start;
        try {
            return client
                    .listObjectsV2Paginator(
                            request -> request.bucket(bucket).prefix(name).delimiter("/"))
                    .commonPrefixes()
                    .stream()
                    .map(common -> common.prefix()
                            .substring(name.length(), common.prefix().length() - 1))
                    .sorted()
                    .toList();
        } catch (SdkException e) {
            throw failed("listed", name, e);
        }
    }

    private List<String> keys(List<S3Object> objects) {
        return objects.stream()
                .map(object -> object.key().substring(prefix.length()))
                .sorted()
                .toList();
    }

    @Override
    public long size(String start) throws IOException {
        return objects(start, null).stream().mapToLong(S3Object::size).sum();
    }

    private List<S3Object> objects(String start, @Nullable String afterName) throws IOException {
        try {
            return client
                    .listObjectsV2Paginator(request ->
                            request.bucket(bucket).prefix(prefix + start).startAfter(afterName))
                    .contents()
                    .stream()
                    .toList();
        } catch (SdkException e) {
            throw failed("listed", prefix + start, e);
        }
    }

    @Override
    public void delete(String key) throws IOException {
        String name = name(key);
        try {
            client.deleteObject(request -> request.bucket(bucket).key(name));
        } catch (NoSuchKeyException e) {
            // Google reports a missing object here, and Amazon does not.
        } catch (SdkException e) {
            throw failed("deleted", name, e);
        }
    }

    /** Sends one request for each object, because not every server has S3's request that deletes many. */
    @Override
    public void deleteAll(String start) throws IOException {
        Parallel.map(list(start), PARALLEL_REQUESTS, key -> {
            delete(key);
            return key;
        });
    }

    /**
     * Only the code NoSuchKey means that an object is missing. A missing bucket or a misconfigured proxy also answers
     * 404, and callers delete and start things because an object is missing.
     */
    private IOException failed(String what, String name, Exception cause) {
        if (cause instanceof NoSuchBucketException) {
            return new IOException("the bucket does not exist: bucket=" + bucket, cause);
        }
        if (cause instanceof NoSuchKeyException && !what.equals("written")) {
            FileNotFoundException missing = new FileNotFoundException("no such object: key=" + name);
            missing.initCause(cause);
            return missing;
        }
        return new IOException(
                "object cannot be " + what + ": bucket=" + bucket + " key=" + name + " reason=" + cause.getMessage(),
                cause);
    }

    @Override
    public void close() {
        client.close();
        sender.close();
        pools.forEach(BucketConnections::close);
    }
}
