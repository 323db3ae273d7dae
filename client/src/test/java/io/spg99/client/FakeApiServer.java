package io.spg99.client;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.spg99.client.api.Api;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** A server with the part of HTTP API v2 that the client's tests need: tenants and databases in memory. */
public final class FakeApiServer implements AutoCloseable {

    public static final String KEY = "spg99_test";

    private static final String PASSWORD = "geheim";

    private static final String DSN = "postgres://tnt_a:" + PASSWORD + "@db.example:6432/{database}?sslmode=require";

    private static final String SETTINGS = """
            {"postgres_version": 17, "postgres_versions": [17]}""";

    /** What a command has left. */
    public record Outcome(int exitCode, String out, String err) {}

    private final HttpServer server;
    private final Map<String, Map<String, Json>> tenants = new LinkedHashMap<>();

    /** Method and path of what was asked, but for reads. */
    public final List<String> changes = new ArrayList<>();

    /** The body of each of {@link #changes}. */
    public final List<Json> bodies = new ArrayList<>();

    /** Runs when the answer to a change has been chosen. */
    public Runnable afterChange = () -> {};

    /** Path and query of each read. */
    public final List<String> reads = new ArrayList<>();

    /** Given in place of any other answer, by path. */
    public final Map<String, Api.Answer> answers = new HashMap<>(Map.of(
            "/v2/ca.crt", new Api.Answer(200, "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")));

    /** Answers a request in place of this class, unless it returns empty. */
    public interface Routes {
        Optional<Api.Answer> answer(String method, URI uri, Json body) throws IOException;
    }

    public volatile Routes moreRoutes = (method, uri, body) -> Optional.empty();

    public FakeApiServer() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::handle);
        server.start();
        key("global", "can_create_tenant", "can_create_db", "can_scale", "can_delete");
        answers.put("/v2/account/usage", good(200, Json.object().with("limits", Json.NULL)));
    }

    public String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Sets what the server says of the key in use. */
    public void key(String scope, String... permissions) {
        Json may = Json.list(Stream.of(permissions).map(Json::of).toList());
        answers.put(
                "/v2/keys/current",
                good(
                        200,
                        Json.object()
                                .with("scope", scope)
                                .with("tenant", "acme")
                                .with("permissions", may)));
    }

    public void add(String tenant, String... databases) {
        Map<String, Json> found = tenants.computeIfAbsent(tenant, name -> new LinkedHashMap<>());
        for (String database : databases) {
            found.put(database, database(tenant, database));
        }
    }

    public Json database(String tenant, String name) {
        return Json.object()
                .with("id", "id-" + name)
                .with("name", name)
                .with("tenant", tenant)
                .with("size", "L1")
                .with("state", "stopped")
                .with("idle_timeout", "5m")
                .with("autoscale", false)
                .with("min_profile", "L1")
                .with("min_profile_chosen", false)
                .with("max_profile", "L1")
                .with("max_profile_chosen", false)
                .with("last_error", Json.NULL);
    }

    private static Json tenant(String name) {
        return Json.object().with("id", "id-" + name).with("name", name);
    }

    private Map<String, Json> databases(String tenant) {
        return tenants.getOrDefault(tenant, Map.of());
    }

    public Optional<Json> find(String tenant, String name) {
        return Optional.ofNullable(databases(tenant).get(name));
    }

    private void handle(HttpExchange exchange) throws IOException {
        String method = exchange.getRequestMethod();
        // An ID is the name after "id-", and means the same object.
        String path = exchange.getRequestURI().getPath().replace("/id-", "/");
        String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
        Api.Answer answer = answers.get(path);
        if (answer == null) {
            answer = moreRoutes
                    .answer(method, exchange.getRequestURI(), Json.parse(body))
                    .orElse(null);
        }
        if (answer == null) {
            answer = ("Bearer " + KEY).equals(exchange.getRequestHeaders().getFirst("Authorization"))
                    ? answer(method, path.split("/"), body)
                    : error(401, "Unauthorized", "send a valid API key");
        }
        if (!method.equals("GET")) {
            changes.add(method + " " + exchange.getRequestURI());
            bodies.add(Json.parse(body));
            afterChange.run();
        } else {
            reads.add(path + "?" + exchange.getRequestURI().getQuery());
        }
        byte[] bytes = answer.text().getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(answer.status(), bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    private Api.Answer answer(String method, String[] path, String body) {
        return switch (method + " " + path.length) {
            case "GET 3" ->
                path[2].equals("tenants")
                        ? page(tenants.keySet().stream()
                                .map(FakeApiServer::tenant)
                                .toList())
                        : new Api.Answer(200, SETTINGS);
            case "POST 3" -> {
                tenants.put(Json.parse(body).get("name").text(), new LinkedHashMap<>());
                yield good(
                        201,
                        Json.parse(body)
                                .with("pg_password", PASSWORD)
                                .with(
                                        "connect",
                                        Json.object()
                                                .with("psql", "psql postgres://tnt_a:" + PASSWORD + "@db.example")));
            }
            case "GET 5" ->
                path[4].equals("credentials")
                        ? good(200, Json.object().with("dsn_template", DSN))
                        : tenants.containsKey(path[3])
                                ? page(List.copyOf(databases(path[3]).values()))
                                : missing();
            case "POST 5" -> {
                Json wanted = Json.parse(body);
                String name = wanted.get("name").text();
                Json made = database(path[3], name);
                if (wanted.get("autoscale").isTrue()) {
                    made.with("max_profile", "L5");
                }
                wanted.fields().forEach(made::with);
                databases(path[3]).put(name, made);
                yield good(201, made);
            }
            case "GET 4" -> tenants.containsKey(path[3]) ? good(200, tenant(path[3])) : missing();
            case "DELETE 4" -> {
                tenants.remove(path[3]);
                yield good(202, Json.object().with("name", path[3]));
            }
            default ->
                find(path[3], path[5])
                        .map(database -> {
                            if (path.length == 7 && path[6].equals("credentials")) {
                                return good(200, Json.object().with("dsn", DSN.replace("{database}", path[5])));
                            }
                            if (method.equals("DELETE")) {
                                databases(path[3]).remove(path[5]);
                            } else if (method.equals("PATCH")) {
                                Json.parse(body).fields().forEach(database::with);
                            } else if (path.length == 7) {
                                database.with("state", path[6].equals("start") ? "ready" : "stopped");
                            }
                            return good(200, database);
                        })
                        .orElseGet(FakeApiServer::missing);
        };
    }

    public static Api.Answer good(int status, Json json) {
        return new Api.Answer(status, json.line());
    }

    private static Api.Answer page(List<Json> items) {
        return good(200, Json.object().with("items", Json.list(items)).with("total", items.size()));
    }

    private static Api.Answer missing() {
        return error(404, "NotFound", "there is no such thing");
    }

    public static Api.Answer error(int status, String error, String message) {
        return good(status, Json.object().with("error", error).with("message", message));
    }

    /** @param details JSON with single quotes */
    public static Api.Answer refusal(int status, String message, String details) {
        return good(
                status, Json.object().with("message", message).with("details", Json.parse(details.replace('\'', '"'))));
    }

    /** Runs a command of the client as a user who has this server in the environment, and no terminal. */
    public Outcome run(String... words) {
        return run(Map.of("SPG99_URL", url(), "SPG99_TOKEN", KEY), Path.of(""), "", words);
    }

    public static Outcome run(Map<String, String> environment, Path directory, String input, String... words) {
        return run(environment, directory, new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), words);
    }

    public static Outcome run(Map<String, String> environment, Path directory, InputStream input, String... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode = Main.run(
                List.of(words),
                new ShellCaller(
                        environment,
                        directory,
                        input,
                        new PrintStream(out, false, StandardCharsets.UTF_8),
                        new PrintStream(err, true, StandardCharsets.UTF_8),
                        Optional.empty()));
        return new Outcome(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
