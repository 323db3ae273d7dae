package io.spg99.storage.object;

import static io.spg99.storage.object.ObjectFixtures.credentials;
import static io.spg99.storage.object.ObjectFixtures.s3ObjectStore;
import static io.spg99.storage.object.ObjectFixtures.s3Settings;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a put says, and how long it may take, where the server is old, strict or far away. */
class S3RequestTest {

    private static final int PIECE = 64 * 1024;

    private static final String ENCRYPTION = "X-Amz-Server-Side-Encryption";

    private final List<String> encrypted = new CopyOnWriteArrayList<>();
    private final List<Headers> asked = new CopyOnWriteArrayList<>();
    private volatile int millisForAPiece;
    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::answer);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void answer(HttpExchange exchange) throws IOException {
        asked.add(exchange.getRequestHeaders());
        if (exchange.getRequestHeaders().containsKey(ENCRYPTION)) {
            encrypted.add("%s %s %s %s"
                    .formatted(
                            exchange.getRequestMethod(),
                            exchange.getRequestURI().getPath().split("/", -1)[2],
                            exchange.getRequestHeaders().getFirst(ENCRYPTION),
                            exchange.getRequestHeaders().getFirst(ENCRYPTION + "-aws-kms-key-id")));
        }
        InputStream body = exchange.getRequestBody();
        while (body.readNBytes(PIECE).length > 0) {
            pause();
        }
        if (exchange.getRequestMethod().equals("POST")
                || exchange.getRequestMethod().equals("GET")) {
            answerWithXml(exchange);
            return;
        }
        exchange.getResponseHeaders().add("ETag", "\"tag\"");
        exchange.sendResponseHeaders(200, -1);
        exchange.close();
    }

    /** No object exists, and every multipart upload succeeds. */
    private static void answerWithXml(HttpExchange exchange) throws IOException {
        boolean reads = exchange.getRequestMethod().equals("GET");
        byte[] body = (reads ? "<Error><Code>NoSuchKey</Code></Error>" : "<Result><UploadId>1</UploadId></Result>")
                .getBytes(StandardCharsets.US_ASCII);
        exchange.sendResponseHeaders(reads ? 404 : 200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    /** A slow line. */
    private void pause() {
        try {
            TimeUnit.MILLISECONDS.sleep(millisForAPiece);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private S3ObjectStore store(Duration attemptLimit) {
        return s3ObjectStore(
                s3Settings(
                        Optional.of(URI.create(
                                "http://127.0.0.1:" + server.getAddress().getPort())),
                        "us-east-1",
                        "spg99",
                        "",
                        Optional.of(new S3Settings.Credentials("key", "secret", Optional.of("for an hour")))),
                new BucketLimits(attemptLimit, attemptLimit.multipliedBy(2), 5, HANG));
    }

    @Test
    void givenALargeObject_whenPut_thenItHasAChecksumAndTheSessionAndDoesNotWaitForLeave() throws IOException {
        try (S3ObjectStore store = store(HANG)) {
            assertTrue(store.putIfAbsent("a", new byte[3 << 20]));
        }

        Headers said = asked.getFirst();
        assertEquals("0d0hDWsTEss0K1bQK9XmUQ==", said.getFirst("Content-MD5"));
        assertEquals("*", said.getFirst("If-None-Match"));
        assertEquals("for an hour", said.getFirst("X-Amz-Security-Token"));
        assertFalse(said.containsKey("Expect"));
        assertEquals(List.of(), encrypted);
    }

    @Test
    void givenASlowLine_whenPut_thenTheTimeGrowsWithWhatIsSent() throws IOException {
        millisForAPiece = 100;
        try (S3ObjectStore store = store(Duration.ofSeconds(1))) {
            assertTrue(store.putIfAbsent("a", new byte[30 * PIECE]));
        }

        assertEquals(1, asked.size(), "it was not given up and tried again");
    }

    /** S3 refuses these headers on the parts of an upload. The server's ETags are no MD5, as with SSE-KMS. */
    @Test
    void givenEncryption_thenEveryRequestThatCreatesAnObjectAsksForIt(@TempDir Path directory) throws IOException {
        S3Settings settings = new S3Settings(
                Optional.of(URI.create("http://127.0.0.1:" + server.getAddress().getPort())),
                "us-east-1",
                "spg99",
                "",
                Optional.of(credentials("key", "secret")),
                Optional.empty(),
                Optional.of(S3Settings.Encryption.kms(Optional.of("alias/k"))));
        Path small = Files.write(directory.resolve("small"), new byte[1]);
        Path large = Files.write(directory.resolve("large"), new byte[S3ObjectStore.PART + 1]);

        try (S3ObjectStore store = s3ObjectStore(settings, ScriptedBucket.patient())) {
            store.putIfAbsent("bytes", new byte[1]);
            store.putIfAbsent("file", small);
            store.replace("replaced", small);
            store.putIfAbsent("parts", large);
            assertThrows(IOException.class, store::requireConditionalWrites);
        }

        assertEquals(
                Stream.of("PUT bytes", "PUT file", "PUT replaced", "POST parts", "PUT probe", "PUT probe")
                        .map(request -> request + " aws:kms alias/k")
                        .toList(),
                encrypted);
    }

    @Test
    void givenPlainHttp_whenPut_thenTheBodyIsNotSignedInChunks() throws IOException {
        try (S3ObjectStore store = store(HANG)) {
            store.putIfAbsent("a", new byte[5]);
        }

        assertEquals("5", asked.getFirst().getFirst("Content-Length"));
        assertFalse(asked.getFirst().containsKey("Content-Encoding"));
    }
}
