package io.spg99.storage.object;

import io.spg99.storage.object.RequestObserver.Operation;
import io.spg99.storage.object.RequestObserver.Outcome;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpHeaders;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;

/**
 * A pool of HTTP connections to a bucket. It reports each request to a {@link RequestObserver}, and sends reads, small
 * conditional puts and some deletes as {@link HedgedRequest}s.
 */
final class BucketConnections implements SdkHttpClient {

    /** Callers limit their own requests. This is above their sum, so that no wake waits for another database's scan. */
    private static final int MOST_CONNECTIONS = 2048;

    /** Copies of unanswered requests that may be open at once, so that a bucket that slows down is not flooded. */
    private static final int MOST_COPIES = 64;

    /** A body up to this length is kept in memory. Its transfer is too short to be mistaken for a lost request. */
    static final int SMALL_BODY = 64 * 1024;

    /**
     * Objects that are deleted only after another one has superseded them, so that nobody needs their names again: tails
     * and history files of the WAL, and the states of earlier shutdowns. Stops and branches wait for these deletions.
     */
    private static final Pattern SUPERSEDED =
            Pattern.compile("/timelines/[0-9a-f]+/(tail/[^/]+|wal/[^/]+\\.history|estate/[^/]+)$");

    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

    /**
     * S3 closes an idle connection sooner, which the pool notices before it reuses one. A firewall that forgets a
     * connection without notice usually waits for some minutes.
     */
    private static final Duration IDLE_LIMIT = Duration.ofSeconds(60);

    private final SdkHttpClient pool;
    private final RequestObserver observer;
    private final Map<Operation, AnswerTimes> times = new EnumMap<>(Operation.class);
    private final Semaphore copies = new Semaphore(MOST_COPIES);

    /** @param silence how long to wait for the next byte of a response */
    BucketConnections(Duration silence, Duration leastWait, Optional<Path> caFile, RequestObserver observer) {
        Apache5HttpClient.Builder builder = Apache5HttpClient.builder();
        caFile.ifPresent(file -> builder.tlsTrustManagersProvider(() -> trust(file)));
        this.pool = builder.maxConnections(MOST_CONNECTIONS)
                .connectionTimeout(CONNECT_LIMIT)
                .connectionMaxIdleTime(IDLE_LIMIT)
                .socketTimeout(silence)
                .expectContinueEnabled(false)
                .build();
        this.observer = observer;
        for (Operation operation : Operation.values()) {
            times.put(operation, new AnswerTimes(leastWait));
        }
    }

    AnswerTimes timesOf(Operation operation) {
        return Objects.requireNonNull(times.get(operation));
    }

    private static TrustManager[] trust(Path file) {
        try {
            return BucketTrust.read(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        if (!mayBeCopied(request.httpRequest())) {
            return prepare(request);
        }
        HttpExecuteRequest repeatable = HttpExecuteRequest.builder()
                .request(request.httpRequest())
                .contentStreamProvider(request.contentStreamProvider()
                        .map(BucketConnections::inMemory)
                        .orElse(null))
                .build();
        return new HedgedRequest(() -> prepare(repeatable), timesOf(operation(request.httpRequest())), copies);
    }

    /** The SDK's provider of a body serves one stream at a time. */
    private static ContentStreamProvider inMemory(ContentStreamProvider body) {
        try (InputStream in = body.newStream()) {
            return ContentStreamProvider.fromByteArrayUnsafe(in.readAllBytes());
        } catch (IOException e) {
            throw SdkClientException.create("cannot read what is to be sent: " + e.getMessage(), e);
        }
    }

    /**
     * The server may still execute a request after its copy was answered. A late conditional put replaces nothing, but a
     * late delete could remove an object that the caller has written since, unless it is {@link #SUPERSEDED}.
     */
    private static boolean mayBeCopied(SdkHttpRequest request) {
        return switch (request.method()) {
            case GET, HEAD -> true;
            case PUT ->
                length(request) <= SMALL_BODY
                        && (request.firstMatchingHeader(GoogleStorage.IF_NONE_MATCH)
                                        .isPresent()
                                || request.firstMatchingHeader(GoogleStorage.IF_GENERATION)
                                        .isPresent());
            case DELETE -> SUPERSEDED.matcher(request.encodedPath()).find();
            default -> false;
        };
    }

    private ExecutableHttpRequest prepare(HttpExecuteRequest request) {
        ExecutableHttpRequest prepared = pool.prepareRequest(request);
        return new ExecutableHttpRequest() {
            @Override
            public HttpExecuteResponse call() throws IOException {
                return withSmallBody(request.httpRequest(), observe(request.httpRequest(), prepared));
            }

            @Override
            public void abort() {
                prepared.abort();
            }
        };
    }

    /** Reads a small object, a page of a listing or an error at once, so that a stall in it counts as no answer. */
    private static HttpExecuteResponse withSmallBody(SdkHttpRequest request, HttpExecuteResponse response)
            throws IOException {
        long length = length(response.httpResponse());
        boolean isSmall = (length > 0 && length <= SMALL_BODY)
                || operation(request) == Operation.LIST
                || !response.httpResponse().isSuccessful();
        if (!isSmall || response.responseBody().isEmpty()) {
            return response;
        }
        try (InputStream body = response.responseBody().get()) {
            return HttpExecuteResponse.builder()
                    .response(response.httpResponse())
                    .responseBody(AbortableInputStream.create(new ByteArrayInputStream(body.readAllBytes())))
                    .build();
        }
    }

    private HttpExecuteResponse observe(SdkHttpRequest request, ExecutableHttpRequest prepared) throws IOException {
        Operation operation = operation(request);
        Outcome outcome = Outcome.ERROR;
        long bytes = 0;
        long began = System.nanoTime();
        try {
            HttpExecuteResponse response = prepared.call();
            outcome = outcome(operation, response.httpResponse().statusCode());
            if (outcome == Outcome.OK && operation != Operation.HEAD) {
                bytes = length(operation == Operation.PUT ? request : response.httpResponse());
            }
            return response;
        } finally {
            observer.ended(operation, outcome, bytes, Duration.ofNanos(System.nanoTime() - began));
        }
    }

    private static Operation operation(SdkHttpRequest request) {
        if (request.matchingHeaders("Range").contains(S3ObjectStore.FIRST_BYTE)) {
            return Operation.HEAD;
        }
        return switch (request.method()) {
            case GET ->
                request.firstMatchingRawQueryParameter("list-type").isPresent() ? Operation.LIST : Operation.GET;
            case HEAD -> Operation.HEAD;
            case DELETE -> Operation.DELETE;
            default -> Operation.PUT;
        };
    }

    private static Outcome outcome(Operation operation, int status) {
        return switch (status) {
            case S3ObjectStore.NOT_FOUND -> Outcome.NOT_FOUND;
            case S3ObjectStore.RANGE_NOT_SATISFIABLE -> operation == Operation.HEAD ? Outcome.OK : Outcome.NOT_FOUND;
            case S3ObjectStore.CONFLICT, S3ObjectStore.PRECONDITION_FAILED -> Outcome.CONFLICT;
            default -> status / 100 == 2 ? Outcome.OK : Outcome.ERROR;
        };
    }

    private static long length(SdkHttpHeaders headers) {
        return headers.firstMatchingHeader("Content-Length")
                .map(Long::parseLong)
                .orElse(0L);
    }

    @Override
    public String clientName() {
        return pool.clientName();
    }

    @Override
    public void close() {
        pool.close();
    }
}
