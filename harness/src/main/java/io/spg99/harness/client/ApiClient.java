package io.spg99.harness.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.process.ChildProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Calls the HTTP API v2 as a user's program does. */
public final class ApiClient {

    private static final ObjectMapper JSON = new ObjectMapper();

    private final HttpClient http;
    private final String url;
    private final String key;

    public ApiClient(String url, String key) {
        this(HttpClient.newHttpClient(), url, key);
    }

    private ApiClient(HttpClient http, String url, String key) {
        this.http = http;
        this.url = url;
        this.key = key;
    }

    /** @param ca a file with one or more CAs, one of which has signed the server's certificate */
    public static ApiClient secured(String url, String key, Path ca) {
        try (InputStream in = Files.newInputStream(ca)) {
            KeyStore trusted = KeyStore.getInstance("PKCS12");
            trusted.load(null, null);
            for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                trusted.setCertificateEntry("ca" + trusted.size(), one);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return new ApiClient(HttpClient.newBuilder().sslContext(context).build(), url, key);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("the CA cannot be used: file=" + ca, e);
        }
    }

    /** An answer: status and JSON body (missing node if there is none). */
    public record Answer(int status, JsonNode body) {}

    public Answer get(String path) {
        return call("GET", path, null);
    }

    public Answer post(String path, String json) {
        return call("POST", path, json);
    }

    public Answer delete(String path) {
        return call("DELETE", path, null);
    }

    public Answer call(String method, String path, @Nullable String json) {
        HttpRequest.BodyPublisher body =
                json == null ? HttpRequest.BodyPublishers.noBody() : HttpRequest.BodyPublishers.ofString(json);
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + path))
                .timeout(Duration.ofSeconds(60))
                .header("Authorization", "Bearer " + key)
                .header("Content-Type", "application/json")
                .method(method, body)
                .build();
        HttpResponse<String> response = send(request);
        boolean isJson =
                response.headers().firstValue("Content-Type").orElse("").contains("json");
        try {
            return new Answer(response.statusCode(), isJson ? JSON.readTree(response.body()) : JSON.missingNode());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The text of an answer that is not JSON, such as {@code /metrics}. */
    public String text(String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + path))
                .timeout(Duration.ofSeconds(60))
                .build();
        return send(request).body();
    }

    /** Follows {@code /v2/events} from now on. The caller must close the result. */
    public EventFollower follow() {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + "/v2/events"))
                .header("Authorization", "Bearer " + key)
                .build();
        return new EventFollower(
                send(request, HttpResponse.BodyHandlers.ofLines()).body());
    }

    private HttpResponse<String> send(HttpRequest request) {
        return send(request, HttpResponse.BodyHandlers.ofString());
    }

    private <T> HttpResponse<T> send(HttpRequest request, HttpResponse.BodyHandler<T> body) {
        try {
            return http.send(request, body);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** What operators read about the Safekeepers. */
    public String safekeepers() {
        return get("/v2/health").body().at("/roles/safekeeper/detail").asText();
    }

    public JsonNode database(String tenant, String database) {
        return getDatabase(tenant, database).body();
    }

    private Answer getDatabase(String tenant, String database) {
        return get("/v2/tenants/" + tenant + "/dbs/" + database);
    }

    /**
     * Polls a database until it meets the condition. An answer of 503 says nothing about it. The pause grows with the
     * wait, because 50 requests a second slow down the work that is awaited.
     */
    public JsonNode awaitDatabase(String tenant, String database, Duration limit, Predicate<JsonNode> wanted) {
        Instant begin = Instant.now();
        Instant end = begin.plus(limit);
        Answer last = getDatabase(tenant, database);
        while (last.status() == 503 || !wanted.test(last.body())) {
            if (Instant.now().isAfter(end)) {
                throw new IllegalStateException("database not as wanted in " + limit + ": " + last);
            }
            long waitedMillis = Duration.between(begin, Instant.now()).toMillis();
            LockSupport.parkNanos(
                    Duration.ofMillis(Math.clamp(waitedMillis / 20, 20, 200)).toNanos());
            last = getDatabase(tenant, database);
        }
        return last.body();
    }

    /** Waits until the newest snapshot contains all WAL of a database. After an idle sleep, {@link #stop} it first. */
    public void awaitSnapshot(String tenant, String database, Duration limit) {
        awaitDatabase(
                tenant,
                database,
                limit,
                json -> !json.path("snapshot_lsn").asText().isEmpty()
                        && json.path("snapshot_lsn").equals(json.path("wal_lsn")));
    }

    /** Stops a database and waits until it is {@code stopped}. */
    public void stop(String tenant, String database) {
        post("/v2/tenants/" + tenant + "/dbs/" + database + "/stop", "");
        awaitDatabase(
                tenant,
                database,
                ChildProcess.STOP_LIMIT,
                json -> json.path("state").asText().equals("stopped"));
    }
}
