package io.spg99.server.dev;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.input.UserError;
import io.spg99.catalog.secret.Credentials;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Creates the database that a new user finds ready. It uses the API, as a user does. */
final class DemoDatabase {

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int COMMITS_PER_ROUND = 42;

    /** The database that sleeps by itself during a training. */
    private static final String SLEEPER = "sleeper";

    /** This limits how much longer the warm wakes make a training. */
    private static final int ROUNDS_PER_WARM_WAKE = 4;

    private static final int CREATED = 201;
    private static final int ACCEPTED = 202;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;
    private static final int OK = 200;
    private static final int UNAVAILABLE = 503;

    private static final Duration ASK_AGAIN = Duration.ofMillis(100);

    private final HttpClient http;
    private final String url;
    private final String key;

    private DemoDatabase(HttpClient http, String url, String key) {
        this.http = http;
        this.url = url;
        this.key = key;
    }

    /** Creates the tenant and the database unless they exist. */
    static void make(String url, String key, String tenant, FirstDatabase first) throws IOException {
        try (HttpClient http = HttpClient.newHttpClient()) {
            DemoDatabase demo = new DemoDatabase(http, url, key);
            demo.post("/v2/tenants", tenant, "");
            // In the postgres image, SQL has created this database, so tools may drop it, and it has the server's
            // roles.
            demo.post(
                    "/v2/tenants/" + tenant + "/dbs",
                    first.name(),
                    first.login().isPresent() ? ",\"sql_managed\":true,\"shared_roles\":true" : "");
        }
    }

    /** Sets the database's idle timeout, if the database exists. */
    static void setIdleTimeout(String url, String key, String tenant, String database, String timeout)
            throws IOException {
        try (HttpClient http = HttpClient.newHttpClient()) {
            DemoDatabase demo = new DemoDatabase(http, url, key);
            String path = "/v2/tenants/" + tenant + "/dbs/" + database;
            demo.call("PATCH", path, "{\"idle_timeout\":\"" + timeout + "\"}", OK, NOT_FOUND);
        }
    }

    /**
     * Commits through the whole chain many times, then stops and wakes a database {@code rounds} times. A stop on request
     * makes the next wake a cold one, so another database meanwhile sleeps by itself and wakes warm.
     */
    static void train(
            String url, String key, Credentials login, String gateway, String tenant, String database, int rounds)
            throws IOException {
        try (HttpClient http = HttpClient.newHttpClient()) {
            DemoDatabase demo = new DemoDatabase(http, url, key);
            String databases = "/v2/tenants/" + tenant + "/dbs";
            try (Connection connection = connect(gateway, database, login);
                    PreparedStatement commit = connection.prepareStatement("SELECT pg_current_xact_id()")) {
                for (int i = 0; i < rounds * COMMITS_PER_ROUND; i++) {
                    commit.execute();
                }
            }
            if (rounds >= ROUNDS_PER_WARM_WAKE) {
                demo.post(databases, SLEEPER, ",\"idle_timeout\":\"1s\"");
            }
            for (int round = 1; round <= rounds; round++) {
                if (round % ROUNDS_PER_WARM_WAKE == 0 && demo.isStopped(databases + "/" + SLEEPER)) {
                    wake(gateway, SLEEPER, login);
                }
                wake(gateway, database, login);
                demo.call("POST", databases + "/" + database + "/stop", "", ACCEPTED);
                while (!demo.isStopped(databases + "/" + database)) {
                    LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
                }
            }
        } catch (SQLException e) {
            throw new IOException("the demo database cannot be used: " + e.getMessage(), e);
        }
    }

    private static Connection connect(String gateway, String database, Credentials login) throws SQLException {
        return DriverManager.getConnection(
                "jdbc:postgresql://" + gateway + "/" + database + "?sslmode=require&socketTimeout=" + LIMIT.toSeconds(),
                login.pgUser(),
                login.password());
    }

    private static void wake(String gateway, String database, Credentials login) throws SQLException {
        try (Connection connection = connect(gateway, database, login);
                Statement statement = connection.createStatement()) {
            statement.execute("SELECT count(*) FROM pg_class");
        }
    }

    private boolean isStopped(String path) throws IOException {
        return call("GET", path, "", OK).path("state").asText().equals("stopped");
    }

    private void post(String path, String name, String moreFields) throws IOException {
        JsonNode answer = call("POST", path, "{\"name\":\"" + name + "\"" + moreFields + "}", CREATED, CONFLICT);
        // A conflict can also mean that the default version of PostgreSQL is not installed.
        if (!answer.has("id")
                && !call("GET", path + "/" + name, "", OK, NOT_FOUND).has("id")) {
            throw new UserError(
                    "cannot create " + name + ": " + answer.findPath("message").asText());
        }
    }

    private JsonNode call(String method, String path, String body, int... expected) throws IOException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url + path))
                .timeout(LIMIT)
                .header("Authorization", "Bearer " + key)
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        try {
            long end = System.nanoTime() + LIMIT.toNanos();
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            // On a busy machine, the first requests exceed the API's time limit. Every request here is safe to repeat.
            while (response.statusCode() == UNAVAILABLE && System.nanoTime() < end) {
                LockSupport.parkNanos(ASK_AGAIN.toNanos());
                response = http.send(request, HttpResponse.BodyHandlers.ofString());
            }
            for (int status : expected) {
                if (response.statusCode() == status) {
                    return new ObjectMapper().readTree(response.body());
                }
            }
            throw new IOException(
                    "%s %s answered %d: %s".formatted(method, path, response.statusCode(), response.body()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
