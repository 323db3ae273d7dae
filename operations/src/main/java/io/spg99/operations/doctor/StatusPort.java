package io.spg99.operations.doctor;

import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The status port of another node, which the doctor asks without a proxy. */
record StatusPort(String host, int port) {

    private static final int MOST_BYTES = 1 << 20;

    /** Blocks, and returns empty unless the whole response arrives within the limit. */
    Optional<HttpResponse<String>> health(Duration limit) {
        HttpClient http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .build();
        try {
            // The HTTP client would refuse a host name with an underscore, which containers often have.
            String address = InetAddress.getByName(host).getHostAddress();
            HttpRequest request = HttpRequest.newBuilder(new URI("http", null, address, port, "/health", null, null))
                    .timeout(limit)
                    .build();
            // The request's own limit ends with the headers.
            return Optional.of(http.sendAsync(request, BodyHandlers.limiting(BodyHandlers.ofString(), MOST_BYTES))
                    .get(limit.toMillis(), TimeUnit.MILLISECONDS));
        } catch (UnknownHostException
                | URISyntaxException
                | ExecutionException
                | TimeoutException
                | IllegalArgumentException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } finally {
            http.shutdownNow();
        }
    }
}
