package io.spg99.control.openid;

import com.nimbusds.jose.util.JSONObjectUtils;
import io.spg99.settings.HttpsProxy;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.text.ParseException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Sends requests to one provider, and follows no redirect. The methods block until the thread is interrupted. The
 * message of an {@link IOException} can be shown to anybody, because it has nothing of a request or a response.
 *
 * @param outage how long a request is repeated while the provider is down or busy
 * @param environment the variables that choose a proxy
 */
record ProviderHttp(Optional<Path> caFile, Duration limit, Duration outage, Map<String, String> environment) {

    /** Kubernetes serves its keys only with the second media type. */
    private static final String TYPES = "application/json, application/jwk-set+json";

    private static final int MOST_REPETITIONS = 5;

    /** A set of keys or a token with many groups has some ten kilobytes. */
    static final int MAX_BYTES = 1 << 20;

    /** @param json empty unless the body is a JSON object */
    record Answer(int status, Map<String, Object> json) {

        boolean isOutage() {
            return status >= 500 || status == 429;
        }
    }

    /** No answer has arrived, and the next attempt may get one. */
    private static final class Unreachable extends IOException {

        Unreachable(String message, IOException cause) {
            super(message, cause);
        }
    }

    /** @param what names the document in a message */
    Map<String, Object> document(URI url, String what) throws IOException, InterruptedException {
        Answer answer = send(url, Optional.empty(), Optional.empty());
        if (answer.status() != 200) {
            throw new IOException("the request for its " + what + " got status " + answer.status());
        }
        return answer.json();
    }

    /**
     * Repeats the request through an outage, with pauses that double. That is safe for a code too: if the provider has
     * already exchanged it, it refuses the repetition.
     */
    Answer send(URI url, Optional<String> authorization, Optional<String> form)
            throws IOException, InterruptedException {
        Optional<HttpsProxy> proxy = HttpsProxy.of(url, environment);
        HttpRequest.Builder request = HttpRequest.newBuilder(url).timeout(limit).header("Accept", TYPES);
        authorization.ifPresent(value -> request.header("Authorization", value));
        form.ifPresent(fields -> request.header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString(fields)));
        proxy.ifPresent(chosen -> chosen.authorize(request));
        for (int left = MOST_REPETITIONS; ; left--) {
            try {
                Answer answer = sendOnce(request.build(), proxy);
                if (!answer.isOutage() || left == 0) {
                    return answer;
                }
            } catch (Unreachable e) {
                if (left == 0) {
                    throw e;
                }
            }
            Thread.sleep(outage.dividedBy(1L << left));
        }
    }

    /** Sign-ins are rare, so each request has its own connection, and a renewed CA file needs no restart. */
    private Answer sendOnce(HttpRequest request, Optional<HttpsProxy> proxy) throws IOException, InterruptedException {
        // A connection that a firewall or a stopped machine ignores must leave time for the next attempt.
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(limit.dividedBy(3));
        proxy.ifPresent(chosen -> builder.proxy(ProxySelector.of(chosen.address())));
        if (caFile.isPresent()) {
            builder.sslContext(trusting(caFile.get()));
        }
        HttpClient client = builder.build();
        HttpResponse<InputStream> response;
        byte[] body;
        try {
            response = client.send(request, HttpResponse.BodyHandlers.ofInputStream());
            // The JDK gives a refused tunnel no body.
            try (InputStream in = Objects.requireNonNullElse(response.body(), InputStream.nullInputStream())) {
                body = in.readNBytes(MAX_BYTES + 1);
            }
        } catch (IOException e) {
            throw described(e, proxy.isPresent());
        } finally {
            client.shutdownNow();
        }
        if (response.statusCode() == HttpURLConnection.HTTP_PROXY_AUTH) {
            throw new IOException("the proxy wants a user and a password, or has refused those in HTTPS_PROXY");
        }
        if (body.length > MAX_BYTES) {
            throw new IOException("its response has more than " + MAX_BYTES + " bytes");
        }
        return new Answer(response.statusCode(), json(body));
    }

    private static IOException described(IOException failure, boolean hasProxy) {
        if (Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(CertificateException.class::isInstance)) {
            return new IOException("its certificate is refused; if it or a proxy has its own CA, set ca-file", failure);
        }
        boolean unconnected = failure instanceof ConnectException || failure instanceof HttpConnectTimeoutException;
        String reason;
        if (hasProxy) {
            reason = unconnected
                    ? "the control node cannot connect to the proxy in HTTPS_PROXY, or through it"
                    : "the proxy in HTTPS_PROXY does not lead to it; if it needs no proxy, add it to NO_PROXY";
        } else {
            reason = (unconnected ? "the control node cannot connect to it" : "it has sent no complete response")
                    + "; if it is behind a proxy, set HTTPS_PROXY";
        }
        return new Unreachable(reason, failure);
    }

    /** Omits the environment, because it contains secrets. */
    @Override
    public String toString() {
        return "ProviderHttp[]";
    }

    static Map<String, Object> json(byte[] body) {
        try {
            return JSONObjectUtils.parse(new String(body, StandardCharsets.UTF_8));
        } catch (ParseException e) {
            return Map.of();
        }
    }

    /** @param setting names the file in a message */
    static byte[] read(Path file, String setting) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(MAX_BYTES);
        } catch (IOException e) {
            throw new IOException("the control node cannot read its " + setting, e);
        }
    }

    static SSLContext trusting(Path caFile) throws IOException {
        try (InputStream in = Files.newInputStream(caFile)) {
            KeyStore trusted = KeyStore.getInstance("PKCS12");
            trusted.load(null, null);
            for (Certificate ca : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                trusted.setCertificateEntry("ca" + trusted.size(), ca);
            }
            if (trusted.size() == 0) {
                throw new IOException("the file has no certificate");
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(trusted);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, factory.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IOException("the control node cannot use its ca-file", e);
        }
    }
}
