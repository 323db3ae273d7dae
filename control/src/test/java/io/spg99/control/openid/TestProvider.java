package io.spg99.control.openid;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.spg99.base.text.Digests;
import io.spg99.lifecycle.model.ApiJson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An OpenID provider on loopback whose tokens and answers a test can make wrong. */
public final class TestProvider implements AutoCloseable {

    public static final String CLIENT = "console-client";
    public static final String AUDIENCE = "https://db.example.com";

    /** A claim with this value is left out. */
    public static final Object ABSENT = new Object();

    public record Request(String path, String authorization, Map<String, String> form) {}

    private record Code(Map<String, String> request, String token, Map<String, ?> userInfo) {}

    public final List<Request> requests = new CopyOnWriteArrayList<>();
    public final Map<String, Object> configuration = new ConcurrentHashMap<>();

    /** The statuses that replace the answers at these paths. */
    public final Map<String, Integer> failures = new ConcurrentHashMap<>();

    /** The statuses that replace the next answers at these paths, one each. At 0, the connection is closed. */
    final Map<String, Queue<Integer>> outages = new ConcurrentHashMap<>();

    /** A request for the keys that does not accept this type gets 406. */
    volatile String typeOfKeys = "application/json";

    private final HttpServer server;
    private final String issuer;
    private final Map<String, Code> codes = new ConcurrentHashMap<>();
    private volatile ECKey key = newKey();
    volatile List<JWK> published = List.of(key);

    public TestProvider() {
        this(plainServer(), "http://127.0.0.1");
    }

    TestProvider(HttpServer server, String origin) {
        this.server = server;
        this.issuer = origin + ":" + server.getAddress().getPort();
        configuration.put("issuer", issuer);
        configuration.put("authorization_endpoint", issuer + "/auth");
        configuration.put("token_endpoint", issuer + "/token");
        configuration.put("userinfo_endpoint", issuer + "/me");
        configuration.put("jwks_uri", issuer + "/keys");
        server.createContext("/", this::handle);
        server.start();
    }

    static HttpServer plainServer() {
        try {
            return HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public String issuer() {
        return issuer;
    }

    /** Returns the content of a {@code keys-file}. */
    public String keys() {
        return new JWKSet(published).toString();
    }

    static ECKey newKey() {
        try {
            return new ECKeyGenerator(Curve.P_256)
                    .keyID(UUID.randomUUID().toString())
                    .generate();
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Signs with a new key from now on, and withdraws the old one. */
    public void replaceKey() {
        key = newKey();
        published = List.of(key);
    }

    /** Returns the claims of a job's valid token, with these changes. */
    Map<String, Object> claims(Map<String, ?> changes) {
        long now = Instant.now().getEpochSecond();
        Map<String, Object> claims =
                new HashMap<>(Map.of("iss", issuer, "aud", AUDIENCE, "sub", "subject", "iat", now, "exp", now + 3600));
        claims.putAll(changes);
        claims.values().removeIf(ABSENT::equals);
        return claims;
    }

    public String token(Map<String, ?> changes) {
        return token(
                new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(), changes);
    }

    String token(JWSHeader header, Map<String, ?> changes) {
        try {
            return sign(header, new ECDSASigner(key), claims(changes));
        } catch (JOSEException e) {
            throw new IllegalStateException(e);
        }
    }

    static String sign(JWSHeader header, JWSSigner signer, Map<String, Object> claims) throws JOSEException {
        JWSObject token = new JWSObject(header, new Payload(claims));
        token.sign(signer);
        return token.serialize();
    }

    /** Acts as if a person had signed in at that URL, and returns the code of the redirect. */
    public String authorize(String url, Map<String, ?> changes, Map<String, ?> userInfo) {
        Map<String, String> request = query(url);
        Map<String, Object> claims = new HashMap<>(Map.of("aud", CLIENT, "nonce", request.getOrDefault("nonce", "")));
        claims.putAll(changes);
        String code = "code-" + UUID.randomUUID();
        codes.put(code, new Code(request, token(claims), userInfo));
        return code;
    }

    public static Map<String, String> query(String url) {
        return form(URI.create(url).getRawQuery());
    }

    private static Map<String, String> form(String text) {
        return Stream.of(text.split("&", -1))
                .filter(pair -> pair.contains("="))
                .map(pair -> pair.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> URLDecoder.decode(pair[1], StandardCharsets.UTF_8)));
    }

    long count(String path) {
        return requests.stream().filter(request -> request.path().equals(path)).count();
    }

    private void handle(HttpExchange exchange) throws IOException {
        Request request = new Request(
                exchange.getRequestURI().getPath(),
                String.join("", exchange.getRequestHeaders().getOrDefault("Authorization", List.of())),
                form(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8)));
        requests.add(request);
        Integer outage =
                outages.getOrDefault(request.path(), new ArrayDeque<>()).poll();
        Integer failure = outage == null ? failures.get(request.path()) : outage;
        if (failure != null && failure == 0) {
            exchange.close();
            return;
        }
        if (failure != null) {
            exchange.getResponseHeaders().add("Location", issuer + "/elsewhere");
            send(exchange, failure, Map.of("error_description", request.toString()));
            return;
        }
        switch (request.path()) {
            case "/.well-known/openid-configuration" -> send(exchange, 200, configuration);
            case "/keys" -> {
                boolean accepted = String.valueOf(exchange.getRequestHeaders().get("Accept"))
                        .contains(typeOfKeys);
                send(exchange, accepted ? 200 : 406, accepted ? new JWKSet(published).toJSONObject() : Map.of());
            }
            case "/token" -> redeem(exchange, request.form());
            case "/me" -> {
                Code code = codes.get(request.authorization().replace("Bearer ", ""));
                send(exchange, code == null ? 401 : 200, code == null ? Map.of() : code.userInfo());
            }
            default -> send(exchange, 404, Map.of());
        }
    }

    private void redeem(HttpExchange exchange, Map<String, String> form) throws IOException {
        Code code = codes.remove(form.getOrDefault("code", ""));
        byte[] verifier = form.getOrDefault("code_verifier", "").getBytes(StandardCharsets.US_ASCII);
        if (code == null
                || !Base64URL.encode(Digests.sha256().digest(verifier))
                        .toString()
                        .equals(code.request().get("code_challenge"))
                || !form.getOrDefault("redirect_uri", "").equals(code.request().get("redirect_uri"))) {
            send(exchange, 400, Map.of("error", "invalid_grant", "error_description", form.toString()));
            return;
        }
        String access = "access-" + UUID.randomUUID();
        codes.put(access, code);
        send(exchange, 200, Map.of("id_token", code.token(), "access_token", access));
    }

    private static void send(HttpExchange exchange, int status, Object json) throws IOException {
        byte[] body = ApiJson.write(json).getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
