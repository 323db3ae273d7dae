package io.spg99.tests.support;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Creates and resets prepared branches in the first tenant of a {@code dev}, with the key of {@code api}. */
public record PreparedBranches(DevProcess dev, ApiClient api) {

    /** A statement for scripts that waits until the test calls {@link #release}. */
    public static final String PAUSE =
            "DO $$ BEGIN PERFORM pg_sleep(900); EXCEPTION WHEN query_canceled THEN END $$;\n";

    private static final ObjectMapper JSON = new ObjectMapper();

    public PreparedBranches(DevProcess dev) {
        this(dev, dev.api());
    }

    public String list() {
        return "/v2/tenants/" + dev.get("tenant") + "/dbs";
    }

    public String path(String database) {
        return list() + "/" + database;
    }

    public static String json(Map<String, ?> body) {
        return JSON.valueToTree(body).toString();
    }

    public void createEmpty(String name) {
        assertEquals(201, api.post(list(), json(Map.of("name", name))).status());
    }

    public ApiClient.Answer request(String name, Map<String, ?> from) {
        return api.post(list(), json(Map.of("name", name, "from", from)));
    }

    /** Sends a request whose answer the test does not wait for. */
    public static void inBackground(Runnable request) {
        var _ = CompletableFuture.runAsync(
                request, task -> Thread.ofPlatform().daemon().start(task));
    }

    public JsonNode create(String name, Map<String, ?> from) {
        ApiClient.Answer answer = request(name, from);
        assertEquals(201, answer.status(), answer::toString);
        return settled(name);
    }

    public JsonNode settled(String name) {
        ApiClient.Answer answer = Awaitility.await(name)
                .atMost(WaitLimits.HANG)
                .until(
                        () -> api.get(path(name)),
                        now -> now.status() < 500
                                && !now.body().path("state").asText().matches("creating|deleting")
                                && !now.body().path("restoring").asBoolean());
        assertEquals(200, answer.status(), answer::toString);
        return answer.body();
    }

    /** Restores or resets a database, and checks that it has a new timeline. */
    public void replace(String name, Map<String, ?> body) {
        JsonNode before = settled(name);
        ApiClient.Answer answer = api.post(path(name) + "/restore", json(body));
        assertEquals(202, answer.status(), answer::toString);
        JsonNode after = settled(name);
        assertNotEquals(before.get("timeline_id"), after.get("timeline_id"), after::toString);
    }

    /** Waits until a branch is gone, and returns the reason that a client learns. */
    public String failure(String name) {
        return Awaitility.await("the failure of " + name)
                .atMost(WaitLimits.HANG)
                .until(
                        () -> api.get(path(name)),
                        now -> now.status() == 404 && now.body().toString().contains("cannot be created"))
                .body()
                .get("message")
                .asText();
    }

    public Connection connect(String name) throws SQLException {
        return DriverManager.getConnection(dev.jdbcUrl(name), dev.user(), dev.password());
    }

    public void execute(String name, String sql) throws SQLException {
        try (Connection connection = connect(name)) {
            AgentStatements.execute(connection, sql);
        }
    }

    public String text(String name, String query) throws SQLException {
        try (Connection connection = connect(name)) {
            return FirstColumn.text(connection, query);
        }
    }

    public void awaitPaused(String name) {
        whenPaused(name, "pid");
    }

    public void release(String name) {
        whenPaused(name, "pg_cancel_backend(pid)");
    }

    private void whenPaused(String name, String expression) {
        String query =
                "SELECT %s FROM pg_stat_activity WHERE datname = '%s' AND usename = '%s' AND wait_event = 'PgSleep'"
                        .formatted(expression, name, dev.user());
        Awaitility.await("the script of " + name)
                .atMost(WaitLimits.HANG)
                .ignoreExceptions()
                .until(() -> {
                    for (Path socket : socketsOfSeals()) {
                        try (Connection agent = AgentSession.open(socket, HANG)) {
                            if (!FirstColumn.strings(agent, query).isEmpty()) {
                                return true;
                            }
                        }
                    }
                    return false;
                });
    }

    public List<Path> socketsOfSeals() throws IOException {
        List<Path> sockets = new ArrayList<>();
        try (Stream<Path> seals = Files.list(dev.data().resolve("postgres/seal"))) {
            for (Path pidFile : seals.map(seal -> seal.resolve("postmaster.pid"))
                    .filter(Files::exists)
                    .toList()) {
                sockets.add(Path.of(Files.readAllLines(pidFile).get(4), ".s.PGSQL.5432"));
            }
        }
        return sockets;
    }
}
