package io.spg99.harness.client;

import io.spg99.harness.process.ChildProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Requests a server's health over HTTP. */
public final class HttpProbe {

    private static final Duration SOON = Duration.ofSeconds(2);

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private HttpProbe() {}

    public static String text(URI uri) throws IOException {
        return text(uri, ChildProcess.START_LIMIT);
    }

    /** Returns true if the server answers with status 200 within a short time. */
    public static boolean isOk(URI uri) {
        try {
            text(uri, SOON);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static String text(URI uri, Duration limit) throws IOException {
        try {
            HttpResponse<String> response =
                    HTTP.send(HttpRequest.newBuilder(uri).timeout(limit).build(), HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                throw new IOException(uri + " has answered with status " + response.statusCode());
            }
            return response.body();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
