package io.spg99.storage.object;

import io.spg99.storage.object.RequestObserver.Operation;
import io.spg99.storage.object.RequestObserver.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpHeaders;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;

/** A pool of HTTP connections to a bucket. It reports each request to a {@link RequestObserver}. */
final class BucketConnections implements SdkHttpClient {

    /** Callers limit their own requests. This is above their sum, so that no wake waits for another database's scan. */
    private static final int MOST_CONNECTIONS = 2048;

    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);

    /**
     * S3 closes an idle connection sooner, which the pool notices before it reuses one. A firewall that forgets a
     * connection without notice usually waits for some minutes.
     */
    private static final Duration IDLE_LIMIT = Duration.ofSeconds(60);

    private final SdkHttpClient pool;
    private final RequestObserver observer;

    /** @param silence how long to wait for the next byte of a response */
    BucketConnections(Duration silence, Optional<Path> caFile, RequestObserver observer) {
        Apache5HttpClient.Builder builder = Apache5HttpClient.builder();
        caFile.ifPresent(file -> builder.tlsTrustManagersProvider(() -> trust(file)));
        this.pool = builder.maxConnections(MOST_CONNECTIONS)
                .connectionTimeout(CONNECT_LIMIT)
                .connectionMaxIdleTime(IDLE_LIMIT)
                .socketTimeout(silence)
                .expectContinueEnabled(false)
                .build();
        this.observer = observer;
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
        ExecutableHttpRequest prepared = pool.prepareRequest(request);
        return new ExecutableHttpRequest() {
            @Override
            public HttpExecuteResponse call() throws IOException {
                return observe(request.httpRequest(), prepared);
            }

            @Override
            public void abort() {
                prepared.abort();
            }
        };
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
