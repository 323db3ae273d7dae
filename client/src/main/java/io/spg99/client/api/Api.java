package io.spg99.client.api;

import io.spg99.base.text.Quoting;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;

/** Calls the HTTP API v2 of one server. */
public final class Api {

    public static final String RECOVERY_PATH = "/v2/admin-keys";

    /** The largest response that is read, far more than any page of a list. */
    public static final int MAX_ANSWER_BYTES = 64 << 20;

    /** The API's largest page. */
    private static final int PAGE = 500;

    private static final int PAGE_OVERLAP = 20;

    /** This limit is longer than the server's own request timeout. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(90);

    /** The server gives SQL and schema diffs five minutes by default. */
    private static final Duration SQL_LIMIT = Duration.ofMinutes(6);

    private final Server server;
    private final CallingCommand command;
    private final ServerClock clock = new ServerClock();

    /** @param command the command whose options the error messages name */
    public Api(Server server, CallingCommand command) {
        this.server = server;
        this.command = command;
        if (server.apiCa().isPresent()) {
            // Names the trusted CA in the handshake, so that the API shows the generated certificate.
            // The JDK reads this once, before its first handshake.
            System.setProperty("jdk.tls.client.enableCAExtension", "true");
        }
    }

    /** An answer, whatever its status. */
    public record Answer(int status, String text) {
        public boolean good() {
            return status / 100 == 2;
        }

        /** Returns the body, or null in JSON's sense if a proxy or another server has sent something else. */
        public Json json() {
            try {
                return Json.parse(text);
            } catch (Failure e) {
                return Json.NULL;
            }
        }

        public boolean isError(String name) {
            return json().text("error").equals(name);
        }
    }

    public Server server() {
        return server;
    }

    /** Returns the server's time, so that a wrong clock on this machine does not move a relative time. */
    public Instant now() {
        if (!clock.isSet()) {
            send("GET", "/v2/health", "");
        }
        return clock.now();
    }

    /** Builds a path from these parts, and escapes any characters in them. */
    public static String path(String... parts) {
        return Arrays.stream(parts).map(part -> "/" + Quoting.url(part)).collect(Collectors.joining());
    }

    /** @param query names and values in turn; an empty value leaves its name out */
    public static String query(String path, String... query) {
        List<String> pairs = new ArrayList<>();
        for (int i = 0; i < query.length; i += 2) {
            if (!query[i + 1].isEmpty()) {
                pairs.add(query[i] + "=" + Quoting.url(query[i + 1]));
            }
        }
        return pairs.isEmpty() ? path : path + (path.contains("?") ? "&" : "?") + String.join("&", pairs);
    }

    public Json get(String path) {
        return call("GET", path, Json.NULL);
    }

    public Json post(String path, Json body) {
        return call("POST", path, body);
    }

    /** Every item of a list, page by page. */
    public List<Json> all(String path) {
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
    public void forEach(String path, Consumer<Json> action) {
        forEach(path, page -> {}, action);
    }

    /** @param onPage gets each page before its items */
    public void forEach(String path, Consumer<Json> onPage, Consumer<Json> action) {
        Set<String> seen = new HashSet<>();
        int offset = 0;
        while (true) {
            Json page = get(query(path, "limit", "" + PAGE, "offset", "" + offset));
            onPage.accept(page);
            List<Json> items = page.items("items");
            if (offset > 0
                    && (items.isEmpty() || !seen.contains(items.getFirst().text("id")))) {
                // So many items were deleted that unseen ones may have moved to the previous page.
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
    public Json call(String method, String path, Json body) {
        Answer answer = send(method, path, body.isNull() ? "" : body.line());
        if (!answer.good()) {
            throw failure(path, answer);
        }
        return Json.parse(answer.text());
    }

    /** Returns empty if the key may not read it, as a branch key may not read its parent. */
    public Optional<Json> getIfAllowed(String path) {
        return callUnless(HttpURLConnection.HTTP_FORBIDDEN, "GET", path);
    }

    /** The result is empty if the object does not exist. */
    public Optional<Json> find(String path) {
        return callUnless(HttpURLConnection.HTTP_NOT_FOUND, "GET", path);
    }

    public Optional<Json> deleteIfExists(String path) {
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

    public Answer send(String method, String path, String body) {
        HttpRequest.Builder request = request(path);
        if (!body.isEmpty()) {
            request.header("Content-Type", "application/json").method(method, BodyPublishers.ofString(body));
        } else if (!method.equals("GET")) {
            request.method(method, BodyPublishers.noBody());
        }
        Duration limit = path.matches(".*/dbs/[^/]+/(diff|sql)(\\?.*)?") ? SQL_LIMIT : ANSWER_LIMIT;
        try {
            HttpResponse<String> response =
                    Http.send(Http.client(server), request.build(), Http.text(MAX_ANSWER_BYTES), limit);
            clock.set(response.headers().firstValue("Date"));
            return new Answer(response.statusCode(), response.body());
        } catch (IOException e) {
            throw unreachable(e);
        }
    }

    private HttpRequest.Builder request(String path) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(server.url() + path))
                .header("Accept", "*/*")
                .header("User-Agent", userAgent());
        if (command.name().equals("each")) {
            request.header("Spg99-Wake", "background");
        }
        // A control node that waits for its catalog cannot check API keys, but must list nodes and let them join.
        if (path.equals(RECOVERY_PATH)
                || (path.startsWith("/v2/nodes") && server.keyOrigin().equals(server.origin()))) {
            server.nodeSecret().ifPresent(secret -> request.header("Spg99-Node-Secret", secret));
        }
        if (!server.key().isEmpty()) {
            request.header("Authorization", "Bearer " + server.key());
        }
        return request;
    }

    /** The server's audit log uses this header to tell the command line from a coding agent. */
    private String userAgent() {
        return command.name().equals("mcp") ? "spg99-mcp" : "spg99-cli";
    }

    /**
     * Reads a response line by line, until it ends, {@code wanted} returns false, or no line arrives for
     * {@code silence}.
     *
     * @param silence zero for no limit
     * @return whether the server ended the response, or fell silent
     */
    public boolean follow(String path, Optional<String> lastEventId, Duration silence, Predicate<String> wanted) {
        HttpRequest.Builder request = request(path);
        lastEventId.ifPresent(id -> request.header("Last-Event-ID", id));
        try {
            HttpResponse<InputStream> response =
                    Http.send(Http.client(server), request.build(), BodyHandlers.ofInputStream(), ANSWER_LIMIT);
            if (response.statusCode() != HttpURLConnection.HTTP_OK) {
                StringBuilder text = new StringBuilder();
                Http.readLines(
                        response.body(), ANSWER_LIMIT, line -> text.append(line).length() < MAX_ANSWER_BYTES);
                throw failure(path, new Answer(response.statusCode(), text.toString()));
            }
            // The server sends a heartbeat every 15 s, so a long silence means that it has vanished.
            return Http.readLines(response.body(), silence.isZero() ? ANSWER_LIMIT : silence, wanted);
        } catch (IOException e) {
            throw unreachable(e);
        }
    }

    public Failure failure(String path, Answer answer) {
        if (Refusals.lacksLabels(path, answer)) {
            return Failure.failed(server.url() + " does not know labels: upgrade it to 0.7.0 or later");
        }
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
    public Failure forbidden(String message) {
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
        // The JDK wraps the reason, and reports every failure to connect as a refusal.
        Throwable reason = e.getCause() == null || e instanceof HttpTimeoutException || e instanceof SSLException
                ? e
                : e.getCause();
        String why = switch (reason) {
            case ConnectException _ -> "connection refused";
            case UnresolvedAddressException _ -> "there is no such host";
            case HttpTimeoutException _ -> "timed out";
            case SSLException tls ->
                "TLS handshake failed: " + tls.getMessage()
                        + (server.apiCa().isEmpty()
                                ? "; to trust the platform's own CA, run 'spg99 login URL --ca FILE'"
                                : "; if the platform's CA was rotated, put the new one into "
                                        + server.apiCa().get());
            case EOFException _ -> "the connection was closed before the end of the response";
            default -> reason.getMessage() == null ? reason.toString() : reason.getMessage();
        };
        return Failure.unavailable("%s (from %s): %s%s"
                .formatted(
                        server.url(),
                        server.origin(),
                        why,
                        reason instanceof ConnectException && server.origin().endsWith("dev.json")
                                ? whatStartsIt()
                                : ""));
    }

    /** Only the API of a cluster's node has TLS. */
    private String whatStartsIt() {
        return server.url().toString().startsWith("https:")
                ? "; this machine's node is still starting, or does not run"
                : "; './spg99 dev' starts it";
    }
}
