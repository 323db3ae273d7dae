package io.spg99.client.api;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.InterruptedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * The JDK's HTTP clients of this process, and waits for their responses. They follow no redirect and repeat no change.
 */
public final class Http {

    private static final Duration CONNECT = Duration.ofSeconds(5);

    /** The JDK's limit includes the handshake, which takes a new process some seconds on a busy machine. */
    private static final Duration CONNECT_WITH_TLS = Duration.ofSeconds(20);

    private static final int QUEUED_LINES = 1000;

    /** One client for each kind of trust. Each has a thread and keeps its connections. */
    private static final Map<String, HttpClient> CLIENTS = new ConcurrentHashMap<>();

    private Http() {}

    static HttpClient client(Server server) {
        if (server.url().startsWith("http:")) {
            return CLIENTS.computeIfAbsent(
                    "plain", _ -> builder(CONNECT).sslContext(NoTls.context()).build());
        }
        // An agent's MCP server may outlive a rotation of the CA.
        String trust =
                server.apiCa().map(ca -> ca + " " + ca.toFile().lastModified()).orElse("system");
        return CLIENTS.computeIfAbsent(trust, _ -> {
            HttpClient.Builder builder = builder(CONNECT_WITH_TLS);
            server.apiCa().ifPresent(ca -> builder.sslContext(PlatformTrust.in(ca)));
            return builder.build();
        });
    }

    static HttpClient.Builder builder(Duration connectLimit) {
        // The JDK's second attempt to connect would hide why the first one has failed.
        System.setProperty("jdk.httpclient.disableRetryConnect", "true");
        // A change fails if it is sent just as a server or a proxy drops the idle connection.
        System.setProperty("jdk.httpclient.keepalive.timeout", "5");
        return HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(connectLimit);
    }

    /** Even a JVM that halts waits 0.3 s for the thread of a client that still runs. */
    public static void shutDown() {
        CLIENTS.values().forEach(HttpClient::shutdownNow);
    }

    static BodyHandler<String> text(int maxBytes) {
        return BodyHandlers.limiting(BodyHandlers.ofString(StandardCharsets.UTF_8), maxBytes);
    }

    /**
     * Waits for a response. A request's own timeout would not cover the body. As on a socket, an interrupt ends only a
     * virtual thread's request, and closes its connection. So an interrupted command can still clean up.
     */
    static <T> HttpResponse<T> send(HttpClient client, HttpRequest request, BodyHandler<T> body, Duration limit)
            throws IOException {
        CompletableFuture<HttpResponse<T>> pending = client.sendAsync(request, body);
        CompletableFuture<HttpResponse<T>> limited = pending.copy().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
        try {
            return Thread.currentThread().isVirtual() ? limited.get() : limited.join();
        } catch (InterruptedException e) {
            pending.cancel(true);
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the request was cancelled");
        } catch (CompletionException | ExecutionException e) {
            pending.cancel(true);
            throw switch (e.getCause()) {
                case IOException failure -> failure;
                case TimeoutException _ -> new HttpTimeoutException("timed out");
                case null, default -> new IOException(e.getMessage(), e);
            };
        }
    }

    /**
     * Reads a body line by line, until it ends, {@code wanted} returns false, or no line arrives for {@code silence}.
     *
     * @return false if this side has stopped reading
     */
    static boolean readLines(InputStream body, Duration silence, Predicate<String> wanted) throws IOException {
        BlockingQueue<Optional<String>> lines = new ArrayBlockingQueue<>(QUEUED_LINES);
        Thread reader = Thread.ofPlatform().daemon().start(() -> queueLines(body, lines));
        try (body) {
            while (true) {
                Optional<String> line = lines.poll(silence.toMillis(), TimeUnit.MILLISECONDS);
                if (line == null || line.isEmpty()) {
                    return true;
                }
                if (!wanted.test(line.get())) {
                    return false;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            reader.interrupt();
        }
    }

    /** An empty element marks the end. */
    private static void queueLines(InputStream body, BlockingQueue<Optional<String>> lines) {
        BufferedReader reader = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
        try {
            Optional<String> line;
            do {
                line = nextLine(reader);
                lines.put(line);
            } while (line.isPresent());
        } catch (InterruptedException e) {
            // Nobody takes lines any more.
        }
    }

    private static Optional<String> nextLine(BufferedReader reader) {
        try {
            return Optional.ofNullable(reader.readLine());
        } catch (IOException e) {
            // A server that has gone has ended its response too.
            return Optional.empty();
        }
    }
}
