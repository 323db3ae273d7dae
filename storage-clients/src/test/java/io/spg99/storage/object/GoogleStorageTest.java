package io.spg99.storage.object;

import static io.spg99.storage.object.ObjectFixtures.credentials;
import static io.spg99.storage.object.ObjectFixtures.s3Settings;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.spi.signer.HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignedRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/** Runs against a local mock of the XML API of Google Cloud Storage, which has no multipart uploads. */
class GoogleStorageTest {

    private static final Pattern AUTHORIZATION = Pattern.compile("GOOG4-HMAC-SHA256 Credential=key/"
            + "([0-9]{8}/auto/storage/goog4_request), SignedHeaders=([a-z0-9;-]+), Signature=([0-9a-f]{64})");

    private final Map<String, byte[]> objects = new ConcurrentHashMap<>();
    private final AtomicInteger busyAnswers = new AtomicInteger();
    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                answer(exchange, exchange.getRequestBody().readAllBytes());
            } catch (GeneralSecurityException e) {
                throw new IOException(e);
            }
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void answer(HttpExchange exchange, byte[] body) throws IOException, GeneralSecurityException {
        Headers headers = exchange.getRequestHeaders();
        String path = exchange.getRequestURI().getPath();
        String method = exchange.getRequestMethod();
        boolean google = !names(headers, "x-goog-").isEmpty();
        if (google && !names(headers, "x-amz-").isEmpty()) {
            refuse(exchange, 400, "ExcessHeaderValues");
        } else if (google
                ? !isSigned(exchange)
                : !headers.getFirst("Authorization").startsWith("AWS4-HMAC-SHA256 ")) {
            refuse(exchange, 403, "SignatureDoesNotMatch");
        } else if (busyAnswers.getAndDecrement() > 0) {
            refuse(exchange, 429, "SlowDown");
        } else if (exchange.getRequestURI().getQuery() != null) {
            refuse(exchange, 400, "InvalidArgument");
        } else if (method.equals("PUT")) {
            if ("0".equals(headers.getFirst("x-goog-if-generation-match")) && objects.containsKey(path)) {
                refuse(exchange, 412, "PreconditionFailed");
            } else {
                objects.put(path, body);
                exchange.sendResponseHeaders(200, -1);
            }
        } else if (!objects.containsKey(path)) {
            refuse(exchange, 404, "NoSuchKey");
        } else if (method.equals("DELETE")) {
            objects.remove(path);
            exchange.sendResponseHeaders(204, -1);
        } else {
            exchange.sendResponseHeaders(206, 1);
            exchange.getResponseBody().write(objects.get(path), 0, 1);
        }
    }

    private static List<String> names(Headers headers, String prefix) {
        return headers.keySet().stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .filter(name -> name.startsWith(prefix))
                .toList();
    }

    private static boolean isSigned(HttpExchange exchange) throws GeneralSecurityException {
        Headers headers = exchange.getRequestHeaders();
        Matcher given = AUTHORIZATION.matcher(headers.getFirst("Authorization"));
        if (!given.matches()) {
            return false;
        }
        List<String> signed = List.of(given.group(2).split(";", -1));
        StringBuilder lines = new StringBuilder();
        signed.stream().sorted().forEach(name -> lines.append(name + ":" + headers.getFirst(name) + "\n"));
        String request = String.join(
                "\n",
                exchange.getRequestMethod(),
                exchange.getRequestURI().getRawPath(),
                "",
                lines,
                given.group(2),
                headers.getFirst("x-goog-content-sha256"));
        String hash =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(request.getBytes(UTF_8)));
        byte[] key = "GOOG4secret".getBytes(UTF_8);
        for (String part : given.group(1).split("/", -1)) {
            key = hmac(key, part);
        }
        String text = String.join("\n", "GOOG4-HMAC-SHA256", headers.getFirst("x-goog-date"), given.group(1), hash);
        return signed.containsAll(List.of("host", "content-md5"))
                && signed.containsAll(names(headers, "x-goog-"))
                && given.group(3).equals(HexFormat.of().formatHex(hmac(key, text)));
    }

    private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        return mac.doFinal(text.getBytes(UTF_8));
    }

    private static void refuse(HttpExchange exchange, int status, String code) throws IOException {
        byte[] body = ("<Error><Code>" + code + "</Code></Error>").getBytes(UTF_8);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    private static S3Settings settings(String endpoint, String secret) {
        return s3Settings(
                Optional.of(URI.create(endpoint)),
                "auto",
                "spg99",
                "a/platform",
                Optional.of(credentials("key", secret)));
    }

    private S3ObjectStore store(boolean google, String secret) {
        S3Settings settings = settings("http://127.0.0.1:" + server.getAddress().getPort(), secret);
        return new S3ObjectStore(settings, google, RequestObserver.NONE, ScriptedBucket.patient());
    }

    @Test
    void givenAName_whenPutTwice_thenTheFirstStays_andOnlyARepairReplacesIt(@TempDir Path directory)
            throws IOException {
        try (S3ObjectStore store = store(true, "secret")) {
            busyAnswers.set(1);
            assertTrue(store.putIfAbsent("a", new byte[] {1}));
            assertFalse(store.putIfAbsent("a", new byte[] {2}));
            assertArrayEquals(new byte[] {1}, store.read("a", 0, 1));

            store.replace("a", Files.write(directory.resolve("file"), new byte[] {3}));
            assertArrayEquals(new byte[] {3}, objects.get("/spg99/a/platform/a"));
        }
    }

    @Test
    void givenALargeFile_whenPut_thenItGoesInOneRequest(@TempDir Path directory) throws IOException {
        byte[] content = new byte[S3ObjectStore.PART + 1];
        content[S3ObjectStore.PART] = 7;
        Path file = Files.write(directory.resolve("large"), content);
        try (S3ObjectStore store = store(true, "secret")) {
            assertTrue(store.putIfAbsent("large", file));
            assertFalse(store.putIfAbsent("large", file));
        }

        assertArrayEquals(content, objects.get("/spg99/a/platform/large"));
    }

    @Test
    void givenAMissingObject_whenDeleted_thenItIsNoError() throws IOException {
        try (S3ObjectStore store = store(true, "secret")) {
            store.putIfAbsent("a", new byte[1]);
            store.delete("a");
            store.delete("a");
        }

        assertEquals(Set.of(), objects.keySet());
    }

    @Test
    void givenAWrongSecret_whenPut_thenItFails() {
        try (S3ObjectStore store = store(true, "wrong")) {
            assertThrows(IOException.class, () -> store.putIfAbsent("a", new byte[1]));
        }
    }

    @Test
    void whenANodeStarts_thenItAcceptsTheServerOnlyWithGooglesHeader() throws IOException {
        try (S3ObjectStore google = store(true, "secret");
                S3ObjectStore amazon = store(false, "secret")) {
            google.requireConditionalWrites();
            assertEquals(Set.of(), objects.keySet());
            assertThrows(IOException.class, amazon::requireConditionalWrites);
        }
    }

    @Test
    void givenAClockThatTheSdkHasCorrected_whenAPutIsSigned_thenItHasThatTime() {
        SdkHttpRequest put = SdkHttpRequest.builder()
                .method(SdkHttpMethod.PUT)
                .uri(URI.create("http://127.0.0.1/spg99/a"))
                .putHeader("If-None-Match", "*")
                .build();
        Clock corrected = Clock.fixed(Instant.parse("2031-02-03T04:05:06Z"), ZoneOffset.UTC);

        SignedRequest signed = new GoogleStorage("auto")
                .sign(request -> request.request(put)
                        .identity(AwsCredentialsIdentity.create("key", "secret"))
                        .putProperty(HttpSigner.SIGNING_CLOCK, corrected));

        assertEquals(Optional.of("20310203T040506Z"), signed.request().firstMatchingHeader("x-goog-date"));
    }

    /** No client is made for these endpoints. */
    @ParameterizedTest
    @CsvSource({
        "https://storage.googleapis.com, true",
        "https://Storage.GoogleApis.com.:443/, true",
        "https://storage.europe-west3.rep.googleapis.com, true",
        "https://storage.googleapis.com.example, false",
        "https://notgoogleapis.com, false",
        "http://127.0.0.1:9000, false"
    })
    void theEndpointTellsWhetherTheServerIsGoogles(String endpoint, boolean google) {
        assertEquals(google, settings(endpoint, "secret").isGoogle());
    }
}
