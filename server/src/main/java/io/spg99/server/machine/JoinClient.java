package io.spg99.server.machine;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.input.UserError;
import io.spg99.control.node.JoinToken;
import io.spg99.operations.pki.ClientTls;
import io.spg99.operations.pki.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * The HTTP client with which a new machine asks a platform to let it join. It authenticates the platform by the CA
 * fingerprint in the join token: it first fetches the CA certificate from the still unverified server, and then sends
 * its request only to a server whose certificate that CA issued.
 */
final class JoinClient {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final Duration CONNECT_LIMIT = Duration.ofSeconds(5);
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(30);

    /** The certificates and keys of one node need a tenth of this limit. */
    private static final int MAX_ANSWER_BYTES = 256 * 1024;

    private static final String IF_ROTATED = "If the CA was rotated after the token was created, create a new token";

    private final JoinToken token;

    static {
        // Names the trusted CA in the handshake, so that the API shows the generated certificate.
        // The JDK reads this once, before its first handshake.
        System.setProperty("jdk.tls.client.enableCAExtension", "true");
    }

    JoinClient(JoinToken token) {
        this.token = token;
    }

    private record Answer(int status, String text) {}

    /**
     * Sends an application to the first control node that can be reached.
     *
     * @return what the node is given
     * @throws UserError if none can be, or it refuses
     */
    JsonNode join(JsonNode application) throws IOException {
        List<String> failures = new ArrayList<>();
        for (String url : token.urls()) {
            if (!url.startsWith("https://")) {
                throw new UserError(("this token belongs to a single-machine platform without TLS at %s,"
                                + " such as 'spg99 dev': other nodes cannot join it")
                        .formatted(url));
            }
            String authority;
            try {
                authority = authority(url);
            } catch (IOException e) {
                failures.add(url + ": " + why(e));
                continue;
            }
            return join(url, authority, application);
        }
        throw new UserError("no control node can be reached from here: " + String.join("; ", failures));
    }

    private static String why(IOException e) {
        return switch (e) {
            case ConnectException refused -> "connection refused";
            case HttpTimeoutException late -> "timed out";
            default -> e.getMessage() == null ? e.toString() : e.getMessage();
        };
    }

    private String authority(String url) throws IOException {
        Answer answer = send(context(new AnyServer()), HttpRequest.newBuilder(URI.create(url + "/v2/ca.crt")));
        // During a rotation there are two CAs. The token vouches for only one of them.
        return Pem.find(answer.status() == 200 ? answer.text() : "", token.fingerprint())
                .orElseThrow(
                        () -> new UserError("%s is not the platform that issued this token: nothing was sent to it. %s"
                                .formatted(url, IF_ROTATED)));
    }

    /** Sends the application only if one of the CAs in {@code authority} has issued the server's certificate. */
    static JsonNode join(String url, String authority, JsonNode application) throws IOException {
        Answer answer;
        try {
            answer = send(
                    ClientTls.trusting(authority),
                    HttpRequest.newBuilder(URI.create(url + "/v2/nodes"))
                            .header("Content-Type", "application/json")
                            .POST(HttpRequest.BodyPublishers.ofString(application.toString())));
        } catch (SSLHandshakeException e) {
            throw new UserError("%s failed the TLS handshake (%s). %s".formatted(url, why(e), IF_ROTATED));
        } catch (IOException e) {
            throw new UserError("%s did not answer (%s): try again, and create a new token if this one is then refused"
                    .formatted(url, why(e)));
        }
        JsonNode json = json(answer.text());
        if (answer.status() != 201) {
            throw new UserError(
                    "%s refuses: %s".formatted(url, json.path("message").asText("status " + answer.status())));
        }
        return json;
    }

    private static JsonNode json(String text) {
        try {
            return JSON.readTree(text);
        } catch (JsonProcessingException e) {
            return JSON.missingNode();
        }
    }

    private static Answer send(SSLContext context, HttpRequest.Builder request) throws IOException {
        try (HttpClient http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(context)
                .connectTimeout(CONNECT_LIMIT)
                .build()) {
            HttpResponse<InputStream> response =
                    http.send(request.timeout(ANSWER_LIMIT).build(), HttpResponse.BodyHandlers.ofInputStream());
            try (InputStream body = response.body()) {
                return new Answer(
                        response.statusCode(), new String(body.readNBytes(MAX_ANSWER_BYTES), StandardCharsets.UTF_8));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    private static SSLContext context(TrustManager... trust) throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException("this Java runtime does not support TLS", e);
        }
    }

    /** Trusts any server. It is used only for the one request whose response is verified separately. */
    private static final class AnyServer extends X509ExtendedTrustManager {

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
