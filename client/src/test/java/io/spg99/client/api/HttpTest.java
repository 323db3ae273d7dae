package io.spg99.client.api;

import static io.spg99.client.each.EachFixture.expect;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.io.Failure;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client against a server that misbehaves. */
class HttpTest {

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String url = "http://127.0.0.1:" + server.getAddress().getPort();
    private final List<String> requests = new CopyOnWriteArrayList<>();

    HttpTest() throws IOException {}

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void serve(HttpHandler handler) {
        server.createContext("/", exchange -> {
            requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
            handler.handle(exchange);
        });
        server.start();
    }

    private Outcome api(String method) {
        return FakeApiServer.run(Map.of("SPG99_URL", url, "SPG99_TOKEN", "key"), Path.of(""), "", "api", method, "/a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST", "PUT", "PATCH", "DELETE"})
    void aChangeWhoseResponseIsLostIsNotSentAgain(String method) {
        serve(exchange -> exchange.close());

        expect(Failure.FAILED, api(method), "the connection was closed before the end of the response");
        assertEquals(List.of(method + " /a"), requests);
    }

    @Test
    void theKeyDoesNotFollowARedirect() {
        serve(exchange -> {
            exchange.getResponseHeaders().add("Location", url + "/elsewhere");
            exchange.sendResponseHeaders(307, -1);
        });

        expect(Failure.FAILED, api("GET"), "answered 307");
        assertEquals(List.of("GET /a"), requests);
    }

    @Test
    void anInterruptedCommandCanStillCleanUp() {
        serve(exchange -> exchange.sendResponseHeaders(204, -1));

        Thread.currentThread().interrupt();
        Outcome outcome = api("DELETE");

        assertTrue(Thread.interrupted());
        expect(0, outcome);
    }

    /** The server rolls back the SQL of a request whose connection closes, and an agent cancels a write in that way. */
    @Test
    void anInterruptOfAVirtualThreadClosesTheConnection() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + silent.getLocalPort()))
                    .build();
            HttpClient client = Http.builder(WaitLimits.HANG).build();
            Thread caller = Thread.startVirtualThread(
                    new FutureTask<>(() -> Http.send(client, request, Http.text(1), Duration.ofDays(1))));
            try (Socket connection = silent.accept()) {
                connection.setSoTimeout((int) WaitLimits.HANG.toMillis());
                assertEquals('G', connection.getInputStream().read());

                caller.interrupt();

                assertDoesNotThrow(() -> connection.getInputStream().readAllBytes(), "the connection stays open");
            } finally {
                client.shutdownNow();
            }
        }
    }

    @Test
    void aBodyThatStallsEndsAtTheLimitOfTimeOrOfSize() {
        serve(exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(new byte[10]);
            exchange.getResponseBody().flush();
        });
        HttpRequest request = HttpRequest.newBuilder(URI.create(url)).build();
        Duration minute = Duration.ofMinutes(1);

        try (HttpClient client = Http.builder(minute).build()) {
            IOException large = assertThrows(IOException.class, () -> Http.send(client, request, Http.text(9), minute));
            assertTrue(large.toString().contains("exceeds"), large::toString);
            assertThrows(
                    HttpTimeoutException.class,
                    () -> Http.send(client, request, Http.text(10), Duration.ofMillis(200)));
        }
    }
}
