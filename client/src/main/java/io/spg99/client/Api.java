package io.spg99.client;

import io.spg99.base.text.Quoting;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocketFactory;

/**
 * HTTP API v2 of one server. It uses the JDK's older client, which starts in a third of the time that the newer one takes; only
 * PATCH, which the older one does not know, goes by the newer.
 */
final class Api {

    /** The largest response that is read, far more than any page of a list. */
    static final int MAX_ANSWER_BYTES = 64 << 20;

    /** The most that the API gives at once. */
    private static final int PAGE = 500;

    private static final int PAGE_OVERLAP = 20;

    private static final int CONNECT_MILLIS = 5_000;

    /** Longer than the server's own request timeout. */
    private static final int ANSWER_MILLIS = 90_000;

    /** The server gives SQL and schema diffs five minutes by default. */
    private static final int SQL_MILLIS = 360_000;

    private static final int QUEUED_LINES = 1000;

    private final Server server;
    private final Command command;
    private final ServerClock clock = new ServerClock();
    private Optional<SSLSocketFactory> sockets = Optional.empty();

    /** @param command the command in whose terms errors are told */
    Api(Server server, Command command) {
        this.server = server;
        this.command = command;
        // A POST whose answer is lost may have been done: the JDK would send it again by itself.
        System.setProperty("sun.net.http.retryPost", "false");
        if (server.apiCa().isPresent()) {
            // Names the trusted CA in the handshake, so that the API shows the generated certificate.
            // The JDK reads this once, before its first handshake.
            System.setProperty("jdk.tls.client.enableCAExtension", "true");
        }
    }

    /** An answer, whatever its status. */
    record Answer(int status, String text) {
        boolean good() {
            return status / 100 == 2;
        }

        /** Returns the body, or null in JSON's sense if a proxy or another server has sent something else. */
        Json json() {
            try {
                return Json.parse(text);
            } catch (Failure e) {
                return Json.NULL;
            }
        }

        boolean isError(String name) {
            return json().text("error").equals(name);
        }
    }

    Server server() {
        return server;
    }

    /** Returns the server's time, so that a wrong clock on this machine does not move a relative time. */
    Instant now() {
        if (!clock.isSet()) {
            send("GET", "/v2/health", "");
        }
        return clock.now();
    }

    /** A path of these parts, whatever characters they have. */
    static String path(String... parts) {
        return Arrays.stream(parts).map(part -> "/" + Quoting.url(part)).collect(Collectors.joining());
    }

    /** @param query names and values in turn; an empty value leaves its name out */
    static String query(String path, String... query) {
        List<String> pairs = new ArrayList<>();
        for (int i = 0; i < query.length; i += 2) {
            if (!query[i + 1].isEmpty()) {
                pairs.add(query[i] + "=" + Quoting.url(query[i + 1]));
            }
        }
        return pairs.isEmpty() ? path : path + (path.contains("?") ? "&" : "?") + String.join("&", pairs);
    }

    Json get(String path) {
        return call("GET", path, Json.NULL);
    }

    Json post(String path, Json body) {
        return call("POST", path, body);
    }

    /** Every item of a list, page by page. */
    List<Json> all(String path) {
        List<Json> items = new ArrayList<>();
        while (true) {
            Json page = get(query(path, "limit", "" + PAGE, "offset", "" + items.size()));
            items.addAll(page.items("items"));
            if (page.items("items").isEmpty() || items.size() >= page.number("total")) {
                return items;
            }
        }
    }

    /**
     * Gives each item of a list once, also if others are deleted between two pages. The items must have an ID, and the
     * list must be in the order of their creation.
     */
    void forEach(String path, Consumer<Json> action) {
        Set<String> seen = new HashSet<>();
        int offset = 0;
        while (true) {
            Json page = get(query(path, "limit", "" + PAGE, "offset", "" + offset));
            List<Json> items = page.items("items");
            if (offset > 0
                    && (items.isEmpty() || !seen.contains(items.getFirst().text("id")))) {
                // So many were deleted that unseen items may have moved to the page before.
                offset = Math.max(0, offset - PAGE);
                continue;
            }
            items.stream().filter(item -> seen.add(item.text("id"))).forEach(action);
            if (items.size() < PAGE) {
                return;
            }
            offset += PAGE - PAGE_OVERLAP;
        }
    }

    /** @throws Failure with the server's message, if the status is not 2xx */
    Json call(String method, String path, Json body) {
        Answer answer = send(method, path, body.isNull() ? "" : body.line());
        if (!answer.good()) {
            throw failure(path, answer);
        }
        return Json.parse(answer.text());
    }

    /** Returns empty if the key may not read it, as a branch key may not read its parent. */
    Optional<Json> getIfAllowed(String path) {
        return callUnless(HttpURLConnection.HTTP_FORBIDDEN, "GET", path);
    }

    /** Empty if there is no such thing. */
    Optional<Json> find(String path) {
        return callUnless(HttpURLConnection.HTTP_NOT_FOUND, "GET", path);
    }

    Optional<Json> deleteIfExists(String path) {
        return callUnless(HttpURLConnection.HTTP_NOT_FOUND, "DELETE", path);
    }

    private Optional<Json> callUnless(int status, String method, String path) {
        Answer answer = send(method, path, "");
        if (answer.status() == status) {
            return Optional.empty();
        }
        if (!answer.good()) {
            throw failure(path, answer);
        }
        return Optional.of(Json.parse(answer.text()));
    }

    Answer send(String method, String path, String body) {
        try {
            if (method.equals("PATCH")) {
                return patch(path, body);
            }
            HttpURLConnection connection = connect(method, path);
            if (!body.isEmpty()) {
                connection.setDoOutput(true);
                connection.setRequestProperty("Content-Type", "application/json");
                connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
            }
            return answer(connection);
        } catch (IOException e) {
            throw unreachable(e);
        }
    }

    private HttpURLConnection connect(String method, String path) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create(server.url() + path).toURL().openConnection();
        if (connection instanceof HttpsURLConnection secured) {
            server.apiCa().ifPresent(ca -> secured.setSSLSocketFactory(sockets(ca)));
        }
        connection.setRequestMethod(method);
        connection.setConnectTimeout(CONNECT_MILLIS);
        connection.setReadTimeout(path.matches(".*/dbs/[^/]+/(diff|sql)(\\?.*)?") ? SQL_MILLIS : ANSWER_MILLIS);
        // The key must not follow to wherever a redirect points.
        connection.setInstanceFollowRedirects(false);
        connection.setRequestProperty("Accept", "*/*");
        connection.setRequestProperty("User-Agent", userAgent());
        if (command.name().equals("each")) {
            connection.setRequestProperty("Spg99-Wake", "background");
        }
        // A control node that waits for its catalog cannot check API keys, but must list nodes and let them join.
        if (path.equals(KeyCommands.RECOVERY_PATH)
                || (path.startsWith("/v2/nodes") && server.keyOrigin().equals(server.origin()))) {
            server.nodeSecret().ifPresent(secret -> connection.setRequestProperty("Spg99-Node-Secret", secret));
        }
        if (!server.key().isEmpty()) {
            connection.setRequestProperty("Authorization", "Bearer " + server.key());
        }
        return connection;
    }

    /** The JDK reuses a connection only for the same factory. */
    private synchronized SSLSocketFactory sockets(Path ca) {
        SSLSocketFactory known = sockets.orElseGet(() -> Trust.in(ca).getSocketFactory());
        sockets = Optional.of(known);
        return known;
    }

    /** The server's audit log tells the command line from a coding agent by this. */
    private String userAgent() {
        return command.name().equals("mcp") ? "spg99-mcp" : "spg99-cli";
    }

    private Answer answer(HttpURLConnection connection) throws IOException {
        int status = connection.getResponseCode();
        clock.set(Optional.ofNullable(connection.getHeaderField("Date")));
        try (InputStream body = status >= 400 ? connection.getErrorStream() : connection.getInputStream()) {
            return new Answer(status, body == null ? "" : text(body));
        }
    }

    private static String text(InputStream body) throws IOException {
        byte[] bytes = body.readNBytes(MAX_ANSWER_BYTES + 1);
        if (bytes.length > MAX_ANSWER_BYTES) {
            throw new IOException("the answer is larger than " + MAX_ANSWER_BYTES + " bytes");
        }
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private Answer patch(String path, String body) throws IOException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.url() + path))
                .timeout(Duration.ofMillis(ANSWER_MILLIS))
                .header("Content-Type", "application/json")
                .header("User-Agent", userAgent())
                .method("PATCH", HttpRequest.BodyPublishers.ofString(body));
        if (!server.key().isEmpty()) {
            request.header("Authorization", "Bearer " + server.key());
        }
        HttpClient.Builder client = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(Duration.ofMillis(CONNECT_MILLIS));
        server.apiCa().ifPresent(ca -> client.sslContext(Trust.in(ca)));
        try (HttpClient http = client.build()) {
            HttpResponse<InputStream> response = http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
            try (InputStream in = response.body()) {
                return new Answer(response.statusCode(), text(in));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    /**
     * Reads a response line by line, until it ends, {@code wanted} returns false, or no line arrives for
     * {@code silence}.
     *
     * @param silence zero for no limit
     * @return whether the server ended the response
     */
    boolean follow(String path, Optional<String> lastEventId, Duration silence, Predicate<String> wanted) {
        try {
            HttpURLConnection connection = connect("GET", path);
            // The server sends a heartbeat every 15 s, so the read timeout also detects a server that has vanished.
            lastEventId.ifPresent(id -> connection.setRequestProperty("Last-Event-ID", id));
            if (connection.getResponseCode() != HttpURLConnection.HTTP_OK) {
                throw failure(path, answer(connection));
            }
            // Never closed, because closing would wait for the reading thread. The process exits soon.
            BufferedReader lines =
                    new BufferedReader(new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8));
            return silence.isZero() ? readAll(lines, wanted) : readUntilSilence(lines, silence, wanted);
        } catch (IOException e) {
            throw unreachable(e);
        }
    }

    private static boolean readAll(BufferedReader lines, Predicate<String> wanted) {
        try {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (!wanted.test(line)) {
                    return false;
                }
            }
        } catch (IOException e) {
            // The server has gone, without a word or with one: this was the end.
        }
        return true;
    }

    /** The connection's own limit cannot do it: the JDK takes it when it connects, and answers may be slower to begin. */
    private static boolean readUntilSilence(BufferedReader lines, Duration silence, Predicate<String> wanted) {
        BlockingQueue<String> read = new ArrayBlockingQueue<>(QUEUED_LINES);
        Thread.ofPlatform()
                .daemon()
                .start(() -> readAll(lines, line -> {
                    try {
                        read.put(line);
                        return true;
                    } catch (InterruptedException e) {
                        return false;
                    }
                }));
        try {
            for (String line = read.poll(silence.toMillis(), TimeUnit.MILLISECONDS);
                    line != null && wanted.test(line);
                    line = read.poll(silence.toMillis(), TimeUnit.MILLISECONDS)) {}
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    Failure failure(String path, Answer answer) {
        String message = Refusals.reworded(command, answer.json().get("details"), message(answer));
        return switch (answer.status()) {
            case HttpURLConnection.HTTP_UNAUTHORIZED ->
                Failure.notAllowed(
                        server.key().isEmpty()
                                ? "%s requires an API key: set SPG99_TOKEN, or use 'spg99 login %s'"
                                        .formatted(server.url(), server.url())
                                : "%s rejected the API key in %s: it is wrong, revoked or expired%s"
                                        .formatted(server.url(), server.keyOrigin(), howToGetAKey()));
            case HttpURLConnection.HTTP_FORBIDDEN -> forbidden(message);
            case HttpURLConnection.HTTP_NOT_FOUND -> Failure.failed(Refusals.notFound(path, answer, message));
            default -> {
                if (answer.isError("OperationDisabled")) {
                    yield Failure.notAllowed(message);
                }
                yield answer.status() >= HttpURLConnection.HTTP_INTERNAL_ERROR
                        ? Failure.unavailable(message)
                        : Failure.failed(message);
            }
        };
    }

    private String howToGetAKey() {
        if (server.hasKeyOfSignIn()) {
            return "; to sign in again, repeat 'spg99 login' with --sso or --grant";
        }
        return server.nodeSecret().isPresent() ? "; 'spg99 key recover' creates a new one" : "";
    }

    /** The key is valid, but lacks a right. */
    Failure forbidden(String message) {
        return Failure.notAllowed(message + "; the key is from " + server.keyOrigin());
    }

    /** Returns the server's error message, or a hint that the server is not SPG99. */
    private String message(Answer answer) {
        String message = answer.json().text("message");
        return message.isEmpty()
                ? "%s answered %d, but not with an SPG99 response: is it the right address?"
                        .formatted(server.url(), answer.status())
                : message;
    }

    private Failure unreachable(IOException e) {
        String why = switch (e) {
            case ConnectException refused -> "connection refused";
            case UnknownHostException unknown -> "there is no such host";
            case SocketTimeoutException late -> "timed out";
            case SSLException tls ->
                "TLS handshake failed: " + tls.getMessage()
                        + (server.apiCa().isEmpty()
                                ? "; to trust the platform's own CA, run 'spg99 login URL --ca FILE'"
                                : "; if the platform's CA was rotated, put the new one into "
                                        + server.apiCa().get());
            default -> e.getMessage() == null ? e.toString() : e.getMessage();
        };
        return Failure.unavailable("%s (from %s): %s%s"
                .formatted(
                        server.url(),
                        server.origin(),
                        why,
                        e instanceof ConnectException && server.origin().endsWith("dev.json") ? whatStartsIt() : ""));
    }

    /** Only the API of a cluster's node has TLS. */
    private String whatStartsIt() {
        return server.url().toString().startsWith("https:")
                ? "; this machine's node is still starting, or does not run"
                : "; './spg99 dev' starts it";
    }
}
