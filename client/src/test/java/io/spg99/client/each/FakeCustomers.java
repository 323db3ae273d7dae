package io.spg99.client.each;

import static io.spg99.client.FakeApiServer.error;
import static io.spg99.client.FakeApiServer.good;

import io.spg99.base.text.Quoting;
import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import io.spg99.client.api.Api;
import io.spg99.client.io.Json;
import io.spg99.client.option.LabelSelector;
import io.spg99.settings.Labels;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tenant {@code shop} of a {@link FakeApiServer}, with what {@code spg99 each} asks about a database. The programs
 * of a test are shell scripts. They add a line to the file {@code runs}, which counts as a login. A line in {@code lost}
 * counts as a lost connection, one in {@code idle} as a login without a statement, and the file {@code gateway} as a restart of the Gateway.
 */
final class FakeCustomers implements AutoCloseable {

    static final String PASSWORD = "tenants-own-password";
    static final String BRANCH_PASSWORD = "branch/password";

    /** What the clock of each database says. The API's {@code Date} header has another time. */
    static final String NOW = "2031-05-06T07:08:09.123456Z";

    /** What a filtered list gives as the time for the next one. */
    static final String NEXT = "2031-05-06T07:00:00Z";

    static final String CA = "the platform's CA";

    private static final String LIST = "/v2/tenants/shop/dbs";

    final FakeApiServer platform = new FakeApiServer();
    final Map<String, String> environment = new HashMap<>();

    /** The databases and branches, oldest first. */
    final List<Json> databases = new CopyOnWriteArrayList<>();

    /** The deleted databases whose data is kept. */
    final List<Json> deleted = new CopyOnWriteArrayList<>();

    /** Each request as its method, and its path and query after that of the tenant's databases. */
    final List<String> requests = new CopyOnWriteArrayList<>();

    /** The request for each branch. */
    final List<Json> branches = new CopyOnWriteArrayList<>();

    /** Gets each of {@link #requests} first, and may answer it. */
    volatile Function<String, Optional<Api.Answer>> intercept = request -> Optional.empty();

    /** It is false if no Gateway answers. */
    volatile boolean reportsLogins = true;

    private final Path directory;

    FakeCustomers(Path directory, String... names) throws IOException {
        this.directory = directory;
        platform.add("shop");
        platform.moreRoutes = this::answer;
        String template = "postgres://tnt_a:%s@127.0.0.1:1/{database}?sslmode=require".formatted(PASSWORD);
        platform.answers.put(
                "/v2/tenants/shop/credentials", good(200, Json.object().with("dsn_template", template)));
        platform.answers.put("/v2/ca.crt", new Api.Answer(200, CA));
        recoveries(Json.of(0));
        Stream.of(names).forEach(this::add);
        environment.putAll(Map.of(
                "SPG99_URL",
                platform.url(),
                "SPG99_TOKEN",
                FakeApiServer.KEY,
                "PATH",
                "/usr/bin:/bin",
                "TMPDIR",
                directory.toString()));
    }

    /** Sets how often the platform was recovered. A server before 0.7.0 does not say that. */
    void recoveries(Json count) {
        platform.answers.put("/v2/database-settings", good(200, Json.object().with("recoveries", count)));
    }

    Json add(String name) {
        Json database = platform.database("shop", name)
                .with("generation", 1)
                .with("labels", Json.object())
                .with("created_at", "2020-01-01T00:00:00Z")
                .with("history_retention", "1d")
                .with("postgres_version", 17);
        databases.add(database);
        return database;
    }

    Json get(String name) {
        return find(name).orElseThrow();
    }

    Optional<Json> find(String nameOrId) {
        return databases.stream()
                .filter(database ->
                        List.of(database.text("name"), database.text("id")).contains(nameOrId))
                .findFirst();
    }

    /** Runs the action before each request that matches. */
    void before(String request, Runnable action) {
        intercept = made -> {
            if (made.matches(request)) {
                action.run();
            }
            return Optional.empty();
        };
    }

    private Optional<Api.Answer> answer(String method, URI uri, Json body) throws IOException {
        if (uri.getPath().equals("/v2/dbs")) {
            requests.add("GET all?" + uri.getRawQuery());
            return Optional.of(page(uri));
        }
        if (!uri.getPath().startsWith(LIST)) {
            return Optional.empty();
        }
        String request = method + " " + uri.toString().substring(LIST.length());
        requests.add(request);
        Optional<Api.Answer> given = intercept.apply(request);
        if (given.isPresent()) {
            return given;
        }
        String[] parts = uri.getPath().substring(LIST.length()).split("/", -1);
        if (parts.length == 1) {
            return Optional.of(method.equals("GET") ? page(uri) : branch(body));
        }
        Optional<Json> found = find(parts[1]);
        boolean lacksPoint = request.matches("GET .*/restore-points/.*") && !Files.exists(point(parts[1]));
        if (found.isEmpty() || lacksPoint) {
            return Optional.of(error(404, "NotFound", "there is no such database"));
        }
        if (request.matches("POST .*/restore-points") && Files.exists(point(parts[1]))) {
            return Optional.of(error(409, "Conflict", "the database already has this restore point"));
        }
        return Optional.of(good(200, answer(method + (parts.length > 2 ? " " + parts[2] : ""), found.get(), body)));
    }

    private Json answer(String action, Json database, Json body) throws IOException {
        String name = database.text("name");
        switch (action) {
            case "GET" -> {
                boolean woken = name.contains("_rehearsal_") && lines("runs").contains(name);
                return woken ? Json.parse(database.line()).with("generation", 2) : database;
            }
            case "GET credentials" -> {
                String password = database.isNull("parent") ? PASSWORD : Quoting.url(BRANCH_PASSWORD);
                return Json.object()
                        .with("dsn", "postgres://tnt_a:%s@127.0.0.1:1/%s?sslmode=require".formatted(password, name));
            }
            case "GET clients" -> {
                return reportsLogins ? Json.object().with("recent_logins", recentLogins(name)) : Json.object();
            }
            case "GET diff" -> {
                String diff = database.text("diff");
                return Json.object()
                        .with("identical", diff.isEmpty())
                        .with("changes", Json.parse(diff.isEmpty() ? "[]" : "[{\"change\": \"added\"}]"))
                        .with("diff", diff.isEmpty() ? "" : "--- template\n+++ " + name + "\n" + diff);
            }
            case "POST restore-points" -> Files.createFile(point(name));
            case "GET restore-points" -> {
                return Json.object().with("state", "ready");
            }
            case "DELETE migration-point" -> Files.delete(point(name));
            case "POST sql" -> {
                return Json.object()
                        .with("rows", Json.list(List.of(Json.object().with("now", NOW))));
            }
            case "POST upgrade" -> {
                return body.isTrue("check")
                        ? Json.object()
                                .with("obstacles", database.get("obstacles"))
                                .with("losses", database.get("losses"))
                        : database.with("postgres_version", body.get("postgres_version"))
                                .with("operation_id", "up");
            }
            case "PATCH" -> body.fields().forEach(database::with);
            case "DELETE" -> databases.remove(database);
            default -> {}
        }
        return database;
    }

    private Path point(String database) {
        return directory.resolve("point-" + database);
    }

    /** Each time is the number of such events, which changes as a time would. */
    private Json recentLogins(String database) throws IOException {
        boolean restarted = !lines("gateway").isEmpty();
        int logins = restarted ? 0 : Collections.frequency(lines("runs"), database);
        int losses = Collections.frequency(lines("lost"), database);
        Json login = Json.object()
                .with("application_name", "spg99 each")
                .with("login_at", "" + logins)
                .with("used_at", lines("idle").contains(database) ? Json.NULL : Json.of("" + logins))
                .with("lost_at", losses == 0 ? Json.NULL : Json.of("" + losses));
        return Json.object()
                .with("complete", true)
                .with("gateways", Json.list(List.of(Json.of(restarted ? "second" : "first"))))
                .with("items", Json.list(logins == 0 ? List.of() : List.of(login)));
    }

    /** A database passes the filter of changes if its field {@code changed} is true. */
    private Api.Answer page(URI uri) {
        Map<String, String> query = Stream.of(uri.getQuery().split("&", -1))
                .map(pair -> pair.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
        LabelSelector labels = new LabelSelector(Labels.parse(query.getOrDefault("label", "none")));
        List<Json> all = (query.containsKey("deleted") ? deleted : databases)
                .stream()
                        .filter(labels::matches)
                        .filter(database -> !query.containsKey("changed_since") || database.isTrue("changed"))
                        .filter(database -> database.text("parent_id")
                                .equals(query.getOrDefault("parent", database.text("parent_id"))))
                        .filter(database ->
                                ("shop/" + database.text("name")).contains(query.getOrDefault("search", "")))
                        .toList();
        List<Json> items = all.stream()
                .skip(Integer.parseInt(query.getOrDefault("offset", "0")))
                .limit(Integer.parseInt(query.get("limit")))
                .toList();
        Json page = Json.object().with("items", Json.list(items)).with("total", all.size());
        return good(200, query.containsKey("changed_since") ? page.with("next_changed_since", NEXT) : page);
    }

    private Api.Answer branch(Json body) {
        branches.add(body);
        Json made = add(body.text("name")).with("parent", body.at("from.database"));
        return good(201, made.with("expires_at", body.get("expires_at")));
    }

    /** Returns the arguments of {@code each} with a script, in which {@code $DB} is the original's name. */
    static List<String> words(String options, String script) {
        String record = "DB=${SPG99_REHEARSAL_OF:-$SPG99_DATABASE}; DB=${DB#*/}; echo $PGDATABASE >>runs; ";
        List<String> words = new ArrayList<>(List.of(("each --yes " + options).split(" ", -1)));
        words.addAll(List.of("--", "sh", "-c", record + script));
        return words;
    }

    Outcome each(String options, String script) {
        return run(words(options, script).toArray(String[]::new));
    }

    Outcome run(String... words) {
        return FakeApiServer.run(environment, directory, "", words);
    }

    /** Returns no lines if the file does not exist. */
    List<String> lines(String file) throws IOException {
        return Files.exists(directory.resolve(file)) ? Files.readAllLines(directory.resolve(file)) : List.of();
    }

    /** Returns the databases that scripts have run on, in the order of their starts, with {@code ~} for a branch. */
    String runs() throws IOException {
        return String.join(" ", lines("runs")).replaceAll("_rehearsal_\\w{8}", "~");
    }

    List<String> requests(String pattern) {
        return requests.stream().filter(request -> request.matches(pattern)).toList();
    }

    @Override
    public void close() {
        platform.close();
    }
}
