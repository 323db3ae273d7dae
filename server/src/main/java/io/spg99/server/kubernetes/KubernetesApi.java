package io.spg99.server.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.Config;
import io.spg99.base.input.UserError;
import io.spg99.operations.pki.ClientTls;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The three requests that a control node makes to the API server of Kubernetes. All methods block.
 *
 * @param account a directory with the ServiceAccount's {@code token} and the API server's {@code ca.crt}
 */
public record KubernetesApi(URI server, Path account, String namespace) {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration LIMIT = Duration.ofSeconds(10);

    private static final String KEYS = "/openid/v1/jwks";

    /** The chart creates this ConfigMap, and lets the control nodes change no other object. */
    private static final String CONFIG_MAP = "spg99-ca";

    /** A ConfigMap is at most half as large as this limit. */
    private static final int MAX_ANSWER_BYTES = 2 << 20;

    /** Returns empty unless the settings name a ServiceAccount. */
    public static Optional<KubernetesApi> of(Config all, Map<String, String> environment) {
        String account = all.getString("spg99.cluster.kubernetes-account");
        if (account.isEmpty()) {
            return Optional.empty();
        }
        String host = environment.get("KUBERNETES_SERVICE_HOST");
        if (host == null) {
            throw new UserError(
                    "spg99.cluster.kubernetes-account is only for a pod, and KUBERNETES_SERVICE_HOST is not set");
        }
        URI server = URI.create("https://%s:%s"
                .formatted(
                        host.contains(":") ? "[" + host + "]" : host,
                        environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443")));
        try {
            return Optional.of(new KubernetesApi(
                    server,
                    Path.of(account),
                    Files.readString(Path.of(account, "namespace")).strip()));
        } catch (IOException e) {
            throw new UserError("spg99.cluster.kubernetes-account: cannot read %s/namespace".formatted(account));
        }
    }

    /**
     * Returns the public keys of the ServiceAccounts' tokens as a JSON Web Key Set. Every ServiceAccount may read them.
     */
    public JsonNode signingKeys() throws IOException {
        return send(HttpRequest.newBuilder(server.resolve(KEYS)));
    }

    Map<String, String> published() throws IOException {
        Map<String, String> files = new TreeMap<>();
        send(HttpRequest.newBuilder(configMap()))
                .path("data")
                .forEachEntry((name, text) -> files.put(name, text.asText()));
        return files;
    }

    void publish(Map<String, String> files) throws IOException {
        send(HttpRequest.newBuilder(configMap())
                .header("Content-Type", "application/merge-patch+json")
                .method("PATCH", HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(Map.of("data", files)))));
    }

    private URI configMap() {
        return server.resolve(
                "/api/v1/namespaces/%s/configmaps/%s?fieldManager=spg99".formatted(namespace, CONFIG_MAP));
    }

    static IOException refusal(String method, String path, int status) {
        String cause = status == 404 && path.equals(KEYS)
                ? ". It publishes no keys unless its --service-account-issuer is an https URL. Change that, or set the chart's join.automatic: false and run create-tokens.sh"
                : "";
        return new IOException("Kubernetes refuses %s %s: status=%d%s".formatted(method, path, status, cause));
    }

    /** The kubelet replaces the account's files, so each request reads them again. */
    private JsonNode send(HttpRequest.Builder builder) throws IOException {
        HttpRequest request = builder.timeout(LIMIT)
                .header(
                        "Authorization",
                        "Bearer " + Files.readString(account.resolve("token")).strip())
                .build();
        try (HttpClient http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(ClientTls.trusting(Files.readString(account.resolve("ca.crt"))))
                .connectTimeout(LIMIT)
                .build()) {
            HttpResponse<InputStream> response = http.send(request, HttpResponse.BodyHandlers.ofInputStream());
            try (InputStream body = response.body()) {
                if (response.statusCode() != 200) {
                    throw refusal(request.method(), request.uri().getPath(), response.statusCode());
                }
                return JSON.readTree(body.readNBytes(MAX_ANSWER_BYTES));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
