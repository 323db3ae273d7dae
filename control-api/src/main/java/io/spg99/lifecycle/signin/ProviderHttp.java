package io.spg99.lifecycle.signin;

import com.nimbusds.jose.util.JSONObjectUtils;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.text.ParseException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;

/**
 * Sends requests to one provider, and follows no redirect. The methods block until the thread is interrupted. The
 * message of an {@link IOException} can be shown to anybody, because it has nothing of a request or a response.
 */
record ProviderHttp(Optional<Path> caFile, Duration limit) {

    /** A set of keys or a token with many groups has some ten kilobytes. */
    static final int MAX_BYTES = 1 << 20;

    /** @param json empty unless the body is a JSON object */
    record Answer(int status, Map<String, Object> json) {}

    /** @param what names the document in a message */
    Map<String, Object> document(URI url, String what) throws IOException, InterruptedException {
        Answer answer = send(url, Optional.empty(), Optional.empty());
        if (answer.status() != 200) {
            throw new IOException("the request for its " + what + " got status " + answer.status());
        }
        return answer.json();
    }

    /** Sign-ins are rare, so each request has its own connection, and a renewed CA file needs no restart. */
    Answer send(URI url, Optional<String> authorization, Optional<String> form)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(url).timeout(limit).header("Accept", "application/json");
        authorization.ifPresent(value -> request.header("Authorization", value));
        form.ifPresent(fields -> request.header("Content-Type", "application/x-www-form-urlencoded")
                .POST(HttpRequest.BodyPublishers.ofString(fields)));
        HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
        if (caFile.isPresent()) {
            builder.sslContext(trusting(caFile.get()));
        }
        HttpClient client = builder.build();
        HttpResponse<InputStream> response;
        byte[] body;
        try {
            response = client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
            try (InputStream in = response.body()) {
                body = in.readNBytes(MAX_BYTES + 1);
            }
        } catch (IOException e) {
            throw new IOException(describe(e), e);
        } finally {
            client.shutdownNow();
        }
        if (body.length > MAX_BYTES) {
            throw new IOException("its response has more than " + MAX_BYTES + " bytes");
        }
        return new Answer(response.statusCode(), json(body));
    }

    private static String describe(IOException failure) {
        return switch (failure) {
            case ConnectException refused -> "the control node cannot connect to it";
            case SSLException tls -> "the TLS handshake has failed; if it has its own CA, set ca-file";
            default -> "it has sent no complete response";
        };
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
