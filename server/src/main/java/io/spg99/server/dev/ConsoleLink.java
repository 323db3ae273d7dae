package io.spg99.server.dev;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** A one-time link that logs a browser in to the Console, so that users of {@code dev} need not copy an API key. */
final class ConsoleLink {

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int CREATED = 201;

    private ConsoleLink() {}

    static String make(String url, String key) throws IOException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/v2/keys/current/login-link"))
                .timeout(LIMIT)
                .header("Authorization", "Bearer " + key)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        try (HttpClient http = HttpClient.newHttpClient()) {
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != CREATED) {
                throw new IOException("cannot create a login link for the Console: status=" + response.statusCode());
            }
            return url
                    + new ObjectMapper().readTree(response.body()).path("path").asText();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
