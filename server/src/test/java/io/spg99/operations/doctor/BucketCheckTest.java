package io.spg99.operations.doctor;

import static io.spg99.operations.doctor.DoctorTest.assertFinds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.spg99.operations.doctor.CheckResult.Status;
import io.spg99.server.site.DoctorTarget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BucketCheckTest {

    private static final String SECRET = "swordfish";

    private final Set<String> objects = ConcurrentHashMap.newKeySet();
    private volatile boolean replaces;
    private volatile boolean encrypts;
    private String encryption = "default";

    @TempDir
    private Path directory;

    private List<CheckResult> check(HttpHandler handler) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", handler);
        server.start();
        try {
            Path file = Files.writeString(directory.resolve("dev.conf"), """
                    spg99.object-storage.kind = s3
                    spg99.object-storage.s3 { endpoint = "http://127.0.0.1:%d", bucket = pages
                                              access-key = key, secret-key = %s, encryption = %s }
                    """.formatted(
                            server.getAddress().getPort(), SECRET, encryption));
            return new BucketCheck(DoctorTarget.ofDev(directory, Optional.of(file), 0, 0), true, Clock.systemUTC())
                    .run();
        } finally {
            server.stop(0);
        }
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        try (exchange) {
            exchange.getRequestBody().readAllBytes();
            byte[] body = text.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private void serve(HttpExchange exchange) throws IOException {
        String key = exchange.getRequestURI().getPath();
        switch (exchange.getRequestMethod()) {
            case "PUT" -> send(exchange, objects.add(key) || replaces ? 200 : 412, "");
            case "DELETE" -> send(exchange, objects.remove(key) ? 204 : 404, "");
            case "HEAD" -> {
                if (encrypts) {
                    exchange.getResponseHeaders().set("x-amz-server-side-encryption", "AES256");
                }
                send(exchange, 200, "");
            }
            default -> {
                if (objects.contains(key)) {
                    exchange.getResponseHeaders().set("Content-Range", "bytes 2-4/10");
                    send(exchange, 206, "234");
                } else {
                    send(exchange, 200, "<ListBucketResult></ListBucketResult>");
                }
            }
        }
    }

    @Test
    void givenAServer_whenChecked_thenItMustRefuseTheSecondWriteAndNothingStays() throws IOException {
        List<CheckResult> findings = check(this::serve);
        assertFinds(findings, Status.OK, "conditional writes", "");
        assertFinds(findings, Status.OK, "the clock of the S3 server", "");

        replaces = true;
        assertFinds(check(this::serve), Status.PROBLEM, "If-None-Match", "use a server that honours it");
        assertEquals(Set.of(), objects);
    }

    @Test
    void givenEncryption_whenChecked_thenTheServerMustAcceptAndConfirmIt() throws IOException {
        encryption = "sse-s3";
        assertFinds(check(this::serve), Status.PROBLEM, "ignores the request to encrypt", "s3.encryption");

        encrypts = true;
        assertFinds(check(this::serve), Status.OK, "encryption", "");

        List<CheckResult> refused = check(exchange -> {
            if (exchange.getRequestMethod().equals("PUT")) {
                send(exchange, 501, "<Error><Code>NotImplemented</Code></Error>");
            } else {
                serve(exchange);
            }
        });
        assertFinds(refused, Status.PROBLEM, "refuses to write an encrypted object", "kms-key-id");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    404 | NoSuchBucket                 | pages does not exist | s3.bucket
                    403 | InvalidAccessKeyId           | does not know        | s3.access-key
                    403 | SignatureDoesNotMatch        | does not belong      | s3.secret-key
                    403 | AccessDenied                 | may not list         | s3:ListBucket
                    400 | AuthorizationHeaderMalformed | not in the region    | s3.region to eu-west-3
                    """)
    void givenARefusal_whenChecked_thenTheCauseAndTheFixAreNamed(int status, String code, String cause, String fix)
            throws IOException {
        List<CheckResult> findings = check(exchange -> {
            exchange.getResponseHeaders().set("x-amz-bucket-region", "eu-west-3");
            send(exchange, status, "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, SECRET));
        });
        assertFinds(findings, Status.PROBLEM, cause, fix);
        assertFalse(findings.toString().contains(SECRET), findings.toString());
    }
}
